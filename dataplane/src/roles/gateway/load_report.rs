//! Sends the load of on-demand streams to the pods that store their shards. Each gateway has seen a part of the load,
//! and the operator reads the sum from the pods.

use std::time::Duration;

use futures_util::future::join_all;
use model::Passed;
use shard::ShardKey;
use streams_api::LoadCounters;
use wire::{Call, ShardRef};

use super::route::Routes;

/// The interval between two reports.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout for a report. A report that fails is lost.
const REPORT_MAX: Duration = Duration::from_secs(5);

/// Starts a background task that sends the reports.
pub(super) fn start(load_counters: LoadCounters, routes: Routes) {
    tokio::spawn(async move {
        let mut interval = tokio::time::interval(REPORT_INTERVAL);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            join_all(
                load_counters.drain().into_iter().map(|(key, passed)| report(&routes, key, passed)),
            )
            .await;
        }
    });
}

async fn report(routes: &Routes, key: ShardKey, passed: Passed) {
    // The shard may have been deleted. Its load no longer matters then.
    let Some(peer) = routes.get(key) else { return };
    let shard = ShardRef { stream: key.stream.0, shard: key.shard };
    match tokio::time::timeout(REPORT_MAX, peer.call(Call::Passed { shard, passed })).await {
        Ok(Ok(_)) => {}
        Ok(Err(error)) => tracing::debug!(%error, "sending the load of a shard to its pod failed"),
        Err(_) => tracing::debug!("sending the load of a shard to its pod timed out"),
    }
}
