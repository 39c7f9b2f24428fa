//! A provisioner for PersistentVolumes. A volume is a directory on the node that the scheduler
//! chose for the first pod, and is bound to that node. The provisioner runs beside the cluster as
//! the process `cluster provisioner`, and uses `kubectl`.
//!
//! A volume of the class `disks` is a file system of its own instead, so that tests can fill and freeze it. Requested sizes,
//! resizing and snapshots are not supported.

use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader};
use std::net::TcpStream;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::Duration;

use anyhow::Context;
use serde_json::{Value, json};

use super::command::{output_of, with_input};

const NAME: &str = "leat.dev/directories";
const DISKS: &str = "disks";
/// The image of a disk is a sparse file.
const DISK_BYTES: u64 = 4 << 30;
/// The maximum time between two checks, in case a watch misses a change.
const LOOK_EVERY_MAX: Duration = Duration::from_secs(30);
/// The pause before a check. Pods change several objects at about the same time, and one check handles all.
const CHANGES_SETTLE: Duration = Duration::from_millis(500);
/// The pause before an interrupted watch is restarted: the API server may be starting.
const WATCH_AGAIN_AFTER: Duration = Duration::from_secs(1);

/// The default StorageClass. It waits for the first consumer, because a volume is bound to a node.
pub(crate) const STORAGE_CLASS: &str = "apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: directories
  annotations: {storageclass.kubernetes.io/is-default-class: 'true'}
provisioner: leat.dev/directories
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
";

/// The same for volumes with a file system. Of several default classes, Kubernetes takes the newest.
pub(crate) fn disk_class() -> String {
    STORAGE_CLASS.replace("name: directories", &format!("name: {DISKS}"))
}

/// Creates and deletes volumes until the process is killed.
///
/// # Errors
/// Errors are printed, and the next check repeats the work.
pub fn run(state: &Path) -> anyhow::Result<()> {
    // One place is enough, because a message only triggers a check.
    let (wake, woken) = sync_channel(1);
    for kind in ["persistentvolumeclaims", "persistentvolumes"] {
        let wake = wake.clone();
        std::thread::spawn(move || watch(kind, &wake));
    }
    loop {
        if let Err(error) = reconcile(state) {
            eprintln!("{error:#}");
        }
        // A timeout and a message have the same effect: another check.
        let _ = woken.recv_timeout(LOOK_EVERY_MAX);
        std::thread::sleep(CHANGES_SETTLE);
    }
}

fn kubectl() -> Command {
    Command::new(std::env::var_os("KUBECTL").unwrap_or_else(|| "kubectl".into()))
}

/// Sends a message at every change of an object of this kind, forever.
fn watch(kind: &str, wake: &SyncSender<()>) {
    loop {
        let mut command = kubectl();
        command.args(["get", kind, "--all-namespaces", "--watch", "--output", "name"]);
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        if let Ok(mut child) = command.spawn() {
            let lines = child.stdout.take().map(|stdout| BufReader::new(stdout).lines());
            for _ in lines.into_iter().flatten().map_while(Result::ok) {
                // The channel is full: a check is pending already.
                let _ = wake.try_send(());
            }
            let _ = child.wait();
        }
        std::thread::sleep(WATCH_AGAIN_AFTER);
        // Repeated starts of kubectl would take a third of a processor from the tests of an outage.
        while std::env::var("API_SERVER").is_ok_and(|address| TcpStream::connect(address).is_err())
        {
            std::thread::sleep(WATCH_AGAIN_AFTER);
        }
    }
}

fn list(kind: &str) -> anyhow::Result<Vec<Value>> {
    let text = output_of(kubectl().args(["get", kind, "--all-namespaces", "--output", "json"]))?;
    let mut list: Value = serde_json::from_str(&text)?;
    Ok(list["items"].as_array_mut().map(std::mem::take).unwrap_or_default())
}

fn reconcile(state: &Path) -> anyhow::Result<()> {
    let volumes = list("persistentvolumes")?;
    let names: BTreeSet<&str> =
        volumes.iter().filter_map(|volume| volume["metadata"]["name"].as_str()).collect();
    for claim in list("persistentvolumeclaims")? {
        let missing = wanted(&claim).filter(|wanted| !names.contains(&*wanted.name));
        if let Some(wanted) = missing {
            create(state, &wanted, &claim).with_context(|| wanted.name.clone())?;
        }
    }
    for volume in volumes.iter().filter(|volume| is_released(volume)) {
        remove(state, volume)?;
    }
    Ok(())
}

