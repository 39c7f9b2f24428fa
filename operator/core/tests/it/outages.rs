//! Streams whose shards fail although their pods are ready, and streams that are deleted without their objects.

use operator_core::ShardFailure;

use super::*;

impl Cluster {
    fn fail(&mut self, shards: &[u32], failure: &ShardFailure) {
        let failures = shards.iter().map(|id| (ShardId(*id), failure.clone())).collect();
        self.check = Some(PodCheck { failures, ..PodCheck::default() });
    }

    fn abandon(&mut self, shards: &str) {
        self.stream.metadata.annotations =
            Some([(names::ABANDON_SHARDS.into(), shards.into())].into());
    }

    /// The shards, each with its parent.
    fn lineage(&self) -> Vec<(u32, Option<u32>)> {
        let shards = self.topology().shards;
        shards.shards().iter().map(|it| (it.id.0, it.parent.map(|id| id.0))).collect()
    }
}

fn no_log() -> ShardFailure {
    ShardFailure::Log("no log found".to_owned())
}

fn settled(count: u32) -> Cluster {
    let mut cluster = Cluster::new(shards(count));
    cluster.settle();
    cluster.requested.clear();
    cluster
}

#[test]
fn shards_without_a_log_are_replaced_only_when_a_user_gives_them_up() {
    let mut cluster = settled(3);
    let boundaries = cluster.topology().shards.boundaries();
    cluster.fail(&[0, 2], &no_log());
    cluster.settle();
    let message = "ShardsUnavailable: 2 of 3 shards are unavailable; shardId-000000000000 on pod clicks-stream-0: no log \
                   found. Restore the volume. If it is permanently lost, accept the loss of its records, except those in a bucket: kubectl annotate stream clicks \
                   -n shop --overwrite leat.dev/abandon-shards=0,2";
    assert_eq!(cluster.condition("Ready"), format!("False {message}"));
    assert_eq!(cluster.condition("Degraded"), format!("True {message}"));
    assert_eq!(cluster.requested, []);

    cluster.abandon("0, 1,2,9");
    cluster.settle();
    assert_eq!(cluster.lineage(), [(1, None), (3, None), (4, None)], "shard 1 works");
    assert_eq!(cluster.topology().shards.boundaries(), boundaries);
    assert!(cluster.requested.iter().all(|request| request.action == ShardAction::Open));
    assert_eq!(cluster.condition("Ready"), "True Serving: 3 shards; 1 of 1 pods are ready");
    assert_eq!(
        resource_rules::identity::annotation(&cluster.stream.metadata, names::ABANDON_SHARDS),
        None
    );
}

#[test]
fn a_lost_shard_with_a_bucket_gets_children_and_is_then_opened_again() {
    let bucket = serde_yaml::from_str("s3: {bucket: lake}").unwrap();
    let mut cluster = Cluster::new(StreamSpec { tiered_storage: Some(bucket), ..shards(2) });
    cluster.settle();
    cluster.fail(&[0], &no_log());
    cluster.abandon("0");
    let opens_it = |it: &ShardRequest| (it.shard, it.action) == (ShardId(0), ShardAction::Open);
    assert!((0..10).any(|_| cluster.reconcile().requests.iter().any(opens_it)));
    assert_eq!(cluster.lineage(), [(0, None), (1, None), (2, Some(0)), (3, Some(0))]);
    cluster.check = Some(PodCheck::default());
    cluster.settle();
    assert_eq!(cluster.lineage()[0], (0, None));
    assert!(cluster.condition("Ready").starts_with("True"));
}

#[test]
fn shards_whose_records_may_be_intact_are_not_given_up() {
    let mut cluster = settled(1);
    cluster.abandon("0");
    cluster.fail(&[0], &ShardFailure::Other("the disk is full".to_owned()));
    cluster.settle();
    assert!(cluster.condition("Ready").ends_with("clicks-stream-0: the disk is full"));
    assert_eq!(cluster.lineage(), [(0, None)]);
}

