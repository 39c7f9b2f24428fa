//! The handle through which any thread uses a shard.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use model::{
    LogSizes, NumberRange, Offset, ProducerId, Receipt, RecordNumber, RequestPart, Serial,
    TierStatus, UnixMillis,
};
use shard_log::{Batch, LogId, LogSnapshot, Record, RecordBuffer};
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot, watch};
use wire::{Deduplication, Leader};

use crate::error::{AppendError, CloseError, ReadError, Unavailable};
use crate::leases::{Claim, Lease};
use crate::machine::{Command, SOURCE_LEASE, StateMachine};
use crate::options::ShardOptions;

mod pending_append;

pub use pending_append::PendingAppend;
pub(crate) use pending_append::RemoteAppend;

/// The progress of a shard. Every handle receives its changes. For a shard on another node, this begins when the
/// progress is read for the first time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The offset after the last committed record.
    pub commit_end: Offset,
    /// The arrival time of the last committed record, or zero when there is none.
    pub tip_timestamp: UnixMillis,
    pub machine: StateMachine,
    /// The reason why the shard refuses writes, if it does.
    pub unavailable: Option<Unavailable>,
    /// The number of the data key that new records need, if it is not available.
    pub missing_key: Option<u32>,
    /// True while the shard takes only commands, to keep the reserve of a disk. Other processes get `DiskFull` in `unavailable`.
    pub lacks_space: bool,
    /// The id of the log, which all replicas share. Only the shard's own process knows it.
    pub log: Option<LogId>,
    /// The leader of a replicated shard, if one is known.
    pub leader: Option<Leader>,
    /// True once this replica has been a voter with all committed entries. Only its own process knows this, and has to poll.
    pub has_caught_up: bool,
    /// Why a replica that follows a leader is no full copy. Other processes get it as the reason in `unavailable`.
    pub follower_fault: Option<&'static str>,
    /// Only the replica's own process knows this, and has to poll.
    pub replica: wire::ReplicaState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appended {
    /// The offset of the first record. The others follow without gaps.
    pub first: Offset,
    /// The arrival time of all records.
    pub timestamp: UnixMillis,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadRequest {
    /// The first record to read. If this record has expired, the read starts at the oldest record.
    pub from: Offset,
    /// The maximum payload of the returned records. The first record is returned even if it is larger.
    pub bytes_max: usize,
    pub records_max: usize,
    /// The time to wait for a record when there is none at `from`.
    pub wait: Duration,
    /// True when the read counts towards the shard's shared read throughput.
    pub charged: bool,
}

/// Committed records, in order and without gaps.
#[derive(Debug)]
pub struct ReadReply {
    pub(crate) batches: Vec<Batch>,
    pub(crate) from: Offset,
    pub(crate) end: Offset,
    pub(crate) bytes_max: usize,
    pub(crate) records_max: usize,
    pub progress: Progress,
    /// Part of the memory budget for cold reads, released when the reply is dropped.
    pub(crate) _reservation: Option<OwnedSemaphorePermit>,
}

/// A record that shares the memory of its batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnedRecord {
    pub offset: Offset,
    /// The partition key in UTF-8, or empty when the record has none.
    pub partition_key: Bytes,
    pub data: Bytes,
    /// The arrival time.
    pub timestamp: UnixMillis,
}

impl ReadReply {
    /// Returns the offset at which the read started. It is after the requested offset if records have expired, or were lost.
    #[must_use]
    pub fn from(&self) -> Offset {
        self.from
    }

    /// Returns the records with their arrival times. They are within the limits of the request, but there is at
    /// least one if any record exists.
    pub fn records(&self) -> impl Iterator<Item = (Record<'_>, UnixMillis)> {
        self.records_of_batches().map(|(batch, record)| (record, batch.header().timestamp))
    }

    /// Returns the same records for callers that store them. Each record retains the memory of its whole batch.
    pub fn owned_records(&self) -> impl Iterator<Item = OwnedRecord> {
        self.records_of_batches().map(|(batch, record)| OwnedRecord {
            offset: record.offset,
            partition_key: batch.slice(record.partition_key.as_bytes()),
            data: batch.slice(record.data),
            timestamp: batch.header().timestamp,
        })
    }

    /// Drops the records outside a range, which must be within the reply's records.
    pub fn keep(&mut self, offsets: Range<Offset>) {
        (self.from, self.end) = (offsets.start, offsets.end);
        if offsets.is_empty() {
            self.batches.clear();
        }
    }

