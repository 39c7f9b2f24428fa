//! The suite `replication`: streams with three replicas on three nodes, each volume with a file system of its own.

mod backup;
mod capacity;
mod deletion;
mod disaster;
mod faults;
mod history;
mod last_release;
mod outages;
mod production;
mod products;
pub(crate) mod restores;
mod tiers;
mod upgrade;

use std::process::Stdio;
use std::time::Duration;

use e2e::cluster::NAMESPACE;
use rand::RngExt;

use self::faults::Fault;
use self::history::Clients;
use crate::deliveries::python;
use crate::{Fixture, installed, tables};

const SET: &str = "clicks-stream";

/// Call this before the first volume of a test.
fn use_disks() {
    let cluster = &installed().cluster;
    cluster.once_per_run("disks", || cluster.use_disks()).unwrap();
}

async fn replicated_clicks(name: &str) -> Fixture {
    use_disks();
    let fixture = Fixture::with_clicks(name, 1, "{shardCount: 1, replicas: 3}").await;
    fixture.wait_for_replicas("clicks", 3);
    let nodes = fixture.kubectl(&["get", "pods", "-o", "jsonpath={.items[*].spec.nodeName}"]);
    eprintln!("the pods are on {nodes}");
    fixture
}

/// Injects a fault into leaders and followers in turn, while the shards split and merge.
async fn run_with(fault: Fault) {
    let fixture = replicated_clicks(&format!("{fault:?}").to_lowercase()).await;
    let clients = Clients::start(&fixture).await;
    let mut random = e2e::seeded_rng(fault as u64);
    for round in 0..2 * e2e::repetitions(2, 30) {
        let (leader, follower) = fixture.leader_and_follower(SET);
        // Both leaders and followers fail during splits and during merges.
        let pod = if matches!(round % 4, 0 | 3) { leader } else { follower };
        // With at most two shards, one pod leads none.
        let shards = 2 - round as usize % 2;
        fixture.kubectl(&["scale", "stream/clicks", &format!("--replicas={shards}")]);
        tokio::time::sleep(Duration::from_millis(random.random_range(0..500))).await;
        eprintln!("round {round}: {pod}, {shards} shards");
        fault.inject(&fixture, &[pod], round / 2, || clients.wait_for_writes());
        fixture.wait_for_shards("clicks", shards);
        fixture.wait_for_replicas("clicks", 3);
    }
    let history = clients.finish().await;
    let failed_writes = history.failed_writes();
    history.check().unwrap();
    assert_eq!(failed_writes, 0, "the loss of one replica only delays writes");
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_are_linearizable_with_killed_pods() {
    run_with(Fault::Kill).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_are_linearizable_with_frozen_pods() {
    run_with(Fault::Freeze).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_are_linearizable_with_cut_links() {
    run_with(Fault::Cut).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_are_linearizable_with_links_cut_in_one_direction() {
    run_with(Fault::CutOneWay).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_are_linearizable_with_full_disks() {
    run_with(Fault::FullDisk).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_are_linearizable_with_hung_disks() {
    run_with(Fault::HungDisk).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_are_linearizable_with_wiped_volumes() {
    run_with(Fault::Wipe).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_conditional_writes_of_a_table_are_linearizable_while_its_leaders_fail() {
    use_disks();
    let fixture = Fixture::new("table-history");
    fixture.apply_table("history", "id", "lease-tables");
    let mut clients = python(&fixture, "tables/history.py");
    let mut clients = clients
        .stdin(Stdio::piped())
        .stdout(Stdio::inherit())
        .stderr(Stdio::inherit())
        .spawn()
        .unwrap();
    for round in 0..e2e::repetitions(1, 10) {
        for fault in [Fault::Kill, Fault::Freeze, Fault::CutOneWay, Fault::Wipe, Fault::Kill] {
            let (leader, _) = fixture.leader_and_follower(tables::POOL);
            // The fault lasts longer than a lease, and the clients accept no pause of that length.
            fault.inject(&fixture, &[leader], round, || std::thread::sleep(Duration::from_secs(8)));
            fixture.wait_for_replicas("history-lease-table", 3);
        }
    }
    assert!(clients.wait().unwrap().success());
}

mod planted {
    use super::*;

    /// The gateways have a bug until this is dropped.
    struct PlantedBug;

    impl PlantedBug {
        fn new(name: &str) -> PlantedBug {
            set_environment(&format!("LEAT_PLANTED_BUG={name}"));
            PlantedBug
        }
    }

    impl Drop for PlantedBug {
        fn drop(&mut self) {
            set_environment("LEAT_PLANTED_BUG-");
        }
    }

    fn set_environment(change: &str) {
        let cluster = &installed().cluster;
        let gateways = ["-n", NAMESPACE, "deployment/leat-gateway"];
        cluster.kubectl(&[&["set", "env"], &gateways[..], &[change]].concat()).unwrap();
        cluster.kubectl(&[&["rollout", "status"], &gateways[..]].concat()).unwrap();
    }

    /// A leader that hears no replies has passed its records on, and cannot tell their outcome.
    #[tokio::test(flavor = "multi_thread")]
    async fn the_checker_rejects_gateways_that_repeat_writes_with_an_unknown_outcome() {
        let _bug = PlantedBug::new("ResendUnknown");
        let fixture = replicated_clicks("planted").await;
        let clients = Clients::start(&fixture).await;
        for _ in 0..3 {
            let (leader, _) = fixture.leader_and_follower(SET);
            Fault::CutOneWay.inject(&fixture, &[leader], 0, || clients.wait_for_writes());
            fixture.wait_for_replicas("clicks", 3);
        }
        let rejection = clients.finish().await.check().unwrap_err();
        assert!(rejection.contains("is not linearizable"), "{rejection}");
    }
}
