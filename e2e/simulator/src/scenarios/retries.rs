//! Gateways and clients repeat writes. Within the window, each record is stored once, and all answers give it the same number.

use std::time::Duration;

use futures_util::future::join_all;
use resources::Limits;
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::random::{KINDS_KEEPING_RECEIPTS, inject_only, random_setup};
use crate::cluster::{Cluster, FAILOVER_MAX, RECOVERY_MAX, SHARD, three_or_five};
use crate::network::GATEWAYS;
use crate::numbered_writer::run_numbered_writer;
use crate::pod::Pod;
use crate::run::{below, ensure, millis, per_mille, pick, seconds, until, up_to, within};
use crate::sdk::{SdkCall, run_sdk};
use crate::setup::Setup;

/// Two SDKs and a writer with numbers write during random faults, reshards, throttling and packing.
pub(super) async fn random_retries() {
    let Setup { receipt_bytes_max, stores_receipts, .. } = Setup::idle(1);
    let pack_delay = pick(&[None, Some(Duration::ZERO)]);
    let setup = random_setup(Setup::idle(pick(&[1, 3, 3, 5])));
    let cluster =
        Cluster::start(Setup { receipt_bytes_max, stores_receipts, pack_delay, ..setup }).await;
    cluster.network.set_noise(pick(&[0, 0, 10, 100]));
    if per_mille(500) {
        cluster.api_server.edit(|spec| spec.limits = Some(Limits::Aws));
    }
    start_numbered_writer(&cluster, millis(100), 4);
    for _ in 0..2 {
        let sdk = run_sdk(cluster.clients.clone(), cluster.gateways.clone(), millis(100));
        cluster.client_tasks.borrow_mut().push(spawn_local(sdk));
    }
    cluster.reshard_and_change_key(seconds(8));
    inject_only(cluster.clone(), KINDS_KEEPING_RECEIPTS).await;
    cluster.verify().await;
}

fn start_numbered_writer(cluster: &Cluster, interval: Duration, records_max: usize) {
    let gateways = cluster.gateways.clone();
    cluster.clients.history().may_repeat =
        Some(Box::new(move || gateways.iter().any(|it| it.has_unchecked_writes())));
    let writer = run_numbered_writer(
        cluster.clients.clone(),
        cluster.gateways.clone(),
        interval,
        records_max,
    );
    cluster.client_tasks.borrow_mut().push(spawn_local(writer));
}

async fn reshard_to(cluster: &Cluster, shards: u32) {
    cluster.api_server.reshard(shards);
    let has_shards = || cluster.api_server.latest().stream.shards.owners().len() == shards as usize;
    until(RECOVERY_MAX, "the reshard", has_shards).await;
    cluster.until_settled().await;
}

/// The shards throttle a writer with numbers while they are split and merged. So each has stored its records up to another number.
pub(super) async fn replayed_during_reshards() {
    let cluster = Cluster::start(Setup::idle(pick(&[1, 3]))).await;
    cluster.api_server.edit(|spec| spec.limits = Some(Limits::Aws));
    start_numbered_writer(&cluster, millis(2), 300);
    for shards in [2, 1, 2, 1] {
        reshard_to(&cluster, shards).await;
        sleep(up_to(seconds(1))).await;
    }
    cluster.verify().await;
}

/// A leader ends at any step of several writes, at any format level. No client may get an error.
pub(super) async fn delayed_by_failover() {
    let setup = Setup { stores_receipts: per_mille(500), ..Setup::idle(three_or_five()) };
    let cluster = Cluster::start(setup).await;
    for ending in 0..4 {
        cluster.until_placed().await;
        cluster.expect_writes(FAILOVER_MAX * 2).await;
        // A pod that has restarted learns the receipts of further entries only.
        sleep(seconds(2)).await;
        let leader = &cluster.pods[cluster.leader().await];
        let write = async |_| {
            sleep(up_to(millis(8))).await;
            cluster.clients.clone().append(SHARD, cluster.gateways[1].handle(SHARD), 8).await
        };
        let end = async {
            sleep(up_to(millis(12))).await;
            match ending {
                0 => leader.kill(),
                1 => leader.cut_power(),
                2 => leader.set_paused(true),
                _ => cluster.isolate(leader.host),
            }
        };
        let (ids, ()) = tokio::join!(join_all((0..5).map(write)), end);
        let are_acknowledged = ids.iter().all(|id| cluster.clients.history().is_acknowledged(*id));
        ensure!(are_acknowledged, "a write has failed");
        cluster.heal();
    }
    cluster.verify().await;
}

/// Makes calls that fill several segments.
async fn fill_segments(cluster: &Cluster) -> Vec<SdkCall> {
    let calls: Vec<_> = (0..40).map(|_| SdkCall::new(&cluster.clients, 1 + below(3), 50)).collect();
    retry_all(cluster, &calls).await;
    calls
}

async fn retry_all(cluster: &Cluster, calls: &[SdkCall]) {
    for call in calls {
        within(RECOVERY_MAX, "a call", call.complete(&pick(&cluster.gateways))).await;
    }
}

async fn until_packed(pod: &Pod) {
    until(RECOVERY_MAX, "a pack", || 0 < pod.metric("leat_pack_segments_total")).await;
}

