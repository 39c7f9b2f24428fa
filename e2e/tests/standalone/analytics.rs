//! SQL applications give the same results whether they are killed or not.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::PutRecordsRequestEntry;
use e2e::{Leat, Start, program, python};
use rand::RngExt;

use crate::clients::{flights, rust_sdk, succeeds};
use crate::process::read_all;

const RESULTS: [&str; 3] = ["counts", "pairs", "scores"];
/// An aggregation, a join and a forest.
const CODE: &str = r#"
      CREATE STREAM "counts" ("time" TIMESTAMP, "page" VARCHAR(9), "n" BIGINT);
      CREATE PUMP "P1" AS INSERT INTO "counts" SELECT STREAM ROWTIME, s."page", COUNT(*) FROM "IN_001" AS s
        GROUP BY s."page", STEP(s.ROWTIME BY INTERVAL '2' SECOND);
      CREATE STREAM "pairs" ("time" TIMESTAMP, "one" BIGINT, "other" BIGINT);
      CREATE PUMP "P2" AS INSERT INTO "pairs" SELECT STREAM ROWTIME, a."id", b."id"
        FROM "IN_001" OVER (RANGE INTERVAL '2' SECOND PRECEDING) AS a
        LEFT JOIN "IN_001" OVER (RANGE INTERVAL '1' SECOND PRECEDING) AS b ON a."id" = b."id" - 20;
      CREATE STREAM "scores" ("id" BIGINT, "score" DOUBLE);
      CREATE PUMP "P3" AS INSERT INTO "scores" SELECT STREAM "id", ANOMALY_SCORE
        FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM "id", "x" FROM "IN_001"), 10, 32));
"#;

/// Writes a manifest with the input stream and these applications, and returns its path.
fn manifest(directory: &Path, applications: &[&str]) -> String {
    let mut yaml = String::new();
    let mut stream = |name: &str| {
        write!(
            yaml,
            "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: {name}}}\nspec: {{shardCount: 2}}\n---\n"
        )
        .unwrap();
    };
    stream("clicks");
    for name in applications {
        RESULTS.iter().for_each(|result| stream(&format!("{name}-{result}")));
    }
    for name in applications {
        let output =
            |result: &&str| format!("{{name: {result}, stream: {{name: {name}-{result}}}}}");
        let outputs = RESULTS.iter().map(output).collect::<Vec<String>>().join(", ");
        write!(
            yaml,
            "apiVersion: leat.dev/v1alpha1\nkind: AnalyticsApp\nmetadata: {{name: {name}}}\nspec:\n  runtime: SQL\n  \
             checkpointing: {{intervalSeconds: 1, minPauseSeconds: 0}}\n  sql:\n    \
             code: |{CODE}    outputs: [{outputs}]\n    inputs:\n      - {{namePrefix: IN, stream: {{name: clicks}}, \
             startingPosition: TRIM_HORIZON, schema: {{format: {{json: {{}}}}, columns: [{{name: id, sqlType: BIGINT}}, \
             {{name: page, sqlType: VARCHAR(9)}}, {{name: x, sqlType: DOUBLE}}]}}}}\n---\n"
        )
        .unwrap();
    }
    let path = directory.join(format!("{}.yaml", applications.len()));
    std::fs::write(&path, yaml).unwrap();
    path.to_str().unwrap().to_owned()
}

