//! Finds the pods that store shards.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog_kube::{ShardPlacement, Streams};
use node_config::pod_host;
use peer::Peer;
use shard::peers::{PodAddress, Router, ShardPods};
use shard::{ByShard, ShardKey, Shards};

use super::connect::PodConnectors;
use crate::tls::NodeTls;

/// The connections to the pods that store each shard.
pub(crate) type Routes = ByShard<Peer>;

/// Starts a background task that follows the placement of shards in the catalog.
pub(crate) fn start(streams: Arc<Streams>, tls: Arc<NodeTls>) -> (Shards, Routes) {
    let connectors = PodConnectors::new(tls);
    connectors.follow(Arc::clone(&streams));
    let mut router = Router::new(
        move |pod: &PodAddress| Peer::new(connectors.to_host(pod.host.clone())),
        rand::random,
    );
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
