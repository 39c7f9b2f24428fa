//! The condition types and reasons that all resources share.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};

/// The types of conditions.
pub mod types {
    /// True when the spec is valid. The message lists all errors.
    pub const ACCEPTED: &str = "Accepted";
    /// True when the resource does its job now.
    pub const READY: &str = "Ready";
    /// True while the operator carries out a change.
    pub const PROGRESSING: &str = "Progressing";
    /// True when the service is impaired: slower, or with pods missing.
    pub const DEGRADED: &str = "Degraded";
    /// For Helm, Flux and other users of kstatus: present while the spec has not taken effect.
    pub const RECONCILING: &str = "Reconciling";
    /// For the same tools: present while the spec cannot take effect without a change by a user.
    pub const STALLED: &str = "Stalled";
}

/// The reasons of conditions. Events use the same ones.
pub mod reasons {
    /// Accepted is True: the spec is valid.
    pub const VALID: &str = "Valid";
    /// Accepted is False: the spec has errors.
    pub const INVALID: &str = "Invalid";
    /// Accepted is False: this version of the operator cannot parse the resource.
    pub const UNREADABLE: &str = "Unreadable";
    /// Accepted is False: an object that the operator needs for the resource cannot be created.
    pub const REFUSED: &str = "Refused";
    /// Accepted is False: the status has no room for the shards that a reshard would create and
    /// close.
    pub const STATUS_FULL: &str = "StatusFull";
    /// Ready is True: all pods that take records of the stream are ready.
    pub const SERVING: &str = "Serving";
    /// Degraded is True: settings of the resource have no effect in this version.
    pub const NOT_IMPLEMENTED: &str = "NotImplemented";
    /// Ready is False: a pod that takes records of the resource is not ready.
    pub const PODS_NOT_READY: &str = "PodsNotReady";
    /// Ready is False: pods or volumes of a deleted resource with the same name still exist.
    pub const FORMER_PODS: &str = "FormerPods";
    /// Ready is False: the pods have not opened the shards yet.
    pub const SHARDS_NOT_OPEN: &str = "ShardsNotOpen";
    /// Ready is False, or Degraded is True: shards refuse requests, or their pod does not answer.
    pub const SHARDS_UNAVAILABLE: &str = "ShardsUnavailable";
    /// Ready is False: the pods are ready, but have not reported on the current spec yet.
    pub const UNCONFIRMED: &str = "Unconfirmed";
    /// Ready is False: the application is reading its state and its tables.
    pub const STARTING: &str = "Starting";
    /// Ready is False: the SQL of the application does not compile.
    pub const INVALID_CODE: &str = "InvalidCode";
    /// Ready is False: Leat was uninstalled.
    pub const UNINSTALLED: &str = "Uninstalled";
    /// Ready is False, or Progressing is True: no gateway has created a data key under the master
    /// key in the spec yet.
    pub const DATA_KEY_MISSING: &str = "DataKeyMissing";
    /// Ready is False: the source Stream does not exist or is not in service.
    pub const SOURCE_NOT_READY: &str = "SourceNotReady";
    /// Ready is True: records are delivered.
    pub const DELIVERING: &str = "Delivering";
    /// Ready is True: the application runs.
    pub const RUNNING: &str = "Running";
    /// Ready is False: the application is meant to be stopped.
    pub const STOPPED: &str = "Stopped";
    /// Ready is False: the files of the snapshot are being written.
    pub const CREATING: &str = "Creating";
    /// Ready is True: applications can start from the snapshot.
    pub const STORED: &str = "Stored";
    /// Ready is False: the snapshot could not be taken or imported.
    pub const FAILED: &str = "Failed";
    /// Ready is False: the resource is being deleted.
    pub const DELETING: &str = "Deleting";
    /// Progressing is True: shards are being split or merged.
    pub const RESHARDING: &str = "Resharding";
    /// Progressing is True: replicas of shards are being added, moved or removed.
    pub const REPLICATING: &str = "Replicating";
    /// Progressing is True: pods are being created or replaced.
    pub const ROLLING_OUT: &str = "RollingOut";
    /// Progressing is False: no change is pending.
    pub const UP_TO_DATE: &str = "UpToDate";
    /// Degraded is False, with a note: the kernel or the seccomp profile of a pod denies io_uring.
    pub const IO_URING_REFUSED: &str = "IoUringRefused";
    /// Degraded is False, with a note: the stream has one replica, and nobody has chosen that.
    pub const SINGLE_REPLICA: &str = "SingleReplica";
    /// Degraded is False, with a note: a higher format level would free disk space.
    pub const FORMAT_LEVEL_LOW: &str = "FormatLevelLow";
    /// Degraded is False, with a note: the loss of one node would stop a replicated shard.
    pub const REPLICAS_SHARE_NODE: &str = "ReplicasShareNode";
    /// The same for a zone.
    pub const REPLICAS_SHARE_ZONE: &str = "ReplicasShareZone";
    /// Degraded is True: a replica does not work, although its pod is ready.
    pub const REPLICAS_MISSING: &str = "ReplicasMissing";
    /// Degraded is False, with a note: a detector reports each object as a known face.
    pub const IDENTITIES_MISSING: &str = "IdentitiesMissing";
    /// Degraded is True: uploads, reads or deletions in the bucket of tiered storage fail or are late.
    pub const BUCKET_FAILS: &str = "BucketFails";
    /// Degraded is True: a volume has not grown to `storage.size`.
    pub const VOLUME_TOO_SMALL: &str = "VolumeTooSmall";
    /// Degraded is False, with a note: a volume is larger than `storage.size`.
    pub const VOLUME_CANNOT_SHRINK: &str = "VolumeCannotShrink";
    /// Degraded is True: the memory limit of the pods is too low for their budgets.
    pub const MEMORY_LOW: &str = "MemoryLow";
    /// Degraded is True: a pod that stores records of the stream is not ready, or a pod cannot start.
    pub const PODS_MISSING: &str = "PodsMissing";
    /// Ready is False and Degraded is True: the destination or the backup bucket returns errors.
    pub const DESTINATION_FAILS: &str = "DestinationFails";
    /// Ready is False and Degraded is True: the application cannot go on at the moment.
    pub const APPLICATION_WAITS: &str = "ApplicationWaits";
    /// Degraded is True: a new version of the application could not start, so the previous one runs
    /// again.
    pub const ROLLED_BACK: &str = "RolledBack";
    /// Degraded is False.
    pub const HEALTHY: &str = "Healthy";
}

/// The new state of one condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConditionState {
    /// The type of the condition: one of [`types`].
    pub condition: &'static str,
    /// True for status `True`, false for status `False`.
    pub holds: bool,
    /// One of [`reasons`].
    pub reason: &'static str,
    /// The explanation for users.
    pub message: String,
}

/// Returns conditions with these new states. The transition time of a condition changes only with
/// its status. Conditions of `current` without a new state are left out.
#[must_use]
pub fn update(
    current: &[Condition],
    states: &[ConditionState],
    generation: i64,
    now: &Time,
) -> Vec<Condition> {
    let condition = |state: &ConditionState| {
        let status = if state.holds { "True" } else { "False" };
        let before = current.iter().find(|c| c.type_ == state.condition && c.status == status);
        Condition {
            type_: state.condition.to_owned(),
            status: status.to_owned(),
            reason: state.reason.to_owned(),
            message: state.message.clone(),
            observed_generation: Some(generation),
            last_transition_time: before.map_or(now, |c| &c.last_transition_time).clone(),
        }
    };
    states.iter().map(condition).collect()
}