    fn records_of_batches(&self) -> impl Iterator<Item = (&Batch, Record<'_>)> {
        let records = self
            .batches
            .iter()
            .flat_map(|batch| batch.records_from(self.from).map(move |record| (batch, record)));
        let mut bytes_left = self.bytes_max;
        records
            .take_while(|(_, record)| record.offset < self.end)
            .enumerate()
            .take_while(move |(at, (_, record))| {
                let bytes = record.partition_key.len() + record.data.len();
                let fits = *at == 0 || bytes <= bytes_left;
                bytes_left = bytes_left.saturating_sub(bytes);
                fits
            })
            .map(|(_, record)| record)
            .take(self.records_max.max(1))
    }
}

/// A running shard. Dropping the handle does not stop it.
#[derive(Clone, Debug)]
pub struct ShardHandle(pub(crate) Arc<Channels>);

/// Handles share them, because cloning a channel writes to memory that the log thread uses.
#[derive(Debug)]
pub(crate) struct Channels {
    pub(crate) writes: mpsc::Sender<Write>,
    pub(crate) reads: mpsc::Sender<Read>,
    pub(crate) progress: watch::Receiver<Progress>,
    pub(crate) remote: Option<Arc<dyn RemoteShard>>,
}

/// What the handle of a shard on another node does without its mailboxes.
pub(crate) trait RemoteShard: fmt::Debug + Send + Sync {
    fn begin_append(
        self: Arc<Self>,
        records: RecordBuffer,
        wanted: Deduplication,
    ) -> Box<dyn RemoteAppend>;

    /// Called when the progress is read.
    fn request_progress(&self);
}

pub(crate) type TimeReply = oneshot::Sender<Result<Option<UnixMillis>, AppendError>>;

/// A message to a shard's actor.
#[derive(Debug)]
pub(crate) enum Write {
    /// Without records, it only asks for receipts and high-water marks.
    Append {
        records: RecordBuffer,
        deduplication: Option<Deduplication>,
        reply: oneshot::Sender<Result<Appended, AppendError>>,
    },
    /// A command for the state machine. A checkpoint needs the consumer's lease.
    Command {
        command: Command,
        lease: Option<Lease>,
        reply: oneshot::Sender<Result<Committed, AppendError>>,
    },
    Claim {
        lease: Lease,
        vacant_for: Duration,
        reply: oneshot::Sender<Result<Claim, AppendError>>,
    },
    Release {
        lease: Lease,
    },
    SourcePosition(oneshot::Sender<Result<String, AppendError>>),
    Time(TimeReply),
    Checkpoint {
        name: String,
        reply: oneshot::Sender<Result<Option<Offset>, AppendError>>,
    },
    Configure(ShardOptions),
    TailBytesMax(usize),
    /// Asks for the log as it was when the last snapshot began. Only an open log without replicas replies.
    Snapshot(oneshot::Sender<LogSnapshot>),
    Stop {
        reply: oneshot::Sender<()>,
    },
}

/// A message to a shard's reader.
#[derive(Debug)]
pub(crate) enum Read {
    Records { request: ReadRequest, reply: oneshot::Sender<Result<ReadReply, ReadError>> },
    OffsetAt { timestamp: UnixMillis, reply: oneshot::Sender<Result<Offset, ReadError>> },
    Sizes { reply: oneshot::Sender<Result<LogSizes, ReadError>> },
    Prefetch { from: Offset, reply: oneshot::Sender<Result<(), ReadError>> },
    TailBytes { from: Offset, reply: oneshot::Sender<Result<Option<usize>, ReadError>> },
    TierStatus { reply: oneshot::Sender<Result<TierStatus, ReadError>> },
    Start { reply: oneshot::Sender<Result<Offset, ReadError>> },
    Flush { reply: oneshot::Sender<Result<(), ReadError>> },
}

/// The state of a shard after a committed command.
#[derive(Clone, Debug)]
pub(crate) struct Committed {
    pub(crate) end: Offset,
    pub(crate) machine: StateMachine,
}

fn first_send(part: Option<RequestPart>, numbers: Vec<NumberRange>) -> Option<Deduplication> {
    (part.is_some() || !numbers.is_empty()).then(|| Deduplication {
        part,
        numbers,
        ..Deduplication::default()
    })
}

