//! The file with the master keys of `leat standalone`.

use std::path::Path;

use anyhow::{Context, bail};
use catalog::{Entries, LocalCatalog, Stored, Stream};
use encryption::MasterKeys;
use resource_catalog::{CatalogResource, FaceCollection};
use storage::crashsafe;

use crate::stored_catalogs::{self, ALL_STREAMS};

/// The name in the data directory, without `--encryption-key-file`.
pub(crate) const FILE_NAME: &str = "encryption.keys";

/// Reads the `named` file, or else that of the data directory, which the first start generates.
pub(crate) fn load(
    named: Option<&Path>,
    data_dir: &Path,
    catalogs: &[&LocalCatalog],
) -> anyhow::Result<MasterKeys> {
    let file = named.map_or_else(|| data_dir.join(FILE_NAME), Path::to_owned);
    let shown = file.display();
    if named.is_none() && !file.exists() {
        if let Some(data) = encrypted_data(data_dir)? {
            bail!(
                "the key file {shown} is missing, but {data} are encrypted with its keys: restore the file, or name it \
                 with --encryption-key-file. A new key file could not decrypt them"
            );
        }
        crashsafe::write_secret_file(&file, MasterKeys::new_file().as_bytes())
            .with_context(|| format!("write {shown}"))?;
    }
    let keys = read(&file)?;
    for stream in catalogs.iter().flat_map(|catalog| catalog.list(None, usize::MAX)) {
        if let Some(key) = stream.data_keys.iter().find(|key| !keys.contains(&key.key_id)) {
            let id = &key.key_id;
            tracing::error!(stream = %stream.name, "the key file {shown} lacks the key {id}, without which records of a stream cannot be read; restore the file");
        }
    }
    Ok(keys)
}

/// True if the data directory has a key file that its server uses. A file from the first start stays when
/// `--encryption-key-file` is set later.
pub(crate) fn is_in_data_dir(data_dir: &Path) -> anyhow::Result<bool> {
    let file = data_dir.join(FILE_NAME);
    if !file.exists() {
        return Ok(false);
    }
    let (keys, streams) = (read(&file)?, stored_streams(data_dir)?);
    let mut encrypted = streams.iter().filter(|it| !it.data_keys.is_empty()).peekable();
    let is_readable = |stream: &Stream| {
        let context = stream.key_context();
        stream.data_keys.iter().any(|it| keys.unwrap(&it.key_id, &context, &it.wrapped).is_ok())
    };
    Ok(encrypted.peek().is_none() || encrypted.any(is_readable))
}

/// Names some data of the directory that would be lost without the master keys, if there is any.
pub(crate) fn encrypted_data(data_dir: &Path) -> anyhow::Result<Option<String>> {
    let has_keys = |stream: &Stream| {
        !stream.data_keys.is_empty() || stream.origins.iter().any(|it| !it.data_keys.is_empty())
    };
    if let Some(stream) = stored_streams(data_dir)?.into_iter().find(has_keys) {
        return Ok(Some(format!("records of stream {}", stream.name)));
    }
    let collections = stored::<FaceCollection>(&data_dir.join(resources::FaceCollection::STORE))?;
    let with_faces = collections.iter().find(|it| it.faces.is_some());
    Ok(with_faces.map(|it| format!("the faces of collection {}", it.name)))
}

fn read(file: &Path) -> anyhow::Result<MasterKeys> {
    let parse = || anyhow::Ok(MasterKeys::parse(&std::fs::read_to_string(file)?)?);
    parse().with_context(|| format!("read {}", file.display()))
}

fn stored_streams(data_dir: &Path) -> anyhow::Result<Vec<Stream>> {
    let catalogs = ALL_STREAMS.iter().map(|catalog| stored(&data_dir.join(catalog)));
    Ok(catalogs.collect::<anyhow::Result<Vec<_>>>()?.concat())
}

fn stored<T: Stored>(directory: &Path) -> anyhow::Result<Vec<T>> {
    stored_catalogs::entries(directory).with_context(|| format!("read {}", directory.display()))
}
