//! Requests to pods about their shards, in the node-to-node protocol.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use model::{Clock, ShardId, ShardLoad, SystemClock};
use node_config::WIRE_PORT;
use operator_core::{PodCheck, PodReply, ShardAction, ShardFailure, ShardRequest};
use peer::{Connect, Connection, Peer, PeerError, Pending, set_up_socket};
use rustls_pki_types::ServerName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use wire::{Call, Refusal, Reply, ShardRef};

use crate::metrics::{Metrics, RequestLabels, RequestOutcome, RequestedAction};

const REPLY_MAX: Duration = Duration::from_secs(10);
const CONNECT_MAX: Duration = Duration::from_secs(5);
const UNEXPECTED: &str = "the pod sent an unexpected reply; it may have another version";

/// Identifies the shards of a stream: its uid, and the StatefulSet that stores them.
pub(crate) struct StreamLocation {
    pub(crate) stream: u64,
    pub(crate) stateful_set: String,
    pub(crate) namespace: String,
}

impl StreamLocation {
    fn peer(&self, pod: &str, tls: &Arc<ClientConfig>) -> Peer {
        let host = format!("{pod}.{}.{}.svc", self.stateful_set, self.namespace);
        Peer::new(Node { host, tls: Arc::clone(tls) })
    }
}

/// Sends all requests at once. A pod that does not reply in time counts as failed.
pub(crate) async fn send_requests(
    requests: Vec<ShardRequest>,
    shards: &StreamLocation,
    tls: Arc<ClientConfig>,
    metrics: &Metrics,
) -> BTreeMap<ShardId, PodReply> {
    let mut peers: BTreeMap<String, Peer> = BTreeMap::new();
    let mut calls = Vec::new();
    for ShardRequest { pod, shard, action } in requests {
        let peer = peers.entry(pod).or_insert_with_key(|pod| shards.peer(pod, &tls));
        let (peer, shard_ref) = (peer.clone(), ShardRef { stream: shards.stream, shard });
        calls.push(async move {
            let (reply, outcome) = call(&peer, shard_ref, action).await;
            let what = match action {
                ShardAction::Open => RequestedAction::Open,
                ShardAction::Close => RequestedAction::Close,
                ShardAction::Remove => RequestedAction::Remove,
            };
            metrics.asks.get_or_create(&RequestLabels { what, outcome }).inc();
            (shard, reply)
        });
    }
    join_all(calls).await.into_iter().collect()
}

/// Asks the pods whether these shards would take records, and whether io_uring is denied.
pub(crate) async fn check(
    checked_shards: Vec<(ShardId, String)>,
    shards: &StreamLocation,
    tls: Arc<ClientConfig>,
) -> PodCheck {
    let mut by_pod: BTreeMap<String, Vec<ShardId>> = BTreeMap::new();
    checked_shards.into_iter().for_each(|(shard, pod)| by_pod.entry(pod).or_default().push(shard));
    let checks = by_pod.into_iter().map(|(pod, ids)| {
        let peer = shards.peer(&pod, &tls);
        async move {
            let failures = join_all(ids.into_iter().map(async |shard| {
                // Only the first progress is received.
                let progress = peer.call(Call::Follow(ShardRef { stream: shards.stream, shard }));
                Some((shard, failure(progress.await)?))
            }));
            let (node, failures) = tokio::join!(peer.call(Call::GetNodeInfo), failures);
            let is_refused = matches!(node, Ok(Reply::Node { is_io_uring_refused: true }));
            (is_refused.then_some(pod), failures)
        }
    });
    let mut check = PodCheck::default();
    for (refused, failures) in join_all(checks).await {
        check.io_uring_refused.extend(refused);
        check.failures.extend(failures.into_iter().flatten());
    }
    check
}

fn failure(reply: Result<Reply, PeerError>) -> Option<ShardFailure> {
    let refusal = match reply {
        Ok(Reply::Progress(progress)) => progress.unavailable?,
        Ok(Reply::Refused(refusal)) => refusal,
        Ok(_) => return Some(ShardFailure::Other(UNEXPECTED.to_owned())),
        Err(error) => return Some(ShardFailure::Other(error.to_string())),
    };
    Some(ShardFailure::Other(match refusal {
        Refusal::Failed(why) => return Some(ShardFailure::Log(why)),
        Refusal::DiskFull => "the disk is full".to_owned(),
        Refusal::NotHere => "the pod has not opened the shard".to_owned(),
        Refusal::NoKey(number) => format!("data key {number} of the stream is not available"),
        other => format!("the pod refuses: {other:?}"),
    }))
}