impl ShardHandle {
    /// Returns a handle that refuses all requests with `Stopped`.
    #[must_use]
    pub fn stopped() -> ShardHandle {
        let progress = Progress { unavailable: Some(Unavailable::Stopped), ..Progress::default() };
        ShardHandle(Arc::new(Channels {
            writes: mpsc::channel(1).0,
            reads: mpsc::channel(1).0,
            progress: watch::channel(progress).1,
            remote: None,
        }))
    }

    /// Appends records atomically. All of them are durable when this returns `Ok`.
    ///
    /// # Errors
    /// See [`AppendError`].
    ///
    /// # Cancel safety
    /// After dropping the future it is unknown whether the records are appended.
    ///
    /// # Panics
    /// When there are no records.
    pub async fn append(&self, records: RecordBuffer) -> Result<Appended, AppendError> {
        self.begin_append(records, None, Vec::new()).result().await
    }

    /// Begins an [`append`](Self::append) that fails with `Duplicate` if the shard has a receipt for any record of `part`,
    /// and with `Replayed` if a high-water mark covers any of the `numbers`.
    ///
    /// # Panics
    /// When there are no records.
    pub fn begin_append(
        &self,
        records: RecordBuffer,
        part: Option<RequestPart>,
        numbers: Vec<NumberRange>,
    ) -> PendingAppend {
        assert!(0 < records.record_count(), "an append has at least one record");
        self.send_append(records, first_send(part, numbers))
    }

    /// Returns the receipts for the records of `part`. If the shard `is_closed`, there will be no further ones.
    ///
    /// # Errors
    /// The shard does not answer, or does not know yet that it is closed.
    pub async fn receipts(
        &self,
        part: RequestPart,
        is_closed: bool,
    ) -> Result<Vec<Receipt>, AppendError> {
        let lookup =
            Deduplication { part: Some(part), may_be_open: !is_closed, ..Deduplication::default() };
        match self.send_append(RecordBuffer::default(), Some(lookup)).result().await {
            Ok(_) | Err(AppendError::Closed) => Ok(Vec::new()),
            Err(AppendError::Duplicate(receipts)) => Ok(receipts),
            Err(error) => Err(error),
        }
    }

    /// Returns the high-water marks that a closed shard has for at most [`model::PRODUCERS_MAX`] producers.
    ///
    /// # Errors
    /// The shard does not answer, or is not closed.
    pub async fn final_marks(
        &self,
        producers: &[ProducerId],
    ) -> Result<Vec<RecordNumber>, AppendError> {
        let serial = Serial::default();
        let all =
            |&producer| NumberRange { first: RecordNumber { producer, serial }, last: serial };
        match self
            .send_append(
                RecordBuffer::default(),
                first_send(None, producers.iter().map(all).collect()),
            )
            .result()
            .await
        {
            Ok(_) | Err(AppendError::Closed) => Ok(Vec::new()),
            Err(AppendError::Replayed(marks)) => Ok(marks),
            Err(error) => Err(error),
        }
    }

    /// Waits for the writes that the shard has received, and returns a time of its clock. Later records have no earlier
    /// time, unless that clock is set back. `None` from a pod with an earlier version.
    ///
    /// # Errors
    /// `Unavailable`, when the shard does not respond.
    pub async fn time_after_writes(&self) -> Result<Option<UnixMillis>, AppendError> {
        self.ask_write(Write::Time).await
    }

    pub(crate) fn send_append(
        &self,
        records: RecordBuffer,
        deduplication: Option<Deduplication>,
    ) -> PendingAppend {
        PendingAppend::begin(&self.0, records, deduplication)
    }

    /// Closes the shard permanently. Returns the offset after its last record, and the time of closing. Repeated
    /// calls return the same values.
    ///
    /// # Errors
    /// See [`CloseError`]. The call can be repeated when the shard is available again.
    ///
    /// # Cancel safety
    /// After dropping the future it is unknown whether the shard is closed.
    pub async fn close(&self, now: UnixMillis) -> Result<(Offset, UnixMillis), CloseError> {
        match self.command(Command::Close { at: now.0 }, None).await {
            Ok(Committed { end, machine }) => Ok((end, machine.closed_at().unwrap_or(now))),
            Err(AppendError::Unavailable(unavailable)) => Err(unavailable),
            Err(AppendError::Unknown(why)) => Err(Unavailable::Failed(why)),
            Err(other) => unreachable!("closing is never refused with {other}"),
        }
    }

