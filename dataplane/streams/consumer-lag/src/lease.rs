//! The items that KCL 1, 2 and 3 keep in a lease table.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use catalog::Stream;
use model::{Offset, SequenceNumber, Shard, ShardId, ShardPosition, StreamName};
use resource_catalog::LeaseTable;
use table_items::{AttributeValue, Item};

use crate::positions::{OTHER_STREAM, ReadPosition, parents};

const KEY: &str = "leaseKey";
const OWNER: &str = "leaseOwner";
const COUNTER: &str = "leaseCounter";
const CHECKPOINT: &str = "checkpoint";
const CHILDREN: &str = "childShardIds";
/// Leat's own attribute, which the KCL ignores. The checkpoints of a seek are no evidence of their stream.
const SEEK_STREAM: &str = "leatStream";
/// The attributes that describe the work at the position before a seek.
const OUTDATED: [&str; 6] = [
    OWNER,
    "checkpointOwner",
    "pendingCheckpoint",
    "pendingCheckpointSubSequenceNumber",
    "pendingCheckpointState",
    CHILDREN,
];
/// Longer names of workers are cut.
const OWNER_CHARACTERS_MAX: usize = 128;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KclLease {
    pub(crate) key: LeaseKey,
    pub(crate) owner: Option<String>,
    /// Each renewal and each checkpoint increases it.
    counter: u64,
    pub(crate) checkpoint: KclCheckpoint,
    pub(crate) seek_stream: Option<StreamName>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LeaseKey {
    /// `ACCOUNT:STREAM:CREATION_TIME`, if the application can read several streams.
    pub(crate) stream_id: Option<String>,
    pub(crate) shard: ShardId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KclCheckpoint {
    After(SequenceNumber),
    /// A word such as `TRIM_HORIZON`.
    Sentinel(ReadPosition),
}

pub(crate) fn is_of_kcl(table: &LeaseTable) -> bool {
    table.spec.partition_key.name == KEY && table.spec.sort_key.is_none()
}

/// Groups sorted leases by their stream. If a stream was created again, only its newest leases count.
pub(crate) fn by_stream(leases: &[KclLease]) -> Vec<&[KclLease]> {
    let mut groups = Vec::from_iter(leases.chunk_by(|a, b| a.key.stream_id == b.key.stream_id));
    groups.sort_by_key(|group| {
        group[0].key.stream().map(|(names, created)| (names, Reverse(created)))
    });
    groups.dedup_by_key(|group| group[0].key.stream().map(|(names, _)| names));
    // Leases without a stream are left from the time when the application had only one.
    if 1 < groups.len() {
        groups.retain(|group| group[0].key.stream_id.is_some());
    }
    groups
}

impl KclLease {
    /// `None` for other items, such as the locks and the metrics of KCL 3.5.
    pub(crate) fn parse(item: &Item) -> Option<KclLease> {
        let text = |name| match item.get(name)? {
            AttributeValue::String(text) => Some(text.as_str()),
            AttributeValue::Number(number) => Some(number.as_str()),
            _ => None,
        };
        let key = text(KEY)?;
        let (stream_id, shard) =
            key.rsplit_once(':').map_or((None, key), |(id, shard)| (Some(id.to_owned()), shard));
        let key = LeaseKey { stream_id, shard: shard.parse().ok()? };
        if key.stream_id.is_some() && key.stream().is_none() {
            return None;
        }
        let sentinel = KclCheckpoint::Sentinel;
        let checkpoint = match text(CHECKPOINT)? {
            "TRIM_HORIZON" => sentinel(ReadPosition::Oldest),
            "SHARD_END" => sentinel(ReadPosition::Finished),
            // The time is only in the configuration of the workers.
            "LATEST" | "AT_TIMESTAMP" => sentinel(ReadPosition::Unknown("no checkpoint yet")),
            other => other.parse().map_or(
                sentinel(ReadPosition::Unknown("the checkpoint is not from Leat")),
                KclCheckpoint::After,
            ),
        };
        Some(KclLease {
            key,
            owner: text(OWNER).map(|owner| owner.chars().take(OWNER_CHARACTERS_MAX).collect()),
            counter: text(COUNTER)?.parse().ok()?,
            checkpoint,
            seek_stream: text(SEEK_STREAM).and_then(|name| name.parse().ok()),
        })
    }

    pub(crate) fn position(&self, shard: &Shard) -> ReadPosition {
        match self.checkpoint {
            // A seek writes this checkpoint only if no record has expired.
            KclCheckpoint::Sentinel(ReadPosition::Oldest) if self.seek_stream.is_some() => {
                ReadPosition::Before(Offset::FIRST)
            }
            KclCheckpoint::Sentinel(position) => position,
            KclCheckpoint::After(number) if !number.belongs_to(shard.id, shard.created) => {
                ReadPosition::Unknown(OTHER_STREAM)
            }
            KclCheckpoint::After(number) => match number.position() {
                ShardPosition::Start => ReadPosition::Oldest,
                ShardPosition::Record(last) | ShardPosition::After(last) => {
                    ReadPosition::Before(last.advance(1))
                }
                ShardPosition::End => ReadPosition::Finished,
            },
        }
    }
}

impl LeaseKey {
    /// The account and the name of the stream, and its creation time.
    pub(crate) fn stream(&self) -> Option<((&str, &str), u64)> {
        let (names, created) = self.stream_id.as_ref()?.rsplit_once(':')?;
        Some((names.split_once(':')?, created.parse().ok()?))
    }

    pub(crate) fn to_item(&self) -> Item {
        let prefix = self.stream_id.as_ref().map(|id| format!("{id}:")).unwrap_or_default();
        Item::from([(KEY.to_owned(), string(format_args!("{prefix}{}", self.shard)))])
    }

    /// Turns the current item, which can be empty, into a lease without an owner. Without `next`, the shard is finished.
    pub(crate) fn moved_lease(
        &self,
        mut item: Item,
        stream: &Stream,
        shard: &Shard,
        next: Option<Offset>,
    ) -> Item {
        let checkpoint = match next.map(|next| next.0.checked_sub(1)) {
            None => string("SHARD_END"),
            Some(None) => string("TRIM_HORIZON"),
            // At the number of an aggregated record, the KCL would read the rest of that record.
            Some(Some(last)) => string(
                SequenceNumber::of_record(shard.id, shard.created, Offset(last), shard.created)
                    .continuation(),
            ),
        };
        // A worker that still runs loses its lease with the new counter, and cannot overwrite the checkpoint.
        let counter = KclLease::parse(&item).map_or(0, |lease| lease.counter.saturating_add(1));
        item.retain(|name, _| !OUTDATED.contains(&name.as_str()));
        item.extend(self.to_item());
        let mut set = |name: &str, value| item.insert(name.to_owned(), value);
        set(CHECKPOINT, checkpoint);
        set("checkpointSubSequenceNumber", AttributeValue::Number(0.into()));
        set(COUNTER, AttributeValue::Number(counter.into()));
        set("ownerSwitchesSinceCheckpoint", AttributeValue::Number(0.into()));
        set(SEEK_STREAM, string(&stream.name));
        // The KCL refuses a range of a single key.
        if shard.range.starting() < shard.range.ending() {
            set("startingHashKey", string(shard.range.starting()));
            set("endingHashKey", string(shard.range.ending()));
        }
        if let Some(parents) = id_set(parents(shard)) {
            set("parentShardId", parents);
        }
        if next.is_none()
            && let Some(children) = id_set(stream.shards.children(shard.id).map(|child| child.id))
        {
            set(CHILDREN, children);
        }
        if let Some(id) = &self.stream_id {
            set("streamName", string(id));
            set("shardId", string(shard.id));
        }
        item
    }
}

fn string(value: impl ToString) -> AttributeValue {
    AttributeValue::String(value.to_string())
}

/// Sets cannot be empty.
fn id_set(ids: impl Iterator<Item = ShardId>) -> Option<AttributeValue> {
    let ids = BTreeSet::from_iter(ids.map(|id| id.to_string()));
    (!ids.is_empty()).then_some(AttributeValue::StringSet(ids))
}
