//! Changes of the leader at the worst moments.

use std::sync::mpsc::sync_channel;

use replica::MessageKind;
use storage::sim::Faults;
use tokio::task::spawn_local;
use tokio::time::sleep;

use crate::cluster::{Cluster, FAILOVER_MAX, SHARD, three_or_five};
use crate::network::{GATEWAYS, pod_name};
use crate::pod::{Pod, healthy_disk};
use crate::run::{self, below, ensure, millis, per_mille, seconds, until, up_to};
use crate::setup::Setup;

/// Kafka's KIP-101 and KIP-279: logs were truncated to an outdated mark, and diverged. Here each leader leaves
/// uncommitted entries in several segments, and may lose its power while it truncates them.
pub(super) async fn rapid_elections() {
    let cluster = Cluster::start(Setup { probes: None, ..Setup::busy(three_or_five()) }).await;
    for _ in 0..3 {
        let leader = cluster.leader().await;
        cluster.isolate(leader);
        for _ in 0..2 {
            spawn_local(cluster.clients.clone().append(SHARD, cluster.local(leader), 70_000));
        }
        cluster.leader_among(&cluster.others(leader)).await;
        cluster.network.heal();
        if per_mille(700) {
            cluster.pods[leader].cut_power_within(20).await;
            cluster.pods[leader].start();
        }
    }
    cluster.expect_writes(FAILOVER_MAX * 2).await;
    cluster.pods.iter().for_each(Pod::kill);
    cluster.verify().await;
}

/// Redpanda #11840 applied uncommitted entries, and #23843 stored a snapshot with the wrong index. Here a replica
/// restarts with a `Close` that is truncated later, and the others with segments that began between commit and apply.
pub(super) async fn uncommitted_commands() {
    let cluster = Cluster::start(Setup { probes: Some(millis(50)), ..Setup::busy(3) }).await;
    let [leader, ..] = cluster.roles().await;
    sleep(millis(500)).await;
    cluster.network.separate(&[leader.host], &GATEWAYS);
    sleep(millis(100)).await;
    cluster.isolate(leader.host);
    let handle = cluster.local(leader.host);
    spawn_local(async move { handle.close(run::true_time()).await });
    sleep(millis(50)).await;
    leader.kill();
    leader.start();
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.network.heal();
    // Few segments begin at such a time, and a restart uses only the newest.
    for pod in cluster.others(leader.host).repeat(4) {
        sleep(millis(500) + up_to(millis(500))).await;
        cluster.pods[pod].kill();
        cluster.pods[pod].start();
    }
    cluster.verify().await;
}

/// Redpanda #5025, Kafka's KIP-207 and etcd #7331: a new leader answered before it knew what was committed. Slow disks
/// make this time long.
pub(super) async fn early_requests() {
    let cluster =
        Cluster::start(Setup { probes: Some(millis(50)), ..Setup::busy(three_or_five()) }).await;
    cluster.expect_writes(FAILOVER_MAX).await;
    sleep(up_to(seconds(1))).await;
    for pod in cluster.pods.iter() {
        pod.kill();
        pod.disk().set_faults(Faults { latency_max: millis(40), ..healthy_disk() });
        pod.start();
    }
    cluster.api_server.reshard(2);
    cluster.leader().await;
    sleep(millis(500)).await;
    cluster.verify().await;
}

/// etcd #20418: replies to an earlier confirmation of the leadership allowed a stale read.
pub(super) async fn old_heartbeat_replies() {
    let cluster = Cluster::start(Setup::idle(three_or_five())).await;
    let leader = cluster.leader().await;
    let (keep, kept) = sync_channel(100);
    cluster.network.set_filter(move |packet| {
        if packet.kind == MessageKind::HeartbeatReply && packet.to == leader {
            let _ = keep.try_send(packet.clone());
        }
        true
    });
    cluster.clients.clone().probe_end(SHARD, cluster.local(leader)).await;
    sleep(millis(10)).await;
    cluster.pods[leader].set_paused(true);
    cluster.isolate(leader);
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.pods[leader].set_paused(false);
    let probe = spawn_local(cluster.clients.clone().probe_end(SHARD, cluster.local(leader)));
    sleep(millis(1)).await;
    kept.try_iter().for_each(|packet| cluster.network.deliver(packet));
    let _ = probe.await;
    cluster.verify().await;
}

