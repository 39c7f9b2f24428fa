//! The memory budgets of a process, which follow the limit of its container or service.

use std::fs::read_to_string;
use std::path::{Path, PathBuf};

/// The limit for which the budgets are stated. They are the same without a limit.
const STANDARD_MIB: usize = 1024;

/// Budgets in MiB.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budgets {
    /// For the most recent records.
    pub(crate) tail: usize,
    /// For concurrent reads of older records.
    pub(crate) reads: usize,
    /// For the pack that is being built.
    pub(crate) pack: usize,
    /// For the receipts by which shards recognize retries.
    pub(crate) receipts: usize,
    /// For the objects of tiered storage that are being uploaded, and for those that have been downloaded.
    pub(crate) tier: usize,
    /// For calls of other pods in progress, and as much for their responses.
    pub(crate) calls: usize,
    /// For messages that wait for the links to the replicas of other pods.
    pub(crate) replication_sent: usize,
    /// For entries that followers have received and not written yet.
    pub(crate) replication_received: usize,
    /// For requests and responses in progress.
    pub(crate) requests: usize,
    /// For unsent events of subscriptions.
    pub(crate) events: usize,
    /// For records that were read but not delivered.
    pub(crate) delivery: usize,
    /// For the items of the lease tables in use.
    pub(crate) lease_tables: usize,
    /// For video that is received, converted or sent.
    pub(crate) video: usize,
}

impl Budgets {
    /// The budgets of a pod, in which the limit is the only setting for memory.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn of_pod() -> Budgets {
        Budgets::within(limit_mib().unwrap_or(STANDARD_MIB))
    }

    /// The default budgets of `leat standalone`, which has flags for larger ones.
    pub(crate) fn of_standalone() -> Budgets {
        Budgets::of_all_roles(limit_mib().unwrap_or(usize::MAX))
    }

    /// One process has the budgets of all kinds of pods, so they get two fifths as much. Each request needs the budget for requests.
    fn of_all_roles(limit_mib: usize) -> Budgets {
        let within = |limit: usize| Budgets::within(limit.min(STANDARD_MIB));
        Budgets { requests: within(limit_mib).requests, ..within(limit_mib / 5 * 2) }
    }

    /// Replaces the budgets that a server has flags for.
    pub(crate) fn with_flags(self, requests: Option<usize>, events: Option<usize>) -> Budgets {
        let (requests, events) = (requests.unwrap_or(self.requests), events.unwrap_or(self.events));
        Budgets { requests, events, ..self }
    }

    pub(crate) fn image_turns(self) -> video_store::ImageTurns {
        video_store::ImageTurns::new((self.video / 128).clamp(1, 4))
    }

    fn within(limit_mib: usize) -> Budgets {
        let share = |standard: usize| (standard * limit_mib / STANDARD_MIB).max(1);
        Budgets {
            tail: share(64),
            reads: share(64),
            pack: share(128).min(64),
            receipts: share(64),
            tier: share(96),
            calls: share(96),
            replication_sent: share(128),
            replication_received: share(32),
            requests: share(256),
            events: share(64),
            delivery: share(256),
            lease_tables: share(48),
            video: share(512),
        }
    }
}

/// The memory that this process can use: that of its container, or of the machine.
pub(crate) fn available_bytes() -> usize {
    limit_mib().unwrap_or_else(machine_mib) << 20
}

fn limit_mib() -> Option<usize> {
    let files = limit_files(&read_to_string("/proc/self/cgroup").ok()?);
    let limits = files.iter().filter_map(|file| read_to_string(file).ok()?.trim().parse().ok());
    // Version 1 writes a huge number for no limit.
    limits.map(|bytes: usize| bytes >> 20).min().filter(|limit| *limit < machine_mib())
}

/// The files with the limits of the process's control group and of those above it. A container has only the last one.
fn limit_files(groups: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for line in groups.lines() {
        let (mount, file, group) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
            [_, "", group] => ("/sys/fs/cgroup", "memory.max", group),
            [_, "memory", group] => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes", group),
            _ => continue,
        };
        let above = Path::new(group.trim_start_matches('/')).ancestors();
        files.extend(above.map(|group| Path::new(mount).join(group).join(file)));
    }
    files
}

/// The Debian package hides `/proc/meminfo` from the service.
fn machine_mib() -> usize {
    let info = rustix::system::sysinfo();
    (info.totalram as usize).saturating_mul(info.mem_unit as usize) >> 20
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limits_of_all_groups_above_the_process_count() {
        let files = |groups| limit_files(groups).into_iter().map(PathBuf::into_os_string);
        let of_v2 = ["system.slice/leat.service/", "system.slice/", ""];
        let of_v2 = of_v2.map(|group| format!("/sys/fs/cgroup/{group}memory.max"));
        assert!(files("0::/system.slice/leat.service\n").eq(of_v2.iter().map(String::as_str)));
        let of_v1 = ["/sys/fs/cgroup/memory/memory.limit_in_bytes"];
        assert!(files("5:cpu,cpuacct:/a\n4:memory:/\n").eq(of_v1));
    }

    #[test]
    fn the_budgets_of_each_role_leave_room_within_any_limit() {
        for limit in [128, 200, 1024, 65_536] {
            let it = Budgets::within(limit);
            let stream =
                it.tail + it.reads + 2 * it.calls + it.replication_sent + it.replication_received;
            let stream = stream + it.receipts;
            let gateway = it.requests + it.lease_tables + it.events + it.video;
            assert!(stream <= limit * 9 / 16 && it.delivery <= limit / 4, "{limit}: {it:?}");
            assert!(stream + it.pack + it.tier <= limit * 25 / 32, "{limit}: {it:?}");
            assert!(gateway <= limit * 7 / 8, "{limit}: {it:?}");
            let it = Budgets::of_all_roles(limit);
            let logs = it.tail + it.reads + it.pack + it.receipts + it.tier;
            let services = it.requests + it.lease_tables + it.events + it.video + it.delivery;
            assert!(logs + services <= limit * 4 / 5, "{limit}: {it:?}");
        }
    }
}
