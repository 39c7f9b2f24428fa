use resource_rules::{Manifest, parse_manifests};
use resources::StreamStatus;

use super::*;

const NOW: UnixMillis = UnixMillis(1_700_000_000_000);

fn settings() -> Settings {
    Settings {
        image: "leat:test".into(),
        image_pull_policy: "IfNotPresent".into(),
        namespace: "leat-system".into(),
        pool_shards_per_pod: 100,
        pool_volume_size: "20Gi".into(),
        region: "us-east-1".into(),
        endpoint: "http://leat.leat-system:4567".into(),
        endpoint_ca: None,
        flink_image: "flink:VERSION".into(),
        ..Settings::default()
    }
}

fn stream(name: &str, spec: &str) -> DeliveryStream {
    let yaml = format!(
        "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: {name}, namespace: shop, uid: uid-of-{name}}}\nspec: {spec}"
    );
    match parse_manifests(&yaml).unwrap().remove(0) {
        Manifest::DeliveryStream(stream) => *stream,
        other => panic!("{other:?}"),
    }
}

fn to_lake(more: &str) -> DeliveryStream {
    stream("to-lake", &format!("{{destination: {{s3: {{bucket: lake}}}}, {more}}}"))
}

fn alone(stream: &DeliveryStream) -> WorkloadObserved<DeliveryStream> {
    WorkloadObserved { members: vec![stream.clone()], ..WorkloadObserved::default() }
}

/// Applies all changes and makes the pods ready, several times. Returns the kinds of the applied
/// objects.
fn settle(
    stream: &mut DeliveryStream,
    observed: &mut WorkloadObserved<DeliveryStream>,
) -> Vec<String> {
    let mut kinds = Vec::new();
    for _ in 0..3 {
        let decided = Workload::decide(stream, &settings(), observed, NOW);
        stream.status = Some(decided.status);
        for change in decided.changes {
            kinds.push(change.kind.to_owned());
            if change.kind == "Stream" {
                let mut source: Stream = serde_json::from_value(change.object).unwrap();
                let phase = Some("ACTIVE".to_owned());
                source.status = Some(StreamStatus { phase, ..StreamStatus::default() });
                observed.stream = Some(source);
            } else {
                let mut object = change.object;
                object["status"]["readyReplicas"] = object["spec"]["replicas"].clone();
                observed.children.insert(change.kind, object);
                let pods = &mut stream.status.as_mut().unwrap().pods;
                *pods =
                    vec![DeliveryPod { pod: "to-lake-delivery-0".into(), ..Default::default() }];
            }
        }
    }
    kinds
}

fn condition(stream: &DeliveryStream, type_: &str) -> String {
    let found = stream.conditions().iter().find(|it| it.type_ == type_).unwrap();
    format!("{} {} {}", found.status, found.reason, found.message)
}

#[test]
fn objects_are_created_once_and_then_it_is_ready() {
    let mut stream = to_lake("source: {directPut: {shardCount: 2}}, encryption: {keyId: alias/a}");
    let mut observed = alone(&stream);
    let kinds = settle(&mut stream, &mut observed);
    assert_eq!(
        kinds.join(" "),
        "Stream ServiceAccount Role RoleBinding ConfigMap Service NetworkPolicy PodDisruptionBudget StatefulSet"
    );
    let source = observed.stream.as_ref().unwrap();
    assert_eq!(source.metadata.name.as_deref(), Some("to-lake-delivery"));
    assert_eq!(source.spec.shard_count, Some(2));
    assert_eq!(source.spec.encryption.as_ref().unwrap().key_id, "alias/a");
    assert_eq!(condition(&stream, "Ready"), "True Delivering 1 of 1 pods are ready");
    assert_eq!(condition(&stream, "Progressing"), "False UpToDate ");
    let status = stream.status.as_ref().unwrap();
    assert_eq!(
        (status.phase.as_deref(), status.destination.as_deref()),
        (Some("ACTIVE"), Some("s3"))
    );
    assert_eq!(stream.status_patch(status), None, "a second check writes nothing");
}

