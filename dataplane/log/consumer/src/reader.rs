//! Reads one shard in order, and stores the consumer's position in it.

use std::time::Duration;

use model::{Offset, UnixMillis};
use shard::{AppendError, Claim, Lease, ReadError, ReadRequest, ShardHandle};
use tokio::sync::watch;

use crate::cursor::ShardCursor;
use crate::lease::{HeldLease, LeaseState};

/// The position of a fork that is switched off. A checkpoint cannot be deleted while its parent holds the lease.
const STOPPED: Offset = Offset(u64::MAX);

/// The start in a shard that has no checkpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// At the shard's oldest record.
    Oldest,
    /// At the first record that arrived at or after this time.
    At(UnixMillis),
}

impl Start {
    fn millis(self) -> u64 {
        match self {
            Start::Oldest => 0,
            Start::At(time) => time.0,
        }
    }

    async fn offset(self, shard: &ShardHandle) -> Result<Offset, ReadError> {
        match self {
            Start::Oldest => shard.start_offset().await,
            Start::At(time) => shard.offset_at(time).await,
        }
    }
}

/// The records of a shard that a consumer has not finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backlog {
    pub records: u64,
    /// The arrival time of the first of them.
    pub oldest: Option<UnixMillis>,
}

/// The names of a consumer's checkpoints in a shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerNames {
    position: String,
    window_end: String,
    version: String,
    /// For a fork, the position of the consumer that starts it.
    parent: Option<String>,
    /// The name that stays the same after a restore.
    alias: Option<String>,
    /// The position of the consumer that had this alias before a restore.
    restored: Option<String>,
}

impl ConsumerNames {
    /// Returns the names for a consumer. The consumer's own name must be unique among all consumers of the
    /// stream.
    #[must_use]
    pub fn of(consumer: &str) -> ConsumerNames {
        ConsumerNames {
            position: consumer.to_owned(),
            window_end: format!("{consumer}/intent"),
            version: format!("{consumer}/version"),
            parent: None,
            alias: None,
            restored: None,
        }
    }

    /// Lets a consumer with the same alias continue in restored shards. An alias has at most 64 characters.
    #[must_use]
    pub fn with_alias(self, alias: &str) -> ConsumerNames {
        ConsumerNames {
            alias: Some(alias.to_owned()),
            restored: Some(model::restored_consumer(alias)),
            ..self
        }
    }

    /// The start of the consumer that had the same alias, if it had read this restored shard.
    ///
    /// # Errors
    /// The shard does not respond.
    pub async fn restored_start(&self, shard: &ShardHandle) -> Result<Option<Start>, AppendError> {
        let Some(alias) = &self.alias else { return Ok(None) };
        // A consumer that was restored together with the log has kept its name.
        let millis = match shard.checkpoint(&shard::alias_checkpoint(&self.position, alias)).await?
        {
            None => shard.checkpoint(&shard::restored_start(alias)).await?,
            own => own,
        };
        Ok(millis.map(|it| Start::At(UnixMillis(it.0))))
    }

    /// The position may be beyond the records that reached the bucket.
    async fn restored_position(&self, shard: &ShardHandle) -> Result<Option<Offset>, ReaderError> {
        let Some(name) = &self.restored else { return Ok(None) };
        match shard.checkpoint(name).await?.filter(|position| *position != STOPPED) {
            Some(position) => Ok(Some(position.min(shard.end_offset().await?))),
            None => Ok(None),
        }
    }

    /// Where a consumer without a position begins.
    async fn first_offset(&self, shard: &ShardHandle, start: Start) -> Result<Offset, ReaderError> {
        match self.restored_position(shard).await? {
            Some(position) => Ok(position),
            None => Ok(start.offset(shard).await?),
        }
    }

    /// Returns the names for a second consumer with its own pace. In each shard, it begins at the position that this
    /// consumer has when it calls [`ShardReader::set_fork`]. Its checkpoints are deleted with those of this consumer.
    #[must_use]
    pub fn fork(&self, name: &str) -> ConsumerNames {
        let own = ConsumerNames::of(&format!("{}/{name}", self.position));
        let restored = self.restored.as_ref().map(|parent| format!("{parent}/{name}"));
        ConsumerNames { parent: Some(self.position.clone()), restored, ..own }
    }

    async fn own_position(&self, shard: &ShardHandle) -> Result<Option<Offset>, AppendError> {
        Ok(shard.checkpoint(&self.position).await?.filter(|position| *position != STOPPED))
    }

