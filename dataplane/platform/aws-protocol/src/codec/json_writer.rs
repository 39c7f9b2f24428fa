//! Writes JSON with blobs as base64.

use std::io;

use base64_simd::STANDARD;
use serde::Serialize;
use serde_json::ser::{Formatter, Serializer};

/// The bytes that are encoded at once. A multiple of 3, so that only the last part of a blob has padding.
const PART_BYTES: usize = 3 << 10;

pub(super) fn append(value: &impl Serialize, body: &mut Vec<u8>) {
    let formatter = Base64Formatter { text: Vec::new() };
    let mut serializer = Serializer::with_formatter(body, formatter);
    value.serialize(&mut serializer).expect("shapes have a JSON form");
}

/// As a string, base64 would be searched for characters to escape, which takes eight times as long as encoding it.
struct Base64Formatter {
    text: Vec<u8>,
}

impl Formatter for Base64Formatter {
    fn write_byte_array<W: ?Sized + io::Write>(
        &mut self,
        writer: &mut W,
        bytes: &[u8],
    ) -> io::Result<()> {
        writer.write_all(b"\"")?;
        for part in bytes.chunks(PART_BYTES) {
            self.text.clear();
            STANDARD.encode_append(part, &mut self.text);
            writer.write_all(&self.text)?;
        }
        writer.write_all(b"\"")
    }
}
