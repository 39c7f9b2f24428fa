//! Serves the requests of one process to one table, in rounds. The writes of a round share one record.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use crate::copy::TableCopy;
use crate::error::TableError;
use crate::items::{StoredItems, TABLE_BYTES_MAX, item_bytes};
use crate::log::TableLog;
use crate::memory::TableBudget;
use crate::record::KeyChange;

/// With the limit of a round, this keeps a record far below the largest batch of a log.
const VALUE_BYTES_MAX: usize = 1 << 20;
/// A round starts no more reads after this time, so that scans cannot delay the renewal of leases.
const READS_TIME_MAX: Duration = Duration::from_millis(20);
/// A round takes no more writes once their old and new items have this size.
const ROUND_BYTES_MAX: usize = 1 << 20;
/// An older copy catches up before it decides writes. The shard may have deleted the records that their outcome depends on.
const COPY_AGE_MAX: Duration = Duration::from_millis(500);
const CONFLICT_PAUSE_MAX: Duration = Duration::from_millis(50);
/// After a round with this many writes, the next round starts no sooner than the interval. Each commit costs a flush and a
/// block of the log, and leases do not need the shortest latency.
const BUSY_WRITES_MIN: usize = 3;
const BUSY_ROUND_INTERVAL: Duration = Duration::from_millis(5);

/// The effect of a write on its item.
pub enum ItemEdit {
    Keep,
    Put(Vec<u8>),
    Delete,
}

pub(crate) trait PendingWrite: Send + Sync {
    fn key(&self) -> &[u8];
    fn is_abandoned(&self) -> bool;
    /// Runs again after a conflict.
    fn decide(&mut self, current: Option<&[u8]>) -> ItemEdit;
    /// With `Ok`, the last decision has taken effect.
    fn finish(self: Box<Self>, outcome: Result<(), TableError>);
}

pub(crate) type PendingRead = Box<dyn FnOnce(Result<&StoredItems, TableError>) + Send>;
type NewValues = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

pub(crate) enum TableRequest {
    Read(PendingRead),
    Write(Box<dyn PendingWrite>),
}

pub(crate) struct TableWorker {
    budget: Arc<TableBudget>,
    random: fn() -> u64,
    /// The copy, and the start of its last round.
    copy: Option<(TableCopy, Instant)>,
    reads: VecDeque<PendingRead>,
    writes: VecDeque<Box<dyn PendingWrite>>,
    /// The number of writes at the front that had a conflict. The copy has caught up since they arrived.
    repeated: usize,
}

impl TableWorker {
    pub(crate) fn new(budget: Arc<TableBudget>, random: fn() -> u64) -> TableWorker {
        TableWorker {
            budget,
            random,
            copy: None,
            reads: VecDeque::new(),
            writes: VecDeque::new(),
            repeated: 0,
        }
    }

    pub(crate) fn add(&mut self, request: TableRequest) {
        match request {
            TableRequest::Read(read) => self.reads.push_back(read),
            TableRequest::Write(write) => self.writes.push_back(write),
        }
    }

    pub(crate) fn waiting(&self) -> usize {
        self.reads.len() + self.writes.len()
    }

    pub(crate) async fn round(&mut self, log: &TableLog) {
        let result = match self.try_round(log).await {
            Err(TableError::Gap(_)) => self.try_round(log).await,
            result => result,
        };
        let Err(error) = result else { return };
        self.repeated = 0;
        self.reads.drain(..).for_each(|read| read(Err(error.clone())));
        self.writes.drain(..).for_each(|write| write.finish(Err(error.clone())));
    }

    /// An error drops the copy: after an outage, the log can be a restored one.
    async fn try_round(&mut self, log: &TableLog) -> Result<(), TableError> {
        let started = Instant::now();
        let mut copy = match self.copy.take() {
            Some((copy, updated)) if updated.elapsed() < COPY_AGE_MAX => copy,
            Some((mut copy, _)) => copy.catch_up(log).await.map(|()| copy)?,
            None => TableCopy::load(log, self.budget.share()).await?,
        };
        copy.check_memory()?;
        let is_busy = BUSY_WRITES_MIN <= self.writes.len();
        let has_written = self.serve_writes(log, &mut copy).await?;
        self.serve_reads(&copy).await;
        // Without a pause, a process that writes a key all the time would win each conflict about it.
        if mem::take(&mut copy.has_seen_conflict) && has_written && self.repeated == 0 {
            tokio::time::sleep((2 * started.elapsed()).min(CONFLICT_PAUSE_MAX)).await;
        }
        if has_written && let Err(error) = copy.snapshot_if_due(log).await {
            tracing::warn!(%error, "writing a snapshot of a lease table failed, its log grows until the next one");
        }
        let next_round = started + BUSY_ROUND_INTERVAL;
        if is_busy && self.waiting() == 0 && Instant::now() < next_round {
            tokio::time::sleep_until(next_round).await;
        }
        self.copy = Some((copy, started));
        Ok(())
    }

