//! The content of the journal. Each flush is one entry of its log, with a sequence of records. All integers are little-endian:
//!
//! ```text
//!  bytes  field
//!  1      kind       1 begin, 2 append, 3 release
//!  8      token
//!  20     in begin:  the end of the log's files: segment (8), position (8), last checksum (4)
//!  2 + n  in begin:  the log's directory
//!  4 + n  in begin and append: entries, as in a plain bundle
//! ```

use std::sync::Arc;

use bytes::{Buf, BufMut, Bytes};

/// Connects the witness of a log with a slot. The id of the log would not do, because a rebuilt replica has the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Token(pub(crate) u64);

/// The directory of a log, relative to the data directory.
pub(crate) type LogName = Arc<[u8]>;

/// The end of the last batch in a log's files. Each write moves it forward, even a truncation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FileEnd {
    pub(crate) segment: u64,
    pub(crate) position: u64,
    pub(crate) checksum: u32,
}

impl FileEnd {
    pub(crate) fn is_before(&self, other: &FileEnd) -> bool {
        (self.segment, self.position) < (other.segment, other.position)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Record {
    /// Creates a slot, or replaces it.
    Begin {
        token: Token,
        name: LogName,
        file_end: FileEnd,
        entries: Vec<Bytes>,
    },
    Append {
        token: Token,
        entries: Bytes,
    },
    Release(Token),
}

/// The fields of a `Begin` that have a fixed size.
pub(super) const BEGIN_BYTES: usize = 35;

impl Record {
    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        let (kind, token, entries) = match self {
            Record::Begin { token, entries, .. } => (1, token, Some(&entries[..])),
            Record::Append { token, entries } => (2, token, Some(std::slice::from_ref(entries))),
            Record::Release(token) => (3, token, None),
        };
        bytes.put_u8(kind);
        bytes.put_u64_le(token.0);
        if let Record::Begin { name, file_end, .. } = self {
            bytes.put_u64_le(file_end.segment);
            bytes.put_u64_le(file_end.position);
            bytes.put_u32_le(file_end.checksum);
            bytes.put_u16_le(u16::try_from(name.len()).expect("a path has at most 4 KiB"));
            bytes.put_slice(name);
        }
        if let Some(entries) = entries {
            let length: usize = entries.iter().map(Bytes::len).sum();
            bytes.put_u32_le(u32::try_from(length).expect("a buffer is small"));
            entries.iter().for_each(|part| bytes.put_slice(part));
        }
    }

    /// Returns the records of a flush, or `None` if one is invalid. They do not keep `bytes` in memory.
    pub(super) fn decode_all(mut bytes: &[u8]) -> Option<Vec<Record>> {
        let mut records = Vec::new();
        while !bytes.is_empty() {
            records.push(Record::decode(&mut bytes)?);
        }
        Some(records)
    }

    fn decode(bytes: &mut &[u8]) -> Option<Record> {
        let entries = |bytes: &mut &[u8]| {
            let length = bytes.try_get_u32_le().ok()? as usize;
            bytes.split_off(..length).map(Bytes::copy_from_slice)
        };
        let (kind, token) = (bytes.try_get_u8().ok()?, Token(bytes.try_get_u64_le().ok()?));
        match kind {
            1 => {
                let (segment, position) =
                    (bytes.try_get_u64_le().ok()?, bytes.try_get_u64_le().ok()?);
                let file_end =
                    FileEnd { segment, position, checksum: bytes.try_get_u32_le().ok()? };
                let length = usize::from(bytes.try_get_u16_le().ok()?);
                let name = bytes.split_off(..length)?.into();
                Some(Record::Begin { token, name, file_end, entries: vec![entries(bytes)?] })
            }
            2 => Some(Record::Append { token, entries: entries(bytes)? }),
            3 => Some(Record::Release(token)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENCODED: &[u8] = b"\x01\x07\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\0\x10\0\0\0\0\0\0\x09\0\0\0\x03\0s/0\x02\0\0\0ab\
                             \x02\x07\0\0\0\0\0\0\0\x01\0\0\0c\x03\x08\0\0\0\0\0\0\0";

    #[test]
    fn the_encoding_of_records_does_not_change() {
        let file_end = FileEnd { segment: 2, position: 4_096, checksum: 9 };
        let records = [
            Record::Begin {
                token: Token(7),
                name: b"s/0"[..].into(),
                file_end,
                entries: vec!["ab".into()],
            },
            Record::Append { token: Token(7), entries: "c".into() },
            Record::Release(Token(8)),
        ];
        let mut bytes = Vec::new();
        records.iter().for_each(|record| record.encode(&mut bytes));
        assert_eq!(bytes, ENCODED);
        assert_eq!(Record::decode_all(ENCODED).unwrap(), records);
    }

    #[test]
    fn only_whole_records_are_decoded() {
        let lengths =
            (0..=ENCODED.len()).filter(|length| Record::decode_all(&ENCODED[..*length]).is_some());
        assert_eq!(Vec::from_iter(lengths), [0, BEGIN_BYTES + 5, 54, 63]);
    }
}
