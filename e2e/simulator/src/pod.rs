//! A stream pod with its disk and its clock.

use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use encryption::MasterKeys;
use model::{Clock, ShardId, UnixMillis};
use prometheus_client::registry::Registry;
use shard::peers::{Host as _, LinkServer, ServeOptions, serve};
use shard::{Engine, EngineOptions, Metrics, Packing, Progress, Replication, ShardHandle, Shards};
use shard_log::{JOURNAL_DIRECTORY, JournalOptions, ReceiptBudget, ReceiptOptions};
use shard_manager::{Node, NodeOptions, ShardManager};
use storage::Backend;
use storage::sim::{Faults, Sim};
use tokio::task::spawn_local;

use crate::api_server::{CatalogCopy, shard_key, shard_ref};
use crate::bucket::Bucket;
use crate::network::{GATEWAYS, Host, Network, pod_name};
use crate::process::Process;
use crate::run::{self, millis, pick, trace};
use crate::setup::Setup;

const SHARDS_DIRECTORY: &str = "/shards";
/// Small segments, so that a few entries fill them.
pub(crate) fn log_options(setup: Setup) -> shard_log::Options {
    let budget = Arc::new(ReceiptBudget::new(setup.receipt_bytes_max));
    shard_log::Options {
        // Only a log with larger segments than its smallest one is ever sealed.
        segment_bytes_min: if setup.pack_delay.is_some() { 8 << 10 } else { 32 << 10 },
        segment_bytes_max: 64 << 10,
        tail_bytes_max: 0,
        idle_before_seal: setup.pack_delay,
        receipts: ReceiptOptions { budget, are_stored: setup.stores_receipts },
        journal: None,
    }
}

pub(crate) fn journal_options(setup: Setup) -> Option<JournalOptions> {
    let buffer_bytes_max = setup.buffer_bytes_max?;
    let standard = JournalOptions::standard(SHARDS_DIRECTORY.into(), run::number());
    Some(JournalOptions {
        segment_bytes: setup.journal_segment_bytes,
        buffer_bytes_max,
        ..standard
    })
}

pub(crate) fn journal_directory() -> PathBuf {
    PathBuf::from(SHARDS_DIRECTORY).join(JOURNAL_DIRECTORY)
}

pub(crate) fn healthy_disk() -> Faults {
    Faults { latency_max: millis(2), ..Faults::default() }
}

pub(crate) fn log_directory(shard: ShardId) -> PathBuf {
    format!("{SHARDS_DIRECTORY}/{:016x}/{:08}", shard_key(shard).stream.0, shard.0).into()
}

/// The value of a metric without labels.
pub(crate) fn metric(registry: &Registry, name: &str) -> u64 {
    let mut text = String::new();
    prometheus_client::encoding::text::encode(&mut text, registry)
        .expect("a string takes any text");
    let value = text.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    value.expect("the metric exists")
}

#[derive(Default)]
pub(crate) struct WallClock {
    ahead_millis: AtomicU64,
}

impl Clock for WallClock {
    fn now(&self) -> UnixMillis {
        run::true_time().saturating_add(millis(self.ahead_millis.load(Ordering::Relaxed)))
    }
}

pub(crate) struct Pod {
    pub(crate) host: Host,
    network: Network,
    bucket: Bucket,
    pub(crate) setup: Setup,
    catalog: Arc<CatalogCopy>,
    master_keys: Arc<MasterKeys>,
    clock: Arc<WallClock>,
    disk: RefCell<Sim>,
    process: RefCell<Option<Process>>,
    registry: RefCell<Registry>,
    /// Set once the process has opened its logs.
    started: Rc<RefCell<Option<(Node, Engine)>>>,
    /// True when a scenario has damaged the disk, in a way that only a read may reveal.
    pub(crate) is_damaged: Cell<bool>,
}

impl Pod {
    pub(crate) fn new(
        host: Host,
        network: Network,
        bucket: Bucket,
        setup: Setup,
        catalog: Arc<CatalogCopy>,
        master_keys: Arc<MasterKeys>,
    ) -> Pod {
        let pod = Pod {
            host,
            network,
            bucket,
            setup,
            catalog,
            master_keys,
            clock: Arc::default(),
            disk: RefCell::new(Sim::new(run::number())),
            process: RefCell::default(),
            registry: RefCell::default(),
            started: Rc::default(),
            is_damaged: Cell::new(false),
        };
        pod.disk().set_faults(healthy_disk());
        pod
    }

    pub(crate) fn disk(&self) -> Sim {
        self.disk.borrow().clone()
    }

    /// Ends the process, and gives the pod another volume.
    pub(crate) fn replace_disk(&self, disk: Sim) {
        self.kill();
        trace(("replace the disk", self.host));
        disk.set_faults(healthy_disk());
        self.disk.replace(disk);
    }

    pub(crate) fn has_log(&self, shard: ShardId) -> bool {
        !self.disk().files(&log_directory(shard)).is_empty()
    }