    /// Afterwards the copy has caught up. Returns true if a record was appended.
    async fn serve_writes(
        &mut self,
        log: &TableLog,
        copy: &mut TableCopy,
    ) -> Result<bool, TableError> {
        let base = copy.next;
        let (decided, values) = self.decide(&copy.items);
        let changes: Vec<_> =
            values.iter().map(|(key, value)| KeyChange { key, value: value.as_deref() }).collect();
        let rejected = match changes.is_empty() {
            true => copy.catch_up(log).await.map(|()| BTreeSet::new()),
            false => copy.commit(log, (self.random)(), changes).await,
        };
        for (write, outcome) in decided.into_iter().rev() {
            let key = write.key();
            let is_valid = rejected.as_ref().map(|rejected| match values.contains_key(key) {
                true => !rejected.contains(key),
                false => copy.items.is_unchanged_since(key, base),
            });
            match is_valid {
                Ok(true) => write.finish(outcome),
                Ok(false) | Err(TableError::Gap(_)) => {
                    self.writes.push_front(write);
                    self.repeated += 1;
                }
                Err(error) => write.finish(Err(error.clone())),
            }
        }
        match rejected {
            // A full disk still serves reads.
            Err(TableError::Unavailable(_)) if !values.is_empty() => {
                copy.catch_up(log).await.map(|()| false)
            }
            Err(TableError::Unknown(cause)) => Err(TableError::Unavailable(cause)),
            rejected => rejected.map(|_| !values.is_empty()),
        }
    }

    /// Decides the next writes, each after the ones before it.
    fn decide(&mut self, items: &StoredItems) -> (Vec<DecidedWrite>, NewValues) {
        let (mut decided, mut values) = (Vec::new(), NewValues::new());
        let (mut round_bytes, mut table_bytes) = (0, items.bytes());
        while let Some(mut write) = self.writes.pop_front_if(|_| round_bytes < ROUND_BYTES_MAX) {
            let is_repeated = 0 < self.repeated;
            self.repeated -= usize::from(is_repeated);
            if write.is_abandoned() {
                continue;
            }
            let pending = values.get(write.key());
            let old = pending.map_or_else(|| items.get(write.key()), Option::as_deref);
            let old_bytes = item_bytes(write.key(), old);
            round_bytes += old_bytes;
            let new = match write.decide(old) {
                ItemEdit::Put(value) if VALUE_BYTES_MAX < value.len() => {
                    round_bytes += value.len();
                    decided.push((write, Err(TableError::ItemTooLarge)));
                    continue;
                }
                ItemEdit::Put(value) => Some(value),
                ItemEdit::Delete if old.is_some() => None,
                _ if is_repeated && pending.is_none() => {
                    write.finish(Ok(()));
                    continue;
                }
                _ => {
                    decided.push((write, Ok(())));
                    continue;
                }
            };
            let new_bytes = item_bytes(write.key(), new.as_deref());
            round_bytes += new_bytes;
            // Existing items can grow a little further, so that a full table still renews its leases.
            let bytes_max = TABLE_BYTES_MAX + if old_bytes == 0 { 0 } else { TABLE_BYTES_MAX / 8 };
            let fits = new_bytes <= old_bytes || table_bytes + new_bytes - old_bytes <= bytes_max;
            if fits {
                table_bytes = table_bytes + new_bytes - old_bytes;
                values.insert(write.key().to_vec(), new);
            }
            decided.push((write, fits.then_some(()).ok_or(TableError::Full)));
        }
        (decided, values)
    }

    /// Reads run on a blocking thread, because scans are slow.
    async fn serve_reads(&mut self, copy: &TableCopy) {
        if self.reads.is_empty() {
            return;
        }
        let (mut reads, items) = (mem::take(&mut self.reads), Arc::clone(&copy.items));
        let rest = tokio::task::spawn_blocking(move || {
            let started = Instant::now();
            while let Some(read) = reads.pop_front_if(|_| started.elapsed() < READS_TIME_MAX) {
                read(Ok(&items));
            }
            reads
        });
        // After a panic, the callers see their channels close.
        self.reads = rest.await.unwrap_or_default();
    }
}

/// A write, and its outcome if it has no conflict.
type DecidedWrite = (Box<dyn PendingWrite>, Result<(), TableError>);
