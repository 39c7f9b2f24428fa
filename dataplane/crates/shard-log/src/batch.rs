//! Batches and records in memory.
//!
//! A [`Batch`] refers to the bytes that were written or read, and its records borrow from it without a copy.

use bytes::Bytes;
use model::{Offset, UnixMillis};

use crate::format::{self, BatchHeader, BatchKind, HEADER_BYTES, LogId, RECORD_HEADER_BYTES};

/// Records in the encoding of the log. The caller encodes them, so that the log's thread only has to copy bytes.
#[derive(Clone, Debug, Default)]
pub struct RecordBuffer {
    payload: Vec<u8>,
    record_count: u32,
}

impl RecordBuffer {
    /// Creates an empty buffer with capacity for `payload_bytes`, which is the sum of
    /// [`encoded_bytes`](Self::encoded_bytes).
    #[must_use]
    pub fn with_capacity(payload_bytes: usize) -> RecordBuffer {
        RecordBuffer { payload: Vec::with_capacity(payload_bytes), record_count: 0 }
    }

    /// The size of a record in a payload.
    #[must_use]
    pub fn encoded_bytes(partition_key: &str, data_bytes: usize) -> usize {
        RECORD_HEADER_BYTES + partition_key.len() + data_bytes
    }

    /// Adds a record. An empty partition key means that the record has none.
    ///
    /// # Panics
    /// The key is longer than 64 KiB, or the data is longer than 4 GiB. The callers have already enforced the
    /// lower limits of the AWS API.
    pub fn push(&mut self, partition_key: &str, data: &[u8]) {
        self.push_with(partition_key, data.len(), |payload| payload.extend_from_slice(data));
    }

    /// The same as [`push`](Self::push), but `append` writes the data into the buffer.
    ///
    /// # Panics
    /// As for `push`, and if `append` does not append exactly `data_bytes`.
    pub fn push_with(
        &mut self,
        partition_key: &str,
        data_bytes: usize,
        append: impl FnOnce(&mut Vec<u8>),
    ) {
        format::encode_record_head(partition_key, data_bytes, &mut self.payload);
        let end = self.payload.len() + data_bytes;
        append(&mut self.payload);
        assert_eq!(self.payload.len(), end, "a record's data is as long as its head says");
        self.record_count += 1;
    }

    /// Uses records that another process encoded. Returns `None` unless `payload` contains exactly
    /// `record_count` records.
    #[must_use]
    pub fn from_encoded(payload: Vec<u8>, record_count: u32) -> Option<RecordBuffer> {
        let mut rest = payload.as_slice();
        for _ in 0..record_count {
            (_, _, rest) = format::decode_record(rest)?;
        }
        let is_whole = rest.is_empty() && 0 < record_count;
        is_whole.then_some(RecordBuffer { payload, record_count })
    }

    #[must_use]
    pub fn record_count(&self) -> u32 {
        self.record_count
    }

    #[must_use]
    pub fn payload(&self) -> &[u8] {
        &self.payload
    }

    #[must_use]
    pub fn into_payload(self) -> Vec<u8> {
        self.payload
    }
}

/// A batch of the log whose checksum is correct.
#[derive(Clone, Debug)]
pub struct Batch {
    header: BatchHeader,
    payload: Bytes,
    /// True when the payload is encrypted on disk.
    is_sealed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Record<'a> {
    pub offset: Offset,
    /// Empty when the record has no partition key.
    pub partition_key: &'a str,
    pub data: &'a [u8],
    /// True when the record is encrypted on disk.
    pub is_encrypted: bool,
}

impl Batch {
    /// Decodes the batch at the start of `bytes`.
    ///
    /// # Errors
    /// As [`format::decode_batch`].
    pub fn decode(bytes: &Bytes) -> Result<Batch, format::DecodeError> {
        let header = format::decode_batch(bytes)?;
        Ok(Batch::from_encoded(header, bytes))
    }

    /// Creates a batch that was just encoded at the start of `bytes` with this header.
    pub(crate) fn from_encoded(header: BatchHeader, bytes: &Bytes) -> Batch {
        let is_sealed = header.kind == BatchKind::SealedRecords;
        let payload = bytes.slice(HEADER_BYTES..header.length as usize);
        Batch { header, payload, is_sealed }
    }

    /// Creates a batch that another process read and verified. It has only the fields that readers need.
    #[must_use]
    pub fn received(
        base_offset: Offset,
        timestamp: UnixMillis,
        is_sealed: bool,
        payload: Bytes,
    ) -> Batch {
        let header = BatchHeader {
            checksum: 0,
            length: 0,
            record_count: 0,
            kind: BatchKind::Records,
            previous_checksum: 0,
            log_id: LogId(0),
            segment: 0,
            base_offset,
            index: 0,
            term: 0,
            timestamp,
            durable_end: 0,
        };
        Batch { header, payload, is_sealed }
    }

    /// True when the records are encrypted on disk.
    #[must_use]
    pub fn is_sealed(&self) -> bool {
        self.is_sealed
    }

    /// True when the records must be decrypted before they can be read.
    #[must_use]
    pub fn needs_decryption(&self) -> bool {
        self.header.kind == BatchKind::SealedRecords
    }

    #[must_use]
    pub fn into_decrypted(self, payload: Bytes) -> Batch {
        let header = BatchHeader { kind: BatchKind::Records, ..self.header };
        Batch { header, payload, is_sealed: true }
    }

    #[must_use]
    pub fn header(&self) -> &BatchHeader {
        &self.header
    }

    #[must_use]
    pub fn payload(&self) -> &Bytes {
        &self.payload
    }

    /// Returns the batch's records from `from` on, in their order. There are none if the batch has no user
    /// records, or if they are encrypted.
    ///
    /// The checksum was verified, so a payload that cannot be parsed was written by another program. The
    /// iteration ends there.
    #[must_use]
    pub fn records_from(&self, from: Offset) -> Records<'_> {
        let payload: &[u8] = match self.header.kind {
            BatchKind::Records => &self.payload,
            _ => &[],
        };
        let is_encrypted = self.is_sealed;
        let mut records = Records { next: self.header.base_offset, payload, is_encrypted };
        while records.next < from && records.next().is_some() {}
        records
    }

    /// Returns a part of one of the batch's records without copying. The result keeps the batch's memory
    /// allocated.
    ///
    /// # Panics
    /// `part` does not belong to this batch.
    #[must_use]
    pub fn slice(&self, part: &[u8]) -> Bytes {
        self.payload.slice_ref(part)
    }
}

#[derive(Clone, Debug)]
pub struct Records<'a> {
    next: Offset,
    payload: &'a [u8],
    is_encrypted: bool,
}

impl<'a> Iterator for Records<'a> {
    type Item = Record<'a>;

    #[inline]
    fn next(&mut self) -> Option<Record<'a>> {
        let (partition_key, data, rest) = format::decode_record(self.payload)?;
        let record =
            Record { offset: self.next, partition_key, data, is_encrypted: self.is_encrypted };
        self.next = self.next.advance(1);
        self.payload = rest;
        Some(record)
    }
}
