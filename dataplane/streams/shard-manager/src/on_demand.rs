//! Reshards on-demand streams by their load. `model::scale` decides at regular intervals, and the reconciler carries
//! the decision out like any other reshard.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use catalog::{ChangeError, Entries, LocalCatalog, Mode, Phase, Stream};
use model::{Clock, ScaleLimits, ShardId, ShardLoad, SystemClock};
use shard::ShardKey;
use streams_api::LoadCounters;
use tokio::task::JoinHandle;

/// The settings for resharding by load.
#[derive(Clone, Copy, Debug)]
pub struct ScalingIntervals {
    /// The interval between two checks of the load.
    pub check: Duration,
    /// The time of low load after which adjacent shards are merged.
    pub quiet_for: Duration,
}

/// Starts a background task for all on-demand streams.
pub fn start_scaling(
    catalog: Arc<LocalCatalog>,
    load_counters: LoadCounters,
    intervals: ScalingIntervals,
) -> JoinHandle<()> {
    tokio::spawn(async move {
        let mut interval = tokio::time::interval(intervals.check);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            let mut streams = catalog.list(None, usize::MAX);
            streams.retain(|stream| stream.settings.mode == Mode::OnDemand);
            let open: HashSet<ShardKey> =
                streams.iter().flat_map(|stream| open_shards(stream)).collect();
            load_counters.retain(|key| open.contains(key));
            for stream in streams {
                if let Err(error) =
                    reshard_by_load(&catalog, &load_counters, &stream, intervals).await
                {
                    let error = anyhow::Error::from(error);
                    tracing::warn!(stream = %stream.name, "resharding by load failed, retrying: {error:#}");
                }
            }
        }
    })
}

fn open_shards(stream: &Stream) -> impl Iterator<Item = ShardKey> {
    stream.shards.owners().map(|shard| ShardKey { stream: stream.uid, shard: shard.id })
}

async fn reshard_by_load(
    catalog: &LocalCatalog,
    load_counters: &LoadCounters,
    stream: &Stream,
    intervals: ScalingIntervals,
) -> Result<(), ChangeError> {
    let now = SystemClock.now();
    let load =
        |key: ShardKey| Some((key.shard, load_counters.take(key, now, intervals.quiet_for)?));
    let loads: BTreeMap<ShardId, ShardLoad> = open_shards(stream).filter_map(load).collect();
    if stream.phase != Phase::Active {
        return Ok(());
    }
    let warm = stream.settings.warm_mib_per_second.unwrap_or_default();
    let ScaleLimits { min, max } = stream.settings.shard_limits;
    let limits = ScaleLimits { min: min.max(warm).min(max), max };
    let load = |shard| loads.get(&shard).copied().unwrap_or_default();
    let Some(desired) = model::scale(&stream.shards, load, limits) else {
        return Ok(());
    };
    tracing::info!(
        stream = %stream.name,
        from = stream.shards.owners().len(),
        to = desired.starting().len(),
        "resharding by load"
    );
    match catalog.replace(Stream { desired, phase: Phase::Updating, ..stream.clone() }).await {
        // The stream was changed concurrently. The next check decides again.
        Err(ChangeError::Conflict(_) | ChangeError::Missing(_)) | Ok(_) => Ok(()),
        Err(error) => Err(error),
    }
}
