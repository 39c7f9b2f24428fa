//! Each test reports all violations of its rule.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use imports::Imports;

mod chart;
mod imports;
mod manual;
mod reference;

/// The maximum number of lines in a file, because long files are hard to navigate. Tests may be
/// longer.
const FILE_LINES_MAX: usize = 600;

const PRODUCTS: [&str; 4] = ["streams", "delivery", "analytics", "video"];

/// The folders whose crates the crates of a folder may use, besides those of their own.
fn usable_from(folder: &str) -> &'static [&'static str] {
    match folder {
        "shared" | "packaging" => &[],
        "log" | "operator" => &["shared"],
        "e2e" => &["shared", "packaging"],
        "platform" => &["shared", "log"],
        _ if PRODUCTS.contains(&folder) => &["shared", "log", "platform"],
        // The program and its benchmarks.
        "dataplane" => &["shared", "log", "platform", "streams", "delivery", "analytics", "video"],
        "simulator" => &["shared", "log", "platform", "streams", "operator"],
        _ => panic!("the folder {folder} has no rule: add one"),
    }
}

/// Crates without I/O, which must not depend on crates with I/O.
const PURE: &[&str] = &[
    "analytics",
    "model",
    "auth",
    "aws-protocol",
    "columnar",
    "conversion-settings",
    "date-pattern",
    "delivery-core",
    "function-events",
    "iceberg-table",
    "jq",
    "json-scanner",
    "media",
    "node-config",
    "pictures",
    "processing",
    "resources",
    "resource-rules",
    "operator-core",
    "sound",
    "vision",
    "wire",
];
const IO_CRATES: &[&str] = &["tokio", "hyper", "tokio-uring", "kube", "kube-client", "rustix"];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap()
}

/// The folder and the dependencies of each package in the workspace.
fn packages() -> BTreeMap<String, (PathBuf, BTreeSet<String>)> {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--no-deps", "--format-version", "1", "--offline"])
        .current_dir(root())
        .output()
        .unwrap();
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
    let package = |package: &serde_json::Value| {
        let folder = Path::new(package["manifest_path"].as_str().unwrap()).parent().unwrap();
        let dependencies = package["dependencies"].as_array().unwrap().iter();
        let names = dependencies.map(|dependency| text(&dependency["name"])).collect();
        (text(&package["name"]), (folder.to_owned(), names))
    };
    metadata["packages"].as_array().unwrap().iter().map(package).collect()
}

/// All Rust files with their content, except build output and fuzz targets.
fn sources() -> Vec<(PathBuf, String)> {
    let mut sources = Vec::new();
    let mut folders =
        ["dataplane", "operator", "e2e", "packaging"].map(|it| root().join(it)).to_vec();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            let is_skipped = matches!(&*name, "target" | "fuzz" | "node_modules");
            if path.is_dir() && !name.starts_with('.') && !is_skipped {
                folders.push(path);
            } else if name.ends_with(".rs") {
                let text = fs::read_to_string(&path).unwrap();
                sources.push((path, text));
            }
        }
    }
    assert!(50 < sources.len(), "the sources were not found");
    sources
}

fn report(rule: &str, broken: &[String]) {
    assert!(broken.is_empty(), "{rule}:\n  {}", broken.join("\n  "));
}

/// The folder that has a crate: a layer or a product of the data plane, or a folder in the root.
fn folder_of(package: &Path) -> &str {
    let path = package.strip_prefix(root()).unwrap().to_str().unwrap();
    match path.split('/').collect::<Vec<_>>()[..] {
        ["dataplane", folder, _] | ["e2e", folder @ "simulator"] | [folder, ..] => folder,
        [] => unreachable!("a split has a first part"),
    }
}

#[test]
fn crates_use_only_the_layers_below_them_and_no_other_product() {
    let packages = packages();
    let mut broken = Vec::new();
    for (name, (path, dependencies)) in &packages {
        let from = folder_of(path);
        for (other, (path, _)) in packages.iter().filter(|(it, _)| dependencies.contains(*it)) {
            let to = folder_of(path);
            if to != from && !usable_from(from).contains(&to) {
                broken.push(format!("{from}/{name} -> {to}/{other}"));
            }
        }
    }
    report("move what both crates need to a lower layer", &broken);
}

#[test]
fn engines_do_not_depend_on_the_api_of_their_product() {
    let packages = packages();
    let broken: Vec<String> =
        ["delivery", "analytics", "analytics-runner", "video-store", "video-analysis"]
            .iter()
            .flat_map(|name| packages[*name].1.iter().map(move |other| (name, other)))
            .filter(|(_, other)| other.ends_with("-api"))
            .map(|(name, other)| format!("{name} -> {other}"))
            .collect();
    report("engines that depend on an API", &broken);
}

#[test]
fn pure_crates_do_not_depend_on_crates_with_io() {
    let packages = packages();
    let broken: Vec<String> = PURE
        .iter()
        .flat_map(|name| packages[*name].1.iter().map(move |other| (name, other)))
        .filter(|(_, other)| IO_CRATES.contains(&other.as_str()))
        .map(|(name, other)| format!("{name} -> {other}"))
        .collect();
    report("pure crates that depend on I/O", &broken);
}

#[test]
fn unsafe_and_io_uring_are_used_in_storage_only() {
    let storage = root().join("dataplane/log/storage");
    let here = Path::new(file!()).file_name();
    let broken: Vec<String> = sources()
        .iter()
        .filter(|(path, _)| !path.starts_with(&storage) && path.file_name() != here)
        .filter(|(_, text)| {
            ["unsafe {", "unsafe fn", "unsafe impl", "tokio_uring", "allow(unsafe_code)"]
                .iter()
                .any(|word| text.contains(word))
        })
        .map(|(path, _)| path.display().to_string())
        .collect();
    report("unsafe or tokio_uring outside storage", &broken);
}

