//! A *table* has rows of one size, followed by their number (4 bytes) and a magic number (4). A page is a table, and an object ends
//! with one. All integers are little-endian.

use std::marker::PhantomData;

use bytes::{BufMut, Bytes};

pub(crate) const TRAILER_BYTES: usize = 8;

pub(crate) trait Row: Sized {
    const BYTES: usize;
    const MAGIC: [u8; 4];

    fn encode(&self, row: &mut Vec<u8>);

    /// `row` has exactly [`Self::BYTES`].
    fn decode(row: &[u8]) -> Self;
}

/// Rows are decoded when they are used, because a page has up to 65,536.
#[derive(Clone)]
pub(crate) struct Table<R> {
    rows: Bytes,
    row: PhantomData<R>,
}

impl<R: Row> Table<R> {
    pub(crate) fn encoded_bytes(rows: u32) -> u64 {
        u64::from(rows) * R::BYTES as u64 + TRAILER_BYTES as u64
    }

    /// Appends a table to `bytes`. Returns its number of rows and its checksum.
    pub(crate) fn encode(rows: impl IntoIterator<Item = R>, bytes: &mut Vec<u8>) -> (u32, u32) {
        let start = bytes.len();
        rows.into_iter().for_each(|row| row.encode(bytes));
        let count = u32::try_from((bytes.len() - start) / R::BYTES).expect("tables are bounded");
        bytes.put_u32_le(count);
        bytes.put_slice(&R::MAGIC);
        (count, checksum(&bytes[start..]))
    }

    /// The caller has verified the checksum.
    pub(crate) fn new(encoded: &Bytes) -> Table<R> {
        let rows = encoded.slice(..encoded.len().saturating_sub(TRAILER_BYTES));
        Table { rows, row: PhantomData }
    }

    pub(crate) fn get(&self, at: usize) -> Option<R> {
        self.rows.chunks_exact(R::BYTES).nth(at).map(R::decode)
    }

    pub(crate) fn rows_from(&self, at: usize) -> impl Iterator<Item = R> {
        self.rows.chunks_exact(R::BYTES).skip(at).map(R::decode)
    }

    /// As [`slice::partition_point`].
    pub(crate) fn partition_point(&self, is_before: impl Fn(&R) -> bool) -> usize {
        let (mut low, mut high) = (0, self.rows.len() / R::BYTES);
        while low < high {
            let middle = low.midpoint(high);
            match self.get(middle).is_some_and(|row| is_before(&row)) {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        low
    }
}

pub(crate) fn checksum(table: &[u8]) -> u32 {
    crc_fast::crc32_iscsi(table)
}
