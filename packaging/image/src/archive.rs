//! Writes an image with one layer as a tar file. The same files result in the same bytes.
//!
//! The file is an OCI image layout, plus the `manifest.json` that `docker load` reads.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tar::{Builder, EntryType, Header};

/// The default user id of images: `nonroot` in distroless images.
pub const NON_ROOT: u32 = 65532;
/// The working directory, as in distroless images.
pub(crate) const HOME: &str = "/home/nonroot";

/// A file or directory in an image.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The absolute path in the image.
    path: String,
    mode: u32,
    content: Content,
}

#[derive(Clone, Debug)]
enum Content {
    HostFile(PathBuf),
    Bytes(Vec<u8>),
    Directory,
}

impl Entry {
    /// A file of this machine. Links are followed.
    #[must_use]
    pub fn file(host: &Path, path: &str, mode: u32) -> Entry {
        Entry { path: path.to_owned(), mode, content: Content::HostFile(host.to_owned()) }
    }

    /// A file with this content.
    #[must_use]
    pub fn bytes(bytes: &[u8], path: &str, mode: u32) -> Entry {
        Entry { path: path.to_owned(), mode, content: Content::Bytes(bytes.to_owned()) }
    }

    /// A directory, for empty ones and for modes other than 0755.
    #[must_use]
    pub fn directory(path: &str, mode: u32) -> Entry {
        Entry { path: path.to_owned(), mode, content: Content::Directory }
    }

    /// The absolute path in the image.
    #[must_use]
    pub fn path(&self) -> &str {
        &self.path
    }
}

/// The configuration of an image.
#[derive(Clone, Debug)]
pub struct Config {
    /// `HOST/NAME:VERSION`. The host is required, because container runtimes add Docker Hub's to a
    /// tag without one.
    pub tag: String,
    /// The start of the command line.
    pub entrypoint: Vec<String>,
    /// A user id, because the image may have no /etc/passwd.
    pub user: u32,
    /// `NAME=VALUE`
    pub env: Vec<String>,
}

impl Config {
    /// An image that runs this program as [`NON_ROOT`].
    #[must_use]
    pub fn new(tag: &str, program: &str) -> Config {
        Config {
            tag: tag.to_owned(),
            entrypoint: vec![program.to_owned()],
            user: NON_ROOT,
            env: vec!["PATH=/bin".to_owned()],
        }
    }
}

/// Writes the image to `target`, whose directory must exist.
///
/// # Errors
/// A file cannot be read or written, or the tag has no host.
pub fn build(target: &Path, config: &Config, entries: &[Entry]) -> anyhow::Result<()> {
    let host = config.tag.split('/').next().unwrap_or_default();
    ensure!(host.contains('.') && config.tag.contains('/'), "{}: a tag needs a host", config.tag);
    let (_, version) = config.tag.rsplit_once(':').context("a tag needs a version")?;
    let file = File::create(target).with_context(|| format!("create {}", target.display()))?;
    let mut archive = Builder::new(file);
    append_directory(&mut archive, "blobs", 0o755)?;
    append_directory(&mut archive, "blobs/sha256", 0o755)?;
    let (layer_path, layer) = append_blob(&mut archive, "layer.v1.tar", &layer(entries)?)?;
    let image = json!({
        "architecture": architecture()?,
        "os": "linux",
        "config": {
            "Entrypoint": config.entrypoint,
            "Env": config.env,
            "User": format!("{0}:{0}", config.user),
            "WorkingDir": if entries.iter().any(|entry| entry.path == HOME) { HOME } else { "/" },
        },
        "rootfs": { "type": "layers", "diff_ids": [layer["digest"]] },
        "history": [{ "created": "1970-01-01T00:00:00Z", "created_by": "packaging/image" }],
    });
    let (image_path, image) =
        append_blob(&mut archive, "config.v1+json", &serde_json::to_vec(&image)?)?;
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": image,
        "layers": [layer],
    });
    let (_, mut manifest) =
        append_blob(&mut archive, "manifest.v1+json", &serde_json::to_vec(&manifest)?)?;
    manifest["annotations"] = json!({
        "io.containerd.image.name": config.tag,
        "org.opencontainers.image.ref.name": version,
    });
    let for_docker =
        json!([{ "Config": image_path, "RepoTags": [config.tag], "Layers": [layer_path] }]);
    for (path, content) in [
        ("oci-layout", json!({ "imageLayoutVersion": "1.0.0" })),
        ("index.json", json!({ "schemaVersion": 2, "manifests": [manifest] })),
        ("manifest.json", for_docker),
    ] {
        append(&mut archive, path, 0o644, &serde_json::to_vec(&content)?)?;
    }
    archive.into_inner()?.flush()?;
    Ok(())
}

/// Writes the entries into a directory.
///
/// # Errors
/// A file cannot be read or written.
pub fn unpack(target: &Path, entries: &[Entry]) -> anyhow::Result<()> {
    let layer = layer(entries)?;
    let mut archive = tar::Archive::new(&layer[..]);
    archive.set_preserve_permissions(true);
    archive.unpack(target).with_context(|| format!("write {}", target.display()))
}

