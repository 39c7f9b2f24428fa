//! The network. Connections behave like TCP: their data waits while a link is cut. Messages between replicas use them in
//! some runs. In the others they are lost, repeated and reordered instead, which is worse than any real transport.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fmt, io};

use bytes::{Bytes, BytesMut};
use peer::{Connect, Connection, Peer, Pending, next_frame};
use replica::{MessageKind, MessageSummary};
use shard::peers::Links;
use shard::{Replication, Transport};
use shard_log::LogId;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream};
use tokio::sync::mpsc;
use tokio::task::AbortHandle;
use tokio::time::{sleep, timeout};
use wire::Call;

use crate::run::{self, ensure, millis, per_mille, seconds, trace, up_to};
use crate::setup::Setup;

/// A machine. Pods are numbered from 0.
pub(crate) type Host = usize;
pub(crate) const GATEWAYS: [Host; 2] = [5, 6];
pub(crate) const OPERATOR: Host = 7;
pub(crate) const HOSTS: usize = 8;

const LATENCY_MAX: Duration = millis(2);
const LATE_MAX: Duration = seconds(3);
/// As the options of real sockets.
const CONNECT_MAX: Duration = seconds(5);
const SILENCE_MAX: Duration = seconds(10);
const WINDOW_BYTES: usize = 64 << 10;

pub(crate) fn pod_name(pod: Host) -> String {
    format!("events-stream-{pod}")
}

/// The pod with a name that ends in its number.
pub(crate) fn pod_number(name: &str) -> Host {
    name.rsplit('-').next().and_then(|number| number.parse().ok()).expect("the name of a pod")
}

/// A message between replicas.
#[derive(Clone)]
pub(crate) struct Packet {
    pub(crate) from: Host,
    pub(crate) to: Host,
    pub(crate) kind: MessageKind,
    log: LogId,
    bytes: Bytes,
}

/// A connection, with its caller.
type Accepted = (Host, DuplexStream);

/// Returns false to drop a packet.
type Filter = Box<dyn FnMut(&Packet) -> bool + Send>;

#[derive(Clone, Default)]
pub(crate) struct Network(Arc<Mutex<NetworkState>>);

#[derive(Default)]
struct NetworkState {
    /// Links as `(from, to)`.
    cut: BTreeSet<(Host, Host)>,
    listening: BTreeMap<Host, (Arc<Replication>, mpsc::Sender<Accepted>)>,
    /// Pods without power, which do not even refuse connections.
    dark: BTreeSet<Host>,
    /// The connections, each with its pod.
    connections: Vec<(Host, AbortHandle)>,
    /// Of 1,000 packets, this number each is lost, repeated, and late.
    noise_per_mille: u32,
    filter: Option<Filter>,
    /// The hosts that speak only version 1 of the protocol.
    outdated: BTreeSet<Host>,
    only_candidate: Option<Host>,
    leaders: BTreeMap<(LogId, u64), Host>,
    group_messages: u64,
    /// The bytes that connections have carried to each host.
    received_bytes: [usize; HOSTS],
}

impl Network {
    fn state(&self) -> MutexGuard<'_, NetworkState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Cuts the links in one direction.
    pub(crate) fn cut(&self, from: &[Host], to: &[Host]) {
        trace(("cut", from, to));
        self.state().cut.extend(from.iter().flat_map(|from| to.iter().map(|to| (*from, *to))));
    }

    pub(crate) fn separate(&self, left: &[Host], right: &[Host]) {
        self.cut(left, right);
        self.cut(right, left);
    }

    pub(crate) fn restore_links(&self, host: Host) {
        trace(("restore links", host));
        self.state().cut.retain(|(from, to)| ![*from, *to].contains(&host));
    }

    /// Removes all faults.
    pub(crate) fn heal(&self) {
        trace("heal the network");
        let mut state = self.state();
        state.cut.clear();
        (state.noise_per_mille, state.filter, state.only_candidate) = (0, None, None);
    }

