//! Saves the state of all operators, and restores it.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::storage::{Blob, StateError, StateFile, StateFiles, StateResult};

/// A part of an operator's state.
pub(crate) trait StatePart: Send {
    /// The approximate size in memory.
    fn memory_bytes(&mut self) -> usize {
        0
    }

    /// Moves as much as possible from memory to files.
    fn spill(&mut self) -> StateResult {
        Ok(())
    }

    /// Adds the current state to a checkpoint. The engine waits for this, so slow work belongs in [`Checkpoint::later`].
    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult;

    /// Reads what [`save`](Self::save) added.
    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult;
}

/// Small values stay in memory, and each checkpoint has a copy.
impl<T: Serialize + DeserializeOwned + Send> StatePart for T {
    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        checkpoint.value(self)
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        loader.value().map(|value| *self = value)
    }
}

/// The state of an engine at one moment. It can be written on any thread while the engine goes on.
#[derive(Default)]
pub struct Checkpoint {
    parts: Vec<WritePart>,
}

type WritePart = Box<dyn FnOnce(&mut WrittenCheckpoint) -> StateResult + Send>;

/// All that is needed to restore an engine.
#[derive(Default)]
pub struct WrittenCheckpoint {
    /// Small values, and the locations of the others in the files.
    pub bytes: Vec<u8>,
    /// The files, by their numbers. They are not synced.
    pub files: BTreeMap<u64, Arc<dyn StateFile>>,
}

impl Checkpoint {
    pub(crate) fn value(&mut self, value: &impl Serialize) -> StateResult {
        let bytes = postcard::to_vec(value)?;
        self.later(move |written| {
            written.bytes.extend(bytes);
            Ok(())
        });
        Ok(())
    }

    /// Adds work for the thread that writes the checkpoint.
    pub(super) fn later(
        &mut self,
        write: impl FnOnce(&mut WrittenCheckpoint) -> StateResult + Send + 'static,
    ) {
        self.parts.push(Box::new(write));
    }

    /// Writes the state that is not in files yet.
    ///
    /// # Errors
    /// A file cannot be read or written.
    pub fn write(self) -> Result<WrittenCheckpoint, StateError> {
        let mut written = WrittenCheckpoint::default();
        self.parts.into_iter().try_for_each(|write| write(&mut written))?;
        Ok(written)
    }
}

impl WrittenCheckpoint {
    pub(super) fn value(&mut self, value: &impl Serialize) -> StateResult {
        postcard::to_extend(value, &mut self.bytes)?;
        Ok(())
    }

    pub(super) fn blob(&mut self, blob: &Blob) -> StateResult {
        self.keep(&blob.file);
        self.value(&(blob.file.number(), blob.offset, blob.length))
    }

    pub(super) fn keep(&mut self, file: &Arc<dyn StateFile>) {
        self.files.entry(file.number()).or_insert_with(|| Arc::clone(file));
    }
}

/// Reads the bytes of a checkpoint.
pub(crate) struct Loader<'a> {
    rest: &'a [u8],
    /// The [`STATE_FORMAT`](crate::STATE_FORMAT) of the version that wrote them.
    pub(crate) format: u32,
    files: &'a dyn StateFiles,
    opened: BTreeMap<u64, Arc<dyn StateFile>>,
}

impl<'a> Loader<'a> {
    pub(crate) fn new(bytes: &'a [u8], format: u32, files: &'a dyn StateFiles) -> Loader<'a> {
        Loader { rest: bytes, format, files, opened: BTreeMap::new() }
    }

    pub(crate) fn is_at_end(&self) -> bool {
        self.rest.is_empty()
    }

    pub(crate) fn value<T: DeserializeOwned>(&mut self) -> StateResult<T> {
        let (value, rest) = postcard::take_from_bytes(self.rest)?;
        self.rest = rest;
        Ok(value)
    }

    pub(super) fn blob(&mut self) -> StateResult<Blob> {
        let (number, offset, length) = self.value()?;
        Ok(Blob { file: self.file(number)?, offset, length })
    }

    pub(super) fn file(&mut self, number: u64) -> StateResult<Arc<dyn StateFile>> {
        Ok(Arc::clone(match self.opened.entry(number) {
            Entry::Occupied(opened) => opened.into_mut(),
            Entry::Vacant(missing) => missing.insert(self.files.open(number)?),
        }))
    }
}
