//! Shards that have lost most of their replicas.

use operator_core::ShardFailure;
use wire::ReplicaState::{self, Lost, Stopped};

use super::replicas::{replicated, running, settled};
use super::*;

const SHARD: ShardId = ShardId(0);

impl Cluster {
    /// Returns the survivor that the operator names.
    fn recover(&mut self, remaining: &[ReplicaState]) -> Option<u64> {
        let failure = ShardFailure::Log("no leader".to_owned());
        self.check.as_mut().unwrap().failures.insert(SHARD, failure);
        self.stream.metadata.annotations =
            Some([(names::RECOVER_SHARDS.into(), "0".into())].into());
        self.remaining = remaining.to_vec();
        let generation = self.topology().placements[&SHARD].generation;
        (0..10).for_each(|_| drop(self.reconcile()));
        let placement = &self.topology().placements[&SHARD];
        assert_eq!(placement.generation, generation + u64::from(placement.survivor.is_some()));
        placement.survivor
    }

    fn end(&self) -> Option<Offset> {
        match self.topology().shards.get(SHARD)?.state {
            ShardState::Closed { end, .. } => Some(end),
            _ => None,
        }
    }
}

#[test]
fn the_newest_remaining_replica_is_kept_and_children_take_the_new_records() {
    let mut cluster = settled(replicated(1, 5));
    assert_eq!(cluster.recover(&[Lost, running(2, 4), Lost, running(4, 7), Lost]), Some(4));
    let ready = cluster.condition("Ready");
    assert!(ready.ends_with("-n shop --overwrite leat.dev/recover-shards=0"), "{ready}");

    (cluster.check, cluster.remaining) = (Some(PodCheck::default()), Vec::new());
    cluster.settle();
    assert_eq!((cluster.end(), cluster.open()), (Some(Offset(7)), 1));
    assert_eq!(cluster.topology().shards.children(SHARD).count(), 2);
    assert!(!cluster.stream.metadata.annotations.unwrap().contains_key(names::RECOVER_SHARDS));
}

#[test]
fn a_closed_shard_ends_where_its_survivor_does() {
    let mut cluster = settled(replicated(1, 3));
    cluster.edit(|spec| spec.shard_count = Some(2));
    cluster.settle();
    assert_eq!(cluster.end(), Some(Offset(7)));
    assert_eq!(cluster.recover(&[running(1, 5), Lost, Lost]), Some(1));
    assert_eq!((cluster.end(), cluster.open()), (Some(Offset(5)), 2));
}

#[test]
fn nothing_is_forced_with_a_majority_without_a_replica_or_while_a_pod_is_away() {
    let mut cluster = settled(replicated(1, 3));
    assert_eq!(cluster.recover(&[running(1, 7), Lost, running(3, 5)]), None);
    assert_eq!(cluster.recover(&[Lost; 3]), None);
    assert_eq!(cluster.recover(&[running(1, 5), Stopped, Lost]), None);
    cluster.away = ["clicks-stream-2".to_owned()].into();
    assert_eq!(cluster.recover(&[running(1, 7), Lost, Lost]), None);
    assert_eq!(cluster.topology().shards.in_state(ShardState::Open), [SHARD]);
}

#[test]
fn a_new_shard_whose_first_log_is_lost_gets_another_id() {
    let mut cluster = settled(replicated(1, 3));
    cluster.edit(|spec| spec.shard_count = Some(2));
    let child = ShardId(1);
    while cluster.topology().placements.get(&child).is_none_or(|it| it.log.is_none()) {
        cluster.reconcile();
    }
    let pods = cluster.topology().wanted_pods(child).to_vec();
    let without_logs =
        |pods: &[String]| PodReply::Logs(pods.iter().map(|pod| (pod.clone(), None)).collect());
    cluster.replies.insert(child, without_logs(&pods[1..]));
    cluster.reconcile();
    assert!(cluster.topology().shards.get(child).is_some(), "a pod has not answered");

    cluster.members.remove(&child);
    cluster.replies.insert(child, without_logs(&pods));
    cluster.settle();
    assert_eq!(cluster.topology().shards.in_state(ShardState::Open), [ShardId(2), ShardId(3)]);
}
