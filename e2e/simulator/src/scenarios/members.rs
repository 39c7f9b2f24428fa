//! Replicas that are added, moved, removed and replaced.

use std::time::Duration;

use futures_util::future::join_all;
use shard::{Claim, Lease};
use storage::sim::{Faults, Sim};
use tokio::time::sleep;
use wire::{Call, Refusal, Reply};

use crate::api_server::shard_ref;
use crate::cluster::{Cluster, FAILOVER_MAX, RECOVERY_MAX, SHARD};
use crate::network::{GATEWAYS, OPERATOR, pod_name};
use crate::pod::{Pod, healthy_disk, log_directory};
use crate::run::{self, below, ensure, millis, per_mille, pick, seconds, until, up_to};
use crate::setup::Setup;

/// etcd #7625 and Camunda #55856: members were forgotten at a restart. Here the power fails at any step from one replica
/// to three, to five and back to one. As soon as a change is complete, the removed pods are gone and the others restart.
pub(super) async fn growing_and_shrinking() {
    let cluster = Cluster::start(Setup { pods: 5, ..Setup::busy(1) }).await;
    for count in [3, pick(&[3, 5]), 1] {
        sleep(up_to(seconds(1))).await;
        let wanted = cluster.some_pods(count);
        cluster.api_server.replicate_on(&wanted);
        sleep(up_to(millis(300))).await;
        let pod = &cluster.pods[below(5)];
        pod.cut_power_within(30).await;
        pod.start();
        let is_complete = || cluster.api_server.placement(SHARD).is_some_and(|it| it.is_complete);
        until(RECOVERY_MAX, "the change", is_complete).await;
        cluster.pods.iter().for_each(Pod::cut_power);
        wanted.iter().for_each(|pod| cluster.pods[*pod].start());
        cluster.expect_writes(FAILOVER_MAX * 3).await;
        cluster.heal();
        cluster.until_placed().await;
        let has_log = |pod: &Pod| pod.has_log(SHARD) == wanted.contains(&pod.host);
        ensure!(cluster.pods.iter().all(has_log), "a pod has kept a replica that is not wanted");
    }
    cluster.verify().await;
}

/// Without faults, clients notice no change: their writes succeed, and they keep their leases.
pub(super) async fn unnoticed_changes() {
    let cluster = Cluster::start(Setup { pods: 5, uses_links: true, ..Setup::idle(1) }).await;
    let handle = cluster.gateways[1].handle(SHARD);
    let claim = async |holder| {
        handle.claim(&Lease { consumer: "consumer".into(), holder }, Duration::ZERO).await
    };
    for count in [3, 5, 3, 1] {
        ensure!(matches!(claim(1).await, Ok(Claim::Granted { .. })), "the holder lost its lease");
        cluster.api_server.replicate_on(&cluster.some_pods(count));
        cluster.expect_no_failed_write(cluster.until_placed()).await;
        ensure!(claim(2).await == Ok(Claim::Held), "two processes have the lease");
    }
    cluster.verify().await;
}

/// Each pod in turn loses its volume, gets an old one, or is damaged. The leader replaces its replica, without the
/// operator, and also if the power fails meanwhile.
pub(super) async fn replaced_in_turn() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    cluster.network.separate(&[OPERATOR], &cluster.hosts());
    for pod in cluster.pods.iter() {
        let old = pod.disk().snapshot();
        sleep(seconds(1)).await;
        // Only a running leader reveals an old volume.
        let leads = cluster.leader().await == pod.host;
        pod.stop().await;
        match below(3) {
            0 if !leads => pod.replace_disk(old),
            1 => lose_newest_segment(pod),
            _ => pod.replace_disk(Sim::new(run::number())),
        }
        pod.start();
        if per_mille(500) {
            sleep(up_to(seconds(1))).await;
            pod.cut_power_within(20).await;
            pod.start();
        }
        sleep(seconds(1)).await;
        cluster.until_placed().await;
    }
    cluster.verify().await;
}

fn lose_newest_segment(pod: &Pod) {
    let files = pod.disk().files(&log_directory(SHARD));
    let newest =
        files.iter().rfind(|(path, content)| path.extension().is_some() && content[0] != 0);
    pod.disk().lose(newest.expect("a log has a segment").0);
}

/// Both followers restart with damage, while their leader still sends heartbeats. Their files must stay, so that an
/// administrator can restore the missing ones.
pub(super) async fn damaged_majority() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [_, followers @ ..] = cluster.roles().await;
    sleep(seconds(1)).await;
    join_all(followers.map(Pod::stop)).await;
    let intact = followers.map(|pod| pod.disk().snapshot());
    followers.into_iter().for_each(lose_newest_segment);
    let files = || followers.map(|pod| pod.disk().files(&log_directory(SHARD)));
    let before = files();
    followers.into_iter().for_each(Pod::start);
    sleep(seconds(5)).await;
    ensure!(files() == before, "the files of a damaged replica have changed");
    followers.into_iter().zip(intact).for_each(|(pod, disk)| pod.replace_disk(disk));
    cluster.verify().await;
}

/// Neon #12187: a late request deleted what had been created again. Here a replica moves away and back, and then its pod
/// gets the catalog that releases it.
pub(super) async fn moved_away_and_back() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    cluster.api_server.replicate_on(&[1, 2]);
    cluster.until_placed().await;
    let snapshots = cluster.api_server.snapshots.borrow().clone();
    let releasing = snapshots.into_iter().find(|snapshot| {
        snapshot.stream.placements.get(&SHARD).is_some_and(|it| it.releases(&pod_name(0)))
    });
    cluster.api_server.replicate_on(&[0]);
    cluster.until_placed().await;
    cluster.pods[0].kill();
    cluster.api_server.freeze(0, releasing.expect("the move was complete"));
    cluster.pods[0].start();
    sleep(seconds(1)).await;
    cluster.verify().await;
}