    /// Applies to new connections.
    pub(crate) fn set_outdated(&self, hosts: &[Host]) {
        trace(("outdated", hosts));
        self.state().outdated = hosts.iter().copied().collect();
    }

    pub(crate) fn set_noise(&self, per_mille: u32) {
        trace(("noise", per_mille));
        self.state().noise_per_mille = per_mille;
    }

    pub(crate) fn set_filter(&self, filter: impl FnMut(&Packet) -> bool + Send + 'static) {
        self.state().filter = Some(Box::new(filter));
    }

    /// Drops the requests for votes of all other pods.
    pub(crate) fn set_only_candidate(&self, pod: Host) {
        trace(("only candidate", pod));
        self.state().only_candidate = Some(pod);
    }

    /// The number of messages that replicas have sent, without the heartbeats of pods.
    pub(crate) fn group_messages(&self) -> u64 {
        self.state().group_messages
    }

    /// After a restore of all volumes, terms are used a second time.
    pub(crate) fn forget_leaders(&self) {
        self.state().leaders.clear();
    }

    pub(crate) fn received_bytes(&self, host: Host) -> usize {
        self.state().received_bytes[host]
    }

    pub(crate) fn listen(
        &self,
        pod: Host,
        replication: Arc<Replication>,
    ) -> mpsc::Receiver<Accepted> {
        self.reset_connections(pod);
        let (sender, incoming) = mpsc::channel(HOSTS * 8);
        let mut state = self.state();
        state.dark.remove(&pod);
        state.listening.insert(pod, (replication, sender));
        incoming
    }

    /// Without power, the pod's kernel does not close its connections.
    pub(crate) fn stop_listening(&self, pod: Host, has_power: bool) {
        self.state().listening.remove(&pod);
        match has_power {
            true => self.reset_connections(pod),
            false => drop(self.state().dark.insert(pod)),
        }
    }

    pub(crate) fn reset_connections(&self, pod: Host) {
        let mut state = self.state();
        let connections = state.connections.extract_if(.., |(to, _)| *to == pod);
        connections.for_each(|(_, connection)| connection.abort());
    }

    pub(crate) fn peer(&self, from: Host, pod: Host) -> Peer {
        Peer::new(Connector { network: self.clone(), from, pod })
    }

    pub(crate) fn transport(&self, from: Host, setup: Setup) -> impl Transport {
        let network = self.clone();
        let connect =
            move |pod: &str| Connector { network: network.clone(), from, pod: pod_number(pod) };
        let links = || Box::new(Links::new(pod_name(from), setup.link_bytes_max, connect)) as _;
        PodTransport { network: self.clone(), from, links: setup.uses_links.then(links) }
    }

    /// Takes the time that data needs for a link.
    pub(crate) async fn travel(&self, from: Host, to: Host) {
        sleep(up_to(LATENCY_MAX)).await;
        run::poll(|| self.is_open(from, to).then_some(())).await;
    }

    fn is_open(&self, from: Host, to: Host) -> bool {
        let state = self.state();
        !state.cut.contains(&(from, to)) && !state.dark.contains(&from) && !state.dark.contains(&to)
    }

    /// Delivers a packet now, even over a cut link.
    pub(crate) fn deliver(&self, Packet { from, to, log, bytes, .. }: Packet) {
        if let Some((replication, _)) = self.state().listening.get(&to) {
            replication.deliver(pod_name(from).into(), log, bytes);
        }
    }

