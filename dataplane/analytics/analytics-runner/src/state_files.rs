//! The files to which a running engine writes its state. Checkpoints keep them by hard links.
//!
//! An encrypted file begins with the header of its [`FileCipher`].

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use analytics::{StateFile, StateFiles};
use encryption::{FileCipher, MasterKeys, UnwrapError};

const ENGINE_CONTEXT: &[u8] = b"leat: engine";
const COPY_BYTES: u64 = 1 << 20;

/// The master key of an application's state.
#[derive(Clone)]
pub(crate) struct StateKey {
    pub(crate) keys: Arc<MasterKeys>,
    pub(crate) id: String,
}

impl StateKey {
    /// Encrypts the file `engine` of a checkpoint.
    pub(crate) fn seal(&self, engine: Vec<u8>) -> io::Result<Vec<u8>> {
        self.keys.seal(&self.id, ENGINE_CONTEXT, engine).map_err(io::Error::other)
    }

    pub(crate) fn open(&self, sealed: &[u8]) -> Result<Vec<u8>, UnwrapError> {
        self.keys.open(&self.id, ENGINE_CONTEXT, sealed)
    }
}

pub(crate) struct WorkingFiles {
    pub(crate) directory: PathBuf,
    /// `None` if the files are not encrypted.
    pub(crate) key: Option<StateKey>,
    next_number: AtomicU64,
}

struct WorkingFile {
    number: u64,
    path: PathBuf,
    content: Content,
}

/// The content of a file, in plain text.
struct Content {
    file: File,
    cipher: Option<FileCipher>,
}

/// The name of a file with state, in all directories.
pub(crate) fn file_name(number: u64) -> String {
    format!("{number}.state")
}

/// Gives a file a second name. Copies it if the file system has no hard links.
pub(crate) fn link(from: &Path, to: &Path) -> io::Result<()> {
    fs::hard_link(from, to).or_else(|error| match error.kind() {
        ErrorKind::Unsupported | ErrorKind::PermissionDenied => fs::copy(from, to).map(drop),
        _ => Err(error),
    })
}