#[test]
fn a_replacement_follows_the_parent_of_the_lost_shard() {
    let mut cluster = settled(1);
    cluster.edit(|spec| spec.shard_count = Some(2));
    cluster.settle();
    cluster.fail(&[2], &no_log());
    cluster.abandon("2");
    cluster.reconcile();
    // A new operator goes on without the annotation and without a check.
    (cluster.stream.metadata.annotations, cluster.check) = (None, None);
    cluster.settle();
    assert_eq!(cluster.lineage(), [(0, None), (1, Some(0)), (3, Some(0))]);

    cluster.fail(&[0], &no_log());
    cluster.settle();
    assert!(cluster.condition("Ready").starts_with("True"), "the shard is closed");
    assert!(cluster.condition("Degraded").starts_with("True ShardsUnavailable"));
    cluster.abandon("0");
    cluster.settle();
    assert_eq!(cluster.lineage(), [(1, Some(0)), (3, Some(0))]);
}

#[test]
fn a_reshard_ends_although_the_log_of_a_parent_is_lost() {
    let mut cluster = settled(1);
    cluster.edit(|spec| spec.shard_count = Some(2));
    cluster.reconcile();
    cluster.fail(&[0], &no_log());
    cluster.abandon("0");
    cluster.settle();
    assert_eq!(cluster.lineage(), [(1, Some(0)), (2, Some(0))]);
    assert!(cluster.requested.iter().all(|request| request.action == ShardAction::Open));
}

#[test]
fn the_storage_of_a_video_stream_is_deleted_instead() {
    let mut cluster = settled(2);
    let owner =
        serde_json::json!([{"apiVersion": "", "kind": "VideoStream", "name": "a", "uid": "b"}]);
    cluster.stream.metadata.owner_references = serde_json::from_value(owner).unwrap();
    cluster.fail(&[0, 1], &no_log());
    cluster.abandon("0,1");
    cluster.settle();
    assert_eq!(cluster.lineage(), [(0, None), (1, None)]);
    assert!(
        cluster
            .condition("Ready")
            .ends_with("leat.dev/erase=true && kubectl delete stream clicks -n shop")
    );
}

#[test]
fn a_pod_that_returns_counts_only_after_a_check() {
    let mut cluster = settled(1);
    let before = cluster.stream.status.clone();
    cluster.check = None;
    cluster.settle();
    assert_eq!(cluster.stream.status, before, "a new operator changes nothing");
    cluster.away = ["clicks-stream-0".to_owned()].into();
    assert_eq!(cluster.reconcile().checked_shards, []);
    cluster.away.clear();
    assert_eq!(
        cluster.reconcile().checked_shards,
        [(ShardId(0), vec!["clicks-stream-0".to_owned()])]
    );
    assert!(cluster.condition("Ready").starts_with("False Unconfirmed"));
}

#[test]
fn a_denial_of_io_uring_is_a_note() {
    let mut cluster = settled(1);
    cluster.check.as_mut().unwrap().io_uring_refused = vec!["clicks-stream-0".to_owned()];
    cluster.settle();
    let note = cluster.condition("Degraded");
    assert!(
        note.starts_with("False IoUringRefused") && note.contains("seccomp.installer"),
        "{note}"
    );
}

#[test]
fn the_savings_of_a_higher_format_level_are_a_note_that_others_do_not_hide() {
    let mut cluster = settled(1);
    for (reclaimable_bytes, refused, reason) in
        [(90, 0, "Healthy"), (870, 0, "FormatLevelLow"), (810, 1, "IoUringRefused")]
    {
        let check = cluster.check.as_mut().unwrap();
        check.sizes = model::LogSizes { record_bytes: 100, disk_bytes: 1_000, reclaimable_bytes };
        check.io_uring_refused = vec!["clicks-stream-0".to_owned(); refused];
        cluster.settle();
        let note = cluster.condition("Degraded");
        assert!(note.starts_with(&format!("False {reason}")), "{note}");
        assert_eq!(note.contains("would free about 80 %"), reason != "Healthy", "{note}");
    }
}

#[test]
fn a_stream_that_is_deleted_without_its_objects_keeps_pods_and_volumes() {
    for has_kubernetes_finished in [false, true] {
        let mut cluster = settled(1);
        cluster.delete();
        if has_kubernetes_finished {
            let children = cluster.children.values_mut();
            children.for_each(|child| child["metadata"]["ownerReferences"] = Value::Null);
        } else {
            cluster.stream.metadata.finalizers.as_mut().unwrap().push("orphan".to_owned());
        }
        cluster.settle();
        assert!(cluster.is_gone);
        assert_eq!((cluster.removed, cluster.requested), (Vec::new(), Vec::new()));
    }
}
