//! Starts the cluster of a scenario, and has the steps that scenarios share.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use catalog::Phase;
use futures_util::future::join_all;
use model::{Offset, ShardId};
use resources::StreamSpec;
use shard::{ShardHandle, Unavailable};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::sleep;

use crate::api_server::ApiServer;
use crate::bucket::Bucket;
use crate::clients::Clients;
use crate::gateway::Gateway;
use crate::network::{GATEWAYS, Host, Network, pod_name};
use crate::operator::Operator;
use crate::pod::Pod;
use crate::run::{self, ensure, millis, seconds, trace, until, up_to, within};
use crate::setup::{SHARDS_MAX, Setup};

/// The only shard of most scenarios.
pub(crate) const SHARD: ShardId = ShardId(0);
/// The time that a failover may take. It leaves room for a split vote.
pub(crate) const FAILOVER_MAX: Duration = seconds(6);
/// The time for which a cluster without faults may be unavailable. A failed log is reopened after up to 30 seconds.
pub(crate) const RECOVERY_MAX: Duration = seconds(60);

pub(crate) fn three_or_five() -> usize {
    run::pick(&[3, 5])
}

pub(crate) struct Cluster {
    pub(crate) setup: Setup,
    pub(crate) network: Network,
    pub(crate) bucket: Bucket,
    pub(crate) api_server: Rc<ApiServer>,
    pub(crate) operator: Rc<Operator>,
    pub(crate) pods: Rc<[Pod]>,
    pub(crate) gateways: [Gateway; 2],
    pub(crate) clients: Clients,
    /// The clients that end after [`Clients::stop`].
    pub(crate) client_tasks: RefCell<Vec<JoinHandle<()>>>,
}

impl Cluster {
    /// Returns when the stream is active.
    pub(crate) async fn start(setup: Setup) -> Rc<Cluster> {
        let Setup { replicas, pods, shards, .. } = setup;
        trace(("replicas and shards", replicas, shards));
        let is_replicated = 1 < replicas;
        // The operator places a replicated shard once, and its status must name no pod beyond `pods`.
        let shards_per_pod = Some(if is_replicated { 1000 } else { 1 });
        let spec =
            StreamSpec { shard_count: Some(shards), shards_per_pod, ..StreamSpec::default() };
        let wanted = (0..replicas).filter(|_| is_replicated).collect();
        let (network, api_server) = (Network::default(), Rc::new(ApiServer::new(spec, wanted)));
        let bucket = Bucket::default();
        let pods = (0..pods).map(|host| {
            let catalog = api_server.copies[host].clone();
            let keys = api_server.master_keys.clone();
            Pod::new(host, network.clone(), bucket.clone(), setup, catalog, keys)
        });
        let pods: Rc<[Pod]> = pods.collect();
        pods.iter().for_each(Pod::start);
        let operator = Operator::new(api_server.clone(), &network, pods.clone());
        let cluster = Rc::new(Cluster {
            setup,
            gateways: GATEWAYS.map(|host| Gateway::start(host, &network, &api_server)),
            network,
            bucket,
            api_server,
            operator: Rc::new(operator),
            pods,
            clients: Clients::default(),
            client_tasks: RefCell::default(),
        });
        spawn_local(cluster.operator.clone().run());
        cluster.until_settled().await;
        cluster.until_placed().await;
        cluster.start_clients();
        cluster
    }

    fn start_clients(&self) {
        let (clients, mut tasks) = (&self.clients, self.client_tasks.borrow_mut());
        spawn_local(clients.clone().run_subscribers(self.gateways[0].clone()));
        for gateway in &self.gateways {
            if let Some(interval) = self.setup.writes {
                tasks.push(spawn_local(clients.clone().run_writer(gateway.clone(), interval)));
            }
            if let Some(interval) = self.setup.probes {
                tasks.push(spawn_local(clients.clone().run_prober(gateway.clone(), interval)));
                tasks.push(spawn_local(clients.clone().run_contender(gateway.clone(), interval)));
            }
            if self.setup.has_consumers {
                spawn_local(clients.clone().run_consumer(gateway.clone()));
            }
        }
    }

    /// Waits until the stream has its desired shards, and the gateway that scenarios use knows them.
    pub(crate) async fn until_settled(&self) {
        let is_settled = || {
            let latest = self.api_server.latest().stream.clone();
            let knows = |gateway: &Gateway| gateway.catalog.get().stream.version == latest.version;
            latest.phase == Phase::Active && knows(&self.gateways[1])
        };
        until(RECOVERY_MAX, "an active stream", is_settled).await;
        sleep(millis(50)).await;
    }

    /// Waits until each wanted pod has a voter of each shard that knows this, and the other pods have no replicas.
    pub(crate) async fn until_placed(&self) {
        let wanted = self.api_server.wanted.borrow().clone();
        let Some(first) = wanted.first() else { return };
        let members = |pod: &Host, shard: ShardId| {
            let progress = self.pods[*pod].progress(shard)?;
            let works = matches!(progress.unavailable, None | Some(Unavailable::NotLeader));
            progress.machine.members().filter(|it| works && it.is_complete()).cloned()
        };
        let is_placed = |shard: &ShardId| {
            let (placement, first) = (self.api_server.placement(*shard), members(first, *shard));
            placement.is_some_and(|it| it.is_complete && it.leaving.is_empty())
                && wanted.iter().all(|pod| first.is_some() && members(pod, *shard) == first)
        };
        let are_placed = || self.api_server.latest().pods.keys().all(is_placed);
        until(RECOVERY_MAX * 2, "the wanted replicas", are_placed).await;
        self.clients.set_replicated();
    }

