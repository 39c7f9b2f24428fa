//! Snappy in the formats of the Java library snappy-java, which AWS uses.
//!
//! ```text
//!  for Java:    magic number: 8 bytes │ version │ oldest compatible version │ blocks
//!               block: length │ raw Snappy
//!  for Hadoop:  blocks
//!               block: length before compression │ length │ raw Snappy
//! ```
//!
//! All numbers are big-endian and have four bytes. In both formats, several objects can be joined to one.

use std::io;

/// The size of a block before compression, as in snappy-java. Hadoop's buffers are larger.
pub(super) const BLOCK_BYTES: usize = 32 << 10;

const MAGIC: &[u8] = b"\x82SNAPPY\0";
const VERSION: u32 = 1;

/// The number of bytes at the beginning of an object that identify its format.
pub const SNAPPY_MAGIC_BYTES: u64 = MAGIC.len() as u64;

/// Returns true if an object that is compressed with Snappy begins like those for Java. Earlier versions of Leat
/// wrote the framing format instead, and the two cannot be joined.
#[must_use]
pub fn is_snappy_for_java(beginning: &[u8]) -> bool {
    beginning.starts_with(MAGIC)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SnappyFormat {
    Java,
    Hadoop,
}

pub(super) struct SnappyWriter {
    format: SnappyFormat,
    /// Data that does not fill a block yet.
    pending: Vec<u8>,
    written: Vec<u8>,
    encoder: snap::raw::Encoder,
}

impl SnappyWriter {
    pub(super) fn new(format: SnappyFormat) -> SnappyWriter {
        let mut written = Vec::new();
        if format == SnappyFormat::Java {
            written.extend_from_slice(MAGIC);
            written.extend_from_slice(&VERSION.to_be_bytes());
            written.extend_from_slice(&VERSION.to_be_bytes());
        }
        SnappyWriter { format, pending: Vec::new(), written, encoder: snap::raw::Encoder::new() }
    }

    pub(super) fn push(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            let (block, rest) = bytes.split_at(bytes.len().min(BLOCK_BYTES - self.pending.len()));
            self.pending.extend_from_slice(block);
            bytes = rest;
            if self.pending.len() == BLOCK_BYTES {
                self.write_block()?;
            }
        }
        Ok(())
    }

    pub(super) fn len(&self) -> usize {
        self.written.len()
    }

    pub(super) fn finish(mut self) -> io::Result<Vec<u8>> {
        if !self.pending.is_empty() {
            self.write_block()?;
        }
        Ok(self.written)
    }

    fn write_block(&mut self) -> io::Result<()> {
        if self.format == SnappyFormat::Hadoop {
            self.written.extend_from_slice(&length_bytes(self.pending.len()));
        }
        let start = self.written.len() + size_of::<u32>();
        self.written.resize(start + snap::raw::max_compress_len(self.pending.len()), 0);
        let length = self.encoder.compress(&self.pending, &mut self.written[start..])?;
        self.written.truncate(start + length);
        self.written[start - size_of::<u32>()..start].copy_from_slice(&length_bytes(length));
        self.pending.clear();
        Ok(())
    }
}

fn length_bytes(length: usize) -> [u8; 4] {
    u32::try_from(length).expect("a block is smaller than 64 KiB").to_be_bytes()
}