#[test]
fn every_file_is_part_of_a_module() {
    let mut reached = BTreeSet::new();
    for (folder, _) in packages().values() {
        let mut open =
            ["src/lib.rs", "src/main.rs", "build.rs"].map(|root| folder.join(root)).to_vec();
        let tests = fs::read_dir(folder.join("tests")).into_iter().flatten().flatten();
        open.extend(tests.map(|entry| entry.path().join("main.rs")));
        let programs = ["src/bin", "examples"].map(|it| fs::read_dir(folder.join(it)));
        let programs = programs.into_iter().flatten().flatten().flatten();
        open.extend(programs.flat_map(|entry| [entry.path(), entry.path().join("main.rs")]));
        while let Some(file) = open.pop() {
            let Ok(text) = fs::read_to_string(&file) else { continue };
            let stem = file.file_stem().unwrap().to_string_lossy().into_owned();
            let parent = file.parent().unwrap();
            let children = match &*stem {
                "lib" | "main" | "mod" => parent.to_owned(),
                stem => parent.join(stem),
            };
            for line in text.lines() {
                let line = line.trim_start_matches("pub(crate) ").trim_start_matches("pub ");
                let module = line.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(';'));
                if let Some(module) = module {
                    open.push(children.join(format!("{module}.rs")));
                    open.push(children.join(module).join("mod.rs"));
                }
            }
            reached.insert(file);
        }
    }
    let broken: Vec<String> = sources()
        .iter()
        .filter(|(path, _)| !reached.contains(path))
        .map(|(path, _)| path.display().to_string())
        .collect();
    report("files that no module includes", &broken);
}

/// Modules whose files must not import each other, as `(package, from, to)`.
const SEPARATE_MODULES: &[(&str, &str, &str)] = &[
    // A destination needs no knowledge of windows and checkpoints.
    ("delivery", "sinks", "engine"),
    ("delivery", "engine", "sinks"),
];

/// The imports of each library and program, with the name of its package.
fn imports() -> Vec<(String, Imports)> {
    let mut all = Vec::new();
    for (name, (folder, _)) in packages() {
        for root in ["lib.rs", "main.rs"].map(|root| folder.join("src").join(root)) {
            if root.exists() {
                let read = |module: &[String]| {
                    let path = folder.join("src").join(module.join("/"));
                    let paths = [path.with_extension("rs"), path.join("mod.rs")];
                    match module.is_empty() {
                        true => fs::read_to_string(&root).ok(),
                        false => paths.iter().find_map(|path| fs::read_to_string(path).ok()),
                    }
                };
                all.push((name.clone(), Imports::read(read)));
            }
        }
    }
    all
}

#[test]
fn files_have_no_circular_imports() {
    let mut broken = Vec::new();
    for (name, imports) in imports() {
        for circle in imports.circles() {
            let files: BTreeSet<String> = circle.iter().map(|module| module.join("::")).collect();
            let (shortest, count) = (imports.shortest(&circle), files.len());
            broken.push(format!("{name}: {shortest} (of {count} files: {files:?})"));
        }
    }
    report("circular imports: move the common code into a separate file", &broken);
}

#[test]
fn separate_modules_do_not_import_each_other() {
    let mut broken = Vec::new();
    for (name, imports) in imports() {
        for (_, from, to) in SEPARATE_MODULES.iter().filter(|(package, ..)| *package == name) {
            broken
                .extend(imports.between(from, to).iter().map(|import| format!("{name}: {import}")));
        }
    }
    report("imports between separate modules", &broken);
}

#[test]
fn files_stay_short() {
    let broken: Vec<String> = sources()
        .iter()
        .filter(|(path, text)| {
            let is_test = path.components().any(|part| {
                let part = part.as_os_str();
                part == "tests" || part == "tests.rs"
            });
            !is_test && FILE_LINES_MAX < text.lines().count()
        })
        .map(|(path, text)| format!("{}: {} lines", path.display(), text.lines().count()))
        .collect();
    report("files that are too long", &broken);
}

#[test]
fn comments_contain_no_open_tasks() {
    let words =
        [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("XX", "X"), concat!("HA", "CK")];
    let mut broken = Vec::new();
    for (path, text) in sources() {
        for (at, line) in text.lines().enumerate() {
            if words.iter().any(|word| line.contains(word)) {
                broken.push(format!("{}:{}: {}", path.display(), at + 1, line.trim()));
            }
        }
    }
    report("open tasks in comments: create an issue instead", &broken);
}

#[test]
fn pure_crates_repeat_the_bans_of_the_workspace() {
    // Clippy reads only the nearest configuration file, so that of a crate must repeat the bans of
    // the workspace.
    let bans = |path: &Path| -> BTreeSet<String> {
        let text = fs::read_to_string(path).unwrap();
        let paths = text.lines().filter_map(|line| line.split("path = \"").nth(1));
        paths.filter_map(|rest| rest.split('"').next()).map(str::to_owned).collect()
    };
    let all = bans(&root().join(".clippy.toml"));
    for name in ["operator/core", "dataplane/shared/resource-rules"] {
        let own = bans(&root().join(name).join(".clippy.toml"));
        let missing: Vec<String> = all.difference(&own).cloned().collect();
        report(&format!("bans missing in {name}/.clippy.toml"), &missing);
    }
}
