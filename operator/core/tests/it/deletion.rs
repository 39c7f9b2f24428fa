//! The deletion of streams that have a way back.

use std::time::Duration;

use model::UnixMillis;
use operator_core::manifests::Settings;
use operator_core::{Removal, ShardAction, decide};
use resource_rules::deletion::kept_annotation;
use resource_rules::names;

use super::{Cluster, settings};

const BUCKET: &str = "s3: {bucket: lake}";

fn settled(spec: &str) -> Cluster {
    let mut cluster = Cluster::new(serde_yaml::from_str(spec).unwrap());
    cluster.settle();
    cluster.requested.clear();
    cluster
}

fn delete_and_keep(cluster: &mut Cluster) {
    cluster.delete();
    let settings = Settings { keep_deleted: Duration::from_hours(24), ..settings() };
    let first = decide(&cluster.stream, &settings, &cluster.observed(), cluster.now);
    assert!(first.keeps && first.removal.is_none() && first.requests.is_empty());
    let kept = kept_annotation(&cluster.stream.metadata, UnixMillis(1));
    cluster
        .stream
        .metadata
        .annotations
        .get_or_insert_default()
        .insert(names::KEPT.to_owned(), kept);
}

/// Returns the actions of all requests, and whether the claims were deleted.
fn finish(cluster: &mut Cluster) -> (Vec<ShardAction>, bool) {
    for _ in 0..20 {
        if !cluster.is_gone {
            cluster.reconcile();
            cluster.collect_garbage();
        }
    }
    assert!(cluster.is_gone);
    let mut actions = Vec::from_iter(cluster.requested.iter().map(|it| it.action));
    actions.dedup();
    (actions, cluster.removed.iter().any(|it| matches!(it, Removal::VolumeClaims(_))))
}

#[test]
fn no_log_and_no_object_of_a_kept_stream_is_removed() {
    for (spec, actions, loses_claims) in [
        (format!("{{tieredStorage: {{{BUCKET}}}}}"), vec![], true),
        (
            format!("{{tieredStorage: {{{BUCKET}, deletionPolicy: Retain}}}}"),
            vec![ShardAction::Upload],
            true,
        ),
        ("{pool: small}".to_owned(), vec![], false),
    ] {
        let mut cluster = settled(&spec);
        delete_and_keep(&mut cluster);
        assert_eq!(finish(&mut cluster), (actions, loses_claims), "{spec}");
    }
}

#[test]
fn the_last_stream_of_a_pool_leaves_the_logs_of_kept_ones() {
    let mut cluster = settled("{pool: small}");
    cluster.has_kept_logs = true;
    cluster.delete();
    assert_eq!(finish(&mut cluster), (vec![ShardAction::Remove], false));
}

#[test]
fn a_pool_with_kept_logs_keeps_its_pods() {
    let mut cluster = settled("{pool: small}");
    (cluster.has_kept_logs, cluster.claims.pods) = (true, 3);
    cluster.settle();
    assert_eq!(cluster.pods(), 3);
}