/// The loads of these shards. Shards whose pods do not reply are left out.
pub(crate) async fn loads(
    measured_shards: Vec<(ShardId, String)>,
    shards: &StreamLocation,
    quiet_for: Duration,
    tls: Arc<ClientConfig>,
) -> BTreeMap<ShardId, ShardLoad> {
    let mut peers: BTreeMap<String, Peer> = BTreeMap::new();
    let quiet_for = u64::try_from(quiet_for.as_millis()).unwrap_or(u64::MAX);
    let calls = measured_shards.into_iter().map(|(shard, pod)| {
        let peer = peers.entry(pod).or_insert_with_key(|pod| shards.peer(pod, &tls)).clone();
        let call = Call::Load { shard: ShardRef { stream: shards.stream, shard }, quiet_for };
        async move {
            match tokio::time::timeout(REPLY_MAX, peer.call(call)).await {
                Ok(Ok(Reply::Load(load))) => Some((shard, load?)),
                _ => None,
            }
        }
    });
    join_all(calls).await.into_iter().flatten().collect()
}

/// Deletes a consumer's checkpoints in these shards. Returns the first error.
pub(crate) async fn forget_consumer(
    shard_pods: Vec<(ShardId, String)>,
    shards: &StreamLocation,
    consumer: &str,
    tls: Arc<ClientConfig>,
) -> Result<(), String> {
    let mut peers: BTreeMap<String, Peer> = BTreeMap::new();
    let calls = shard_pods.into_iter().map(|(shard, pod)| {
        let peer = peers.entry(pod).or_insert_with_key(|pod| shards.peer(pod, &tls)).clone();
        let shard = ShardRef { stream: shards.stream, shard };
        async move {
            let call = peer.call(Call::ForgetConsumer { shard, consumer: consumer.to_owned() });
            match tokio::time::timeout(REPLY_MAX, call).await {
                Ok(Ok(Reply::Done)) => Ok(()),
                Ok(Ok(other)) => Err(format!("its pod replied {other:?}")),
                Ok(Err(error)) => Err(error.to_string()),
                Err(_) => Err(format!("no reply within {} s", REPLY_MAX.as_secs())),
            }
        }
    });
    join_all(calls).await.into_iter().collect()
}

async fn call(peer: &Peer, shard: ShardRef, action: ShardAction) -> (PodReply, RequestOutcome) {
    let call = match action {
        ShardAction::Open => Call::Open(shard),
        ShardAction::Close => Call::Close { shard, at: SystemClock.now() },
        ShardAction::Remove => Call::Remove(shard),
    };
    let unreachable = |why: String| (PodReply::Failed(why), RequestOutcome::Unreachable);
    match tokio::time::timeout(REPLY_MAX, peer.call(call)).await {
        Ok(Ok(reply)) => decode_reply(action, reply),
        Ok(Err(error)) => unreachable(error.to_string()),
        Err(_) => unreachable(format!("no reply within {} s", REPLY_MAX.as_secs())),
    }
}

fn decode_reply(action: ShardAction, reply: Reply) -> (PodReply, RequestOutcome) {
    match (action, reply) {
        (ShardAction::Open, Reply::Done) => (PodReply::Opened, RequestOutcome::Done),
        (ShardAction::Remove, Reply::Done) => (PodReply::Removed, RequestOutcome::Done),
        (ShardAction::Close, Reply::Closed { end, at }) => {
            (PodReply::Closed { end, at }, RequestOutcome::Done)
        }
        (_, Reply::Refused(refusal)) => {
            (PodReply::Failed(format!("the pod refuses: {refusal:?}")), RequestOutcome::Refused)
        }
        (_, _) => (PodReply::Failed(UNEXPECTED.to_owned()), RequestOutcome::Refused),
    }
}

struct Node {
    host: String,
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
            let connect = async {
                let name = ServerName::try_from(self.host.clone()).map_err(io::Error::other)?;
                let socket = TcpStream::connect((self.host.as_str(), WIRE_PORT)).await?;
                let socket = set_up_socket(socket)?;
                TlsConnector::from(Arc::clone(&self.tls)).connect(name, socket).await
            };
            let connected = tokio::time::timeout(CONNECT_MAX, connect).await;
            let socket = connected.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
            Ok(Box::new(socket) as Box<dyn Connection>)
        })
    }
}
