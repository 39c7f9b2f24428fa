//! Mirrors from kinesalite, which emulates AWS, while the process that copies is killed again and again.

use std::process::{Command, Stdio};
use std::time::Duration;

use e2e::destinations::Server;
use e2e::{Leat, PutScript, Start};
use rand::RngExt;

const KILLS: u32 = 20;
/// A mirror stores its positions after a second, so some runs end before that, and some after.
const MILLIS_BETWEEN_KILLS: std::ops::Range<u64> = 300..2_700;
const KEYS: [(&str, &str); 3] = [
    ("AWS_ACCESS_KEY_ID", "any"),
    ("AWS_SECRET_ACCESS_KEY", "any"),
    ("AWS_DEFAULT_REGION", "us-east-1"),
];

struct Site {
    directory: tempfile::TempDir,
    kinesalite: Server,
    proxy_port: u16,
    address: String,
}

impl Site {
    fn new() -> Site {
        let directory = tempfile::tempdir().unwrap();
        let kinesalite = Server::kinesalite(&directory.path().join("kinesalite")).unwrap();
        let [proxy_port, port] = e2e::free_ports().unwrap();
        Site { directory, kinesalite, proxy_port, address: format!("127.0.0.1:{port}") }
    }

    fn source(&self) -> String {
        format!("http://127.0.0.1:{}", self.proxy_port)
    }

    fn start(&self, resources: &str) -> Start {
        let file = self.directory.path().join("resources.yaml");
        std::fs::write(&file, format!("{}---\n{resources}", crate::stream::TARGET)).unwrap();
        let start = Start::on(&self.directory.path().join("data")).with_environment(&KEYS);
        start.with(&["--listen", &self.address, "-f", file.to_str().unwrap()])
    }

    /// Calls `restart` with the number of each kill, and checks the copies.
    fn check<T>(&self, mut process: T, mut restart: impl FnMut(T, u32) -> T) -> T {
        let mut script = e2e::python("delivery/mirror.py");
        script.args([self.kinesalite.endpoint(), self.proxy_port.to_string()]).envs(KEYS);
        script.env("AWS_ENDPOINT_URL_KINESIS", format!("http://{}", self.address));
        script.env("PUT_SECONDS", (2 * KILLS).to_string());
        let last_start = self.directory.path().join("last-start");
        script.env("PUT_UNTIL_FILE", &last_start);
        let mut script = PutScript::start(script).unwrap();
        let mut random = e2e::seeded_rng(11);
        for kill in 0..=KILLS {
            process = restart(process, kill);
            std::thread::sleep(Duration::from_millis(random.random_range(MILLIS_BETWEEN_KILLS)));
        }
        std::fs::write(last_start, "").unwrap();
        let (status, output) = script.wait().unwrap();
        assert!(status.success(), "{output}");
        eprintln!("{output}");
        process
    }

    fn leat(&self, args: &[&str]) -> Command {
        let mut command = Command::new(e2e::program());
        command.args(args).args(["--endpoint", &format!("http://{}", self.address)]);
        command.current_dir(self.directory.path()).envs(KEYS).stdin(Stdio::null());
        command
    }
}

struct Killed(std::process::Child);

impl Drop for Killed {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn the_command_copies_each_record_once_and_keeps_the_order_of_each_key() {
    let site = Site::new();
    let _leat = Leat::start(&site.start("")).unwrap();
    let mut command =
        site.leat(&["mirror", "source", "target", "--source-endpoint", &site.source()]);
    site.check(None, |mut mirror: Option<Killed>, _| {
        let status = mirror.as_mut().and_then(|it| it.0.try_wait().unwrap());
        assert_eq!(status, None);
        drop(mirror);
        Some(Killed(command.spawn().unwrap()))
    });
}

#[test]
fn a_delivery_stream_copies_each_record_once_and_keeps_the_order_of_each_key() {
    let site = Site::new();
    let start = |shards: u32| {
        site.start(&format!(
            "apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: mirror}}
spec:
  source:
    mirror: {{streamName: source, region: us-east-1, endpoint: '{}', startingPosition: TRIM_HORIZON}}
    directPut: {{shardCount: {shards}}}
  buffering: {{intervalSeconds: 0}}
  destination: {{stream: {{name: target}}}}",
            site.source()
        ))
    };
    let leat = site.check(Leat::start(&start(1)).unwrap(), |leat, kill| {
        leat.kill();
        // The positions move to the children of their shard.
        Leat::start(&start(1 + kill / 8)).unwrap()
    });
    let metrics = leat.get("/metrics").unwrap();
    let value = |name: &str| {
        let name = format!("aws_firehose_{name}{{DeliveryStreamName=\"mirror\"}} ");
        metrics.lines().find_map(|line| line.strip_prefix(&name)?.parse::<u64>().ok()).unwrap()
    };
    assert!(0 < value("DataReadFromKinesisStream_Records_total"));
    assert!((1..60_000).contains(&value("KinesisMillisBehindLatest")));
    assert_eq!(value("MirrorGaps_total"), 0);
}
