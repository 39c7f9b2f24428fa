//! Copies files of a data directory that a server can replace, extend or remove meanwhile.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, symlink};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use indicatif::ProgressBar;
use rustix::fs::{XattrFlags, fgetxattr, flistxattr, fsetxattr};
use storage::crashsafe::TEMPORARY_SUFFIX;

use crate::stored_catalogs;

/// How often a step is repeated because the server has changed its files.
pub(super) const ATTEMPTS_MAX: usize = 100;
/// The limit of Linux for an extended attribute, and for the list of their names.
const ATTRIBUTE_BYTES_MAX: usize = 64 << 10;

/// Files and symbolic links, by their paths in the data directory.
pub(super) type Listing = BTreeMap<PathBuf, Metadata>;

/// Lists all below `roots`, except what `is_skipped` selects. A path that vanishes meanwhile is left out.
pub(super) fn list(
    data_dir: &Path,
    roots: &[PathBuf],
    is_skipped: impl Fn(&Path) -> bool,
) -> anyhow::Result<Listing> {
    let (mut found, mut paths) = (Listing::new(), roots.to_vec());
    while let Some(path) = paths.pop() {
        if is_skipped(&path) || path.to_string_lossy().ends_with(TEMPORARY_SUFFIX) {
            continue;
        }
        let whole = data_dir.join(&path);
        // A link below the top level is the user's, as in `files`, and can lead anywhere.
        let metadata = if path.iter().count() <= 1 { fs::metadata } else { fs::symlink_metadata };
        let failed = || format!("list {}", whole.display());
        match metadata(&whole) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error).with_context(failed),
            Ok(it) if it.is_dir() => {
                let children = stored_catalogs::list(&whole).with_context(failed)?;
                paths.extend(children.iter().filter_map(|it| Some(path.join(it.file_name()?))));
            }
            Ok(it) if it.is_file() || it.is_symlink() => drop(found.insert(path, it)),
            Ok(_) => {}
        }
    }
    Ok(found)
}

/// Open files keep their content when they are replaced or removed.
pub(super) struct OpenFiles(BTreeMap<PathBuf, File>);

impl OpenFiles {
    /// Opens the files that exist.
    pub(super) fn open(
        data_dir: &Path,
        paths: impl IntoIterator<Item = PathBuf>,
    ) -> anyhow::Result<OpenFiles> {
        let mut files = BTreeMap::new();
        for path in paths {
            files.extend(open(&data_dir.join(&path))?.map(|file| (path, file)));
        }
        Ok(OpenFiles(files))
    }

    /// Opens the files that `list` returns, as they were at one moment.
    pub(super) fn open_together(
        data_dir: &Path,
        list: impl Fn() -> anyhow::Result<Listing>,
    ) -> anyhow::Result<OpenFiles> {
        for _ in 0..ATTEMPTS_MAX {
            let files = OpenFiles::open(data_dir, list()?.into_keys())?;
            if files.are(&list()?) {
                return Ok(files);
            }
        }
        bail!("the files in {} change too often; run the command again", data_dir.display())
    }

    /// True if the listing has exactly these files. No other file can have the inode of an open one.
    pub(super) fn are(&self, listing: &Listing) -> bool {
        let open =
            self.0.iter().map(|(path, file)| (path, file.metadata().ok().map(|it| it.ino())));
        open.eq(listing.iter().map(|(path, it)| (path, Some(it.ino()))))
    }
}

/// `None` if the file does not exist.
fn open(path: &Path) -> anyhow::Result<Option<File>> {
    match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        opened => opened.map(Some).with_context(|| format!("open {}", path.display())),
    }
}

pub(super) struct Copier<'a> {
    data_dir: &'a Path,
    target: &'a Path,
    bar: &'a ProgressBar,
}

