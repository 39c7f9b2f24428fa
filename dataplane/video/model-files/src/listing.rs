//! Chooses the files of a model in the listing of its repository, and verifies them.

use ring::digest::{Context, SHA1_FOR_LEGACY_USE_ONLY, SHA256};
use serde::Deserialize;
use vision::Description;

use crate::folder::hex;

/// The name of the ONNX file in a downloaded folder.
pub(crate) const MODEL_FILE: &str = "model.onnx";
/// ONNX files cannot be larger.
const MODEL_BYTES_MAX: u64 = 2 << 30;
/// An error lists no more files.
const LISTED_MAX: usize = 20;

/// A file in the reply of the hub.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Entry {
    pub(crate) path: String,
    #[serde(default)]
    pub(crate) size: u64,
    /// The id of the object in Git.
    oid: String,
    lfs: Option<LargeFile>,
}

#[derive(Clone, Debug, Deserialize)]
struct LargeFile {
    /// The SHA-256 of the content.
    oid: String,
}

impl Entry {
    /// Give it the content of the file, and pass it to [`Entry::matches`].
    pub(crate) fn hasher(&self) -> Context {
        if self.lfs.is_some() {
            return Context::new(&SHA256);
        }
        let mut hasher = Context::new(&SHA1_FOR_LEGACY_USE_ONLY);
        hasher.update(format!("blob {}\0", self.size).as_bytes());
        hasher
    }

    pub(crate) fn matches(&self, hasher: Context) -> bool {
        hex(hasher.finish()) == *self.lfs.as_ref().map_or(&self.oid, |lfs| &lfs.oid)
    }
}

/// Returns the files to download, with their names in the folder. The error is a message for people.
pub(crate) fn choose(
    entries: &[Entry],
    file: Option<&str>,
) -> Result<Vec<(&'static str, Entry)>, String> {
    let find = |path: &str| entries.iter().find(|entry| entry.path == path);
    let models: Vec<&Entry> = entries.iter().filter(|it| it.path.ends_with(".onnx")).collect();
    let only = || models.first().copied().filter(|_| models.len() == 1);
    let model = match file {
        Some(file) => find(file),
        None => find("onnx/model.onnx").or_else(|| find(MODEL_FILE)).or_else(only),
    };
    let Some(model) = model else {
        let listed: Vec<String> =
            models.iter().take(LISTED_MAX).map(|it| format!("{:?}", it.path)).collect();
        return Err(match listed.is_empty() {
            true => "the repository has no ONNX file; use a conversion of the model, such as one by onnx-community".to_owned(),
            false => format!("set huggingFace.file to one of {}", listed.join(", ")),
        });
    };
    let mut chosen = vec![(MODEL_FILE, model.clone())];
    for name in Description::FILES {
        let beside =
            model.path.rsplit_once('/').and_then(|(folder, _)| find(&format!("{folder}/{name}")));
        chosen.extend(beside.or_else(|| find(name)).map(|entry| (name, entry.clone())));
    }
    for (name, Entry { path, size, .. }) in &chosen {
        let limit = if *name == MODEL_FILE { MODEL_BYTES_MAX } else { Description::BYTES_MAX };
        if limit < *size {
            return Err(format!(
                "{path:?} has {} MiB, and the limit is {}; use a smaller model",
                size >> 20,
                limit >> 20
            ));
        }
    }
    Ok(chosen)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(path: &str, size: u64) -> Entry {
        Entry { path: path.to_owned(), size, oid: String::new(), lfs: None }
    }

    fn chosen(paths: &str, file: Option<&str>) -> String {
        let entries: Vec<Entry> = paths.split(' ').map(|path| entry(path, 1)).collect();
        let paths = |all: Vec<(_, Entry)>| {
            all.into_iter().map(|it| it.1.path).collect::<Vec<_>>().join(" ")
        };
        choose(&entries, file).map_or_else(|error| error, paths)
    }

    #[test]
    fn the_usual_file_is_chosen_with_its_description() {
        assert_eq!(
            chosen("config.json onnx/a.onnx onnx/model.onnx", None),
            "onnx/model.onnx config.json"
        );
        assert_eq!(chosen("config.json b/config.json b/a.onnx", None), "b/a.onnx b/config.json");
        assert_eq!(chosen("a.onnx b.onnx", Some("b.onnx")), "b.onnx");
        assert_eq!(
            chosen("a.onnx b.onnx", None),
            r#"set huggingFace.file to one of "a.onnx", "b.onnx""#
        );
        assert!(chosen("model.safetensors", None).contains("has no ONNX file"));
        assert!(choose(&[entry("a.onnx", 3 << 30)], None).unwrap_err().contains("has 3072 MiB"));
    }

    #[test]
    fn a_small_file_has_the_checksum_of_git() {
        let entry =
            Entry { oid: "ce013625030ba8dba906f756967f9e9ca394464a".to_owned(), ..entry("a", 6) };
        for (content, matches) in [(b"hello\n", true), (b"hallo\n", false)] {
            let mut hasher = entry.hasher();
            hasher.update(content);
            assert_eq!(entry.matches(hasher), matches);
        }
    }
}
