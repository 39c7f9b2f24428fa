//! An *object* has consecutive records: [bundles](shard_log::bundle) without padding, followed by their index. The bundles have no
//! commands, and none of the fields that belong to a replica. Encrypted records stay encrypted.
//!
//! The index is a [table](crate::table) with a row for each bundle:
//!
//! ```text
//!  bytes  field
//!  8      the offset after the last record
//!  8      the timestamp of the last record
//!  4      the position of the bundle in the object
//!  4      its length
//!  4      its checksum
//! ```

use std::mem;
use std::ops::Range;

use bytes::{Buf, BufMut, Bytes};
use model::{Offset, UnixMillis};
use shard_log::bundle::{self, BundleEntries};
use shard_log::{Batch, format};

use crate::object_ref::ObjectRef;
use crate::table::{Row, Table};

/// Bounds the index of records that compress very well.
const BUNDLES_MAX: usize = 4096;

#[derive(Clone, Copy, Debug)]
pub(crate) struct IndexRow {
    pub(crate) end: Offset,
    pub(crate) last_timestamp: UnixMillis,
    position: u32,
    length: u32,
    checksum: u32,
}

pub(crate) type Index = Table<IndexRow>;

impl IndexRow {
    pub(crate) fn positions(&self) -> Range<u64> {
        u64::from(self.position)..u64::from(self.position) + u64::from(self.length)
    }

    /// Returns the batches of this bundle, or `None` if `bytes` are damaged.
    pub(crate) fn decode_bundle(&self, bytes: &[u8]) -> Option<Vec<Batch>> {
        let header = format::decode_batch(bytes).ok().filter(|it| it.checksum == self.checksum)?;
        bundle::decode(&header, &bytes[format::HEADER_BYTES..header.length as usize])
    }
}

impl Row for IndexRow {
    const BYTES: usize = 28;
    const MAGIC: [u8; 4] = *b"LtO1";

    fn encode(&self, row: &mut Vec<u8>) {
        [self.end.0, self.last_timestamp.0].into_iter().for_each(|it| row.put_u64_le(it));
        [self.position, self.length, self.checksum].into_iter().for_each(|it| row.put_u32_le(it));
    }

    fn decode(mut row: &[u8]) -> IndexRow {
        let (end, last_timestamp) = (Offset(row.get_u64_le()), UnixMillis(row.get_u64_le()));
        let [position, length, checksum] = [(); 3].map(|()| row.get_u32_le());
        IndexRow { end, last_timestamp, position, length, checksum }
    }
}

/// Builds an object in memory.
pub struct ObjectBuilder {
    bytes_max: usize,
    bytes: Vec<u8>,
    index: Vec<IndexRow>,
    first: Option<(Offset, UnixMillis)>,
    /// The batches of the next bundle, and the end and the timestamp of the last one.
    entries: BundleEntries,
    last: (Offset, UnixMillis),
}

impl ObjectBuilder {
    /// The object is full at `bytes_max`, and can exceed it by the batches of one call.
    #[must_use]
    pub fn new(bytes_max: usize) -> ObjectBuilder {
        ObjectBuilder {
            bytes_max,
            bytes: Vec::new(),
            index: Vec::new(),
            first: None,
            entries: BundleEntries::default(),
            last: Default::default(),
        }
    }

    #[must_use]
    pub fn is_full(&self) -> bool {
        self.bytes_max <= self.bytes.len() || BUNDLES_MAX <= self.index.len()
    }

    /// Adds batches with records, which continue the earlier ones. Compression takes about 3 ms for each MiB.
    pub fn add(&mut self, batches: Vec<Batch>) {
        for batch in batches {
            let header = *batch.header();
            if !self.entries.has_room(&header) {
                self.end_bundle();
            }
            self.first.get_or_insert((header.base_offset, header.timestamp));
            self.entries.push_records(&batch);
            self.last = (header.end_offset(), header.timestamp);
        }
    }

    /// Returns `None` without records.
    pub(crate) fn finish(mut self) -> Option<(ObjectRef, Bytes)> {
        let ((first, first_timestamp), (end, last_timestamp)) = (self.first?, self.last);
        self.end_bundle();
        let (rows, checksum) = Index::encode(self.index, &mut self.bytes);
        let bytes = self.bytes.len() as u64;
        let object =
            ObjectRef { first, end, first_timestamp, last_timestamp, bytes, rows, checksum };
        Some((object, self.bytes.into()))
    }

    fn end_bundle(&mut self) {
        let bundle = mem::take(&mut self.entries).encode();
        let bundle = bundle.expect("the batches are consecutive, and smaller than a bundle can be");
        let [position, length] = [self.bytes.len(), bundle.unpadded().len()]
            .map(|bytes| u32::try_from(bytes).expect("an object is far below 4 GiB"));
        let (end, last_timestamp) = self.last;
        let checksum = bundle.checksum();
        self.index.push(IndexRow { end, last_timestamp, position, length, checksum });
        if self.bytes.is_empty() {
            // Growing would copy the object several times. Memory that stays untouched costs nothing.
            self.bytes.reserve_exact(self.bytes_max + self.bytes_max / 8);
        }
        self.bytes.extend_from_slice(bundle.unpadded());
    }
}