/// Succeeds if the directory does not exist.
pub(crate) fn remove_directory(directory: &Path) -> io::Result<()> {
    fs::remove_dir_all(directory)
        .or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

impl WorkingFiles {
    /// Removes the files of earlier runs from `parent`.
    pub(crate) fn create(parent: &Path, key: Option<StateKey>) -> io::Result<WorkingFiles> {
        // The engine of the last run can still be at work, and removes its files by their names.
        static RUNS: AtomicU64 = AtomicU64::new(0);
        remove_directory(parent)?;
        let directory = parent.join(RUNS.fetch_add(1, Ordering::Relaxed).to_string());
        fs::create_dir_all(&directory)?;
        Ok(WorkingFiles { directory, key, next_number: AtomicU64::new(0) })
    }

    /// Adds the files of a checkpoint, whose key is `key`. If that is not the key of this run, they are copied.
    pub(crate) fn adopt(
        &self,
        checkpoint: &Path,
        numbers: &[u64],
        key: Option<&StateKey>,
    ) -> io::Result<()> {
        numbers.iter().try_for_each(|number| {
            self.next_number.fetch_max(number + 1, Ordering::Relaxed);
            let [from, to] = [checkpoint, &self.directory].map(|it| it.join(file_name(*number)));
            match key.map(|it| &it.id) == self.key.as_ref().map(|it| &it.id) {
                true => link(&from, &to),
                false => {
                    Content::open(&from, key)?.copy_to(&Content::create(&to, self.key.as_ref())?)
                }
            }
        })
    }
}

impl StateFiles for WorkingFiles {
    fn create(&self) -> io::Result<Arc<dyn StateFile>> {
        let number = self.next_number.fetch_add(1, Ordering::Relaxed);
        let path = self.directory.join(file_name(number));
        Ok(Arc::new(WorkingFile {
            number,
            content: Content::create(&path, self.key.as_ref())?,
            path,
        }))
    }

    fn open(&self, number: u64) -> io::Result<Arc<dyn StateFile>> {
        let path = self.directory.join(file_name(number));
        Ok(Arc::new(WorkingFile {
            number,
            content: Content::open(&path, self.key.as_ref())?,
            path,
        }))
    }
}

impl StateFile for WorkingFile {
    fn number(&self) -> u64 {
        self.number
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.content.write_at(offset, bytes)
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.content.read_at(offset, bytes)
    }
}

impl Content {
    fn create(path: &Path, key: Option<&StateKey>) -> io::Result<Content> {
        let file = File::create_new(path)?;
        let Some(StateKey { keys, id }) = key else { return Ok(Content { file, cipher: None }) };
        let (cipher, header) = FileCipher::create(keys, id).map_err(io::Error::other)?;
        file.write_all_at(&header, 0)?;
        Ok(Content { file, cipher: Some(cipher) })
    }

    /// The key has opened the file `engine` before, so a header that it does not open is damaged.
    fn open(path: &Path, key: Option<&StateKey>) -> io::Result<Content> {
        let file = File::open(path)?;
        let Some(StateKey { keys, id }) = key else { return Ok(Content { file, cipher: None }) };
        let mut header = [0; FileCipher::HEADER_BYTES];
        file.read_exact_at(&mut header, 0)?;
        let cipher = FileCipher::open(keys, id, &header);
        let damaged = |_| io::Error::new(ErrorKind::InvalidData, "the header of a file is damaged");
        Ok(Content { file, cipher: Some(cipher.map_err(damaged)?) })
    }

    fn header_bytes(&self) -> u64 {
        self.cipher.as_ref().map_or(0, |_| FileCipher::HEADER_BYTES as u64)
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let Some(cipher) = &self.cipher else { return self.file.write_all_at(bytes, offset) };
        let mut encrypted = bytes.to_vec();
        cipher.apply(offset, &mut encrypted);
        self.file.write_all_at(&encrypted, self.header_bytes() + offset)
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(bytes, self.header_bytes() + offset)?;
        self.cipher.iter().for_each(|cipher| cipher.apply(offset, bytes));
        Ok(())
    }

    fn copy_to(&self, target: &Content) -> io::Result<()> {
        let (length, mut part) = (self.file.metadata()?.len() - self.header_bytes(), Vec::new());
        (0..length).step_by(COPY_BYTES as usize).try_for_each(|offset| {
            part.resize(COPY_BYTES.min(length - offset) as usize, 0);
            self.read_at(offset, &mut part)?;
            target.write_at(offset, &part)
        })
    }
}

impl Drop for WorkingFile {
    fn drop(&mut self) {
        // If this fails, the next run removes the file.
        let _ = fs::remove_file(&self.path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_a_plain_checkpoint_are_encrypted_when_a_run_has_a_key() {
        let (directory, secret) =
            (tempfile::tempdir().unwrap(), b"4111111111111111".repeat(100_000));
        let keys = Arc::new(MasterKeys::parse(&MasterKeys::new_file()).unwrap());
        let key = StateKey { id: keys.first_id().to_owned(), keys };
        fs::write(directory.path().join(file_name(3)), &secret).unwrap();
        let first =
            WorkingFiles::create(&directory.path().join("first"), Some(key.clone())).unwrap();
        first.adopt(directory.path(), &[3], None).unwrap();
        let stored = fs::read(first.directory.join(file_name(3))).unwrap();
        assert!(!stored.windows(16).any(|it| *it == secret[..16]));

        let second =
            WorkingFiles::create(&directory.path().join("second"), Some(key.clone())).unwrap();
        second.adopt(&first.directory, &[3], Some(&key)).unwrap();
        let mut read = vec![0; secret.len() - 5];
        second.open(3).unwrap().read_at(5, &mut read).unwrap();
        assert!(read == secret[5..]);
        assert_eq!(second.create().unwrap().number(), 4);
    }
}
