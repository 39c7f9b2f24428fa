//! Tests of `leat bench`, which is a separate program that `leat` starts.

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
    let output = bench(&e2e::program(), &args);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let measured: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(measured["records"], 2000);
    assert_eq!(measured["check"]["read"], 2000);
    assert_eq!(measured["check"]["missing"], 0);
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
fn leat_bench_says_what_to_install_when_its_program_is_missing() {
    let directory = tempfile::tempdir().unwrap();
    let alone = directory.path().join("leat");
    // Children of other tests would inherit a file that this process writes, which could then not be executed.
    assert!(Command::new("cp").arg(e2e::program()).arg(&alone).status().unwrap().success());
    let output = bench(&alone, &["--create"]);
    assert!(!output.status.success());
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(
        error.contains("leat-bench") && error.contains("cargo install --path dataplane"),
        "{error}"
    );
}
