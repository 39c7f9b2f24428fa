//! Which Secrets decrypt the records of a stream.

use aws_sdk_kinesis::types::{EncryptionType, ShardIteratorType};
use base64_simd::STANDARD as BASE64;
use e2e::cluster::{NAMESPACE, wait};
use encryption::MasterKeys;
use serde_json::{Value, json};

use super::installation::kubectl;
use crate::load::read_all;
use crate::{Fixture, READY_MAX, installed};

const ENCRYPTED: &str = "{encryption: {keyId: alias/aws/kinesis}}";
const MASTER_KEYS: &str = "secret/leat-encryption-keys";

/// The namespaces with a Secret that decrypts a data key of the stream.
fn readers(fixture: &Fixture, stream: &str) -> Vec<String> {
    let parse = |json: String| serde_json::from_str::<Value>(&json).unwrap();
    let decode = |text: &Value| BASE64.decode_to_vec(text.as_str().unwrap()).unwrap();
    let stream = parse(fixture.kubectl(&["get", "stream", stream, "-o=json"]));
    let uid = stream["metadata"]["uid"].as_str().unwrap().replace('-', "");
    let context = u64::from_str_radix(&uid[..16], 16).unwrap().to_le_bytes();
    let decrypts = |keys: &MasterKeys| {
        let mut entries = stream["status"]["dataKeys"].as_array().unwrap().iter();
        entries.any(|it| {
            keys.unwrap(it["keyId"].as_str().unwrap(), &context, &decode(&it["wrapped"])).is_ok()
        })
    };
    let secrets = parse(kubectl(&["get", "secrets", "--all-namespaces", "-o=json"]));
    let readers = secrets["items"].as_array().unwrap().iter().filter(|secret| {
        let entries =
            secret["data"].as_object().into_iter().flatten().map(|(_, entry)| decode(entry));
        let mut files =
            entries.filter_map(|entry| MasterKeys::parse(&String::from_utf8_lossy(&entry)).ok());
        files.any(|keys| decrypts(&keys) || decrypts(&keys.of_namespace(fixture.namespace.name())))
    });
    let mut readers: Vec<_> =
        readers.map(|it| it["metadata"]["namespace"].as_str().unwrap().to_owned()).collect();
    readers.sort();
    readers.dedup();
    readers
}

/// Waits until only the stream's namespace and the operator's can decrypt the stream.
pub(crate) fn wait_for_isolation(fixture: &Fixture, stream: &str) {
    let mut want = [NAMESPACE, fixture.namespace.name()];
    want.sort_unstable();
    wait("the keys of the namespace", READY_MAX, || {
        let found = readers(fixture, stream);
        anyhow::ensure!(found == want, "{found:?} can decrypt {stream}");
        Ok(Some(()))
    })
    .unwrap();
}

fn set_key_file(namespace: &str, secret: &str, file: &str) {
    let patch = json!({"stringData": {"encryption.keys": file}}).to_string();
    installed().cluster.kubectl(&["patch", secret, "-n", namespace, "-p", &patch]).unwrap();
}

fn without_operator(change: impl FnOnce()) {
    let replicas = kubectl(&["get", "deployment/leat-operator", "-o=jsonpath={.spec.replicas}"]);
    kubectl(&["scale", "deployment/leat-operator", "--replicas=0"]);
    kubectl(&["delete", "pods", "-l=app.kubernetes.io/component=operator", "--ignore-not-found"]);
    change();
    kubectl(&["scale", "deployment/leat-operator", "--replicas", &replicas]);
}

/// The cluster's key file, which is restored for the other tests.
struct KeyFile(String);

impl KeyFile {
    fn read() -> KeyFile {
        KeyFile(kubectl(&[
            "get",
            MASTER_KEYS,
            r#"--template={{index .data "encryption.keys" | base64decode}}"#,
        ]))
    }
}

impl Drop for KeyFile {
    fn drop(&mut self) {
        without_operator(|| replace_master_keys(&self.0));
    }
}

fn replace_master_keys(file: &str) {
    kubectl(&["delete", MASTER_KEYS, "--ignore-not-found"]);
    let entry = format!("--from-literal=encryption.keys={file}");
    kubectl(&["create", "secret", "generic", "leat-encryption-keys", &entry]);
}

fn restart_pod(fixture: &Fixture) {
    fixture.kubectl(&["delete", "pod", "clicks-stream-0"]);
    let ready = ["wait", "--for=condition=Ready", "pod/clicks-stream-0"];
    wait("the new pod", READY_MAX, || fixture.namespace.kubectl(&ready).map(Some)).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn no_secret_decrypts_another_namespace_and_a_removed_master_key_decrypts_nothing() {
    let shop = Fixture::with_clicks("shop", 1, ENCRYPTED).await;
    let bank = Fixture::with_clicks("bank", 1, "{}").await;
    let start =
        bank.client.start_stream_encryption().stream_name("clicks").key_id("alias/aws/kinesis");
    start.encryption_type(EncryptionType::Kms).send().await.unwrap();
    bank.wait_for_put("clicks").await;
    wait_for_isolation(&shop, "clicks");
    wait_for_isolation(&bank, "clicks");

    // The state that released versions leave.
    let original = KeyFile::read();
    without_operator(|| {
        let remove = r#"-p=[{"op": "remove", "path": "/status/dataKeys/1"}]"#;
        shop.kubectl(&["patch", "stream/clicks", "--subresource=status", "--type=json", remove]);
        set_key_file(shop.namespace.name(), "secret/clicks-stream-node", &original.0);
        assert_eq!(readers(&bank, "clicks").len(), 3);
    });
    wait_for_isolation(&bank, "clicks");
    restart_pod(&shop);
    shop.wait_for_put("clicks").await;
    assert_eq!(read_all(&shop.client, "clicks").await, ["probe:0"; 2]);

    without_operator(|| drop(kubectl(&["delete", MASTER_KEYS])));
    wait("the operator's refusal to replace lost keys", READY_MAX, || {
        let log = installed().cluster.kubectl(&[
            "logs",
            "-n",
            NAMESPACE,
            "-l=app.kubernetes.io/component=operator",
        ])?;
        Ok(log.contains("restore the Secret from your backup").then_some(()))
    })
    .unwrap();
    assert_eq!(readers(&shop, "clicks"), [shop.namespace.name()]);

    without_operator(|| {
        replace_master_keys(&MasterKeys::new_file().replace("alias/aws/kinesis", "alias/other"))
    });
    wait("no Secret with the key", READY_MAX, || {
        Ok(readers(&shop, "clicks").is_empty().then_some(()))
    })
    .unwrap();
    restart_pod(&shop);
    let iterator =
        shop.client.get_shard_iterator().stream_name("clicks").shard_id("shardId-000000000000");
    let iterator =
        iterator.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await.unwrap();
    let read = shop.client.get_records().set_shard_iterator(iterator.shard_iterator).send().await;
    assert_eq!(read.unwrap_err().into_service_error().meta().code(), Some("KMSNotFoundException"));
}
