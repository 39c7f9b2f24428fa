//! The content of a batch before it is written.

use bytes::Bytes;
use storage::AlignedBuffer;

use super::{HEADER_BYTES, padded};

/// The payload of a batch, with room for the header before it and with the padding after it.
#[derive(Debug)]
pub struct Payload {
    pub(crate) buffer: AlignedBuffer,
    /// The length of the header and the payload, which ends with the receipts.
    pub(crate) length: usize,
    pub(crate) receipt_bytes: u16,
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
        Payload::new(AlignedBuffer::concat(&parts), length, receipts.len())
    }

    pub(crate) fn new(buffer: AlignedBuffer, length: usize, receipt_bytes: usize) -> Payload {
        let receipt_bytes = u16::try_from(receipt_bytes).expect("the entry had room for them");
        Payload { buffer, length, receipt_bytes }
    }

    #[must_use]
    pub fn receipt_bytes(&self) -> u16 {
        self.receipt_bytes
    }

    pub(crate) fn receipts(&self) -> &[u8] {
        &self.buffer[self.length - usize::from(self.receipt_bytes)..self.length]
    }

    pub(crate) fn without_receipts(mut self) -> Payload {
        let length = self.length - usize::from(self.receipt_bytes);
        if padded(length) < self.buffer.len() {
            return Payload::concat(&[&self.buffer[HEADER_BYTES..length]]);
        }
        self.buffer[length..self.length].fill(0);
        Payload::new(self.buffer, length, 0)
    }

    /// The result ends with the receipts.
    #[must_use]
    pub fn into_bytes(self) -> Bytes {
        Bytes::from_owner(self.buffer).slice(HEADER_BYTES..self.length)
    }
}
