//! Tests of compatibility with a released version: newer versions must accept its command lines,
//! resources and data, with the same meaning. `released/VERSION` contains copies of them, and the
//! results that clients got then (`clients/platform/released.py`).

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::destinations::{ACCESS_KEY, SECRET_KEY, Server};
use e2e::{Leat, Start, faketime, program};

/// Nothing listens there. Delivery streams without records do not contact their destination.
const UNREACHABLE: &str = "http://127.0.0.1:1";

fn released(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("released").join(file)
}

/// Compares the results of clients with those of the released version.
fn compare(leat: &Leat, expected: &Path) {
    run_python(
        leat,
        "platform/released.py",
        &["compare", &leat.endpoint(), expected.to_str().unwrap()],
    );
}

fn run_python(leat: &Leat, script: &str, args: &[&str]) {
    let output = e2e::python(script).args(args).env("TZ", "UTC").output();
    let output = output.expect("run e2e/test.sh, which installs Python");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (out, err) = (text(&output.stdout), text(&output.stderr));
    assert!(output.status.success(), "{out}\n{err}\n{}", leat.log());
}

#[test]
fn command_lines_of_a_released_version_are_accepted() {
    // Arguments are parsed in order, so an unknown flag or an invalid value fails before the help
    // is printed.
    let is_accepted = |program: &Path, line: &str| {
        let output = Command::new(program).args(line.split(' ')).arg("--help").output().unwrap();
        output.status.success()
    };
    let lines = std::fs::read_to_string(released("9501694/command-lines")).unwrap();
    for line in lines.lines() {
        let (name, arguments) = line.split_once(' ').unwrap();
        let program = program().with_file_name(name);
        assert!(is_accepted(&program, arguments), "{line}");
        assert!(!is_accepted(&program, &format!("{arguments} --unknown")), "{line} --unknown");
    }
}

#[test]
fn resources_of_a_released_version_mean_the_same() {
    let directory = tempfile::tempdir().unwrap();
    let mut start = Start::on(&directory.path().join("data")).with_environment(&[
        ("AWS_ENDPOINT_URL_S3", UNREACHABLE),
        ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
        ("AWS_SECRET_ACCESS_KEY", SECRET_KEY),
    ]);
    // That version ran no other kinds. The tests on Kubernetes apply them.
    for name in ["stream.yaml", "deliverystream.yaml"] {
        let mut yaml = std::fs::read_to_string(released("9501694/examples").join(name)).unwrap();
        for server in [
            "http://minio.storage:9000",
            "https://opensearch.search:9200",
            "http://polaris.lake:8181",
        ] {
            yaml = yaml.replace(server, UNREACHABLE);
        }
        let file = directory.path().join(name);
        std::fs::write(&file, yaml).unwrap();
        start = start.with(&["-f", file.to_str().unwrap()]);
    }
    let leat = Leat::start(&start).unwrap();
    compare(&leat, &released("9501694/examples.json"));
}

/// Starts Leat on the data of a version, with its clock at `time`, because the records are kept for at most a year.
/// Also returns the S3 server of its deliveries, and the file with the replies of that version.
fn start_on_data(
    directory: &Path,
    version: &str,
    time: &str,
    flags: &[&str],
) -> (Leat, Server, PathBuf) {
    let (data, expected) = (directory.join("data"), directory.join("expected.json"));
    let unpacked = |name: &str| {
        zstd::Decoder::new(std::fs::File::open(released(version).join(name)).unwrap()).unwrap()
    };
    tar::Archive::new(unpacked("data.tar.zst")).unpack(&data).unwrap();
    let mut file = std::fs::File::create(&expected).unwrap();
    std::io::copy(&mut unpacked("expected.json.zst"), &mut file).unwrap();

    // Moto accepts signatures with any date.
    let s3 = Server::moto(&directory.join("moto"), "127.0.0.1").unwrap();
    s3.create_bucket("compat");
    let leat = Leat::start(&Start::on(&data).with(flags).with_environment(&[
        ("LD_PRELOAD", faketime().to_str().unwrap()),
        ("FAKETIME", &format!("@{time}")),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
        ("TZ", "UTC"),
        ("AWS_ENDPOINT_URL_S3", &s3.endpoint()),
        ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
        ("AWS_SECRET_ACCESS_KEY", SECRET_KEY),
    ]));
    (leat.unwrap(), s3, expected)
}

#[test]
fn data_of_a_released_version_is_whole_and_is_delivered() {
    let directory = tempfile::tempdir().unwrap();
    let (leat, s3, expected) =
        start_on_data(directory.path(), "9501694", "2026-12-18 15:10:00", &[]);
    compare(&leat, &expected);
    // A delivery stream in the data has 1,000 undelivered records.
    run_python(&leat, "platform/released.py", &["delivered", &s3.endpoint(), "compat"]);
}

/// Waits until at least one segment is packed, and no other one is due.
fn wait_for_packs(leat: &Leat) {
    let mut before = String::new();
    let has_settled = || {
        std::thread::sleep(Duration::from_millis(300));
        let metrics = leat.get("/metrics")?;
        let now =
            Vec::from_iter(metrics.lines().filter(|it| it.starts_with("leat_pack_"))).join("\n");
        let is_idle = now.contains("leat_pack_waiting_shards 0") && now == before;
        before = now;
        Ok((is_idle && !before.contains("leat_pack_segments_total 0")).then_some(()))
    };
    wait("packs", Duration::from_secs(60), has_settled).unwrap();
    assert!(before.contains("leat_pack_errors_total 0"), "{}", leat.log());
}

#[test]
fn video_and_sql_state_of_a_released_version_are_whole_and_continue() {
    check_services(&[], |_| {});
}

#[test]
fn data_of_a_released_version_is_the_same_after_packing() {
    check_services(&["--format-level", "2"], wait_for_packs);
}

fn check_services(flags: &[&str], prepare: impl FnOnce(&Leat)) {
    let directory = tempfile::tempdir().unwrap();
    let (leat, s3, expected) =
        start_on_data(directory.path(), "2d267fc8", "2026-12-27 09:20:00", flags);
    prepare(&leat);
    let arguments = [&leat.endpoint(), &s3.endpoint(), expected.to_str().unwrap()];
    run_python(&leat, "platform/released_services.py", &arguments);
    let log = leat.stop().unwrap();
    for complaint in ["ERROR", "rebuilds its state", "is missing"] {
        assert!(!log.contains(complaint), "{log}");
    }
}
