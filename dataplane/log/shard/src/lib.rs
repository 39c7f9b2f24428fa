//! The shard engine.
//!
//! ```text
//!  any thread                 |  one thread per log runtime, many shards on each
//!                             |
//!  ShardHandle::append  ──────┼─► writes ─► actor: all waiting writes become one commit
//!                             |              └─► commit ─► shard_log::Writer
//!  ShardHandle::progress ◄────┼── commit_end, closed
//!  ShardHandle::read    ──────┼─► reads ──► reader: committed records only, waits at the tip
//! ```
//!
//! - Each shard is an *actor*: a task with a bounded mailbox and without locks. The tasks of different shards
//!   share only the thread.
//! - The replicated state of a shard is a small state machine ([`StateMachine`]): the end of the log, the closing
//!   time, and the checkpoints of consumers.
//! - An entry is permanent, and may be acknowledged, once it is *committed*. With one replica, that is when it is
//!   durable (`commit.rs`). With several, it is when a majority has it (`actor/group.rs`). The log decides which
//!   path the actor takes. Admission, the state machine and replies are common to both.
//! - A disk error affects only one shard. This shard refuses writes with the reason, continues to serve the
//!   records that can be read, and reopens its log with back-off. A failed sync is never retried.
//!
//! With tiered storage, the leader copies committed records to a bucket (`uploader.rs`), and reads them from there once they have
//! left the disk (`cold_reads.rs`).
//!
//! A handle can also refer to a shard in another process ([`peers`]). It is used in the same way.
//!
//! This crate is independent of HTTP and the AWS APIs, and does not know which shards a stream consists of.

#![cfg_attr(not(feature = "replication"), allow(dead_code))]

mod abort;
mod actor;
mod by_shard;
mod cold_reads;
mod commit;
mod disk_reserve;
mod engine;
mod error;
mod fault;
mod handle;
mod leases;
mod machine;
mod metrics;
mod options;
mod packing;
pub mod peers;
mod read_ahead;
mod reads;
mod remove;
mod replication;
mod root;
mod shared;
mod size_metrics;
mod snapshot;
mod throttle;
mod tier_state;
mod uploader;

pub use by_shard::{ByShard, ShardKey, Shards};
pub use engine::{Engine, EngineOptions, StartError};
pub use error::{AppendError, CloseError, OpenError, ReadError, Unavailable};
pub use handle::{
    Appended, OwnedRecord, PendingAppend, Progress, ReadReply, ReadRequest, ShardHandle,
};
pub use leases::{Claim, Lease};
pub use machine::{CONSUMERS_MAX, HOLDERS_MAX, RETENTION_HOLD, SOURCE_LEASE, StateMachine};
pub use metrics::Metrics;
pub use options::{Retention, ShardOptions, Throughput, TierOptions};
pub use packing::Packing;
#[cfg(feature = "replication")]
pub use replica::Pacing;
pub use replication::{Replication, Transport};
pub use root::{REBUILT_AT, alias_checkpoint, restored_start};
pub use snapshot::FileHold;
pub use wire::{LEASE, Leader};
