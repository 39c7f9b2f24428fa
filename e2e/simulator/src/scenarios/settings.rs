//! Reshards, retention, keys and clocks.

use std::sync::Arc;
use std::time::Duration;

use model::{Offset, ShardState};
use shard::{Claim, HOLDERS_MAX, LEASE, Lease};
use storage::sim::Faults;
use tokio::time::sleep;

use super::random::YEAR;
use crate::api_server::Snapshot;
use crate::cluster::{Cluster, FAILOVER_MAX, SHARD, three_or_five};
use crate::network::GATEWAYS;
use crate::pod::{Pod, healthy_disk};
use crate::run::{self, below, ensure, millis, per_mille, seconds, until};
use crate::setup::Setup;

const HOURS_30: Duration = seconds(30 * 3600);

/// BookKeeper #2614 accepted writes after a close, and in Neon #11838 late requests created deleted logs again.
pub(super) async fn late_requests() {
    let cluster = Cluster::start(Setup::busy(three_or_five())).await;
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.api_server.freeze(GATEWAYS[0], cluster.api_server.latest());
    cluster.network.cut(&GATEWAYS[..1], &cluster.hosts());
    cluster.api_server.reshard(2);
    cluster.until_settled().await;
    if let Some(ShardState::Closed { end, .. }) =
        cluster.api_server.latest().stream.shards.get(SHARD).map(|it| it.state)
    {
        cluster.clients.history().close(SHARD, end);
    }
    cluster.network.heal();
    sleep(seconds(1)).await;
    cluster.heal();

    cluster.clients.history().may_expire = true;
    run::skip_time(HOURS_30);
    cluster.api_server.edited.notify_one();
    let has_log = |pod: &Pod| pod.has_log(SHARD);
    until(FAILOVER_MAX * 2, "the removal of the expired shard", || {
        !cluster.pods.iter().any(has_log)
    })
    .await;
    let pod = &cluster.pods[below(cluster.pods.len())];
    cluster.operator.open(pod.host, SHARD).await;
    ensure!(!has_log(pod), "a late request has created a removed log again");
    cluster.verify().await;
}

/// A shard stores a limited number of leases. Only expired ones make room for others, also after a failover.
pub(super) async fn many_leases() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let handle = cluster.gateways[1].handle(SHARD);
    let is_granted = async |consumer: usize| {
        let lease = Lease { consumer: consumer.to_string(), holder: 1 };
        matches!(handle.claim(&lease, Duration::ZERO).await, Ok(Claim::Granted { .. }))
    };
    cluster.pods.iter().for_each(|pod| pod.disk().set_faults(Faults::default()));
    for consumer in 0..HOLDERS_MAX {
        ensure!(is_granted(consumer).await, "lease {consumer} is refused");
    }
    cluster.pods[cluster.leader().await].kill();
    cluster.expect_writes(FAILOVER_MAX).await;
    for _ in 0..2 {
        ensure!(!is_granted(HOLDERS_MAX).await, "a lease has replaced one that has not expired");
    }
    sleep(LEASE).await;
    let is_replaced = is_granted(HOLDERS_MAX).await || is_granted(HOLDERS_MAX).await;
    ensure!(is_replaced, "expired leases keep a new one out");
    cluster.verify().await;
}

/// A write to the resource that changes no setting must not wake idle groups.
pub(super) async fn unchanged_settings() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    cluster.until_asleep().await;
    let sent = cluster.network.group_messages();
    cluster.api_server.publish();
    sleep(seconds(1)).await;
    ensure!(cluster.network.group_messages() == sent, "a new version has woken a group");
    cluster.verify().await;
}

