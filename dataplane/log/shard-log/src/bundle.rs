//! A *bundle* is a batch that contains consecutive entries of one term, compressed, and without padding and
//! receipts.
//!
//! The header has the term, and the offset, index and timestamp of the first entry. The payload is:
//!
//! ```text
//!  bytes  field
//!  4      number of entries
//!  4      length of the content
//!  rest   the content, as one Zstandard frame
//! ```
//!
//! The content is a table with one row for each entry, followed by the payloads of the entries. A row is:
//!
//! ```text
//!  bytes  field
//!  1      kind
//!  4      record_count
//!  4      length of the payload
//!  8      milliseconds since the previous entry
//! ```

use bytes::{Buf, BufMut, Bytes};
use model::UnixMillis;
use storage::AlignedBuffer;

use crate::batch::Batch;
use crate::format::{BATCH_BYTES_MAX, BatchHeader, BatchKind, HEADER_BYTES, encode_batch};
use crate::plain_bundle;

/// The largest size of a bundle's entries with their headers, unless it has only one. A read decompresses whole bundles.
const ENTRIES_BYTES_MAX: usize = 256 << 10;
const ENTRIES_MAX: usize = ENTRIES_BYTES_MAX / HEADER_BYTES;
const ROW_BYTES: usize = 17;
const COMPRESSION_LEVEL: i32 = 1;

/// The entries of a future bundle.
#[derive(Debug, Default)]
pub struct BundleEntries {
    entries: Vec<Batch>,
    /// The size of the entries with their headers.
    bytes: usize,
}

/// A bundle as it is written to a file.
#[derive(Debug)]
pub struct EncodedBundle {
    pub(crate) header: BatchHeader,
    pub(crate) buffer: AlignedBuffer,
}

impl EncodedBundle {
    #[must_use]
    pub fn unpadded(&self) -> &[u8] {
        &self.buffer[..self.header.length as usize]
    }

    #[must_use]
    pub fn checksum(&self) -> u32 {
        self.header.checksum
    }
}

impl BundleEntries {
    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    #[must_use]
    pub fn payload_bytes(&self) -> usize {
        self.bytes - self.entries.len() * HEADER_BYTES
    }

    pub(crate) fn accepts(&self, entry: &BatchHeader) -> bool {
        let fits = self.bytes + entry.without_receipts().length as usize <= ENTRIES_BYTES_MAX;
        self.entries.first().is_none_or(|first| fits && first.header().term == entry.term)
    }

    /// True if [`push_records`](Self::push_records) may add this batch.
    #[must_use]
    pub fn has_room(&self, records: &BatchHeader) -> bool {
        self.accepts(&BatchHeader { term: 0, ..*records })
    }

    /// Adds a batch that continues the records so far, without the fields that only its replica needs.
    pub fn push_records(&mut self, records: &Batch) {
        let index = self.entries.len() as u64;
        let header = BatchHeader { segment: 0, term: 0, index, ..*records.header() };
        self.push(Batch::new(header, records.payload().clone()));
    }

    pub(crate) fn push(&mut self, entry: Batch) {
        let header = entry.header().without_receipts();
        self.bytes += header.length as usize;
        self.entries.push(Batch::new(header, entry.payload().clone()));
    }

    /// Compresses the entries, which takes about a millisecond, and verifies the result. Returns `None` if the bundle would
    /// be too large, or would not decode to these entries.
    #[must_use]
    pub fn encode(&self) -> Option<EncodedBundle> {
        let content = self.content()?;
        let frame = zstd::bulk::compress(&content, COMPRESSION_LEVEL).ok()?;
        let count = u32::try_from(self.entries.len()).ok()?.to_le_bytes();
        let length = u32::try_from(content.len()).ok()?.to_le_bytes();
        if BATCH_BYTES_MAX < HEADER_BYTES + count.len() + length.len() + frame.len() {
            return None;
        }
        let first = in_bundle(self.entries.first()?.header());
        let header = BatchHeader { kind: BatchKind::Bundle, record_count: 0, ..first };
        let (header, buffer) = encode_batch(&header, &[&count, &length, &frame]);
        let decoded = decode(&header, &buffer[HEADER_BYTES..header.length as usize])?;
        let entries = self.entries.iter().map(|entry| (in_bundle(entry.header()), entry.payload()));
        let is_same = entries.eq(decoded.iter().map(|entry| (*entry.header(), entry.payload())));
        is_same.then_some(EncodedBundle { header, buffer })
    }

    fn content(&self) -> Option<Vec<u8>> {
        let mut content = Vec::with_capacity(self.bytes);
        let mut previous = self.entries.first()?.header().timestamp;
        for entry in &self.entries {
            let header = entry.header();
            content.put_u8(header.kind as u8);
            content.put_u32_le(header.record_count);
            content.put_u32_le(u32::try_from(entry.payload().len()).ok()?);
            content.put_u64_le(header.timestamp.0.checked_sub(previous.0)?);
            previous = header.timestamp;
        }
        self.entries.iter().for_each(|entry| content.put_slice(entry.payload()));
        Some(content)
    }
}

/// Clears the fields that only the recovery of an active segment needs.
fn in_bundle(header: &BatchHeader) -> BatchHeader {
    BatchHeader { checksum: 0, previous_checksum: 0, durable_end: 0, ..*header }
}

