//! Disks that lose power, data or speed.

use std::path::Path;

use shard_log::format::{decode_batch, encode_batch};
use storage::BLOCK_BYTES;
use storage::sim::{Faults, Sim};
use tokio::time::sleep;

use crate::cluster::{Cluster, FAILOVER_MAX, SHARD, three_or_five};
use crate::pod::{Pod, healthy_disk, log_directory};
use crate::run::{self, below, ensure, millis, per_mille, pick, seconds, trace, until, up_to};
use crate::setup::Setup;

/// NATS 2.12.1 acknowledged writes before their flush.
pub(super) async fn power_cuts() {
    let cluster = Cluster::start(Setup::busy(three_or_five())).await;
    for is_everywhere in [false, true] {
        let leader = cluster.leader().await;
        cluster.pods[cluster.others(leader)[0]].set_paused(!is_everywhere);
        cluster.expect_writes(FAILOVER_MAX).await;
        sleep(up_to(millis(300))).await;
        match is_everywhere {
            true => cluster.pods.iter().for_each(Pod::cut_power),
            false => cluster.pods[leader].cut_power(),
        }
        sleep(up_to(seconds(1))).await;
        cluster.heal();
    }
    cluster.verify().await;
}

/// NATS lost writes after damage on a minority. Here, only the damaged replica and one that lags remain.
pub(super) async fn damaged_replica() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [leader, damaged, lagging] = cluster.roles().await;
    cluster.isolate(lagging.host);
    sleep(millis(500) + up_to(seconds(1))).await;
    // One disk cannot tell damage to its last batch from an interrupted write, unless a durable mark follows.
    damaged.stop().await;
    leader.kill();
    damage(&damaged.disk(), &log_directory(SHARD));
    damaged.is_damaged.set(true);
    cluster.network.heal();
    cluster.network.set_only_candidate(damaged.host);
    damaged.start();
    sleep(seconds(4)).await;
    cluster.verify().await;
}

/// Flips a bit in a file, shortens it or removes it. The newest segment is the most likely one.
pub(super) fn damage(disk: &Sim, directory: &Path) {
    let files: Vec<_> = disk.files(directory).into_iter().collect();
    let newest =
        files.iter().rfind(|(path, content)| path.extension().is_some() && content[0] != 0);
    let (path, content) =
        newest.filter(|_| per_mille(500)).cloned().unwrap_or_else(|| pick(&files));
    let (kind, position) = (below(3), below(content.len() / BLOCK_BYTES) * BLOCK_BYTES);
    trace(("damage", &path, kind, position));
    match kind {
        0 => disk.flip_bit(&path, position + below(100)),
        1 => disk.replace(&path, &content[..position]),
        _ => disk.lose(&path),
    }
}

/// After a rollback, a pod finds data of a later version. Its group works, but the replica is no loss to repair.
pub(super) async fn later_format() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [_, rolled_back, _] = cluster.roles().await;
    rolled_back.stop().await;
    let (disk, directory) = (rolled_back.disk(), log_directory(SHARD));
    let (path, content) = disk.files(&directory).pop_first().expect("the replica has a segment");
    let head = decode_batch(&content).expect("a segment begins with its head");
    disk.replace(&path, &encode_batch(&head, &[b"a later payload"]).1);
    let files = disk.files(&directory);
    rolled_back.start();
    sleep(seconds(8)).await;
    ensure!(disk.files(&directory) == files, "a replica of a later format was changed");
    disk.replace(&path, &content);
    cluster.verify().await;
}

/// NATS lost a whole stream after crashes. Here they interrupt the creation of replicas.
pub(super) async fn interrupted_creation() {
    let cluster = Cluster::start(Setup::idle(three_or_five())).await;
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.api_server.reshard(2);
    for _ in 0..3 {
        let pod = &cluster.pods[below(cluster.pods.len())];
        pod.cut_power_within(60).await;
        pod.start();
    }
    cluster.verify().await;
}

