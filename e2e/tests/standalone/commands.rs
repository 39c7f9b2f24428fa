//! The commands for people: `put`, `tail`, `mirror`, `get`, `apply`, `delete`, `sql query` and `demo`.

pub(crate) mod apply;
mod demo;
mod mirror;
mod queries;
mod records;

use std::io::Write;
use std::process::{Child, Command, Stdio};

use e2e::{Leat, Start};

use crate::clients::certificate;

/// A command without the AWS settings of this machine's user. `args` are separated by spaces.
pub(crate) fn command(endpoint: &str, args: &str) -> Command {
    let mut command = Command::new(e2e::program());
    command.args(args.split(' ')).env_clear().env("AWS_ENDPOINT_URL_KINESIS", endpoint);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Returns the standard output of a process that succeeds, and the standard error of one that fails.
pub(crate) fn finish(mut child: Child, input: &str) -> Result<String, String> {
    // A process that has failed reads nothing.
    let _ = child.stdin.take().map(|mut stdin| stdin.write_all(input.as_bytes()));
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).inspect(|text| e2e::cluster::saw(text)).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

pub(crate) fn run(leat: &Leat, args: &str, input: &str) -> Result<String, String> {
    finish(command(&leat.endpoint(), args).spawn().unwrap(), input)
}

/// Runs a command that works on a data directory.
pub(crate) fn run_offline(data_dir: &std::path::Path, args: &str) -> Result<String, String> {
    finish(command("", args).arg("--data-dir").arg(data_dir).spawn().unwrap(), "")
}

pub(crate) fn resource(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: leat.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {spec}\n"
    )
}

#[test]
fn commands_use_profiles_and_tls_and_other_accounts_cannot_apply() {
    let home = tempfile::tempdir().unwrap();
    let (certificate, key) = certificate(home.path());
    let credentials = home.path().join("credentials");
    let keys = "[owner]\naws_access_key_id = owner\naws_secret_access_key = s\naws_session_token = t\n\
        [partner]\naws_access_key_id = partner\naws_secret_access_key = s\naws_account_id = 111122223333\n";
    std::fs::write(&credentials, keys).unwrap();
    let start = Start::on(&home.path().join("data"))
        .with(&["--credentials-file", credentials.to_str().unwrap()])
        .with(&["--tls-cert", &certificate, "--tls-key", &key]);
    let leat = Leat::start(&start).unwrap();
    let run = |args: &str, input: &str| {
        let mut command = command(&format!("https://{}", leat.address()), args);
        command.env("AWS_SHARED_CREDENTIALS_FILE", &credentials).env("AWS_CA_BUNDLE", &certificate);
        finish(command.spawn().unwrap(), input)
    };
    let manifests = resource("Stream", "a", "{}") + &resource("VideoStream", "b", "{}");
    assert!(run("apply -f -", &manifests).unwrap_err().contains("No access key was found"));
    assert!(
        run("apply -f - --profile partner", &manifests).unwrap_err().contains("not authorized")
    );
    assert_eq!(run("get --profile owner", "").unwrap(), "");
    run("apply -f - --profile owner", &manifests).unwrap();
    run("put a --profile owner", "hello").unwrap();
    assert_eq!(run("tail a --no-follow --profile owner", "").unwrap(), "hello\n");
    assert!(run("get cameras --profile owner", "").unwrap().contains("\nb "));
    let other_name =
        format!("get --endpoint https://{}", leat.address().replace("127.0.0.1", "localhost"));
    assert!(run(&other_name, "").unwrap_err().contains("not valid for name"));
    let other = tempfile::tempdir().unwrap();
    let mut untrusting = command(&format!("https://{}", leat.address()), "get");
    untrusting.env("AWS_CA_BUNDLE", crate::clients::certificate(other.path()).0);
    assert!(finish(untrusting.spawn().unwrap(), "").unwrap_err().contains("UnknownIssuer"));
}

#[test]
fn bash_completes_commands_and_options() {
    let script = finish(command("", "completions bash").spawn().unwrap(), "").unwrap();
    let complete =
        "COMP_WORDS=(leat tail --no-f); COMP_CWORD=2; _leat leat --no-f tail; echo $COMPREPLY";
    let bash = Command::new("bash").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    assert_eq!(finish(bash, &(script + complete)).unwrap(), "--no-follow\n");
}