/// Returns the entries of a bundle, or `None` if the payload is invalid. Both sizes are checked before memory is allocated.
#[must_use]
pub fn decode(bundle: &BatchHeader, mut payload: &[u8]) -> Option<Vec<Batch>> {
    let count = payload.try_get_u32_le().ok()? as usize;
    let length = payload.try_get_u32_le().ok()? as usize;
    if !(1..=ENTRIES_MAX).contains(&count) || BATCH_BYTES_MAX < length {
        return None;
    }
    let mut content = Bytes::from(zstd::bulk::decompress(payload, length).ok()?);
    let mut table = split_off_front(&mut content, count * ROW_BYTES)?;
    let mut entries = Vec::with_capacity(count);
    let mut header = in_bundle(bundle);
    for number in 0..count as u64 {
        header.base_offset = header.end_offset();
        header.index = bundle.index.checked_add(number)?;
        header.kind = BatchKind::decode(table.get_u8()).filter(|kind| kind.is_entry())?;
        header.record_count = table.get_u32_le();
        let payload = split_off_front(&mut content, table.get_u32_le() as usize)?;
        header.length = u32::try_from(HEADER_BYTES + payload.len()).ok()?;
        header.timestamp = UnixMillis(header.timestamp.0.checked_add(table.get_u64_le())?);
        if header.kind.has_records() != (header.record_count != 0) {
            return None;
        }
        entries.push(Batch::new(header, payload));
    }
    content.is_empty().then_some(entries)
}

impl Batch {
    /// Returns the entries of a bundle, or any other batch itself. `None` for an invalid bundle.
    pub(crate) fn unbundle(&self) -> Option<Vec<Batch>> {
        match self.header().kind {
            BatchKind::Bundle => decode(self.header(), self.payload()),
            BatchKind::PlainBundle => plain_bundle::decode(self.payload()),
            _ => Some(vec![self.clone()]),
        }
    }
}

fn split_off_front(bytes: &mut Bytes, length: usize) -> Option<Bytes> {
    (length <= bytes.len()).then(|| bytes.split_to(length))
}

#[cfg(test)]
mod tests {
    use model::Offset;
    use proptest::prelude::*;

    use super::*;
    use crate::format::LogId;

    const BUNDLE: BatchHeader = BatchHeader {
        checksum: 0,
        length: 0,
        record_count: 0,
        kind: BatchKind::Bundle,
        receipt_bytes: 0,
        previous_checksum: 0,
        log_id: LogId(1),
        segment: 2,
        base_offset: Offset(100),
        index: 7,
        term: 3,
        timestamp: UnixMillis(5_000),
        durable_end: 0,
    };

    /// Two encrypted records with the payload "ab", and 9 ms later a command with the payload "c".
    const CONTENT: &[u8] = b"\x06\x02\0\0\0\x02\0\0\0\0\0\0\0\0\0\0\0\
                             \x03\0\0\0\0\x01\0\0\0\x09\0\0\0\0\0\0\0abc";

    fn payload(count: usize, length: usize, content: &[u8]) -> Vec<u8> {
        let sizes = [count, length].map(|size| (size as u32).to_le_bytes());
        [sizes.as_flattened(), &zstd::bulk::compress(content, 1).unwrap()].concat()
    }

    fn gather(entries: Vec<Batch>) -> BundleEntries {
        let mut gathered = BundleEntries::default();
        entries.into_iter().for_each(|entry| gathered.push(entry));
        gathered
    }

    #[test]
    fn the_encoding_of_a_bundle_does_not_change() {
        let entries = decode(&BUNDLE, &payload(2, CONTENT.len(), CONTENT)).unwrap();
        let records =
            BatchHeader { kind: BatchKind::SealedRecords, record_count: 2, length: 82, ..BUNDLE };
        let command = BatchHeader {
            kind: BatchKind::Command,
            length: 81,
            base_offset: Offset(102),
            index: 8,
            timestamp: UnixMillis(5_009),
            ..BUNDLE
        };
        let found: Vec<_> = entries.iter().map(|it| (*it.header(), &it.payload()[..])).collect();
        assert_eq!(found, [(records, &b"ab"[..]), (command, b"c")]);
        assert!(entries[0].needs_decryption() && entries[0].is_sealed());
        assert_eq!(gather(entries).content().unwrap(), CONTENT);
    }

    #[test]
    fn wrong_and_excessive_sizes_are_refused() {
        let length = CONTENT.len();
        let huge = vec![0; BATCH_BYTES_MAX + 1];
        for (count, length, content) in [
            (0, 0, &[][..]),
            (1, length, CONTENT),
            (3, length, CONTENT),
            (u32::MAX as usize, length, CONTENT),
            (2, length - 1, CONTENT),
            (2, length - 1, &CONTENT[..length - 1]),
            (2, u32::MAX as usize, CONTENT),
            (2, length, &huge),
        ] {
            let decoded = decode(&BUNDLE, &payload(count, length, content));
            assert!(decoded.is_none(), "{count} entries in {length} bytes");
        }
    }

    #[test]
    fn entries_with_a_gap_are_not_encoded() {
        let entries = decode(&BUNDLE, &payload(2, CONTENT.len(), CONTENT)).unwrap();
        assert!(gather(entries.clone()).encode().is_some());
        let later = BatchHeader { index: 9, ..*entries[1].header() };
        let later = Batch::new(later, entries[1].payload().clone());
        assert!(gather(vec![entries[0].clone(), later]).encode().is_none());
    }

    proptest! {
        #[test]
        fn a_changed_table_never_panics(at in 0..CONTENT.len(), byte: u8, index: u64) {
            let mut content = CONTENT.to_vec();
            content[at] = byte;
            let _ = decode(&BatchHeader { index, ..BUNDLE }, &payload(2, content.len(), &content));
        }
    }
}