/// RedisRaft #23 reported a committed write as failed, and Redpanda stored writes twice. Here the leader ends at any
/// step of a write.
pub(super) async fn interrupted_writes() {
    let cluster = Cluster::start(Setup::idle(three_or_five())).await;
    for ending in 0..3 {
        cluster.expect_writes(FAILOVER_MAX * 2).await;
        let leader = cluster.leader().await;
        let write = spawn_local(cluster.clients.clone().append(
            SHARD,
            cluster.gateways[1].handle(SHARD),
            8,
        ));
        sleep(up_to(millis(8))).await;
        match ending {
            0 => cluster.pods[leader].kill(),
            1 => cluster.network.cut(&cluster.others(leader), &[leader]),
            _ => cluster.pods[leader].cut_power(),
        }
        let _ = write.await;
        cluster.heal();
    }
    cluster.verify().await;
}

/// An entry commits after its proposer has truncated it, as in figure 8 of the Raft paper. Its client must not be told
/// that it was not stored.
pub(super) async fn truncated_then_committed() {
    let cluster = Cluster::start(Setup::idle(5)).await;
    let (network, first) = (&cluster.network, cluster.leader().await);
    let [second, third, ..] = cluster.others(first)[..] else { unreachable!("there are five") };
    sleep(millis(300)).await;
    network.set_filter(move |packet| packet.from != first || packet.to == third);
    let write = spawn_local(cluster.clients.clone().append(SHARD, cluster.local(first), 8));
    sleep(millis(30)).await;

    // The second leader replaces the entry, but only on the first.
    cluster.isolate(third);
    network.set_only_candidate(second);
    network.set_filter(move |packet| {
        packet.from != first && (packet.kind != MessageKind::Append || packet.to == first)
    });
    let known = || cluster.pods[first].progress(SHARD)?.leader.map(|leader| leader.pod);
    until(FAILOVER_MAX, "the second leader", || known() == Some(pod_name(second))).await;
    sleep(millis(30)).await;

    cluster.pods[second].kill();
    network.heal();
    network.set_only_candidate(third);
    cluster.isolate(first);
    cluster.leader_among(&[third]).await;
    network.heal();
    let id = write.await.expect("the client does not panic");
    cluster.verify().await;
    ensure!(
        cluster.clients.history().is_stored(id),
        "the third leader has not committed the entry"
    );
}

/// Bufstream's consumers got stuck. Here a subscriber's gateway misses the last record before a failover, and nothing
/// is written afterwards.
pub(super) async fn waiting_subscriber() {
    let cluster = Cluster::start(Setup::idle(three_or_five())).await;
    let leader = cluster.leader().await;
    sleep(millis(300)).await;
    cluster.network.separate(&[leader], &GATEWAYS[..1]);
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.pods[leader].cut_power();
    let has_arrived = || cluster.clients.subscribed(SHARD) == cluster.known_end();
    until(FAILOVER_MAX, "the record at the subscriber", has_arrived).await;
    cluster.verify().await;
}

/// TiKV #16429: an idle follower blocked an election.
pub(super) async fn idle_leader_cut_off() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let [leader, first, second] = cluster.roles().await.map(|pod| pod.host);
    let term = cluster.leading_term(leader);
    cluster.network.separate(&[leader], &[first]);
    sleep(seconds(6)).await;
    ensure!(cluster.leading_term(leader) == term, "one cut link has ended the leadership");
    cluster.network.separate(&[leader], &[second]);
    run::within(FAILOVER_MAX, "an election", cluster.leader_among(&[first, second])).await;
    cluster.expect_writes(seconds(1)).await;
    cluster.verify().await;
}

/// TiKV #17101: many groups that woke at once flooded the network. Here a third of all idle groups loses its leader.
pub(super) async fn many_groups() {
    let shards = run::options().shards.unwrap_or(12);
    let cluster = Cluster::start(Setup { shards, ..Setup::idle(3) }).await;
    cluster.expect_writes(FAILOVER_MAX * 2).await;
    cluster.pods[below(3)].kill();
    cluster.expect_writes(FAILOVER_MAX * 2).await;
    cluster.verify().await;
}

/// openraft #2080: a leader without a majority kept the others from electing.
pub(super) async fn cut_links() {
    let cluster = Cluster::start(Setup::busy(three_or_five())).await;
    for kind in 0..3 {
        let leader = cluster.leader().await;
        let others = cluster.others(leader);
        match kind {
            0 => cluster.network.cut(&others, &[leader]),
            1 => cluster.network.cut(&[leader], &others),
            _ if per_mille(500) => cluster.network.cut(&[leader], &others[..1]),
            _ => cluster.network.cut(&others[..1], &[leader]),
        }
        cluster.expect_writes(FAILOVER_MAX + seconds(2)).await;
        cluster.network.heal();
    }
    cluster.verify().await;
}
