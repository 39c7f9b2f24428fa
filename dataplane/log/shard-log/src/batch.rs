//! Batches and records in memory.
//!
//! A [`Batch`] refers to the bytes that were written or read, and its records borrow from it without a copy.

use bytes::Bytes;
use model::{Offset, UnixMillis};

use crate::format::{self, BatchHeader, BatchKind, HEADER_BYTES, LogId};

/// A batch of the log whose checksum is correct.
#[derive(Clone, Debug)]
pub struct Batch {
    header: BatchHeader,
    payload: Bytes,
    receipts: Bytes,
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
        let end = header.without_receipts().length as usize;
        let receipts = bytes.slice(end..header.length as usize);
        Batch { receipts, ..Batch::new(header, bytes.slice(HEADER_BYTES..end)) }
    }

    pub(crate) fn new(header: BatchHeader, payload: Bytes) -> Batch {
        let is_sealed = header.kind == BatchKind::SealedRecords;
        Batch { header, payload, receipts: Bytes::new(), is_sealed }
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
            receipt_bytes: 0,
            previous_checksum: 0,
            log_id: LogId(0),
            segment: 0,
            base_offset,
            index: 0,
            term: 0,
            timestamp,
            durable_end: 0,
        };
        Batch { is_sealed, ..Batch::new(header, payload) }
    }

    /// True when the records are encrypted on disk.
    #[must_use]
    pub fn is_sealed(&self) -> bool {
        self.is_sealed
    }

    /// True when the batch has only the offsets of records that were lost before a repair.
    #[must_use]
    pub fn is_gap(&self) -> bool {
        self.header.record_count != 0 && self.payload.is_empty()
    }

    /// True when the records must be decrypted before they can be read.
    #[must_use]
    pub fn needs_decryption(&self) -> bool {
        self.header.kind == BatchKind::SealedRecords
    }

    #[must_use]
    pub fn into_decrypted(self, payload: Bytes) -> Batch {
        let header = BatchHeader { kind: BatchKind::Records, ..self.header.without_receipts() };
        Batch { is_sealed: true, ..Batch::new(header, payload) }
    }

    #[must_use]
    pub fn header(&self) -> &BatchHeader {
        &self.header
    }

    /// The payload without its receipts.
    #[must_use]
    pub fn payload(&self) -> &Bytes {
        &self.payload
    }

    pub(crate) fn receipts(&self) -> &[u8] {
        &self.receipts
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
