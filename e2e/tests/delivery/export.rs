//! `leat export` from moto, which emulates AWS, and from Leat.

use std::path::Path;
use std::process::Command;

use e2e::destinations::Server;
use e2e::{Leat, Start};

const SECRET: &str = "s3cret-value";
/// The Secrets that the comments of an export ask for.
const SECRETS: &str = "
{apiVersion: v1, kind: Secret, metadata: {name: to-splunk-delivery}, stringData: {splunk-hec-token: t}}
---
{apiVersion: v1, kind: Secret, metadata: {name: to-collector-delivery}, stringData: {http-access-key: k}}
";

/// Returns the standard output. No client can reach another host than the endpoint.
fn run(mut command: Command, endpoint: &str) -> String {
    command.envs([("AWS_ACCESS_KEY_ID", "any"), ("AWS_SECRET_ACCESS_KEY", "any")]);
    let output = command.env("AWS_ENDPOINT_URL", endpoint).output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn create(endpoint: &str, applications: &str) {
    let mut command = e2e::python("delivery/resources_to_export.py");
    command.args([endpoint, applications]);
    run(command, endpoint);
}

fn leat(endpoint: &str, args: &[&str]) -> String {
    let mut command = Command::new(e2e::program());
    command.args(args).args(["--endpoint", endpoint]);
    run(command, endpoint)
}

fn start(data: &Path) -> Leat {
    let environment = [
        ("AWS_ENDPOINT_URL", "http://127.0.0.1:1"),
        ("AWS_ACCESS_KEY_ID", "any"),
        ("AWS_SECRET_ACCESS_KEY", "any"),
    ];
    Leat::start(&Start::on(data).with_environment(&environment)).unwrap()
}

fn without_comments(yaml: &str) -> String {
    Vec::from_iter(yaml.lines().filter(|line| !line.starts_with('#'))).join("\n")
}

/// Applies an export to a new Leat, and checks that its export has the same manifests.
fn check_round_trip(directory: &Path, exported: &str) {
    assert!(!exported.contains(SECRET) && !exported.contains("Leat refuses"), "{exported}");
    let (target, file) = (start(&directory.join("target")), directory.join("all.yaml"));
    std::fs::write(&file, format!("{SECRETS}{exported}")).unwrap();
    leat(&target.endpoint(), &["apply", "-f", file.to_str().unwrap()]);
    let again = leat(&target.endpoint(), &["export"]);
    assert_eq!(without_comments(&again), without_comments(exported));
}

fn check_contains(exported: &str, texts: &[&str]) {
    texts.iter().for_each(|text| assert!(exported.contains(text), "{text}\n{exported}"));
}

const COMMON: [&str; 10] = [
    "name: Clicks_EU",
    "retentionPeriodHours: 72",
    "tag11: '007'",
    "mode: OnDemand",
    "- '1000'",
    "compression: GZIP",
    "team: web",
    "# Create the Secret to-splunk-delivery with: splunk-hec-token.",
    "# spec.destination.httpEndpoint.commonAttributes.api-key: replace HIDDEN_PASSWORD",
    "retentionHours: 48",
];

#[test]
fn the_resources_of_aws_become_manifests_that_leat_returns_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    let moto = Server::moto(&directory.path().join("moto"), "127.0.0.1").unwrap();
    let aws = moto.endpoint();
    // Moto does not describe SQL applications.
    create(&aws, "none");
    let exported = leat(&aws, &["export"]);
    check_contains(&exported, &COMMON);
    let decisions = [
        "consumer billing again",
        "does not assume arn:aws:iam::123456789012:role/delivery",
        "set accessKeyRef",
    ];
    check_contains(&exported, &decisions);
    check_round_trip(directory.path(), &exported);

    create(&aws, "flink");
    let flink = leat(&aws, &["export", "application", "job", "--for", "kubernetes"]);
    check_contains(
        &flink,
        &[
            "url: s3://jars/job.jar",
            "parallelism: 4",
            "Description: x",
            "password: HIDDEN_PASSWORD",
        ],
    );
    assert!(!flink.contains("Leat refuses"), "{flink}");
}

#[test]
fn the_resources_of_one_leat_become_those_of_another() {
    let directory = tempfile::tempdir().unwrap();
    let source = start(&directory.path().join("source"));
    create(&source.endpoint(), "sql");
    let exported = leat(&source.endpoint(), &["export"]);
    check_contains(&exported, &COMMON);
    check_contains(&exported, &["kind: AnalyticsApp", "CREATE PUMP P"]);
    check_round_trip(directory.path(), &exported);
}
