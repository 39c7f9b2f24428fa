//! Measures Leat on the cluster of `e2e/cluster.sh up`. `e2e/cluster-bench.sh` builds and runs it.

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use clap::{Parser, ValueEnum};
use e2e::cluster::leat::{self, AccessKey};
use e2e::cluster::{Cluster, Namespace, wait};
use serde_json::Value;

mod replicas;

/// Measures Leat on this cluster. Most parts take a few minutes.
#[derive(Parser)]
struct Args {
    /// The parts to measure [default: all]
    parts: Vec<Part>,
    /// The number of rounds of each repeated measurement.
    #[arg(long, default_value_t = 3)]
    rounds: u32,
    /// The number of records of 1 KiB in each measurement of throughput. With one copy, it is twice as many.
    #[arg(long, default_value_t = 1_000_000)]
    records: u64,
    /// Records a second during the reshard.
    #[arg(long, default_value_t = 5_000)]
    rate: u64,
    /// The sizes of the streams whose leaders die.
    #[arg(long, value_delimiter = ',', default_values_t = [10, 1_000])]
    shards: Vec<u32>,
    /// The directory for plots of the throughput.
    #[arg(long)]
    plots: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Part {
    /// The time until the first record, a reshard under load, and the gateway's throughput beside standalone
    Streams,
    /// The time without writes after a leader's death, and the processor time of idle replicas
    Failover,
    /// The throughput of three replicas beside one, and beside a single process
    Replicas,
    /// The throughput of three replicas with small records and 256 shards, beside Kafka
    SmallRecords,
    /// The throughput beside Kafka, NATS and the disk, with one copy and with three: half an hour
    Peers,
}

/// The time limit for each operation on the cluster.
const WAIT_MAX: Duration = Duration::from_secs(120);
/// How long records are written before and during the reshard.
const LOAD_SECONDS: u64 = 30;

/// The endpoint and an access key with all rights in a namespace.
struct Bench {
    cluster: Cluster,
    namespace: Namespace,
    endpoint: String,
    key: AccessKey,
}

fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    let cluster = Cluster::current()?;
    print_line("installing the chart")?;
    leat::install_built(&cluster, &[])?;
    let endpoint = leat::endpoint(&cluster)?;
    let namespace = cluster.namespace("bench")?;
    let key = leat::access_key(&namespace, "bench", "ClusterRole/leat-edit")?;
    let bench = Bench { cluster, namespace, endpoint, key };
    // The first record also makes the access key known to all gateways, as it is for users with an
    // existing stream.
    bench.first_record("warm-up")?;
    let parts = if args.parts.is_empty() { Part::value_variants() } else { &args.parts };
    parts.iter().try_for_each(|part| match part {
        Part::Streams => bench.streams(&args),
        Part::Failover => args.shards.iter().try_for_each(|it| bench.failover(*it, args.rounds)),
        Part::Replicas => bench.peers(&args, &["leat-verified", "gateway", "gateway-3", "disk-3"]),
        Part::SmallRecords => bench.peers(&args, &["gateway-3-small", "kafka-3-small"]),
        Part::Peers => bench.peers(&args, &[]),
    })
}

impl Bench {
    fn streams(&self, args: &Args) -> anyhow::Result<()> {
        for round in 0..args.rounds {
            let took = self.first_record(&format!("first-{round}"))?;
            print_line(&format!(
                "from kubectl apply to the first acknowledged record: {:.2} s",
                secs(took)
            ))?;
        }
        for round in 0..args.rounds {
            self.reshard(&format!("reshard-{round}"), args.rate)?;
        }
        self.memory()?;
        self.peers(args, &["leat-verified", "gateway"])?;
        self.memory()
    }

    fn apply(&self, stream: &str, spec: &str) -> anyhow::Result<()> {
        self.namespace.apply(&format!(
            "{{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {{name: {stream}}}, spec: {spec}}}"
        ))?;
        Ok(())
    }

    fn wait_for_shards(&self, stream: &str, count: u32) -> anyhow::Result<()> {
        let path = "jsonpath={.status.phase} {.status.openShardCount}";
        wait(&format!("stream {stream} with {count} shards"), WAIT_MAX, || {
            let found = self.namespace.kubectl(&["get", "stream", stream, "-o", path])?;
            Ok((found == format!("ACTIVE {count}")).then_some(()))
        })
    }

    /// Runs `leat bench` and returns its results.
    fn put(&self, stream: &str, further: &[&str]) -> anyhow::Result<Value> {
        let output = self
            .with_access_key(Command::new(leat::programs()?.join("leat")))
            .args(["bench", "--json", "--endpoint", &self.endpoint, "--stream", stream])
            .args(further)
            .output()?;
        if !output.status.success() {
            bail!("leat bench: {}", String::from_utf8_lossy(&output.stderr));
        }
        Ok(serde_json::from_slice(&output.stdout)?)
    }

