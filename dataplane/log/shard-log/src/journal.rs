//! The journal lets the small commits of all logs in a data directory share one flush.
//!
//! A small commit becomes durable in the journal, and stays in its log's *buffer*, where readers find it. The log *writes back*
//! its buffer with its next write into a segment. Only recovery reads the journal.
//!
//! The journal is itself a log. It has a [slot](slots) for each *attached* log: the end of the log's files, and the entries that
//! follow. The log's witness has the slot's *token*. Recovery compares the files with the slot:
//!
//! | the files end | result |
//! |---|---|
//! | where the slot begins | the slot's entries become the buffer |
//! | later | the files have these entries, or a truncation has removed them |
//! | earlier | a write-back is damaged or missing: the log is refused |
//! | anywhere, and the witness names no slot that exists | the journal is damaged, missing or too old: the log is refused |
//!
//! A durable mark detaches a log. While the journal cannot be written, logs commit in their own segments.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use tokio::sync::{mpsc, oneshot};

mod content;
mod files;
mod record;
mod slots;
mod task;

pub use content::JournalContent;
pub(crate) use record::{FileEnd, LogName, Token};
pub(crate) use slots::Slot;
pub use task::JournalTask;

/// The journal's directory in the data directory.
pub const JOURNAL_DIRECTORY: &str = "journal";
/// The start of the paths, in the data directory, to which damaged journals are moved.
pub const DAMAGED_JOURNAL_PREFIX: &str = "damaged/journal-";

#[derive(Clone, Debug)]
pub struct JournalOptions {
    pub data_dir: PathBuf,
    /// A random number. Tokens count up from it.
    pub seed: u64,
    /// The size of the journal's segments, unless the disk is small.
    pub segment_bytes: u64,
    /// The limit for the buffer of one log.
    pub buffer_bytes_max: usize,
    /// The limit for the buffers of all logs.
    pub memory_bytes_max: usize,
}

impl JournalOptions {
    /// The journal has up to three times the size of all buffers, and a start after a crash reads it.
    #[must_use]
    pub fn standard(data_dir: PathBuf, seed: u64) -> JournalOptions {
        let (segment_bytes, buffer_bytes_max, memory_bytes_max) = (4 << 20, 256 << 10, 64 << 20);
        JournalOptions { data_dir, seed, segment_bytes, buffer_bytes_max, memory_bytes_max }
    }
}

/// The counters and sizes of a journal.
#[derive(Debug, Default)]
pub struct JournalStatistics {
    pub flushes: AtomicU64,
    pub commits: AtomicU64,
    /// The commits that their logs had to write, because the journal could not.
    pub refused_commits: AtomicU64,
    pub attached_logs: AtomicU64,
    pub disk_bytes: AtomicU64,
}

/// The handle of a journal, for any thread.
#[derive(Clone, Debug)]
pub struct Journal {
    requests: mpsc::UnboundedSender<Request>,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    options: JournalOptions,
    next_token: AtomicU64,
    statistics: JournalStatistics,
}

#[derive(Debug)]
enum Request {
    /// The reply comes when the entries are durable, and is dropped if they may not be.
    Write {
        token: Token,
        name: LogName,
        file_end: FileEnd,
        entries: Bytes,
        reply: Option<oneshot::Sender<()>>,
    },
    Release(Token),
    Query(Query),
}

/// A request that waits for all earlier ones.
#[derive(Debug)]
enum Query {
    Find {
        token: Option<Token>,
        name: LogName,
        reply: oneshot::Sender<io::Result<Vec<(Token, Slot)>>>,
    },
    /// A log has been deleted, so its records must leave the files.
    Erase,
    Close(oneshot::Sender<()>),
}

impl Journal {
    #[must_use]
    pub fn statistics(&self) -> &JournalStatistics {
        &self.shared.statistics
    }

    /// Drops the entries of a log whose files have been deleted. They leave the journal's files within seconds.
    pub async fn forget(&self, directory: &Path) {
        // The slots of an unreadable journal stay, and only take space.
        let slots = self.find(None, &self.name_of(directory)).await.unwrap_or_default();
        slots.into_iter().for_each(|(token, _)| self.release(token));
        self.send(Request::Query(Query::Erase));
    }

    /// Erases the entries that no log needs, writes a durable mark, and ends the task.
    pub async fn close(&self) {
        let (reply, closed) = oneshot::channel();
        self.send(Request::Query(Query::Close(reply)));
        let _ = closed.await;
    }

    pub(crate) fn directory(&self) -> PathBuf {
        self.shared.options.data_dir.join(JOURNAL_DIRECTORY)
    }

    pub(crate) fn name_of(&self, directory: &Path) -> LogName {
        name_in(&self.shared.options.data_dir, directory)
    }

    pub(crate) fn new_token(&self) -> Token {
        Token(self.shared.next_token.fetch_add(1, Ordering::Relaxed))
    }

    /// The memory that the buffer of a log may take now.
    pub(crate) fn buffer_bytes_max(&self) -> usize {
        let Shared { options, statistics, .. } = &*self.shared;
        let logs = usize::try_from(statistics.attached_logs.load(Ordering::Relaxed));
        options.buffer_bytes_max.min(options.memory_bytes_max / logs.unwrap_or(usize::MAX).max(1))
    }

    /// Adds entries to those that follow `file_end`. The result is true if they are durable, and otherwise that is unknown.
    pub(crate) fn commit(
        &self,
        token: Token,
        name: &LogName,
        file_end: FileEnd,
        entries: Bytes,
    ) -> impl Future<Output = bool> + use<> {
        let (reply, stored) = oneshot::channel();
        self.send(Request::Write {
            token,
            name: name.clone(),
            file_end,
            entries,
            reply: Some(reply),
        });
        async { stored.await.is_ok() }
    }

    /// Reports that the files of a log have become durable up to `file_end`.
    pub(crate) fn advance(&self, token: Token, name: &LogName, file_end: FileEnd) {
        self.send(Request::Write {
            token,
            name: name.clone(),
            file_end,
            entries: Bytes::new(),
            reply: None,
        });
    }

    /// Removes a slot.
    pub(crate) fn release(&self, token: Token) {
        self.send(Request::Release(token));
    }

    /// Returns the slots with this token or this name.
    pub(crate) async fn find(
        &self,
        token: Option<Token>,
        name: &LogName,
    ) -> io::Result<Vec<(Token, Slot)>> {
        let (reply, found) = oneshot::channel();
        self.send(Request::Query(Query::Find { token, name: name.clone(), reply }));
        found.await.unwrap_or_else(|_| Err(io::Error::other("the journal is closed")))
    }

    fn send(&self, request: Request) {
        // If the task has ended, the reply is dropped.
        let _ = self.requests.send(request);
    }
}

/// The name stays the same when the data directory is moved.
fn name_in(data_dir: &Path, directory: &Path) -> LogName {
    directory.strip_prefix(data_dir).unwrap_or(directory).as_os_str().as_bytes().into()
}
