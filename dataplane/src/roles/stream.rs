//! The stream pod. It stores the shards that the catalog places on it, and serves them to gateways, delivery pods and
//! the operator. Its replicas exchange messages with those on the other pods of its StatefulSet.
//!
//! ```text
//!  data-dir/lock               one process at a time, and the format level
//!  data-dir/clock.json         the time by which records expire
//!  data-dir/catalog.json       a copy of the catalog, for a start without the API server
//!  data-dir/journal/           the last small commits of all shards
//!  data-dir/shards/...         records, and the resources of former streams
//! ```

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use catalog::Stream;
use catalog_kube::{ShardPlacement, Streams};
use connectors::{ObjectStores, aws};
use encryption::MasterKeys;
use model::{Clock, FormatLevel, ShardId, StreamUid};
use node_config::{
    ADMIN_PORT, BOUND_SECRETS_FILE, CONTROL_HOST, WIRE_PORT, delivery_host, pod_host,
};
use peer::set_up_socket;
use prometheus_client::registry::Registry;
use resource_rules::{secret_names, stream_uid};
use resources::tiered_storage::TieredStorage;
use rustls::server::Acceptor;
use shard::peers::{LinkServer, Links, ServeOptions, serve};
use shard::{Pacing, Replication, Shards};
use shard_manager::{
    EngineSettings, Node, NodeOptions, Placements, RetentionClock, ShardManager, start_engine,
};
use telemetry::Readiness;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_rustls::LazyConfigAcceptor;

use crate::args::StreamArgs;
use crate::budgets::Budgets;
use crate::cluster::connect::PodConnectors;
use crate::cluster::secrets::NamespaceSecrets;
use crate::data_dir::DataDirLock;
use crate::tls::{NodeTls, is_named};
use crate::{admin, host};

/// The time for calls in progress to finish after a stop signal.
const DRAIN: Duration = Duration::from_millis(500);
/// The time for other replicas to take over the leadership, and for callers to learn of that.
const HAND_OVER: Duration = Duration::from_secs(1);
/// The longest time until the pod looks for changed credentials.
const SECRETS_PAUSE: Duration = Duration::from_secs(5);
/// The timeout for TLS handshakes.
const HANDSHAKE_MAX: Duration = Duration::from_secs(10);