#[test]
fn scaling_down_removes_the_status_of_removed_pods() {
    let mut stream = to_lake("replicas: 3");
    let mut observed = alone(&stream);
    settle(&mut stream, &mut observed);
    assert_eq!(observed.children["StatefulSet"]["spec"]["replicas"], 3);
    let pod = |pod: &str, error: Option<&str>| DeliveryPod {
        pod: pod.to_owned(),
        last_error: error.map(str::to_owned),
        ..DeliveryPod::default()
    };
    let pods =
        vec![pod("to-lake-delivery-0", None), pod("to-lake-delivery-2", Some("AccessDenied"))];
    stream.status.as_mut().unwrap().pods = pods;
    let decided = Workload::decide(&stream, &settings(), &observed, NOW);
    assert!(stream.status_patch(&decided.status).unwrap()["status"].get("pods").is_none());
    stream.status = Some(decided.status);
    let degraded = condition(&stream, "Degraded");
    assert_eq!(degraded, "True DestinationFails to-lake-delivery-2: AccessDenied");

    stream.spec.replicas = Some(1);
    observed.members = vec![stream.clone()];
    let decided = Workload::decide(&stream, &settings(), &observed, NOW);
    let patch = stream.status_patch(&decided.status).unwrap();
    assert_eq!(patch["status"]["pods"].as_array().unwrap().len(), 1);
    assert_eq!(decided.changes.len(), 1, "the StatefulSet");
    assert_eq!(
        decided.status.destination_version,
        Some(1),
        "the number of pods does not change the version"
    );
}

#[test]
fn the_destination_version_changes_with_the_spec() {
    let mut stream = to_lake("replicas: 1");
    assert_eq!(destination_version(&stream), 1);
    let mut observed = alone(&stream);
    settle(&mut stream, &mut observed);
    assert_eq!(destination_version(&stream), 1);
    stream.spec.destination.s3.as_mut().unwrap().prefix = Some("other/".to_owned());
    assert_eq!(destination_version(&stream), 2);
    settle(&mut stream, &mut observed);
    assert_eq!(destination_version(&stream), 2);
    assert!(stream.status.unwrap().destination_changed.is_some());
}

#[test]
fn it_is_not_ready_without_its_source() {
    let mut stream = to_lake("source: {stream: {name: clicks}}");
    let mut observed = alone(&stream);
    settle(&mut stream, &mut observed);
    assert_eq!(observed.stream, None, "the operator does not create a named source");
    assert_eq!(condition(&stream, "Ready"), "False SourceNotReady Stream clicks does not exist");
    assert_eq!(stream.status.as_ref().unwrap().phase.as_deref(), Some("ACTIVE"));
}

#[test]
fn an_existing_stream_of_another_owner_is_not_changed() {
    let stream = to_lake("replicas: 1");
    let foreign = Stream::new("to-lake-delivery", Default::default());
    let observed = WorkloadObserved { stream: Some(foreign), ..alone(&stream) };
    let decided = Workload::decide(&stream, &settings(), &observed, NOW);
    assert_eq!(decided.changes, []);
    let accepted = &decided.status.conditions[0];
    assert!(accepted.status == "False");
    assert!(accepted.message.starts_with("Stream to-lake-delivery already exists"));
}

#[test]
fn existing_objects_of_another_owner_are_not_changed() {
    let mut stream = to_lake("replicas: 1");
    let mut observed = alone(&stream);
    settle(&mut stream, &mut observed);
    for (kind, name) in [("StatefulSet", "to-lake-delivery"), ("Secret", "to-lake-delivery-node")] {
        let foreign = json!({"metadata": {"name": name, "labels": {"app": "other"}}, "spec": {"replicas": 9}});
        let mut observed = observed.clone();
        observed.children.insert(kind, foreign);
        let decided = Workload::decide(&stream, &settings(), &observed, NOW);
        assert_eq!((decided.changes, decided.owners), (vec![], vec![]));
        let accepted = &decided.status.conditions[0];
        assert!(accepted.status == "False");
        assert!(accepted.message.starts_with(&format!("{kind} {name} already exists")));
    }
    // Removed labels are restored.
    let labels = &mut observed.children.get_mut("StatefulSet").unwrap()["metadata"]["labels"];
    labels.as_object_mut().unwrap().clear();
    let decided = Workload::decide(&stream, &settings(), &observed, NOW);
    assert_eq!(decided.changes.len(), 1);
}

#[test]
fn an_invalid_spec_changes_nothing_and_is_reported() {
    let mut stream = to_lake("replicas: 1");
    let mut observed = alone(&stream);
    settle(&mut stream, &mut observed);
    stream.spec.destination.s3.as_mut().unwrap().bucket = String::new();
    let decided = Workload::decide(&stream, &settings(), &observed, NOW);
    assert_eq!(decided.changes, []);
    stream.status = Some(decided.status);
    assert!(condition(&stream, "Accepted").starts_with("False Invalid spec.destination.s3.bucket"));
    assert!(condition(&stream, "Ready").starts_with("True"), "the pods continue");
}

