//! The types and rules of streams and shards.
//!
//! Everything except [`SystemClock`] is a value or a pure function, without sockets, files or randomness. The
//! operator, the data plane and a simulator therefore reach the same decisions from the same inputs. Constructors
//! reject invalid values, so other code does not check them again.

mod boundaries;
pub mod calendar;
mod clock_jump;
mod delivery;
mod digits;
mod format_level;
pub mod guid;
mod hash_key;
pub mod limits;
mod log_sizes;
mod names;
mod offset;
mod parallel_md5;
mod plan;
mod producer;
pub mod quota;
mod receipt;
mod reshard;
mod scale;
mod sequence_number;
mod shard_map;
mod tier_status;
mod time;

pub use boundaries::{Boundaries, BoundariesError};
pub use clock_jump::{JUMP_DELAY, JumpFilter, PendingJump};
pub use delivery::{DeliveryRecord, Origin, RESTORED_CONSUMERS, restored_consumer};
pub use format_level::FormatLevel;
pub use hash_key::{HashKey, HashKeyRange, ParseHashKeyError};
pub use log_sizes::LogSizes;
pub use names::{
    ConsumerName, NameError, ParseShardIdError, ShardId, StreamName, StreamUid, has_name_characters,
};
pub use offset::Offset;
pub use plan::plan;
pub use producer::{NumberRange, PRODUCERS_MAX, ProducerId, RecordNumber, Serial};
pub use receipt::{Attempt, Positions, RECEIPT_WINDOW, Receipt, RequestKey, RequestPart};
pub use reshard::{LogState, LogStates, ReshardStep};
pub use scale::{Passed, ScaleLimits, ShardLoad, scale};
pub use sequence_number::{
    SequenceNumber, SequenceNumberError, SequenceNumberFormatter, ShardPosition,
};
pub use shard_map::{Reshard, Shard, ShardMap, ShardMapError, ShardState};
pub use tier_status::TierStatus;
pub use time::{Clock, SystemClock, UnixMillis};

/// A header in all responses of Leat. Clients can then rely on what Leat guarantees beyond AWS.
pub const SERVED_BY_LEAT: (&str, &str) = ("x-served-by", "leat");