/// Earlier versions had no catalog of applications, and named the files with their progress after them.
fn turn_into_earlier_version(data: &Path, application: &str) {
    std::fs::remove_dir_all(data.join("applications")).unwrap();
    let files = std::fs::read_dir(data.join("analytics")).unwrap();
    let mut files: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    // A kill during a save leaves a temporary file.
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    assert_eq!(files.len(), 1, "{files:?}");
    std::fs::rename(&files[0], data.join("analytics").join(format!("{application}.json"))).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_application_has_the_results_of_one_that_never_stopped() {
    let directory = tempfile::tempdir().unwrap();
    let start = |manifest: &str| {
        Leat::start(&Start::on(&directory.path().join("data")).with(&["-f", manifest])).unwrap()
    };
    let killed = manifest(directory.path(), &["killed"]);
    let both = manifest(directory.path(), &["killed", "whole"]);
    let mut random = e2e::seeded_rng(3);
    let (kills, mut count, mut restored) = (e2e::repetitions(8, 50), 0, 0);
    for kill in 0..kills {
        if kill == kills / 2 {
            turn_into_earlier_version(&directory.path().join("data"), "killed");
        }
        let leat = start(&killed);
        let client = rust_sdk(&leat.endpoint());
        let end = Instant::now() + Duration::from_millis(random.random_range(100..1_500));
        // On a busy machine, the records take longer.
        let count_min = count + 30;
        let needs_checkpoint = || kill % 4 == 1 && metric(&leat, "checkpoints_total") == 0;
        while Instant::now() < end || count < count_min || needs_checkpoint() {
            let records = (0..10).map(|_| {
                count += 1;
                let (page, x) = (count % 4, random.random::<f64>());
                let data = format!(r#"{{"id": {count}, "page": "p{page}", "x": {x}}}"#);
                let record = PutRecordsRequestEntry::builder().data(Blob::new(data));
                record.partition_key(count.to_string()).build().unwrap()
            });
            let put =
                client.put_records().stream_name("clicks").set_records(Some(records.collect()));
            put.send().await.unwrap();
        }
        restored += u32::from(leat.log().contains("continues from its checkpoint"));
        leat.kill();
    }
    assert!(kills / 4 <= restored, "{restored} starts from a checkpoint");
    let leat = start(&both);
    let client = rust_sdk(&leat.endpoint());
    let deadline = Instant::now() + Duration::from_secs(e2e::repetitions(120, 600).into());
    for result in RESULTS {
        loop {
            let [killed, whole] = [format!("killed-{result}"), format!("whole-{result}")];
            let killed: BTreeSet<String> = read_all(&client, &killed).await.into_iter().collect();
            let whole = read_all(&client, &whole).await;
            let distinct: BTreeSet<String> = whole.iter().cloned().collect();
            // Each record has a pair and a score, and the counts are complete when their sum is.
            let number = |row: &String| -> Option<usize> {
                row.rsplit_once(':')?.1.trim_end_matches('}').parse().ok()
            };
            let found = match result {
                "counts" => whole.iter().filter_map(number).sum(),
                _ => whole.len(),
            };
            if found == count && killed == distinct {
                break;
            }
            assert!(
                Instant::now() < deadline,
                "{result}: {found} of {count}; only after kills: {:?}; only without: {:?}",
                killed.difference(&distinct).take(5).collect::<Vec<_>>(),
                distinct.difference(&killed).take(5).collect::<Vec<_>>()
            );
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }
    assert!(200 < count, "only {count} records were written");
}

/// A metric of the only application.
pub(crate) fn metric(leat: &Leat, name: &str) -> u64 {
    let metrics = leat.get("/metrics").unwrap();
    let line = metrics.lines().find(|line| line.starts_with(&format!("leat_sql_{name}{{")));
    line.map_or(0, |line| line.rsplit_once(' ').unwrap().1.parse().unwrap())
}

pub(crate) async fn wait_for_metric(leat: &Leat, name: &str, count: u64) {
    let deadline = Instant::now() + Duration::from_secs(120);
    while metric(leat, name) < count {
        assert!(Instant::now() < deadline, "{name}: {}", leat.log());
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn damage_state_files(data: &Path) {
    let entries =
        |path: PathBuf| std::fs::read_dir(path).into_iter().flatten().flatten().map(|it| it.path());
    let checkpoints =
        entries(data.join("analytics")).flat_map(|it| entries(it.join("checkpoints")));
    let files = checkpoints.flat_map(entries).filter(|it| it.extension() == Some("state".as_ref()));
    // A kill can leave two checkpoints with hard links to the same file. A second flip would repair it.
    let by_inode: BTreeMap<_, _> = files.map(|it| (it.metadata().unwrap().ino(), it)).collect();
    for file in by_inode.values() {
        let mut bytes = std::fs::read(file).unwrap();
        bytes.iter_mut().step_by(3_000).for_each(|byte| *byte ^= 1);
        std::fs::write(file, bytes).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn state_that_exceeds_the_memory_survives_a_kill_and_damaged_files() {
    const KEYS: u64 = 10_000;
    let directory = tempfile::tempdir().unwrap();
    let (manifest, data) = (directory.path().join("keys.yaml"), directory.path().join("data"));
    let stream = |name| {
        format!(
            "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: {name}}}\nspec: {{shardCount: 1}}\n---\n"
        )
    };
    let application = r#"
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: totals}
spec:
  runtime: SQL
  checkpointing: {intervalSeconds: 1, minPauseSeconds: 0}
  sql:
    code: |
      CREATE STREAM "OUT" ("k" BIGINT, "n" BIGINT);
      CREATE PUMP "P" AS INSERT INTO "OUT" SELECT STREAM "k", COUNT(*) OVER (PARTITION BY "k" ROWS 9 PRECEDING) FROM "IN_001";
    inputs: [{namePrefix: IN, stream: {name: keys}, schema: {format: {csv: {}}, columns: [{name: k, sqlType: BIGINT}]}}]
    outputs: [{name: OUT, stream: {name: totals}, format: CSV}]
"#;
    std::fs::write(&manifest, stream("keys") + &stream("totals") + application).unwrap();
    let start =
        Start::on(&data).with(&["-f", manifest.to_str().unwrap(), "--memory-analytics", "1"]);
    for round in 1..=3 {
        if round == 3 {
            damage_state_files(&data);
        }
        let leat = Leat::start(&start).unwrap();
        let client = rust_sdk(&leat.endpoint());
        let keys = Blob::new((0..KEYS).map(|key| format!("{key}\n")).collect::<String>());
        client.put_record().stream_name("keys").partition_key("a").data(keys).send().await.unwrap();
        wait_for_metric(&leat, "rows_total", KEYS).await;
        wait_for_metric(&leat, "checkpoints_total", metric(&leat, "checkpoints_total") + 2).await;
        assert!(metric(&leat, "state_memory_bytes") < 1 << 19);
        let want: Vec<String> = (1..=round)
            .flat_map(|count| (0..KEYS).map(move |key| format!("{key},{count}\n")))
            .collect();
        assert!(read_all(&client, "totals").await == want, "round {round}");
        let log = leat.log();
        assert_eq!(log.contains("the state is damaged"), round == 3, "{log}");
        assert!(round != 2 || log.contains("continues from its checkpoint"), "{log}");
        leat.kill();
    }
}

#[tokio::test]
async fn records_in_avro_become_rows() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("avro.yaml");
    let stream = |name| {
        format!(
            "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: {name}}}\nspec: {{shardCount: 1}}\n---\n"
        )
    };
    let application = r#"
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: avro}
spec:
  runtime: SQL
  sql:
    code: |
      CREATE STREAM "OUT" ("item" VARCHAR(9), "price" DECIMAL(9,2), "key" VARCHAR(9));
      CREATE PUMP "P" AS INSERT INTO "OUT" SELECT STREAM "item", "price", PARTITION_KEY FROM "IN_001";
    inputs:
      - namePrefix: IN
        stream: {name: orders}
        schema:
          format:
            avro:
              schema: |
                {"type": "record", "name": "Order", "fields": [{"name": "name", "type": "string"},
                 {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}}]}
          columns: [{name: item, sqlType: VARCHAR(9), mapping: $.name}, {name: price, sqlType: 'DECIMAL(9,2)'}]
    outputs: [{name: OUT, stream: {name: rows}}]
"#;
    std::fs::write(&manifest, stream("orders") + &stream("rows") + application).unwrap();
    let leat = Leat::start(
        &Start::on(&directory.path().join("data")).with(&["-f", manifest.to_str().unwrap()]),
    )
    .unwrap();
    let client = rust_sdk(&leat.endpoint());
    for data in [&b"{}"[..], b"\x06tea\x04\x01\xC2"] {
        client
            .put_record()
            .stream_name("orders")
            .partition_key("ada")
            .data(Blob::new(data))
            .send()
            .await
            .unwrap();
    }
    wait_for_metric(&leat, "rows_total", 1).await;
    assert_eq!(read_all(&client, "rows").await, [r#"{"item":"tea","price":4.50,"key":"ada"}"#]);
    assert_eq!(metric(&leat, "refused_total"), 1);
}

/// The status in the AWS API.
fn application_status(endpoint: &str, name: &str) -> String {
    let mut aws = Command::new("e2e/.venv/bin/aws");
    aws.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(".."));
    aws.args(["kinesisanalyticsv2", "describe-application", "--application-name", name]);
    aws.args(["--query", "ApplicationDetail.ApplicationStatus", "--output", "text"]);
    aws.args(["--endpoint-url", endpoint, "--region", "us-east-1"]);
    aws.envs([("AWS_ACCESS_KEY_ID", "any"), ("AWS_SECRET_ACCESS_KEY", "any")]);
    aws.env("AWS_EC2_METADATA_DISABLED", "true");
    let output = aws.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

#[tokio::test]
async fn rows_meet_those_of_a_reference_table() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("prices.yaml");
    let yaml = r#"
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: orders}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: priced}
spec: {shardCount: 1}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data:
  prices.csv: |
    tea,2.50
    cake,3.00
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: prices}
spec:
  runtime: SQL
  sql:
    code: |
      CREATE STREAM "PRICED" ("item" VARCHAR(9), "price" DECIMAL(9,2));
      CREATE PUMP "P" AS INSERT INTO "PRICED" SELECT STREAM o."item", p."price"
        FROM "ORDERS_001" AS o LEFT JOIN "PRICES" AS p ON o."item" = p."item";
    inputs:
      - namePrefix: ORDERS
        stream: {name: orders}
        schema: {format: {json: {}}, columns: [{name: item, sqlType: VARCHAR(9)}]}
    outputs: [{name: PRICED, stream: {name: priced}}]
    referenceDataSources:
      - tableName: PRICES
        configMap: {name: shop, key: prices.csv}
        schema:
          format: {csv: {}}
          columns: [{name: item, sqlType: VARCHAR(9)}, {name: price, sqlType: 'DECIMAL(9,2)'}]
"#;
    std::fs::write(&manifest, yaml).unwrap();
    let start = Start::on(&directory.path().join("data"));
    let leat = Leat::start(&start.with(&["-f", manifest.to_str().unwrap()])).unwrap();
    let client = rust_sdk(&leat.endpoint());
    let data = Blob::new(r#"{"item": "cake"} {"item": "rope"}"#);
    let put = client.put_record().stream_name("orders").partition_key("a").data(data);
    put.send().await.unwrap();
    let deadline = Instant::now() + Duration::from_secs(20);
    let want = [r#"{"item":"cake","price":3.00}"#, r#"{"item":"rope","price":null}"#];
    while read_all(&client, "priced").await != want {
        assert!(Instant::now() < deadline, "{:?}", read_all(&client, "priced").await);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert_eq!(application_status(&leat.endpoint(), "prices"), "RUNNING");
    leat.stop().unwrap();

    // Without the manifest, the table is missing.
    let leat = Leat::start(&Start::on(&directory.path().join("data"))).unwrap();
    let deadline = Instant::now() + Duration::from_secs(20);
    while !leat.log().contains("waits: the reference table PRICES: the manifest files have no") {
        assert!(Instant::now() < deadline, "{}", leat.log());
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(application_status(&leat.endpoint(), "prices"), "STARTING");
}

#[tokio::test]
async fn an_application_that_has_a_key_larger_than_its_memory_is_told_to_move_to_flink() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = manifest(directory.path(), &["large"]);
    let start = Start::on(&directory.path().join("data"));
    let leat = Leat::start(&start.with(&["-f", &manifest, "--memory-analytics", "0"])).unwrap();
    let data = Blob::new(r#"{"id": 1, "page": "/", "x": 1}"#);
    let put = rust_sdk(&leat.endpoint()).put_record().stream_name("clicks").partition_key("a");
    put.data(data).send().await.unwrap();
    let deadline = Instant::now() + Duration::from_secs(20);
    while !leat.log().contains("switch to Apache Flink") {
        assert!(Instant::now() < deadline, "{}", leat.log());
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[test]
fn queries_over_flights_have_the_results_of_duckdb() {
    succeeds(python("analytics/sql_differential.py").arg(program()).arg(flights()));
}

#[tokio::test]
async fn a_query_over_a_live_stream_prints_rows() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    let client = rust_sdk(&leat.endpoint());
    client.create_stream().stream_name("clicks").shard_count(2).send().await.unwrap();
    for page in ["/", "/prices", "/"] {
        let data = Blob::new(format!(r#"{{"page": "{page}", "user": {{"id": 7}}}}"#));
        let put = client.put_record().stream_name("clicks").partition_key(page).data(data);
        put.send().await.unwrap();
    }
    let endpoint = leat.endpoint();
    let mut query = Command::new(program());
    query.args(["sql", "query", "--from-oldest", "--endpoint", &endpoint]);
    query.arg("SELECT page, id + 1 AS next FROM clicks WHERE page <> '/prices'");
    let mut running = query.stdout(Stdio::piped()).spawn().unwrap();
    let lines = BufReader::new(running.stdout.take().unwrap()).lines();
    let lines: Vec<String> = lines.take(2).map(Result::unwrap).collect();
    running.kill().unwrap();
    running.wait().unwrap();
    assert_eq!(lines, [r#"{"PAGE":"/","NEXT":8}"#; 2]);

    let mut query = Command::new(program());
    query.args(["sql", "query", "--from-oldest", "--format", "csv", "--endpoint", &endpoint]);
    query.arg("SELECT page, COUNT(*) AS n FROM clicks GROUP BY page ORDER BY n");
    let mut running = query.stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(running.stdout.take().unwrap()).lines().map(Result::unwrap);
    let mut table = || Vec::from_iter(lines.by_ref().take_while(|line| !line.is_empty())).join(" ");
    let first = std::iter::repeat_with(&mut table).find(|it| it.is_empty() || it.ends_with("/,2"));
    let put = client.put_record().stream_name("clicks").partition_key("k");
    put.data(Blob::new(r#"{"page": "/"}"#)).send().await.unwrap();
    let tables = [first.unwrap(), table()];
    running.kill().unwrap();
    running.wait().unwrap();
    assert_eq!(tables, ["PAGE,N /prices,1 /,2", "PAGE,N /prices,1 /,3"]);

    client.create_stream().stream_name("my-clicks").shard_count(1).send().await.unwrap();
    let put = client.put_record().stream_name("my-clicks").partition_key("k");
    put.data(Blob::new(r#"{"a": 1}"#)).send().await.unwrap();
    let mut query = Command::new(program());
    query.args(["sql", "query", "--endpoint", &endpoint, "SELECT * FROM my-clicks"]);
    let error = String::from_utf8(query.output().unwrap().stderr).unwrap();
    assert!(error.contains(r#"in quotes: "my-clicks""#), "{error}");
}

#[tokio::test]
async fn a_query_over_several_pages_of_old_records_keeps_their_times() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    let (client, endpoint) = (rust_sdk(&leat.endpoint()), leat.endpoint());
    client.create_stream().stream_name("numbers").shard_count(1).send().await.unwrap();
    // GetRecords returns 10,000 records, so the last one is on the second page.
    let lines: String = (0..=10_000).map(|n| format!("{{\"n\": {n}}}\n")).collect();
    let file = directory.path().join("numbers.json");
    std::fs::write(&file, lines).unwrap();
    let mut put = Command::new(program());
    assert!(
        put.args(["put", "numbers", "--endpoint", &endpoint]).arg(file).status().unwrap().success()
    );
    let ended = model::Clock::now(&model::SystemClock).0;
    tokio::time::sleep(Duration::from_secs(1)).await;
    let mut query = Command::new(program());
    query.args(["sql", "query", "--from-oldest", "--endpoint", &endpoint]);
    query.arg(format!("SELECT UNIX_TIMESTAMP(numbers.ROWTIME) <= {ended} AS is_old FROM numbers"));
    let mut running = query.stdout(Stdio::piped()).spawn().unwrap();
    let last = BufReader::new(running.stdout.take().unwrap()).lines().nth(10_000);
    running.kill().unwrap();
    running.wait().unwrap();
    assert_eq!(last.unwrap().unwrap(), r#"{"IS_OLD":true}"#);
}

#[tokio::test]
async fn a_new_application_begins_with_new_records_and_repeats_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let streams = "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {name: a}\nspec: {shardCount: 2}\n---\n\
         apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {name: b}\nspec: {shardCount: 1}\n---\n";
    let application = r#"
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: copy}
spec:
  runtime: SQL
  sql:
    code: CREATE STREAM "OUT" ("id" INT); CREATE PUMP "P" AS INSERT INTO "OUT" SELECT STREAM "id" FROM "IN_001"
    inputs: [{namePrefix: IN, stream: {name: a}, schema: {format: {json: {}}, columns: [{name: id, sqlType: INT}]}}]
    outputs: [{name: OUT, stream: {name: b}}]
"#;
    let (before, after) = (directory.path().join("1.yaml"), directory.path().join("2.yaml"));
    std::fs::write(&before, streams).unwrap();
    std::fs::write(&after, format!("{streams}{application}")).unwrap();
    let start = |manifest: &Path| {
        let start = Start::on(&directory.path().join("data"));
        Leat::start(&start.with(&["-f", manifest.to_str().unwrap()])).unwrap()
    };
    let put = async |leat: &Leat, ids: std::ops::Range<u32>| {
        for id in ids {
            let data = Blob::new(format!(r#"{{"id": {id}}}"#));
            let client = rust_sdk(&leat.endpoint());
            let put = client.put_record().stream_name("a").partition_key(id.to_string());
            put.data(data).send().await.unwrap();
        }
    };
    let results = async |leat: &Leat, count: usize| {
        let deadline = Instant::now() + Duration::from_secs(20);
        loop {
            let results = read_all(&rust_sdk(&leat.endpoint()), "b").await;
            if count <= results.len() || deadline < Instant::now() {
                return results;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let leat = start(&before);
    put(&leat, 0..30).await;
    leat.stop().unwrap();
    // The first start of the application ends before it has a result.
    start(&after).kill();
    for round in 1..4 {
        let leat = start(&after);
        put(&leat, round * 30..(round + 1) * 30).await;
        let mut found = results(&leat, round as usize * 30).await;
        let mut want: Vec<String> =
            (30..(round + 1) * 30).map(|id| format!(r#"{{"id":{id}}}"#)).collect();
        want.sort();
        found.sort();
        assert_eq!(found, want, "round {round}");
        leat.stop().unwrap();
    }
}
