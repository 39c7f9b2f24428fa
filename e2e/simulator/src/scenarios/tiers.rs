//! Tiered storage: a bucket with faults, crashes between its requests, and former leaders that still upload.

use std::rc::Rc;
use std::time::Duration;

use model::Offset;
use resources::analytics_app::S3Location;
use resources::tiered_storage::TieredStorage;
use storage::sim::Sim;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

use super::random::{self, YEAR};
use crate::bucket::{BucketFaults, Operation};
use crate::cluster::{Cluster, FAILOVER_MAX, RECOVERY_MAX, SHARD};
use crate::pod::Pod;
use crate::run::{self, below, ensure, millis, per_mille, pick, seconds, until, up_to, within};
use crate::setup::Setup;

const HOUR: Duration = seconds(3600);

/// Uploaded records leave the disk at once, or by size.
fn enable(cluster: &Cluster) {
    let (local_hours, local_bytes_per_shard) = pick(&[(Some(0), None), (None, Some(100 << 10))]);
    cluster.api_server.tier(TieredStorage {
        s3: Some(S3Location { bucket: "records".into(), ..S3Location::default() }),
        local_hours,
        local_bytes_per_shard,
        upload_interval_seconds: Some(pick(&[1, 3])),
        ..TieredStorage::default()
    });
    for gateway in &cluster.gateways {
        let reader = cluster.clients.clone().run_cold_reader(gateway.clone(), millis(500));
        cluster.client_tasks.borrow_mut().push(spawn_local(reader));
    }
}

fn uploaded_end(pod: &Pod) -> Offset {
    pod.progress(SHARD).and_then(|it| Some(it.machine.manifest()?.end())).unwrap_or_default()
}

async fn until_uploaded(cluster: &Cluster) {
    let end = cluster.known_end();
    until(RECOVERY_MAX, "the uploads", || cluster.pods.iter().any(|it| end <= uploaded_end(it)))
        .await;
}

/// Ends the process that has sent one of the next requests, before or after its effect, or during the disk's work after it.
async fn crash_at_a_step(cluster: &Cluster, operations: &[Operation]) {
    let steps = async {
        for _ in 0..below(3) {
            cluster.bucket.next_step(operations).await;
        }
        cluster.bucket.next_step(operations).await
    };
    let Ok(step) = timeout(seconds(5), steps).await else { return };
    let pod = &cluster.pods[step.host];
    match below(3) {
        0 => pod.kill(),
        1 => pod.cut_power(),
        _ => pod.cut_power_within(12).await,
    }
    sleep(up_to(seconds(2))).await;
    pod.start();
}

async fn inject_bucket_faults(cluster: &Cluster) {
    for _ in 0..5 {
        cluster.bucket.set_faults(BucketFaults {
            latency_max: pick(&[Duration::ZERO, millis(300), seconds(8), seconds(40)]),
            errors_per_mille: pick(&[0, 0, 200, 1000]),
            refuses_uploads: per_mille(100),
            held_pod: per_mille(200).then(|| below(cluster.pods.len())),
        });
        sleep(up_to(seconds(2))).await;
        cluster.bucket.heal();
        crash_at_a_step(cluster, &[Operation::Put]).await;
    }
}

/// Lets all records expire. Then only the roots may stay in the bucket, whatever uploads were interrupted.
async fn expect_empty_bucket(cluster: &Cluster) {
    cluster.heal();
    // An upload can arrive for 40 s.
    sleep(seconds(45)).await;
    cluster.clients.history().may_expire = true;
    run::skip_time(YEAR * 2);
    crash_at_a_step(cluster, &[Operation::List, Operation::Delete]).await;
    until(RECOVERY_MAX * 3, "an empty bucket", || !cluster.bucket.has_records()).await;
}

/// The random faults of pods, disks, the network and the bucket, while shards split and merge and keys change. Tiered storage is
/// turned on meanwhile. Afterwards, a replica loses its volume.
pub(super) async fn random_tiering() {
    let replicas = pick(&[1, 3, 3]);
    let pack_delay = per_mille(300).then_some(Duration::ZERO);
    let cluster =
        Cluster::start(random::random_setup(Setup { pack_delay, ..Setup::busy(replicas) })).await;
    cluster.reshard_and_change_key(seconds(8));
    let bucket_faults = async {
        sleep(up_to(seconds(2))).await;
        enable(&cluster);
        inject_bucket_faults(&cluster).await;
    };
    tokio::join!(random::inject_all(cluster.clone()), bucket_faults);
    if 1 < replicas && per_mille(500) {
        cluster.until_settled().await;
        cluster.until_placed().await;
        let pod = &cluster.pods[below(replicas)];
        pod.replace_disk(Sim::new(run::number()));
        pod.start();
    }
    until(RECOVERY_MAX * 2, "an object", || cluster.bucket.has_records()).await;
    cluster.verify().await;
    expect_empty_bucket(&cluster).await;
}

