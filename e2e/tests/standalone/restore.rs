//! Restores from a directory as the bucket, with nothing else of the earlier Leat but its key file.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use aws_sdk_kinesis::types::ShardIteratorType;
use e2e::cluster::wait;
use e2e::{Leat, Start, roots};
use model::{Clock, SystemClock};
use serde_json::{Value, json};

use crate::clients::rust_sdk;
use crate::commands::{command, resource, run};
use crate::directory::{files_in, wait_for_lines};
use crate::lost_files::{read_files, split};

const WAIT_MAX: Duration = Duration::from_secs(60);

pub(crate) struct Site(tempfile::TempDir);

impl Site {
    pub(crate) fn new() -> Site {
        Site(tempfile::tempdir().unwrap())
    }

    pub(crate) fn with_default_bucket() -> Site {
        let site = Site::new();
        let default = "tieredStorage: {directory: {path: tier}, uploadIntervalSeconds: 5}";
        std::fs::write(site.path("default.yaml"), default).unwrap();
        site
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// A Leat with an empty data directory. Only the first one creates the key file.
    pub(crate) fn start(&self, name: &str, keys_of: &str) -> Leat {
        std::fs::create_dir_all(self.path("files")).unwrap();
        let mut start = Start::on(&self.path(name))
            .with(&["--files-dir", self.path("files").to_str().unwrap()]);
        if name != keys_of {
            let keys = self.path(keys_of).join("encryption.keys");
            start = start.with(&["--encryption-key-file", keys.to_str().unwrap()]);
        }
        if self.path("default.yaml").exists() {
            start = start.with(&["--tiered-storage", self.path("default.yaml").to_str().unwrap()]);
        }
        Leat::start(&start).unwrap()
    }

    /// Waits until the paths of the objects fulfil a condition, and returns them.
    pub(crate) fn wait_for_keys(&self, holds: impl Fn(&[String]) -> bool) -> Vec<String> {
        let keys = || {
            Vec::from_iter(files_in(&self.path("files")).iter().map(|it| it.display().to_string()))
        };
        wait("objects", WAIT_MAX, || Ok(Some(keys()).filter(|keys| holds(keys)))).unwrap()
    }

    pub(crate) fn folders(&self) -> Vec<PathBuf> {
        let all = std::fs::read_dir(self.path("files/tier")).unwrap().map(|it| it.unwrap().path());
        all.filter(|path| !path.ends_with(".leat-uploads")).collect()
    }

    /// Waits until the roots of the shards have this number of records, and one of them has this text.
    fn wait_for_roots(&self, folder: &std::path::Path, records: u64, text: &str) {
        let are_stored = || {
            let (mut found, mut has_text) = (0, false);
            for file in
                files_in(folder).iter().filter(|it| it.extension().is_some_and(|it| it == "root"))
            {
                let root = std::fs::read_to_string(file)?;
                found +=
                    serde_json::from_str::<Value>(&root)?["manifest"]["end"].as_u64().unwrap_or(0);
                has_text |= root.contains(text);
            }
            anyhow::Ok(found == records && has_text)
        };
        wait("the roots", WAIT_MAX, || Ok(are_stored().unwrap_or(false).then_some(()))).unwrap();
    }
}

pub(crate) fn stream(upload_seconds: u32, more: &str) -> String {
    let tier = format!("{{directory: {{path: tier}}, uploadIntervalSeconds: {upload_seconds}}}");
    let spec =
        format!("{{encryption: {{keyId: alias/aws/kinesis}}, tieredStorage: {tier}, {more}}}");
    resource("Stream", "clicks", &spec)
}

pub(crate) fn delivery(path: &str, seconds: u32) -> String {
    let spec = format!(
        "{{source: {{stream: {{name: clicks}}}}, processing: {{appendDelimiter: \"\\n\"}}, \
         buffering: {{intervalSeconds: {seconds}}}, destination: {{directory: {{path: {path}}}}}}}"
    );
    resource("DeliveryStream", "lake", &spec)
}

pub(crate) fn apply(leat: &Leat, manifests: &str) {
    run(leat, "apply -f -", manifests).unwrap();
}

pub(crate) fn numbers(range: std::ops::Range<u32>) -> Vec<String> {
    range.map(|number| format!("{number:03}")).collect()
}

pub(crate) fn put(leat: &Leat, range: std::ops::Range<u32>) {
    run(leat, "put clicks", &numbers(range).join("\n")).unwrap();
}

/// All records with their shards, sequence numbers and times, by their data.
pub(crate) fn records(leat: &Leat) -> Vec<Value> {
    let lines = run(leat, "tail clicks --no-follow --json", "").unwrap();
    let mut records: Vec<Value> =
        lines.lines().map(|it| serde_json::from_str(it).unwrap()).collect();
    records.sort_by_key(|record| record["data"].to_string());
    records
}

pub(crate) fn check_waits(leat: &Leat, manifest: &str, reason: &str) {
    let mut applying = command(&leat.endpoint(), "apply -f -").spawn().unwrap();
    applying.stdin.take().unwrap().write_all(manifest.as_bytes()).unwrap();
    let warnings = String::from_utf8(applying.wait_with_output().unwrap().stderr).unwrap();
    assert!(warnings.contains("stays CREATING") && warnings.contains(reason), "{warnings}");
}

#[tokio::test]
async fn records_and_checkpoints_come_back_twice_and_the_earlier_objects_stay() {
    let site = Site::new();
    let first = site.start("first", "first");
    apply(&first, &(stream(5, "shardCount: 1") + &delivery("before", 0)));
    put(&first, 0..100);
    wait_for_lines(&site.path("files/before"), 100);
    apply(&first, &delivery("before", 900));
    split(&rust_sdk(&first.endpoint()), "clicks").await;
    put(&first, 100..200);
    let oldest = &wait("a folder", WAIT_MAX, || Ok(site.folders().pop())).unwrap();
    site.wait_for_roots(oldest, 200, "/intent\":100");
    apply(&first, &stream(600, "shardCount: 2"));
    put(&first, 200..210);
    let mut want = records(&first);
    let lost = want.split_off(200).pop().unwrap();
    let error = run(&first, "apply -f -", &stream(5, "restoreFrom: clicks")).unwrap_err();
    assert!(error.contains("spec.restoreFrom: is only for a new stream"), "{error}");
    first.kill();
    let objects = read_files(oldest);

    let restore = stream(5, "shardCount: 2, restoreFrom: clicks");
    check_waits(
        &site.start("stranger", "stranger"),
        &restore,
        "encrypted under another master key",
    );
    let second = site.start("second", "first");
    apply(&second, &restore);
    assert_eq!(records(&second), want);
    let client = rust_sdk(&second.endpoint());
    let iterator = client
        .get_shard_iterator()
        .stream_name("clicks")
        .shard_id(lost["shard"].as_str().unwrap())
        .shard_iterator_type(ShardIteratorType::AfterSequenceNumber)
        .starting_sequence_number(lost["sequenceNumber"].as_str().unwrap());
    let iterator = iterator.send().await.unwrap().shard_iterator;
    let end = client.get_records().set_shard_iterator(iterator).send().await.unwrap();
    assert_eq!((end.records.len(), end.child_shards().len()), (0, 2));
    put(&second, 300..400);
    apply(&second, &delivery("after", 0));
    assert_eq!(
        wait_for_lines(&site.path("files/after"), 200),
        [numbers(100..200), numbers(300..400)].concat()
    );
    let want = records(&second);
    assert!(lost["sequenceNumber"].as_str() < want[200]["sequenceNumber"].as_str());
    let newer = site.folders().into_iter().find(|folder| folder != oldest).unwrap();
    site.wait_for_roots(&newer, 300, "\"origins\"");
    second.stop().unwrap();
    assert_eq!(records(&site.start("second", "first")), want);

    let third = site.start("third", "first");
    let name = newer.file_name().unwrap().to_str().unwrap();
    check_waits(&third, &restore, &format!("name a folder, the newest first: {name}"));
    apply(&third, &stream(5, &format!("restoreFrom: {name}")));
    assert_eq!(records(&third), want);
    run(&third, "delete stream clicks --yes", "").unwrap();
    let has_files = || site.folders().iter().filter(|it| !files_in(it).is_empty()).count();
    wait("the deletion", WAIT_MAX, || Ok((has_files() == 2).then_some(()))).unwrap();
    let mut left = read_files(oldest);
    left.retain(|key, _| key.extension().is_none_or(|it| it != "pin"));
    assert!(left == objects);
}

pub(crate) fn call_table(leat: &Leat, operation: &str, mut input: Value) -> Value {
    input["TableName"] = "orders".into();
    let response = leat.raw(&format!(
        "POST / HTTP/1.1\r\nHost: leat\r\nConnection: close\r\nX-Amz-Target: DynamoDB_20120810.{operation}\r\n\
         Authorization: AWS4-HMAC-SHA256 Credential=any/20270101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0\r\n\
         X-Amz-Date: 20270101T000000Z\r\nContent-Type: application/x-amz-json-1.0\r\nContent-Length: {}\r\n\r\n{input}",
        input.to_string().len()
    ));
    serde_json::from_str(response.unwrap().split_once("\r\n\r\n").unwrap().1).unwrap()
}

#[test]
fn a_lease_table_comes_back_only_with_its_keys_and_its_encryption() {
    const ENCRYPTED: &str = "encryption: {keyId: alias/aws/kinesis}";
    let table = |key: &str, more: &str| {
        resource(
            "LeaseTable",
            "orders",
            &format!("{{partitionKey: {{name: {key}, type: String}}, {more}}}"),
        )
    };
    let put = |leat: &Leat, id: &str| {
        assert_eq!(call_table(leat, "PutItem", json!({"Item": {"id": {"S": id}}})), json!({}));
    };
    let scan = |leat: &Leat| {
        let items = || Ok(call_table(leat, "Scan", json!({}))["Items"].as_array().cloned());
        wait("the items", WAIT_MAX, items).unwrap()
    };
    let site = Site::with_default_bucket();
    let first = site.start("first", "first");
    // A stream of the same name does not get in the way.
    apply(&first, &(table("id", ENCRYPTED) + &resource("Stream", "orders", "{}")));
    put(&first, "a secret");
    put(&first, "another secret");
    // Only a write leads to another copy.
    let before = SystemClock.now().0;
    put(&first, "a secret");
    let want = scan(&first);
    site.wait_for_keys(|keys| roots::has_table(keys, "orders", before));
    let restore = table("id", &format!("{ENCRYPTED}, restoreFrom: orders"));
    let error = run(&first, "apply -f -", &restore).unwrap_err();
    assert!(error.contains("spec.restoreFrom: is only for a new table"), "{error}");
    first.kill();
    let objects = read_files(&site.path("files"));
    assert!(
        objects.iter().all(|(_, content)| !String::from_utf8_lossy(content).contains("secret"))
    );

    let stranger = site.start("stranger", "stranger");
    check_waits(&stranger, &restore, "encrypted under another master key");
    assert_eq!(
        call_table(&stranger, "DescribeTable", json!({}))["Table"]["TableStatus"],
        "CREATING"
    );
    let other_key = table("key", &format!("{ENCRYPTED}, restoreFrom: orders"));
    check_waits(
        &site.start("other", "first"),
        &other_key,
        r#"has partitionKey {name: "id", type: String} and no sortKey"#,
    );
    let second = site.start("second", "first");
    check_waits(&second, &table("id", "restoreFrom: orders"), "is encrypted; set encryption");
    apply(&second, &restore);
    assert_eq!(scan(&second), want);
    put(&second, "new");
    second.kill();
    let second = site.start("second", "first");
    assert_eq!(scan(&second).len(), 3);
    site.wait_for_keys(|keys| objects.len() < keys.len());
    call_table(&second, "DeleteTable", json!({}));
    site.wait_for_keys(|keys| keys.len() == objects.len());
    assert!(read_files(&site.path("files")) == objects);
}
