//! Consumer libraries: the KCL, and the connector of Apache Flink.

use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use e2e::{Leat, Start, python};

use super::connect;

/// Runs a script that reads a stream with a consumer library. Whenever the script prints `restart`,
/// the server is killed and started again. Consumer libraries take ResourceNotFoundException for the
/// end of a shard, so a starting server must never return it.
fn run_with_restarts(mut command: Command) {
    let directory = tempfile::tempdir().unwrap();
    let address = format!("127.0.0.1:{}", e2e::free_port().unwrap());
    let start = Start::on(directory.path()).with(&["--listen", &address]);
    let mut leat = Leat::start(&start).unwrap();
    let command = connect(&mut command, &leat, "http").stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut script = command.spawn().expect("run e2e/test.sh, which installs the clients");
    let mut restarted = script.stdin.take().unwrap();
    let mut restarts = 0;
    for line in BufReader::new(script.stdout.take().unwrap()).lines() {
        if line.unwrap() == "restart" {
            leat.kill();
            leat = Leat::start(&start).unwrap();
            restarts += 1;
            writeln!(restarted, "restarted").unwrap();
        }
    }
    assert!(script.wait().unwrap().success(), "{}", leat.log());
    assert_eq!(restarts, 3);
}

fn share_by_kcl(mode: &str) {
    let mut command = python("streams/kcl.py");
    command.arg(mode);
    run_with_restarts(command);
}

#[test]
fn three_kcl_workers_share_a_stream_by_polling() {
    share_by_kcl("polling");
}

#[test]
fn three_kcl_workers_share_a_stream_by_enhanced_fan_out() {
    share_by_kcl("fanout");
}

#[test]
fn flink_jobs_receive_every_record_while_the_server_restarts() {
    run_with_restarts(python("streams/flink.py"));
}