/// Kafka's KIP-966: a replica that had lost its data took part in an election. Here, two replicas have the records. One
/// is wiped, and the other is down.
pub(super) async fn wiped_volume() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [leader, wiped, lagging] = cluster.roles().await;
    cluster.isolate(lagging.host);
    cluster.expect_writes(FAILOVER_MAX).await;
    leader.kill();
    wiped.replace_disk(Sim::new(run::number()));
    wiped.start();
    cluster.network.heal();
    sleep(seconds(4)).await;
    let terms = [wiped, lagging].map(|pod| cluster.leading_term(pod.host));
    ensure!(
        terms == [None, None],
        "replicas without the acknowledged records have elected a leader"
    );
    cluster.verify().await;
}

/// TiKV #994 and etcd #10166: a follower that had lost entries panicked.
pub(super) async fn old_volume() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [_, restored, _] = cluster.roles().await;
    sleep(up_to(seconds(1))).await;
    let snapshot = restored.disk().snapshot();
    for _ in 0..3 {
        cluster.expect_writes(FAILOVER_MAX).await;
    }
    sleep(millis(100)).await;
    restored.replace_disk(snapshot);
    // The second time, no leader reveals the loss.
    for _ in 0..2 {
        restored.start();
        let reason = || restored.progress(SHARD)?.unavailable.map(|reason| reason.to_string());
        let is_lost = || reason().is_some_and(|reason| reason.contains("is outdated"));
        until(seconds(2), "the report of the loss", is_lost).await;
        restored.cut_power();
        cluster.isolate(restored.host);
    }
    cluster.verify().await;
}

/// TiKV #18916: a leader with a hung disk was not replaced. etcd #15247: a stalled leader ended leases.
pub(super) async fn hung_disk() {
    let setup = Setup { probes: Some(millis(100)), ..Setup::busy(three_or_five()) };
    let cluster = Cluster::start(setup).await;
    let leader = cluster.leader().await;
    sleep(millis(500)).await;
    trace(("stall", leader));
    cluster.pods[leader].disk().stall(FAILOVER_MAX + seconds(1));
    // The first write may get stuck with the leader.
    sleep(millis(1_200)).await;
    cluster.expect_writes(FAILOVER_MAX - seconds(1)).await;
    sleep(seconds(1)).await;
    cluster.verify().await;
}

/// TigerBeetle was slow with one node down.
pub(super) async fn slow_follower() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [_, slow, _] = cluster.roles().await;
    cluster.expect_writes(FAILOVER_MAX).await;
    slow.disk().set_faults(Faults { latency_max: millis(800), ..healthy_disk() });
    for _ in 0..10 {
        cluster.expect_writes(millis(200)).await;
        sleep(millis(200)).await;
    }
    cluster.verify().await;
}

/// All disks take longer than an election timeout, as when they are throttled, and then the leader dies.
pub(super) async fn slow_disks() {
    // Commits wait for each new segment of the journal. With small ones, most commits would take several seconds.
    let cluster = Cluster::start(Setup { journal_segment_bytes: 1 << 20, ..Setup::busy(3) }).await;
    let leader = cluster.leader().await;
    let (latency_min, latency_max) = (millis(500), millis(900));
    for pod in cluster.pods.iter() {
        pod.disk().set_faults(Faults { latency_min, latency_max, ..healthy_disk() });
    }
    cluster.expect_writes(seconds(60)).await;
    cluster.pods[leader].kill();
    cluster.expect_writes(seconds(60)).await;
    cluster.verify().await;
}

/// TigerBeetle #2681: damaged padding failed an assertion. Here it must not even cost the replica.
pub(super) async fn damaged_padding() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    sleep(seconds(2)).await;
    let pod = &cluster.pods[below(3)];
    pod.stop().await;
    for (path, content) in pod.disk().files(&log_directory(SHARD)) {
        for (at, block) in content.chunks(BLOCK_BYTES).enumerate() {
            // Only a batch that ends within the block can be decoded from it.
            if decode_batch(block).is_ok_and(|header| (header.length as usize) < BLOCK_BYTES) {
                pod.disk().flip_bit(&path, (at + 1) * BLOCK_BYTES - 1);
            }
        }
    }
    cluster.verify().await;
}
