//! Reads the records of a stream in the order in which they arrived.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use catalog::{Catalog, Stream};
use futures_util::FutureExt;
use futures_util::future::{select_all, try_join_all};
use model::{HashKeyRange, Offset, SequenceNumber, ShardId, ShardState, StreamName, UnixMillis};
use shard::{AppendError, OwnedRecord, REBUILT_AT, ReadError, ReadRequest, ShardHandle, Shards};

use crate::progress::Position;

const STREAM_BYTES_MAX: usize = 32 << 20;
const READ_BYTES_MIN: usize = 64 << 10;
const READ_BYTES_MAX: usize = 1 << 20;
const COMPRESSED_BYTES_MAX: usize = 256 << 10;
/// Results are delivered after each read, and should not wait for long.
const READ_RECORDS_MAX: usize = 8_192;
/// Time waits for a shard whose clock is at most this much behind, so that its records keep their order among all others.
const CLOCK_LAG_MAX: Duration = Duration::from_secs(1);

pub(crate) struct InputReader {
    catalog: Arc<dyn Catalog>,
    handles: Shards,
    stream: StreamName,
    /// Earlier records are not read.
    from: UnixMillis,
    resume: Option<Resume>,
    /// The stream at the last read.
    known: Option<Arc<Stream>>,
    shards: BTreeMap<ShardId, InputShard>,
    /// Records that must be read again after the restart have expired, or may be lost.
    pub(crate) is_incomplete: bool,
    /// The number of records of removed shards that expired before they were read.
    expired: u64,
    /// For the records that were read and not yet processed, apart from the smallest read of each shard.
    bytes_max: usize,
}

/// Where an input continues after a restart.
#[derive(Clone, Debug)]
pub(crate) struct Resume {
    pub(crate) delivered: UnixMillis,
    /// `None` if the application had not read the input before.
    pub(crate) position: Option<Position>,
    /// The first records that are not in the restored state. Without a checkpoint, a time tells them.
    pub(crate) checkpoint: Option<Position>,
}

struct InputShard {
    handle: ShardHandle,
    created: UnixMillis,
    range: HashKeyRange,
    next: Offset,
    /// Records from this one on are new, and not before this time. Their own time is earlier if a clock was set back.
    first_new: (Offset, UnixMillis),
    /// The records of each time.
    waiting: VecDeque<(UnixMillis, Vec<OwnedRecord>)>,
    waiting_bytes: usize,
    /// All records before this time were read.
    bound: UnixMillis,
    /// The shard is closed, and was read to its end.
    is_finished: bool,
    /// Its next records may have a time before `bound`.
    is_clock_behind: bool,
    /// The number of records that expired before they were read.
    expired: u64,
}

/// The records that an input reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum InputSource {
    Stream(StreamName),
    /// Those that producers send to a delivery stream.
    DeliveryStream(StreamName),
}

/// Consecutive records of a shard whose rows have the same time.
pub(crate) struct RecordRun {
    pub(crate) shard: ShardId,
    shard_created: UnixMillis,
    pub(crate) shard_range: HashKeyRange,
    /// The time of the rows.
    pub(crate) time: UnixMillis,
    pub(crate) records: Vec<OwnedRecord>,
}

impl RecordRun {
    pub(crate) fn sequence_number(&self, record: &OwnedRecord) -> SequenceNumber {
        SequenceNumber::of_record(self.shard, self.shard_created, record.offset, record.timestamp)
    }
}