#[test]
fn pods_of_a_pool_can_read_the_secrets_of_all_members() {
    let secret = |name: &str| {
        format!(
            "{{pool: small, replicas: 2, backup: {{s3: {{bucket: lake}}}}, destination: {{splunk: {{hecEndpoint: 'https://h:1', hecTokenRef: {{name: {name}, key: token}}}}}}}}"
        )
    };
    let (one, mut two) = (stream("one", &secret("a")), stream("two", &secret("b")));
    two.spec.replicas = None;
    let members = one.members([one.clone(), two.clone(), to_lake("replicas: 9")].iter());
    assert_eq!(members.len(), 2);
    let of = |stream: &DeliveryStream| {
        let observed = WorkloadObserved { members: members.clone(), ..WorkloadObserved::default() };
        let mut changes = Workload::decide(stream, &settings(), &observed, NOW).changes;
        changes.remove(0);
        changes
    };
    assert_eq!(of(&one), of(&two), "all members lead to the same objects");
    let role = of(&one).into_iter().find(|change| change.kind == "Role").unwrap().object;
    assert_eq!(role["rules"][2]["resourceNames"], json!(["a", "b"]));
    let set = of(&one).pop().unwrap().object;
    assert_eq!(
        (&set["metadata"]["name"], &set["spec"]["replicas"]),
        (&json!("small-dpool"), &json!(2))
    );
    assert!(set["spec"].get("volumeClaimTemplates").is_none());
}

#[test]
fn the_older_of_two_keeps_a_shared_name_in_the_aws_api() {
    let spec = "{deliveryStreamName: to-lake, destination: {s3: {bucket: lake}}}";
    let (older, younger) = (to_lake("tags: {}"), stream("two", spec));
    let all = [older.clone(), younger.clone()];
    assert_eq!(older.namesake(all.iter()), None);
    let namesake = younger.namesake(all.iter());
    assert_eq!(namesake.as_deref(), Some("to-lake"));
    let observed = WorkloadObserved { namesake, ..alone(&younger) };
    let decided = Workload::decide(&younger, &settings(), &observed, NOW);
    assert!(decided.changes.is_empty() && decided.status.conditions[0].status == "False");
}

#[test]
fn a_source_that_cannot_encrypt_records_is_reported() {
    let mut stream = to_lake("encryption: {keyId: alias/none}");
    let mut observed = alone(&stream);
    settle(&mut stream, &mut observed);
    let source = observed.stream.as_mut().unwrap().status.as_mut().unwrap();
    let missing = ConditionState {
        condition: types::READY,
        holds: false,
        reason: reasons::DATA_KEY_MISSING,
        message: "no data key".to_owned(),
    };
    source.conditions = report(&[], &[missing], 1, NOW);
    settle(&mut stream, &mut observed);
    assert_eq!(condition(&stream, "Ready"), "False DataKeyMissing no data key");
}

#[test]
fn pods_get_the_bindings_and_the_identity_of_their_own_namespace() {
    let item = |name: &str| {
        let identity = json!({"identity": format!("of-{name}")});
        json!({"namespaces": [name], "buckets": [{"endpoint": format!("http://of-{name}")}], "serviceAccountAnnotations": identity, "podLabels": identity})
    };
    let bindings = json!([item("bank"), item("shop")]).to_string().parse().unwrap();
    let stream = to_lake("");
    let changes = stream.decide(&Settings { bindings, ..settings() }, &alone(&stream), NOW).changes;
    let object = |kind| &changes.iter().find(|it| it.kind == kind).unwrap().object;
    let pod = &object("StatefulSet")["spec"]["template"];
    assert_eq!(object("ServiceAccount")["metadata"]["annotations"]["identity"], "of-shop");
    assert_eq!(pod["metadata"]["labels"]["identity"], "of-shop");
    assert!(
        pod.to_string().contains("http://of-shop") && !format!("{changes:?}").contains("of-bank")
    );
}

#[test]
fn a_pod_in_the_namespace_of_leat_cannot_read_the_secrets_of_bindings() {
    let stream = to_lake(
        "processing: {transform: {webhook: {url: 'http://a', tokenRef: {name: hidden, key: a}}}}",
    );
    let bindings =
        json!([{"secrets": [{"names": ["a"], "secretName": "hidden", "urls": []}]}]).to_string();
    for (namespace, may_read) in [("leat-system", true), ("shop", false)] {
        let settings = Settings {
            namespace: namespace.into(),
            bindings: bindings.parse().unwrap(),
            ..settings()
        };
        let changes = stream.decide(&settings, &alone(&stream), NOW).changes;
        let role = changes.iter().find(|it| it.kind == "Role").unwrap();
        assert_eq!(role.object.to_string().contains("hidden"), may_read);
    }
}
