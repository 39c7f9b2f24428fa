//! Shell scripts stand in for processes that crash, hang or lie. The tests of `e2e` run the real one.

use super::*;

/// Runs a model of `bytes` bytes once. The process sends `replies`, and then runs `script`. Returns the error.
fn error(bytes: u64, replies: &[Reply], script: &str) -> String {
    let model = tempfile::NamedTempFile::new().unwrap();
    model.as_file().set_len(bytes).unwrap();
    let mut sent = Vec::new();
    replies.iter().for_each(|reply| message::write(&mut sent, reply).unwrap());
    let sent: String = sent.iter().map(|byte| format!("\\{byte:03o}")).collect();
    let mut command = Command::new("sh");
    command.arg("-c").arg(format!("printf '{sent}'; {script}"));
    let settings = Settings { runtime: "runtime".into(), threads: 1, memory_bytes: 64 << 20 };
    let time_max = Duration::from_millis(if script == HANG { 100 } else { 60_000 });
    let process = ModelProcess::start_program(command, time_max, &settings, model.path());
    process.and_then(|mut it| it.run(&[], vec!["boxes".to_owned()])).unwrap_err().to_string()
}

const HANG: &str = "exec sleep 600";
const READ: &str = "exec cat 3>&1 >/dev/null";

fn loaded(last: Reply) -> [Reply; 3] {
    let loaded = Reply::Loaded { inputs: Vec::new(), outputs: Vec::new(), names: None };
    [Reply::Started, loaded, last]
}

#[test]
fn a_huge_file_is_refused_before_it_is_read() {
    let error = error(5 << 30, &[], READ);
    assert!(
        error.starts_with("the file has 5120 MiB") && error.contains("may use 64 MiB"),
        "{error}"
    );
}

#[test]
fn crashes_and_hangs_are_reported() {
    assert!(
        error(1, &[], "kill -BUS $$")
            .starts_with("ONNX Runtime cannot be loaded: runtime has crashed")
    );
    let crash =
        error(1, &loaded(Reply::Outputs(Vec::new()))[..1], "head -c 16 >/dev/null; kill -SEGV $$");
    assert!(crash.contains("needed more than 64 MiB of memory (signal: 11"), "{crash}");
    assert!(error(1, &[], HANG).contains("needed more than 60 seconds"));
    let failed = loaded(Reply::Failed("two\nlines".to_owned()));
    assert_eq!(error(1, &failed, READ), "the model has failed: two lines");
}

#[test]
fn invalid_output_is_refused_before_it_takes_memory() {
    for shapes in [vec![vec![1 << 40, 1 << 40]], vec![vec![0, 1 << 40]], vec![]] {
        let error = error(1, &loaded(Reply::Outputs(shapes)), READ);
        assert!(error.starts_with("the model's output is invalid"), "{error}");
    }
}
