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
use futures_util::future::join_all;
use model::{Clock, Passed, ShardLoad, ShardState, StreamUid, SystemClock};
use node_config::{ADMIN_PORT, CONTROL_HOST, WIRE_PORT, delivery_host};
use peer::{Pending, set_up_socket};
use prometheus_client::registry::Registry;
use shard::peers::{Host, ServeOptions, serve};
use shard::{ShardHandle, ShardKey, Shards};
use shard_log::{LogId, OpenMode};
use shard_manager::{EngineSettings, RetentionClock, ShardManager, start_engine};
use streams_api::LoadCounters;
use telemetry::Readiness;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use wire::{Refusal, ShardRef};

use crate::args::StreamArgs;
use crate::budgets::Budgets;
use crate::tls::{NodeTls, is_named};
use crate::{admin, host};

/// The timeout for a new shard to appear in the catalog of this pod, which can lag behind the operator's.
const CATALOG_WAIT_MAX: Duration = Duration::from_secs(5);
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
    let node = Arc::new(Node {
        streams,
        manager,
        stateful_set: config.stateful_set,
        pod: args.pod.pod,
        is_io_uring_refused,
        opening: Mutex::default(),
        searched: Mutex::default(),
        load_counters: LoadCounters::default(),
    });
    let mut changes = node.streams.changes();
    changes.mark_unchanged();
    node.reconcile().await;
    let reconciling = Arc::clone(&node);
    tokio::spawn(async move {
        while changes.changed().await.is_ok() {
            reconciling.reconcile().await;
        }
    });
    let listener = peer::listen((args.pod.listen, WIRE_PORT)).await?;
    let stopped = host::stop_signal()?;
    readiness.set(true);
    tracing::info!("serving shards of {} after {} ms", node.pod, started.elapsed().as_millis());
    let options = ServeOptions::new(Arc::new(NodeHost(node)), budgets.calls << 20);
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

struct Node {
    streams: Arc<Streams>,
    manager: ShardManager,
    stateful_set: String,
    pod: String,
    is_io_uring_refused: bool,
    /// Held while shards are opened, so that none is opened twice.
    opening: Mutex<()>,
    /// The streams whose directory has been searched for logs of removed shards.
    searched: Mutex<std::collections::HashSet<StreamUid>>,
    /// The load of the shards here, as reported by gateways.
    load_counters: LoadCounters,
}

impl Node {
    /// The streams with shards on this pod, and these shards.
    fn placed_streams(&self) -> Vec<(Arc<Stream>, Vec<ShardPlacement>)> {
        let is_mine = |placed: &ShardPlacement| {
            placed.stateful_set == self.stateful_set && placed.pod == self.pod
        };
        let mut streams = self.streams.with_placements();
        for (_, placed) in &mut streams {
            placed.retain(is_mine);
        }
        streams.retain(|(_, placed)| !placed.is_empty());
        streams
    }

    /// Opens and configures the shards that the catalog places on this pod, and removes expired ones.
    async fn reconcile(&self) {
        for (stream, placed) in self.placed_streams() {
            let guard = self.opening.lock().await;
            let missing = placed.iter().filter_map(|placed| stream.shards.get(placed.shard));
            let missing = missing.filter(|shard| {
                let key = ShardKey { stream: stream.uid, shard: shard.id };
                // Pending shards are created on request of the operator.
                shard.state != ShardState::Pending && self.manager.get(key).is_none()
            });
            let opened = missing.map(|shard| self.manager.open(&stream, shard, OpenMode::Existing));
            for (shard, handle) in join_all(opened).await {
                if let Some(why) = handle.progress().unavailable {
                    tracing::error!(stream = %stream.name, %shard, %why, "opening a shard failed, it refuses requests until a retry succeeds");
                }
            }
            drop(guard);
            self.manager.configure(&stream).await;
            self.remove_expired(&stream).await;
        }
        self.load_counters.retain(|key| self.manager.get(*key).is_some());
    }

    /// Removes shards that are no longer in the catalog, because all their records have expired.
    async fn remove_expired(&self, stream: &Stream) {
        let is_first = self.searched.lock().await.insert(stream.uid);
        let ids = (0..stream.shards.next_id()).map(model::ShardId);
        let gone = ids.filter(|id| stream.shards.get(*id).is_none());
        let gone = gone.filter(|shard| {
            let key = ShardKey { stream: stream.uid, shard: *shard };
            is_first || self.manager.get(key).is_some()
        });
        let gone: Vec<_> = gone.collect();
        if let Err(error) = self.manager.remove(stream.uid, &gone).await {
            tracing::warn!(stream = %stream.name, %error, "removing expired shards from disk failed, retrying");
        }
    }

