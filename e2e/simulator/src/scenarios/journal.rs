//! The journal, which the shards of a pod share.

use std::rc::Rc;

use model::ShardId;
use storage::sim::Faults;
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::disks::damage;
use super::random::{inject_all, random_setup};
use crate::cluster::{Cluster, FAILOVER_MAX, SHARD};
use crate::pod::{Pod, healthy_disk, journal_directory};
use crate::run::{below, ensure, millis, per_mille, pick, seconds, up_to};
use crate::setup::Setup;

/// Too large for the journal.
const LARGE_BYTES: usize = 33 << 10;

async fn append(cluster: &Cluster, shard: ShardId, bytes: usize) {
    cluster.clients.clone().append(shard, cluster.gateways[1].handle(shard), bytes).await;
}

async fn append_mixed(cluster: Rc<Cluster>) {
    append(&cluster, SHARD, if per_mille(150) { LARGE_BYTES } else { 8 + below(2_000) }).await;
}

/// Random faults, while commits go to the journal and past it.
pub(super) async fn random_journal_faults() {
    let buffer_bytes_max = Some(pick(&[2 << 10, 8 << 10, 256 << 10]));
    let setup = random_setup(Setup::busy(pick(&[1, 3])));
    let cluster = Cluster::start(Setup { buffer_bytes_max, stores_receipts: true, ..setup }).await;
    let faults = spawn_local(inject_all(cluster.clone()));
    while !faults.is_finished() {
        spawn_local(append_mixed(cluster.clone()));
        sleep(up_to(millis(400))).await;
    }
    cluster.verify().await;
}

/// BookKeeper #3329: a journal was trimmed although one of its users had not flushed. Here, a slow shard keeps its entries in
/// the journal while a busy one fills it many times.
pub(super) async fn slow_shard_beside_a_busy_one() {
    let cluster = Cluster::start(Setup { shards: 2, ..Setup::idle(3) }).await;
    for _ in 0..3 {
        for _ in 0..3 {
            append(&cluster, ShardId(1), 8).await;
        }
        for _ in 0..20 + below(20) {
            append(&cluster, SHARD, 500).await;
        }
        let pod = &cluster.pods[below(3)];
        let bytes: usize = pod.disk().files(&journal_directory()).values().map(Vec::len).sum();
        ensure!(bytes <= 160 << 10, "the journal has grown to {bytes} bytes");
        spawn_local(append_mixed(cluster.clone()));
        pod.cut_power_within(10).await;
        cluster.pods.iter().for_each(Pod::cut_power);
        cluster.heal();
        cluster.expect_writes(FAILOVER_MAX * 2).await;
    }
    cluster.verify().await;
}

/// Ra #299: a replica lost its journal, and went on with a shorter log. Here, only that replica and one that lags remain.
pub(super) async fn damaged_journal() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let [leader, damaged, lagging] = cluster.roles().await;
    cluster.isolate(lagging.host);
    for _ in 0..3 + below(20) {
        append(&cluster, SHARD, 8).await;
    }
    // The journal has written its durable mark by then, and the shard has not.
    sleep(seconds(2)).await;
    damaged.kill();
    leader.kill();
    let disk = damaged.disk();
    match per_mille(300) {
        true => disk.files(&journal_directory()).keys().for_each(|path| disk.lose(path)),
        false => damage(&disk, &journal_directory()),
    }
    cluster.network.heal();
    cluster.network.set_only_candidate(damaged.host);
    damaged.start();
    if per_mille(500) {
        damaged.cut_power_within(60).await;
        damaged.start();
    }
    sleep(seconds(4)).await;
    cluster.verify().await;
}

/// The disk fills up while a shard has buffered entries, and the power fails.
pub(super) async fn mixed_sizes_on_a_full_disk() {
    let cluster = Cluster::start(Setup::busy(1)).await;
    let pod = cluster.pods.iter().find(|pod| pod.has_log(SHARD)).expect("a pod has the shard");
    for _ in 0..3 {
        let full_at = below(20);
        for step in 0..20 {
            if step == full_at {
                pod.disk()
                    .set_faults(Faults { writes_need_space: per_mille(500), ..healthy_disk() });
                pod.disk().set_space(pod.disk().used_bytes() + below(64 << 10) as u64);
            }
            spawn_local(append_mixed(cluster.clone()));
            sleep(up_to(millis(100))).await;
        }
        pod.cut_power_within(10).await;
        pod.start();
        sleep(up_to(seconds(1))).await;
        cluster.heal();
        cluster.expect_writes(seconds(60)).await;
    }
    cluster.verify().await;
}
