//! Keeps a handle for each shard in other pods, and one connection for each pod.

use std::collections::{BTreeMap, BTreeSet};

use peer::Peer;
use tokio::sync::watch;
use wire::ShardRef;

use super::proxy::{Target, routed};
use crate::by_shard::{ByShard, ShardKey, Shards};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PodAddress {
    /// The name by which the replicas of a shard know each other.
    pub name: String,
    pub host: String,
}

/// The pods that store a shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShardPods {
    /// The shard has never been replicated.
    Pod(PodAddress),
    /// All pods of the shard's placement, at least one.
    Replicas(Vec<PodAddress>),
}

impl ShardPods {
    fn pods(&self) -> &[PodAddress] {
        match self {
            ShardPods::Pod(pod) => std::slice::from_ref(pod),
            ShardPods::Replicas(pods) => pods,
        }
    }
}

pub struct Router<C> {
    pub shards: Shards,
    /// The connection to the first pod of each shard.
    pub routes: ByShard<Peer>,
    connect: C,
    random: fn() -> u64,
    peers: BTreeMap<PodAddress, Peer>,
    routed: BTreeMap<ShardKey, (ShardPods, watch::Sender<Target>)>,
}

impl<C: Fn(&PodAddress) -> Peer> Router<C> {
    pub fn new(connect: C, random: fn() -> u64) -> Router<C> {
        Router {
            shards: Shards::default(),
            routes: ByShard::default(),
            connect,
            random,
            peers: BTreeMap::new(),
            routed: BTreeMap::new(),
        }
    }

    /// Replaces the shards. The handle of a shard that has moved stays valid.
    pub fn route(&mut self, placed: BTreeMap<ShardKey, ShardPods>) {
        for (key, _) in self.routed.extract_if(.., |key, _| !placed.contains_key(key)) {
            self.shards.remove(key);
            self.routes.remove(key);
        }
        let used: BTreeSet<&PodAddress> = placed.values().flat_map(ShardPods::pods).collect();
        self.peers.retain(|pod, _| used.contains(pod));
        for (key, shard_pods) in placed {
            if self.routed.get(&key).is_none_or(|(known, _)| *known != shard_pods) {
                self.route_shard(key, shard_pods);
            }
        }
    }

    fn route_shard(&mut self, key: ShardKey, shard_pods: ShardPods) {
        let mut connect = |pod: &PodAddress| {
            let peer = self.peers.entry(pod.clone()).or_insert_with_key(&self.connect);
            (pod.name.clone(), peer.clone())
        };
        self.routes.insert(key, connect(&shard_pods.pods()[0]).1);
        let target = match &shard_pods {
            ShardPods::Pod(pod) => Target::Pod(connect(pod)),
            ShardPods::Replicas(pods) => Target::Replicas(pods.iter().map(connect).collect()),
        };
        if let Some((known, targets)) = self.routed.get_mut(&key) {
            *known = shard_pods;
            targets.send_replace(target);
            return;
        }
        let (targets, target) = watch::channel(target);
        let shard = ShardRef { stream: key.stream.0, shard: key.shard };
        self.shards.insert(key, routed(target, shard, self.random));
        self.routed.insert(key, (shard_pods, targets));
    }
}