    /// The stream of a shard, if the catalog places the shard on this pod.
    fn placed_here(&self, shard: ShardRef) -> Option<Arc<Stream>> {
        let streams = self.placed_streams().into_iter();
        let mut found = streams.filter(|(stream, placed)| {
            stream.uid.0 == shard.stream && placed.iter().any(|placed| placed.shard == shard.shard)
        });
        found.next().map(|(stream, _)| stream)
    }

    async fn open_placed(&self, shard: ShardRef) -> Result<(), Refusal> {
        let mut changes = self.streams.changes();
        let known = async {
            loop {
                changes.mark_unchanged();
                if let Some(stream) = self.placed_here(shard) {
                    return Some(stream);
                }
                changes.changed().await.ok()?;
            }
        };
        let known = tokio::time::timeout(CATALOG_WAIT_MAX, known).await;
        let stream = known.ok().flatten().ok_or(Refusal::NotHere)?;
        let _guard = self.opening.lock().await;
        // The shard would keep outdated settings: `reconcile` sends each change only once, to the shards that run.
        let stream = match changes.has_changed() {
            Ok(true) => self.placed_here(shard).ok_or(Refusal::NotHere)?,
            _ => stream,
        };
        let key = ShardKey { stream: stream.uid, shard: shard.shard };
        let handle = match self.manager.get(key) {
            Some(handle) => handle,
            None => {
                let known = stream.shards.get(shard.shard).ok_or(Refusal::NotHere)?;
                let mode = OpenMode::Create(LogId(rand::random()));
                self.manager.open(&stream, known, mode).await.1
            }
        };
        match handle.progress().unavailable {
            None => Ok(()),
            Some(why) => Err(Refusal::Failed(why.to_string())),
        }
    }
}

/// Handles the calls of other pods.
struct NodeHost(Arc<Node>);

fn key_of(shard: ShardRef) -> ShardKey {
    ShardKey { stream: StreamUid(shard.stream), shard: shard.shard }
}

impl NodeHost {
    /// The key of a shard, if it runs on this pod.
    fn running(&self, shard: ShardRef) -> Option<ShardKey> {
        Some(key_of(shard)).filter(|key| self.0.manager.get(*key).is_some())
    }

    /// Runs a task to its end even if the caller disconnects. Otherwise a partly opened log would have no owner.
    fn run_to_completion(
        &self,
        work: impl Future<Output = Result<(), Refusal>> + Send + 'static,
    ) -> Pending<'_, Result<(), Refusal>> {
        let working = tokio::spawn(work);
        Box::pin(async move {
            let failed = |error: tokio::task::JoinError| Err(Refusal::Failed(error.to_string()));
            working.await.unwrap_or_else(failed)
        })
    }
}

impl Host for NodeHost {
    fn shard(&self, shard: ShardRef) -> Option<ShardHandle> {
        self.0.manager.get(key_of(shard))
    }

    fn is_io_uring_refused(&self) -> bool {
        self.0.is_io_uring_refused
    }

    fn passed(&self, shard: ShardRef, passed: Passed) {
        if let Some(key) = self.running(shard) {
            self.0.load_counters.merge(key, passed);
        }
    }

    fn load(&self, shard: ShardRef, quiet_for: Duration) -> Option<ShardLoad> {
        self.0.load_counters.take(self.running(shard)?, SystemClock.now(), quiet_for)
    }

    fn open(&self, shard: ShardRef) -> Pending<'_, Result<(), Refusal>> {
        let node = Arc::clone(&self.0);
        self.run_to_completion(async move { node.open_placed(shard).await })
    }

    fn remove(&self, shard: ShardRef) -> Pending<'_, Result<(), Refusal>> {
        let node = Arc::clone(&self.0);
        self.run_to_completion(async move {
            let (stream, shards) = (StreamUid(shard.stream), [shard.shard]);
            let removed = node.manager.remove(stream, &shards).await;
            removed.map_err(|error| Refusal::Failed(error.to_string()))
        })
    }
}