    /// A fork that has not been started has the position of its parent.
    async fn position(&self, shard: &ShardHandle) -> Result<Option<Offset>, AppendError> {
        // The parent is read first, because it starts the fork before it advances.
        let of_parent = match &self.parent {
            Some(parent) => shard.checkpoint(parent).await?,
            None => None,
        };
        Ok(self.own_position(shard).await?.or(of_parent))
    }

    #[must_use]
    pub fn consumer(&self) -> &str {
        &self.position
    }

    /// True when the consumer has finished all records before `end`, the end of the closed shard.
    ///
    /// # Errors
    /// The shard does not respond.
    pub async fn has_finished(
        &self,
        shard: &ShardHandle,
        end: Offset,
    ) -> Result<bool, AppendError> {
        Ok(self.position(shard).await?.is_some_and(|position| end <= position))
    }

    /// True when the consumer has finished the record at `offset` and will not read it again.
    ///
    /// # Errors
    /// The shard does not respond.
    pub async fn has_passed(
        &self,
        shard: &ShardHandle,
        offset: Offset,
    ) -> Result<bool, AppendError> {
        Ok(self.position(shard).await?.is_some_and(|position| offset < position))
    }

    /// Finds the backlog from the stored position, so the consumer does not have to run.
    ///
    /// # Errors
    /// The shard does not respond.
    pub async fn backlog(&self, shard: &ShardHandle, start: Start) -> Result<Backlog, ReaderError> {
        let from = match self.position(shard).await? {
            Some(position) => position,
            None => self.first_offset(shard, start).await?,
        };
        let (wait, charged) = (Duration::ZERO, false);
        let request = ReadRequest { from, bytes_max: 1, records_max: 1, wait, charged };
        let reply = shard.read(request).await?;
        Ok(Backlog {
            records: reply.progress.commit_end.0.saturating_sub(reply.from().0),
            oldest: reply.records().next().map(|(_, arrival)| arrival),
        })
    }

    /// Deletes the consumer's checkpoints, also those from before a restore.
    ///
    /// # Errors
    /// See [`AppendError`]. The call can be repeated.
    pub async fn forget(&self, shard: &ShardHandle) -> Result<(), AppendError> {
        shard.forget_consumer(&self.position).await?;
        match &self.restored {
            Some(restored) => shard.forget_consumer(restored).await,
            None => Ok(()),
        }
    }

    async fn checkpoints(&self, shard: &ShardHandle) -> Result<Checkpoints, AppendError> {
        let version = shard.checkpoint(&self.version).await?;
        Ok(Checkpoints {
            position: self.own_position(shard).await?,
            window_end: shard.checkpoint(&self.window_end).await?,
            version: version.map(|version| version.0),
        })
    }
}

/// The checkpoints that a shard stores for a consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Checkpoints {
    position: Option<Offset>,
    /// The end of the window that was begun last.
    window_end: Option<Offset>,
    /// The version of the consumer's configuration that began this window.
    version: Option<u64>,
}

#[derive(Clone, Debug)]
pub struct ReaderOptions {
    pub names: ConsumerNames,
    /// The id of this process as a holder of leases. It is unique among all processes.
    pub holder: u64,
    pub start: Start,
    /// The number of the consumer's configuration. An unfinished window keeps the version that began it.
    pub version: u64,
}

/// Why a shard cannot be read, or can no longer be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReaderError {
    /// Another process holds the lease, or the consumer is a fork that has not been started.
    #[error("another process reads the shard")]
    Held,
    /// The read failed and returned no records.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A checkpoint could not be read or written.
    #[error(transparent)]
    Checkpoint(#[from] AppendError),
}

/// Reads one shard for a consumer, and stores the consumer's position in it. The reader holds a lease, so no
/// other process reads the shard for this consumer at the same time. Dropping the reader releases the lease.
///
/// Records are processed in windows. The end of a window is stored before any of its records are delivered, so
/// that exactly this window is repeated after a crash: [`extend_window`](Self::extend_window), deliver,
/// [`finish_window`](Self::finish_window).
#[derive(Debug)]
pub struct ShardReader {
    /// A clone can read while this reader stores a position.
    pub cursor: ShardCursor,
    handle: ShardHandle,
    names: ConsumerNames,
    version: u64,
    lease: HeldLease,
    stored: Checkpoints,
}

