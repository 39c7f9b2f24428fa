//! Authentication and authorization with Secrets and RBAC of Kubernetes.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::error::ProvideErrorMetadata;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::ShardIteratorType;
use e2e::cluster::leat::{AccessKey, access_key};

use crate::deliveries::{python, succeeds};
use crate::{Fixture, client, installed};

async fn put(client: &Client, stream: &str) -> Result<(), String> {
    let put = client.put_record().stream_name(stream).partition_key("k").data(Blob::new("x"));
    let put = put.send().await.map(drop);
    put.map_err(|error| error.into_service_error().code().unwrap_or("none").to_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_key_is_refused() {
    let fixture = Fixture::new("keys");
    fixture.apply("clicks", "{}");
    fixture.wait_for_put("clicks").await;
    let key = access_key(&fixture.namespace, "other", "ClusterRole/leat-edit").unwrap();
    let right = client(&key);
    let deadline = Instant::now() + Duration::from_secs(90);
    while put(&right, "clicks").await.is_err() {
        assert!(Instant::now() < deadline, "the key is still unknown");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let wrong = AccessKey { id: key.id.clone(), secret: "wrong".to_owned() };
    let wrong = put(&client(&wrong), "clicks").await;
    assert_eq!(wrong, Err("InvalidSignatureException".to_owned()));
    let unknown = AccessKey { id: "AKIANOBODY".to_owned(), secret: key.secret.clone() };
    let unknown = put(&client(&unknown), "clicks").await;
    assert_eq!(unknown, Err("UnrecognizedClientException".to_owned()));
    // A namespace is an account: streams of other namespaces do not exist for its users.
    let elsewhere = Fixture::new("elsewhere");
    elsewhere.apply("mine", "{}");
    elsewhere.wait_for_put("mine").await;
    let found = put(&elsewhere.client, "clicks").await;
    assert_eq!(found, Err("ResourceNotFoundException".to_owned()));
    fixture.kubectl(&["delete", "secret", "other"]);
    let deadline = Instant::now() + Duration::from_secs(90);
    while put(&right, "clicks").await.is_ok() {
        assert!(Instant::now() < deadline, "the deleted key is still valid");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_role_view_sees_resources_but_no_data() {
    let fixture = Fixture::with_clicks("view", 1, "{}").await;
    let [viewer, reader] = ["view", "leat-view"].map(|role| {
        client(&access_key(&fixture.namespace, role, &format!("ClusterRole/{role}")).unwrap())
    });
    let deadline = Instant::now() + Duration::from_secs(90);
    for client in [&viewer, &reader] {
        while client.describe_stream_summary().stream_name("clicks").send().await.is_err() {
            assert!(Instant::now() < deadline, "the key is still unknown");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }
    let iterator =
        viewer.get_shard_iterator().stream_name("clicks").shard_id("shardId-000000000000");
    let denied = iterator.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await;
    assert!(denied.unwrap_err().into_service_error().is_access_denied_exception());
    assert_eq!(records(&reader).await, ["probe:0"]);
    let rules = fixture.kubectl(&["get", "clusterrole/view", "-o", "jsonpath={.rules}"]);
    for data in ["/records", "/media", "/items", "/connections", "/faces"] {
        assert!(!rules.contains(data), "{data} is in {rules}");
    }
}

/// Both namespaces have a stream of the same name, which the ARN distinguishes.
#[tokio::test(flavor = "multi_thread")]
async fn a_resource_policy_grants_access_from_another_namespace() {
    let (ours, theirs) = (Fixture::new("ours"), Fixture::new("theirs"));
    for fixture in [&ours, &theirs] {
        fixture.apply("clicks", "{}");
        fixture.wait_for_put("clicks").await;
    }
    let summary = ours.client.describe_stream_summary().stream_name("clicks").send().await.unwrap();
    let arn = summary.stream_description_summary.unwrap().stream_arn;
    let summary =
        theirs.client.describe_stream_summary().stream_name("clicks").send().await.unwrap();
    let their_arn = summary.stream_description_summary.unwrap().stream_arn;
    let their_account = their_arn.split(':').nth(4).unwrap();
    let put = || {
        let put = theirs.client.put_record().stream_arn(&arn).partition_key("k");
        put.data(Blob::new("from them")).send()
    };
    let denied = put().await.unwrap_err().into_service_error();
    assert!(denied.is_access_denied_exception(), "{denied:?}");
    let unknown = arn.replace(arn.split(':').nth(4).unwrap(), "000000000000");
    let unknown = theirs.client.describe_stream_summary().stream_arn(unknown).send().await;
    let unknown = unknown.unwrap_err().into_service_error();
    assert!(unknown.is_access_denied_exception(), "{unknown:?}");

    let policy = format!(
        r#"{{"Version":"2012-10-17","Statement":[{{"Effect":"Allow","Principal":{{"AWS":"{their_account}"}},"Action":["kinesis:PutRecord"],"Resource":"{arn}"}}]}}"#
    );
    ours.client.put_resource_policy().resource_arn(&arn).policy(policy).send().await.unwrap();
    let deadline = Instant::now() + Duration::from_secs(90);
    while put().await.is_err() {
        assert!(Instant::now() < deadline, "the policy has no effect");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let describe = theirs.client.describe_stream_summary().stream_arn(&arn).send().await;
    let denied = describe.unwrap_err().into_service_error();
    assert!(
        denied.is_access_denied_exception(),
        "the policy does not allow this action: {denied:?}"
    );
    let found = |records: Vec<String>| records.iter().any(|record| record == "from them");
    assert!(found(records(&ours.client).await) && !found(records(&theirs.client).await));
}

/// Each operation is called without each of its permissions, and with only these.
#[test]
fn every_operation_needs_exactly_the_permissions_of_the_table() {
    let fixture = Fixture::new("table");
    let prefix = fixture.namespace.name();
    let keys =
        python(&fixture, "platform/permissions.py").args(["manifests", prefix]).output().unwrap();
    fixture.namespace.apply(&String::from_utf8(keys.stdout).unwrap()).unwrap();
    let mut script = python(&fixture, "platform/permissions.py");
    succeeds(script.args(["rbac", &installed().endpoint, prefix]).spawn().unwrap());
}

#[test]
fn open_connections_end_when_their_key_or_permission_is_revoked() {
    let fixture = Fixture::new("revoked");
    let set_secret = |name: &str, secret: &str| {
        let patch = format!(r#"{{"stringData": {{"aws_secret_access_key": "{secret}"}}}}"#);
        fixture.kubectl(&["patch", "secret", name, "-p", &patch]);
    };
    let keys = ["kept", "deleted", "changed", "unbound"].map(|name| {
        let key = access_key(&fixture.namespace, name, "ClusterRole/leat-edit").unwrap();
        set_secret(name, "secret");
        key.id
    });
    let mut script = python(&fixture, "platform/revoked_connections.py");
    let mut script =
        script.arg(&installed().endpoint).args(keys).stdin(Stdio::piped()).spawn().unwrap();
    BufReader::new(script.stdout.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
    fixture.kubectl(&["delete", "secret/deleted", "rolebinding/unbound"]);
    set_secret("changed", "another");
    drop(script.stdin.take());
    succeeds(script);
}

async fn records(client: &Client) -> Vec<String> {
    let iterator = client.get_shard_iterator().stream_name("clicks");
    let iterator = iterator.shard_id("shardId-000000000000");
    let iterator = iterator.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await;
    let got =
        client.get_records().set_shard_iterator(iterator.unwrap().shard_iterator).send().await;
    let data = got.unwrap().records.into_iter().map(|record| record.data.into_inner());
    data.map(|data| String::from_utf8(data).unwrap()).collect()
}

mod smoke {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn rbac_denies_and_allows() {
        let fixture = Fixture::new("rbac");
        fixture.apply("clicks", "{}");
        fixture.apply("orders", "{}");
        fixture.wait_for_put("clicks").await;
        fixture.wait_for_put("orders").await;
        let producer = "
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: producer}
rules:
- {apiGroups: [leat.dev], resources: [streams/records], verbs: [create], resourceNames: [clicks]}
";
        fixture.namespace.apply(producer).unwrap();
        let key = access_key(&fixture.namespace, "producer", "Role/producer").unwrap();
        let producer = client(&key);
        let deadline = Instant::now() + Duration::from_secs(90);
        while let Err(code) = put(&producer, "clicks").await {
            assert!(Instant::now() < deadline, "{code}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        assert_eq!(put(&producer, "orders").await, Err("AccessDeniedException".to_owned()));
        let described = producer.describe_stream_summary().stream_name("clicks").send().await;
        let denied = described.unwrap_err().into_service_error();
        assert!(denied.is_access_denied_exception(), "{denied:?}");
        assert!(producer.list_streams().send().await.is_err());

        // Revoked permissions end within seconds.
        fixture.kubectl(&["delete", "rolebinding", "producer"]);
        let deadline = Instant::now() + Duration::from_secs(180);
        while put(&producer, "clicks").await.is_ok() {
            assert!(Instant::now() < deadline, "the revoked permission is still valid");
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }
}
