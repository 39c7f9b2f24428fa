//! Disks and memory that run out.

use std::time::Duration;

use futures_util::future::join_all;
use model::Offset;
use shard::{Lease, Pacing, Unavailable};
use storage::Storage;
use storage::sim::Sim;
use tokio::time::sleep;

use crate::cluster::{Cluster, FAILOVER_MAX, RECOVERY_MAX, SHARD};
use crate::pod::Pod;
use crate::run::{self, below, ensure, millis, per_mille, pick, seconds, until, within};
use crate::setup::Setup;

const DISK_BYTES: u64 = 10 << 20;
const RECORD_BYTES: usize = 40 << 10;

fn is_full(pod: &Pod) -> bool {
    pod.progress(SHARD)
        .is_some_and(|it| it.lacks_space || it.unavailable == Some(Unavailable::DiskFull))
}

/// Gives a disk room for some records beyond its reserve. Another file takes the rest, which saves the time to fill it.
pub(super) fn limit_space(pod: &Pod) {
    leave_free(&pod.disk(), (1 << 20) + below(300 << 10) as u64);
}

fn leave_free(disk: &Sim, free_bytes: u64) {
    disk.set_space(DISK_BYTES);
    disk.replace(
        "/other".as_ref(),
        &vec![0; (DISK_BYTES - disk.used_bytes() - free_bytes) as usize],
    );
}

/// Returns false if the record was refused.
pub(super) async fn write(cluster: &Cluster) -> bool {
    sleep(millis(100)).await;
    let id = cluster
        .clients
        .clone()
        .append(SHARD, cluster.gateways[1].handle(SHARD), RECORD_BYTES)
        .await;
    cluster.clients.history().is_stored(id)
}

/// Returns true if the checkpoint was stored.
async fn store_checkpoint(cluster: &Cluster) -> bool {
    let handle = cluster.gateways[1].handle(SHARD);
    let lease = Lease { consumer: "archive".to_owned(), holder: 1 };
    handle.claim(&lease, Duration::ZERO).await.is_ok()
        && handle.set_checkpoint(&lease, &lease.consumer, Offset(1)).await.is_ok()
}

/// Reads, and stores more checkpoints than fit into the segments that exist.
async fn consume(cluster: &Cluster) {
    let handle = cluster.gateways[1].handle(SHARD);
    let steps = async {
        for _ in 0..24 {
            while handle.start_offset().await.is_err()
                || cluster
                    .clients
                    .read(SHARD, &handle, cluster.known_end(), Duration::ZERO)
                    .await
                    .is_err()
                || !store_checkpoint(cluster).await
            {
                sleep(millis(100)).await;
            }
        }
    };
    within(FAILOVER_MAX * 2, "reads and checkpoints on full disks", steps).await;
}

/// Other files take all space of most disks, so soon nothing commits. A lower retention must free them nevertheless.
pub(super) async fn full_disks() {
    let cluster = Cluster::start(Setup { writes: Some(millis(30)), ..Setup::busy(3) }).await;
    let full: Vec<_> = cluster.others(below(3)).into_iter().map(|pod| &cluster.pods[pod]).collect();
    until(seconds(30), "records", || full.iter().all(|pod| 1 << 20 < pod.disk().used_bytes()))
        .await;
    full.iter().for_each(|pod| pod.disk().set_space(1 << 20));
    let is_silent = |pod: &&Pod| {
        pod.progress(SHARD).is_some_and(|it| it.unavailable == Some(Unavailable::DiskFull))
    };
    // Only commands can take the reserve of a disk.
    let use_reserve = async {
        loop {
            store_checkpoint(&cluster).await;
            sleep(millis(20)).await;
        }
    };
    tokio::select! {
        () = until(RECOVERY_MAX * 2, "full disks", || full.iter().all(is_silent)) => {}
        // With a journal, the small records of the writers take too little space.
        () = cluster.fill(usize::MAX) => {}
        () = use_reserve => {}
    }
    if per_mille(500) {
        full.iter().for_each(|pod| pod.kill());
        full.iter().for_each(|pod| pod.start());
    }
    cluster.reshard_and_change_key(seconds(2));
    sleep(seconds(1)).await;
    cluster.clients.history().may_expire = true;
    cluster.api_server.retain_bytes(64 << 10);
    cluster.expect_writes(FAILOVER_MAX * 3).await;
    cluster.verify().await;
}

