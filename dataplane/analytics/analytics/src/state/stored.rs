//! A value that does not change. It is in memory, in a file, or in both.

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::{ArrayRef, RecordBatch};
use arrow_ipc::reader::StreamReader;
use arrow_ipc::writer::StreamWriter;
use arrow_schema::ArrowError;

use super::checkpoint::{Checkpoint, Loader};
use super::storage::{Appender, Blob, StateError, StateResult, WriteOnce};
use crate::rows::Rows;

pub(crate) trait Encode: Sized + Send + Sync + 'static {
    fn encode(&self) -> StateResult<Vec<u8>>;
    fn decode(bytes: &[u8]) -> StateResult<Self>;
    /// The approximate size in memory.
    fn memory_bytes(&self) -> usize;
}

pub(crate) struct Stored<T> {
    /// The value and its size.
    memory: Option<(Arc<T>, usize)>,
    /// The thread that writes a checkpoint can set it.
    blob: Arc<WriteOnce<Blob>>,
}

impl<T: Encode> Stored<T> {
    pub(crate) fn new(value: T) -> Stored<T> {
        let bytes = value.memory_bytes();
        Stored { memory: Some((Arc::new(value), bytes)), blob: Arc::new(WriteOnce::new(None)) }
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        self.memory.as_ref().map_or(0, |(_, bytes)| *bytes)
    }

    /// The value, if it is in memory.
    pub(super) fn in_memory(&self) -> Option<&T> {
        self.memory.as_ref().map(|(value, _)| &**value)
    }

    pub(crate) fn load(&self) -> StateResult<Arc<T>> {
        match (&self.memory, self.blob.get()) {
            (Some((value, _)), _) => Ok(Arc::clone(value)),
            (None, Some(blob)) => T::decode(&blob.read()?).map(Arc::new),
            (None, None) => unreachable!("a value leaves the memory only after it was written"),
        }
    }

    fn write(&self, appender: &Appender) -> StateResult<&Blob> {
        self.blob.get_or_write(|| appender.append(&mut self.load()?.encode()?))
    }

    pub(crate) fn spill(&mut self, appender: &Appender) -> StateResult {
        self.write(appender)?;
        self.memory = None;
        Ok(())
    }

    pub(crate) fn save(&self, appender: &Appender, checkpoint: &mut Checkpoint) {
        let copy = Stored { memory: self.memory.clone(), blob: Arc::clone(&self.blob) };
        let appender = appender.clone();
        checkpoint.later(move |written| written.blob(copy.write(&appender)?));
    }

    pub(crate) fn restore(loader: &mut Loader<'_>) -> StateResult<Stored<T>> {
        Ok(Stored { memory: None, blob: Arc::new(WriteOnce::new(Some(loader.blob()?))) })
    }
}

impl From<ArrowError> for StateError {
    fn from(error: ArrowError) -> StateError {
        StateError::Damaged(error.to_string())
    }
}

/// Rows are stored in Arrow's IPC format. The times are the last column.
impl Encode for Rows {
    fn encode(&self) -> StateResult<Vec<u8>> {
        let columns =
            self.columns.iter().cloned().chain([Arc::new(self.times.clone()) as ArrayRef]);
        let batch = RecordBatch::try_from_iter(columns.map(|column| ("", column)))?;
        let mut writer = StreamWriter::try_new(Vec::new(), batch.schema_ref())?;
        writer.write(&batch)?;
        Ok(writer.into_inner()?)
    }

    fn decode(bytes: &[u8]) -> StateResult<Rows> {
        let batch = StreamReader::try_new(bytes, None)?.next().transpose()?;
        let mut columns = batch.map(|batch| batch.columns().to_vec()).unwrap_or_default();
        let times = columns.pop().and_then(|times| times.as_primitive_opt().cloned());
        let times = times.ok_or_else(|| StateError::Damaged("rows have no times".to_owned()))?;
        Ok(Rows { times, columns })
    }

    fn memory_bytes(&self) -> usize {
        /// The array and its buffers.
        const COLUMN_BYTES: usize = 200;
        self.bytes() + (self.columns.len() + 1) * COLUMN_BYTES
    }
}
