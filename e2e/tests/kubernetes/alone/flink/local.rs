//! Apache Flink in one process, without the cluster.

use std::process::Command;

use aws_sdk_kinesis::Client;
use e2e::cluster::leat::AccessKey;
use e2e::cluster::{flink, leat};
use e2e::destinations::python_bin;
use e2e::{Leat, Start};

use crate::config;
use crate::deliveries::{flights, succeeds};
use crate::load::read_all;

#[tokio::test(flavor = "multi_thread")]
async fn statements_of_flink_sql_run_as_one_job() {
    let directory = tempfile::tempdir().unwrap();
    let server = Leat::start(&Start::on(&directory.path().join("leat"))).unwrap();
    let key = AccessKey { id: "any".to_owned(), secret: "any".to_owned() };
    let client = Client::from_conf(config(&key, &server.endpoint()).build());
    client.create_stream().stream_name("numbers").shard_count(1).send().await.unwrap();
    let path = directory.path().display();
    let file = |name: &str| {
        format!(
            "WITH ('connector' = 'filesystem', 'path' = 'file://{path}/{name}', 'format' = 'csv')"
        )
    };
    let sql = format!(
        "-- A comment with a ;\nSET 'parallelism.default' = '1'; SET 'table.dml-sync' = 'true';
        CREATE TABLE numbers (n INT, `text;` AS 'it''s; ' || CAST(n AS STRING)) WITH ('connector' = 'datagen',
          'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '2');
        CREATE TABLE texts (a STRING) {};
        CREATE TABLE doubles (b INT) {}; /* ; */
        CREATE TABLE sent (n INT) WITH ('connector' = 'kinesis', 'stream' = 'numbers', 'format' = 'json');
        INSERT INTO sent SELECT n FROM default_catalog.default_database.numbers;
        INSERT INTO texts SELECT `text;` FROM numbers;
        insert into doubles SELECT n * 2 FROM numbers",
        file("texts"),
        file("doubles")
    );
    let program = directory.path().join("program.sql");
    std::fs::write(&program, sql).unwrap();
    let mut command = flink::sql_program();
    command.envs([("AWS_ENDPOINT_URL_KINESIS", &*server.endpoint()), ("AWS_REGION", "us-east-1")]);
    command.envs([("AWS_ACCESS_KEY_ID", &key.id), ("AWS_SECRET_ACCESS_KEY", &key.secret)]);
    let output = command.arg(&program).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let wanted = [("texts", "\"it's; 1\"\n\"it's; 2\"\n"), ("doubles", "2\n4\n")];
    for (name, wanted) in wanted {
        let files = std::fs::read_dir(directory.path().join(name)).unwrap();
        let texts = files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap());
        assert_eq!(texts.collect::<String>(), wanted);
    }
    assert_eq!(read_all(&client, "numbers").await, [r#"{"n":1}"#, r#"{"n":2}"#]);
}

#[test]
fn queries_over_flights_have_the_results_of_flink() {
    let mut command = e2e::python("analytics/flink_differential.py");
    command.arg(leat::programs().unwrap().join("leat")).arg(flights());
    succeeds(command.arg(if e2e::is_long_run() { "1" } else { "7" }).spawn().unwrap());
}

#[test]
fn nexmark_has_the_results_of_flink_and_of_a_batch() {
    let mut command = e2e::python("analytics/nexmark_differential.py");
    succeeds(command.arg(leat::programs().unwrap().join("leat")).spawn().unwrap());
}

/// The tests of the crate `analytics` compare Leat with these answers.
#[test]
fn functions_and_formats_of_flink_give_the_recorded_answers() {
    let mut command = Command::new(python_bin("python"));
    command.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
    succeeds(command.args(["-m", "e2e.flink.answers.record"]).spawn().unwrap());
}
