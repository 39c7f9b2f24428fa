//! Measures streams with three replicas on three pods.

use std::sync::Barrier;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use e2e::cluster::wait;
use e2e::raw_http::{RepeatedRequest, exchange};

use crate::{Bench, WAIT_MAX, print_line, secs};

const PODS: u32 = 3;
const CREATION_MAX: Duration = Duration::from_secs(600);
/// Long enough for the leaders to balance, and for the durable marks.
const SETTLING: Duration = Duration::from_secs(130);
const IDLE_MEASUREMENT: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(25);
/// No election is faster, so a shard that takes a record earlier has not lost its leader.
const FAILOVER_MIN: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug)]
enum Death {
    /// The pod stays down.
    Killed,
    /// The pod is killed, and recovers its logs on the processors that the others need for the failover. A kubelet delays
    /// each restart but the first.
    Restarted,
    /// Like the loss of a node: no connection is closed.
    Frozen,
}

struct ReplicatedStream<'a> {
    bench: &'a Bench,
    name: String,
    shards: u32,
    /// Of the pods. They stay when a container restarts.
    addresses: Vec<String>,
}

impl Bench {
    pub(crate) fn failover(&self, shards: u32, rounds: u32) -> anyhow::Result<()> {
        let stream = self.replicated_stream(format!("failover-{shards}"), shards)?;
        stream.write_to_all(|| Ok(()))?;
        if 100 < shards {
            thread::sleep(SETTLING);
            stream.idle_load()?;
            self.memory()?;
        }
        let times = stream.write_to_all(|| Ok(()))?;
        print_line(&format!("{shards} shards, without a fault: {}", percentiles(times)?))?;
        stream.deaths(&[Death::Restarted], "up", PODS)?;
        stream.deaths(&[Death::Killed, Death::Frozen], "up", rounds)?;
        self.cluster.stop_api_server()?;
        let measured = stream.deaths(&[Death::Killed, Death::Frozen], "down", rounds);
        self.cluster.start_api_server()?;
        measured?;
        self.namespace.kubectl(&["delete", "stream", &stream.name]).map(drop)
    }

    fn replicated_stream(&self, name: String, shards: u32) -> anyhow::Result<ReplicatedStream<'_>> {
        self.apply(
            &name,
            &format!("{{shardCount: {shards}, shardsPerPod: {shards}, replicas: 3}}"),
        )?;
        let get = |kind, name: &str, path| self.namespace.kubectl(&["get", kind, name, "-o", path]);
        wait("all replicas", CREATION_MAX, || {
            let found = get("stream", &name, "jsonpath={.status.phase} {.status.workingReplicas}")?;
            Ok((found == "ACTIVE 3/3").then_some(()))
        })?;
        let address = |pod| get("pod", &format!("{name}-stream-{pod}"), "jsonpath={.status.podIP}");
        let addresses = (0..PODS).map(address).collect::<Result<_, _>>()?;
        Ok(ReplicatedStream { bench: self, name, shards, addresses })
    }
}

