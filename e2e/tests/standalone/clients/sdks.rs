//! The SDKs for Java, Go and JavaScript.

use std::process::Command;

use super::{clients, run};

/// Runs a client in another language, from a directory of `e2e/clients/sdk`.
fn program(directory: &str, name: &str, args: &[&str]) {
    let mut command = Command::new(name);
    command.args(args).current_dir(clients().join("sdk").join(directory));
    run(command);
}

#[test]
fn the_java_sdk_runs_the_scenario_sync_and_async() {
    program("java", "mvn", &["-q", "-B", "-o", "compile", "exec:exec"]);
}

#[test]
fn the_go_sdk_runs_the_scenario() {
    program("go", "go", &["run", "."]);
}

#[test]
fn the_javascript_sdk_runs_the_scenario() {
    program("js", "node", &["scenario.mjs"]);
}
