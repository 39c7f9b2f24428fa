//! Reads a profile from AWS's configuration file and credentials file.

use std::collections::BTreeMap;
use std::io::ErrorKind::{NotADirectory, NotFound, PermissionDenied};
use std::path::Path;

use anyhow::{Context, bail};
use auth::{IniLine, ini_lines};

/// The settings of a section. A nested setting has its parent in its name, as in `kinesis.endpoint_url`.
type Section = BTreeMap<String, String>;

#[derive(Default)]
pub(crate) struct Profile {
    pub(crate) name: String,
    settings: Section,
    /// The section that the setting `services` names.
    services: Section,
}

impl Profile {
    /// Returns `None` if neither file has the profile. The credentials file overrides the configuration file.
    pub(crate) fn read(
        name: &str,
        config_file: &Path,
        credentials_file: &Path,
    ) -> anyhow::Result<Option<Profile>> {
        let mut config = read_sections(config_file)?;
        let sections = [
            config.remove("default").filter(|_| name == "default"),
            config.remove(&format!("profile {name}")),
            read_sections(credentials_file)?.remove(name),
        ];
        if sections.iter().all(Option::is_none) {
            return Ok(None);
        }
        let settings: Section = sections.into_iter().flatten().flatten().collect();
        let services = settings.get("services").map(|name| format!("services {name}"));
        let services = services.and_then(|section| config.remove(&section)).unwrap_or_default();
        Ok(Some(Profile { name: name.to_owned(), settings, services }))
    }

    pub(crate) fn get(&self, name: &str) -> Option<String> {
        self.settings.get(name).cloned()
    }

    /// The endpoint for one service, such as `kinesis`.
    pub(crate) fn endpoint_of(&self, service: &str) -> Option<String> {
        self.services.get(&format!("{service}.endpoint_url")).cloned()
    }
}

/// A file has no sections if it is missing or belongs to another user, as in many containers.
fn read_sections(file: &Path) -> anyhow::Result<BTreeMap<String, Section>> {
    let content = match std::fs::read(file) {
        Err(error) if matches!(error.kind(), NotFound | NotADirectory | PermissionDenied) => {
            Vec::new()
        }
        content => content.with_context(|| format!("read {}", file.display()))?,
    };
    let text = String::from_utf8_lossy(&content);
    let mut sections = BTreeMap::<String, Section>::new();
    let mut section = None;
    // The indent and the name of the last setting that is not nested.
    let mut parent: Option<(usize, &str)> = None;
    for (number, line) in ini_lines(&text) {
        match (line, &mut section) {
            (IniLine::Section(name), _) => {
                let words = name.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
                section = Some(sections.entry(words.collect::<Vec<_>>().join(" ")).or_default());
                parent = None;
            }
            (IniLine::Setting { indent, name, value }, Some(section)) => {
                let name = match parent {
                    Some((outer, parent)) if outer < indent => format!("{parent}.{name}"),
                    _ => {
                        parent = Some((indent, name));
                        name.to_owned()
                    }
                };
                if !value.is_empty() {
                    section.insert(name.to_lowercase(), value.to_owned());
                }
            }
            _ => bail!(
                "{}: line {number}: want \"[profile]\" or \"name = value\", in UTF-8",
                file.display()
            ),
        }
    }
    Ok(sections)
}