/// The founder gets its volume from before the group existed, or from when it was the only voter, and cannot reach the
/// others. It must not take records.
pub(super) async fn old_founder() {
    let cluster = Cluster::start(Setup::busy(1)).await;
    let founder = &cluster.pods[0];
    if per_mille(500) {
        cluster.isolate(founder.host);
        cluster.api_server.replicate_on(&[0, 1, 2]);
    }
    sleep(seconds(1)).await;
    let old = founder.disk().snapshot();
    cluster.network.heal();
    cluster.api_server.replicate_on(&[0, 1, 2]);
    cluster.until_placed().await;
    cluster.expect_writes(FAILOVER_MAX).await;
    // The founder's catalog has to know of the group.
    sleep(millis(100)).await;
    founder.replace_disk(old);
    cluster.isolate(founder.host);
    founder.start();
    sleep(seconds(2)).await;
    cluster.clients.clone().append(SHARD, cluster.local(founder.host), 8).await;
    cluster.verify().await;
}

/// Neon #11838: a late request created a log again. Here the leader returns with an empty volume and the catalog from
/// before its shard had a log, and is asked to open the shard.
pub(super) async fn late_open() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let [wiped, ..] = cluster.roles().await;
    cluster.expect_writes(FAILOVER_MAX).await;
    wiped.replace_disk(Sim::new(run::number()));
    let snapshots = cluster.api_server.snapshots.borrow().clone();
    let pending = snapshots.into_iter().find(|snapshot| !snapshot.pods.is_empty());
    cluster.api_server.freeze(wiped.host, pending.expect("the shard was placed"));
    wiped.start();
    sleep(millis(100)).await;
    ensure!(cluster.operator.open(wiped.host, SHARD).await, "the pod creates no log");
    cluster.clients.clone().append(SHARD, cluster.local(wiped.host), 8).await;
    cluster.verify().await;
}

/// A single replica with a full disk cannot found its group. It must go on deleting, and found the group afterwards.
pub(super) async fn founding_on_a_full_disk() {
    let cluster = Cluster::start(Setup { writes: Some(millis(30)), ..Setup::busy(1) }).await;
    let disk = cluster.pods[0].disk();
    sleep(seconds(2)).await;
    disk.set_faults(Faults { writes_need_space: per_mille(500), ..healthy_disk() });
    disk.set_space(disk.used_bytes());
    sleep(seconds(1)).await;
    cluster.api_server.replicate_on(&[0, 1, 2]);
    sleep(seconds(2)).await;
    cluster.clients.history().may_expire = true;
    cluster.api_server.retain_bytes(64 << 10);
    cluster.until_placed().await;
    cluster.verify().await;
}

/// TigerBeetle panicked in upgrades. Here a shard grows while a wanted pod and a gateway speak only version 1.
pub(super) async fn mixed_versions() {
    let cluster = Cluster::start(Setup { uses_links: true, ..Setup::busy(1) }).await;
    let (network, old_gateway) = (&cluster.network, GATEWAYS[1]);
    network.set_outdated(&[2, old_gateway]);
    cluster.hosts().into_iter().for_each(|pod| network.reset_connections(pod));
    cluster.api_server.freeze(old_gateway, cluster.api_server.latest());
    cluster.api_server.replicate_on(&[0, 1, 2]);
    sleep(seconds(2)).await;
    cluster.expect_writes(FAILOVER_MAX).await;
    let members = cluster.local(0).progress().machine.members().map(|it| it.list().len());
    ensure!(members == Some(2), "the group has {members:?} members, learners included");
    let reply = network.peer(old_gateway, 1).call(Call::StartOffset(shard_ref(SHARD))).await;
    ensure!(reply == Ok(Reply::Refused(Refusal::NotHere)), "a follower answers {reply:?}");

    network.set_outdated(&[]);
    cluster.hosts().into_iter().for_each(|pod| network.reset_connections(pod));
    cluster.verify().await;
}

/// A pod that stops passes its leaderships on, so writes do not wait for an election timeout.
pub(super) async fn rolling_restart() {
    let cluster = Cluster::start(Setup { shards: 2, uses_links: true, ..Setup::busy(3) }).await;
    for pod in cluster.pods.iter() {
        cluster.expect_writes(FAILOVER_MAX).await;
        pod.stop().await;
        cluster.expect_writes(millis(500)).await;
        pod.start();
        // Gateways connect again after up to a second.
        sleep(seconds(2)).await;
    }
    cluster.verify().await;
}

/// One pod is slow to join the new shards of a split, and then another one is cut off for good. Either the parent or its
/// children must take records.
pub(super) async fn cut_off_during_reshard() {
    let cluster = Cluster::start(Setup::busy(3)).await;
    let pods = cluster.some_pods(2);
    cluster.reshard();
    cluster.pods[pods[0]].disk().stall(up_to(seconds(2)));
    sleep(up_to(seconds(2))).await;
    cluster.isolate(pods[1]);
    for _ in 0..12 {
        cluster.expect_writes(FAILOVER_MAX).await;
        sleep(seconds(1)).await;
    }
    cluster.verify().await;
}
