//! Copies a namespace with its volumes, and restores it as Velero does.

use std::path::{Path, PathBuf};
use std::process::Command;

use e2e::cluster::wait;
use serde_json::{Value, json};

use crate::{Fixture, READY_MAX, installed};

/// Pods start before the resources exist, and the owners of hidden streams come both before and after them.
const KINDS: &str = "roles,serviceaccounts,rolebindings,secrets,configmaps,pods,services,analyticsapps,deliverystreams,\
    leasetables,networkpolicies,poddisruptionbudgets,statefulsets,streams,videostreams";

pub(super) struct Backup {
    pub(super) objects: Vec<Value>,
    /// Has a directory for each claim.
    pub(super) volumes: tempfile::TempDir,
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").arg(from.join(".")).arg(to).status().unwrap().success());
}

fn list(fixture: &Fixture, kinds: &str) -> Vec<Value> {
    let json = fixture.kubectl(&["get", kinds, "-o", "json", "--show-managed-fields"]);
    serde_json::from_value(serde_json::from_str::<Value>(&json).unwrap()["items"].take()).unwrap()
}

fn directory_of(fixture: &Fixture, claim: &str) -> anyhow::Result<PathBuf> {
    let get = |kind, name, path| fixture.namespace.kubectl(&["get", kind, name, "-o", path]);
    let volume = get("pvc", claim, "jsonpath={.spec.volumeName}")?;
    Ok(get("pv", &volume, "jsonpath={.spec.local.path}")?.into())
}

impl Fixture {
    /// Deletes the namespace, and creates an empty one.
    pub(crate) fn replace_namespace(&self) {
        let (cluster, name) = (&installed().cluster, self.namespace.name());
        cluster.kubectl(&["delete", "namespace", name, "--timeout=300s"]).unwrap();
        cluster.kubectl(&["create", "namespace", name]).unwrap();
    }

    /// Runs a client until it succeeds, because gateways may not know the access key yet. Returns its output.
    pub(crate) fn run_client(&self, program: &Path, arguments: &[&str]) -> String {
        let mut command = Command::new(program);
        self.connect(command.args(arguments));
        let run = || {
            let output = command.output()?;
            anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            Ok(Some(String::from_utf8(output.stdout)?))
        };
        wait("a client", READY_MAX, run).unwrap()
    }

    /// All records with their shards, sequence numbers and times, as sorted lines of JSON.
    pub(crate) fn records(&self, stream: &str) -> Vec<String> {
        let arguments = ["tail", stream, "--no-follow", "--json", "--endpoint", &self.endpoint];
        let output = self.run_client(e2e::program().as_ref(), &arguments);
        let mut lines = Vec::from_iter(output.lines().map(String::from));
        lines.sort();
        lines
    }
}

impl Backup {
    /// A backup that has no volumes yet.
    pub(super) fn of_objects(fixture: &Fixture) -> Backup {
        Backup { objects: list(fixture, KINDS), volumes: tempfile::tempdir().unwrap() }
    }

    pub(super) fn add_volume(&self, fixture: &Fixture, pod: &str) {
        let claim = format!("data-{pod}");
        let directory = directory_of(fixture, &claim).unwrap();
        let freeze =
            |on| installed().cluster.set_frozen(fixture.namespace.name(), pod, on).unwrap();
        freeze(true);
        copy(&directory, &self.volumes.path().join(claim));
        freeze(false);
    }

    pub(super) fn add_other_volumes(&self, fixture: &Fixture) {
        for claim in list(fixture, "pvc") {
            let claim = claim["metadata"]["name"].as_str().unwrap();
            if !self.volumes.path().join(claim).exists() {
                self.add_volume(fixture, claim.strip_prefix("data-").unwrap());
            }
        }
    }

    /// Skips the objects that exist, because the operator or Kubernetes has been faster.
    pub(super) fn restore(&self, fixture: &Fixture) {
        let directories = self.volumes.path().read_dir().unwrap().map(Result::unwrap);
        for directory in directories.filter(|it| it.path().is_dir()) {
            restore_volume(fixture, &directory.path());
        }
        let file = tempfile::NamedTempFile::new().unwrap();
        let items = Vec::from_iter(self.objects.iter().cloned().map(as_new));
        std::fs::write(
            &file,
            json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string(),
        )
        .unwrap();
        if let Err(errors) =
            fixture.namespace.kubectl(&["create", "-f", file.path().to_str().unwrap()])
        {
            let errors = format!("{errors:#}");
            assert!(
                errors
                    .lines()
                    .filter(|it| it.contains("rror"))
                    .all(|it| it.contains("AlreadyExists")),
                "{errors}"
            );
        }
    }
}

fn as_new(mut object: Value) -> Value {
    let mut remove = |parent: &str, fields: &[&str]| {
        if let Some(Value::Object(parent)) = object.pointer_mut(parent) {
            parent.retain(|field, _| !fields.contains(&&**field));
        }
    };
    remove("", &["status"]);
    remove(
        "/metadata",
        &[
            "namespace",
            "uid",
            "resourceVersion",
            "generation",
            "creationTimestamp",
            "ownerReferences",
        ],
    );
    remove("/spec", &["nodeName", "priority"]);
    object
}

fn restore_volume(fixture: &Fixture, from: &Path) {
    let name = from.file_name().unwrap().to_str().unwrap();
    let (set, ordinal) = name.strip_prefix("data-").unwrap().rsplit_once('-').unwrap();
    let node = format!("node-{}", ordinal.parse::<u32>().unwrap() % 3 + 1);
    let labels = json!({
        "app.kubernetes.io/name": "leat",
        "app.kubernetes.io/component": if set.ends_with("-analytics") { "analytics" } else { "stream" },
        "app.kubernetes.io/instance": set,
    });
    let claim = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "labels": labels, "annotations": {"volume.kubernetes.io/selected-node": node}},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "20Gi"}}},
    });
    fixture.namespace.apply(&claim.to_string()).unwrap();
    copy(from, &wait("a volume", READY_MAX, || directory_of(fixture, name).map(Some)).unwrap());
}
