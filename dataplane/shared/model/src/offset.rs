//! The position of a record in its shard.

use std::fmt;

/// The index of a record in one shard's log, counted from 0 without gaps.
///
/// The end of a range of offsets is always exclusive: it is the offset of the next record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Offset(pub u64);

impl Offset {
    pub const FIRST: Offset = Offset(0);

    /// The offset `count` records later.
    ///
    /// # Panics
    /// The offset exceeds `u64::MAX`. A shard with a billion records per second gets there after five centuries.
    #[must_use]
    pub fn advance(self, count: u64) -> Offset {
        Offset(self.0.checked_add(count).expect("a shard never holds 2^64 records"))
    }
}

impl fmt::Display for Offset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