/// Why records cannot be read now. The call can be repeated.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SourceError {
    #[error("the stream {0} does not exist, or is being created")]
    NotReady(StreamName),
    #[error(transparent)]
    Shard(#[from] AppendError),
    #[error(transparent)]
    Read(#[from] ReadError),
}

impl InputReader {
    pub(crate) fn new(
        catalog: Arc<dyn Catalog>,
        handles: Shards,
        stream: StreamName,
        from: UnixMillis,
        resume: Option<Resume>,
        memory_bytes: usize,
    ) -> InputReader {
        let (known, shards) = (None, BTreeMap::new());
        InputReader {
            catalog,
            handles,
            stream,
            from,
            resume,
            known,
            shards,
            is_incomplete: false,
            expired: 0,
            // Several steps are on their way, as records and as rows.
            bytes_max: STREAM_BYTES_MAX.min(memory_bytes / 8),
        }
    }

    /// Reads further records of all shards. Returns the time before which all records were read, which is at most `now`.
    pub(crate) async fn read(&mut self, now: UnixMillis) -> Result<UnixMillis, SourceError> {
        let not_ready = || SourceError::NotReady(self.stream.clone());
        // A shard that is created later has no records before `now`.
        let stream = self.catalog.get(&self.stream).ok_or_else(not_ready)?;
        if self.known.replace(Arc::clone(&stream)).is_none_or(|known| known.uid != stream.uid) {
            self.shards.clear();
        }
        for (_, shard) in self.shards.iter_mut().filter(|(id, _)| stream.shards.get(**id).is_none())
        {
            // The rest has expired.
            if !shard.is_finished {
                self.expired += shard.handle.progress().commit_end.0.saturating_sub(shard.next.0);
            }
            (shard.is_finished, shard.bound) = (true, UnixMillis(u64::MAX));
        }
        self.shards
            .retain(|id, shard| stream.shards.get(*id).is_some() || !shard.waiting.is_empty());
        for shard in stream.shards.shards().iter().filter(|it| it.state != ShardState::Pending) {
            if !self.shards.contains_key(&shard.id) {
                let handle = self.handles.find(stream.uid, shard.id).ok_or_else(not_ready)?;
                let mut next = handle.offset_at(self.from).await?;
                let mut first_new = (Offset(0), UnixMillis(0));
                if let Some(Resume { delivered, position, checkpoint }) = &self.resume {
                    let oldest = handle.start_offset().await?;
                    let rebuilt_at =
                        handle.checkpoint(REBUILT_AT).await?.map(|it| UnixMillis(it.0));
                    self.is_incomplete |= rebuilt_at.is_some_and(|at| *delivered <= at);
                    // A position may be beyond the records that a restore or a repair has brought back.
                    let end = match rebuilt_at.is_some() || stream.origin_of(shard.id).is_some() {
                        true => handle.end_offset().await?,
                        false => Offset(u64::MAX),
                    };
                    let known = position.as_ref().filter(|known| stream.continues(known.stream));
                    let first = match known.map(|known| known.shards.get(&shard.id.0)) {
                        // The stream is new for the application.
                        None => handle.offset_at(self.from.max(*delivered)).await?,
                        // The shard was created later.
                        Some(None) => oldest,
                        Some(Some(offset)) => {
                            self.is_incomplete |= end < Offset(*offset);
                            Offset(*offset).min(end)
                        }
                    };
                    first_new = (first, *delivered);
                    next = next.min(first);
                    let retention = Duration::from_hours(stream.settings.retention_hours.into());
                    let is_old = self.from.saturating_add(retention) < now;
                    match checkpoint.as_ref().filter(|known| stream.continues(known.stream)) {
                        Some(known) => {
                            next = Offset(known.shards.get(&shard.id.0).copied().unwrap_or(0))
                                .min(end);
                            self.is_incomplete |= next < oldest.min(first);
                        }
                        None => {
                            self.is_incomplete |= is_old && Offset(0) < oldest && next <= oldest
                        }
                    }
                }
                let reader = InputShard {
                    handle,
                    created: shard.created,
                    range: shard.range,
                    next,
                    first_new,
                    waiting: VecDeque::new(),
                    waiting_bytes: 0,
                    bound: UnixMillis(0),
                    is_finished: false,
                    is_clock_behind: false,
                    expired: 0,
                };
                self.shards.insert(shard.id, reader);
            }
        }
        let share = self.bytes_max / self.shards.len().max(1);
        let bytes_max = share.clamp(READ_BYTES_MIN, READ_BYTES_MAX);
        let reads = self.shards.values_mut().map(|shard| shard.read(now, bytes_max));
        let bounds = try_join_all(reads).await?;
        bounds.into_iter().min().map(|bound| bound.min(now)).ok_or_else(not_ready)
    }

    /// The bound of a step with few compressed records. `None` if all waiting records fit.
    pub(crate) fn bound_of_compressed(&self) -> Option<UnixMillis> {
        let share = COMPRESSED_BYTES_MAX / self.shards.len().max(1);
        let bound = |shard: &InputShard| {
            let mut bytes = 0;
            shard.waiting.iter().find_map(|(time, records)| {
                let binary = records.iter().filter(|it| str::from_utf8(&it.data).is_err());
                bytes += binary.map(|record| record.data.len()).sum::<usize>();
                (share <= bytes).then_some(UnixMillis(time.0 + 1))
            })
        };
        self.shards.values().filter_map(bound).min()
    }

    /// Removes the records before `bound`, and returns them in the order of their arrival.
    pub(crate) fn take_before(&mut self, bound: UnixMillis) -> Vec<RecordRun> {
        let mut taken = Vec::new();
        for (id, shard) in &mut self.shards {
            while let Some((time, records)) = shard.waiting.pop_front_if(|it| it.0 < bound) {
                shard.waiting_bytes -= records.iter().map(size_in_memory).sum::<usize>();
                let (shard_created, shard_range) = (shard.created, shard.range);
                taken.push(RecordRun { shard: *id, shard_created, shard_range, time, records });
            }
        }
        // The sort is stable: the order of the shards decides between records of the same time.
        taken.sort_by_key(|run| run.time);
        taken
    }

    /// The first record of each shard that was not taken.
    pub(crate) fn position(&self) -> Option<Position> {
        let next = |shard: &InputShard| {
            shard.waiting.front().map_or(shard.next.0, |(_, records)| records[0].offset.0)
        };
        let shards = self.shards.iter().map(|(id, shard)| (id.0, next(shard)));
        Some(Position { stream: self.known.as_ref()?.uid.0, shards: shards.collect() })
    }

    /// The time of the earliest record that was read and not taken.
    pub(crate) fn earliest(&self) -> Option<UnixMillis> {
        self.shards.values().filter_map(|shard| shard.waiting.front().map(|(time, _)| *time)).min()
    }

    /// True if a shard's next records may have a time before the last bound. A replay would put them in another order.
    pub(crate) fn has_clock_behind(&self) -> bool {
        self.shards.values().any(|shard| shard.is_clock_behind && !shard.is_finished)
    }

    /// Returns the number of records that expired before they were read, and resets it.
    pub(crate) fn take_expired(&mut self) -> u64 {
        let shards = self.shards.values_mut().map(|shard| std::mem::take(&mut shard.expired));
        shards.sum::<u64>() + std::mem::take(&mut self.expired)
    }

    /// Waits until a shard has a new record, or the stream has changed.
    pub(crate) async fn wait(&self) {
        let mut changes = self.catalog.changes();
        let is_known = |it: Arc<Stream>| self.known.iter().any(|known| Arc::ptr_eq(known, &it));
        let changed = async {
            while self.catalog.get(&self.stream).is_some_and(is_known) {
                if changes.changed().await.is_err() {
                    std::future::pending().await
                }
            }
        };
        let open =
            self.shards.values().filter(|shard| !shard.is_finished && shard.waiting.is_empty());
        let records = open.map(|it| it.handle.wait_beyond(it.next, Duration::MAX).boxed());
        select_all(records.chain([changed.boxed()])).await;
    }
}

fn size_in_memory(record: &OwnedRecord) -> usize {
    size_of::<OwnedRecord>() + record.data.len()
}

impl InputShard {
    /// Reads until there is a record before the returned time, or until all records before `now` were read.
    async fn read(&mut self, now: UnixMillis, bytes_max: usize) -> Result<UnixMillis, SourceError> {
        // A shard with few waiting records would make the next step small, and the engine would then wait for the one after.
        let mut is_low = self.waiting_bytes < bytes_max / 2;
        while !self.is_finished
            && (std::mem::take(&mut is_low)
                || self.waiting.front().is_none_or(|it| self.bound <= it.0))
        {
            let time = self.handle.time_after_writes().await?;
            let time = time.filter(|time| now.since(*time) <= CLOCK_LAG_MAX);
            self.is_clock_behind = time.is_none();
            let now = time.map_or(now, |time| time.min(now));
            let progress = self.handle.progress();
            let request = ReadRequest {
                from: self.next,
                bytes_max,
                records_max: READ_RECORDS_MAX,
                wait: Duration::ZERO,
                charged: false,
            };
            let reply = self.handle.read(request).await?;
            // Records that are only read again were processed before.
            let unread = self.next.max(self.first_new.0);
            self.expired += reply.from().0.saturating_sub(unread.0);
            self.next = self.next.max(reply.from());
            for record in reply.owned_records() {
                self.next = Offset(record.offset.0 + 1);
                let (first_new, earliest) = self.first_new;
                let is_new = first_new <= record.offset;
                let time = if is_new { record.timestamp.max(earliest) } else { record.timestamp };
                // Further records can have the same time.
                self.bound = time;
                self.waiting_bytes += size_in_memory(&record);
                match self.waiting.back_mut().filter(|(last, _)| *last == time) {
                    Some((_, records)) => records.push(record),
                    None => self.waiting.push_back((time, vec![record])),
                }
            }
            if progress.commit_end <= self.next {
                self.is_finished = progress.machine.closed_at().is_some();
                self.bound = if self.is_finished { UnixMillis(u64::MAX) } else { now };
                break;
            }
        }
        Ok(self.bound)
    }
}