/// Serves until the process receives a stop signal.
pub(crate) async fn run(args: StreamArgs) -> anyhow::Result<()> {
    let started = Instant::now();
    telemetry::start_logging(args.log_format);
    let config = args.pod.read_config()?;
    let data_dir = Path::new(&config.data_dir);
    host::raise_open_files_limit();
    connectors::egress::configure(&args.bindings)?;
    let mut lock = DataDirLock::acquire(data_dir)?;
    lock.raise(data_dir, FormatLevel::at_most(args.format_level).max(lock.level))?;
    let tls = Arc::new(NodeTls::open(Path::new(&config.tls_dir))?);
    let keys = read_keys(Path::new(&config.encryption_key_file))?;

    let mut registry = Registry::default();
    let clock: Arc<dyn Clock> = RetentionClock::start(Some(data_dir), &mut registry);
    let budgets = Budgets::of_pod();
    let default_tier = args.pod.default_tier();
    let (pod, namespace) = (args.pod.pod, args.pod.namespace);
    let connectors = PodConnectors::new(Arc::clone(&tls));
    let replication =
        replication(&pod, &config.stateful_set, &namespace, connectors.clone(), budgets);
    tokio::spawn(Arc::clone(&replication).send_heartbeats(Arc::clone(&clock)));
    let settings = EngineSettings {
        data_dir: data_dir.to_owned(),
        backend: args.backend,
        log_threads: args.log_threads,
        tail_mib: budgets.tail,
        reads_mib: budgets.reads,
        replication: Some(Arc::clone(&replication)),
        pack_mib: budgets.pack,
        receipts_mib: budgets.receipts,
        format_level: lock.level,
    };
    let (engine, is_io_uring_refused) = start_engine(&settings, &clock, &mut registry)?;
    let client = kube::Client::try_default().await.context("find the API server")?;
    let secrets = Arc::new(NamespaceSecrets::new(client.clone(), &namespace));
    let stores = ObjectStores::new(Arc::clone(&secrets) as _, aws::DEFAULT_REGION)
        .with_bindings(Arc::new(args.bindings));
    let tiers = crate::tiers::start(
        stores,
        default_tier.clone(),
        budgets,
        Arc::clone(&clock),
        &mut registry,
    );
    let readiness = Readiness::default();
    let admin = peer::listen((args.pod.listen, ADMIN_PORT))?;
    let memory_metrics = admission::Metrics::register(&mut registry);
    tokio::spawn(admin::serve(admin, Arc::new(registry), readiness.clone()));

    let shards_dir = data_dir.join("shards");
    let on_removal = Box::new(keep_former_streams(shards_dir.clone()));
    let streams = Streams::start_with(client, Some(&namespace), Some(data_dir), on_removal).await?;
    connectors.follow(Arc::clone(&streams));
    let manager =
        ShardManager::new(engine.clone(), Shards::default(), shards_dir, keys).with_tiers(tiers);
    let own_host = pod_host(&pod, &config.stateful_set, &namespace);
    let placements =
        Arc::new(PodPlacements { streams, stateful_set: config.stateful_set, pod: pod.clone() });
    let bound_file = Path::new(&config.tls_dir).join(BOUND_SECRETS_FILE);
    tokio::spawn(refresh_secrets(secrets, bound_file, Arc::clone(&placements), default_tier));
    let node = Node::new(NodeOptions {
        placements,
        manager,
        clock,
        random: rand::random,
        is_io_uring_refused,
    });
    tokio::spawn(node.start().await);
    let listener = peer::listen((args.pod.listen, WIRE_PORT))?;
    let stopped = host::stop_signal()?;
    tracing::info!("serving shards of {pod} after {} ms", started.elapsed().as_millis());
    let server = Server {
        tls,
        options: ServeOptions::new(Arc::new(node.clone()), budgets.calls << 20, &memory_metrics),
        links: LinkServer::new(replication, budgets.replication_received << 20),
        delivery_host: delivery_host(&namespace),
        own_host,
    };
    // Kubernetes restarts or evicts the next pod once this one is ready.
    let become_ready = async {
        node.until_caught_up().await;
        readiness.set(true);
    };
    tokio::select! {
        _ = async { tokio::join!(Arc::new(server).accept(listener), become_ready) } => {}
        () = stopped => {}
    }
    tracing::info!("stopping");
    readiness.set(false);
    // Calls in progress finish. New ones fail with an error that makes the client retry.
    tokio::time::sleep(DRAIN).await;
    engine.flush().await;
    engine.shutdown().await;
    if !node.replicas().is_empty() {
        tokio::time::sleep(HAND_OVER).await;
    }
    tracing::info!("stopped");
    Ok(())
}

fn keep_former_streams(directory: PathBuf) -> impl Fn(&resources::Stream) {
    move |resource| {
        if let Err(error) = shard_manager::keep_former_stream(&directory, resource) {
            let stream = resource.stream_name();
            tracing::error!(stream, %error, "storing a former stream failed, so no other stream can take over its logs");
        }
    }
}

/// Keeps the credentials for the buckets of tiered storage up to date. Never ends.
async fn refresh_secrets(
    secrets: Arc<NamespaceSecrets>,
    bound_file: PathBuf,
    placements: Arc<PodPlacements>,
    default: Option<TieredStorage>,
) {
    let mut changes = placements.changes();
    loop {
        changes.mark_unchanged();
        let streams = placements.placed_here();
        let own = streams.iter().filter_map(|(it, _)| it.settings.tiered_storage.as_deref());
        let all: Vec<_> = own.chain(&default).collect();
        secrets.refresh_bound(&bound_file);
        secrets.refresh(&secret_names(&all)).await;
        let pause = if all.is_empty() { Duration::MAX } else { SECRETS_PAUSE };
        let _ = tokio::time::timeout(pause, changes.changed()).await;
    }
}

