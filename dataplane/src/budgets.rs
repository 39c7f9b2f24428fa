//! The memory budgets of a process, which follow the limit of its container.

/// The limit for which the budgets are stated. They are the same without a limit.
const STANDARD_MIB: usize = 1024;
/// The files with the limit, in the two versions of cgroups.
const LIMIT_FILES: [&str; 2] =
    ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"];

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
    /// For fragments that are converted for players, and as much for video that waits for clients.
    playback: usize,
}

impl Budgets {
    /// The budgets of a pod, in which the limit is the only setting for memory.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn of_pod() -> Budgets {
        Budgets::within(limit_mib().unwrap_or(STANDARD_MIB))
    }

    /// The default budgets of `leat standalone`, which has flags for larger ones.
    pub(crate) fn of_standalone() -> Budgets {
        Budgets::within(limit_mib().map_or(STANDARD_MIB, |limit| limit.min(STANDARD_MIB)))
    }

    pub(crate) fn video_memory(self) -> video_store::VideoMemory {
        video_store::VideoMemory::new(u32::try_from(self.playback << 10).unwrap_or(u32::MAX))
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
            playback: share(256),
        }
    }
}

/// The memory that this process can use: that of its container, or of the machine.
pub(crate) fn available_bytes() -> usize {
    limit_mib().unwrap_or_else(machine_mib) << 20
}

fn limit_mib() -> Option<usize> {
    let text = LIMIT_FILES.iter().find_map(|file| std::fs::read_to_string(file).ok())?;
    // Version 1 writes a huge number for no limit.
    Some(text.trim().parse::<usize>().ok()? >> 20).filter(|limit| *limit < machine_mib())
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
    fn the_budgets_of_each_role_leave_room_within_any_limit() {
        for limit in [128, 200, 1024, 65_536] {
            let it = Budgets::within(limit);
            let stream =
                it.tail + it.reads + 2 * it.calls + it.replication_sent + it.replication_received;
            let stream = stream + it.receipts;
            let gateway = it.requests + it.lease_tables + it.events + 2 * it.playback;
            assert!(stream <= limit * 9 / 16 && it.delivery <= limit / 4, "{limit}: {it:?}");
            assert!(stream + it.pack + it.tier <= limit * 25 / 32, "{limit}: {it:?}");
            assert!(gateway <= limit * 7 / 8, "{limit}: {it:?}");
        }
    }
}