/// Records fill all disks at about the same time. Consumers go on, also after a restart of the leader.
pub(super) async fn filling_disks() {
    let replicas = pick(&[1, 3, 3, 5]);
    let cluster = Cluster::start(Setup::idle(replicas)).await;
    cluster.pods[..replicas].iter().for_each(limit_space);
    within(RECOVERY_MAX, "full disks", async { while write(&cluster).await {} }).await;
    consume(&cluster).await;
    let is_stored = within(seconds(1), "the refusal of a record", write(&cluster)).await;
    ensure!(!is_stored, "full disks have taken a record");

    let leader = &cluster.pods[if replicas == 1 { 0 } else { cluster.leader().await }];
    leader.kill();
    leader.start();
    consume(&cluster).await;
    cluster.clients.history().may_expire = true;
    cluster.api_server.retain_bytes(64 << 10);
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.verify().await;
}

/// A majority has space and takes all records. The full disk keeps its reserve, which its other shards may need.
pub(super) async fn one_full_disk() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let full = &cluster.pods[below(3)];
    limit_space(full);
    for _ in 0..40 {
        ensure!(write(&cluster).await, "a majority with space has refused a record");
    }
    let free_bytes = DISK_BYTES - full.disk().used_bytes();
    ensure!(is_full(full) && 256 << 10 < free_bytes, "the full disk has {free_bytes} bytes left");
    full.kill();
    full.start();
    let node = run::poll(|| full.node()).await;
    within(FAILOVER_MAX, "the readiness of the full pod", node.until_caught_up()).await;
    cluster.verify().await;
}

/// A new volume has room for the packs of a log, but not for its segments. Other shards on it must not meet a full disk.
pub(super) async fn catch_up_from_packs() {
    const FREE_BYTES: usize = 4 << 20;
    let cluster = Cluster::start(Setup {
        pack_delay: Some(seconds(120)),
        bundle_time: millis(100),
        pacing: Pacing { catch_up_bytes_per_second: 2 << 20, ..Pacing::default() },
        ..Setup::idle(3)
    })
    .await;
    cluster.fill(FREE_BYTES).await;
    // The leader must read the entries from its disk.
    for pod in cluster.pods.iter() {
        pod.stop().await;
        pod.start();
    }
    let [_, wiped, _] = cluster.roles().await;
    wiped.replace_disk(Sim::new(run::number()));
    wiped.disk().storage().create_dir_all("/".as_ref()).await.expect("the disk works");
    leave_free(&wiped.disk(), FREE_BYTES as u64);
    wiped.start();
    let has_ended = || is_full(wiped) || wiped.progress(SHARD).is_some_and(|it| it.has_caught_up);
    until(RECOVERY_MAX * 2, "the new replica", has_ended).await;
    ensure!(!is_full(wiped), "catching up has filled the disk");
    cluster.verify().await;
}

/// The disk of a follower hangs under load. Neither end of its link may pile up entries, and the other follower goes on.
pub(super) async fn stalled_receiver() {
    const BUDGET_BYTES: usize = 256 << 10;
    let setup = Setup { uses_links: true, link_bytes_max: BUDGET_BYTES, ..Setup::idle(3) };
    let cluster = Cluster::start(setup).await;
    let [leader, stalled, other] = cluster.roles().await;
    let before = cluster.network.received_bytes(stalled.host);
    stalled.disk().stall(seconds(5));
    let writers = (0..4).map(|_| cluster.fill(8 * RECORD_BYTES));
    within(seconds(2), "writes without one follower", join_all(writers)).await;
    // Links go on while their pods are paused, so the follower gets what was queued, and nothing else.
    leader.set_paused(true);
    other.set_paused(true);
    sleep(seconds(7)).await;
    let held = cluster.network.received_bytes(stalled.host) - before;
    ensure!(held < 4 * BUDGET_BYTES, "the queues for one follower have held {held} bytes");
    cluster.verify().await;
}
