//! The clients. They report all answers to the history.

use std::cell::{Cell, RefCell, RefMut};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use aws_protocol::Blob;
use consumer::{ConsumerNames, ReaderError, ReaderOptions, ShardReader, Start};
use model::{
    Attempt, HashKey, Offset, RecordNumber, SequenceNumber, ShardId, ShardPosition, ShardState,
    UnixMillis,
};
use shard::{AppendError, Claim, Lease, ReadError, ReadRequest, ShardHandle, Unavailable};
use shard_log::RecordBuffer;
use shard_manager::Placements;
use streams_api::{NewRecord, StoredRecord};
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep};

use crate::gateway::Gateway;
use crate::history::{History, WriteOutcome};
use crate::run::{self, below, ensure, millis, per_mille, pick, seconds, up_to};

const RETRY_PAUSE: Duration = millis(100);
/// Longer than any scenario waits for a subscriber, so that only its progress wakes it.
const SUBSCRIBER_WAIT: Duration = seconds(600);

/// What tells the cluster that it has got the records of a request before.
#[derive(Clone, Copy)]
pub(crate) enum Deduplicate<'a> {
    Never,
    ByAttempt(Attempt),
    ByNumbers(&'a [RecordNumber]),
}

/// Clones share their state.
#[derive(Clone, Default)]
pub(crate) struct Clients(Rc<ClientsState>);

#[derive(Default)]
struct ClientsState {
    history: RefCell<History>,
    /// True once all shards are replicated.
    is_replicated: Cell<bool>,
    is_stopping: Cell<bool>,
    /// The next offset of the subscriber of each shard.
    subscribed: RefCell<BTreeMap<ShardId, Offset>>,
    /// The offset up to which the consumer has delivered each shard.
    delivered: RefCell<BTreeMap<ShardId, Offset>>,
    /// The closed shards that the consumer has completed.
    consumed: RefCell<BTreeSet<ShardId>>,
}

impl Clients {
    pub(crate) fn set_replicated(&self) {
        self.0.is_replicated.set(true);
    }

