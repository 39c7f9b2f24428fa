//! The results of a measurement, as Leat's API returns them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use ts_rs::TS;

#[derive(Clone, Debug, Default, Serialize, Deserialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct ConsumerLag {
    pub streams: Vec<StreamLag>,
    /// Why some or all streams are missing.
    pub error_message: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct StreamLag {
    pub stream_name: String,
    /// The total of the shards that have a lag.
    pub lag: Option<Lag>,
    /// Why the total lacks some shards.
    pub error_message: Option<String>,
    pub worker_count: usize,
    pub shard_count: usize,
    /// The unfinished shards, those with the largest lag first.
    pub shards: Vec<ShardLag>,
}

#[derive(Clone, Debug, Serialize, Deserialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct ShardLag {
    pub shard_id: String,
    /// The last owner of the lease, or the address of the last subscriber.
    pub worker: Option<String>,
    pub lag: Option<Lag>,
    pub error_message: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct Lag {
    /// The age of the oldest unread record.
    pub seconds: u64,
    pub records: u64,
    /// The records after the position that can no longer be read.
    pub expired_records: u64,
}

impl ConsumerLag {
    pub(crate) fn unknown(reason: String) -> ConsumerLag {
        ConsumerLag { streams: Vec::new(), error_message: Some(reason) }
    }

    /// Keeps at most this number of shards, in equal shares for the streams.
    #[must_use]
    pub fn with_shards_max(mut self, shards_max: usize) -> ConsumerLag {
        let share = shards_max / self.streams.len().max(1);
        for stream in &mut self.streams {
            stream.shards.truncate(share);
            stream.shards.shrink_to_fit();
        }
        self
    }
}

impl StreamLag {
    pub(crate) fn of(stream_name: String, mut shards: Vec<ShardLag>) -> StreamLag {
        shards.sort_by_cached_key(|shard| (Reverse(shard.lag), shard.shard_id.clone()));
        let errors: Vec<_> =
            shards.iter().filter_map(|shard| shard.error_message.as_ref()).collect();
        StreamLag {
            stream_name,
            lag: shards.iter().filter_map(|shard| shard.lag).reduce(Lag::total),
            error_message: errors
                .first()
                .map(|first| format!("{} of {} shards: {first}", errors.len(), shards.len())),
            worker_count: BTreeSet::from_iter(
                shards.iter().filter_map(|shard| shard.worker.as_ref()),
            )
            .len(),
            shard_count: shards.len(),
            shards,
        }
    }
}

impl Lag {
    fn total(self, other: Lag) -> Lag {
        Lag {
            seconds: self.seconds.max(other.seconds),
            records: self.records + other.records,
            expired_records: self.expired_records + other.expired_records,
        }
    }
}
