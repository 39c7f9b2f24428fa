//! Restores from a directory as the bucket, with nothing else of the earlier Leat but its key file.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use aws_sdk_kinesis::types::ShardIteratorType;
use e2e::cluster::wait;
use e2e::{Leat, Start};
use serde_json::Value;

use crate::clients::rust_sdk;
use crate::commands::{command, resource, run};
use crate::directory::{files_in, wait_for_lines};
use crate::lost_files::{read_files, split};

const WAIT_MAX: Duration = Duration::from_secs(60);

struct Site(tempfile::TempDir);

impl Site {
    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// A Leat with an empty data directory. Only the first one creates the key file.
    fn start(&self, name: &str, keys_of: &str) -> Leat {
        std::fs::create_dir_all(self.path("files")).unwrap();
        let mut start = Start::on(&self.path(name))
            .with(&["--files-dir", self.path("files").to_str().unwrap()]);
        if name != keys_of {
            let keys = self.path(keys_of).join("encryption.keys");
            start = start.with(&["--encryption-key-file", keys.to_str().unwrap()]);
        }
        Leat::start(&start).unwrap()
    }

    fn folders(&self) -> Vec<PathBuf> {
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

fn stream(upload_seconds: u32, more: &str) -> String {
    let tier = format!("{{directory: {{path: tier}}, uploadIntervalSeconds: {upload_seconds}}}");
    let spec =
        format!("{{encryption: {{keyId: alias/aws/kinesis}}, tieredStorage: {tier}, {more}}}");
    resource("Stream", "clicks", &spec)
}

fn delivery(path: &str, seconds: u32) -> String {
    let spec = format!(
        "{{source: {{stream: {{name: clicks}}}}, processing: {{appendDelimiter: \"\\n\"}}, \
         buffering: {{intervalSeconds: {seconds}}}, destination: {{directory: {{path: {path}}}}}}}"
    );
    resource("DeliveryStream", "lake", &spec)
}

fn apply(leat: &Leat, manifests: &str) {
    run(leat, "apply -f -", manifests).unwrap();
}

fn numbers(range: std::ops::Range<u32>) -> Vec<String> {
    range.map(|number| format!("{number:03}")).collect()
}

fn put(leat: &Leat, range: std::ops::Range<u32>) {
    run(leat, "put clicks", &numbers(range).join("\n")).unwrap();
}

/// All records with their shards, sequence numbers and times, by their data.
fn records(leat: &Leat) -> Vec<Value> {
    let lines = run(leat, "tail clicks --no-follow --json", "").unwrap();
    let mut records: Vec<Value> =
        lines.lines().map(|it| serde_json::from_str(it).unwrap()).collect();
    records.sort_by_key(|record| record["data"].to_string());
    records
}

fn check_waits(leat: &Leat, manifest: &str, reason: &str) {
    let mut applying = command(&leat.endpoint(), "apply -f -").spawn().unwrap();
    applying.stdin.take().unwrap().write_all(manifest.as_bytes()).unwrap();
    let warnings = String::from_utf8(applying.wait_with_output().unwrap().stderr).unwrap();
    assert!(warnings.contains("stays CREATING") && warnings.contains(reason), "{warnings}");
}

#[tokio::test]
async fn records_and_checkpoints_come_back_twice_and_the_earlier_objects_stay() {
    let site = Site(tempfile::tempdir().unwrap());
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
    assert!(read_files(oldest) == objects);
}
