//! Finds the pods that store shards, and connects to them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use catalog_kube::{ShardPlacement, Streams};
use node_config::{WIRE_PORT, pod_host};
use peer::{Connect, Connection, Peer, Pending, set_up_socket};
use rustls::pki_types::ServerName;
use shard::peers::{PodAddress, Router, ShardPods};
use shard::{ByShard, ShardKey, Shards};
use tokio::net::TcpStream;

use crate::tls::NodeTls;

/// The size of socket writes. With the default of rustls, 64 KiB, the kernel needs more time for each byte.
const WRITE_BYTES_MAX: usize = 256 << 10;
/// The timeout for connecting to a pod.
const CONNECT_MAX: Duration = Duration::from_secs(5);

/// The connections to the pods that store each shard.
pub(crate) type Routes = ByShard<Peer>;

/// Starts a background task that follows the placement of shards in the catalog.
pub(crate) fn start(streams: Arc<Streams>, tls: Arc<NodeTls>) -> (Shards, Routes) {
    let mut router = Router::new(move |pod: &PodAddress| {
        Peer::new(PodConnector { host: pod.host.clone(), tls: Arc::clone(&tls) })
    });
    let handles = (router.shards.clone(), router.routes.clone());
    let mut changes = streams.changes();
    router.route(placements(&streams));
    tokio::spawn(async move {
        while changes.changed().await.is_ok() {
            router.route(placements(&streams));
        }
    });
    handles
}

fn placements(streams: &Streams) -> BTreeMap<ShardKey, ShardPods> {
    let mut all = BTreeMap::new();
    for (stream, placed) in streams.with_placements() {
        for ShardPlacement { shard, namespace, stateful_set, pods } in placed {
            let address = |name: String| PodAddress {
                host: pod_host(&name, &stateful_set, &namespace),
                name,
            };
            let mut addresses: Vec<_> = pods.into_iter().map(address).collect();
            let pods = match stream.placements.contains_key(&shard) {
                true => ShardPods::Replicas(addresses),
                false => ShardPods::Pod(addresses.swap_remove(0)),
            };
            all.insert(ShardKey { stream: stream.uid, shard }, pods);
        }
    }
    all
}

/// Connects to a pod over TLS.
pub(crate) struct PodConnector {
    pub(crate) host: String,
    pub(crate) tls: Arc<NodeTls>,
}

impl fmt::Display for PodConnector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.host)
    }
}

impl Connect for PodConnector {
    fn connect(&self) -> Pending<'_, io::Result<Box<dyn Connection>>> {
        Box::pin(async move {
            let connected = async {
                let host = &self.host;
                let socket = TcpStream::connect((host.as_str(), WIRE_PORT)).await?;
                let socket = set_up_socket(socket)?;
                let name = ServerName::try_from(host.clone()).map_err(io::Error::other)?;
                let mut connection = self.tls.connector().connect(name, socket).await?;
                connection.get_mut().1.set_buffer_limit(Some(WRITE_BYTES_MAX));
                Ok(Box::new(connection) as Box<dyn Connection>)
            };
            let connected = tokio::time::timeout(CONNECT_MAX, connected).await;
            connected.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
        })
    }
}
