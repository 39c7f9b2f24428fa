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
