//! The commands and manifests of the manual work on a cluster as pasted. The tests change the namespace and a port only.

use std::path::Path;
use std::process::Command;

use e2e::cluster::{Namespace, leat};
use e2e::destinations::python_bin;
use e2e::manual::Page;

use crate::installed;

/// Runs the `sh` blocks of the pages in the root of the repository, and returns their output. `options` are added to each
/// call of kubectl and helm.
pub(crate) fn run(namespace: &Namespace, options: &str, pages: &[&Page]) -> String {
    run_with(&leat::helm().unwrap(), namespace, options, pages)
}

pub(crate) fn run_with(
    helm: &Path,
    namespace: &Namespace,
    options: &str,
    pages: &[&Page],
) -> String {
    let kubectl = installed().cluster.kubectl_command();
    let commands: Vec<&str> = pages.iter().flat_map(|page| page.code("sh")).collect();
    let script = format!(
        "set -euo pipefail
        trap 'for job in $(jobs -p); do kill $(pgrep --parent $job) $job || true; done' EXIT
        kubectl() {{ '{}' $([[ $* == *--all-namespaces* ]] || echo --namespace {}) \"$@\" {options}; }}
        helm() {{ '{}' \"$@\" {options}; }}
        aws() {{ '{}' \"$@\"; }}
        {}",
        kubectl.get_program().display(),
        namespace.name(),
        helm.display(),
        python_bin("aws").display(),
        commands.join("\n"),
    );
    let output = Command::new("bash")
        .args(["-c", &script])
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(".."))
        .env("KUBECONFIG", installed().cluster.kubeconfig())
        // On a busy machine, the forwarded port opens later than the aws CLI starts.
        .envs([("AWS_MAX_ATTEMPTS", "10"), ("AWS_EC2_METADATA_DISABLED", "true")])
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{script}\n{printed}\n{errors}");
    printed
}

#[test]
fn the_commands_for_kubernetes_work_as_pasted() {
    let namespace = installed().cluster.namespace("manual").unwrap();
    let page = Page::read("docs/kubernetes.md");
    let port = e2e::free_port().unwrap();
    let access = page
        .section("Give clients access")
        .replace("=default:", &format!("={}:", namespace.name()))
        .replace("leat 4567", &format!("leat {port}:4567"))
        .replace("127.0.0.1:4567", &format!("127.0.0.1:{port}"));
    let streams = page.section("Create streams");
    let printed = run(&namespace, "", &[&streams, &access]);
    for line in streams.code("text").next().unwrap().lines() {
        let (without_age, _) = line.rsplit_once(' ').unwrap();
        assert!(printed.contains(without_age), "{without_age} is not in {printed}");
    }
    assert!(printed.contains("SequenceNumber"), "{printed}");

    // Other tests share the installation, and make such changes for real.
    let operations = Page::read("docs/operations.md");
    let changes = [
        &page.section("Change the number of shards"),
        &operations.section("Upgrades"),
        &operations.section("io_uring"),
    ];
    let printed = run(&namespace, "--dry-run=server", &changes);
    assert!(
        printed.contains("clicks scaled") && printed.contains("--log-seccomp-profile"),
        "{printed}"
    );
}

#[test]
fn the_manifests_for_streams_and_permissions_are_accepted() {
    let namespace = installed().cluster.namespace("manual").unwrap();
    let streams = Page::read("docs/streams.md");
    let security = Page::read("docs/security.md").section("Permissions on Kubernetes");
    for page in [streams, security] {
        namespace.apply(page.code("yaml").next().unwrap()).unwrap();
    }
    let accepted = ["wait", "--for=condition=Accepted", "stream/clicks", "--timeout=300s"];
    namespace.kubectl(&accepted).unwrap();
}