    pub(crate) fn set_clock_ahead(&self, ahead: Duration) {
        trace(("clock ahead", self.host, ahead));
        self.clock.ahead_millis.store(ahead.as_millis() as u64, Ordering::Relaxed);
    }

    pub(crate) fn node(&self) -> Option<Node> {
        self.started.borrow().as_ref().map(|(node, _)| node.clone())
    }

    /// The handle within the pod, which bypasses gateways and the network.
    pub(crate) fn handle(&self, shard: ShardId) -> Option<ShardHandle> {
        self.node()?.shard(shard_ref(shard))
    }

    pub(crate) fn progress(&self, shard: ShardId) -> Option<Progress> {
        self.handle(shard).map(|handle| handle.progress())
    }

    pub(crate) fn metric(&self, name: &str) -> u64 {
        metric(&self.registry.borrow(), name)
    }

    /// Starts the process, unless it runs.
    pub(crate) fn start(&self) {
        if self.process.borrow().is_some() {
            return;
        }
        trace(("start", self.host));
        let transport = self.network.transport(self.host, self.setup);
        let pacing = self.setup.pacing;
        let replication =
            Arc::new(Replication::new(pod_name(self.host), transport, pacing, run::number));
        let mut incoming = self.network.listen(self.host, Arc::clone(&replication));
        let options = EngineOptions {
            backend: Backend::Blocking,
            threads: 1,
            tail_bytes_max: pick(&[0, 64 << 10, 4 << 20]),
            read_bytes_max: 0,
            log: log_options(self.setup),
            journal: journal_options(self.setup),
            replication: Some(Arc::clone(&replication)),
            packing: self
                .setup
                .pack_delay
                .map(|delay| Packing::on_log_thread(delay, self.setup.bundle_time)),
            data_dir: Some(SHARDS_DIRECTORY.into()),
        };
        let (storage, clock) = (self.disk().storage(), Arc::clone(&self.clock) as Arc<dyn Clock>);
        let (placements, keys) = (Arc::clone(&self.catalog), Arc::clone(&self.master_keys));
        let links = LinkServer::new(Arc::clone(&replication), self.setup.link_bytes_max);
        self.registry.take();
        let metrics = Metrics::register(&mut self.registry.borrow_mut());
        let tiers =
            self.bucket.tiers(self.host, Arc::clone(&clock), &mut self.registry.borrow_mut());
        let started = Rc::clone(&self.started);
        self.process.replace(Some(Process::start(async move {
            spawn_local(Arc::clone(&replication).send_heartbeats(Arc::clone(&clock)));
            let engine = Engine::start_on_this_thread(storage, &options, &clock, &metrics);
            let manager =
                ShardManager::new(engine.clone(), Shards::default(), SHARDS_DIRECTORY.into(), keys)
                    .with_tiers(tiers);
            let random = run::number;
            let node = Node::new(NodeOptions {
                placements,
                manager,
                clock,
                random,
                is_io_uring_refused: false,
            });
            spawn_local(node.start().await);
            started.replace(Some((node.clone(), engine)));
            let options = ServeOptions::new(Arc::new(node), 64 << 20, &Default::default());
            while let Some((from, connection)) = incoming.recv().await {
                match from < GATEWAYS[0] {
                    true => spawn_local(links.clone().serve(Box::new(connection))),
                    false => spawn_local(serve(options.clone(), Box::new(connection))),
                };
            }
        })));
    }

    /// Like SIGTERM: the logs get their durable marks.
    pub(crate) async fn stop(&self) {
        trace(("stop", self.host));
        let engine = self.started.borrow().as_ref().map(|(_, engine)| engine.clone());
        if let Some(engine) = engine {
            engine.shutdown().await;
        }
        self.kill();
    }

    /// Like `kill -9`: writes that are not durable remain in the page cache.
    pub(crate) fn kill(&self) {
        trace(("kill", self.host));
        self.end_process(true);
    }

    pub(crate) fn cut_power(&self) {
        trace(("cut the power", self.host));
        self.end_process(false);
        self.disk().restart();
    }

    /// Cuts the power during one of the disk's next operations, or after a while without them.
    pub(crate) async fn cut_power_within(&self, operations: usize) {
        let disk = self.disk();
        disk.crash_at(disk.operations() + run::below(operations) as u64);
        let crashed = run::poll(|| disk.is_crashed().then_some(()));
        let _ = tokio::time::timeout(run::seconds(2), crashed).await;
        self.cut_power();
    }

    pub(crate) fn set_paused(&self, is_paused: bool) {
        if let Some(process) = &*self.process.borrow() {
            trace(("paused", self.host, is_paused));
            process.set_paused(is_paused);
        }
    }

    /// Removes all faults but damage, and starts the process.
    pub(crate) fn heal(&self) {
        self.set_paused(false);
        self.set_clock_ahead(Duration::ZERO);
        self.disk().set_faults(healthy_disk());
        self.disk().set_space(u64::MAX);
        self.start();
    }

    fn end_process(&self, has_power: bool) {
        self.network.stop_listening(self.host, has_power);
        self.process.take();
        self.started.take();
    }
}