    /// Waits until no group has sent a message for longer than an election takes.
    pub(crate) async fn until_asleep(&self) {
        let silence = async {
            let mut sent = None;
            while sent.replace(self.network.group_messages()) != Some(self.network.group_messages())
            {
                sleep(seconds(2)).await;
            }
        };
        within(RECOVERY_MAX, "all groups to sleep", silence).await;
    }

    /// Writes records of this total size to [`SHARD`], about one for each segment.
    pub(crate) async fn fill(&self, bytes: usize) {
        const RECORD_BYTES: usize = 40 << 10;
        for _ in 0..bytes.div_ceil(RECORD_BYTES) {
            self.clients.clone().append(SHARD, self.gateways[1].handle(SHARD), RECORD_BYTES).await;
        }
    }

    /// Splits or merges shards.
    pub(crate) fn reshard(&self) {
        let current = self.api_server.resource.borrow().spec.shard_count;
        // Three shards take many splits and merges, and so much time.
        let shards = match current {
            Some(2) if run::per_mille(100) => SHARDS_MAX as u32,
            Some(2) => 1,
            _ => 2,
        };
        self.api_server.reshard(shards);
    }

    /// Reshards and changes the key, each once within `duration`.
    pub(crate) fn reshard_and_change_key(self: &Rc<Self>, duration: Duration) {
        let (cluster, reshard, key) = (self.clone(), up_to(duration), up_to(duration));
        self.client_tasks.borrow_mut().push(spawn_local(async move {
            let reshard = async {
                sleep(reshard).await;
                cluster.reshard();
            };
            let change_key = async {
                sleep(key).await;
                cluster.api_server.change_key();
            };
            tokio::join!(reshard, change_key);
        }));
    }

    pub(crate) fn hosts(&self) -> Vec<Host> {
        (0..self.pods.len()).collect()
    }

    /// All other pods, in random order.
    pub(crate) fn others(&self, pod: Host) -> Vec<Host> {
        let mut others: Vec<_> = self.hosts().into_iter().filter(|other| *other != pod).collect();
        let first = run::below(others.len());
        others.rotate_left(first);
        others
    }

    /// This number of pods, chosen at random.
    pub(crate) fn some_pods(&self, count: usize) -> Vec<Host> {
        let mut pods = self.hosts();
        (0..count).map(|_| pods.swap_remove(run::below(pods.len()))).collect()
    }

    /// Cuts a pod off from the other pods. Gateways still reach it.
    pub(crate) fn isolate(&self, pod: Host) {
        self.network.separate(&[pod], &self.others(pod));
    }

    /// Returns the term if the pod takes itself for the leader of [`SHARD`].
    pub(crate) fn leading_term(&self, pod: Host) -> Option<u64> {
        let progress = self.pods[pod].progress(SHARD).filter(|it| it.unavailable.is_none())?;
        progress.leader.filter(|leader| leader.pod == pod_name(pod)).map(|leader| leader.term)
    }

    /// Waits until one of these pods leads [`SHARD`].
    pub(crate) async fn leader_among(&self, pods: &[Host]) -> Host {
        let leader = || pods.iter().filter_map(|pod| Some((self.leading_term(*pod)?, *pod))).max();
        within(RECOVERY_MAX, "a leader", run::poll(leader)).await.1
    }

    pub(crate) async fn leader(&self) -> Host {
        self.leader_among(&self.hosts()).await
    }

    /// Waits for a leader of three replicas, and returns it before its followers.
    pub(crate) async fn roles(&self) -> [&Pod; 3] {
        let leader = self.leader().await;
        let followers = self.others(leader);
        [leader, followers[0], followers[1]].map(|pod| &self.pods[pod])
    }

    /// The handle of [`SHARD`] within a running pod.
    pub(crate) fn local(&self, pod: Host) -> ShardHandle {
        self.pods[pod].handle(SHARD).expect("the pod runs the shard")
    }

    pub(crate) fn known_end(&self) -> Offset {
        self.clients.history().known_end(SHARD)
    }

    /// Writes to each open shard until that succeeds, which must take at most `limit`.
    pub(crate) async fn expect_writes(&self, limit: Duration) {
        let stream = self.api_server.latest().stream.clone();
        let writes = stream.shards.owners().map(async |shard| {
            let keys = [shard.range.starting()];
            while self.clients.put(&self.gateways[1], &keys).await[0].is_none() {
                sleep(millis(100)).await;
            }
        });
        within(limit, "acknowledged writes", join_all(writes)).await;
    }

    /// Writes to [`SHARD`] during a change that clients must not notice.
    pub(crate) async fn expect_no_failed_write(&self, change: impl Future) {
        let write = async {
            loop {
                let id = self.clients.clone().append(SHARD, self.gateways[1].handle(SHARD), 8);
                let id = within(seconds(2), "a write during a change", id).await;
                ensure!(self.clients.history().is_stored(id), "a write has failed");
                sleep(millis(30)).await;
            }
        };
        tokio::select! {
            () = write => {}
            _ = change => {}
        }
    }

    /// Removes all faults but damage.
    pub(crate) fn heal(&self) {
        self.network.heal();
        self.bucket.heal();
        self.pods.iter().for_each(Pod::heal);
        (0..self.api_server.copies.len()).for_each(|host| self.api_server.thaw(host));
    }
}
