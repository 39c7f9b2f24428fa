//! Reads the newest records of a shard once for all its subscribers.
//!
//! ```text
//!  shard ── read once ──► Feed ── broadcast ──► subscriber, subscriber, ...
//!                          └── encoded once per encoding, by the first subscriber that needs it
//! ```
//!
//! A subscriber that lags reads the shard itself until it has caught up. A subscriber that falls behind the feed does
//! the same again, so slow subscribers do not delay others.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use aws_protocol::Encoding;
use bytes::Bytes;
use model::limits::RECORD_KIB_MAX;
use model::{Offset, UnixMillis};
use shard::{ReadError, ReadReply, ReadRequest, ShardHandle, ShardKey, Unavailable};
use tokio::sync::{OwnedSemaphorePermit, broadcast};

use crate::event_memory::EventMemory;

/// The size limit of a batch, as on AWS, where events have at most about 1 MB.
pub(crate) const BATCH_BYTES_MAX: usize = 1 << 20;
/// The largest number of records in a batch.
const BATCH_RECORDS_MAX: usize = 10_000;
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
    /// Released when the last event has been sent.
    memory: Arc<OwnedSemaphorePermit>,
}

/// An event with the memory that is reserved for it.
struct Event {
    bytes: Bytes,
    _memory: Arc<OwnedSemaphorePermit>,
}

impl AsRef<[u8]> for Event {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl RecordBatch {
    /// Reads the records from offset `from` on. Without any, it returns the offset of the next record as `Ok(Err(_))`,
    /// which is after `from` when records have expired. Waits for enough memory for a record of `record_bytes_max`.
    pub(crate) async fn read(
        handle: &ShardHandle,
        from: Offset,
        record_bytes_max: usize,
        memory: &EventMemory,
    ) -> Result<Result<RecordBatch, Offset>, ReadError> {
        handle.prefetch(from).await?;
        let kib = |payload: usize| (payload * MEMORY_PER_PAYLOAD).div_ceil(1024);
        let most = u32::try_from(kib(record_bytes_max.max(BATCH_BYTES_MAX)));
        let mut reserved = memory.acquire(most.unwrap_or(u32::MAX)).await;
        let request = ReadRequest {
            from,
            bytes_max: BATCH_BYTES_MAX,
            records_max: BATCH_RECORDS_MAX,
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
        let kept = reserved.split(kib(payload).min(reserved.num_permits()));
        Ok(Ok(RecordBatch {
            end: offset.advance(1),
            last: timestamp,
            read,
            json: OnceLock::new(),
            cbor: OnceLock::new(),
            memory: Arc::new(kept.unwrap_or(reserved)),
        }))
    }

    /// The event in this encoding. The first call creates it with `encode`.
    pub(crate) fn event(&self, encoding: Encoding, encode: impl FnOnce() -> Bytes) -> Bytes {
        let cell = match encoding {
            Encoding::Cbor => &self.cbor,
            _ => &self.json,
        };
        let allowed = || Event { bytes: encode(), _memory: Arc::clone(&self.memory) };
        cell.get_or_init(|| Bytes::from_owner(allowed())).clone()
    }
}

/// The feeds of all shards with subscribers. Clones share them.
#[derive(Clone)]
pub(crate) struct Feeds {
    by_shard: Arc<Mutex<HashMap<ShardKey, broadcast::Sender<Arc<RecordBatch>>>>>,
    /// The memory for unsent events.
    pub(crate) memory: EventMemory,
}

impl Feeds {
    /// Limits the memory of unsent events to `bytes_max`, but to no less than the largest event needs.
    pub(crate) fn new(bytes_max: usize) -> Feeds {
        let largest = (RECORD_KIB_MAX as usize) * MEMORY_PER_PAYLOAD;
        let memory = EventMemory::new((bytes_max / 1024).max(largest));
        Feeds { by_shard: Arc::default(), memory }
    }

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
            let (max, memory) = (self.record_bytes_max, &self.feeds.memory);
            match RecordBatch::read(&self.handle, self.next, max, memory).await {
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
