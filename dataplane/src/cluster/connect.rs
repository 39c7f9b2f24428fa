//! Connects to stream pods over TLS, at the addresses that the operator publishes in the status of their streams.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fmt, io, mem};

use catalog_kube::Streams;
use node_config::{WIRE_PORT, pod_host};
use peer::{Connect, Connection, Pending};
use resource_rules::names;
use rustls::pki_types::ServerName;
use tokio::sync::watch;

use crate::tls::NodeTls;

/// The size of socket writes. With the default of rustls, 64 KiB, the kernel needs more time for each byte.
const WRITE_BYTES_MAX: usize = 256 << 10;

/// By the DNS names of the pods.
type Addresses = HashMap<String, watch::Sender<Option<IpAddr>>>;

/// Clones share the addresses.
#[derive(Clone)]
pub(crate) struct PodConnectors {
    tls: Arc<NodeTls>,
    addresses: Arc<Mutex<Addresses>>,
}

impl PodConnectors {
    pub(crate) fn new(tls: Arc<NodeTls>) -> PodConnectors {
        PodConnectors { tls, addresses: Arc::default() }
    }

    /// Starts a background task that follows the addresses in the catalog.
    pub(crate) fn follow(&self, streams: Arc<Streams>) {
        let (connectors, mut changes) = (self.clone(), streams.changes());
        connectors.update(&streams);
        tokio::spawn(async move {
            while changes.changed().await.is_ok() {
                connectors.update(&streams);
            }
        });
    }

    pub(crate) fn to_host(&self, host: String) -> PodConnector {
        let address = self.addresses().entry(host.clone()).or_default().subscribe();
        PodConnector { host, address, tls: Arc::clone(&self.tls) }
    }

    fn update(&self, streams: &Streams) {
        let (published, mut addresses) = (published_addresses(streams), self.addresses());
        addresses.retain(|_, address| !address.is_closed());
        for (host, address) in published {
            let known = addresses.entry(host).or_default();
            known.send_if_modified(|known| mem::replace(known, address) != address);
        }
    }

    fn addresses(&self) -> MutexGuard<'_, Addresses> {
        self.addresses.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn published_addresses(streams: &Streams) -> Vec<(String, Option<IpAddr>)> {
    let mut streams = streams.select(|stream| stream.metadata.deletion_timestamp.is_none());
    // All streams of a pool name its pods, and the one that was written last counts.
    streams.sort_by_key(|stream| stream.value.version);
    let sets = streams.iter().filter_map(|stream| {
        let (metadata, status) = (&stream.resource.metadata, stream.resource.status.as_ref()?);
        Some(((status.stateful_set.as_ref()?, metadata.namespace.as_ref()?), &status.pod_addresses))
    });
    let pods =
        sets.collect::<HashMap<_, _>>().into_iter().flat_map(|((set, namespace), addresses)| {
            let host = move |ordinal| pod_host(&names::pod(set, ordinal), set, namespace);
            addresses
                .iter()
                .zip(0..)
                .map(move |(address, ordinal)| (host(ordinal), address.parse().ok()))
        });
    pods.collect()
}

pub(crate) struct PodConnector {
    host: String,
    address: watch::Receiver<Option<IpAddr>>,
    tls: Arc<NodeTls>,
}

impl fmt::Display for PodConnector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.host)
    }
}

impl Connect for PodConnector {
    fn connect(&self) -> Pending<'_, io::Result<Box<dyn Connection>>> {
        Box::pin(async move {
            let name = ServerName::try_from(self.host.clone()).map_err(io::Error::other)?;
            let handshake = |socket| self.tls.connector().connect(name.clone(), socket);
            let mut connection =
                peer::dial(&self.host, self.address.clone(), WIRE_PORT, handshake).await?;
            connection.get_mut().1.set_buffer_limit(Some(WRITE_BYTES_MAX));
            Ok(Box::new(connection) as Box<dyn Connection>)
        })
    }
}
