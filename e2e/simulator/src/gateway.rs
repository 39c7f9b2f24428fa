//! A gateway: the service that routes records, and a handle for each shard.

use std::sync::Arc;

use aws_service::Identity;
use model::ShardId;
use prometheus_client::registry::Registry;
use shard::peers::{PodAddress, Router, ShardPods};
use shard::{ShardHandle, Shards};
use shard_manager::Placements;
use streams_api::{LoadCounters, Metrics, StreamsOptions, StreamsService};

use crate::api_server::{ApiServer, CatalogCopy, shard_key};
use crate::network::{Host, Network, pod_name, pod_number};
use crate::pod::{WallClock, metric};
use crate::run;

#[derive(Clone)]
pub(crate) struct Gateway {
    pub(crate) catalog: Arc<CatalogCopy>,
    pub(crate) service: StreamsService,
    shards: Shards,
    registry: Arc<Registry>,
}

impl Gateway {
    pub(crate) fn start(host: Host, network: &Network, api_server: &ApiServer) -> Gateway {
        let catalog = Arc::clone(&api_server.copies[host]);
        let shards = route(host, network.clone(), Arc::clone(&catalog));
        let mut registry = Registry::default();
        let service = StreamsService::new(StreamsOptions {
            catalog: Arc::clone(&catalog) as _,
            shards: shards.clone(),
            clock: Arc::new(WallClock::default()),
            identity: Identity::new("us-east-1", "000000000000"),
            random: run::number,
            keys: Arc::clone(&api_server.master_keys),
            metrics: Metrics::register(&mut registry),
            authorizer: None,
            load_counters: LoadCounters::default(),
            subscribers: Default::default(),
        });
        Gateway { catalog, service, shards, registry: Arc::new(registry) }
    }

    /// True once the gateway has stored records without the answer of an ancestor.
    pub(crate) fn has_unchecked_writes(&self) -> bool {
        0 < metric(&self.registry, "leat_api_unchecked_writes_total")
    }

    /// A shard that the gateway does not know refuses all requests.
    pub(crate) fn handle(&self, shard: ShardId) -> ShardHandle {
        self.shards.get(shard_key(shard)).unwrap_or_else(ShardHandle::stopped)
    }
}

/// Returns the handles of a host, which follow its copy of the catalog.
fn route(host: Host, network: Network, catalog: Arc<CatalogCopy>) -> Shards {
    let connect = move |pod: &PodAddress| network.peer(host, pod_number(&pod.name));
    let mut router = Router::new(connect, run::number);
    let shards = router.shards.clone();
    let mut changes = catalog.changes();
    tokio::spawn(async move {
        while changes.changed().await.is_ok() {
            let address = |pod: &Host| PodAddress { name: pod_name(*pod), host: pod_name(*pod) };
            let snapshot = catalog.get();
            let placed = snapshot.pods.iter().map(|(shard, pods)| {
                let shard_pods = match snapshot.stream.placements.contains_key(shard) {
                    true => ShardPods::Replicas(pods.iter().map(address).collect()),
                    false => ShardPods::Pod(address(&pods[0])),
                };
                (shard_key(*shard), shard_pods)
            });
            router.route(placed.collect());
        }
    });
    shards
}
