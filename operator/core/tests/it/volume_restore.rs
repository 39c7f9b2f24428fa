//! Streams that find the logs of a former stream on their volumes.

use kube_core::ResourceExt;
use resource_rules::identity::FormerStream;
use serde_json::{from_value, json};
use wire::ReplicaState::{self, Lost};

use super::replicas::{replicated, running};
use super::*;

fn uid(number: u64) -> String {
    format!("00000000-0000-{number:04x}-0000-000000000000")
}

fn original(spec: StreamSpec) -> Cluster {
    let mut cluster = Cluster::new(spec);
    cluster.stream.metadata.uid = Some(uid(1));
    cluster.settle();
    cluster
}

impl Cluster {
    pub(super) fn annotate(&mut self, name: &str, value: &str) {
        self.stream.annotations_mut().insert(name.to_owned(), value.to_owned());
    }

    pub(super) fn list_former_streams(&self, request: &ShardRequest) -> PodReply {
        let of_pod =
            |pod: &String| (pod.clone(), self.former.get(pod).cloned().unwrap_or_default());
        PodReply::FormerStreams(request.pods.iter().map(of_pod).collect())
    }

    /// A new stream with the same spec, on the same volumes.
    fn successor(&self, number: u64) -> Cluster {
        let (mut new, topology) = (Cluster::new(self.stream.spec.clone()), self.topology());
        new.stream.metadata.uid = Some(uid(number));
        (new.former, new.members) = (self.former.clone(), self.members.clone());
        new.claims.pods = u32::try_from(self.pods()).unwrap();
        for pod in (0..new.claims.pods).map(|it| names::pod(&names::stateful_set(&self.stream), it))
        {
            let is_here = |id: &&ShardId| topology.pods_of(**id).any(|it| *it == pod);
            let logs = topology.pods.keys().filter(is_here).map(|id| id.0).collect();
            let former = FormerStream { resource: self.stream.clone(), logs, has_key: true };
            new.former.entry(pod).or_default().push(former);
        }
        new
    }

    /// The same, as a backup tool creates it.
    fn copy(&self) -> Cluster {
        let mut copy = self.successor(2);
        copy.stream.metadata.annotations.clone_from(&self.stream.metadata.annotations);
        copy.stream.metadata.finalizers.clone_from(&self.stream.metadata.finalizers);
        copy
    }

    /// The folder of the stream that the settled stream was restored from.
    fn origin(&mut self) -> Option<String> {
        self.settle();
        assert!(self.condition("Ready").starts_with("True"), "{}", self.condition("Ready"));
        Some(self.stream.status.as_ref()?.origins.last()?.folder.clone())
    }

    #[track_caller]
    fn assert_waits(&mut self, text: &str) {
        (0..6).for_each(|_| drop(self.reconcile()));
        let ready = self.condition("Ready");
        assert!(ready.starts_with("False ShardsNotOpen") && ready.contains(text), "{ready}");
        assert!(self.requested.iter().all(|it| it.action != ShardAction::Open));
    }
}

fn first() -> Option<String> {
    Some("clicks-0000000000000001".to_owned())
}

fn on_three_pods() -> Cluster {
    original(StreamSpec { shards_per_pod: Some(1), ..shards(3) })
}

#[test]
fn a_copy_closes_the_former_shards_and_gives_new_records_to_their_children() {
    let mut former = on_three_pods();
    let consumer = json!({"name": "app", "createdMs": 1});
    former.stream.status.as_mut().unwrap().consumers = vec![from_value(consumer).unwrap()];
    let mut copy = former.copy();
    copy.edit(|spec| spec.shard_count = Some(1));
    copy.away.insert("clicks-stream-2".to_owned());
    copy.assert_waits("not ready: clicks-stream-2");
    copy.away.clear();
    assert_eq!((copy.origin(), copy.open(), copy.pods()), (first(), 1, 3));
    let (before, after) = (former.topology(), copy.topology());
    for shard in before.shards.shards() {
        let restored = after.shards.get(shard.id).unwrap();
        assert!(matches!(restored.state, ShardState::Closed { .. }));
        assert_eq!(
            (restored.created, &after.pods[&shard.id]),
            (shard.created, &before.pods[&shard.id])
        );
    }
    assert_eq!(copy.stream.status.unwrap().consumers, former.stream.status.unwrap().consumers);
    assert_eq!(copy.stream.metadata.annotations, former.stream.metadata.annotations);
}

#[test]
fn only_copies_and_streams_with_a_request_take_over_volumes() {
    let former = on_three_pods();
    assert_eq!(former.successor(2).origin(), None);
    let mut elsewhere = former.copy();
    elsewhere.stream.metadata.namespace = Some("bank".to_owned());
    assert_eq!(elsewhere.origin(), None);
    assert_eq!(elsewhere.stream.annotations()[names::IDENTITY], format!("bank/clicks/{}", uid(2)));
    let mut of_earlier_version = former.copy();
    of_earlier_version.stream.metadata.annotations = None;
    assert_eq!(of_earlier_version.origin(), first());
    for (request, origin) in [("true", first()), ("0000000000000001", first()), ("false", None)] {
        for mut new in [former.copy(), former.successor(2)] {
            new.annotate(names::RESTORE_VOLUMES, request);
            assert_eq!(new.origin(), origin);
        }
    }
    let mut invalid = former.successor(2);
    invalid.annotate(names::RESTORE_VOLUMES, "yes");
    invalid.settle();
    assert!(invalid.condition("Accepted").contains("restore-volumes]: set \"true\""));
}