    /// Claims or renews the lease that allows a process to set a consumer's checkpoints. The lease of another
    /// process is granted only after it has been vacant for `vacant_for`.
    ///
    /// # Errors
    /// `Unavailable`, when the shard does not respond.
    ///
    /// # Cancel safety
    /// After dropping the future it is unknown which process holds the lease.
    pub async fn claim(&self, lease: &Lease, vacant_for: Duration) -> Result<Claim, AppendError> {
        let lease = lease.clone();
        self.ask_write(|reply| Write::Claim { lease, vacant_for, reply }).await
    }

    /// Releases a lease, so that other processes do not have to wait until it expires. This never blocks: if the
    /// shard cannot be reached now, the lease expires.
    pub fn release(&self, lease: &Lease) {
        let _ = self.0.writes.try_send(Write::Release { lease: lease.clone() });
    }

    /// Reads a checkpoint.
    ///
    /// # Errors
    /// `Unavailable`, when the shard does not respond.
    pub async fn checkpoint(&self, name: &str) -> Result<Option<Offset>, AppendError> {
        let name = name.to_owned();
        self.ask_write(|reply| Write::Checkpoint { name, reply }).await
    }

    /// Stores a checkpoint durably: the consumer has processed all records before `next`. The name is `CONSUMER`
    /// or `CONSUMER/...`.
    ///
    /// # Errors
    /// See [`AppendError`]. A closed shard accepts checkpoints too.
    ///
    /// # Cancel safety
    /// After dropping the future it is unknown whether the checkpoint is stored.
    pub async fn set_checkpoint(
        &self,
        lease: &Lease,
        name: &str,
        next: Offset,
    ) -> Result<(), AppendError> {
        let command = Command::Checkpoint { consumer: name.to_owned(), next: next.0 };
        self.command(command, Some(lease.clone())).await.map(drop)
    }

    /// Reads the position in the source from which a mirror copies records. Empty if none is stored.
    ///
    /// # Errors
    /// `Unavailable`, when the shard does not respond.
    pub async fn source_position(&self) -> Result<String, AppendError> {
        self.ask_write(Write::SourcePosition).await
    }

    /// Stores this position durably, for the holder of [`SOURCE_LEASE`].
    ///
    /// # Errors
    /// As [`set_checkpoint`](Self::set_checkpoint). `TooManyConsumers` if the position does not fit beside the checkpoints.
    pub async fn set_source_position(
        &self,
        holder: u64,
        position: String,
    ) -> Result<(), AppendError> {
        if wire::SOURCE_POSITION_BYTES_MAX < position.len() {
            return Err(AppendError::TooManyConsumers);
        }
        let lease = Lease { consumer: SOURCE_LEASE.to_owned(), holder };
        self.command(Command::SourcePosition(position), Some(lease)).await.map(drop)
    }

    /// Deletes a consumer's checkpoints: `CONSUMER` and `CONSUMER/...`.
    ///
    /// # Errors
    /// See [`AppendError`].
    ///
    /// # Cancel safety
    /// After dropping the future it is unknown whether they are deleted.
    pub async fn forget_consumer(&self, consumer: &str) -> Result<(), AppendError> {
        self.command(Command::Forget { consumer: consumer.to_owned() }, None).await.map(drop)
    }

    /// Changes the settings. They apply to all later messages.
    ///
    /// # Errors
    /// `Stopped`, when the shard has been stopped.
    pub async fn configure(&self, options: ShardOptions) -> Result<(), Unavailable> {
        self.0.writes.send(Write::Configure(options)).await.map_err(|_| Unavailable::Stopped)
    }

    /// Reads committed records. The reply is empty when there are none at `from` after `request.wait`.
    ///
    /// # Errors
    /// See [`ReadError`].
    ///
    /// # Cancel safety
    /// Dropping the future changes nothing, but the read may count towards the throughput.
    pub async fn read(&self, request: ReadRequest) -> Result<ReadReply, ReadError> {
        if !request.wait.is_zero() {
            self.wait_beyond(request.from, request.wait).await;
        }
        let reply = self.ask_read(|reply| Read::Records { request, reply }).await;
        let has_bucket = match &reply {
            Ok(reply) => reply.progress.machine.manifest().is_some(),
            Err(error) => matches!(error, ReadError::Unavailable(Unavailable::Bucket(_))),
        };
        if has_bucket {
            // From now on, `prefetch` needs the progress.
            self.follow();
        }
        reply
    }

    /// Downloads the first records of a read at `from`, if they are only in a bucket. Call this before you reserve memory for
    /// the read, so that readers of newer records never wait for the bucket.
    ///
    /// # Errors
    /// See [`ReadError`].
    pub async fn prefetch(&self, from: Offset) -> Result<(), ReadError> {
        if self.0.progress.borrow().machine.uploaded_end() <= from {
            return Ok(());
        }
        self.ask_read(|reply| Read::Prefetch { from, reply }).await
    }

