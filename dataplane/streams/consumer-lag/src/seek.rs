//! Moves a stopped KCL application to a time, by rewriting its leases.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{internal, invalid_argument};
use catalog::Stream;
use futures_util::{StreamExt, TryStreamExt, stream};
use model::{Offset, Shard, ShardId, ShardState, UnixMillis};
use resource_catalog::LeaseTable;
use table_items::Item;

use crate::account::{AccountConsumers, NO_LEASES, STREAM_TAG, lease_positions};
use crate::lease::{KclLease, LeaseKey, by_stream, is_of_kcl};
use crate::meter::{LagMeter, SHARDS_IN_FLIGHT_MAX};
use crate::positions::{ReadPosition, ends_before, parents};
use crate::report::ConsumerLag;

/// The KCL's default. Workers renew their leases three times within it.
const LEASE_TIME: Duration = Duration::from_secs(10);
const POLL_PAUSE: Duration = Duration::from_secs(1);
const WRITES_IN_FLIGHT_MAX: usize = 256;

/// The next record of each shard, or `None` for a finished shard.
type NextRecords = BTreeMap<ShardId, Option<Offset>>;

pub struct SeekPlan {
    pub before: ConsumerLag,
    pub after: ConsumerLag,
    consumers: Arc<AccountConsumers>,
    table: Arc<LeaseTable>,
    time: UnixMillis,
    /// All leases of the table, as the plan found them.
    leases: Vec<KclLease>,
    changes: Vec<LeaseChange>,
}

struct LeaseChange {
    key: LeaseKey,
    stream: Arc<Stream>,
    old: Option<KclLease>,
    /// `None` deletes the lease of a shard that no longer exists.
    new: Option<(Shard, Option<Offset>)>,
}

impl SeekPlan {
    /// `only` selects one of the streams that the leases name, or is the stream of leases that name none.
    ///
    /// # Errors
    /// The table has no leases for the stream, the stream is unknown, or the table or a shard is unavailable.
    pub async fn new(
        consumers: Arc<AccountConsumers>,
        table: Arc<LeaseTable>,
        only: Option<Arc<Stream>>,
        time: UnixMillis,
    ) -> Result<SeekPlan, ApiError> {
        if !is_of_kcl(&table) {
            return Err(invalid_argument(
                "the table is not one of the KCL, whose only key is leaseKey",
            ));
        }
        let all_leases = consumers.leases(&table).await?;
        if all_leases.is_empty() {
            return Err(invalid_argument(format!(
                "{NO_LEASES}; set the initial position of the application instead"
            )));
        }
        let (mut before, mut after, mut changes) =
            (ConsumerLag::default(), ConsumerLag::default(), Vec::new());
        let meter = consumers.meter();
        for leases in by_stream(&all_leases) {
            let stream = match &only {
                None => {
                    consumers.stream_of(&table, leases, &meter).await.map_err(invalid_argument)?
                }
                Some(only) if consumers.may_read(only, &table, leases, &meter).await => {
                    Arc::clone(only)
                }
                Some(_) => continue,
            };
            let next = next_records(&stream, time, &meter).await?;
            let positions = next
                .iter()
                .map(|(id, next)| {
                    (*id, (next.map_or(ReadPosition::Finished, ReadPosition::Before), None))
                })
                .collect();
            after.streams.push(meter.measure(&stream, positions).await);
            before.streams.push(meter.measure(&stream, lease_positions(&stream, leases)).await);
            changes.extend(lease_changes(&stream, leases, &next));
        }
        if changes.is_empty() {
            return Err(invalid_argument(format!(
                "the application does not read this stream, according to its leases or the table's tag {STREAM_TAG}"
            )));
        }
        Ok(SeekPlan { before, after, consumers, table, time, leases: all_leases, changes })
    }

    /// # Errors
    /// The application runs, or the table is unavailable.
    ///
    /// # Cancel safety
    /// Once the first lease is written, the others follow even if the future is dropped.
    pub async fn apply(self) -> Result<(), ApiError> {
        self.check_stopped().await?;
        tokio::spawn(self.write()).await.map_err(|error| internal(&error))?
    }

