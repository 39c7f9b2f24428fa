//! Apache Flink in one process, without the cluster.

use std::process::Command;
use std::time::Duration;

use e2e::cluster::{flink, leat, wait};
use e2e::destinations::python_bin;

use crate::deliveries::{flights, succeeds};

#[test]
fn statements_of_flink_sql_run_as_one_job() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().display();
    let file = |name: &str| {
        format!(
            "WITH ('connector' = 'filesystem', 'path' = 'file://{path}/{name}', 'format' = 'csv')"
        )
    };
    let sql = format!(
        "-- A comment with a ;\nSET 'parallelism.default' = '1';
        CREATE TABLE numbers (n INT, `text;` AS 'it''s; ' || CAST(n AS STRING)) WITH ('connector' = 'datagen',
          'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '2');
        CREATE TABLE texts (a STRING) {};
        CREATE TABLE doubles (b INT) {}; /* ; */
        INSERT INTO texts SELECT `text;` FROM numbers;
        insert into doubles SELECT n * 2 FROM numbers",
        file("texts"),
        file("doubles")
    );
    let program = directory.path().join("program.sql");
    std::fs::write(&program, sql).unwrap();
    let output = flink::sql_program().arg(&program).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let wanted = [("texts", "\"it's; 1\"\n\"it's; 2\"\n"), ("doubles", "2\n4\n")];
    for (name, wanted) in wanted {
        wait("the results", Duration::from_secs(60), || {
            let files = std::fs::read_dir(directory.path().join(name)).into_iter().flatten();
            let texts = files.map(|file| std::fs::read_to_string(file?.path()));
            let texts = texts.collect::<Result<Vec<String>, _>>().unwrap_or_default();
            Ok((texts.concat() == wanted).then_some(()))
        })
        .unwrap();
    }
}

#[test]
fn queries_over_flights_have_the_results_of_flink() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/flink_differential.py");
    let mut command = Command::new(python_bin("python"));
    command.arg(script).arg(leat::programs().unwrap().join("leat")).arg(flights());
    succeeds(command.arg(if e2e::is_long_run() { "1" } else { "7" }).spawn().unwrap());
}

#[test]
fn nexmark_has_the_results_of_flink_and_of_a_batch() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/nexmark_differential.py");
    let mut command = Command::new(python_bin("python"));
    succeeds(command.arg(script).arg(leat::programs().unwrap().join("leat")).spawn().unwrap());
}
