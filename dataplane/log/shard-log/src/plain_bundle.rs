//! A *plain bundle* is a batch with small entries, which as batches of their own would each take a whole block.
//!
//! Its payload is the entries, each encoded as a batch without padding. Their magic number is "LtE1", so that an entry at the
//! start of a block does not pass for a batch. The bundle's header repeats the end of the log, like that of a durable mark. The
//! chain of checksums leads through the entries, and leaves out the bundle. The journal has the same entries.

use bytes::Bytes;

use crate::batch::Batch;
use crate::format::{BatchHeader, HEADER_BYTES, decode_fields, encode_header, padded};

const MAGIC: [u8; 4] = *b"LtE1";

/// The size in its segment of a bundle with entries of this size. Without entries, there is no bundle.
pub(crate) fn padded_bytes(entries_bytes: usize) -> usize {
    if entries_bytes == 0 { 0 } else { padded(HEADER_BYTES + entries_bytes) }
}

/// Appends an entry to `entries`. `batch` is room for the header, followed by the payload.
pub(crate) fn encode_entry(
    header: &BatchHeader,
    batch: &[u8],
    entries: &mut Vec<u8>,
) -> BatchHeader {
    let start = entries.len();
    entries.extend_from_slice(batch);
    encode_header(MAGIC, header, &mut entries[start..])
}

/// Returns `None` unless `bytes` consists of entries. The caller has verified a checksum that covers them.
#[must_use]
pub fn decode(bytes: &Bytes) -> Option<Vec<Batch>> {
    let (mut entries, mut rest) = (Vec::new(), bytes.clone());
    while !rest.is_empty() {
        let header = decode_fields(rest.strip_prefix(&MAGIC)?)?;
        let length = header.length as usize;
        if !header.kind.is_entry() || !(HEADER_BYTES..=rest.len()).contains(&length) {
            return None;
        }
        entries.push(Batch::from_encoded(header, &rest.split_to(length)));
    }
    Some(entries)
}

#[cfg(test)]
mod tests {
    use model::{Offset, UnixMillis};
    use proptest::prelude::*;

    use super::*;
    use crate::format::{BatchKind, DecodeError, LogId, decode_batch};

    const HEADER: BatchHeader = BatchHeader {
        checksum: 0,
        length: 0,
        record_count: 2,
        kind: BatchKind::SealedRecords,
        receipt_bytes: 1,
        previous_checksum: 9,
        log_id: LogId(1),
        segment: 2,
        base_offset: Offset(100),
        index: 7,
        term: 3,
        timestamp: UnixMillis(5_000),
        durable_end: 4_096,
    };

    fn two_entries() -> (Vec<BatchHeader>, Vec<u8>) {
        let (batch, mut bytes) = ([&[0; HEADER_BYTES][..], b"abR"].concat(), Vec::new());
        let headers =
            [7, 8].map(|index| encode_entry(&BatchHeader { index, ..HEADER }, &batch, &mut bytes));
        (headers.into(), bytes)
    }

    #[test]
    fn entries_keep_their_headers_and_receipts_and_are_no_batches() {
        let (headers, bytes) = two_entries();
        assert_eq!((bytes.len(), &bytes[..4]), (2 * 83, &b"LtE1"[..]));
        assert_eq!(decode_batch(&bytes), Err(DecodeError::NotABatch));
        let entries = decode(&bytes.into()).unwrap();
        assert_eq!(Vec::from_iter(entries.iter().map(|it| *it.header())), headers);
        assert!(entries.iter().all(|it| (&it.payload()[..], it.receipts()) == (b"ab", b"R")));
    }

    proptest! {
        #[test]
        fn changed_or_shortened_entries_never_panic(at in 0..166_usize, byte: u8, length in 0..=166_usize) {
            let (_, mut bytes) = two_entries();
            bytes[at] = byte;
            bytes.truncate(length);
            let _ = decode(&bytes.into());
        }
    }
}