impl ReplicatedStream<'_> {
    /// Prints the processor time of each pod while no client uses the stream.
    fn idle_load(&self) -> anyhow::Result<()> {
        let used = || {
            let mut pods = self.bench.pod_statistics()?;
            pods.retain(|pod| {
                pod["podRef"]["name"].as_str().is_some_and(|it| it.starts_with(&self.name))
            });
            let nanoseconds = pods.iter().map(|pod| pod["cpu"]["usageCoreNanoSeconds"].as_f64());
            nanoseconds.collect::<Option<Vec<_>>>().context("no processor time")
        };
        let (before, started) = (used()?, Instant::now());
        thread::sleep(IDLE_MEASUREMENT);
        let (after, nanoseconds) = (used()?, started.elapsed().as_nanos() as f64);
        let (before, after): (f64, f64) = (before.iter().sum(), after.iter().sum());
        let percent = 100.0 * (after - before) / nanoseconds / f64::from(PODS);
        print_line(&format!(
            "{} idle shards: {percent:.2} % of a processor in each pod",
            self.shards
        ))
    }

    /// Lets the pods die in turn, and prints how long their shards took no records.
    fn deaths(&self, deaths: &[Death], api_server: &str, rounds: u32) -> anyhow::Result<()> {
        let (cluster, namespace) = (&self.bench.cluster, self.bench.namespace.name());
        for death in deaths {
            let mut times = Vec::new();
            for ordinal in (0..PODS).cycle().take(rounds as usize) {
                let pod = format!("{}-stream-{ordinal}", self.name);
                let die = || match death {
                    Death::Killed | Death::Restarted => cluster.kill_pod(namespace, &pod),
                    Death::Frozen => cluster.set_frozen(namespace, &pod, true),
                };
                times.extend(match death {
                    Death::Killed => cluster.without_restarts(|| self.write_to_all(die))?,
                    Death::Restarted | Death::Frozen => self.write_to_all(die)?,
                });
                if let Death::Frozen = death {
                    cluster.set_frozen(namespace, &pod, false)?;
                }
                self.wait_until_ready(ordinal)?;
            }
            times.retain(|time| FAILOVER_MIN <= *time);
            print_line(&format!(
                "{} shards, {death:?}, API server {api_server}: {}",
                self.shards,
                percentiles(times).context("no shard has lost its leader")?
            ))?;
        }
        Ok(())
    }

    /// Does without the API server.
    fn wait_until_ready(&self, ordinal: u32) -> anyhow::Result<()> {
        let address = format!("{}:8080", self.addresses[ordinal as usize]);
        let request = b"GET /readyz HTTP/1.1\r\nhost: pod\r\nconnection: close\r\n\r\n";
        wait("the pod", WAIT_MAX, || {
            Ok((exchange(&address, request, b"")?.0 == 200).then_some(()))
        })?;
        // Gateways connect again, and a pod that was frozen catches up.
        thread::sleep(Duration::from_secs(5));
        Ok(())
    }

    /// Writes a record to each shard, on a connection of its own. After `fault`, writes another one to all shards at once, and
    /// returns the time until each was acknowledged.
    fn write_to_all(
        &self,
        fault: impl FnOnce() -> anyhow::Result<()>,
    ) -> anyhow::Result<Vec<Duration>> {
        let barrier = || Barrier::new(self.shards as usize + 1);
        let (prepared, released, finished) = (barrier(), barrier(), barrier());
        let address = self.bench.endpoint.trim_start_matches("http://");
        let write = |shard: u32| {
            let hash_key = u128::MAX / u128::from(2 * self.shards) * u128::from(2 * shard + 1);
            let body = format!(
                r#"{{"StreamName":"{}","PartitionKey":"k","ExplicitHashKey":"{hash_key}","Data":"AA=="}}"#,
                self.name
            );
            let mut request = RepeatedRequest::new(address, &self.bench.key, "PutRecord", &body);
            let first = until_acknowledged(&mut request);
            prepared.wait();
            released.wait();
            let second = first.and_then(|_| until_acknowledged(&mut request));
            // The end of a thread and of its connection would take the processors from the other writes.
            finished.wait();
            second.with_context(|| format!("shard {shard}"))
        };
        thread::scope(|scope| {
            let writers: Vec<_> =
                (0..self.shards).map(|it| scope.spawn(move || write(it))).collect();
            prepared.wait();
            let (injected, started) = (fault(), Instant::now());
            released.wait();
            finished.wait();
            let ends = writers.into_iter().map(|it| it.join().expect("a writer does not panic"));
            injected.and(ends.map(|end| Ok(end? - started)).collect())
        })
    }
}

fn until_acknowledged(request: &mut RepeatedRequest) -> anyhow::Result<Instant> {
    let deadline = Instant::now() + WAIT_MAX;
    loop {
        match request.send() {
            Ok((200, _)) => return Ok(Instant::now()),
            answer if deadline < Instant::now() => bail!("{answer:?}"),
            _ => thread::sleep(RETRY_PAUSE),
        }
    }
}

fn percentiles(mut times: Vec<Duration>) -> anyhow::Result<String> {
    times.sort();
    let last = times.len().checked_sub(1).context("no write")?;
    let [p50, p99, max] = [50, 99, 100].map(|it| secs(times[(last * it).div_ceil(100)]));
    Ok(format!("{} writes took p50 {p50:.2} s, p99 {p99:.2} s, max {max:.2} s", times.len()))
}