    fn with_access_key(&self, mut command: Command) -> Command {
        command
            .env("AWS_ACCESS_KEY_ID", &self.key.id)
            .env("AWS_SECRET_ACCESS_KEY", &self.key.secret)
            .env("AWS_REGION", "us-east-1")
            .stdin(Stdio::null());
        command
    }

    /// The time from `kubectl apply` of a stream to its first durable record.
    fn first_record(&self, stream: &str) -> anyhow::Result<Duration> {
        let started = Instant::now();
        self.apply(stream, "{shardCount: 2}")?;
        let one = ["--records", "1", "--batch", "1", "--connections", "1", "--size", "16"];
        wait("a record", WAIT_MAX, || self.put(stream, &one).map(Some))?;
        let took = started.elapsed();
        self.namespace.kubectl(&["delete", "stream", stream])?;
        Ok(took)
    }

    /// Measures a reshard from 4 to 8 shards, which adds a second pod, while records are written.
    fn reshard(&self, stream: &str, rate: u64) -> anyhow::Result<()> {
        self.apply(stream, "{shardCount: 4, shardsPerPod: 4}")?;
        self.wait_for_shards(stream, 4)?;
        let records = (rate * LOAD_SECONDS).to_string();
        let rate = rate.to_string();
        let paced =
            ["--check", "--batch", "100", "--connections", "16", "--rate", &rate, "--records"];
        let paced = [&paced[..], &[records.as_str()]].concat();
        let quiet = self.put(stream, &paced)?;
        let (took, meanwhile) = thread::scope(|scope| {
            let load = scope.spawn(|| self.put(stream, &paced));
            thread::sleep(Duration::from_secs(LOAD_SECONDS / 6));
            let started = Instant::now();
            self.namespace.kubectl(&["scale", &format!("stream/{stream}"), "--replicas=8"])?;
            self.wait_for_shards(stream, 8)?;
            let took = started.elapsed();
            let is_over = load.is_finished();
            let meanwhile = load.join().map_err(|_| anyhow::anyhow!("the load panicked"))??;
            if is_over {
                bail!("the load ended before the shards were split");
            }
            anyhow::Ok((took, meanwhile))
        })?;
        let p99 = |outcome: &Value| {
            let millis = &outcome["put_records_milliseconds"];
            format!("p50 {} ms, p99 {} ms, max {} ms", millis["p50"], millis["p99"], millis["max"])
        };
        print_line(&format!(
            "4 to 8 shards at {rate} records/s: {:.2} s\n  PutRecords before: {}\n  PutRecords \
             meanwhile: {}; {} records were put again",
            secs(took),
            p99(&quiet),
            p99(&meanwhile),
            meanwhile["retried_records"]
        ))?;
        self.namespace.kubectl(&["delete", "stream", stream])?;
        Ok(())
    }

    /// What the kubelets have measured of all pods.
    fn pod_statistics(&self) -> anyhow::Result<Vec<Value>> {
        let nodes =
            self.cluster.kubectl(&["get", "nodes", "-o", "jsonpath={.items[*].metadata.name}"])?;
        let mut pods = Vec::new();
        for node in nodes.split_whitespace() {
            let path = format!("/api/v1/nodes/{node}/proxy/stats/summary");
            let mut summary: Value =
                serde_json::from_str(&self.cluster.kubectl(&["get", "--raw", &path])?)?;
            pods.append(summary["pods"].as_array_mut().context("a summary without pods")?);
        }
        Ok(pods)
    }

    /// Prints the resident memory of Leat's pods.
    fn memory(&self) -> anyhow::Result<()> {
        for pod in self.pod_statistics()? {
            let (name, home) = (&pod["podRef"]["name"], &pod["podRef"]["namespace"]);
            let containers = pod["containers"].as_array().into_iter().flatten();
            let bytes: u64 = containers.filter_map(|one| one["memory"]["rssBytes"].as_u64()).sum();
            if *home == leat::NAMESPACE || *home == self.namespace.name() {
                let mib = bytes as f64 / f64::from(1 << 20);
                let name = name.as_str().unwrap_or_default();
                print_line(&format!("resident in {name}: {mib:.0} MiB"))?;
            }
        }
        Ok(())
    }

    /// Measures the throughput of these servers of `peers.py`, or of all.
    fn peers(&self, args: &Args, names: &[&str]) -> anyhow::Result<()> {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../dataplane/bench/peers.py");
        let status = self
            .with_access_key(Command::new(script))
            .arg(args.rounds.to_string())
            .args(names)
            .arg(format!("--scale={}", args.records as f64 / 1e6))
            .args(args.plots.iter().map(|directory| format!("--plots={}", directory.display())))
            .args(["--cluster", &self.endpoint, self.namespace.name()])
            .env("KUBECONFIG", self.cluster.kubeconfig())
            .env("KUBECTL", self.cluster.kubectl_command().get_program())
            .status()?;
        ensure!(status.success(), "peers.py failed");
        Ok(())
    }
}

fn secs(duration: Duration) -> f64 {
    duration.as_secs_f64()
}

fn print_line(line: &str) -> anyhow::Result<()> {
    Ok(writeln!(std::io::stdout(), "{line}")?)
}
