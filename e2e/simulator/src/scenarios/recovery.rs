//! Shards that have lost their majority, or return to a backup.

use storage::sim::Sim;
use tokio::time::sleep;

use crate::cluster::{Cluster, FAILOVER_MAX, RECOVERY_MAX, SHARD, three_or_five};
use crate::pod::{Pod, log_directory};
use crate::run::{self, below, ensure, millis, per_mille, pick, seconds, until, up_to};
use crate::setup::Setup;

/// Most volumes are lost, sometimes while the remaining replicas are behind, and sometimes after the close. The shard must
/// keep exactly the records of its newest remaining replica, also if the power fails during the recovery. Then a lost
/// volume returns, with records that the shard no longer has.
pub(super) async fn forced_recovery() {
    let replicas = three_or_five();
    let cluster = Cluster::start(Setup { probes: None, ..Setup::busy(replicas) }).await;
    sleep(seconds(1)).await;
    let leader = cluster.leader().await;
    let mut lost = cluster.others(leader);
    let remaining = lost.split_off(replicas / 2);
    lost.push(leader);
    for pod in remaining.iter().filter(|_| per_mille(700)) {
        cluster.isolate(*pod);
        sleep(up_to(seconds(1))).await;
    }
    if per_mille(300) {
        cluster.api_server.reshard(2);
        sleep(up_to(seconds(2))).await;
    }
    let returning = &cluster.pods[pick(&lost)];
    returning.cut_power();
    let old = returning.disk();
    for pod in lost.iter().map(|pod| &cluster.pods[*pod]) {
        lose_first_shard(pod);
    }
    sleep(seconds(1)).await;
    cluster.heal();
    sleep(seconds(2)).await;

    let end =
        |pod: &usize| Some((cluster.pods[*pod].progress(SHARD)?.replica.running()?.end, *pod));
    let (end, survivor) = remaining.iter().filter_map(end).max().expect("the replicas run");
    cluster.clients.history().lose_from(SHARD, end);
    cluster.api_server.set_recovery(true);
    if per_mille(500) {
        cluster.pods[survivor].cut_power_within(6).await;
        cluster.pods[survivor].start();
    }
    let has_leader = || cluster.hosts().into_iter().any(|pod| cluster.leading_term(pod).is_some());
    until(RECOVERY_MAX, "the survivor", has_leader).await;
    sleep(up_to(seconds(2))).await;
    cluster.api_server.set_recovery(false);
    cluster.until_settled().await;
    cluster.expect_writes(FAILOVER_MAX * 2).await;

    cluster.until_placed().await;
    returning.replace_disk(old);
    returning.start();
    sleep(seconds(2)).await;
    cluster.verify().await;
}

/// The children of the shard keep their replicas.
fn lose_first_shard(pod: &Pod) {
    pod.cut_power();
    let disk = pod.disk().snapshot();
    for (path, _) in disk.files(&log_directory(SHARD)) {
        disk.lose(&path);
    }
    pod.replace_disk(disk);
}

/// A volume is lost at any step of a reshard, also when it has the only log of a new shard, or one of its first two voters.
pub(super) async fn wiped_during_reshard() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    for _ in 0..3 {
        cluster.reshard();
        sleep(up_to(millis(400))).await;
        let pod = &cluster.pods[below(3)];
        pod.replace_disk(Sim::new(run::number()));
        pod.start();
        sleep(seconds(1)).await;
        cluster.until_settled().await;
        cluster.until_placed().await;
    }
    cluster.verify().await;
}

/// All volumes return to a snapshot, and so to an earlier term with another leader. The gateways keep running.
pub(super) async fn restored_volumes() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.until_asleep().await;
    let snapshots: Vec<_> = cluster.pods.iter().map(|pod| pod.disk().snapshot()).collect();
    for _ in 0..4 {
        let leader = &cluster.pods[cluster.leader().await];
        leader.stop().await;
        leader.start();
        sleep(seconds(3)).await;
    }
    let last = cluster.leader().await;
    let elections = cluster.pods[last].metric("leat_replica_elections_total");
    ensure!(elections != 0, "the metrics of the leader report no election");
    cluster.pods.iter().zip(snapshots).for_each(|(pod, snapshot)| pod.replace_disk(snapshot));
    cluster.network.forget_leaders();
    cluster.network.set_only_candidate(cluster.others(last)[0]);
    cluster.pods.iter().for_each(|pod| pod.start());
    cluster.expect_writes(FAILOVER_MAX * 2).await;
    cluster.verify().await;
}
