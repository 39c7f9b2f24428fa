//! The content of a batch before it is written.

use bytes::Bytes;
use storage::AlignedBuffer;

use super::{HEADER_BYTES, padded};

/// A smaller payload is mostly copied into a bundle, so alignment and padding would be wasted.
const ALIGNED_BYTES_MIN: usize = 16 << 10;

/// The payload of a batch, with room for the header before it.
#[derive(Debug)]
pub struct Payload {
    memory: Memory,
    /// The length of the header and the payload, which ends with the receipts.
    pub(crate) length: usize,
    pub(crate) receipt_bytes: u16,
}

#[derive(Debug)]
enum Memory {
    Small(Vec<u8>),
    /// With the padding.
    Aligned(AlignedBuffer),
}

impl Payload {
    /// Copies the parts into one payload.
    #[must_use]
    pub fn concat(parts: &[&[u8]]) -> Payload {
        Payload::with_receipts(parts, &[])
    }

    /// Copies records and their [receipts](crate::EntryReceipts) into one payload.
    ///
    /// # Panics
    /// The receipts have 64 KiB or more.
    #[must_use]
    pub fn with_receipts(records: &[&[u8]], receipts: &[u8]) -> Payload {
        let parts = [&[&[0; HEADER_BYTES][..]], records, &[receipts]].concat();
        let length = parts.iter().map(|part| part.len()).sum();
        let memory = match length < ALIGNED_BYTES_MIN {
            true => Memory::Small(parts.concat()),
            false => Memory::Aligned(AlignedBuffer::concat(&parts)),
        };
        Payload::new(memory, length, receipts.len())
    }

    pub(crate) fn aligned(buffer: AlignedBuffer, length: usize, receipt_bytes: usize) -> Payload {
        Payload::new(Memory::Aligned(buffer), length, receipt_bytes)
    }

    fn new(memory: Memory, length: usize, receipt_bytes: usize) -> Payload {
        let receipt_bytes = u16::try_from(receipt_bytes).expect("the entry had room for them");
        Payload { memory, length, receipt_bytes }
    }

    #[must_use]
    pub fn receipt_bytes(&self) -> u16 {
        self.receipt_bytes
    }

    /// The size of the batch in a segment.
    pub(crate) fn padded_bytes(&self) -> usize {
        padded(self.length)
    }

    /// The room for the header, and the payload.
    pub(crate) fn batch(&self) -> &[u8] {
        match &self.memory {
            Memory::Small(bytes) => bytes,
            Memory::Aligned(buffer) => &buffer[..self.length],
        }
    }

    pub(crate) fn receipts(&self) -> &[u8] {
        &self.batch()[self.length - usize::from(self.receipt_bytes)..]
    }

    pub(crate) fn without_receipts(self) -> Payload {
        let length = self.length - usize::from(self.receipt_bytes);
        if padded(length) < self.padded_bytes() {
            return Payload::concat(&[&self.batch()[HEADER_BYTES..length]]);
        }
        let receipts = length..self.length;
        let mut buffer = self.into_aligned();
        buffer[receipts].fill(0);
        Payload::aligned(buffer, length, 0)
    }

    pub(crate) fn into_aligned(self) -> AlignedBuffer {
        match self.memory {
            Memory::Small(bytes) => AlignedBuffer::concat(&[&bytes]),
            Memory::Aligned(buffer) => buffer,
        }
    }

    /// The result ends with the receipts.
    #[must_use]
    pub fn into_bytes(self) -> Bytes {
        let bytes = match self.memory {
            Memory::Small(bytes) => Bytes::from(bytes),
            Memory::Aligned(buffer) => Bytes::from_owner(buffer),
        };
        bytes.slice(HEADER_BYTES..self.length)
    }
}
