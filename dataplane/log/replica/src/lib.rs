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
//! - The members of a group are fixed.

mod clocks;
mod disk;
mod entry;
mod hard_state;
mod message;
mod replica;
mod reset;
mod store;

pub use disk::Trim;
pub use hard_state::HardState;
pub use message::{MessageKind, MessageSummary};
pub use replica::{Replica, ReplicaError, ReplicaEvent, ReplicaOptions};

/// Identifies a replica within its group. It is random, not zero, and stored only in the replica's log, so a pod with an
/// empty volume cannot vote with what it has forgotten.
pub type MemberId = u64;