/// NATS #6415: a restart lost the ids of recent messages. Here their segments are also packed.
pub(super) async fn retried_after_restart() {
    let setup = Setup { pack_delay: Some(Duration::ZERO), ..Setup::idle(pick(&[1, 3])) };
    let cluster = Cluster::start(setup).await;
    let calls = fill_segments(&cluster).await;
    until_packed(&cluster.pods[0]).await;
    for _ in 0..2 {
        let crashes = join_all(cluster.pods.iter().map(|pod| pod.cut_power_within(60)));
        let restart = async {
            crashes.await;
            cluster.heal();
        };
        let (later, ()) = tokio::join!(fill_segments(&cluster), restart);
        retry_all(&cluster, &calls).await;
        retry_all(&cluster, &later).await;
    }
    cluster.verify().await;
}

/// Ends the leader, and lets only `pod` succeed it.
async fn make_leader(cluster: &Cluster, pod: &Pod) {
    let last_entry =
        |pod: &Pod| pod.progress(SHARD)?.replica.running().map(|it| (it.last_term, it.last_index));
    let has_all = || last_entry(pod) == cluster.pods.iter().filter_map(last_entry).max();
    until(RECOVERY_MAX, "a replica to catch up", has_all).await;
    cluster.network.set_only_candidate(pod.host);
    let leader = cluster.leader().await;
    if leader != pod.host {
        cluster.pods[leader].kill();
    }
    cluster.leader_among(&[pod.host]).await;
}

/// A leader writes an attempt that is never committed, replaces it with other records, and later gets the retry.
pub(super) async fn retried_after_truncation() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let [first, ..] = cluster.roles().await;
    cluster.expect_writes(FAILOVER_MAX).await;
    sleep(millis(300)).await;
    cluster.network.separate(&[first.host, GATEWAYS[0]], &cluster.others(first.host));
    let call = SdkCall::new(&cluster.clients, 2, 8);
    call.clone().attempt(cluster.gateways[0].clone(), false).await;
    cluster.network.restore_links(GATEWAYS[0]);
    fill_segments(&cluster).await;
    cluster.heal();
    make_leader(&cluster, first).await;
    retry_all(&cluster, &[call]).await;
    cluster.verify().await;
}

/// A replica gets the first attempts from the leader's packs, which have no receipts, and then gets the retries.
pub(super) async fn retried_after_catch_up() {
    let (pack_delay, stores_receipts) = (Some(Duration::ZERO), per_mille(500));
    let cluster = Cluster::start(Setup { pack_delay, stores_receipts, ..Setup::idle(3) }).await;
    let [leader, late, _] = cluster.roles().await;
    late.kill();
    let calls = fill_segments(&cluster).await;
    until_packed(leader).await;
    late.start();
    make_leader(&cluster, late).await;
    retry_all(&cluster, &calls).await;
    cluster.verify().await;
}

/// A retry is partly throttled. A split and a merge follow, each with further attempts, and the first attempt comes last.
pub(super) async fn late_first_attempt() {
    let cluster = Cluster::start(Setup::idle(pick(&[1, 3]))).await;
    cluster.api_server.edit(|spec| spec.limits = Some(Limits::Aws));
    let calls: Vec<_> = (0..6).map(|_| SdkCall::new(&cluster.clients, 500, 8)).collect();
    for (shards, is_retry) in [(1, true), (2, true), (1, false)] {
        reshard_to(&cluster, shards).await;
        let attempts = calls.iter().chain(&calls);
        let attempts = attempts.map(|call| call.clone().attempt(pick(&cluster.gateways), is_retry));
        let counts = join_all(attempts).await;
        ensure!(
            shards == 2 || !is_retry || counts.iter().any(|it| *it < 500),
            "nothing was throttled"
        );
    }
    retry_all(&cluster, &calls).await;
    let overtaken = SdkCall::new(&cluster.clients, 3, 8);
    retry_all(&cluster, std::slice::from_ref(&overtaken)).await;
    sleep(seconds(1)).await;
    overtaken.attempt(pick(&cluster.gateways), false).await;
    cluster.verify().await;
}

/// Cloned processes draw the same ids for different records.
pub(super) async fn reused_ids() {
    let cluster = Cluster::start(Setup::idle(pick(&[1, 3]))).await;
    let first = SdkCall::new(&cluster.clients, 3, 8);
    let second = SdkCall::new(&cluster.clients, 3, 8).with_id_of(&first);
    retry_all(&cluster, &[first, second]).await;
    cluster.verify().await;
}

/// A shard forgets a receipt for lack of memory while the reply is on its way. The gateway must not store the record again,
/// and other writes must succeed.
pub(super) async fn forgotten_receipts() {
    let receipt_bytes_max = pick(&[0, 500]);
    let cluster = Cluster::start(Setup { receipt_bytes_max, ..Setup::idle(1) }).await;
    let append = |gateway: usize| {
        cluster.clients.clone().append(SHARD, cluster.gateways[gateway].handle(SHARD), 8)
    };
    append(0).await;
    cluster.network.cut(&[0], &[GATEWAYS[0]]);
    let in_doubt = spawn_local(append(0));
    let ids = join_all((0..50).map(async |_| {
        sleep(up_to(millis(100))).await;
        append(1).await
    }));
    for id in ids.await {
        ensure!(cluster.clients.history().is_acknowledged(id), "a write has failed");
    }
    cluster.network.reset_connections(0);
    cluster.heal();
    let _ = in_doubt.await;
    cluster.verify().await;
}
