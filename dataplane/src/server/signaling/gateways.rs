//! Several gateways: all clients of a channel must be connected to the same one, because its memory has the channel's room.
//!
//! ```text
//!  client ─► any gateway: checks the signature and the permission
//!                 │ TLS: the ChannelAccess, then the bytes of the WebSocket connection
//!                 ▼
//!            the gateway of the channel ─► SignalingRooms
//! ```
//!
//! The ready gateways share the channels by rendezvous hashing. When one comes or goes, the clients of the channels that move are
//! disconnected. They connect again, which all clients do after a lost connection.

use std::collections::{BTreeMap, HashMap};
use std::future::ready;
use std::io;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use anyhow::{Context, ensure};
use aws_protocol::{ApiError, ErrorCode};
use catalog_kube::WatchPause;
use futures_util::{SinkExt, StreamExt};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::runtime::WatchStreamExt;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt};
use model::{Clock, SystemClock};
use node_config::{CONTROL_HOST, SIGNALING_PORT};
use peer::{Connection, set_up_socket};
use resource_rules::names;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::Role;
use video_api::{ChannelAccess, ReceivedTexts, SignalingRooms};

use super::socket::serve;
use crate::tls::{NodeTls, is_named};

/// The Service of the gateways.
const SERVICE: &str = "kubernetes.io/service-name=leat";
/// The time to connect to another gateway, and to exchange the first lines.
const CONNECT_MAX: Duration = Duration::from_secs(5);
const UNREACHABLE: &str = "The channel cannot be reached at the moment; try again.";
/// The largest first line.
const LINE_BYTES_MAX: u64 = 4 << 10;

/// The gateway pods that share the channels.
pub(crate) struct Gateways {
    own_pod: String,
    tls: Arc<NodeTls>,
    rooms: SignalingRooms,
    /// The addresses of the ready pods, by name. It is empty until they are known.
    ready: RwLock<BTreeMap<String, IpAddr>>,
}

impl Gateways {
    /// Starts to follow the pods of the Service, and to accept clients from other gateways.
    ///
    /// # Errors
    /// The port is in use.
    pub(crate) async fn start(
        client: Client,
        listen: IpAddr,
        (namespace, own_pod): (&str, &str),
        tls: Arc<NodeTls>,
        rooms: SignalingRooms,
    ) -> anyhow::Result<Arc<Gateways>> {
        let listener = peer::listen((listen, SIGNALING_PORT))?;
        let (own_pod, ready) = (own_pod.to_owned(), RwLock::default());
        let gateways = Arc::new(Gateways { own_pod, tls, rooms, ready });
        let slices = Api::namespaced(client, namespace);
        tokio::spawn(Arc::clone(&gateways).watch(slices));
        tokio::spawn(Arc::clone(&gateways).accept(listener));
        Ok(gateways)
    }

    async fn watch(self: Arc<Self>, slices: Api<EndpointSlice>) {
        let config = watcher::Config::default().labels(SERVICE);
        let mut events = pin!(watcher::watcher(slices, config).backoff(WatchPause::default()));
        let (mut known, mut listed) = (HashMap::new(), HashMap::new());
        while let Some(event) = events.next().await {
            match event {
                Ok(Event::Init) => listed.clear(),
                Ok(Event::InitApply(slice)) => {
                    listed.insert(slice.name_any(), ready_pods(&slice));
                    continue;
                }
                Ok(Event::InitDone) => known = std::mem::take(&mut listed),
                Ok(Event::Apply(slice)) => {
                    known.insert(slice.name_any(), ready_pods(&slice));
                }
                Ok(Event::Delete(slice)) => drop(known.remove(&slice.name_any())),
                Err(error) => {
                    tracing::warn!(%error, "watching the gateways of the Service failed, retrying");
                    continue;
                }
            }
            let ready = known.values().flatten().cloned().collect();
            *self.ready.write().unwrap_or_else(PoisonError::into_inner) = ready;
            self.rooms.retain(|channel| self.other_host(channel).is_none());
        }
    }

    /// The gateway of a channel, unless it is this one.
    fn other_host(&self, channel: &str) -> Option<IpAddr> {
        let ready = self.ready.read().unwrap_or_else(PoisonError::into_inner);
        let host = host(&ready, channel)?;
        (*host.0 != self.own_pod).then_some(*host.1)
    }

    /// Connects a client to the gateway of its channel. `None` means that it is this one.
    pub(super) async fn connect(
        &self,
        access: &ChannelAccess,
    ) -> Result<Option<Box<dyn Connection>>, ApiError> {
        let Some(address) = self.other_host(access.channel()) else { return Ok(None) };
        let connected = timeout(CONNECT_MAX, self.connect_to(address, access)).await;
        match connected.map_err(anyhow::Error::from).flatten() {
            Ok((connection, refusal)) if refusal.is_empty() => Ok(Some(connection)),
            Ok((_, refusal)) => {
                Err(ApiError::new(ErrorCode::ClientLimitExceededException, refusal))
            }
            Err(error) => {
                tracing::warn!(%address, "connecting a signaling client to the gateway of its channel failed: {error:#}");
                Err(ApiError::new(ErrorCode::ServiceUnavailable, UNREACHABLE))
            }
        }
    }

