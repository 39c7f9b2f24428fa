//! The stream pod. It stores the shards that the catalog places on it, and serves them to gateways, delivery pods and
//! the operator.
//!
//! ```text
//!  data-dir/lock               one process at a time
//!  data-dir/clock.json         the time by which records expire
//!  data-dir/catalog.json       a copy of the catalog, for a start without the API server
//!  data-dir/shards/...         records
//! ```

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use catalog::Stream;
use catalog_kube::{ShardPlacement, Streams};
use encryption::MasterKeys;
use model::{Clock, ShardId};
use node_config::{ADMIN_PORT, CONTROL_HOST, WIRE_PORT, delivery_host};
use peer::set_up_socket;
use prometheus_client::registry::Registry;
use shard::Shards;
use shard::peers::{ServeOptions, serve};
use shard_manager::{
    EngineSettings, Node, NodeOptions, Placements, RetentionClock, ShardManager, start_engine,
};
use telemetry::Readiness;
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::args::StreamArgs;
use crate::budgets::Budgets;
use crate::tls::{NodeTls, is_named};
use crate::{admin, host};

/// The time for calls in progress to finish after a stop signal.
const DRAIN: Duration = Duration::from_millis(500);
/// The timeout for TLS handshakes.
const HANDSHAKE_MAX: Duration = Duration::from_secs(10);

/// Serves until the process receives a stop signal.
pub(crate) async fn run(args: StreamArgs) -> anyhow::Result<()> {
    let started = Instant::now();
    telemetry::start_logging(args.log_format);
    let config = args.pod.read_config()?;
    let data_dir = Path::new(&config.data_dir);
    host::raise_open_files_limit();
    let _lock = host::lock(data_dir)?;
    let tls = Arc::new(NodeTls::open(Path::new(&config.tls_dir))?);
    let keys = read_keys(Path::new(&config.encryption_key_file))?;

    let mut registry = Registry::default();
    let clock: Arc<dyn Clock> = RetentionClock::start(Some(data_dir), &mut registry);
    let budgets = Budgets::of_pod();
    let settings = EngineSettings {
        backend: args.backend,
        log_threads: args.log_threads,
        tail_mib: budgets.tail,
        reads_mib: budgets.reads,
    };
    let (engine, is_io_uring_refused) = start_engine(&settings, &clock, &mut registry)?;
    let readiness = Readiness::default();
    let admin = peer::listen((args.pod.listen, ADMIN_PORT)).await?;
    tokio::spawn(admin::serve(admin, Arc::new(registry), readiness.clone()));

    let client = kube::Client::try_default().await.context("find the API server")?;
    let streams = Streams::start(client, Some(&args.pod.namespace), Some(data_dir)).await?;
    let manager =
        ShardManager::new(engine.clone(), Shards::default(), data_dir.join("shards"), keys);
    let pod = args.pod.pod;
    let placements = PodPlacements { streams, stateful_set: config.stateful_set, pod: pod.clone() };
    let node = Node::new(NodeOptions {
        placements: Arc::new(placements),
        manager,
        clock,
        random: rand::random,
        is_io_uring_refused,
    });
    tokio::spawn(node.start().await);
    let listener = peer::listen((args.pod.listen, WIRE_PORT)).await?;
    let stopped = host::stop_signal()?;
    readiness.set(true);
    tracing::info!("serving shards of {pod} after {} ms", started.elapsed().as_millis());
    let options = ServeOptions::new(Arc::new(node), budgets.calls << 20);
    let delivering = delivery_host(&args.pod.namespace);
    tokio::select! {
        () = accept(listener, tls, options, delivering) => {}
        () = stopped => {}
    }
    tracing::info!("stopping");
    readiness.set(false);
    // Calls in progress finish. New ones fail with an error that makes the client retry.
    tokio::time::sleep(DRAIN).await;
    engine.shutdown().await;
    tracing::info!("stopped");
    Ok(())
}

pub(super) fn read_keys(file: &Path) -> anyhow::Result<Arc<MasterKeys>> {
    let text = std::fs::read_to_string(file).with_context(|| format!("read {}", file.display()))?;
    let keys = MasterKeys::parse(&text).with_context(|| format!("read {}", file.display()))?;
    Ok(Arc::new(keys))
}

async fn accept(
    listener: TcpListener,
    tls: Arc<NodeTls>,
    options: ServeOptions,
    delivering: String,
) {
    loop {
        let socket = match listener.accept().await {
            Ok((socket, _)) => socket,
            Err(error) => {
                tracing::warn!(%error, "accepting a connection failed, retrying in 100 ms");
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        let (tls, options, delivering) = (Arc::clone(&tls), options.clone(), delivering.clone());
        tokio::spawn(async move {
            let ended = async {
                let handshake = tls.acceptor().accept(set_up_socket(socket)?);
                let connection = tokio::time::timeout(HANDSHAKE_MAX, handshake).await??;
                let options = match connection.get_ref().1.peer_certificates() {
                    Some([caller, ..]) if is_named(caller, CONTROL_HOST) => options,
                    Some([caller, ..]) if is_named(caller, &delivering) => options.for_readers(),
                    _ => anyhow::bail!(
                        "the certificate of the client is for another purpose or namespace"
                    ),
                };
                serve(options, Box::new(connection)).await?;
                anyhow::Ok(())
            };
            if let Err(error) = ended.await {
                tracing::debug!("connection from another pod ended: {error:#}");
            }
        });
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
        let is_here = |placed: &&ShardPlacement| {
            placed.stateful_set == self.stateful_set && placed.pod == self.pod
        };
        let streams = self.streams.with_placements().into_iter().map(|(stream, placed)| {
            (stream, placed.iter().filter(is_here).map(|placed| placed.shard).collect::<Vec<_>>())
        });
        streams.filter(|(_, shards)| !shards.is_empty()).collect()
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.streams.changes()
    }
}