/// Returns the path of the blob in the archive, and its OCI descriptor.
fn append_blob(
    archive: &mut Builder<File>,
    kind: &str,
    bytes: &[u8],
) -> anyhow::Result<(String, Value)> {
    let digest = hex(&Sha256::digest(bytes));
    let path = format!("blobs/sha256/{digest}");
    append(archive, &path, 0o644, bytes)?;
    let descriptor = json!({
        "mediaType": format!("application/vnd.oci.image.{kind}"),
        "digest": format!("sha256:{digest}"),
        "size": bytes.len(),
    });
    Ok((path, descriptor))
}

/// The entries as a tar. Each directory precedes its files.
fn layer(entries: &[Entry]) -> anyhow::Result<Vec<u8>> {
    let mut layer = Builder::new(Vec::new());
    let mut made: BTreeSet<PathBuf> = BTreeSet::new();
    for entry in entries {
        let path = entry.path.strip_prefix('/').context("a path in an image starts with /")?;
        let mut above: Vec<&Path> = Path::new(path).ancestors().skip(1).collect();
        above.pop(); // The root.
        for folder in above.into_iter().rev() {
            if made.insert(folder.to_owned()) {
                append_directory(&mut layer, &folder.to_string_lossy(), 0o755)?;
            }
        }
        match &entry.content {
            Content::Directory => {
                made.insert(PathBuf::from(path));
                append_directory(&mut layer, path, entry.mode)?;
            }
            Content::Bytes(bytes) => append(&mut layer, path, entry.mode, bytes)?,
            Content::HostFile(host) => {
                let mut bytes = Vec::new();
                File::open(host)
                    .and_then(|mut file| file.read_to_end(&mut bytes))
                    .with_context(|| format!("read {}", host.display()))?;
                append(&mut layer, path, entry.mode, &bytes)?;
            }
        }
    }
    Ok(layer.into_inner()?)
}

fn append<W: Write>(
    archive: &mut Builder<W>,
    path: &str,
    mode: u32,
    bytes: &[u8],
) -> anyhow::Result<()> {
    let mut header = header(EntryType::Regular, mode);
    header.set_size(u64::try_from(bytes.len())?);
    archive.append_data(&mut header, path, bytes).with_context(|| format!("add {path}"))
}

fn append_directory<W: Write>(
    archive: &mut Builder<W>,
    path: &str,
    mode: u32,
) -> anyhow::Result<()> {
    let mut header = header(EntryType::Directory, mode);
    header.set_size(0);
    archive.append_data(&mut header, path, &[][..]).with_context(|| format!("add {path}"))
}

/// Owned by root and without a time, so that the bytes depend on the content only.
fn header(kind: EntryType, mode: u32) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_mode(mode);
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(0);
    header
}

pub(crate) fn architecture() -> anyhow::Result<&'static str> {
    match std::env::consts::ARCH {
        "x86_64" => Ok("amd64"),
        "aarch64" => Ok("arm64"),
        other => bail!("no image architecture is known for {other}"),
    }
}

/// A digest in hexadecimal digits.
#[must_use]
pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The tag of the image in a docker-archive.
///
/// # Errors
/// The file is not a docker-archive.
pub fn tag_of(archive: &Path) -> anyhow::Result<String> {
    let file = File::open(archive).with_context(|| format!("open {}", archive.display()))?;
    for entry in tar::Archive::new(file).entries()? {
        let entry = entry?;
        if entry.path()?.as_ref() == Path::new("manifest.json") {
            let manifest: Value = serde_json::from_reader(entry)?;
            let tag = manifest[0]["RepoTags"][0].as_str().context("no tag in manifest.json")?;
            return Ok(tag.to_owned());
        }
    }
    bail!("{} is no docker-archive: it has no manifest.json", archive.display())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_same_files_give_the_same_bytes_and_the_tag_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let config = Config::new("leat.dev/probe:1", "/bin/probe");
        let entries = [Entry::bytes(b"x", "/a/b/c", 0o644), Entry::directory("/a/d", 0o700)];
        let (one, two) = (folder.path().join("one"), folder.path().join("two"));
        build(&one, &config, &entries).unwrap();
        build(&two, &config, &entries).unwrap();
        assert_eq!(fs::read(&one).unwrap(), fs::read(&two).unwrap());
        assert_eq!(tag_of(&one).unwrap(), "leat.dev/probe:1");
    }

    #[test]
    fn a_layer_has_each_directory_once_and_before_its_files() {
        let entries = [
            Entry::bytes(b"x", "/a/b/c", 0o644),
            Entry::bytes(b"y", "/a/b/d", 0o600),
            Entry::directory("/tmp", 0o1777),
        ];
        let layer = layer(&entries).unwrap();
        let mut archive = tar::Archive::new(&layer[..]);
        let listed: Vec<String> = archive
            .entries()
            .unwrap()
            .map(|entry| {
                let entry = entry.unwrap();
                format!("{:o} {}", entry.header().mode().unwrap(), entry.path().unwrap().display())
            })
            .collect();
        assert_eq!(listed, ["755 a", "755 a/b", "644 a/b/c", "600 a/b/d", "1777 tmp"]);
    }

    #[test]
    fn a_tag_without_a_host_is_refused() {
        let config = Config::new("probe:1", "/bin/probe");
        assert!(build(Path::new("/nowhere"), &config, &[]).is_err());
    }
}
