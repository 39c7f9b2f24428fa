//! Requests to pods about their shards, in the node-to-node protocol.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use model::{Clock, FormatLevel, LogSizes, ShardId, ShardLoad, SystemClock};
use node_config::{WIRE_PORT, pod_host};
use operator_core::{PodAnswer, PodCheck, PodReply, ShardAction, ShardRequest, failure_reason};
use peer::{Connect, Connection, Peer, Pending};
use resource_rules::{names, stream_uid};
use resources::Stream;
use rustls_pki_types::ServerName;
use tokio::sync::watch;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use wire::{Call, Reply, ShardRef};

use crate::metrics::{Metrics, RequestLabels, RequestOutcome, RequestedAction};

const REPLY_MAX: Duration = Duration::from_secs(10);
/// The time limit if several pods are asked. A pod counts as ready for a while after the loss of its node, and records wait
/// for the end of a reshard.
const REPLICA_REPLY_MAX: Duration = Duration::from_secs(3);
/// The pause before replicas without a leader are asked again. It is longer than an election.
const ELECTION_PAUSE: Duration = Duration::from_secs(2);

/// Identifies the shards of a stream: its uid, and the StatefulSet that stores them.
pub(crate) struct StreamLocation {
    stream: u64,
    stateful_set: String,
    pub(crate) namespace: String,
    pod_addresses: Vec<String>,
}

impl StreamLocation {
    pub(crate) fn of(stream: &Stream) -> Option<StreamLocation> {
        Some(StreamLocation {
            stream: stream_uid(stream)?,
            stateful_set: names::stateful_set(stream),
            namespace: stream.metadata.namespace.clone().unwrap_or_default(),
            pod_addresses: stream.status.iter().flat_map(|it| it.pod_addresses.clone()).collect(),
        })
    }

    fn address_of(&self, pod: &str) -> Option<IpAddr> {
        self.pod_addresses.get(names::ordinal(&self.stateful_set, pod)? as usize)?.parse().ok()
    }
}

/// The connections to some pods of a stream.
struct Peers<'a> {
    location: &'a StreamLocation,
    by_pod: BTreeMap<&'a String, Peer>,
}

impl<'a> Peers<'a> {
    fn connect(
        location: &'a StreamLocation,
        pods: impl Iterator<Item = &'a String>,
        tls: &Arc<ClientConfig>,
    ) -> Peers<'a> {
        let mut by_pod = BTreeMap::new();
        for pod in pods {
            let host = || pod_host(pod, &location.stateful_set, &location.namespace);
            by_pod.entry(pod).or_insert_with(|| {
                Peer::new(Node {
                    host: host(),
                    address: location.address_of(pod),
                    tls: Arc::clone(tls),
                })
            });
        }
        Peers { location, by_pod }
    }

    fn shard(&self, shard: ShardId) -> ShardRef {
        ShardRef { stream: self.location.stream, shard }
    }

    /// Sends the calls to all these pods at once. Returns the first answer of each that is not `Done`, or its last one.
    async fn call(&self, pods: &[String], calls: &[Call]) -> Vec<PodAnswer> {
        let limit = if pods.len() == 1 { REPLY_MAX } else { REPLICA_REPLY_MAX };
        let call = async |pod: &String| {
            let mut answer = Ok(Reply::Done);
            for call in calls {
                if answer == Ok(Reply::Done) {
                    answer = match tokio::time::timeout(limit, self.by_pod[pod].call(call.clone()))
                        .await
                    {
                        Ok(answer) => answer.map_err(|error| error.to_string()),
                        Err(_) => Err(format!("no reply from {pod} within {} s", limit.as_secs())),
                    };
                }
            }
            answer
        };
        join_all(pods.iter().map(call)).await
    }

    /// The first progress of a shard on each pod.
    async fn progress(&self, shard: ShardId, pods: &[String]) -> Vec<(String, PodAnswer)> {
        let answers = self.call(pods, &[Call::Follow(self.shard(shard))]).await;
        pods.iter().cloned().zip(answers).collect()
    }

    async fn sizes(&self, shard: ShardId, pods: &[String]) -> Option<LogSizes> {
        let answers = self.call(pods, &[Call::GetSizes(self.shard(shard))]).await;
        answers.into_iter().find_map(|answer| match answer {
            Ok(Reply::Sizes(sizes)) => Some(sizes),
            _ => None,
        })
    }

    async fn bucket_problem(&self, shard: ShardId, pods: &[String]) -> Option<String> {
        let answers = self.call(pods, &[Call::GetTierStatus(self.shard(shard))]).await;
        answers.into_iter().find_map(|answer| match answer {
            Ok(Reply::TierStatus(status)) => status.problem,
            _ => None,
        })
    }
}

