//! Checks the links in the README and in `docs/`.

use std::fs;
use std::path::{Path, PathBuf};

use super::{report, root};

/// The paths and texts of all pages.
fn pages() -> Vec<(PathBuf, String)> {
    let mut paths = vec![root().join("README.md")];
    let mut folders = vec![root().join("docs")];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() { folders.push(path) } else { paths.push(path) }
        }
    }
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    let read = |path: PathBuf| {
        let text = fs::read_to_string(&path).unwrap();
        (path, text)
    };
    paths.into_iter().map(read).collect()
}

/// The text of a page without its code blocks.
fn prose(page: &str) -> String {
    page.split("\n```").step_by(2).collect::<Vec<_>>().join("\n")
}

/// The anchors of all headings, which a link has after `#`.
fn anchors(page: &str) -> Vec<String> {
    let prose = prose(page);
    let headings = prose.lines().filter(|line| line.starts_with('#'));
    let is_allowed = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | ' ');
    let anchor = |heading: &str| {
        let text = heading.trim_start_matches('#').trim().to_lowercase();
        text.chars().filter(|c| is_allowed(*c)).collect::<String>().replace(' ', "-")
    };
    headings.map(anchor).collect()
}

/// The reason why a link is broken; `None` if it works.
fn broken_link(page: &Path, link: &str) -> Option<String> {
    if link.starts_with("http://") || link.starts_with("https://") {
        return None;
    }
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.to_owned() } else { page.parent().unwrap().join(file) };
    if !target.exists() {
        return Some("there is no such file".to_owned());
    }
    let is_missing = !anchor.is_empty()
        && !anchors(&fs::read_to_string(target).unwrap()).iter().any(|there| there == anchor);
    is_missing.then(|| "there is no such heading".to_owned())
}

#[test]
fn links_of_the_manual_are_valid() {
    let mut broken = Vec::new();
    for (path, text) in pages() {
        let prose = prose(&text);
        let links = prose.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        let wrong = links.filter_map(|link| Some((link, broken_link(&path, link)?)));
        broken.extend(wrong.map(|(link, why)| format!("{}: {link}: {why}", path.display())));
    }
    report("links of the manual", &broken);
}