impl<'a> Copier<'a> {
    pub(super) fn new(data_dir: &'a Path, target: &'a Path, bar: &'a ProgressBar) -> Copier<'a> {
        Copier { data_dir, target, bar }
    }

    /// Files that are hard links of each other stay so.
    pub(super) fn copy_open(&self, files: &OpenFiles) -> anyhow::Result<()> {
        let mut copies = HashMap::new();
        for (path, file) in &files.0 {
            let copy = self.prepare(path)?;
            let first = copies.entry(file.metadata()?.ino()).or_insert_with(|| copy.clone());
            if *first == copy || fs::hard_link(first, &copy).is_err() {
                self.copy_file(path, file, u64::MAX)?;
            }
        }
        Ok(())
    }

    /// Copies up to `bytes_max`. Returns false if the file has vanished.
    pub(super) fn copy(&self, path: &Path, bytes_max: u64) -> anyhow::Result<bool> {
        let Some(file) = open(&self.data_dir.join(path))? else { return Ok(false) };
        self.copy_file(path, &file, bytes_max).map(|()| true)
    }

    /// Copies the files that `list` returns. The server may merge files into a new one, so this goes on until none has vanished,
    /// and removes the copies of those that have.
    pub(super) fn copy_listed(
        &self,
        list: impl Fn() -> anyhow::Result<Listing>,
    ) -> anyhow::Result<()> {
        let mut copied = Listing::new();
        for pass in 0..ATTEMPTS_MAX {
            let listing = list()?;
            for (path, _) in copied.extract_if(.., |path, _| !listing.contains_key(path)) {
                fs::remove_file(self.target.join(path))?;
            }
            let mut is_complete = 0 < pass;
            for (path, metadata) in listing {
                if copied.contains_key(&path) {
                    continue;
                } else if metadata.is_symlink() {
                    symlink(fs::read_link(self.data_dir.join(&path))?, self.prepare(&path)?)?;
                } else if !self.copy(&path, u64::MAX)? {
                    is_complete = false;
                    continue;
                }
                copied.insert(path, metadata);
            }
            if is_complete {
                return Ok(());
            }
        }
        bail!("files vanish faster than they can be copied; run the command again")
    }

    pub(super) fn write(&self, path: &Path, content: &[u8]) -> anyhow::Result<()> {
        let copy = self.prepare(path)?;
        fs::write(&copy, content).with_context(|| format!("write {}", copy.display()))
    }

    /// Creates the directory for the copy of a file, and returns the copy's path.
    fn prepare(&self, path: &Path) -> anyhow::Result<PathBuf> {
        let copy = self.target.join(path);
        let directory = copy.parent().unwrap_or(self.target);
        fs::create_dir_all(directory).with_context(|| format!("create {}", directory.display()))?;
        Ok(copy)
    }

    fn copy_file(&self, path: &Path, file: &File, bytes_max: u64) -> anyhow::Result<()> {
        let copy = self.prepare(path)?;
        let write = || -> io::Result<()> {
            let metadata = file.metadata()?;
            let mut options = File::options();
            let mut copy =
                options.write(true).create_new(true).mode(metadata.mode()).open(&copy)?;
            self.bar.inc(io::copy(&mut file.take(bytes_max), &mut copy)?);
            copy_attributes(file, &copy);
            copy.set_modified(metadata.modified()?)
        };
        write().with_context(|| format!("copy {}", self.data_dir.join(path).display()))
    }
}

/// Directory destinations keep their metadata in extended attributes. They also work on a file system without these.
fn copy_attributes(source: &File, copy: &File) {
    let mut names = vec![0_u8; ATTRIBUTE_BYTES_MAX];
    let length = flistxattr(source, &mut names[..]).unwrap_or(0);
    for name in names[..length].split(|byte| *byte == 0).filter(|it| it.starts_with(b"user.")) {
        let mut value = vec![0_u8; ATTRIBUTE_BYTES_MAX];
        if let Ok(length) = fgetxattr(source, name, &mut value[..]) {
            let _ = fsetxattr(copy, name, &value[..length], XattrFlags::empty());
        }
    }
}
