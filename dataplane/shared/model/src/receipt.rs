//! A *receipt* tells which records of a request a shard has stored, so that a retry does not store them again.

use std::fmt;
use std::time::Duration;

use bytes::{Buf, BufMut};
use sha2::{Digest, Sha256};

use crate::{Offset, UnixMillis};

/// The time for which a shard keeps a receipt, unless it lacks the memory.
pub const RECEIPT_WINDOW: Duration = Duration::from_secs(2 * 60);

const POSITION_BYTES: usize = Positions::LIMIT / 8;

/// The same for all attempts of a request, and different for all other requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestKey(pub u128);

impl RequestKey {
    /// Hashes all that identifies a request. Gateways of different versions must get the same result.
    #[must_use]
    pub fn of(fields: &[&[u8]]) -> RequestKey {
        let mut hasher = Sha256::new();
        for field in fields {
            hasher.update((field.len() as u32).to_le_bytes());
            hasher.update(field);
        }
        RequestKey((&hasher.finalize()[..]).get_u128_le())
    }
}

/// One attempt of a request that its client may repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    pub key: RequestKey,
    /// Only a hint: a first attempt can arrive after its retry.
    pub is_retry: bool,
}

/// A set of positions in the list of a request's records.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Positions([u8; POSITION_BYTES]);

impl Positions {
    /// All positions are below this number. A request to an AWS API has at most 500 records.
    pub const LIMIT: usize = 512;

    /// Returns the positions in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = usize> {
        (0..Self::LIMIT).filter(|position| self.0[position / 8] & 1 << (position % 8) != 0)
    }

    /// The number of positions that are in both sets.
    #[must_use]
    pub fn overlap(&self, other: &Positions) -> u32 {
        self.0.iter().zip(other.0).map(|(own, other)| (own & other).count_ones()).sum()
    }

    /// Writes the bitmap without the zeros at its ends: the number of leading zero bytes (1), a length (1), and the bytes.
    pub fn encode(&self, output: &mut impl BufMut) {
        let end = self.0.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        let start = self.0.iter().position(|byte| *byte != 0).unwrap_or(0);
        output.put_slice(&[start as u8, (end - start) as u8]);
        output.put_slice(&self.0[start..end]);
    }

    pub fn decode(input: &mut impl Buf) -> Option<Positions> {
        let start = usize::from(input.try_get_u8().ok()?);
        let end = start + usize::from(input.try_get_u8().ok()?);
        let mut bitmap = [0; POSITION_BYTES];
        input.try_copy_to_slice(bitmap.get_mut(start..end)?).ok()?;
        Some(Positions(bitmap))
    }
}

impl FromIterator<usize> for Positions {
    /// # Panics
    /// A position is not below [`Positions::LIMIT`].
    fn from_iter<T: IntoIterator<Item = usize>>(positions: T) -> Positions {
        let mut bitmap = [0; POSITION_BYTES];
        positions.into_iter().for_each(|position| bitmap[position / 8] |= 1 << (position % 8));
        Positions(bitmap)
    }
}

impl fmt::Debug for Positions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

/// The records of a request that one append has. Throttling and reshards can divide each attempt differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestPart {
    pub key: RequestKey,
    pub positions: Positions,
}

impl RequestPart {
    pub const ENCODED_BYTES_MAX: usize = size_of::<u128>() + 2 + POSITION_BYTES;

    /// The encoding of logs and of the protocol between pods: the key (16, little-endian), and the positions.
    pub fn encode(&self, output: &mut impl BufMut) {
        output.put_u128_le(self.key.0);
        self.positions.encode(output);
    }

    pub fn decode(input: &mut impl Buf) -> Option<RequestPart> {
        let key = RequestKey(input.try_get_u128_le().ok()?);
        Some(RequestPart { key, positions: Positions::decode(input)? })
    }
}

/// Where a shard has stored a part of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt {
    pub positions: Positions,
    /// The offset of the record at the lowest position. The others follow without gaps.
    pub first: Offset,
    pub timestamp: UnixMillis,
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn keys_and_their_encoding_do_not_change() {
        let key = RequestKey::of(&[b"ab", b"c"]);
        assert_ne!(key, RequestKey::of(&[b"a", b"bc"]));
        let mut encoded = Vec::new();
        RequestPart { key, positions: Positions::from_iter([17, 18, 32]) }.encode(&mut encoded);
        assert_eq!(encoded[..16], Sha256::digest(b"\x02\0\0\0ab\x01\0\0\0c")[..16]);
        assert_eq!(encoded[16..], [2, 3, 0b110, 0, 1]);
    }

    fn positions() -> impl Strategy<Value = BTreeSet<usize>> {
        btree_set(0..Positions::LIMIT, 0..100)
    }

    proptest! {
        #[test]
        fn positions_behave_like_a_set(left in positions(), right in positions()) {
            let [own, other] = [&left, &right].map(|it| Positions::from_iter(it.iter().copied()));
            prop_assert_eq!(own.overlap(&other) as usize, left.intersection(&right).count());
            prop_assert_eq!(BTreeSet::from_iter(own.iter()), left);
            let mut encoded = Vec::new();
            own.encode(&mut encoded);
            prop_assert_eq!(Positions::decode(&mut &encoded[..]), Some(own));
        }

        #[test]
        fn junk_never_panics(bytes in vec(any::<u8>(), 0..100)) {
            let _ = RequestPart::decode(&mut &bytes[..]);
        }
    }
}