/// Sends all requests at once. A pod that does not reply in time counts as failed.
pub(crate) async fn send_requests(
    requests: Vec<ShardRequest>,
    location: &StreamLocation,
    tls: Arc<ClientConfig>,
    metrics: &Metrics,
) -> BTreeMap<ShardId, PodReply> {
    let peers = Peers::connect(location, requests.iter().flat_map(|it| &it.pods), &tls);
    let send = async |request: &ShardRequest| {
        let calls = request.calls(location.stream, SystemClock.now());
        let answers = peers.call(&request.pods, &calls).await;
        let reply = request.reply(&answers);
        let what = match request.action {
            ShardAction::Open | ShardAction::OpenAndInspect => RequestedAction::Open,
            ShardAction::Inspect | ShardAction::PlanRestore | ShardAction::ListFormerStreams => {
                RequestedAction::Inspect
            }
            ShardAction::Close => RequestedAction::Close,
            ShardAction::Remove | ShardAction::Upload => RequestedAction::Remove,
        };
        let outcome = match reply {
            PodReply::Failed(_) if answers.iter().any(Result::is_err) => {
                RequestOutcome::Unreachable
            }
            PodReply::Failed(_) => RequestOutcome::Refused,
            _ => RequestOutcome::Done,
        };
        metrics.asks.get_or_create(&RequestLabels { what, outcome }).inc();
        (request.shard, reply)
    };
    join_all(requests.iter().map(send)).await.into_iter().collect()
}

/// Asks the pods whether these shards would take records, whether their bucket works, whether io_uring is denied, and what a
/// higher level would save.
pub(crate) async fn check(
    shards: Vec<(ShardId, Vec<String>)>,
    location: &StreamLocation,
    level: FormatLevel,
    tls: Arc<ClientConfig>,
) -> PodCheck {
    let peers = Peers::connect(location, shards.iter().flat_map(|(_, pods)| pods), &tls);
    let ask = async |(shard, pods): &(ShardId, Vec<String>)| {
        let answers = peers.progress(*shard, pods).await;
        let mut first = PodCheck::default();
        first.add(*shard, &answers);
        if pods.len() == 1 || first.failures.is_empty() {
            return answers;
        }
        tokio::time::sleep(ELECTION_PAUSE).await;
        peers.progress(*shard, pods).await
    };
    let pods: Vec<String> = peers.by_pod.keys().copied().cloned().collect();
    let measured = if level < FormatLevel::Packs { &shards[..] } else { &[] };
    let (nodes, answers, sizes, problems) = tokio::join!(
        peers.call(&pods, &[Call::GetNodeInfo]),
        join_all(shards.iter().map(ask)),
        join_all(measured.iter().map(|(shard, pods)| peers.sizes(*shard, pods))),
        join_all(shards.iter().map(|(shard, pods)| peers.bucket_problem(*shard, pods))),
    );
    let mut check = PodCheck { sizes: sizes.into_iter().flatten().sum(), ..PodCheck::default() };
    check.bucket_problem = problems.into_iter().flatten().next();
    shards.iter().zip(answers).for_each(|((shard, _), answers)| check.add(*shard, &answers));
    let is_refused = |node: &PodAnswer| *node == Ok(Reply::Node { is_io_uring_refused: true });
    let refused = pods.into_iter().zip(nodes).filter(|(_, node)| is_refused(node));
    check.io_uring_refused = refused.map(|(pod, _)| pod).collect();
    check
}

/// The loads of these shards. Shards whose pods do not reply are left out.
pub(crate) async fn loads(
    shards: Vec<(ShardId, String)>,
    location: &StreamLocation,
    quiet_for: Duration,
    tls: Arc<ClientConfig>,
) -> BTreeMap<ShardId, ShardLoad> {
    let peers = Peers::connect(location, shards.iter().map(|(_, pod)| pod), &tls);
    let quiet_for = u64::try_from(quiet_for.as_millis()).unwrap_or(u64::MAX);
    let ask = async |(shard, pod): &(ShardId, String)| {
        let call = Call::Load { shard: peers.shard(*shard), quiet_for };
        match peers.call(std::slice::from_ref(pod), &[call]).await.pop()? {
            Ok(Reply::Load(load)) => Some((*shard, load?)),
            _ => None,
        }
    };
    join_all(shards.iter().map(ask)).await.into_iter().flatten().collect()
}

/// Deletes a consumer's checkpoints in these shards. Returns the first error.
pub(crate) async fn forget_consumer(
    shards: Vec<(ShardId, Vec<String>)>,
    location: &StreamLocation,
    consumer: &str,
    tls: Arc<ClientConfig>,
) -> Result<(), String> {
    let peers = Peers::connect(location, shards.iter().flat_map(|(_, pods)| pods), &tls);
    let forget = async |(shard, pods): &(ShardId, Vec<String>)| {
        let call =
            Call::ForgetConsumer { shard: peers.shard(*shard), consumer: consumer.to_owned() };
        // Among replicas, only the leader does it.
        let answers = peers.call(pods, &[call]).await;
        answers.contains(&Ok(Reply::Done)).then_some(()).ok_or_else(|| failure_reason(&answers))
    };
    join_all(shards.iter().map(forget)).await.into_iter().collect()
}

struct Node {
    host: String,
    address: Option<IpAddr>,
    tls: Arc<ClientConfig>,
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.host)
    }
}

impl Connect for Node {
    fn connect(&self) -> Pending<'_, io::Result<Box<dyn Connection>>> {
        Box::pin(async {
            let name = ServerName::try_from(self.host.clone()).map_err(io::Error::other)?;
            let handshake =
                |socket| TlsConnector::from(Arc::clone(&self.tls)).connect(name.clone(), socket);
            let socket =
                peer::dial(&self.host, watch::channel(self.address).1, WIRE_PORT, handshake)
                    .await?;
            Ok(Box::new(socket) as Box<dyn Connection>)
        })
    }
}
