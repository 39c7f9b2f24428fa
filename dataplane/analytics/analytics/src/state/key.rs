//! Keys of state.

use std::ops::Deref;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smallvec::SmallVec;

/// Bytes that need no allocation if they are few. The start and the end of a window and a number fit.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key(SmallVec<u8, 32>);

impl Key {
    pub(crate) fn heap_bytes(&self) -> usize {
        if self.0.spilled() { self.0.len() } else { 0 }
    }
}

impl From<&[u8]> for Key {
    fn from(bytes: &[u8]) -> Key {
        Key(SmallVec::from(bytes))
    }
}

impl Deref for Key {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl Serialize for Key {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bytes(self)
    }
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Key, D::Error> {
        <&[u8]>::deserialize(from).map(Key::from)
    }
}

/// The first bytes of a key as a number. Different prefixes sort in the same order as their keys.
pub(super) fn prefix(key: &[u8]) -> u128 {
    let start = key.first_chunk().copied().unwrap_or_else(|| {
        let mut start = [0; 16];
        start[..key.len()].copy_from_slice(key);
        start
    });
    u128::from_be_bytes(start)
}

/// Returns the positions of keys in the order of the keys.
pub(super) fn sorted_positions<'a>(count: usize, key: impl Fn(usize) -> &'a [u8]) -> Vec<usize> {
    let first = if count == 0 { &[] } else { key(0) };
    let common = |length: usize, at| match key(at) {
        other if other.starts_with(&first[..length]) => length,
        other => first.iter().zip(other).take_while(|(one, other)| one == other).count(),
    };
    let common = (0..count).fold(first.len(), common);
    // Most comparisons need only the first bytes that differ, and then read no key.
    let start = |at| {
        let start = prefix(&key(at)[common..]);
        (((start >> 64) as u64, start as u64), at)
    };
    let mut starts: Vec<((u64, u64), usize)> = (0..count).map(start).collect();
    starts.sort_unstable_by(|one, other| {
        one.0.cmp(&other.0).then_with(|| key(one.1).cmp(key(other.1)))
    });
    starts.into_iter().map(|(_, at)| at).collect()
}
