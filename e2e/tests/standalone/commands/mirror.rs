//! `leat mirror` and `source.mirror` from one Leat to another.

use std::path::PathBuf;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};
use rustix::process::{Pid, Signal, kill_process};

use super::{command, finish, resource, run};

const WAIT_MAX: Duration = Duration::from_secs(60);

struct Site {
    source: Leat,
    target: Leat,
    directory: tempfile::TempDir,
}

impl Site {
    /// The source checks signatures, and its key is only in a program's output.
    fn new() -> Site {
        let directory = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let file = directory.path().join(name);
            std::fs::write(&file, text).unwrap();
            file.to_str().unwrap().to_owned()
        };
        let keys = write("keys", "[a]\naws_access_key_id = a\naws_secret_access_key = s\n");
        let key = write("a key", r#"{"Version": 1, "AccessKeyId": "a", "SecretAccessKey": "s"}"#);
        write("config", &format!("[profile old]\ncredential_process = /bin/cat '{key}'\n"));
        let start = |name: &str| Start::on(&directory.path().join(name));
        let source = Leat::start(&start("source").with(&["--credentials-file", &keys])).unwrap();
        Site { source, target: Leat::start(&start("target")).unwrap(), directory }
    }

    fn state(&self) -> PathBuf {
        self.directory.path().join("s-to-s.mirror.json")
    }

    fn spawn(&self, leat: &Leat, args: &str) -> std::process::Child {
        let mut command = command(&leat.endpoint(), args);
        command.env("AWS_CONFIG_FILE", "config").current_dir(&self.directory).spawn().unwrap()
    }

    fn at_source(&self, args: &str, input: &str) {
        finish(self.spawn(&self.source, &format!("{args} --profile old")), input).unwrap();
    }

    fn start_mirror(&self, options: &str) -> std::process::Child {
        let endpoint = self.source.endpoint();
        let args = format!("mirror s --source-endpoint {endpoint} --source-profile old {options}");
        self.spawn(&self.target, &args)
    }

    fn mirror(&self, options: &str) -> Result<String, String> {
        finish(self.start_mirror(&format!("{options}--no-follow")), "")
    }

    fn copies(&self) -> String {
        run(&self.target, "tail s --no-follow", "").unwrap_or_default()
    }

    fn wait_for_copies(&self, want: &str) {
        wait("the copies", WAIT_MAX, || Ok((self.copies() == want).then_some(()))).unwrap();
    }
}

#[test]
fn a_mirror_continues_at_its_positions_and_reports_what_it_may_have_missed() {
    let site = Site::new();
    site.at_source("put s --create", "before\n");
    assert!(site.mirror("").unwrap_err().contains("ResourceNotFoundException"));
    site.mirror("--create --from now ").unwrap();
    site.at_source("put s", "1\n");
    let running = site.start_mirror("--create");
    site.wait_for_copies("1\n");
    assert!(site.mirror("").unwrap_err().contains("another mirror uses"));
    kill_process(Pid::from_child(&running), Signal::TERM).unwrap();
    finish(running, "").unwrap();
    site.at_source("put s", "2\n");
    site.mirror("").unwrap();
    assert_eq!(site.copies(), "1\n2\n");

    let mut state: serde_json::Value =
        serde_json::from_slice(&std::fs::read(site.state()).unwrap()).unwrap();
    state["source"]["copiedUntil"] =
        (state["source"]["copiedUntil"].as_u64().unwrap() - 25 * 3_600_000).into();
    std::fs::write(site.state(), state.to_string()).unwrap();
    assert!(site.mirror("").unwrap_err().contains("minutes may have expired"));
    site.mirror("").unwrap();

    let other = format!("mirror s t --create --no-follow --state {}", site.state().display());
    let other = format!("{other} --source-endpoint {}", site.target.endpoint());
    assert!(run(&site.target, &other, "").unwrap_err().contains("between other streams"));
    let to_itself = other.replace("s t", "s");
    assert!(run(&site.target, &to_itself, "").unwrap_err().contains("also the target"));
}

#[test]
fn a_delivery_stream_waits_for_the_source_of_its_mirror_and_takes_large_records() {
    let site = Site::new();
    let large = "{shardCount: 1, maxRecordSizeKiB: 2048}";
    let apply = |mirror: &str| {
        let spec = format!(
            "{{source: {{{mirror}}}, buffering: {{intervalSeconds: 0}}, destination: {{stream: {{name: s}}}}}}"
        );
        let secret = "{apiVersion: v1, kind: Secret, metadata: {name: old}, stringData: {id: a, secret: s}}\n";
        let manifests = secret.to_owned()
            + &resource("Stream", "s", large)
            + &resource("DeliveryStream", "d", &spec);
        run(&site.target, "apply -f -", &manifests).unwrap();
    };
    let mirror = format!(
        "mirror: {{streamName: s, region: us-east-1, endpoint: '{}', startingPosition: TRIM_HORIZON, credentials: \
         {{accessKeyIdRef: {{name: old, key: id}}, secretAccessKeyRef: {{name: old, key: secret}}}}}}",
        site.source.endpoint()
    );
    let wait_for_error = |is_wanted: bool| {
        let has_error = || run(&site.target, "get deliveries", "").unwrap().contains("mirror");
        wait("the error", WAIT_MAX, || Ok((has_error() == is_wanted).then_some(()))).unwrap();
    };
    apply(&mirror);
    wait_for_error(true);
    // A source without shards must not be taken for one without records. This one stays CREATING, for lack of a bucket.
    let creating =
        resource("Stream", "s", "{restoreFrom: s, tieredStorage: {directory: {path: none}}}");
    let _ = finish(site.spawn(&site.source, "apply -f - --profile old"), &creating);
    let is_creating = || run(&site.target, "get deliveries", "").unwrap().contains("CREATING");
    wait("the next error", WAIT_MAX, || Ok(is_creating().then_some(()))).unwrap();
    site.at_source("apply -f -", &resource("Stream", "s", large));
    let first = "x".repeat(1_500_000) + "\n";
    site.at_source("put s", &first);
    site.wait_for_copies(&first);
    wait_for_error(false);
    apply("");
    site.at_source("put s", "2\n");
    apply(&mirror);
    site.wait_for_copies(&format!("{first}2\n"));
}
