//! Keeps a handle for each shard in other pods, and one connection for each pod.

use std::collections::{BTreeMap, BTreeSet};

use peer::Peer;
use wire::ShardRef;

use super::proxy::{remote, replicated};
use crate::by_shard::{ByShard, ShardKey, Shards};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PodAddress {
    /// The name by which the replicas of a shard know each other.
    pub name: String,
    pub host: String,
}

pub struct Router<C> {
    pub shards: Shards,
    /// The connection to the first pod of each shard.
    pub routes: ByShard<Peer>,
    connect: C,
    peers: BTreeMap<PodAddress, Peer>,
    routed: BTreeMap<ShardKey, Vec<PodAddress>>,
}

impl<C: Fn(&PodAddress) -> Peer> Router<C> {
    pub fn new(connect: C) -> Router<C> {
        Router {
            shards: Shards::default(),
            routes: ByShard::default(),
            connect,
            peers: BTreeMap::new(),
            routed: BTreeMap::new(),
        }
    }

    /// Replaces the shards. Each has at least one pod.
    pub fn route(&mut self, placed: BTreeMap<ShardKey, Vec<PodAddress>>) {
        for (key, pods) in placed.iter().filter(|(key, pods)| self.routed.get(key) != Some(pods)) {
            let connected = pods.iter().map(|pod| {
                let peer = self.peers.entry(pod.clone()).or_insert_with_key(&self.connect);
                (pod.name.clone(), peer.clone())
            });
            let connected: Vec<_> = connected.collect();
            let (first, shard) =
                (connected[0].1.clone(), ShardRef { stream: key.stream.0, shard: key.shard });
            let handle = match connected.len() {
                1 => remote(first.clone(), shard),
                _ => replicated(connected, shard),
            };
            self.shards.insert(*key, handle);
            self.routes.insert(*key, first);
        }
        for key in self.routed.keys().filter(|key| !placed.contains_key(key)) {
            self.shards.remove(*key);
            self.routes.remove(*key);
        }
        let used: BTreeSet<&PodAddress> = placed.values().flatten().collect();
        self.peers.retain(|pod, _| used.contains(pod));
        self.routed = placed;
    }
}