/// Processes end at each step of an upload, and their commits are slow.
pub(super) async fn interrupted_uploads() {
    let cluster =
        Cluster::start(Setup { writes: Some(millis(40)), ..Setup::idle(pick(&[1, 3])) }).await;
    enable(&cluster);
    for _ in 0..4 {
        crash_at_a_step(&cluster, &[Operation::Put]).await;
        if 1 < cluster.setup.replicas {
            // The leader stores its object, and cannot commit it. Its successors store none.
            cluster.fill(120 << 10).await;
            let step =
                within(RECOVERY_MAX, "an upload", cluster.bucket.next_step(&[Operation::Put]))
                    .await;
            cluster.isolate(step.host);
            cluster
                .bucket
                .set_faults(BucketFaults { refuses_uploads: true, ..BucketFaults::default() });
            sleep(up_to(seconds(3))).await;
            cluster.network.heal();
            lead_again(&cluster, step.host).await;
            cluster.read_from_start(SHARD).await;
            cluster.bucket.heal();
        }
    }
    cluster.verify().await;
}

/// Restarts the other leaders until this pod leads, at most a few times.
async fn lead_again(cluster: &Cluster, pod: usize) {
    for _ in 0..4 {
        sleep(millis(700)).await;
        let leader = cluster.leader().await;
        if leader == pod {
            return;
        }
        cluster.pods[leader].stop().await;
        cluster.pods[leader].start();
    }
}

/// The upload of a leader hangs, while its successor uploads the same records and more. It completes when the first one leads
/// again.
pub(super) async fn deposed_uploader() {
    let cluster = Cluster::start(Setup::idle(3)).await;
    let first = cluster.leader().await;
    cluster.bucket.set_faults(BucketFaults { held_pod: Some(first), ..BucketFaults::default() });
    enable(&cluster);
    cluster.fill(80 << 10).await;
    sleep(seconds(2)).await;
    cluster.isolate(first);
    cluster.leader_among(&cluster.others(first)).await;
    cluster.expect_writes(FAILOVER_MAX).await;
    cluster.network.heal();
    cluster.fill(400 << 10).await;
    until_uploaded(&cluster).await;
    lead_again(&cluster, first).await;
    // Only the old upload gets through.
    cluster.bucket.set_faults(BucketFaults { refuses_uploads: true, ..BucketFaults::default() });
    sleep(seconds(1)).await;
    cluster.read_from_start(SHARD).await;
    cluster.verify().await;
}

/// Records expire, a process ends during their deletion, and the retention is raised. No listed object may be missing then.
pub(super) async fn interrupted_deletion() {
    let cluster = Cluster::start(Setup::idle(pick(&[1, 3]))).await;
    enable(&cluster);
    for _ in 0..2 + below(3) {
        cluster.fill(40 << 10 << below(4)).await;
        until_uploaded(&cluster).await;
        run::skip_time(HOUR * 5);
        sleep(seconds(2)).await;
    }
    cluster.expect_writes(RECOVERY_MAX).await;
    let skipped = HOUR * (15 + below(8) as u32);
    // The scenario goes on for a while, and more records expire.
    let horizon = run::true_time().saturating_add(skipped + seconds(600)).saturating_sub(HOUR * 24);
    cluster.clients.history().expired_before = horizon;
    run::skip_time(skipped);
    let raise = async {
        let _ = timeout(seconds(5), cluster.bucket.next_step(&[Operation::Delete])).await;
        cluster.api_server.edit(|spec| spec.retention_period_hours = Some(8760));
    };
    tokio::join!(crash_at_a_step(&cluster, &[Operation::List, Operation::Delete]), raise);
    cluster.verify().await;
    expect_empty_bucket(&cluster).await;
}

/// The bucket is down until the disks are full. Readers at the tip go on, and all resumes with the bucket.
pub(super) async fn bucket_outage() {
    let cluster = Cluster::start(Setup::idle(pick(&[1, 3]))).await;
    enable(&cluster);
    cluster.pods.iter().filter(|it| it.has_log(SHARD)).for_each(super::capacity::limit_space);
    write_or_retry(&cluster, 40).await;
    let faults = pick(&[(1000, Duration::ZERO), (0, seconds(600))]);
    let (errors_per_mille, latency_max) = faults;
    cluster.bucket.set_faults(BucketFaults {
        errors_per_mille,
        latency_max,
        ..BucketFaults::default()
    });
    let handle = cluster.gateways[1].handle(SHARD);
    for _ in 0..100 {
        let (clients, handle) = (cluster.clients.clone(), handle.clone());
        spawn_local(async move { clients.read(SHARD, &handle, Offset(0), Duration::ZERO).await });
    }
    let fill = async {
        while super::capacity::write(&cluster).await {
            let last = Offset(cluster.known_end().0 - 1);
            let read = cluster.clients.read(SHARD, &handle, last, Duration::ZERO);
            ensure!(within(seconds(1), "a read at the tip", read).await.is_ok(), "a read failed");
        }
    };
    within(RECOVERY_MAX, "full disks", fill).await;
    let has_problem = async {
        while !handle.tier_status().await.is_ok_and(|it| it.problem.is_some()) {
            sleep(seconds(1)).await;
        }
    };
    within(RECOVERY_MAX, "a report of the outage", has_problem).await;
    cluster.bucket.heal();
    write_or_retry(&cluster, 40).await;
    cluster.verify().await;
}

/// Writes more than the disks hold.
async fn write_or_retry(cluster: &Rc<Cluster>, records: usize) {
    let writes = async {
        for _ in 0..records {
            while !super::capacity::write(cluster).await {}
        }
    };
    within(RECOVERY_MAX * 2, "writes beyond the size of the disks", writes).await;
}
