//! Turns the changes of a replica into metrics and log lines.

use std::mem;
use std::path::{Path, PathBuf};

use membership::Members;
use replica::{FollowerFault, Replica};
use storage::Storage;

use crate::metrics::{Metrics, ReplicaMetrics};

pub(super) struct ReplicaObserver {
    metrics: ReplicaMetrics,
    directory: PathBuf,
    /// The part of each of the pod's gauges that this replica has added.
    shares: [i64; 3],
    serving_term: Option<u64>,
    campaign_term: Option<u64>,
    members_version: u64,
    is_disk_full: bool,
}

impl ReplicaObserver {
    pub(super) fn new(metrics: &Metrics, directory: &Path) -> ReplicaObserver {
        ReplicaObserver {
            metrics: metrics.replicas.clone(),
            directory: directory.to_owned(),
            shares: [0; 3],
            serving_term: None,
            campaign_term: None,
            members_version: 0,
            is_disk_full: false,
        }
    }

    pub(super) fn observe(&mut self, replica: &Replica<impl Storage>) {
        let (directory, term, members) =
            (self.directory.display(), replica.serving_term(), replica.members());
        if update(&mut self.campaign_term, replica.campaign_term()) && self.campaign_term.is_some()
        {
            self.metrics.elections.inc();
        }
        if update(&mut self.serving_term, term) && term.is_some() {
            self.metrics.leader_changes.inc();
            tracing::info!(%directory, term, "this pod is the new leader of a shard");
        }
        if update(&mut self.members_version, members.version()) && term.is_some() {
            let (version, members) = (members.version(), describe(members));
            tracing::info!(%directory, version, members, "the members of a shard have changed");
        }
        if update(&mut self.is_disk_full, replica.is_disk_full()) && self.is_disk_full {
            tracing::error!(%directory, "the disk is full, a replica does not answer until there is space");
        }
        let is_behind = replica.follower_fault() == Some(FollowerFault::Behind);
        self.set_shares([
            term.is_some().into(),
            is_behind.into(),
            replica.lag_entries().cast_signed(),
        ]);
    }

    fn set_shares(&mut self, shares: [i64; 3]) {
        let ReplicaMetrics { leaders, followers_behind, lag_entries, .. } = &self.metrics;
        let changes = mem::replace(&mut self.shares, shares).into_iter().zip(shares);
        for (gauge, (before, after)) in
            [leaders, followers_behind, lag_entries].into_iter().zip(changes)
        {
            if before != after {
                gauge.inc_by(after - before);
            }
        }
    }
}

impl Drop for ReplicaObserver {
    fn drop(&mut self) {
        self.set_shares([0; 3]);
    }
}

/// Returns true if the value has changed.
fn update<T: Copy + PartialEq>(known: &mut T, current: T) -> bool {
    mem::replace(known, current) != current
}

fn describe(members: &Members) -> String {
    let each = members.list().iter().map(|member| format!("{} ({:?})", member.pod, member.role));
    each.collect::<Vec<_>>().join(", ")
}
