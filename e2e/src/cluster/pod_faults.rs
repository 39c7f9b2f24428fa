//! Faults of the links and the disk of one pod.

use std::fs::File;
use std::os::fd::AsRawFd;
use std::path::PathBuf;
use std::process::Command;

use super::command::output_of;
use super::local::Local;
use super::{Cluster, Namespace, provisioner};

/// The port on which pods take the messages of other replicas.
const WIRE_PORT: &str = "7400";

/// A fault that ends when this value is dropped.
#[derive(Debug)]
pub struct PodFault {
    heal: Command,
    /// The pod's network namespace, which outlives its process.
    _network: Option<File>,
}

/// Each pod sends its messages over connections of its own, so the two directions can fail separately.
#[derive(Clone, Copy, Debug)]
pub enum Direction {
    Incoming,
    Outgoing,
}

impl Cluster {
    /// Gives all later volumes of the default class a file system of their own.
    ///
    /// # Errors
    /// The API server refused the class.
    pub fn use_disks(&self) -> anyhow::Result<()> {
        self.faults()?;
        self.apply(&provisioner::disk_class()).map(drop)
    }
}

impl Namespace {
    /// Drops the packets of these directions between a pod and the other addresses.
    ///
    /// # Errors
    /// The pod has no processes.
    pub fn cut_links(
        &self,
        pod: &str,
        others: &[String],
        directions: &[Direction],
    ) -> anyhow::Result<PodFault> {
        let process = Local::pod_processes(self.name(), pod)?[0];
        let network = File::open(format!("/proc/{process}/ns/net"))?;
        let enter = format!("--net=/proc/{}/fd/{}", std::process::id(), network.as_raw_fd());
        let iptables = |arguments: &[&str]| {
            let mut command = Command::new("nsenter");
            command.args([&enter, "iptables", "-w", "10"]).args(arguments);
            command
        };
        let fault = PodFault { heal: iptables(&["--flush"]), _network: Some(network) };
        for direction in directions {
            let (chain, side) = match direction {
                Direction::Incoming => ("INPUT", "--source"),
                Direction::Outgoing => ("OUTPUT", "--destination"),
            };
            let rule = [
                "-A",
                chain,
                side,
                &others.join(","),
                "-p",
                "tcp",
                "--dport",
                WIRE_PORT,
                "-j",
                "DROP",
            ];
            output_of(&mut iptables(&rule))?;
        }
        Ok(fault)
    }

    /// Takes all but `free_mib` of the free space of a pod's volume, which must be from after [`Cluster::use_disks`].
    ///
    /// # Errors
    /// The pod has no such volume.
    pub fn fill_disk(&self, pod: &str, free_mib: u32) -> anyhow::Result<PodFault> {
        let filler = self.disk_of(pod)?.join("filler");
        // This fails, and keeps the space that it has got.
        let _ = output_of(Command::new("fallocate").args(["--length", "1T"]).arg(&filler));
        output_of(Command::new("truncate").arg(format!("--size=-{free_mib}M")).arg(&filler))?;
        let mut heal = Command::new("rm");
        heal.arg(filler);
        Ok(PodFault { heal, _network: None })
    }

    /// Blocks all writes to such a volume.
    ///
    /// # Errors
    /// The pod has no such volume.
    pub fn hang_disk(&self, pod: &str) -> anyhow::Result<PodFault> {
        let disk = self.disk_of(pod)?;
        output_of(Command::new("fsfreeze").arg("--freeze").arg(&disk))?;
        let mut heal = Command::new("fsfreeze");
        heal.arg("--unfreeze").arg(disk);
        Ok(PodFault { heal, _network: None })
    }

    /// The memory of a pod's process that the kernel cannot reclaim, in MiB.
    ///
    /// # Errors
    /// The pod has no processes.
    pub fn anonymous_mib(&self, pod: &str) -> anyhow::Result<u64> {
        let process = Local::pod_processes(self.name(), pod)?[0];
        let status = std::fs::read_to_string(format!("/proc/{process}/status"))?;
        let kib = status.lines().find_map(|line| line.strip_prefix("RssAnon:")?.strip_suffix("kB"));
        Ok(kib.unwrap_or_default().trim().parse::<u64>()? >> 10)
    }

    fn disk_of(&self, pod: &str) -> anyhow::Result<PathBuf> {
        let claim = format!("data-{pod}");
        let volume = self.kubectl(&["get", "pvc", &claim, "-o", "jsonpath={.spec.volumeName}"])?;
        let disk: PathBuf =
            self.kubectl(&["get", "pv", &volume, "-o", "jsonpath={.spec.local.path}"])?.into();
        // Otherwise, the fault would hit the disk of this machine.
        anyhow::ensure!(provisioner::is_mounted(&disk)?, "{volume} has no file system of its own");
        Ok(disk)
    }
}

impl Drop for PodFault {
    fn drop(&mut self) {
        if let Err(error) = output_of(&mut self.heal) {
            eprintln!("{error:#}");
        }
    }
}
