//! Idle groups, which send no heartbeats of their own.

use storage::sim::{Faults, Sim};
use tokio::task::spawn_local;
use tokio::time::sleep;

use crate::cluster::{Cluster, FAILOVER_MAX, SHARD, three_or_five};
use crate::pod::{Pod, healthy_disk, log_directory};
use crate::run::{self, below, ensure, millis, seconds, until, within};
use crate::setup::Setup;

/// Nobody writes, but a leader that is gone is replaced as early as in a busy group.
pub(super) async fn sleeping_groups() {
    let cluster = Cluster::start(Setup { shards: 4, ..Setup::idle(three_or_five()) }).await;
    for _ in 0..2 {
        cluster.expect_writes(FAILOVER_MAX).await;
        cluster.until_asleep().await;
        let leader = cluster.leader().await;
        let (others, term) = (cluster.others(leader), cluster.leading_term(leader));
        cluster.pods[leader].set_paused(true);
        sleep(millis(400)).await;
        cluster.pods[leader].set_paused(false);
        cluster.until_asleep().await;
        ensure!(cluster.leading_term(leader) == term, "a short pause has ended the leadership");
        match below(4) {
            0 => cluster.pods[leader].kill(),
            1 => cluster.pods[leader].set_paused(true),
            2 => cluster.network.cut(&[leader], &others),
            _ => cluster.network.cut(&others, &[leader]),
        }
        within(FAILOVER_MAX, "an election", cluster.leader_among(&others)).await;
        cluster.heal();
    }
    cluster.verify().await;
}

/// Groups sleep while a minority is down, and wake for its return, also if it has no replica that could call them.
pub(super) async fn sleeping_majority() {
    let cluster = Cluster::start(Setup { shards: 4, ..Setup::idle(three_or_five()) }).await;
    for _ in 0..2 {
        let down = cluster.some_pods(cluster.pods.len() / 2);
        let old_disks: Vec<_> =
            down.iter().map(|pod| cluster.pods[*pod].disk().snapshot()).collect();
        cluster.expect_writes(FAILOVER_MAX).await;
        sleep(millis(100)).await;
        for (pod, old_disk) in down.iter().zip(old_disks) {
            match below(5) {
                0 => cluster.pods[*pod].kill(),
                1 => cluster.pods[*pod].cut_power(),
                2 => cluster.pods[*pod].set_paused(true),
                3 => cluster.pods[*pod].replace_disk(Sim::new(run::number())),
                _ => cluster.pods[*pod].replace_disk(old_disk),
            }
        }
        cluster.expect_writes(FAILOVER_MAX * 3).await;
        cluster.until_asleep().await;
        cluster.heal();
        cluster.until_placed().await;
        cluster.until_asleep().await;
        let end = |pod: &Pod| pod.progress(SHARD).map(|progress| progress.commit_end);
        ensure!(
            cluster.pods.iter().all(|pod| end(pod) == end(&cluster.pods[0])),
            "a pod is behind"
        );
    }
    cluster.verify().await;
}

/// A sleeping leader that has lost one follower steps down when it loses the other.
pub(super) async fn sleeping_minority() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let leader = cluster.leader().await;
    for follower in cluster.others(leader) {
        cluster.until_asleep().await;
        cluster.pods[follower].cut_power();
    }
    until(FAILOVER_MAX, "the leader to step down", || cluster.leading_term(leader).is_none()).await;
    cluster.verify().await;
}

/// A leader that stops does not pass the leadership to a member that has died during the sleep.
pub(super) async fn sleeping_successor() {
    let cluster = Cluster::start(Setup::idle(5)).await;
    let leader = cluster.leader().await;
    let others = cluster.others(leader);
    cluster.until_asleep().await;
    cluster.pods[others[0]].cut_power();
    cluster.until_asleep().await;
    cluster.pods[leader].stop().await;
    within(millis(300), "a successor", cluster.leader_among(&others)).await;
    cluster.verify().await;
}

/// A leader's log fails before its followers have heard of the write. The pod goes on, with its other groups.
pub(super) async fn failed_sleeping_leader() {
    let cluster = Cluster::start(Setup { shards: 9, ..Setup::idle(3) }).await;
    // The durable marks have to be written, or the other logs would fail too.
    sleep(seconds(7)).await;
    cluster.until_asleep().await;
    let leader = cluster.leader().await;
    let faults =
        Faults { write_errors_per_mille: 1_000, read_errors_per_mille: 1_000, ..healthy_disk() };
    cluster.pods[leader].disk().set_faults(faults);
    cluster.network.set_filter(|packet| packet.kind != replica::MessageKind::Append);
    spawn_local(cluster.clients.clone().append(SHARD, cluster.local(leader), 8));
    sleep(millis(50)).await;
    cluster.network.heal();
    within(FAILOVER_MAX, "an election", cluster.leader_among(&cluster.others(leader))).await;
    cluster.verify().await;
}

/// All replicas of a sleeping group delete their expired segments, and sleep on.
pub(super) async fn sleeping_retention() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    cluster.fill(400 << 10).await;
    cluster.until_asleep().await;
    cluster.clients.history().may_expire = true;
    // The records expire ten seconds later, when the group sleeps again.
    run::skip_time(seconds(24 * 3600 - 10) - run::elapsed());
    let segments = |pod: &Pod| {
        pod.disk().files(&log_directory(SHARD)).keys().filter(|it| it.extension().is_some()).count()
    };
    sleep(seconds(5)).await;
    ensure!(cluster.pods.iter().all(|pod| 7 < segments(pod)), "records are deleted early");
    sleep(seconds(70)).await;
    ensure!(cluster.pods.iter().all(|pod| segments(pod) <= 4), "expired segments remain");
    cluster.until_asleep().await;
    cluster.verify().await;
}
