//! Faults of a delivery stream on Kubernetes: the pods of the delivery stream and of its Stream, a
//! node's network, the API server and the destination fail and recover again and again.

use std::process::Command;
use std::time::Duration;

use e2e::PutScript;

use super::{ApiServerOutage, NetworkOutage};
use crate::deliveries::{Site, flights, python, succeeds};
use crate::installed;

/// The maximum number of flights for each fault. The puts stop after the last fault.
const FLIGHTS: usize = 10_000;
/// The duration of an outage, and the pause after it.
const AWAY: Duration = Duration::from_secs(4);
const PAUSE: Duration = Duration::from_secs(2);
/// One of this many faults may hit no process, because the previous fault has already ended it.
const FAULTS_PER_MISS: usize = 11;
/// The time for putting [`FLIGHTS`]: four times as long as an average fault.
const PUT_SECONDS: usize = 32;

#[derive(Clone, Copy)]
enum Fault {
    /// The process of a delivery pod is killed and started again in the same pod.
    Process(u8),
    /// A delivery pod is deleted by force. Its successor has the same name, while the old process
    /// may still run for a while.
    Pod(u8),
    /// The pod of the Stream that stores the records is killed.
    Source,
    /// node-2 is disconnected from the network.
    Network,
    /// The destination is killed.
    Destination,
    /// The API server is stopped.
    ApiServer,
}

const FAULTS: [Fault; 22] = [
    Fault::Process(0),
    Fault::Network,
    Fault::Pod(1),
    Fault::Source,
    Fault::Destination,
    Fault::Process(2),
    Fault::Pod(0),
    Fault::Network,
    Fault::ApiServer,
    Fault::Process(1),
    Fault::Pod(2),
    Fault::Destination,
    Fault::Network,
    Fault::Process(0),
    Fault::Source,
    Fault::Pod(1),
    Fault::ApiServer,
    Fault::Process(2),
    Fault::Network,
    Fault::Pod(0),
    Fault::Source,
    Fault::Process(1),
];

/// The short run has the first half of the faults, which includes each kind.
fn faults() -> &'static [Fault] {
    if e2e::is_long_run() { &FAULTS } else { &FAULTS[..FAULTS.len() / 2] }
}

/// Injects the fault. Returns false if it had no effect.
fn inject(site: &mut Site, fault: Fault) -> bool {
    let cluster = &installed().cluster;
    let namespace = site.fixture.namespace.name();
    let pod = |ordinal: u8| format!("flights-delivery-{ordinal}");
    match fault {
        // A pod that is missing at the moment has already failed.
        Fault::Process(ordinal) => return cluster.kill_pod(namespace, &pod(ordinal)).is_ok(),
        Fault::Source => return cluster.kill_pod(namespace, "flights-delivery-stream-0").is_ok(),
        Fault::Pod(ordinal) => site.fixture.delete_pod(&pod(ordinal)),
        Fault::Network => {
            let _outage = NetworkOutage::new();
            std::thread::sleep(AWAY);
        }
        Fault::ApiServer => {
            let _outage = ApiServerOutage::new();
            std::thread::sleep(AWAY);
        }
        Fault::Destination => {
            site.s3.kill();
            std::thread::sleep(AWAY);
            site.s3.restart().unwrap();
        }
    }
    true
}

/// Runs `deliver_flights.py`, which saves the acknowledged flights in a file when it puts, and
/// searches for exactly these when it reads.
fn script(site: &Site, stream: &str, reader: &[&str]) -> Command {
    let mut script = python(&site.fixture, "delivery/deliver_flights.py");
    script.arg(flights()).arg(stream).args(reader);
    script.env("AWS_ENDPOINT_URL_S3", site.s3.endpoint());
    script.env("FLIGHTS", (FLIGHTS * faults().len()).to_string());
    script.env("ACKNOWLEDGED", site.directory.path().join("acknowledged.json"));
    script.env("PUT_SECONDS", (PUT_SECONDS * faults().len()).to_string());
    script.env("SECONDS_TO_SETTLE", "10");
    script
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_s3() {
    let mut site = Site::new("faults");
    let destination = site.destination("flights/");
    let spec = format!(
        "{{source: {{directPut: {{shardCount: 3}}}}, replicas: 3, \
         buffering: {{sizeMiB: 1, intervalSeconds: 3}}, destination: {destination}}}"
    );
    site.apply("flights", &spec);
    site.wait_for_ready("flights");
    let stop = site.directory.path().join("stop");
    let mut puts = script(&site, "flights", &["nothing"]);
    // Small puts leave only short pauses, in which a fault would meet no record.
    puts.env("STOP_FILE", &stop).env("PUT_SIZE", "100");
    let mut puts = PutScript::start(puts).unwrap();
    let mut injected = 0;
    for &fault in faults() {
        std::thread::sleep(PAUSE);
        injected += usize::from(inject(&mut site, fault));
    }
    eprintln!("{injected} of {} faults had an effect", faults().len());
    assert!(
        faults().len() - faults().len() / FAULTS_PER_MISS <= injected,
        "{injected} of {} faults had an effect",
        faults().len()
    );
    let is_in_progress = puts.try_wait().unwrap().is_none();
    std::fs::write(stop, "").unwrap();
    let (status, output) = puts.wait().unwrap();
    eprintln!("{output}");
    assert!(status.success());
    assert!(is_in_progress, "the puts ended before the last fault: increase PUT_SECONDS");
    succeeds(script(&site, "-", &["json", "lake", "flights/"]).spawn().unwrap());
}
