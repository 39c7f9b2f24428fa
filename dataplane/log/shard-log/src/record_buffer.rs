//! Records before they are appended.
//!
//! The log writes from aligned memory. A large [`RecordBuffer`] is such memory from the start, so that the log does not
//! copy it.

use bytes::Bytes;
use storage::{AlignedBuffer, BLOCK_BYTES};

use crate::format::{self, HEADER_BYTES, Payload, RECORD_HEADER_BYTES, padded};
use crate::receipts::EntryReceipts;

/// From this size on, records become a batch of their own. Its padding then costs 3 % of the disk or less on average.
const OWN_BATCH_BYTES_MIN: usize = 64 << 10;

impl From<RecordBuffer> for Payload {
    fn from(records: RecordBuffer) -> Payload {
        records.into_payload(&[])
    }
}

/// Records in the encoding of the log. The caller encodes them, which relieves the log's thread.
#[derive(Clone, Debug, Default)]
pub struct RecordBuffer {
    bytes: Vec<u8>,
    /// The position of the first record. In an aligned buffer, the room for the header precedes it.
    start: usize,
    record_count: u32,
}

impl RecordBuffer {
    /// Creates an empty buffer with capacity for `payload_bytes`, which is the sum of
    /// [`encoded_bytes`](Self::encoded_bytes).
    #[must_use]
    pub fn with_capacity(payload_bytes: usize) -> RecordBuffer {
        if payload_bytes < OWN_BATCH_BYTES_MIN {
            return RecordBuffer { bytes: Vec::with_capacity(payload_bytes), ..Default::default() };
        }
        let length = HEADER_BYTES + payload_bytes + EntryReceipts::bytes_max(1);
        let mut bytes = Vec::<u8>::with_capacity(BLOCK_BYTES + padded(length));
        let address = bytes.as_ptr().addr();
        let start = padded(address) - address + HEADER_BYTES;
        bytes.resize(start, 0);
        RecordBuffer { bytes, start, record_count: 0 }
    }

    /// True if the log can write the records from this buffer, as a batch of their own.
    #[must_use]
    pub fn is_aligned(&self) -> bool {
        HEADER_BYTES <= self.start && self.payload().as_ptr().addr() % BLOCK_BYTES == HEADER_BYTES
    }

    /// The size of a record in a payload.
    #[must_use]
    #[inline]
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
    #[inline]
    pub fn push_with(
        &mut self,
        partition_key: &str,
        data_bytes: usize,
        append: impl FnOnce(&mut Vec<u8>),
    ) {
        format::encode_record_head(partition_key, data_bytes, &mut self.bytes);
        let end = self.bytes.len() + data_bytes;
        append(&mut self.bytes);
        assert_eq!(self.bytes.len(), end, "a record's data is as long as its head says");
        self.record_count += 1;
    }

    /// Copies records that another process encoded. Returns `None` unless `payload` contains exactly
    /// `record_count` records.
    #[must_use]
    pub fn from_encoded(payload: &[u8], record_count: u32) -> Option<RecordBuffer> {
        let mut rest = payload;
        for _ in 0..record_count {
            (_, _, rest) = format::decode_record(rest)?;
        }
        let is_whole = rest.is_empty() && 0 < record_count;
        is_whole.then(|| {
            let mut records = RecordBuffer::with_capacity(payload.len());
            records.bytes.extend_from_slice(payload);
            RecordBuffer { record_count, ..records }
        })
    }

    #[must_use]
    pub fn record_count(&self) -> u32 {
        self.record_count
    }

    #[must_use]
    pub fn payload(&self) -> &[u8] {
        &self.bytes[self.start..]
    }

    /// Copies the records unless they are [aligned](Self::is_aligned).
    #[must_use]
    pub fn into_payload(self, receipts: &[u8]) -> Payload {
        let RecordBuffer { mut bytes, start, .. } = self;
        let end = bytes.len();
        if let Some(header_start) = start.checked_sub(HEADER_BYTES) {
            bytes.extend_from_slice(receipts);
            let length = bytes.len() - header_start;
            match AlignedBuffer::from_vec(bytes, header_start) {
                Ok(buffer) => return Payload::aligned(buffer, length, receipts.len()),
                Err(unaligned) => bytes = unaligned,
            }
        }
        Payload::with_receipts(&[&bytes[start..end]], receipts)
    }

    #[must_use]
    pub fn into_bytes(self) -> Bytes {
        Bytes::from(self.bytes).slice(self.start..)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records(capacity: usize, data_bytes: usize) -> RecordBuffer {
        let mut records = RecordBuffer::with_capacity(capacity);
        records.push("key", &vec![7; data_bytes]);
        records
    }

    #[test]
    fn large_records_become_a_payload_without_a_copy() {
        for data_bytes in OWN_BATCH_BYTES_MIN..OWN_BATCH_BYTES_MIN + BLOCK_BYTES {
            let records = records(RecordBuffer::encoded_bytes("key", data_bytes), data_bytes);
            assert!(records.is_aligned());
            let address = records.payload().as_ptr();
            let payload = records.into_payload(&[7; EntryReceipts::bytes_max(1)]);
            assert_eq!(payload.into_aligned()[HEADER_BYTES..].as_ptr(), address);
        }
    }

    #[test]
    fn a_payload_is_the_same_with_and_without_a_copy() {
        // The last two buffers grow, and so move.
        for (capacity, data_bytes) in [(100, 50), (80_000, 70_000), (0, 70_000), (70_000, 900_000)]
        {
            let records = records(capacity, data_bytes);
            let want = Payload::with_receipts(&[records.payload()], b"receipt");
            let (want_length, want) = (want.length, want.into_aligned());
            assert_eq!(records.clone().into_bytes(), records.payload());
            for got in [records.clone(), records].map(|it| it.into_payload(b"receipt")) {
                assert_eq!((got.length, got.receipts()), (want_length, &b"receipt"[..]));
                assert!(*got.into_aligned() == *want, "{data_bytes} in {capacity}");
            }
        }
    }
}
