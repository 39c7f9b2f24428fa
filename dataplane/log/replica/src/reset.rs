//! Raft's snapshot, with which a follower continues when the leader has trimmed the entries that it needs.
//!
//! The records are the data of a shard, so the follower cannot skip to the leader's latest state. It continues at the
//! base of the leader's log. The image is the latest one nevertheless, because the leader may have no older one. The
//! follower ignores the commands that the image includes, and cannot be elected before it has all of them.

use bytes::{Buf, BufMut, Bytes};
use membership::Members;
use model::{Offset, UnixMillis};
use raft::eraftpb::Snapshot;
use shard_log::Position;
use shard_log::format::IMAGE_BYTES_MAX;

use crate::members::conf_state;

/// The state machine after the entry `index`, which is committed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Image {
    pub(crate) index: u64,
    pub(crate) bytes: Bytes,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reset {
    pub(crate) base: Position,
    pub(crate) image: Image,
}

impl Reset {
    pub(crate) fn to_snapshot(&self, members: &Members) -> Snapshot {
        let Position { index, term, offset, timestamp } = self.base;
        let mut data = Vec::new();
        for number in [index, term, offset.0, timestamp.0, self.image.index] {
            data.put_u64_le(number);
        }
        data.put_slice(&self.image.bytes);
        let mut snapshot = Snapshot { data: data.into(), ..Snapshot::default() };
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term) = (index, term);
        metadata.set_conf_state(conf_state(members));
        snapshot
    }

    /// Decodes the data of a snapshot.
    pub(crate) fn decode(mut data: Bytes) -> Option<Reset> {
        let mut number = || data.try_get_u64_le().ok();
        let base = Position {
            index: number()?,
            term: number()?,
            offset: Offset(number()?),
            timestamp: UnixMillis(number()?),
        };
        let image = Image { index: number()?, bytes: data };
        let is_valid =
            (1..=image.index).contains(&base.index) && image.bytes.len() <= IMAGE_BYTES_MAX;
        is_valid.then_some(Reset { base, image })
    }
}
