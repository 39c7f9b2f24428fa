//! Objects that are being filled with records.

use std::sync::Arc;

use bytes::Bytes;
use columnar::{Converter, File, FileError, Refused};
use connectors::Store;
use delivery_core::objects::{
    ErrorOutputType, KeyError, Naming, ObjectId, ObjectWriter, PartitionKeys, WriteError,
    content_encoding,
};
use model::{Offset, ShardId, UnixMillis};
use resource_rules::delivery::TableErrorPrefix;
use resources::delivery_stream::ObjectCompression;

/// The memory that a compressor uses in addition to the object's content.
const WRITER_BYTES: usize = 256 << 10;

/// A bucket, and the naming and compression of objects in it.
#[derive(Clone)]
pub(crate) struct ObjectOutput {
    pub(crate) store: Arc<dyn Store>,
    pub(crate) naming: Arc<Naming>,
    pub(crate) compression: ObjectCompression,
}

/// Why an object cannot be filled. Its records have to be read again.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FillError {
    #[error("object compression failed")]
    Write(#[from] WriteError),
    #[error("object conversion failed")]
    File(#[from] FileError),
}

/// Identifies a window. The names of its objects are derived from it, so a window that is delivered again
/// replaces them.
#[derive(Clone, Copy)]
pub(crate) struct WindowId {
    pub(crate) stream_uid: u64,
    pub(crate) settings_hash: u128,
    pub(crate) version: u64,
    pub(crate) shard: ShardId,
    pub(crate) start: Offset,
}

impl WindowId {
    pub(crate) fn object(self, part: u32, keys: &PartitionKeys) -> ObjectId<'_> {
        let WindowId { stream_uid, settings_hash, version, shard, start: first_offset } = self;
        ObjectId { stream_uid, settings_hash, version, shard, first_offset, part, keys }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum ObjectContent<'a> {
    /// Processed records, converted to columns if there is a converter.
    Records(Option<&'a Converter>),
    /// Copies of source records.
    Copies,
    /// Documents about refused records, and the prefix of their table.
    Refused(ErrorOutputType, Option<&'a TableErrorPrefix>),
}

/// A series of objects that are filled one after the other.
#[derive(Default)]
pub(crate) struct ObjectSeries {
    /// The number of the object that is being filled, or of the next one.
    number: u32,
    filling: Option<PartialObject>,
}

struct PartialObject {
    key: String,
    writer: Writer,
    source_bytes: usize,
    records: u64,
}

enum Writer {
    Text(ObjectWriter),
    Columns(Box<File>),
}

impl PartialObject {
    #[inline]
    fn push(&mut self, data: &[u8]) -> Result<Result<(), Refused>, FillError> {
        match &mut self.writer {
            Writer::Text(writer) => writer.push(data)?,
            Writer::Columns(file) => {
                if let Err(refused) = file.push(data) {
                    return Ok(Err(refused));
                }
            }
        }
        self.source_bytes += data.len();
        self.records += 1;
        Ok(Ok(()))
    }
}

/// An object that is ready to be uploaded.
pub(crate) struct FullObject {
    pub(crate) store: Arc<dyn Store>,
    pub(crate) key: String,
    pub(crate) bytes: Bytes,
    /// The Content-Encoding of the bytes.
    pub(crate) encoding: Option<&'static str>,
    pub(crate) source_bytes: usize,
    pub(crate) records: u64,
}

/// Why a record is not in an object.
#[derive(Debug)]
pub(crate) enum PushError {
    /// No valid key can be built for the object.
    Key(KeyError),
    /// The record does not fit the columns.
    Columns(Refused),
}

impl ObjectSeries {
    /// Begins a series whose first object has this number.
    pub(crate) fn starting_at(number: u32) -> ObjectSeries {
        ObjectSeries { number, filling: None }
    }

    /// Adds a record to the current object, or begins the next object with it.
    pub(crate) fn push(
        &mut self,
        to: &ObjectOutput,
        content: ObjectContent<'_>,
        window: WindowId,
        keys: &PartitionKeys,
        (data, arrival): (&[u8], UnixMillis),
    ) -> Result<Result<(), PushError>, FillError> {
        if self.filling.is_none() {
            let id = window.object(self.number, keys);
            let key = match content {
                ObjectContent::Records(_) => to.naming.key(&id, arrival),
                ObjectContent::Copies => to.naming.copies_key(&id, arrival),
                ObjectContent::Refused(output, table) => {
                    to.naming.error_key(&id, arrival, output, table)
                }
            };
            let key = match key {
                Ok(key) => key,
                Err(error) => return Ok(Err(PushError::Key(error))),
            };
            let writer = match content {
                ObjectContent::Records(Some(converter)) => {
                    Writer::Columns(Box::new(converter.begin()?))
                }
                _ => Writer::Text(ObjectWriter::new(to.compression)),
            };
            self.filling = Some(PartialObject { key, writer, source_bytes: 0, records: 0 });
        }
        let Some(object) = &mut self.filling else { return Ok(Ok(())) };
        Ok(object.push(data)?.map_err(PushError::Columns))
    }

    /// Adds records to the current object, if there is one, and returns their number. Stops before a record that the
    /// object refuses or that would complete it.
    pub(crate) fn extend<'a>(
        &mut self,
        records: impl Iterator<Item = &'a [u8]>,
        buffer_bytes: usize,
    ) -> Result<usize, FillError> {
        let Some(object) = &mut self.filling else { return Ok(0) };
        let mut count = 0;
        for data in records {
            if buffer_bytes <= object.source_bytes + data.len() || object.push(data)?.is_err() {
                break;
            }
            count += 1;
        }
        Ok(count)
    }

    /// The size of the records in the current object.
    pub(crate) fn source_bytes(&self) -> usize {
        self.filling.as_ref().map_or(0, |object| object.source_bytes)
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        self.filling.as_ref().map_or(0, |object| match &object.writer {
            Writer::Text(writer) => WRITER_BYTES + writer.memory_bytes(),
            Writer::Columns(file) => WRITER_BYTES + file.memory_bytes(),
        })
    }

    /// Completes the current object. `None` when it has no records.
    pub(crate) fn end(&mut self, to: &ObjectOutput) -> Result<Option<FullObject>, FillError> {
        let Some(PartialObject { key, writer, source_bytes, records }) = self.filling.take() else {
            return Ok(None);
        };
        if records == 0 {
            return Ok(None);
        }
        self.number += 1;
        let (bytes, encoding) = match writer {
            Writer::Text(writer) => (writer.finish(&key)?, content_encoding(to.compression)),
            Writer::Columns(file) => (file.finish()?, None),
        };
        let store = Arc::clone(&to.store);
        Ok(Some(FullObject { store, key, bytes, encoding, source_bytes, records }))
    }

    /// Completes the current object if it has reached its size.
    pub(crate) fn end_if_full(
        &mut self,
        to: &ObjectOutput,
        buffer_bytes: usize,
    ) -> Result<Option<FullObject>, FillError> {
        if buffer_bytes <= self.source_bytes() { self.end(to) } else { Ok(None) }
    }
}
