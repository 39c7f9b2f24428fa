//! The commands and manifests of the manual work on a cluster as pasted. The tests change the namespace, the key id and a port.

use std::path::Path;
use std::process::{Command, Stdio};

use e2e::cluster::{Namespace, leat};
use e2e::destinations::python_bin;
use e2e::manual::Page;
use serde_json::{Value, json};

use crate::deliveries::host;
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
        leat() {{ timeout 300 '{}' \"$@\"; }}
        {}",
        kubectl.get_program().display(),
        namespace.name(),
        helm.display(),
        python_bin("aws").display(),
        e2e::program().display(),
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

/// Replaces the image in the spec of a pod by the programs of this machine. The command runs in the directory `e2e`.
pub(crate) fn use_programs_of_this_machine(spec: &mut Value, command: &[&str]) {
    let e2e = env!("CARGO_MANIFEST_DIR");
    let push = |list: &mut Value, item| list.as_array_mut().unwrap().push(item);
    spec["securityContext"] = json!({"runAsUser": 0});
    spec["containers"][0]["command"] = command.into();
    spec["containers"][0]["args"].take();
    let mut directories = ["/usr", "/lib", "/lib64", "/etc", "/opt", e2e].map(Path::new).to_vec();
    // A tool such as pyenv installs Python elsewhere.
    let settings = std::fs::read_to_string(format!("{e2e}/.venv/pyvenv.cfg")).unwrap();
    let python = Path::new(settings.lines().find_map(|it| it.strip_prefix("home = ")).unwrap());
    if !directories.iter().any(|directory| python.starts_with(directory)) {
        directories.extend(python.parent());
    }
    let mut mounts = Vec::new();
    for (number, path) in directories.iter().filter(|path| path.exists()).enumerate() {
        let name = format!("host-{number}");
        mounts.push(json!({"name": name, "mountPath": path, "readOnly": true}));
        push(&mut spec["volumes"], json!({"name": name, "hostPath": {"path": path}}));
    }
    if let Some(init) = spec.pointer_mut("/initContainers/0") {
        let java = e2e::destinations::java_home().unwrap();
        let path = format!("{}/bin:/usr/bin", java.display());
        init["env"] =
            json!([{"name": "JAVA_HOME", "value": java}, {"name": "PATH", "value": path}]);
    }
    for pointer in ["/initContainers/0", "/containers/0"] {
        let Some(container) = spec.pointer_mut(pointer) else { continue };
        container["image"] = "leat.dev/pause:1".into();
        container["workingDir"] = e2e.into();
        push(&mut container["env"], json!({"name": "AWS_EC2_METADATA_DISABLED", "value": "true"}));
        mounts.iter().for_each(|mount| push(&mut container["volumeMounts"], mount.clone()));
    }
}

/// The commands that create the service account `producer`, and the manifest of its pod.
pub(crate) fn service_account(namespace: &Namespace) -> Page {
    Page::read("docs/kubernetes.md")
        .section("Give clients access")
        .replace("=default:", &format!("={}:", namespace.name()))
        .replace("::default:", &format!("::{}:", namespace.name()))
}

/// Creates the service account. Returns the commands that create its key, and forward a port to the gateway.
fn access(namespace: &Namespace, port: u16) -> Page {
    run(namespace, "", &[&service_account(namespace)]);
    Page::read("docs/kubernetes.md")
        .section("Static keys")
        // A key id is unique in a cluster.
        .replace(
            "AKIDPRODUCER",
            &format!("AKID{}", namespace.name().replace('-', "").to_uppercase()),
        )
        .replace("leat 4567", &format!("leat {port}:4567"))
        .replace("127.0.0.1:4567", &format!("127.0.0.1:{port}"))
}

#[test]
fn the_first_sql_application_works_as_pasted() {
    let namespace = installed().cluster.namespace("manual").unwrap();
    let streams = Page::read("docs/kubernetes.md").section("Create streams");
    let access = access(&namespace, e2e::free_port().unwrap());
    let examples = Page::read("docs/kubernetes-examples.md");
    let sql = examples.section("A first SQL application");
    let printed = run(&namespace, "", &[&streams, &access, &sql, &examples.section("Clean up")]);
    for line in sql.code("text").next().unwrap().lines() {
        assert!(printed.contains(line), "{line} is not in {printed}");
    }
}

/// The test also sets the camera, waits for its media, and plays without a window.
#[test]
fn the_first_camera_works_as_pasted() {
    let namespace = installed().cluster.namespace("manual").unwrap();
    let [port, rtsp] = [(); 2].map(|()| e2e::free_port().unwrap());
    let mut camera = e2e::python("video/video_plain_camera.py");
    let mut camera = camera.args([host(), rtsp.to_string()]).stdin(Stdio::piped()).spawn().unwrap();
    let streams = Page::read("docs/kubernetes.md").section("Create streams");
    let examples = Page::read("docs/kubernetes-examples.md");
    let wait = "kubectl wait --for=jsonpath='{.status.analysis.fragments}' videostream/gate --timeout=5m
        for _ in {1..120}; do
            [ \"$(kubectl get videostream/gate -o jsonpath='{.status.analysis.fragments}')\" = 0 ] || break
            sleep 1
        done";
    let commands = examples
        .section("A first camera")
        .replace("camera.example.com:554", &format!("{}:{rtsp}", host()))
        .replace("change-me", "secret")
        .replace("127.0.0.1:4567", &format!("127.0.0.1:{port}"))
        .replace("url=$(", &format!("{wait}\nurl=$("))
        .replace("ffplay ", "timeout 120 ffprobe -show_streams ");
    let pages = [&streams, &access(&namespace, port), &commands, &examples.section("Clean up")];
    let printed = run(&namespace, "", &pages);
    assert!(printed.contains("codec_name=h264"), "{printed}");
    assert!(camera.wait().unwrap().success());
}

#[test]
fn the_commands_for_kubernetes_work_as_pasted() {
    let namespace = installed().cluster.namespace("manual").unwrap();
    let page = Page::read("docs/kubernetes.md");
    let access = access(&namespace, e2e::free_port().unwrap());
    let streams = page.section("Create streams");
    let printed = run(&namespace, "", &[&streams, &access]);
    for line in streams.code("text").next().unwrap().lines() {
        let (without_age, _) = line.rsplit_once(' ').unwrap();
        assert!(printed.contains(without_age), "{without_age} is not in {printed}");
    }
    assert!(printed.contains("SequenceNumber"), "{printed}");

    // Other tests share the installation, and make such changes for real.
    let upgrades = Page::read("docs/upgrades.md");
    let operations = Page::read("docs/operations.md");
    let changes = [
        &page.section("Change the number of shards"),
        &upgrades.section("Apply the definitions yourself"),
        &upgrades.section("Kubernetes"),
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
