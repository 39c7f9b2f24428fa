//! A small key-value store on the log of one shard. It is linearizable, and as durable as the shard.
//!
//! Each process that serves a table has a *copy* of it in memory. No process owns the table, so a failover is only that of
//! the shard. Writes use optimistic concurrency control, and the order of the log decides conflicts:
//!
//! 1. A process decides all waiting writes on its copy, which includes the log up to the offset `base`.
//! 2. The process appends the new values as one record, with `base`.
//! 3. Each copy applies a value unless its key has changed since `base`. The process decides the rejected writes again.
//!
//! A second append of the same record changes nothing, so an append with an unknown outcome can be repeated. A read waits
//! until the copy has reached the end of the log. From time to time, a process appends a snapshot and lets the shard delete
//! the records before it.

mod backup;
mod copy;
mod error;
mod index;
mod items;
mod log;
mod memory;
mod record;
mod snapshot;
mod store;
mod worker;

pub use backup::TableBackup;
pub use error::TableError;
pub use index::{Index, IndexEntry};
pub use items::{StoredItems, TABLE_BYTES_MAX};
pub use store::TableStore;
pub use worker::ItemEdit;

#[cfg(test)]
mod tests;