    /// A lease keeps its owner when the worker ends, so only the absence of renewals shows that.
    async fn check_stopped(&self) -> Result<(), ApiError> {
        if self.leases.iter().all(|lease| lease.owner.is_none()) {
            return Ok(());
        }
        for _ in 0..LEASE_TIME.as_secs() / POLL_PAUSE.as_secs() {
            tokio::time::sleep(POLL_PAUSE).await;
            let current = self.consumers.leases(&self.table).await?;
            if current != self.leases {
                return Err(still_runs(
                    current
                        .iter()
                        .zip(&self.leases)
                        .find(|(new, old)| new != old)
                        .map(|(new, _)| new),
                ));
            }
        }
        Ok(())
    }

    async fn write(self) -> Result<(), ApiError> {
        let SeekPlan { consumers, table, time, changes, .. } = self;
        let (tables, table) = (&consumers.tables, &*table);
        let write = |change: LeaseChange| async move {
            tables.replace_item(table, &change.key.to_item(), move |item| change.apply(item)).await
        };
        let written: Result<(), _> =
            stream::iter(changes).map(write).buffered(WRITES_IN_FLIGHT_MAX).try_collect().await;
        written.map_err(|error| {
            ApiError::new(
                error.code,
                format!(
                    "{}. Some leases may have moved: seek again before the application starts",
                    error.message
                ),
            )
        })?;
        tracing::info!(account = consumers.account, table = %table.name, time_ms = time.0, "moved the checkpoints of a KCL application");
        Ok(())
    }
}

impl LeaseChange {
    fn apply(&self, item: Item) -> Result<Item, ApiError> {
        let current = KclLease::parse(&item);
        if current != self.old {
            return Err(still_runs(current.as_ref()));
        }
        let moved = self
            .new
            .as_ref()
            .map(|(shard, next)| self.key.moved_lease(item, &self.stream, shard, *next));
        Ok(moved.unwrap_or_default())
    }
}

/// Finished shards get leases too: after a merge, the KCL needs those of both parents.
async fn next_records(
    stream: &Stream,
    time: UnixMillis,
    meter: &LagMeter<'_>,
) -> Result<NextRecords, ApiError> {
    let shards = Vec::from_iter(
        stream.shards.shards().iter().filter(|shard| shard.state != ShardState::Pending).cloned(),
    );
    let find = |shard: Shard| async move {
        match meter.offset_at(stream, shard.id, time).await {
            Ok(offset) => Ok((shard, offset)),
            Err(why) => Err(ApiError::new(
                ErrorCode::ServiceUnavailable,
                format!("{} of stream {}: {why}", shard.id, stream.name),
            )),
        }
    };
    let mut offsets = stream::iter(shards).map(find).buffered(SHARDS_IN_FLIGHT_MAX);
    let mut next = NextRecords::new();
    while let Some((shard, offset)) = offsets.try_next().await? {
        // Workers wait only for direct parents, so even an empty shard must stay unfinished below an unfinished one.
        let waits = parents(&shard).any(|parent| matches!(next.get(&parent), Some(Some(_))));
        next.insert(
            shard.id,
            if waits {
                Some(Offset::FIRST)
            } else {
                (!ends_before(&shard, offset)).then_some(offset)
            },
        );
    }
    Ok(next)
}

/// Deletions are last, so that the table always has leases for another seek.
fn lease_changes(
    stream: &Arc<Stream>,
    leases: &[KclLease],
    next: &NextRecords,
) -> Vec<LeaseChange> {
    let old = BTreeMap::from_iter(leases.iter().map(|lease| (lease.key.shard, lease)));
    let change = |shard: &ShardId| LeaseChange {
        key: LeaseKey { stream_id: leases[0].key.stream_id.clone(), shard: *shard },
        stream: Arc::clone(stream),
        old: old.get(shard).copied().cloned(),
        new: stream.shards.get(*shard).cloned().zip(next.get(shard).copied()),
    };
    next.keys().chain(old.keys().filter(|shard| !next.contains_key(shard))).map(change).collect()
}

fn still_runs(changed: Option<&KclLease>) -> ApiError {
    let worker = changed
        .and_then(|lease| lease.owner.as_ref())
        .map_or("a worker".to_owned(), |owner| format!("worker {owner:?}"));
    ApiError::new(
        ErrorCode::ResourceInUseException,
        format!("{worker} has just changed a lease; stop all workers of the application first"),
    )
}
