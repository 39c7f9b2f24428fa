//! The protocol between nodes: gateways and the operator call the pods that hold shards. Encodes and
//! decodes; sockets are in the crate `peer`.
//!
//! ```text
//!  frame   length u32 │ id u64 │ kind u8 │ body          integers little-endian
//! ```
//!
//! `length` counts the bytes after it. The caller chooses the id, and the reply has the same id: a
//! connection has many calls in flight, and replies arrive in any order. The first frame of a connection
//! is a [`Call::Hello`], which negotiates the version. `Follow` and `FollowState` have many replies, and `Deliver`
//! has none.

mod body;
mod call;
mod reply;

use std::ops::RangeInclusive;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};

pub use body::{Leader, Progress, ReceivedBatch, Refusal, ShardRef};
pub use call::{Call, Deduplication, Read, SAMPLES_MAX};
pub use reply::{LogInfo, Records, ReplicaInfo, ReplicaState, Reply};

/// The protocol versions that this program supports.
pub const VERSIONS: RangeInclusive<u16> = 1..=UPLOAD_VERSION;
/// The version that added replicated shards. See [`Call::version`] and [`Reply::in_version`].
pub const REPLICATION_VERSION: u16 = 2;
/// The version that added [`Call::GetSizes`].
const SIZES_VERSION: u16 = 3;
/// The version that added tiered storage.
pub const TIER_VERSION: u16 = 4;
/// The version that added [`Call::SetSourcePosition`].
pub const SOURCE_POSITION_VERSION: u16 = 5;
/// The version that added [`Call::PlanRestore`] and [`Call::ListFormerStreams`].
const RESTORE_VERSION: u16 = 6;
/// The version that added [`Deduplication`], [`Call::GetTime`], and receipts in the entries between replicas.
pub const RECEIPTS_VERSION: u16 = 7;
/// The version that added [`Call::FollowState`].
const FOLLOW_STATE_VERSION: u16 = 8;
/// The version that added [`Call::GetTailBytes`].
const TAIL_BYTES_VERSION: u16 = 9;
/// The version that added [`Call::Upload`].
const UPLOAD_VERSION: u16 = 10;
pub const SOURCE_POSITION_BYTES_MAX: usize = 120 << 10;
/// The maximum size of a frame: the largest request or reply of the AWS API, and the fields around it.
pub const FRAME_BYTES_MAX: usize = 40 << 20;

/// How long a claimed lease lasts unless it is renewed.
pub const LEASE: Duration = Duration::from_secs(10);

/// The reasons in the progress of a follower that is no full copy. Its shard is not at fault.
pub const FOLLOWER_BEHIND: &str = "it lacks records, and has to catch up";
pub const FOLLOWER_DAMAGED: &str =
    "its log is damaged, and is replaced once all other replicas work";

const LENGTH_BYTES: usize = 4;
const HEAD_BYTES: usize = LENGTH_BYTES + 8 + 1;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("a frame of {0} bytes exceeds the maximum of {FRAME_BYTES_MAX}")]
    TooLong(usize),
    #[error("this version does not support frames of kind {0}")]
    Kind(u8),
    /// The body is too short, too long, or has an impossible value.
    #[error("a frame of kind {0} is malformed")]
    Malformed(u8),
}

/// A frame whose body is not decoded yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The caller's number for the call. The reply has the same.
    pub id: u64,
    kind: u8,
    body: Bytes,
}

impl Frame {
    /// Removes the first frame from `buffer`; `None` while the frame is incomplete.
    ///
    /// # Errors
    /// `TooLong`, before memory is reserved for the frame. The connection cannot be used any more.
    pub fn take(buffer: &mut BytesMut) -> Result<Option<Frame>, DecodeError> {
        let Some(mut length) = buffer.get(..LENGTH_BYTES) else {
            return Ok(None);
        };
        let length = length.get_u32_le() as usize;
        if FRAME_BYTES_MAX < length {
            return Err(DecodeError::TooLong(length));
        }
        let whole = LENGTH_BYTES + length;
        if buffer.len() < whole {
            buffer.reserve(whole - buffer.len());
            return Ok(None);
        }
        let mut frame = buffer.split_to(whole).freeze();
        if frame.len() < HEAD_BYTES {
            return Err(DecodeError::Malformed(0));
        }
        frame.advance(LENGTH_BYTES);
        let (id, kind) = (frame.get_u64_le(), frame.get_u8());
        Ok(Some(Frame { id, kind, body: frame }))
    }

    /// Decodes the frame as a call.
    ///
    /// # Errors
    /// `Kind`, `Malformed`.
    pub fn call(self) -> Result<Call, DecodeError> {
        call::decode(self.kind, self.body)
    }

    /// Decodes the frame as a reply.
    ///
    /// # Errors
    /// `Kind`, `Malformed`.
    pub fn reply(self) -> Result<Reply, DecodeError> {
        reply::decode(self.kind, self.body)
    }
}

/// Begins a frame, with room for `body_bytes`.
fn begin(id: u64, kind: u8, body_bytes: usize) -> BytesMut {
    let mut frame = BytesMut::with_capacity(HEAD_BYTES + body_bytes);
    frame.put_u32_le(0);
    frame.put_u64_le(id);
    frame.put_u8(kind);
    frame
}

/// Fills in the frame's length. `more` bytes follow that are not in `frame`.
fn end(mut frame: BytesMut, more: usize) -> Bytes {
    let length = u32::try_from(frame.len() - LENGTH_BYTES + more).expect("a frame fits 4 GiB");
    frame[..LENGTH_BYTES].copy_from_slice(&length.to_le_bytes());
    frame.freeze()
}

#[cfg(test)]
mod tests;
