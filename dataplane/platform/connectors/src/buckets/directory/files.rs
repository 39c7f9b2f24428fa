//! The files of a directory that stores objects. All calls block.
//!
//! A file is written in the folder `.leat-uploads`, flushed, and then renamed, so readers never see a part of it.

use std::borrow::Cow;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::Once;

use object_store::path::Path;
use object_store::{Attribute, Attributes, Extensions, ListResult, ObjectMeta};
use rustix::fs::{XattrFlags, fgetxattr, fsetxattr};
use rustix::io::Errno;
use storage::crashsafe;
use twox_hash::XxHash64;

/// Programs that read whole folders skip names that begin with a dot.
const UPLOADS: &str = ".leat-uploads";
/// The limit of Linux's file systems for one part of a path.
const NAME_BYTES_MAX: usize = 255;

#[derive(Debug)]
pub(super) struct Files {
    root: PathBuf,
    cleanup: Once,
}

/// A file that is being written. It is removed on drop, unless it was published.
#[derive(Debug)]
pub(super) struct NewFile {
    /// Has a lock, which tells other writers that the file is not left over from a crash.
    file: File,
    temporary: PathBuf,
    target: PathBuf,
}

impl Files {
    pub(super) fn new(root: PathBuf) -> Files {
        Files { root, cleanup: Once::new() }
    }

    /// No part of a key is empty, `.` or `..`, so the path is within the directory.
    pub(super) fn path_of(&self, key: &Path) -> PathBuf {
        key.parts().fold(self.root.clone(), |path, part| path.join(&*file_name(part.as_ref())))
    }

    /// Begins a file. Metadata becomes extended attributes, where the file system has them.
    pub(super) fn create(&self, key: &Path, attributes: &Attributes) -> io::Result<NewFile> {
        let uploads = self.root.join(UPLOADS);
        crashsafe::create_dir_all(&uploads)?;
        self.cleanup.call_once(|| remove_leftovers(&uploads));
        let temporary = uploads.join(format!("{:032x}", rand::random::<u128>()));
        let new =
            NewFile { file: File::create_new(&temporary)?, temporary, target: self.path_of(key) };
        // Where locks fail, no writer removes leftovers.
        let _ = new.file.lock();
        for (attribute, value) in attributes {
            let Attribute::Metadata(name) = attribute else { continue };
            match fsetxattr(
                &new.file,
                format!("user.{name}"),
                value.as_bytes(),
                XattrFlags::empty(),
            ) {
                Ok(()) | Err(Errno::NOTSUP | Errno::RANGE) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(new)
    }

    /// Makes the file durable under its name. It replaces a file of that name.
    pub(super) fn publish(&self, new: &NewFile) -> io::Result<()> {
        new.file.sync_all()?;
        fs::create_dir_all(new.target.parent().unwrap_or(&self.root))?;
        fs::rename(&new.temporary, &new.target)?;
        // Also folders that existed: their writer may not have flushed them yet, or may have been killed.
        let folders = new.target.ancestors().skip(1);
        folders.take_while(|it| it.starts_with(&self.root)).try_for_each(crashsafe::sync_dir)
    }

    pub(super) fn open(&self, key: Path) -> io::Result<(File, ObjectMeta)> {
        let path = self.path_of(&key);
        // Opening a named pipe would block.
        if !fs::metadata(&path)?.is_file() {
            return Err(io::Error::other("not a regular file"));
        }
        let file = File::open(path)?;
        let meta = describe(key, &file.metadata()?)?;
        Ok((file, meta))
    }

    pub(super) fn remove(&self, key: &Path) -> io::Result<()> {
        crashsafe::remove_file(&self.path_of(key))
    }

    /// The files and the folders in a folder, sorted. Links, and names that no key can have, are left out.
    pub(super) fn list(&self, folder: &Path) -> io::Result<ListResult> {
        let mut listed = ListResult {
            common_prefixes: Vec::new(),
            objects: Vec::new(),
            extensions: Extensions::new(),
        };
        let entries = match fs::read_dir(self.path_of(folder)) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(listed),
            entries => entries?,
        };
        for entry in entries {
            let entry = entry?;
            let name = entry.file_name().into_string().ok().filter(|name| name != UPLOADS);
            let key = name.and_then(|name| Path::parse(format!("{folder}/{name}")).ok());
            match (key, entry.metadata()) {
                (Some(key), Ok(meta)) if meta.is_dir() => listed.common_prefixes.push(key),
                (Some(key), Ok(meta)) if meta.is_file() => {
                    listed.objects.push(describe(key, &meta)?)
                }
                (_, Err(error)) if error.kind() != ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        listed.common_prefixes.sort();
        listed.objects.sort_by(|one, other| one.location.cmp(&other.location));
        Ok(listed)
    }
}

impl NewFile {
    pub(super) fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.write_all_at(bytes, offset)
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        // A published file has another name.
        let _ = fs::remove_file(&self.temporary);
    }
}

/// Reads an entry of a file's metadata.
pub(super) fn metadata(file: &File, name: &str) -> io::Result<Option<String>> {
    let mut value = [0; 256];
    match fgetxattr(file, format!("user.{name}"), &mut value) {
        Ok(length) => Ok(Some(String::from_utf8_lossy(&value[..length]).into_owned())),
        Err(Errno::NODATA | Errno::RANGE) => Ok(None),
        Err(Errno::NOTSUP) => Err(io::Error::other(
            "the file system has no extended attributes; use another one, or remove spec.compaction",
        )),
        Err(error) => Err(error.into()),
    }
}

fn describe(location: Path, meta: &fs::Metadata) -> io::Result<ObjectMeta> {
    let last_modified = meta.modified()?.into();
    Ok(ObjectMeta { location, last_modified, size: meta.len(), e_tag: None, version: None })
}

/// Shortens a name that is too long for a file. Records choose parts of keys, and must not stop a delivery.
fn file_name(name: &str) -> Cow<'_, str> {
    if name.len() <= NAME_BYTES_MAX {
        return name.into();
    }
    let start = &name[..name.floor_char_boundary(128)];
    let end = &name[name.ceil_char_boundary(name.len() - 96)..];
    format!("{start}~{:016x}~{end}", XxHash64::oneshot(0, name.as_bytes())).into()
}

/// Removes the files of writers that were killed. A failure only wastes space.
fn remove_leftovers(uploads: &std::path::Path) {
    for entry in fs::read_dir(uploads).into_iter().flatten().flatten() {
        // A partition key can lead records into this folder, too.
        let name = entry.file_name();
        let is_temporary = name.as_encoded_bytes().iter().all(u8::is_ascii_hexdigit);
        // An empty file can be so new that it has no lock yet.
        let has_content = entry.metadata().is_ok_and(|meta| meta.is_file() && meta.len() != 0);
        if is_temporary
            && has_content
            && File::open(entry.path()).is_ok_and(|it| it.try_lock().is_ok())
        {
            let _ = fs::remove_file(entry.path());
        }
    }
}
