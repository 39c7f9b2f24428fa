//! Reads the newest records of a shard once for all its subscribers.
//!
//! ```text
//!  shard ── read once ──► Feed ── broadcast ──► subscriber, subscriber, ...
//!                          └── encoded once per encoding, by the first subscriber that needs it
//! ```
//!
//! A subscriber that lags reads the shard itself until it has caught up. A subscriber that falls behind the feed, or whose
//! client stalls, does the same again, so slow subscribers do not delay others.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use admission::{Claim, Client};
use aws_protocol::Encoding;
use aws_service::ReplyMemory;
use bytes::Bytes;
use model::{Offset, UnixMillis};
use shard::{ReadError, ReadReply, ReadRequest, ShardHandle, ShardKey, Unavailable};
use tokio::sync::broadcast;

/// The size limit of a batch, as on AWS, where events have at most about 1 MB.
const BATCH_BYTES_MAX: usize = 1 << 20;
/// The largest number of records in a batch.
pub(crate) const BATCH_RECORDS_MAX: usize = 10_000;
/// The number of batches that a subscriber can lag before it must read the shard itself.
const BATCHES_BUFFERED: usize = 4;
/// The time between a failed read and the next one.
const ERROR_PAUSE: Duration = Duration::from_secs(1);
/// The interval at which a feed without new records checks that it still has subscribers.
const IDLE_CHECK: Duration = Duration::from_secs(30);

/// The largest ratio between the memory of a batch and its payload. The payload is in memory as read and as base64 in
/// an event, with metadata for each record.
const MEMORY_PER_PAYLOAD: usize = 3;

/// A batch of records for subscribers.
pub(crate) struct RecordBatch {
    pub(crate) read: ReadReply,
    /// The offset after the last record.
    pub(crate) end: Offset,
    /// The arrival time of the last record.
    pub(crate) last: UnixMillis,
    /// The events with all records of the batch.
    json: OnceLock<Bytes>,
    cbor: OnceLock<Bytes>,
    pub(crate) memory: Claim,
}

impl RecordBatch {
    /// Reads the records from offset `from` on, up to a number and a size. Without any, it returns the offset of the next
    /// record as `Ok(Err(_))`, which is after `from` when records have expired.
    pub(crate) async fn read(
        handle: &ShardHandle,
        from: Offset,
        (records_max, bytes_max): (usize, usize),
        record_bytes_max: usize,
        ReplyMemory { budgets, client }: &ReplyMemory,
    ) -> Result<Result<RecordBatch, Offset>, ReadError> {
        handle.prefetch(from).await?;
        // Large records are rare, so the copies of one are counted only once it has been read.
        let most = (BATCH_BYTES_MAX.max(record_bytes_max / MEMORY_PER_PAYLOAD), MEMORY_PER_PAYLOAD);
        let (mut memory, reserved) =
            handle.reserve_read(from, most, &budgets.reading, client).await?;
        let request = ReadRequest {
            from,
            bytes_max: bytes_max.min(reserved).min(BATCH_BYTES_MAX),
            records_max,
            wait: Duration::ZERO,
            charged: false,
        };
        let read = handle.read(request).await?;
        let mut payload = 0;
        let mut last = None;
        for (record, timestamp) in read.records() {
            // An event also has a sequence number, a timestamp and member names for each record.
            payload += record.partition_key.len() + record.data.len() + 256;
            last = Some((record.offset, timestamp));
        }
        let Some((offset, timestamp)) = last else {
            return Ok(Err(read.from().max(from)));
        };
        memory.settle(payload * MEMORY_PER_PAYLOAD);
        Ok(Ok(RecordBatch {
            end: offset.advance(1),
            last: timestamp,
            read,
            json: OnceLock::new(),
            cbor: OnceLock::new(),
            memory,
        }))
    }

    /// The event in this encoding. The first call creates it with `encode`.
    pub(crate) fn event(&self, encoding: Encoding, encode: impl FnOnce() -> Bytes) -> Bytes {
        let cell = match encoding {
            Encoding::Cbor => &self.cbor,
            _ => &self.json,
        };
        cell.get_or_init(encode).clone()
    }
}

/// The feeds of all shards with subscribers. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Feeds {
    by_shard: Arc<Mutex<HashMap<ShardKey, broadcast::Sender<Arc<RecordBatch>>>>>,
}

impl Feeds {
    fn lock(&self) -> MutexGuard<'_, HashMap<ShardKey, broadcast::Sender<Arc<RecordBatch>>>> {
        self.by_shard.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Subscribes to the feed of a shard, and starts it at `next` if it does not run. The receiver gets every record
    /// that is committed from now on, or can detect a gap by the offsets.
    pub(crate) fn join(
        &self,
        key: ShardKey,
        handle: &ShardHandle,
        next: Offset,
        record_bytes_max: usize,
        memory: &ReplyMemory,
    ) -> broadcast::Receiver<Arc<RecordBatch>> {
        let mut by_shard = self.lock();
        if let Some(sender) = by_shard.get(&key) {
            return sender.subscribe();
        }
        let (sender, receiver) = broadcast::channel(BATCHES_BUFFERED);
        by_shard.insert(key, sender.clone());
        let feed = SharedReader {
            feeds: self.clone(),
            key,
            handle: handle.clone(),
            sender,
            next: handle.progress().commit_end.max(next),
            record_bytes_max,
            memory: ReplyMemory {
                client: Client::internal("the feed of a shard"),
                ..memory.clone()
            },
        };
        tokio::spawn(feed.run());
        receiver
    }
}

struct SharedReader {
    feeds: Feeds,
    key: ShardKey,
    handle: ShardHandle,
    sender: broadcast::Sender<Arc<RecordBatch>>,
    next: Offset,
    record_bytes_max: usize,
    memory: ReplyMemory,
}

impl SharedReader {
    async fn run(mut self) {
        loop {
            self.handle.wait_beyond(self.next, IDLE_CHECK).await;
            if self.remove_if_unused() {
                return;
            }
            // Without new records, no memory is reserved.
            if self.handle.progress().commit_end <= self.next {
                // Subscribers detect the end of a shard themselves.
                if self.is_over() {
                    break;
                }
                continue;
            }
            let (limits, max) = ((BATCH_RECORDS_MAX, BATCH_BYTES_MAX), self.record_bytes_max);
            match RecordBatch::read(&self.handle, self.next, limits, max, &self.memory).await {
                Ok(Ok(batch)) => {
                    self.next = batch.end;
                    // Without subscribers, the next iteration ends the feed.
                    let _ = self.sender.send(Arc::new(batch));
                }
                Ok(Err(next)) => self.next = next,
                Err(ReadError::Unavailable(Unavailable::Stopped)) => break,
                // The usual cause is a disk error. Subscribers wait until a later read succeeds.
                Err(_) => tokio::time::sleep(ERROR_PAUSE).await,
            }
        }
        self.feeds.lock().remove(&self.key);
    }

    fn is_over(&self) -> bool {
        let progress = self.handle.progress();
        let is_stopped = progress.unavailable == Some(Unavailable::Stopped);
        is_stopped || progress.machine.closed_at().is_some()
    }

    /// Removes the feed if it has no subscribers. It holds the lock that `join` takes, so that no subscriber can join a
    /// feed that has just ended.
    fn remove_if_unused(&self) -> bool {
        let mut by_shard = self.feeds.lock();
        let is_unused = self.sender.receiver_count() == 0;
        if is_unused {
            by_shard.remove(&self.key);
        }
        is_unused
    }
}