#[test]
fn a_request_names_exactly_one_former_stream() {
    let mut second = on_three_pods().successor(2);
    second.settle();
    let mut third = second.successor(3);
    third.annotate(names::RESTORE_VOLUMES, "true");
    third.assert_waits("the newest first: 0000000000000002, 0000000000000001");
    third.annotate(names::RESTORE_VOLUMES, "0000000000000009");
    third.assert_waits("no records of such a stream");
    third.annotate(names::RESTORE_VOLUMES, "0000000000000001");
    assert_eq!(third.origin(), first());
}

#[test]
fn a_copy_without_its_volumes_begins_empty_with_a_warning() {
    let mut copy = on_three_pods().copy();
    copy.former.clear();
    assert_eq!((0..9).filter_map(|_| copy.reconcile().warning).count(), 1);
    assert_eq!(copy.origin(), None);
}

#[test]
fn a_restore_that_would_lose_records_waits() {
    let former =
        original(StreamSpec { retention_period_hours: Some(48), ..on_three_pods().stream.spec });
    let mut copy = former.copy();
    copy.edit(|spec| spec.retention_period_hours = None);
    copy.assert_waits("kept for 48 hours");

    let mut copy = former.copy();
    copy.former.values_mut().flatten().for_each(|it| it.has_key = false);
    copy.assert_waits("another master key");

    let mut copy = former.copy();
    copy.former.remove("clicks-stream-1");
    copy.assert_waits("--overwrite leat.dev/abandon-shards=1");
    copy.annotate(names::ABANDON_SHARDS, "1");
    assert_eq!(copy.origin(), first());
}

#[test]
fn the_newest_catalog_on_any_volume_counts() {
    let mut former = on_three_pods();
    former.stream.metadata.resource_version = Some("9".to_owned());
    let old = former.copy().former;
    former.edit(|spec| spec.shard_count = Some(2));
    former.settle();
    former.stream.metadata.resource_version = Some("10".to_owned());
    let mut copy = former.copy();
    for pod in ["clicks-stream-0", "clicks-stream-2"] {
        copy.former.get_mut(pod).unwrap()[0].resource = old[pod][0].resource.clone();
    }
    assert_eq!(copy.origin(), first());
    let origin = &copy.stream.status.as_ref().unwrap().origins[0];
    assert_eq!(
        (origin.next_shard, origin.version_on_volumes),
        (former.topology().shards.next_id(), Some(10))
    );
}

#[test]
fn only_the_newest_replica_may_lead_until_a_majority_has_its_log() {
    let mut copy = original(replicated(1, 3)).copy();
    let mut placement_with = |replicas: [ReplicaState; 3], request: Option<&str>| {
        request.iter().for_each(|it| copy.annotate(names::RECOVER_SHARDS, it));
        copy.remaining = replicas.to_vec();
        (0..5).for_each(|_| drop(copy.reconcile()));
        let placement = &copy.topology().placements[&ShardId(0)];
        (placement.only_candidate, placement.survivor)
    };
    assert_eq!(
        placement_with([running(1, 4), running(2, 9), ReplicaState::Stopped], None),
        (Some(0), None)
    );
    assert_eq!(
        placement_with([running(1, 4), running(2, 9), running(3, 4)], None),
        (Some(2), None)
    );
    assert_eq!(placement_with([Lost, running(2, 9), Lost], None), (Some(2), None));
    assert_eq!(placement_with([Lost, running(2, 9), Lost], Some("0")), (None, Some(2)));

    let mut copy = original(replicated(1, 3)).copy();
    assert_eq!(copy.origin(), first());
    assert!(
        copy.topology()
            .placements
            .values()
            .all(|it| it.only_candidate.is_none() && it.survivor.is_none())
    );
}

#[test]
fn the_storage_of_a_table_waits_for_its_owner_and_keeps_its_shard_open() {
    let owner = |number| {
        from_value(
            json!([{"apiVersion": "", "kind": "LeaseTable", "name": "orders", "uid": uid(number)}]),
        )
        .ok()
    };
    let mut former = Cluster::new(StreamSpec { pool: Some("all".to_owned()), ..shards(1) });
    (former.stream.metadata.uid, former.stream.metadata.owner_references) =
        (Some(uid(1)), owner(7));
    former.annotate(names::IDENTITY, &format!("shop/clicks/{}", uid(7)));
    former.settle();
    assert!(former.requested.iter().all(|it| it.action == ShardAction::Open));

    let mut copy = former.copy();
    copy.stream.metadata.creation_timestamp = from_value(json!("2023-11-14T22:13:00Z")).ok();
    copy.claims.pods = 4;
    copy.assert_waits("belong to LeaseTable orders");
    copy.stream.metadata.owner_references = owner(8);
    assert_eq!((copy.origin(), copy.topology()), (first(), former.topology()));
    assert_eq!(copy.pods(), 4, "the other volumes may have streams that are not restored yet");
    copy.now.0 += 3_600_000;
    copy.settle();
    assert_eq!(copy.pods(), 1);
}
