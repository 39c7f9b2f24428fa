//! Random faults, several at a time, while shards split and merge.

use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use model::ShardId;
use shard::Pacing;
use storage::sim::{Faults, Sim};
use tokio::task::spawn_local;
use tokio::time::sleep;

use crate::cluster::{Cluster, RECOVERY_MAX, three_or_five};
use crate::network::{GATEWAYS, HOSTS, OPERATOR};
use crate::pod::{Pod, healthy_disk};
use crate::run::{self, below, millis, per_mille, pick, seconds, trace, up_to};
use crate::setup::Setup;

const FAULTS: usize = 12;
const FAULT_KINDS: usize = 15;
/// The kinds of faults that come before failing disks and wrong clocks, which can make a log forget receipts.
pub(super) const KINDS_KEEPING_RECEIPTS: usize = 12;
const FAULT_DURATION_MAX: Duration = seconds(3);
pub(super) const YEAR: Duration = seconds(365 * 24 * 3600);

/// Groups of three and five. Afterwards, writes must resume while a minority stays down.
pub(super) async fn random_faults() {
    let cluster = run_faults(Setup::busy(three_or_five())).await;
    cluster.until_placed().await;
    let minority = cluster.others(below(cluster.pods.len()));
    minority[..cluster.pods.len() / 2].iter().for_each(|pod| cluster.pods[*pod].cut_power());
    cluster.expect_writes(RECOVERY_MAX).await;
    cluster.verify().await;
}

/// The same faults, while groups mostly sleep. Afterwards, all must have their replicas and sleep again, without a write.
pub(super) async fn random_idle_faults() {
    let setup = random_setup(Setup::idle(three_or_five()));
    let cluster = Cluster::start(Setup { shards: 3, has_consumers: false, ..setup }).await;
    cluster.network.set_noise(pick(&[0, 0, 10, 100]));
    let faults = spawn_local(inject_all(cluster.clone()));
    while !faults.is_finished() {
        let shard = ShardId(below(3) as u32);
        spawn_local(cluster.clients.clone().append(shard, cluster.gateways[1].handle(shard), 8));
        sleep(up_to(seconds(4))).await;
    }
    cluster.until_placed().await;
    cluster.until_asleep().await;
    cluster.expect_writes(seconds(2)).await;
    cluster.verify().await;
}

pub(super) async fn single_replica() {
    run_faults(Setup::busy(1)).await.verify().await;
}

/// The same faults, while all pods pack their segments. Afterwards, a replica catches up from packs.
pub(super) async fn random_packing() {
    let (replicas, pack_delay) = (pick(&[1, 3]), Some(pick(&[Duration::ZERO, millis(700)])));
    let bundle_time = millis(pick(&[0, 100]));
    let cluster = run_faults(Setup { pack_delay, bundle_time, ..Setup::busy(replicas) }).await;
    // A low limit can trim each segment before it is packed.
    cluster.api_server.retain_bytes(1 << 30);
    let has_packed = || cluster.pods.iter().any(|pod| 0 < pod.metric("leat_pack_segments_total"));
    run::until(RECOVERY_MAX * 2, "a pack", has_packed).await;
    if 1 < replicas {
        cluster.until_settled().await;
        cluster.until_placed().await;
        let pod = &cluster.pods[below(replicas)];
        pod.replace_disk(Sim::new(run::number()));
        pod.start();
    }
    cluster.verify().await;
}

/// The same faults, while the replicas move among five pods, their number changes, and volumes are lost.
pub(super) async fn random_moves() {
    let cluster = start(Setup { pods: 5, ..Setup::busy(pick(&[1, 3])) }).await;
    let faults = spawn_local(inject_all(cluster.clone()));
    while !faults.is_finished() {
        let wanted = cluster.api_server.wanted.borrow().clone();
        match below(6) {
            0 => cluster.reshard(),
            1 if 3 <= wanted.len() => {
                cluster.until_settled().await;
                cluster.until_placed().await;
                let pod = &cluster.pods[pick(&wanted)];
                pod.replace_disk(Sim::new(run::number()));
                pod.start();
                cluster.until_placed().await;
            }
            _ => cluster.api_server.replicate_on(&cluster.some_pods(pick(&[1, 3, 3, 5]))),
        }
        sleep(up_to(seconds(3))).await;
    }
    cluster.verify().await;
}

/// The same faults, while a user changes `replicas` and the operator chooses the pods. Pods that it removes lose their volumes.
pub(super) async fn random_replica_counts() {
    let cluster = start(Setup { pods: 5, ..Setup::busy(1) }).await;
    let set_replicas = |replicas: u32| {
        trace(("replicas", replicas));
        // Up to three shards of five replicas must fit on the five pods.
        let shards_per_pod = Some(pick(&[replicas / 2 + 1, 16]));
        cluster
            .api_server
            .edit(|spec| (spec.replicas, spec.shards_per_pod) = (Some(replicas), shards_per_pod));
    };
    let faults = spawn_local(inject_all(cluster.clone()));
    while !faults.is_finished() {
        match below(4) {
            0 => cluster.reshard(),
            _ => set_replicas(pick(&[1, 3, 3, 5])),
        }
        sleep(up_to(seconds(4))).await;
    }
    let replicas = three_or_five();
    set_replicas(replicas as u32);
    let are_working = || {
        let resource = cluster.api_server.resource.borrow();
        resource.status.as_ref().and_then(|it| it.working_replicas.clone())
            == Some(format!("{replicas}/{replicas}"))
    };
    run::until(RECOVERY_MAX * 2, "all replicas", are_working).await;
    cluster.api_server.replicate_on(&cluster.hosts()[..replicas]);
    cluster.verify().await;
}

