//! Connections between gateways: TLS with their certificates, then a line with the request.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use catalog_kube::WatchPause;
use futures_util::StreamExt;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::runtime::WatchStreamExt;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt};
use node_config::{CONTROL_HOST, SIGNALING_PORT};
use peer::{Connection, set_up_socket};
use rustls::pki_types::ServerName;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::tls::{NodeTls, is_named};

/// The Service of the gateways.
const SERVICE: &str = "kubernetes.io/service-name=leat";
/// The time to connect to another gateway, and to exchange the first lines.
pub(crate) const CONNECT_MAX: Duration = Duration::from_secs(5);
const LINE_BYTES_MAX: u64 = 4 << 10;

pub(crate) type GatewayConnection = BufReader<Box<dyn Connection>>;

pub(crate) struct GatewayPeers {
    pub(crate) own_pod: String,
    /// The addresses of the ready pods, by name. It is empty until they are known.
    pub(crate) ready: watch::Sender<BTreeMap<String, IpAddr>>,
    tls: Arc<NodeTls>,
}

impl GatewayPeers {
    /// Starts to follow the pods of the Service.
    pub(crate) fn start(
        client: Client,
        (namespace, own_pod): (&str, &str),
        tls: Arc<NodeTls>,
    ) -> Arc<GatewayPeers> {
        let peers = Arc::new(GatewayPeers {
            own_pod: own_pod.to_owned(),
            ready: watch::Sender::default(),
            tls,
        });
        tokio::spawn(Arc::clone(&peers).watch(Api::namespaced(client, namespace)));
        peers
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
            self.ready.send_replace(known.values().flatten().cloned().collect());
        }
    }

    pub(crate) fn others(&self) -> Vec<IpAddr> {
        self.ready
            .borrow()
            .iter()
            .filter(|(pod, _)| **pod != self.own_pod)
            .map(|(_, address)| *address)
            .collect()
    }

    pub(crate) async fn connect(
        &self,
        address: IpAddr,
        request: &str,
    ) -> anyhow::Result<GatewayConnection> {
        let socket = set_up_socket(TcpStream::connect((address, SIGNALING_PORT)).await?)?;
        let mut connection =
            self.tls.connector().connect(ServerName::try_from(CONTROL_HOST)?, socket).await?;
        write_line(&mut connection, request).await?;
        Ok(BufReader::new(Box::new(connection)))
    }

    /// Starts to accept the connections of other gateways. `serve` gets each with its request.
    pub(crate) fn listen<F: Future<Output = anyhow::Result<()>> + Send>(
        self: Arc<Self>,
        address: IpAddr,
        serve: impl FnOnce(String, GatewayConnection) -> F + Clone + Send + 'static,
    ) -> anyhow::Result<()> {
        let listener = peer::listen((address, SIGNALING_PORT))?;
        let serve = move |socket| async move {
            let served = async {
                let (request, connection) = timeout(CONNECT_MAX, self.accept(socket)).await??;
                serve(request, connection).await
            };
            if let Err(error) = served.await {
                tracing::debug!("the connection of another gateway ended early: {error:#}");
            }
        };
        tokio::spawn(async move {
            loop {
                match listener.accept().await {
                    Ok((socket, _)) => drop(tokio::spawn(serve.clone()(socket))),
                    Err(error) => {
                        tracing::warn!(%error, "accepting a connection of a gateway failed, retrying in 100 ms");
                        tokio::time::sleep(Duration::from_millis(100)).await;
                    }
                }
            }
        });
        Ok(())
    }

    async fn accept(&self, socket: TcpStream) -> anyhow::Result<(String, GatewayConnection)> {
        let connection = self.tls.acceptor().accept(set_up_socket(socket)?).await?;
        let certificate = connection.get_ref().1.peer_certificates().and_then(<[_]>::first);
        ensure!(
            certificate.is_some_and(|it| is_named(it, CONTROL_HOST)),
            "the client is not a gateway"
        );
        let mut connection = GatewayConnection::new(Box::new(connection));
        Ok((read_line(&mut connection).await?, connection))
    }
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

pub(crate) async fn write_line(
    to: &mut (impl AsyncWriteExt + Unpin),
    line: &str,
) -> io::Result<()> {
    to.write_all(format!("{line}\n").as_bytes()).await?;
    to.flush().await
}

pub(crate) async fn read_line(from: &mut (impl AsyncBufReadExt + Unpin)) -> io::Result<String> {
    let mut line = String::new();
    from.take(LINE_BYTES_MAX).read_line(&mut line).await?;
    match line.pop() {
        Some('\n') => Ok(line),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}
