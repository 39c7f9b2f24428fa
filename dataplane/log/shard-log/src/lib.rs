//! The log of one shard: an append-only sequence of batches, kept in segments on a [`Storage`].
//!
//! ```text
//!   segment 7 (sealed)        segment 8 (sealed)        segment 9 (active)          segment 10
//!   [head|batch|batch|..]     [head|batch|..]           [head|batch|batch|....]     [prepared]
//!         ^ start                                              ^ durable  ^ written
//! ```
//!
//! - A *batch* is the unit of append, checksum and replication: an 80-byte header and a payload of
//!   records (or of a command of the shard's state machine), padded to a 4 KiB block. The bytes are
//!   specified in [`format`].
//! - An append only *writes* a batch, and a sync makes it *durable*. The caller decides when it is *committed*.
//! - Opening the log always runs recovery ([`open`]). A table in `recover/classify.rs` defines which data it may
//!   remove, and when it must refuse the log. A *witness* file reveals the loss of the oldest or newest records.
//! - One [`Writer`] and any number of [`Reader`]s share the log on one thread. A reader at the end of the log
//!   gets the written bytes from memory.
//! - A log with a hard state is a *replica*. Its entries are also read by index, its end can be truncated, and it can
//!   be reset to continue at the *base* of another replica: the position before that log's first entry.
//! - A [`Packer`] replaces sealed segments by *packs*, which are compressed and have almost no padding. Readers get the
//!   same entries from both.
//! - An entry can have *receipts*, by which a reader finds the records that a request has stored recently.
//! - The small commits of many logs share the flushes of a [`Journal`].
//! - A [`survey`] verifies a log that is not open, and [`salvage`] copies the undamaged records into a new one.
//! - After a failed write or sync the writer is *fenced*: the end of the log is unknown until the log has
//!   been dropped and opened again. A write that fails because the disk is full does not fence it.
//!
//! This crate does not depend on shards or streams, and it reads no wall clock: the caller passes timestamps.
//!
//! [`Storage`]: storage::Storage

use std::time::Duration;

mod append;
mod attachment;
mod batch;
pub mod bundle;
mod cursor;
mod error;
pub mod format;
mod idle;
mod index;
mod journal;
mod journal_commit;
mod pack;
pub mod plain_bundle;
mod position;
mod prepare;
mod read;
mod receipts;
mod record_buffer;
mod recover;
mod roll;
mod salvage;
mod scan;
mod segment;
mod segment_cursor;
mod sizes;
mod snapshot;
mod state;
mod survey;
mod tail;
mod terms;
mod trim;
mod witness;
mod write;

pub use append::{AppendedEntry, Entry, EntryKind, Writer, is_full};
pub use batch::{Batch, Record, Records};
pub use error::{Corruption, LogAppendError, OpenError, PackError, ReadError, TrimError};
pub use format::{LogId, Payload};
pub use journal::{
    DAMAGED_JOURNAL_PREFIX, JOURNAL_DIRECTORY, Journal, JournalContent, JournalOptions,
    JournalStatistics, JournalTask,
};
pub use pack::{PackCandidate, PackMode, PackOutcome, Packer};
pub use position::Position;
pub use read::{PartialRead, ReadRequest, Reader};
pub use receipts::{EntryReceipts, FoundReceipts, ReceiptBudget, ReceiptOptions};
pub use record_buffer::RecordBuffer;
pub use recover::{Command, Cut, FirstHead, OpenMode, Opened, Recovered, open, open_with};
pub use salvage::{SalvageError, SalvagePlan, salvage};
pub use scan::{READ_AHEAD_BYTES_MAX, ReadAhead};
pub use snapshot::LogSnapshot;
pub use survey::{Gap, SegmentSummary, Survey, survey};
pub use trim::{LocalLimits, Trim, TruncateError};
pub use witness::LostRecords;

/// The segment sizes and the memory budget of a log.
#[derive(Clone, Debug)]
pub struct Options {
    /// The size of a new log's first segment. A multiple of the block size.
    pub segment_bytes_min: u64,
    /// The size up to which segments grow. Only a segment for a single larger batch may exceed it.
    pub segment_bytes_max: u64,
    /// The memory limit of the tail. A larger batch is not part of the tail.
    pub tail_bytes_max: usize,
    /// The time without writes after which a large active segment is sealed. Only a log that is packed gains from that.
    pub idle_before_seal: Option<Duration>,
    pub receipts: ReceiptOptions,
    /// With a journal, small entries are also written in plain bundles.
    pub journal: Option<Journal>,
}

impl Options {
    /// Returns options that suit one shard as well as thousands. A log starts with 256 KiB. Beyond 32 MiB a
    /// segment has at most an eighth of the log's size, which limits the data that has to be read at start.
    #[must_use]
    pub fn standard() -> Options {
        Options {
            segment_bytes_min: 256 << 10,
            segment_bytes_max: 64 << 20,
            tail_bytes_max: 4 << 20,
            idle_before_seal: None,
            receipts: ReceiptOptions::default(),
            journal: None,
        }
    }
}