pub(super) fn read_keys(file: &Path) -> anyhow::Result<Arc<MasterKeys>> {
    let text = std::fs::read_to_string(file).with_context(|| format!("read {}", file.display()))?;
    let keys = MasterKeys::parse(&text).with_context(|| format!("read {}", file.display()))?;
    Ok(Arc::new(keys))
}

fn replication(
    pod: &str,
    stateful_set: &str,
    namespace: &str,
    connectors: PodConnectors,
    budgets: Budgets,
) -> Arc<Replication> {
    let (stateful_set, namespace) = (stateful_set.to_owned(), namespace.to_owned());
    let connect = move |other: &str| connectors.to_host(pod_host(other, &stateful_set, &namespace));
    let links = Links::new(pod.to_owned(), budgets.replication_sent << 20, connect);
    Arc::new(Replication::new(pod.to_owned(), links, Pacing::default(), rand::random))
}

/// Serves other pods. The name in the certificate of a caller decides what it may do.
struct Server {
    tls: Arc<NodeTls>,
    options: ServeOptions,
    links: LinkServer,
    delivery_host: String,
    /// Only the pods of the same StatefulSet have a certificate for this name.
    own_host: String,
}

impl Server {
    async fn accept(self: Arc<Self>, listener: TcpListener) {
        loop {
            let socket = match listener.accept().await {
                Ok((socket, _)) => socket,
                Err(error) => {
                    tracing::warn!(%error, "accepting a connection failed, retrying in 100 ms");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                    continue;
                }
            };
            let server = Arc::clone(&self);
            tokio::spawn(async move {
                if let Err(error) = server.serve(socket).await {
                    tracing::debug!("connection from another pod ended: {error:#}");
                }
            });
        }
    }

    async fn serve(&self, socket: TcpStream) -> anyhow::Result<()> {
        let address = socket.peer_addr()?.ip().to_canonical();
        let handshake = async {
            let start =
                LazyConfigAcceptor::new(Acceptor::default(), set_up_socket(socket)?).await?;
            // The pods of a set share a certificate, so a caller with an outdated address would not notice its mistake.
            let is_meant = start.client_hello().server_name() == Some(&self.own_host);
            anyhow::ensure!(is_meant, "the client wants another pod");
            Ok(start.into_stream(Arc::clone(self.tls.acceptor().config())).await?)
        };
        let connection = tokio::time::timeout(HANDSHAKE_MAX, handshake).await??;
        let caller = connection.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let is_from = |name: &str| caller.is_some_and(|caller| is_named(caller, name));
        if is_from(CONTROL_HOST) {
            serve(self.options.for_caller("gateway or operator", address), Box::new(connection))
                .await?;
        } else if is_from(&self.delivery_host) {
            serve(
                self.options.for_caller("pod of a resource", address).for_readers(),
                Box::new(connection),
            )
            .await?;
        } else if is_from(&self.own_host) {
            self.links.clone().serve(Box::new(connection)).await?;
        } else {
            anyhow::bail!("the certificate of the client is for another purpose or namespace");
        }
        Ok(())
    }
}

/// The part of the catalog that concerns this pod.
struct PodPlacements {
    streams: Arc<Streams>,
    stateful_set: String,
    pod: String,
}

impl Placements for PodPlacements {
    fn placed_here(&self) -> Vec<(Arc<Stream>, Vec<ShardId>)> {
        let is_here = |placed: &&ShardPlacement| placed.pods.contains(&self.pod);
        let streams = self.streams.with_placements().into_iter();
        let of_set = streams.filter(|(_, placed)| {
            placed.first().is_some_and(|it| it.stateful_set == self.stateful_set)
        });
        let shards = |placed: Vec<_>| placed.iter().filter(is_here).map(|it| it.shard).collect();
        of_set.map(|(stream, placed)| (stream, shards(placed))).collect()
    }

    fn resource_name(&self, stream: StreamUid) -> Option<String> {
        let found = self.streams.select(|it| stream_uid(it) == Some(stream.0)).pop()?;
        found.resource.metadata.name.clone()
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.streams.changes()
    }
}