    pub(crate) fn history(&self) -> RefMut<'_, History> {
        self.0.history.borrow_mut()
    }

    /// Ends the clients that write and probe, after their current request.
    pub(crate) fn stop(&self) {
        self.0.is_stopping.set(true);
    }

    pub(crate) fn subscribed(&self, shard: ShardId) -> Offset {
        self.0.subscribed.borrow().get(&shard).copied().unwrap_or_default()
    }

    pub(crate) fn delivered(&self, shard: ShardId) -> Offset {
        self.0.delivered.borrow().get(&shard).copied().unwrap_or_default()
    }

    /// Pauses for `mean` on average. Returns false if the client has to end.
    pub(crate) async fn pause(&self, mean: Duration) -> bool {
        sleep(up_to(mean * 2)).await;
        !self.0.is_stopping.get()
    }

    fn outcome(&self, error: &AppendError) -> WriteOutcome {
        match error {
            AppendError::Unknown(_) => WriteOutcome::Unknown,
            // A single replica does not rule out that such a write appears after a crash.
            AppendError::Unavailable(Unavailable::DiskFull) if !self.0.is_replicated.get() => {
                WriteOutcome::Unknown
            }
            _ => WriteOutcome::Refused,
        }
    }

    /// Writes a record for each key, like PutRecords. Returns the numbers of the acknowledged ones.
    pub(crate) async fn put(
        &self,
        gateway: &Gateway,
        keys: &[HashKey],
    ) -> Vec<Option<SequenceNumber>> {
        let bytes = || if per_mille(50) { 6_000 } else { 8 + below(100) };
        let records: Vec<_> = keys.iter().map(|_| self.history().begin_record(bytes())).collect();
        self.send(gateway, keys, &records, Deduplicate::Never).await
    }

    /// Sends a request, or one of its attempts. Each record has its id in the history.
    pub(crate) async fn send(
        &self,
        gateway: &Gateway,
        keys: &[HashKey],
        records: &[(usize, Vec<u8>)],
        deduplicate: Deduplicate<'_>,
    ) -> Vec<Option<SequenceNumber>> {
        let blobs: Vec<Blob<'_>> = records.iter().map(|(_, data)| data.as_slice().into()).collect();
        let (attempt, numbers) = match deduplicate {
            Deduplicate::Never => (None, &[][..]),
            Deduplicate::ByAttempt(attempt) => (Some(attempt), &[][..]),
            Deduplicate::ByNumbers(numbers) => (None, numbers),
        };
        let new = keys.iter().zip(&blobs).enumerate().map(|(at, (key, data))| NewRecord {
            number: numbers.get(at),
            hash_key: *key,
            partition_key: "key",
            data,
        });
        let name = gateway.catalog.get().stream.name.clone();
        let results = gateway.service.put_once(&name, &new.collect::<Vec<_>>(), attempt).await;
        let results = results.unwrap_or_else(|error| vec![Err(error); keys.len()]);
        let report = |((id, _), result): (
            &(usize, Vec<u8>),
            Result<StoredRecord, aws_protocol::ApiError>,
        )| match result {
            Ok(StoredRecord { shard, sequence_number }) => {
                let ShardPosition::Record(offset) = sequence_number.position() else {
                    ensure!(!numbers.is_empty(), "record {id} has got no number");
                    self.history().skip(*id);
                    return Some(sequence_number);
                };
                // The number has the second in which the shard was created instead, if that is later.
                let created = gateway.catalog.get().stream.shards.get(shard).map(|it| it.created);
                let time = Some(sequence_number.assigned()).filter(|time| created < Some(*time));
                self.history().acknowledge(*id, shard, offset, time);
                Some(sequence_number)
            }
            Err(error) => {
                let outcome = match &error.message {
                    _ if !matches!(deduplicate, Deduplicate::Never) => WriteOutcome::Unknown,
                    text if text.contains("may have been stored") => WriteOutcome::Unknown,
                    text if text.contains("disk is full") => {
                        self.outcome(&Unavailable::DiskFull.into())
                    }
                    _ => WriteOutcome::Refused,
                };
                self.history().fail(*id, outcome, &error.message);
                None
            }
        };
        records.iter().zip(results).map(report).collect()
    }

    /// Appends one record to a shard, and returns its id.
    pub(crate) async fn append(self, shard: ShardId, handle: ShardHandle, bytes: usize) -> usize {
        let (id, data) = self.history().begin_record(bytes);
        let mut records = RecordBuffer::with_capacity(RecordBuffer::encoded_bytes("key", bytes));
        records.push("key", &data);
        match handle.append(records).await {
            Ok(appended) => {
                self.history().acknowledge(id, shard, appended.first, Some(appended.timestamp))
            }
            // Only a handle within a killed pod reports this for a write in progress.
            Err(AppendError::Unavailable(Unavailable::Stopped)) => {}
            Err(error) => self.history().fail(id, self.outcome(&error), &error.to_string()),
        }
        id
    }

    /// Returns the offset after the records that were read.
    pub(crate) async fn read(
        &self,
        shard: ShardId,
        handle: &ShardHandle,
        from: Offset,
        wait: Duration,
    ) -> Result<Offset, ReadError> {
        let known_end = self.history().known_end(shard);
        let records_max = pick(&[5, 1_000]);
        let request = ReadRequest { from, bytes_max: 1 << 20, records_max, wait, charged: false };
        let reply = handle.read(request).await.inspect_err(check_objects)?;
        Ok(self.history().read(shard, from, known_end, &reply))
    }

    /// Asks for the end of a shard, like an iterator of the type `LATEST`.
    pub(crate) async fn probe_end(self, shard: ShardId, handle: ShardHandle) {
        let known_end = self.history().known_end(shard);
        if let Ok(end) = handle.end_offset().await {
            History::check_end(shard, end, known_end);
        }
    }

    /// Returns false if the shard did not answer.
    pub(crate) async fn probe_checkpoint(
        &self,
        handle: &ShardHandle,
        name: &str,
        known: usize,
    ) -> bool {
        let found = handle.checkpoint(name).await;
        found.map(|found| self.history().check_checkpoint(name, found, known)).is_ok()
    }

    /// Claims the lease, and stores a checkpoint if it is granted.
    pub(crate) async fn store_checkpoint(&self, shard: ShardId, handle: &ShardHandle, holder: u64) {
        let (lease, requested) = (probe_lease(holder), Instant::now());
        let Ok(Claim::Granted { .. }) = handle.claim(&lease, Duration::ZERO).await else { return };
        // The leases of a single replica end with its process.
        if self.0.is_replicated.get() {
            self.history().grant(shard, holder, requested);
        }
        let (name, value) = self.history().begin_checkpoint(&lease.consumer);
        let stored = handle.set_checkpoint(&lease, &name, value).await;
        let outcome =
            stored.map_or_else(|error| self.outcome(&error), |()| WriteOutcome::Acknowledged);
        self.history().end_checkpoint(shard, name, value, outcome);
    }

    /// Writes records with a few keys, one request after the other.
    pub(crate) async fn run_writer(self, gateway: Gateway, interval: Duration) {
        let keys: Vec<_> = (0..8).map(|_| HashKey(u128::from(run::number()) << 64)).collect();
        let mut last = BTreeMap::new();
        while self.pause(interval).await {
            let keys: Vec<_> = (0..=below(3)).map(|_| pick(&keys)).collect();
            for (key, number) in keys.iter().zip(self.put(&gateway, &keys).await) {
                let Some(number) = number else { continue };
                let before = last.insert(*key, number);
                ensure!(
                    before < Some(number),
                    "the records of a key are out of order: {before:?}, {number:?}"
                );
            }
        }
    }

    /// Asks for the answers that an outdated leader would get wrong.
    pub(crate) async fn run_prober(self, gateway: Gateway, interval: Duration) {
        while self.pause(interval).await {
            let shard = open_shard(&gateway);
            let (handle, checkpoints) = (gateway.handle(shard), self.history().checkpoints(shard));
            match (below(3), checkpoints.into_iter().max_by_key(|(_, value)| *value)) {
                (0, Some((name, known))) => {
                    self.probe_checkpoint(&handle, &name, known).await;
                }
                (1, _) => {
                    let last = Offset(self.history().known_end(shard).0.saturating_sub(1));
                    let _ = self.read(shard, &handle, last, Duration::ZERO).await;
                }
                _ => self.clone().probe_end(shard, handle).await,
            }
        }
    }

    /// Reads old records, by their offset and by their time.
    pub(crate) async fn run_cold_reader(self, gateway: Gateway, interval: Duration) {
        while self.pause(interval).await {
            let shard = pick(gateway.catalog.get().stream.shards.shards());
            let (shard, end) = (shard.id, self.history().known_end(shard.id));
            if end == Offset(0) {
                continue;
            }
            let (handle, offset) = (gateway.handle(shard), Offset(below(end.0 as usize) as u64));
            let second = self.history().second_at(shard, offset);
            if let Some(second) = second.filter(|_| per_mille(500)) {
                let found = handle.offset_at(UnixMillis(second * 1000)).await;
                found
                    .inspect_err(check_objects)
                    .into_iter()
                    .for_each(|it| self.history().check_search(shard, second, it));
            } else {
                let _ = self.read(shard, &handle, offset, Duration::ZERO).await;
            }
        }
    }

    /// Competes for a lease, and stores checkpoints under it.
    pub(crate) async fn run_contender(self, gateway: Gateway, interval: Duration) {
        let mut holders = BTreeMap::new();
        while self.pause(interval).await {
            let shard = open_shard(&gateway);
            let (handle, holder) =
                (gateway.handle(shard), *holders.entry(shard).or_insert_with(run::number));
            self.store_checkpoint(shard, &handle, holder).await;
            if per_mille(100) {
                self.history().release(shard, holder);
                handle.release(&probe_lease(holder));
                // The release could overtake a later claim with the same id.
                holders.remove(&shard);
            }
        }
    }

    /// Follows each shard from its start to its close.
    pub(crate) async fn run_subscribers(self, gateway: Gateway) {
        let mut changes = gateway.catalog.changes();
        loop {
            for shard in gateway.catalog.get().stream.shards.shards() {
                if shard.state != ShardState::Pending
                    && !self.0.subscribed.borrow().contains_key(&shard.id)
                {
                    self.0.subscribed.borrow_mut().insert(shard.id, Offset(0));
                    spawn_local(self.clone().subscribe(gateway.clone(), shard.id));
                }
            }
            let _ = changes.changed().await;
        }
    }

    async fn subscribe(self, gateway: Gateway, shard: ShardId) {
        loop {
            let (handle, next) = (gateway.handle(shard), self.subscribed(shard));
            let progress = handle.progress();
            if progress.machine.closed_at().is_some() && progress.commit_end <= next {
                return self.history().close(shard, progress.commit_end);
            }
            match self.read(shard, &handle, next, SUBSCRIBER_WAIT).await {
                Ok(next) => drop(self.0.subscribed.borrow_mut().insert(shard, next)),
                Err(_) => sleep(RETRY_PAUSE).await,
            }
        }
    }

    /// Reads the stream like a delivery, in turn with the same consumer on other gateways.
    pub(crate) async fn run_consumer(self, gateway: Gateway) {
        let holder = run::number();
        loop {
            sleep(up_to(seconds(1))).await;
            let stream = gateway.catalog.get().stream.clone();
            let is_consumed = |shard| self.0.consumed.borrow().contains(&shard);
            let readable: Vec<_> = consumer::readable(&stream.shards, is_consumed).collect();
            for shard in readable {
                let is_behind = self.delivered(shard.id) < self.history().known_end(shard.id);
                if is_behind || shard.state != ShardState::Open {
                    let _ = self.consume(shard.id, gateway.handle(shard.id), holder).await;
                }
            }
        }
    }

    /// Delivers one window of records.
    async fn consume(
        &self,
        shard: ShardId,
        handle: ShardHandle,
        holder: u64,
    ) -> Result<(), ReaderError> {
        let options = ReaderOptions {
            names: ConsumerNames::of("delivery"),
            holder,
            start: Start::Oldest,
            version: 1,
        };
        let mut reader = ShardReader::open(handle, options, Duration::ZERO).await?;
        let (from, known_end) = (reader.cursor.next(), self.history().known_end(shard));
        let has_gap = self.delivered(shard) < from && !self.history().may_expire;
        ensure!(
            !has_gap,
            "the consumer continues {shard} at {from}, after {}",
            self.delivered(shard)
        );
        let reply = reader.cursor.read(1 << 20, 1_000, Duration::ZERO).await?;
        let end = self.history().read(shard, from, known_end, &reply);
        reader.extend_window(end, 1).await?;
        let delivered = self.delivered(shard).max(end);
        self.0.delivered.borrow_mut().insert(shard, delivered);
        reader.finish_window(end).await?;
        if reader.cursor.is_at_end() {
            self.history().close(shard, end);
            self.0.consumed.borrow_mut().insert(shard);
        }
        Ok(())
    }
}

/// No scenario removes or damages an object.
fn check_objects(error: &ReadError) {
    ensure!(!error.to_string().contains("the object"), "{error}");
}

fn probe_lease(holder: u64) -> Lease {
    Lease { consumer: "probe".to_owned(), holder }
}

fn open_shard(gateway: &Gateway) -> ShardId {
    pick(&gateway.catalog.get().stream.shards.owners().map(|shard| shard.id).collect::<Vec<_>>())
}