impl ShardReader {
    /// Starts at the consumer's position. Fails when another process holds the lease, or has held it within
    /// `vacant_for`.
    ///
    /// # Errors
    /// See [`ReaderError`]. The call can be repeated.
    pub async fn open(
        handle: ShardHandle,
        options: ReaderOptions,
        vacant_for: Duration,
    ) -> Result<ShardReader, ReaderError> {
        let ReaderOptions { names, holder, start, version } = options;
        let lease = Lease { consumer: names.position.clone(), holder };
        let lease = HeldLease::claim(handle.clone(), lease, vacant_for).await?;
        let lease = lease.ok_or(ReaderError::Held)?;
        let stored = names.checkpoints(&handle).await?;
        let next = match stored.position {
            Some(next) => next,
            None if names.parent.is_some() => return Err(ReaderError::Held),
            None => names.first_offset(&handle, start).await?,
        };
        let cursor = ShardCursor::new(handle.clone(), next);
        let reader = ShardReader { cursor, handle, names, version, lease, stored };
        reader.store_alias(start).await?;
        Ok(reader)
    }

    async fn store_alias(&self, start: Start) -> Result<(), ReaderError> {
        let Some(alias) = &self.names.alias else { return Ok(()) };
        let name = shard::alias_checkpoint(&self.names.position, alias);
        if self.handle.checkpoint(&name).await? == Some(Offset(start.millis())) {
            return Ok(());
        }
        match self.store(&name, Offset(start.millis())).await {
            // The delivery matters more.
            Err(ReaderError::Checkpoint(AppendError::TooManyConsumers)) => Ok(()),
            stored => stored,
        }
    }

    /// Starts or stops a [fork](ConsumerNames::fork) of this consumer. A fork that runs keeps its position. Call this
    /// before the first read.
    ///
    /// # Errors
    /// See [`ReaderError`]. The call can be repeated.
    pub async fn set_fork(&self, fork: &ConsumerNames, runs: bool) -> Result<(), ReaderError> {
        if fork.own_position(&self.handle).await?.is_some() == runs {
            return Ok(());
        }
        if !runs {
            return self.store(&fork.position, STOPPED).await;
        }
        // An unfinished window may have done the work of the fork too, so the fork repeats the same window.
        if let Some(end) = self.window_end() {
            self.store(&fork.version, Offset(self.window_version())).await?;
            self.store(&fork.window_end, end).await?;
        }
        let restored =
            fork.restored_position(&self.handle).await?.filter(|_| self.stored.position.is_none());
        self.store(&fork.position, restored.unwrap_or(self.cursor.next())).await
    }

    #[must_use]
    pub fn shard(&self) -> &ShardHandle {
        &self.handle
    }

    /// The end of a window that was begun, but not finished before the last restart. The window has to be
    /// repeated with the same end.
    #[must_use]
    pub fn window_end(&self) -> Option<Offset> {
        self.stored.window_end.filter(|end| self.cursor.next() < *end)
    }

    /// The version of the next window: the stored version if a window has to be repeated, otherwise the current
    /// version.
    #[must_use]
    pub fn window_version(&self) -> u64 {
        let stored = self.stored.version.filter(|_| self.window_end().is_some());
        stored.unwrap_or(self.version)
    }

    #[must_use]
    pub fn lease_state(&self) -> watch::Receiver<LeaseState> {
        self.lease.state()
    }

    /// Stores that the current window extends at least to `end`, and that `version` began it. Both are durable
    /// when this returns.
    ///
    /// # Errors
    /// See [`ReaderError`]. The values may be stored nevertheless.
    pub async fn extend_window(&mut self, end: Offset, version: u64) -> Result<(), ReaderError> {
        if self.stored.version != Some(version) {
            // The version is stored as an offset, because checkpoints are offsets.
            self.store(&self.names.version, Offset(version)).await?;
            self.stored.version = Some(version);
        }
        self.store(&self.names.window_end, end).await?;
        self.stored.window_end = Some(end);
        Ok(())
    }

    /// Stores that all records before `end` are finished. The position is durable when this returns.
    ///
    /// # Errors
    /// See [`ReaderError`]. The position may be stored nevertheless.
    pub async fn finish_window(&mut self, end: Offset) -> Result<(), ReaderError> {
        self.store(&self.names.position, end).await?;
        self.stored.position = Some(end);
        Ok(())
    }

    async fn store(&self, name: &str, offset: Offset) -> Result<(), ReaderError> {
        match self.handle.set_checkpoint(self.lease.lease(), name, offset).await {
            Err(AppendError::NotHeld) => {}
            stored => return Ok(stored?),
        }
        // Either the shard's process was restarted and does not remember the lease, or another process holds it.
        if self.handle.claim(self.lease.lease(), Duration::ZERO).await? == Claim::Held {
            return Err(ReaderError::Held);
        }
        if self.names.checkpoints(&self.handle).await? != self.stored {
            // Another process held the lease in the meantime, and has changed the position.
            return Err(ReaderError::Held);
        }
        Ok(self.handle.set_checkpoint(self.lease.lease(), name, offset).await?)
    }
}
