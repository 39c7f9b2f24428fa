//! One replica of a shard: a member of a Raft group, whose Raft log is the shard's log.
//!
//! ```text
//!  propose, receive, wait ─► Replica ─► advance ─► events: messages to send, committed entries, resets
//!                             │   ▲
//!                       Disk ◄┘   └─ Store: terms and unapplied entries in memory, older entries fetched on demand
//! ```
//!
//! - The library `raft` makes all decisions of the consensus. No other crate names its types.
//! - The caller sends the messages, and applies the commands. Messages may be lost, repeated and reordered.
//! - Entries are the same on all replicas, but batches and segments are not.
//! - Members change by commands, which the leader gets from [`Replica::next_members`]. They count once they are applied.
//! - The replicas of a process share a [`Pod`], with rate limits and with the heartbeats that let idle groups sleep.

mod clocks;
mod disk;
mod entry;
mod hard_state;
mod members;
mod message;
mod pod;
mod pod_heartbeats;
mod rate_limit;
mod replica;
mod reset;
mod scrub;
mod store;

pub use hard_state::HardState;
pub use members::MembersFormat;
pub use message::{MessageKind, MessageSummary};
pub use pod::{Pacing, Pod};
pub use pod_heartbeats::PodHeartbeats;
pub use replica::{
    FollowerFault, ForcedRecovery, Replica, ReplicaError, ReplicaEvent, ReplicaOptions,
};
