//! Streams with tiered storage.

use resources::tiered_storage::TieredStorage;

use super::*;

const BUCKET: &str = "s3: {bucket: lake, credentials: {accessKeyIdRef: {name: s3, key: id}, secretAccessKeyRef: {name: s3, key: secret}}}";

fn storage(fields: &str) -> TieredStorage {
    serde_yaml::from_str(&format!("{{{fields}}}")).unwrap()
}

fn tiered(fields: &str) -> Cluster {
    let mut cluster =
        Cluster::new(StreamSpec { tiered_storage: Some(storage(fields)), ..shards(2) });
    cluster.settle();
    cluster.requested.clear();
    cluster
}

#[test]
fn only_pods_with_a_bucket_get_its_secret_the_default_and_the_proxy() {
    let egress = vec![("LEAT_PROXY".to_owned(), "http://proxy".to_owned())];
    let objects = |own: Option<&str>, default: Option<&str>| {
        let mut cluster =
            Cluster::new(StreamSpec { tiered_storage: own.map(storage), ..shards(1) });
        cluster.reconcile();
        cluster.stream.metadata.finalizers = Some(vec![names::FINALIZER.into()]);
        let settings =
            Settings { tiered_storage: default.map(storage), egress: egress.clone(), ..settings() };
        let decision = decide(&cluster.stream, &settings, &cluster.observed(), cluster.now);
        let text = Value::from_iter(decision.changes.into_iter().map(|it| it.object)).to_string();
        [r#""resourceNames":["s3"]"#, "LEAT_TIERED_STORAGE", "LEAT_PROXY"]
            .map(|it| text.contains(it))
    };
    assert_eq!(objects(None, None), [false, false, false]);
    assert_eq!(objects(Some(BUCKET), None), [true, false, true]);
    assert_eq!(objects(None, Some(BUCKET)), [true, true, true]);
}

#[test]
fn settings_without_a_bucket_are_refused() {
    let accepted = tiered("localHours: 1").condition("Accepted");
    assert!(accepted.starts_with("False") && accepted.contains("names no bucket"), "{accepted}");
}

#[test]
fn a_bucket_that_fails_degrades_a_stream_that_stays_ready() {
    let mut cluster = tiered(BUCKET);
    cluster.check.as_mut().unwrap().bucket_problem = Some("cannot write".into());
    cluster.settle();
    assert_eq!(cluster.condition("Degraded"), "True BucketFails: cannot write");
    assert!(cluster.condition("Ready").starts_with("True"));
}

#[test]
fn pods_stay_until_they_have_deleted_the_objects() {
    let mut cluster = tiered(BUCKET);
    cluster.away.insert("clicks-stream-0".into());
    cluster.delete();
    cluster.settle();
    assert!(cluster.condition("Ready").contains("tieredStorage.deletionPolicy"));
    cluster.away.clear();
    cluster.reconcile();
    cluster.replies.insert(ShardId(1), PodReply::Failed("the bucket still has objects".into()));
    assert_eq!(cluster.reconcile().removal, None);
    assert!(matches!(cluster.reconcile().removal, Some(Removal::StatefulSet { .. })));
}

#[test]
fn retained_objects_get_the_last_records_before_the_pods_go() {
    let mut cluster = tiered(&format!("{BUCKET}, deletionPolicy: Retain"));
    cluster.delete();
    assert_eq!(cluster.reconcile().removal, None);
    assert!(matches!(cluster.reconcile().removal, Some(Removal::StatefulSet { .. })));
}

#[test]
fn retained_objects_wait_for_a_pod_that_is_away() {
    let spec = format!(
        "{{shardCount: 2, shardsPerPod: 1, tieredStorage: {{{BUCKET}, deletionPolicy: Retain}}}}"
    );
    let mut cluster = Cluster::new(serde_yaml::from_str(&spec).unwrap());
    cluster.settle();
    cluster.away = ["clicks-stream-1".to_owned()].into();
    cluster.delete();
    assert!((0..3).all(|_| cluster.reconcile().removal.is_none()));
    cluster.away.clear();
    assert!((0..3).any(|_| cluster.reconcile().removal.is_some()));
}

#[test]
fn retained_objects_need_no_pod_without_uploads() {
    let mut cluster = tiered(&format!("{BUCKET}, deletionPolicy: Retain, enabled: false"));
    cluster.delete();
    assert!(matches!(cluster.reconcile().removal, Some(Removal::StatefulSet { .. })));
    assert_eq!(cluster.requested, []);
}
