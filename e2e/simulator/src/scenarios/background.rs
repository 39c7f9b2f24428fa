//! The work that no client asks for: scrubbing, catching up and balancing leaders.

use replica::MessageKind;
use shard::Pacing;
use storage::BLOCK_BYTES;
use storage::sim::Sim;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep};

use crate::cluster::{Cluster, FAILOVER_MAX, RECOVERY_MAX, SHARD, three_or_five};
use crate::network::{pod_name, pod_number};
use crate::pod::{Pod, log_directory};
use crate::run::{self, below, ensure, millis, per_mille, seconds, trace, until, within};
use crate::setup::Setup;

/// Two of three running replicas are damaged in old segments, which nobody reads. Both stay while the third is down.
pub(super) async fn scrubbed_damage() {
    let pacing = Pacing { scrub_interval: seconds(3), ..Pacing::default() };
    let cluster = Cluster::start(Setup { pacing, ..Setup::idle(3) }).await;
    cluster.fill(400 << 10).await;
    cluster.until_asleep().await;
    let pods = cluster.some_pods(3);
    let [first, second, intact] = [0, 1, 2].map(|at| &cluster.pods[pods[at]]);
    let member = |pod: &Pod| {
        let members = pod.progress(SHARD)?.machine.members()?.clone();
        let own = members.list().iter().find(|member| member.pod == pod_name(pod.host));
        own.filter(|_| members.is_complete()).map(|member| member.id)
    };
    let before = [first, second].map(member);
    let is_down = per_mille(500);
    if is_down {
        intact.kill();
    }
    damage_segment(first, 1);
    if is_down {
        for _ in 0..12 {
            cluster.expect_writes(FAILOVER_MAX).await;
            sleep(seconds(1)).await;
        }
        intact.start();
    }
    damage_segment(second, 3);
    let are_replaced = || {
        let after = [first, second].map(member);
        after.iter().zip(&before).all(|(after, before)| after.is_some() && after != before)
    };
    until(RECOVERY_MAX * 3, "the replacement of both replicas", are_replaced).await;
    cluster.verify().await;
}

/// Flips a bit in the head or in the first batch of a segment, unless the log has just been deleted.
fn damage_segment(pod: &Pod, number: usize) {
    let files = pod.disk().files(&log_directory(SHARD));
    if let Some(path) = files.keys().nth(number) {
        trace(("damage", pod.host, path));
        pod.disk().flip_bit(path, below(2) * BLOCK_BYTES + below(50));
    }
}

/// A new replica copies old records at the limit, although the shard takes records faster. The limit does not hold up commits.
pub(super) async fn limited_catch_up() {
    const LIMIT: usize = 256 << 10;
    let pacing = Pacing { catch_up_bytes_per_second: LIMIT as u64, ..Pacing::default() };
    let cluster = Cluster::start(Setup { pacing, ..Setup::idle(3) }).await;
    let [leader, wiped, other] = cluster.roles().await;
    cluster.fill(12 * LIMIT).await;
    // These writes have raised the limit if a follower was briefly behind.
    cluster.until_asleep().await;
    let writer = cluster.clone();
    let writer = spawn_local(async move {
        loop {
            writer.fill(LIMIT / 3).await;
            sleep(millis(300)).await;
        }
    });
    wiped.replace_disk(Sim::new(run::number()));
    wiped.start();
    let started = Instant::now();
    let fault = || wiped.progress(SHARD)?.follower_fault;
    if per_mille(500) {
        writer.abort();
        until(seconds(7), "the report of the lag", || fault() == Some(wire::FOLLOWER_BEHIND)).await;
        cluster.until_placed().await;
        ensure!(seconds(7) < started.elapsed(), "the copy took only {:?}", started.elapsed());
    } else {
        within(seconds(15), "the copy", cluster.until_placed()).await;
        writer.abort();
    }
    until(seconds(1), "the end of the lag", || fault().is_none()).await;

    cluster.network.separate(&[leader.host], &[wiped.host]);
    cluster.fill(12 * LIMIT).await;
    cluster.network.heal();
    other.kill();
    cluster.expect_writes(seconds(3)).await;
    cluster.verify().await;
}

/// The preferred leader gets the leadership back, but not at once, and no client notices.
pub(super) async fn balanced_leaders() {
    let pacing = Pacing { balance_delay: seconds(3), ..Pacing::default() };
    let cluster = Cluster::start(Setup { pacing, ..Setup::idle(three_or_five()) }).await;
    let placement = cluster.api_server.placement(SHARD).expect("the shard is replicated");
    let preferred = pod_number(placement.preferred_leader.as_ref().expect("a catalog names it"));
    cluster.leader_among(&[preferred]).await;
    cluster.pods[preferred].stop().await;
    cluster.leader_among(&cluster.others(preferred)).await;
    cluster.pods[preferred].start();
    sleep(seconds(3)).await;
    ensure!(cluster.leading_term(preferred).is_none(), "a pod leads that has just started");
    let change =
        until(seconds(12), "the preferred leader", || cluster.leading_term(preferred).is_some());
    if per_mille(500) {
        cluster.expect_no_failed_write(change).await;
    } else {
        change.await;
    }
    cluster.expect_writes(millis(300)).await;
    cluster.verify().await;
}

/// A restarted follower gets heartbeats long before the entries that it has missed. Its pod must not become ready.
pub(super) async fn delayed_catch_up() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let [leader, behind, _] = cluster.roles().await;
    behind.stop().await;
    cluster.fill(400 << 10).await;
    let host = behind.host;
    cluster
        .network
        .set_filter(move |packet| packet.to != host || packet.kind != MessageKind::Append);
    behind.start();
    let node = run::poll(|| behind.node()).await;
    let is_ready = tokio::time::timeout(seconds(7), node.until_caught_up()).await.is_ok();
    ensure!(!is_ready, "a pod is ready although its replica lacks records");
    let lag = || {
        ["leat_replica_followers_behind", "leat_replica_lag_entries"].map(|it| behind.metric(it))
    };
    ensure!(matches!(lag(), [1, (10..)]), "the metrics report a lag of {:?}", lag());
    let leaders = [leader, behind].map(|pod| pod.metric("leat_replica_leaders"));
    ensure!(leaders == [1, 0], "the metrics report {leaders:?} leaders");
    cluster.network.heal();
    within(seconds(2), "the readiness of the pod", node.until_caught_up()).await;
    until(seconds(1), "the end of the lag", || lag() == [0, 0]).await;
    cluster.verify().await;
}
