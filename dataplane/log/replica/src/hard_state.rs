//! The state that a replica must never forget, besides its entries.

use membership::MemberId;

/// In the log: `member`, `term` and `vote` with 8 bytes each, little-endian, and one byte for `is_lost`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HardState {
    pub member: MemberId,
    pub(crate) term: u64,
    /// The member that got the vote in `term`, or 0.
    pub(crate) vote: MemberId,
    /// True when the replica has lost entries that it had acknowledged. It must not vote again.
    pub(crate) is_lost: bool,
}

impl HardState {
    /// The state of a new replica. Term 1 is that of the entries from before the group was founded.
    #[must_use]
    pub fn new(member: MemberId) -> HardState {
        HardState { member, term: 1, vote: 0, is_lost: false }
    }

    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let numbers = [self.member, self.term, self.vote].map(u64::to_le_bytes);
        [numbers.as_flattened(), &[u8::from(self.is_lost)]].concat()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<HardState> {
        let (&[member, term, vote], &[is_lost @ (0 | 1)]) = bytes.as_chunks() else {
            return None;
        };
        let [member, term, vote] = [member, term, vote].map(u64::from_le_bytes);
        (member != 0).then_some(HardState { member, term, vote, is_lost: is_lost == 1 })
    }
}