/// After a restore of etcd, new settings have lower versions than those in the logs.
pub(super) async fn restored_catalog() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    cluster.fill(200 << 10).await;
    let api_server = &cluster.api_server;
    api_server.edit(|spec| spec.retention_period_hours = Some(72));
    api_server.change_key();
    let latest = api_server.latest();
    let stream = Arc::new(catalog::Stream { version: 1, ..(*latest.stream).clone() });
    let restored = Arc::new(Snapshot { stream, pods: latest.pods.clone() });
    cluster.hosts().into_iter().for_each(|pod| api_server.freeze(pod, Arc::clone(&restored)));
    sleep(millis(500)).await;
    cluster.clients.history().require_encryption();
    run::skip_time(HOURS_30);
    cluster.expect_writes(FAILOVER_MAX * 2).await;
    sleep(seconds(3)).await;
    cluster.verify().await;
}

/// A clock that is a year ahead must neither expire records nor give them its time.
pub(super) async fn clock_ahead() {
    let cluster = Cluster::start(Setup::busy(three_or_five())).await;
    cluster.reshard_and_change_key(seconds(6));
    let leader = cluster.leader().await;
    sleep(seconds(1)).await;
    let wrong = &cluster.pods[if per_mille(500) { leader } else { cluster.others(leader)[0] }];
    wrong.set_clock_ahead(YEAR);
    cluster.expect_writes(FAILOVER_MAX * 2).await;
    cluster.pods.iter().for_each(Pod::kill);
    cluster.network.set_only_candidate(wrong.host);
    cluster.pods.iter().for_each(Pod::start);
    sleep(seconds(3)).await;
    // It leads once its clock is right, and must still have all records.
    wrong.heal();
    sleep(seconds(2)).await;
    cluster.verify().await;
}

/// The leader trims the entries that one follower needs, and then the other follower is lost. The reset that follows
/// meets a power cut or disk errors.
pub(super) async fn trimmed_past_follower() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let [leader, behind, other] = cluster.roles().await;
    cluster.clients.history().may_expire = true;
    cluster.api_server.retain_bytes(192 << 10);
    cluster.isolate(behind.host);
    for round in 0..60 {
        cluster.expect_writes(FAILOVER_MAX).await;
        cluster.clients.clone().append(SHARD, cluster.gateways[1].handle(SHARD), 4_000).await;
        match round % 20 {
            0 => cluster.api_server.change_key(),
            4 | 8 | 18 => {
                cluster.clients.store_checkpoint(SHARD, &cluster.gateways[1].handle(SHARD), 1).await
            }
            _ => {}
        }
    }
    sleep(millis(1_500)).await;
    let start = async |pod: &Pod| cluster.local(pod.host).start_offset().await.ok();
    ensure!(Some(Offset(0)) < start(leader).await, "the leader has trimmed nothing");

    other.kill();
    cluster.network.heal();
    if per_mille(500) {
        behind.cut_power_within(40).await;
    } else {
        behind.disk().set_faults(Faults { sync_errors_per_mille: 100, ..healthy_disk() });
        sleep(seconds(2)).await;
    }
    behind.heal();
    cluster.expect_writes(FAILOVER_MAX * 2).await;
    leader.kill();
    other.start();
    cluster.leader_among(&[behind.host]).await;
    let (start, end) = (start(behind).await, cluster.known_end());
    ensure!(
        start.is_some_and(|start| start.0 + 10 < end.0),
        "the new leader has only {start:?} to {end}"
    );
    cluster.verify().await;
}

/// A pod whose catalog lacks a longer retention and a new key must neither delete records nor store plain ones.
pub(super) async fn stale_settings() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [_, stale, _] = cluster.roles().await;
    sleep(seconds(1)).await;
    cluster.api_server.freeze(stale.host, cluster.api_server.latest());
    cluster.api_server.edit(|spec| spec.retention_period_hours = Some(72));
    cluster.api_server.change_key();
    sleep(millis(500)).await;
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.clients.history().require_encryption();
    cluster.pods.iter().for_each(Pod::kill);
    run::skip_time(HOURS_30);
    cluster.network.set_only_candidate(stale.host);
    cluster.pods.iter().for_each(Pod::start);
    sleep(seconds(4)).await;
    cluster.verify().await;
}
