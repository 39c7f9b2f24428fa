//! Reads the shards of a stream for a consumer, beginning at its last position. Parent shards are read before
//! their children.
//!
//! Each shard stores the consumer's position as durably as its records
//! ([`ShardHandle::set_checkpoint`](shard::ShardHandle::set_checkpoint)), so a consumer needs no database.
//!
//! Several processes can share a stream. Each shard has a lease, and only the holder of the lease sets
//! checkpoints.
//!
//! A consumer that starts at the latest record starts at the time when it was created. Therefore it starts at
//! the same record even if it is restarted before the first checkpoint, and it reads the children of a later
//! reshard from their beginning.

mod cursor;
mod lease;
mod lineage;
mod reader;
mod share;

pub use cursor::ShardCursor;
pub use lease::{HeldLease, LeaseState};
pub use lineage::readable;
pub use reader::{Backlog, ConsumerNames, ReaderError, ReaderOptions, ShardReader, Start};
pub use share::Share;