    fn send(&self, packet: Packet) {
        let mut state = self.state();
        let is_vote = matches!(packet.kind, MessageKind::PreVote | MessageKind::Vote);
        if state.cut.contains(&(packet.from, packet.to))
            || is_vote && state.only_candidate.is_some_and(|candidate| candidate != packet.from)
            || state.filter.as_mut().is_some_and(|filter| !filter(&packet))
        {
            return;
        }
        let noise = state.noise_per_mille;
        for _ in 0..usize::from(!per_mille(noise)) + usize::from(per_mille(noise)) {
            let delay = up_to(if per_mille(noise) { LATE_MAX } else { LATENCY_MAX });
            let (network, packet) = (self.clone(), packet.clone());
            tokio::spawn(async move {
                sleep(delay).await;
                network.deliver(packet);
            });
        }
    }

    async fn forward(
        &self,
        (from, to): (Host, Host),
        mut input: impl AsyncRead + Unpin,
        mut output: impl AsyncWrite + Unpin,
    ) -> io::Result<()> {
        let mut buffer = vec![0; WINDOW_BYTES];
        loop {
            let count = input.read(&mut buffer).await?;
            timeout(SILENCE_MAX, self.travel(from, to)).await?;
            if count == 0 {
                return Ok(());
            }
            trace(("bytes", from, to, count));
            output.write_all(&buffer[..count]).await?;
            self.state().received_bytes[to] += count;
        }
    }
}

struct PodTransport {
    network: Network,
    from: Host,
    /// Noise and filters do not apply to them.
    links: Option<Box<dyn Transport>>,
}

impl Transport for PodTransport {
    fn send(&self, pod: &str, log: LogId, parts: Vec<Bytes>) {
        let (from, to, bytes) = (self.from, pod_number(pod), Bytes::from(parts.concat()));
        let MessageSummary { kind, term, .. } =
            MessageSummary::of(&bytes).expect("a replica sends valid messages");
        trace((kind, from, to, term, log.0 % 1_000, bytes.len()));
        self.network.state().group_messages += u64::from(!kind.is_between_pods());
        if kind.is_from_leader() {
            let leader = *self.network.state().leaders.entry((log, term)).or_insert(from);
            ensure!(leader == from, "pods {leader} and {from} both lead term {term}");
        }
        match &self.links {
            Some(links) => links.send(pod, log, parts),
            None => self.network.send(Packet { from, to, kind, log, bytes }),
        }
    }

    fn is_congested(&self, pod: &str) -> bool {
        self.links.as_ref().is_some_and(|links| links.is_congested(pod))
    }
}

struct Connector {
    network: Network,
    from: Host,
    pod: Host,
}

impl fmt::Display for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&pod_name(self.pod))
    }
}

impl Connect for Connector {
    fn connect(&self) -> Pending<'_, io::Result<Box<dyn Connection>>> {
        let (network, from, pod) = (self.network.clone(), self.from, self.pod);
        Box::pin(async move {
            timeout(CONNECT_MAX, self.network.travel(from, pod)).await?;
            let (client, near) = tokio::io::duplex(WINDOW_BYTES);
            let (far, server) = tokio::io::duplex(WINDOW_BYTES);
            let mut state = self.network.state();
            let listener =
                state.listening.get(&pod).and_then(|(_, it)| it.try_send((from, server)).ok());
            listener.ok_or(io::ErrorKind::ConnectionRefused)?;
            let is_outdated = state.outdated.contains(&from) || state.outdated.contains(&pod);
            let forwarding = tokio::spawn(async move {
                let ((mut calls, to_client), (replies, mut to_server)) =
                    (tokio::io::split(near), tokio::io::split(far));
                if is_outdated
                    && let Ok(Some(_)) = next_frame(&mut calls, &mut BytesMut::new()).await
                {
                    let hello = Call::Hello { oldest: 1, newest: 1 };
                    let _ = to_server.write_all_buf(&mut hello.encode(0)).await;
                }
                tokio::select! {
                    _ = network.forward((from, pod), calls, to_server) => {}
                    _ = network.forward((pod, from), replies, to_client) => {}
                }
            });
            state.connections.push((pod, forwarding.abort_handle()));
            Ok(Box::new(client) as Box<dyn Connection>)
        })
    }
}
