//! The files with state, and the bytes in them.

use std::convert::Infallible;
use std::io;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use postcard::{DeserializerError, SerializerError, UnexpectedEnd};

/// A file is removed when none of its bytes is in use, so it should not be large.
const FILE_BYTES_MAX: u64 = 16 << 20;
const CHECKSUM_BYTES: usize = 4;

/// Creates and opens the files with the state of one engine.
pub trait StateFiles: Send + Sync {
    /// Creates an empty file with a new number.
    ///
    /// # Errors
    /// As the operating system's.
    fn create(&self) -> io::Result<Arc<dyn StateFile>>;

    /// Opens a file of the checkpoint that is being restored.
    ///
    /// # Errors
    /// As the operating system's.
    fn open(&self, number: u64) -> io::Result<Arc<dyn StateFile>>;
}

/// A file with state. The engine drops it when it needs none of its bytes.
pub trait StateFile: Send + Sync {
    fn number(&self) -> u64;

    /// # Errors
    /// As the operating system's.
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()>;

    /// Fills `bytes`.
    ///
    /// # Errors
    /// As the operating system's.
    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()>;
}

/// Why an engine cannot go on. It must be created again.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StateError {
    #[error("cannot access a state file: {1}")]
    File(io::ErrorKind, String),
    #[error("the state is damaged: {0}")]
    Damaged(String),
    /// The text names the part, which cannot be spilled.
    #[error("{0} does not fit into memory")]
    TooLarge(&'static str),
    #[error(
        "a partition of MATCH_RECOGNIZE has more than {0} partial matches: use a shorter WITHIN, or a stricter condition for \
         the first variable"
    )]
    TooManyMatches(usize),
}

pub(crate) type StateResult<T = ()> = Result<T, StateError>;

impl From<io::Error> for StateError {
    fn from(error: io::Error) -> StateError {
        StateError::File(error.kind(), error.to_string())
    }
}

impl<E> From<SerializerError<E, Infallible>> for StateError {
    fn from(error: SerializerError<E, Infallible>) -> StateError {
        StateError::Damaged(error.to_string())
    }
}

impl From<DeserializerError<UnexpectedEnd, Infallible>> for StateError {
    fn from(error: DeserializerError<UnexpectedEnd, Infallible>) -> StateError {
        StateError::Damaged(error.to_string())
    }
}

/// Where an engine keeps its state.
#[derive(Clone)]
pub struct StateStorage {
    pub(crate) files: Arc<dyn StateFiles>,
    pub(crate) memory_bytes_max: usize,
    /// More state than this is spilled.
    pub(crate) spill_bytes: usize,
}

impl StateStorage {
    /// The engine spills state to `files`, so that it needs at most `memory_bytes_max` for it.
    #[must_use]
    pub fn new(files: Arc<dyn StateFiles>, memory_bytes_max: usize) -> StateStorage {
        // The rest is for sorting what is spilled, and for the results of a window that ends.
        StateStorage { files, memory_bytes_max, spill_bytes: memory_bytes_max / 2 }
    }

    /// The memory for a sort or for results, which exist only during a step.
    pub(crate) fn temporary_bytes_max(&self) -> usize {
        self.spill_bytes / 4
    }

    /// Starts a new sequence of files. Data in the same sequence should be needed for about the same time.
    pub(crate) fn appender(&self) -> Appender {
        Appender(Arc::new(AppenderState { storage: self.clone(), end: Mutex::default() }))
    }
}

/// Appends bytes to files. Clones share the current file.
#[derive(Clone)]
pub(crate) struct Appender(Arc<AppenderState>);

struct AppenderState {
    storage: StateStorage,
    /// The current file and its length.
    end: Mutex<Option<(Arc<dyn StateFile>, u64)>>,
}

/// Bytes in a file. A checksum follows them.
#[derive(Clone)]
pub(super) struct Blob {
    pub(super) file: Arc<dyn StateFile>,
    pub(super) offset: u64,
    pub(super) length: usize,
}

impl Appender {
    pub(crate) fn storage(&self) -> &StateStorage {
        &self.0.storage
    }

    /// Writes the bytes, and leaves `bytes` empty.
    pub(super) fn append(&self, bytes: &mut Vec<u8>) -> StateResult<Blob> {
        let length = bytes.len();
        bytes.extend(crc_fast::crc32_iso_hdlc(bytes).to_le_bytes());
        let mut end = self.0.end.lock().unwrap_or_else(PoisonError::into_inner);
        let (file, offset) = match end.take().filter(|(_, offset)| *offset < FILE_BYTES_MAX) {
            Some(current) => current,
            None => (self.0.storage.files.create()?, 0),
        };
        *end = Some((Arc::clone(&file), offset + bytes.len() as u64));
        drop(end);
        file.write_at(offset, bytes)?;
        bytes.clear();
        Ok(Blob { file, offset, length })
    }
}

/// The result of a write that any thread can do. A write that failed is tried again.
pub(super) struct WriteOnce<T> {
    result: OnceLock<T>,
    writing: Mutex<()>,
}

impl<T> WriteOnce<T> {
    pub(super) fn new(result: Option<T>) -> WriteOnce<T> {
        WriteOnce {
            result: result.map(OnceLock::from).unwrap_or_default(),
            writing: Mutex::default(),
        }
    }

    pub(super) fn get(&self) -> Option<&T> {
        self.result.get()
    }

    /// Waits if another thread is writing.
    pub(super) fn get_or_write(&self, write: impl FnOnce() -> StateResult<T>) -> StateResult<&T> {
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        match self.result.get() {
            Some(result) => Ok(result),
            None => write().map(|result| self.result.get_or_init(|| result)),
        }
    }
}

impl Blob {
    pub(super) fn read(&self) -> StateResult<Vec<u8>> {
        let mut bytes = vec![0; self.length + CHECKSUM_BYTES];
        self.file.read_at(self.offset, &mut bytes)?;
        let (data, checksum) = bytes.split_at(self.length);
        if checksum != crc_fast::crc32_iso_hdlc(data).to_le_bytes() {
            let (file, offset) = (self.file.number(), self.offset);
            return Err(StateError::Damaged(format!("wrong checksum in file {file} at {offset}")));
        }
        bytes.truncate(self.length);
        Ok(bytes)
    }
}
