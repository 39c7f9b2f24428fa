//! Fault injection tests of all destinations. A proxy injects faults into the requests to the
//! destination, see [`e2e::fault_proxy`]. Meanwhile, Leat is killed, and the server is killed or
//! its disk is full.
//!
//! At the end, every acknowledged record must be in the destination or in the backup. In object
//! stores, search engines and Iceberg, each must be there exactly once.

use std::process::Command;
use std::time::{Duration, Instant};

use e2e::destinations::Server;
use e2e::fault_proxy::FaultProxy;
use e2e::small_disk::SmallDisk;
use e2e::{Leat, PutScript};

use crate::{CREDENTIALS, Site, flights};

mod buckets;
mod own_disk;
mod requests;
mod tables;

/// The minimum number of faults in each test, between Leat and each server.
const FAULTS_MIN: u32 = 20;
/// Enough for requests that meet all faults, and for logs to reach the end of a segment while the disk is full.
const FLIGHTS: u32 = 40_000;
/// The time limit until a full disk causes errors. Some servers have a little reserved space.
const FULL_MAX: Duration = Duration::from_secs(60);
/// The time for which a server is down or a disk is full.
const AWAY: Duration = Duration::from_secs(6);

/// The outages while flights are written, with their seconds from the start. The proxy injects
/// faults all this time.
const OUTAGES: [(u64, Outage); 6] = [
    (3, Outage::Leat),
    (7, Outage::Server),
    (17, Outage::Leat),
    (20, Outage::Leat),
    (24, Outage::Server),
    (31, Outage::Leat),
];

#[derive(Clone, Copy)]
enum Outage {
    /// Leat is killed and started again.
    Leat,
    /// The outage of the server, which each test defines.
    Server,
}

/// A fault injection test of one destination.
struct FaultTest<'a> {
    /// A proxy for each server.
    proxies: Vec<FaultProxy>,
    outages: &'a [(u64, Outage)],
    /// The spec of the delivery stream without the backup.
    spec: String,
    /// The arguments of `deliver_flights.py` for reading the destination.
    reader: Vec<&'a str>,
    /// The location of refused records, as `deliver_flights.py` reads it.
    backup: &'a str,
    repeats: Repeats,
    /// The duration of the writes. It must be longer than an outage.
    seconds: u32,
    /// Additional environment variables for `deliver_flights.py`.
    environment: Vec<(&'a str, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Repeats {
    Forbidden,
    Counted,
}

impl FaultTest<'_> {
    /// Runs the test and returns the output of the writing script. `outage` causes an outage of the
    /// server.
    fn run(&self, site: &Site, outage: &mut dyn FnMut(&Leat)) -> String {
        let backup = format!(
            "backup: {{s3: {{bucket: lake, endpoint: S3, prefix: refused/, {CREDENTIALS}}}}}"
        );
        let first = site.leat(&format!(
            "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: flights}}\n\
             spec:\n  {backup}\n  source: {{directPut: {{shardCount: 4}}}}\n  {}\n",
            self.spec
        ));
        first.stop().unwrap();
        let address = format!("127.0.0.1:{}", e2e::free_port().unwrap());
        let start = site.start(&["--listen", &address]);
        let mut leat = Leat::start(&start).unwrap();
        let mut puts = PutScript::start(self.script(site, &leat, "flights", &["nothing"])).unwrap();
        let started = Instant::now();
        for &(at, affected) in self.outages {
            std::thread::sleep(Duration::from_secs(at).saturating_sub(started.elapsed()));
            match affected {
                Outage::Leat => {
                    leat.kill();
                    leat = Leat::start(&start).unwrap();
                }
                Outage::Server => outage(&leat),
            }
        }
        // The script fails when no write is acknowledged for a long time.
        let (status, output) = puts.wait().unwrap();
        // Stops the faults: after an outage, each failed retry costs minutes.
        self.proxies.iter().for_each(|proxy| proxy.limit_faults(FAULTS_MIN));
        assert!(status.success(), "{output}\n{}", leat.log());
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let read = self.script(site, &leat, "-", &self.reader).output().unwrap();
        let (out, err) = (text(&read.stdout), text(&read.stderr));
        let fault_counts: Vec<_> = self.proxies.iter().map(FaultProxy::fault_counts).collect();
        eprintln!("{}: {output}{out}  faults: {fault_counts:?}", self.reader[0]);
        assert!(read.status.success(), "{err}\n{}", leat.log());
        for counts in fault_counts {
            assert!(
                counts.values().all(|count| 0 < *count),
                "some fault did not happen: {counts:?}"
            );
            assert!(FAULTS_MIN <= counts.values().sum(), "too few faults: {counts:?}");
        }
        leat.stop().unwrap();
        output
    }

    fn script(&self, site: &Site, leat: &Leat, stream: &str, reader: &[&str]) -> Command {
        let flights = flights();
        let args = [&[flights.to_str().unwrap(), stream], reader].concat();
        let mut script = site.script(&leat.endpoint(), "delivery/deliver_flights.py", &args);
        script.env("FLIGHTS", FLIGHTS.to_string());
        script.env("PUT_SECONDS", self.seconds.to_string());
        script.env("ACKNOWLEDGED", site.directory.path().join("acknowledged.json"));
        script.env("BACKUP", self.backup).env("SECONDS_TO_SETTLE", "4");
        if self.repeats == Repeats::Counted {
            script.env("REPEATS", "counted");
        }
        script.envs(self.environment.iter().cloned());
        script
    }
}

/// Kills the server and starts it again after a while.
fn kill(server: &mut Server) {
    server.kill();
    std::thread::sleep(AWAY);
    server.restart().unwrap();
}

/// Stops the server in order and starts it again after a while, for servers that acknowledge data
/// before they store it.
fn end(server: &mut Server) {
    server.stop().unwrap();
    std::thread::sleep(AWAY);
    server.restart().unwrap();
}

/// Fills a disk until it causes an error, and keeps it full for a while.
fn fill(disk: &SmallDisk, has_error: impl Fn() -> bool) {
    disk.fill().unwrap();
    let started = Instant::now();
    while !has_error() {
        assert!(started.elapsed() < FULL_MAX, "the full disk causes no error");
        std::thread::sleep(Duration::from_millis(100));
    }
    std::thread::sleep(AWAY);
    disk.free().unwrap();
}

/// Replaces the address of the server in a spec by that of the proxy.
fn through(proxy: &FaultProxy, server: &Server, spec: &str) -> String {
    assert!(spec.contains(&server.endpoint()), "{spec}");
    spec.replace(&server.endpoint(), &format!("http://127.0.0.1:{}", proxy.port()))
}