pub(super) fn random_setup(setup: Setup) -> Setup {
    let busy = Pacing {
        catch_up_bytes_per_second: 100 << 10,
        scrub_interval: seconds(10),
        balance_delay: seconds(2),
        ..Pacing::default()
    };
    let (pacing, format_level) = (pick(&[busy, Pacing::default()]), pick(&[2, 3, 4, 4, 4]));
    Setup {
        shards: pick(&[1, 2]),
        has_consumers: true,
        uses_links: per_mille(300),
        pacing,
        receipt_bytes_max: pick(&[500, 64 << 20, 64 << 20]),
        stores_receipts: 3 <= format_level,
        buffer_bytes_max: (4 <= format_level).then(|| pick(&[2 << 10, 8 << 10, 256 << 10])),
        ..setup
    }
}

async fn start(setup: Setup) -> Rc<Cluster> {
    let cluster = Cluster::start(random_setup(setup)).await;
    cluster.network.set_noise(pick(&[0, 0, 10, 100]));
    if per_mille(250) {
        cluster.clients.history().may_expire = true;
        cluster.api_server.retain_bytes(64 << 10);
    }
    cluster
}

async fn run_faults(setup: Setup) -> Rc<Cluster> {
    let cluster = start(setup).await;
    cluster.reshard_and_change_key(seconds(4));
    cluster.reshard_and_change_key(seconds(8));
    inject_all(cluster.clone()).await;
    cluster
}

pub(super) async fn inject_all(cluster: Rc<Cluster>) {
    inject_only(cluster, FAULT_KINDS).await;
}

/// Injects faults of the first `kinds` kinds.
pub(super) async fn inject_only(cluster: Rc<Cluster>, kinds: usize) {
    let mut faults = Vec::new();
    for _ in 0..FAULTS {
        sleep(up_to(millis(1_500))).await;
        faults.push(spawn_local(inject(cluster.clone(), kinds)));
    }
    join_all(faults).await;
    cluster.heal();
}

/// Injects one fault, and removes it after a while.
async fn inject(cluster: Rc<Cluster>, kinds: usize) {
    let (network, pod) = (&cluster.network, victim(&cluster));
    let (disk, duration) = (pod.disk(), up_to(FAULT_DURATION_MAX));
    match below(kinds) {
        0 => pod.kill(),
        1 => pod.cut_power(),
        2 => pod.cut_power_within(20).await,
        3 => cluster.pods.iter().for_each(Pod::cut_power),
        4 => pod.set_paused(true),
        5 => cluster.isolate(pod.host),
        6 => network.cut(&cluster.others(pod.host)[..1 + below(2)], &[pod.host]),
        7 => network.cut(&[pod.host], &cluster.others(pod.host)[..1 + below(2)]),
        8 => network.separate(&[pod.host], &[pick(&[GATEWAYS[0], GATEWAYS[1], OPERATOR])]),
        9 => network.reset_connections(pod.host),
        10 => {
            trace(("stall", pod.host, duration));
            disk.stall(duration);
        }
        11 => cluster.api_server.freeze(below(HOSTS), cluster.api_server.latest()),
        12 => {
            trace(("disk errors", pod.host));
            disk.set_faults(Faults {
                sync_errors_per_mille: 30,
                read_errors_per_mille: 30,
                write_errors_per_mille: 30,
                name_errors_per_mille: 30,
                ..healthy_disk()
            });
        }
        13 => {
            trace(("full disk", pod.host));
            disk.set_faults(Faults { writes_need_space: per_mille(500), ..healthy_disk() });
            disk.set_space(disk.used_bytes());
        }
        // The same pod each time, and only in groups that stay as they are, because a majority must have the right time.
        _ if cluster.setup.replicas == cluster.pods.len() => cluster.pods[0].set_clock_ahead(YEAR),
        _ => cluster.api_server.freeze(pod.host, cluster.api_server.latest()),
    }
    sleep(duration).await;
    network.restore_links(pod.host);
    pod.heal();
    if per_mille(500) {
        cluster.pods.iter().for_each(Pod::start);
        (0..HOSTS).for_each(|host| cluster.api_server.thaw(host));
    }
}

/// Returns a pod, in half of the cases the leader of an open shard.
fn victim(cluster: &Cluster) -> &Pod {
    let stream = cluster.api_server.latest().stream.clone();
    let shard = run::pick(&stream.shards.owners().map(|shard| shard.id).collect::<Vec<_>>());
    let leads = |pod: &&Pod| pod.progress(shard).is_some_and(|it| it.unavailable.is_none());
    let leader = cluster.pods.iter().find(leads).filter(|_| per_mille(500));
    leader.unwrap_or_else(|| &cluster.pods[below(cluster.pods.len())])
}