    /// Returns the connection, and why the other gateway refuses the client.
    async fn connect_to(
        &self,
        address: IpAddr,
        access: &ChannelAccess,
    ) -> anyhow::Result<(Box<dyn Connection>, String)> {
        let socket = set_up_socket(TcpStream::connect((address, SIGNALING_PORT)).await?)?;
        let name = ServerName::try_from(CONTROL_HOST)?;
        let mut connection = BufReader::new(self.tls.connector().connect(name, socket).await?);
        write_line(&mut connection, &serde_json::to_string(access)?).await?;
        let refusal = read_line(&mut connection).await?;
        Ok((Box::new(connection), refusal))
    }

    async fn accept(self: Arc<Self>, listener: TcpListener) {
        loop {
            match listener.accept().await {
                Ok((socket, _)) => {
                    let gateways = Arc::clone(&self);
                    tokio::spawn(async move {
                        if let Err(error) = gateways.serve(socket).await {
                            tracing::debug!(
                                "the connection of a signaling client of another gateway ended early: {error:#}"
                            );
                        }
                    });
                }
                Err(error) => {
                    tracing::warn!(%error, "accepting a connection of a gateway failed, retrying in 100 ms");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
    }

    /// Serves a client of another gateway, which has checked its permission.
    async fn serve(&self, socket: TcpStream) -> anyhow::Result<()> {
        let (client, connection) = timeout(CONNECT_MAX, async {
            let connection = self.tls.acceptor().accept(set_up_socket(socket)?).await?;
            let certificate = connection.get_ref().1.peer_certificates().and_then(<[_]>::first);
            let is_gateway = certificate.is_some_and(|it| is_named(it, CONTROL_HOST));
            ensure!(is_gateway, "the client is not a gateway");
            let mut connection = BufReader::new(connection);
            let access = read_line(&mut connection).await?;
            let access = serde_json::from_str(&access).context("read the permission")?;
            let client = self.rooms.connect(access, SystemClock.now());
            let refusal = client.as_ref().err().map(ToString::to_string).unwrap_or_default();
            write_line(&mut connection, &refusal).await?;
            Ok::<_, anyhow::Error>((client?, connection))
        })
        .await??;
        // When this gateway stops, the other one closes the connection of the client.
        Ok(serve(connection, client, std::future::pending()).await?)
    }
}

/// Sends a text as a WebSocket client of another gateway.
pub(super) async fn send(
    connection: Box<dyn Connection>,
    text: String,
) -> Result<ReceivedTexts, ApiError> {
    let mut socket = WebSocketStream::from_raw_socket(connection, Role::Client, None).await;
    let sent = socket.send(Message::text(text)).await;
    sent.map_err(|_| ApiError::new(ErrorCode::ServiceUnavailable, UNREACHABLE))?;
    let messages = socket.take_while(|message| ready(message.is_ok()));
    let texts = messages.filter_map(|message| match message {
        Ok(Message::Text(text)) => ready(Some(text.to_string())),
        _ => ready(None),
    });
    Ok(texts.boxed())
}

fn ready_pods(slice: &EndpointSlice) -> Vec<(String, IpAddr)> {
    let ready = slice.endpoints.iter().filter(|endpoint| {
        endpoint.conditions.as_ref().and_then(|conditions| conditions.ready) != Some(false)
    });
    let pods = ready.filter_map(|endpoint| {
        let pod = endpoint.target_ref.as_ref()?.name.clone()?;
        Some((pod, endpoint.addresses.first()?.parse().ok()?))
    });
    pods.collect()
}

/// The pod of a channel. Another set of pods changes it only for the channels of pods that came or went.
fn host<'a>(pods: &'a BTreeMap<String, IpAddr>, channel: &str) -> Option<(&'a String, &'a IpAddr)> {
    pods.iter().max_by_key(|(pod, _)| names::hash(&format!("{pod} {channel}")))
}

async fn write_line(to: &mut (impl AsyncWriteExt + Unpin), line: &str) -> io::Result<()> {
    to.write_all(format!("{line}\n").as_bytes()).await?;
    to.flush().await
}

async fn read_line(from: &mut (impl AsyncBufReadExt + Unpin)) -> io::Result<String> {
    let mut line = String::new();
    from.take(LINE_BYTES_MAX).read_line(&mut line).await?;
    match line.pop() {
        Some('\n') => Ok(line),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gateways_share_the_channels_and_keep_most_when_one_leaves() {
        let pod = |at: u8| (format!("leat-gateway-7d9f-{at}"), IpAddr::from([10, 0, 0, at]));
        let pods: BTreeMap<String, IpAddr> = (0..4).map(pod).collect();
        let fewer: BTreeMap<String, IpAddr> = (0..3).map(pod).collect();
        let channels: Vec<String> = (0..1000).map(|at| format!("channel/door-{at}/1")).collect();
        for pod in pods.keys() {
            let own = channels.iter().filter(|channel| host(&pods, channel).unwrap().0 == pod);
            let own = own.count();
            assert!((150..350).contains(&own), "{pod} has {own}");
        }
        for channel in &channels {
            let (before, after) = (host(&pods, channel).unwrap(), host(&fewer, channel).unwrap());
            assert!(before == after || !fewer.contains_key(before.0), "{channel}");
        }
        assert_eq!(host(&BTreeMap::new(), "door"), None);
    }
}