struct Wanted {
    name: String,
    node: String,
}

/// The volume for a claim, if it needs one and its node has been chosen.
fn wanted(claim: &Value) -> Option<Wanted> {
    let annotations = &claim["metadata"]["annotations"];
    let ours = annotations["volume.kubernetes.io/storage-provisioner"] == NAME;
    if !ours || claim["spec"]["volumeName"].is_string() {
        return None;
    }
    let node = annotations["volume.kubernetes.io/selected-node"].as_str()?.to_owned();
    Some(Wanted { name: format!("pvc-{}", claim["metadata"]["uid"].as_str()?), node })
}

fn folder(state: &Path, node: &str, name: &str) -> PathBuf {
    state.join(node).join("volumes").join(name)
}

fn create(state: &Path, wanted: &Wanted, claim: &Value) -> anyhow::Result<()> {
    let folder = folder(state, &wanted.node, &wanted.name);
    fs::create_dir_all(&folder)?;
    if claim["spec"]["storageClassName"] == DISKS && !is_mounted(&folder)? {
        mount_disk(&folder)?;
    }
    // The directory belongs to root, but pods run as other users.
    fs::set_permissions(&folder, fs::Permissions::from_mode(0o777))?;
    let metadata = &claim["metadata"];
    let volume = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {
            "name": wanted.name,
            "annotations": { "pv.kubernetes.io/provisioned-by": NAME },
        },
        "spec": {
            "capacity": { "storage": claim["spec"]["resources"]["requests"]["storage"] },
            "accessModes": claim["spec"]["accessModes"],
            "persistentVolumeReclaimPolicy": "Delete",
            "storageClassName": claim["spec"]["storageClassName"],
            "claimRef": {
                "apiVersion": "v1",
                "kind": "PersistentVolumeClaim",
                "namespace": metadata["namespace"],
                "name": metadata["name"],
                "uid": metadata["uid"],
            },
            "local": { "path": folder },
            "nodeAffinity": { "required": { "nodeSelectorTerms": [{ "matchExpressions": [{
                "key": "kubernetes.io/hostname",
                "operator": "In",
                "values": [wanted.node],
            }] }] } },
        },
    });
    with_input(kubectl().args(["create", "-f", "-"]), &serde_json::to_vec(&volume)?)?;
    eprintln!("created {} on {}", wanted.name, wanted.node);
    Ok(())
}

fn mount_disk(folder: &Path) -> anyhow::Result<()> {
    let image = folder.with_extension("image");
    fs::File::create(&image)?.set_len(DISK_BYTES)?;
    output_of(Command::new("mkfs.ext4").args(["-q", "-m", "0"]).arg(&image))?;
    output_of(Command::new("mount").args(["-o", "loop,noinit_itable"]).arg(&image).arg(folder))?;
    // The loop device keeps the image until the disk is unmounted.
    Ok(fs::remove_file(image)?)
}

pub(crate) fn is_mounted(folder: &Path) -> anyhow::Result<bool> {
    Ok(fs::metadata(folder)?.dev() != fs::metadata(folder.join(".."))?.dev())
}

fn is_released(volume: &Value) -> bool {
    volume["metadata"]["annotations"]["pv.kubernetes.io/provisioned-by"] == NAME
        && volume["metadata"]["deletionTimestamp"].is_null()
        && volume["status"]["phase"] == "Released"
        && volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete"
}

/// Deletes a volume whose claim and pods are gone.
fn remove(state: &Path, volume: &Value) -> anyhow::Result<()> {
    let path = volume["spec"]["local"]["path"].as_str().map(Path::new).context("no path")?;
    let ours =
        path.starts_with(state) && path.components().any(|part| part.as_os_str() == "volumes");
    anyhow::ensure!(ours, "{} is not a volume of this provisioner", path.display());
    if path.exists() {
        if is_mounted(path)? {
            output_of(Command::new("umount").arg(path))?;
        }
        fs::remove_dir_all(path).with_context(|| format!("remove {}", path.display()))?;
    }
    let name = volume["metadata"]["name"].as_str().context("no name")?;
    output_of(kubectl().args(["delete", "persistentvolume", name, "--wait=false"]))?;
    eprintln!("removed {name}");
    Ok(())
}
