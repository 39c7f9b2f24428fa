//! Tests of `leat bench`.

use std::process::{Command, Output};

use e2e::{Leat, Start};

fn bench(program: &std::path::Path, args: &[&str]) -> Output {
    Command::new(program).arg("bench").args(args).output().unwrap()
}

#[test]
fn leat_bench_puts_records_and_reads_them_back() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    let endpoint = leat.endpoint();
    let args = ["--endpoint", &endpoint, "--create", "--records", "2000", "--check", "--json"];
    for (operation, options) in [("PutRecords", &[][..]), ("PutRecord", &["--put-record"])] {
        let output =
            bench(&e2e::program(), &[&args[..], &["--stream", operation], options].concat());
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let measured: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(measured["operation"], operation);
        assert_eq!(measured["records"], 2000);
        assert_eq!(measured["check"]["read"], 2000);
        assert_eq!(measured["check"]["missing"], 0);
    }
}

#[test]
fn repeated_requests_have_valid_signatures_and_write_the_wanted_number_of_records() {
    let directory = tempfile::tempdir().unwrap();
    let credentials = directory.path().join("credentials");
    std::fs::write(&credentials, "[any]\naws_access_key_id = any\naws_secret_access_key = any\n")
        .unwrap();
    let start = Start::on(&directory.path().join("data"));
    let leat =
        Leat::start(&start.with(&["--credentials-file", credentials.to_str().unwrap()])).unwrap();
    let run = |arguments: &str| {
        let mut command = Command::new(e2e::program());
        command.args(arguments.split(' ')).args(["--endpoint", &leat.endpoint()]);
        let output = command
            .envs([("AWS_ACCESS_KEY_ID", "any"), ("AWS_SECRET_ACCESS_KEY", "any")])
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    run("bench --create --keep --shards 1 --repeat --connections 1 --batch 3 --records 8");
    let records = run("tail leat-bench --no-follow --json");
    let key =
        |line| serde_json::from_str::<serde_json::Value>(line).unwrap()["partitionKey"].clone();
    assert_eq!(
        records.lines().map(key).collect::<Vec<_>>(),
        ["0", "1", "2", "0", "1", "2", "0", "1"]
    );
}

#[test]
fn leat_bench_passes_its_arguments_on() {
    let help = bench(&e2e::program(), &["--help"]);
    let help = String::from_utf8(help.stdout).unwrap();
    assert!(
        help.contains("Usage: leat bench [OPTIONS]") && help.contains("--connections"),
        "{help}"
    );
    let wrong = bench(&e2e::program(), &["--records", "many"]);
    assert_eq!(wrong.status.code(), Some(2));
}

#[test]
fn leat_and_leat_bench_work_without_each_other() {
    for (name, args) in [("leat", &["bench", "--help"][..]), ("leat-bench", &["--help"])] {
        let directory = tempfile::tempdir().unwrap();
        let (program, alone) = (e2e::program().with_file_name(name), directory.path().join(name));
        // Children of other tests would inherit a file that this process writes, which could then not be executed.
        assert!(Command::new("cp").arg(program).arg(&alone).status().unwrap().success());
        let help =
            String::from_utf8(Command::new(alone).args(args).output().unwrap().stdout).unwrap();
        assert!(help.contains("--connections"), "{name}: {help}");
    }
}
