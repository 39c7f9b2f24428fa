//! The cgroups of a node's pods, and of single servers. With cgroup v1 each has a directory for each controller, and with v2 a single one.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;

const MOUNT: &str = "/sys/fs/cgroup";

/// A cgroup directly below the root.
pub(super) struct Cgroup {
    pub(super) name: String,
}

impl Cgroup {
    /// The kubelet creates all cgroups below its `cgroupRoot`, but not that one.
    pub(super) fn create(&self) -> anyhow::Result<()> {
        for root in hierarchies() {
            let folder = root.join(&self.name);
            fs::create_dir_all(&folder).with_context(|| format!("create {}", folder.display()))?;
            if is_v2() {
                enable_controllers_below(&root)?;
                // While the cgroup passes a controller on, systemd cannot take the controller away.
                enable_controllers_below(&folder)?;
            }
            // With v1, a new cpuset has no CPUs, and then it accepts no processes.
            for file in ["cpuset.cpus", "cpuset.mems"] {
                if let Ok(all) = fs::read(root.join(file)) {
                    fs::write(folder.join(file), all)?;
                }
            }
        }
        Ok(())
    }

    /// The ids of the processes in the cgroup and below it.
    pub(super) fn processes(&self) -> BTreeSet<u32> {
        let mut found = BTreeSet::new();
        for folder in self.folders() {
            let text = fs::read_to_string(folder.join("cgroup.procs")).unwrap_or_default();
            found.extend(text.lines().filter_map(|line| line.parse::<u32>().ok()));
        }
        found
    }

    /// Removes the cgroup and those below it, if they exist. Their processes must have ended.
    pub(super) fn remove(&self) {
        self.folders().iter().rev().for_each(|folder| drop(fs::remove_dir(folder)));
    }

    /// The directories of the cgroup and of those below it, outermost first.
    fn folders(&self) -> Vec<PathBuf> {
        let mut folders: Vec<_> = hierarchies().iter().map(|root| root.join(&self.name)).collect();
        let mut at = 0;
        while let Some(folder) = folders.get(at) {
            folders.extend(subdirectories(folder));
            at += 1;
        }
        folders
    }
}

/// A cgroup with a limit of memory, and without swap. It is removed on drop.
pub struct MemoryCgroup(PathBuf);

impl MemoryCgroup {
    /// # Errors
    /// This process may not create cgroups.
    pub fn create(limit_mib: usize) -> anyhow::Result<MemoryCgroup> {
        let limit = (limit_mib << 20).to_string();
        let (root, file, swap_file) = match is_v2() {
            true => (Path::new(MOUNT).to_owned(), "memory.max", "memory.swap.max"),
            false => {
                (Path::new(MOUNT).join("memory"), "memory.limit_in_bytes", "memory.swappiness")
            }
        };
        let group = MemoryCgroup(root.join(format!("leat-test-{}", std::process::id())));
        fs::create_dir(&group.0).with_context(|| format!("create {}", group.0.display()))?;
        fs::write(group.0.join(file), limit)?;
        // A kernel without swap lacks this file.
        let _ = fs::write(group.0.join(swap_file), "0");
        Ok(group)
    }

    /// The command with which a shell joins the group.
    #[must_use]
    pub fn join_command(&self) -> String {
        format!("echo $$ >{}/cgroup.procs", self.0.display())
    }

    /// The number of processes that the kernel has killed for lack of memory.
    #[must_use]
    pub fn kills(&self) -> Option<u32> {
        let file = if is_v2() { "memory.events" } else { "memory.oom_control" };
        let text = fs::read_to_string(self.0.join(file)).ok()?;
        text.lines().find_map(|line| line.strip_prefix("oom_kill ")?.parse().ok())
    }
}

impl Drop for MemoryCgroup {
    fn drop(&mut self) {
        let _ = fs::remove_dir(&self.0);
    }
}

fn is_v2() -> bool {
    Path::new(MOUNT).join("cgroup.controllers").exists()
}

fn hierarchies() -> Vec<PathBuf> {
    if is_v2() { vec![MOUNT.into()] } else { subdirectories(Path::new(MOUNT)) }
}

fn subdirectories(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .filter(|it| it.file_type().is_ok_and(|kind| kind.is_dir()))
        .map(|it| it.path())
        .collect()
}

fn enable_controllers_below(folder: &Path) -> anyhow::Result<()> {
    let control = folder.join("cgroup.subtree_control");
    for controller in fs::read_to_string(folder.join("cgroup.controllers"))?.split_whitespace() {
        fs::write(&control, format!("+{controller}")).with_context(|| {
            format!("enable the controller {controller} in {}", control.display())
        })?;
    }
    Ok(())
}