    /// Returns the offset of the first committed record that arrived at or after `timestamp`. Without such a
    /// record, returns the offset of the next record.
    ///
    /// # Errors
    /// See [`ReadError`].
    pub async fn offset_at(&self, timestamp: UnixMillis) -> Result<Offset, ReadError> {
        self.ask_read(|reply| Read::OffsetAt { timestamp, reply }).await
    }

    /// Returns the offset of the oldest record that can be read.
    ///
    /// # Errors
    /// See [`ReadError`].
    pub async fn start_offset(&self) -> Result<Offset, ReadError> {
        self.ask_read(|reply| Read::Start { reply }).await
    }

    /// Asks the shard for the offset of its next record. The [progress](Self::progress) of a shard on another node can be
    /// far behind when it is first read.
    ///
    /// # Errors
    /// See [`ReadError`].
    pub async fn end_offset(&self) -> Result<Offset, ReadError> {
        self.offset_at(UnixMillis(u64::MAX)).await
    }

    /// Returns the sizes of the log. Those of a replicated shard are its leader's.
    ///
    /// # Errors
    /// `Unavailable`, also if the shard's pod runs a version without this call.
    pub async fn sizes(&self) -> Result<LogSizes, ReadError> {
        self.ask_read(|reply| Read::Sizes { reply }).await
    }

    /// Returns the state of tiered storage.
    ///
    /// # Errors
    /// As [`sizes`](Self::sizes).
    pub async fn tier_status(&self) -> Result<TierStatus, ReadError> {
        self.ask_read(|reply| Read::TierStatus { reply }).await
    }

    /// Uploads the committed records and the root now, if the shard uploads at all. Only its own process can ask for this.
    ///
    /// # Errors
    /// The bucket has failed, or the shard is unavailable or does not lead. The call can be repeated.
    pub async fn flush(&self) -> Result<(), ReadError> {
        self.ask_read(|reply| Read::Flush { reply }).await
    }

    /// Returns the current progress. For a shard on another node, this is the progress that was received last.
    #[must_use]
    pub fn progress(&self) -> Progress {
        self.follow().borrow().clone()
    }

    /// True if the log is closed, and a repair or its bucket has rebuilt it at some time.
    #[must_use]
    pub fn is_rebuilt_and_closed(&self) -> bool {
        let machine = &self.follow().borrow().machine;
        machine.closed_at().is_some() && machine.checkpoint(crate::root::REBUILT_AT).is_some()
    }

    /// Subscribes to the progress.
    pub(crate) fn follow(&self) -> &watch::Receiver<Progress> {
        if let Some(remote) = &self.0.remote {
            remote.request_progress();
        }
        &self.0.progress
    }

    /// Waits until there is a committed record at `offset`, or until the shard is closed, but at most for
    /// `timeout`.
    pub async fn wait_beyond(&self, offset: Offset, timeout: Duration) {
        let mut progress = self.follow().clone();
        let arrived =
            progress.wait_for(|now| offset < now.commit_end || now.machine.closed_at().is_some());
        // The following read distinguishes a new record, a closed shard and a timeout.
        let _ = tokio::time::timeout(timeout, arrived).await;
    }

    async fn command(
        &self,
        command: Command,
        lease: Option<Lease>,
    ) -> Result<Committed, AppendError> {
        self.ask_write(|reply| Write::Command { command, lease, reply }).await
    }

    async fn ask_write<T>(
        &self,
        message: impl FnOnce(oneshot::Sender<Result<T, AppendError>>) -> Write,
    ) -> Result<T, AppendError> {
        let (reply, answer) = oneshot::channel();
        let stopped = AppendError::Unavailable(Unavailable::Stopped);
        if self.0.writes.send(message(reply)).await.is_err() {
            return Err(stopped);
        }
        answer.await.unwrap_or(Err(stopped))
    }

    pub(crate) async fn ask_read<T>(
        &self,
        message: impl FnOnce(oneshot::Sender<Result<T, ReadError>>) -> Read,
    ) -> Result<T, ReadError> {
        let (reply, answer) = oneshot::channel();
        let stopped = ReadError::Unavailable(Unavailable::Stopped);
        if self.0.reads.send(message(reply)).await.is_err() {
            return Err(stopped);
        }
        answer.await.unwrap_or(Err(stopped))
    }
}
