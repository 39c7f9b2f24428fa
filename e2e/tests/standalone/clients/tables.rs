//! Lease tables, and the operations of STS and CloudWatch. The modules need more programs than Python.

use std::process::Command;

use e2e::{Leat, Start, python};

use super::{connect, run, run_on, succeeds};

fn on(leat: &Leat, script: &str) -> Command {
    let mut command = python(script);
    connect(&mut command, leat, "http");
    command
}

#[test]
fn boto3_uses_a_table_that_survives_a_kill() {
    let directory = tempfile::tempdir().unwrap();
    for step in ["before", "after"] {
        let leat = Leat::start(&Start::on(directory.path())).unwrap();
        succeeds(on(&leat, "tables/boto3_tables.py").arg(step));
        leat.kill();
    }
}

#[test]
fn client_metrics_arrive_in_three_protocols_and_stay_text() {
    run(python("tables/client_metrics.py"));
}

fn with_program(script: &str, parts: &[&str]) -> Command {
    let mut command = python(script);
    command.env("LEAT_PROGRAM", e2e::program()).args(parts);
    command
}

#[test]
fn consumers_show_their_lag_and_move_to_a_time() {
    run(with_program("tables/lag.py", &["identify", "several_streams", "fan_out"]));
}

#[test]
fn records_that_expire_unread_are_reported() {
    let directory = tempfile::tempdir().unwrap();
    let (start, library) = (Start::on(directory.path()), e2e::faketime());
    let past = [
        ("LD_PRELOAD", library.to_str().unwrap()),
        ("FAKETIME", "-25h"),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ];
    for (start, parts) in
        [(start.clone().with_environment(&past), &["billing", "replay"][..]), (start, &["expired"])]
    {
        run_on(Leat::start(&start).unwrap(), "http", with_program("tables/lag.py", parts));
    }
}

mod references {
    use std::process::Stdio;
    use std::time::Duration;

    use super::*;

    const HISTORY_TABLE: &str = "{apiVersion: leat.dev/v1alpha1, kind: LeaseTable, metadata: {name: history}, \
        spec: {partitionKey: {name: id, type: String}}}";

    #[test]
    fn generated_requests_get_the_responses_of_dynamodb_local() {
        let mut command = python("tables/compare.py");
        command.args(
            [e2e::free_port().unwrap().into(), 0, e2e::repetitions(300, 5_000)]
                .map(|it| it.to_string()),
        );
        run(command);
    }

    #[test]
    fn lags_become_metrics_and_a_running_application_cannot_move() {
        run(with_program("tables/lag.py", &["running", "metrics"]));
    }

    #[test]
    fn conditional_writes_are_linearizable_while_the_server_is_killed() {
        let directory = tempfile::tempdir().unwrap();
        let (manifest, address) = (
            directory.path().join("table.yaml"),
            format!("127.0.0.1:{}", e2e::free_port().unwrap()),
        );
        std::fs::write(&manifest, HISTORY_TABLE).unwrap();
        let start = Start::on(&directory.path().join("data")).with(&[
            "--listen",
            &address,
            "-f",
            manifest.to_str().unwrap(),
        ]);
        let mut leat = Leat::start(&start).unwrap();
        let mut clients = on(&leat, "tables/history.py").stdin(Stdio::piped()).spawn().unwrap();
        for _ in 0..e2e::repetitions(15, 100) {
            std::thread::sleep(Duration::from_secs(2));
            leat.kill();
            leat = Leat::start(&start).unwrap();
        }
        assert!(clients.wait().unwrap().success(), "{}", leat.log());
    }
}

/// With their defaults, these clients may call AWS or the metadata service of a cloud. So they get no network.
mod offline {
    use e2e::roots;

    use super::super::certificate;
    use super::*;
    use crate::commands::resource;
    use crate::restore::{Site, apply};

    /// Runs the current test again, in a network namespace with only loopback. Only there does `test` run.
    fn without_network(test: impl FnOnce()) {
        const IS_INSIDE: &str = "LEAT_TEST_OFFLINE";
        if std::env::var_os(IS_INSIDE).is_some() {
            succeeds(Command::new("ip").args(["link", "set", "lo", "up"]));
            return test();
        }
        let mut again = Command::new("unshare");
        // The new process namespace ends the daemons of clients, too.
        again.args(["--net", "--pid", "--mount-proc", "--kill-child"]).env(IS_INSIDE, "1");
        succeeds(again.args(std::env::args_os()));
    }

    #[test]
    fn all_versions_of_kcl_and_kpl_run_with_their_defaults_and_clean_logs() {
        without_network(|| {
            let directory = tempfile::tempdir().unwrap();
            let (certificate, key) = certificate(directory.path());
            let start = Start::on(&directory.path().join("data")).with(&[
                "--tls-cert",
                &certificate,
                "--tls-key",
                &key,
            ]);
            let mut command = python("streams/kcl_defaults.py");
            command.env("AWS_CA_BUNDLE", certificate);
            run_on(Leat::start(&start).unwrap(), "https", command);
        });
    }

    #[test]
    fn all_versions_of_kcl_continue_at_the_time_of_a_seek() {
        without_network(|| run(with_program("streams/kcl_seek.py", &[])));
    }

    #[test]
    fn all_versions_of_kcl_continue_from_the_bucket_with_checkpoints_beyond_its_records() {
        const WORKERS: [&str; 3] = ["kcl-1", "kcl-2", "kcl"];
        let kcl = |leat: &Leat, args: &[&str]| {
            let mut script = with_program("streams/kcl_restore.py", args);
            let output = connect(&mut script, leat, "http").output().unwrap();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            String::from_utf8(output.stdout).unwrap()
        };
        let consume = |leat: &Leat, steps| kcl(leat, &[&["consume", steps], &WORKERS[..]].concat());
        without_network(|| {
            let site = Site::with_default_bucket();
            let first = site.start("first", "first");
            apply(&first, &resource("Stream", "orders", "{}"));
            kcl(&first, &["put", "0"]);
            site.wait_for_keys(|keys| roots::uploaded_records(keys) == 20);
            apply(
                &first,
                &resource("Stream", "orders", "{tieredStorage: {uploadIntervalSeconds: 3600}}"),
            );
            kcl(&first, &["put", "1"]);
            let consumed = consume(&first, "0,1").trim().parse().unwrap();
            site.wait_for_keys(|keys| {
                WORKERS.iter().all(|it| roots::has_table(keys, it, consumed))
            });
            first.kill();

            let second = site.start("second", "first");
            apply(&second, &resource("Stream", "orders", "{restoreFrom: orders}"));
            for name in WORKERS {
                let spec = format!(
                    "{{partitionKey: {{name: leaseKey, type: String}}, restoreFrom: {name}}}"
                );
                apply(&second, &resource("LeaseTable", name, &spec));
            }
            kcl(&second, &["put", "2"]);
            consume(&second, "2");
        });
    }

    #[test]
    fn opentofu_applies_changes_and_destroys_resources() {
        without_network(|| run(python("tables/opentofu.py")));
    }
}
