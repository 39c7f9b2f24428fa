//! The operator's decisions: which objects a resource needs, in which order they are changed, and
//! what its status reports. All functions are pure: no client, no clock, no file.

mod analytics;
mod changes;
pub mod deleted;
mod delivery;
mod difference;
pub mod labels;
mod lease_table;
mod lost_volumes;
pub mod manifests;
mod nodes;
mod obstacles;
mod pod_owners;
mod pod_states;
mod status;
mod stream;
mod unreconciled;
mod video;
mod workload;

pub use analytics::flink::{
    EndedTask, FlinkChildren, FlinkDecision, FlinkLoad, FlinkObserved, JobObserved, JobRequest,
    LoadHistory, NamedStream, ProgramKeys, RunSettings, SnapshotObserved, SnapshotProgress,
    SnapshotStep, StorageTask, TaskFailure, autoscales, choose_parallelism, decide_flink,
    decide_snapshot, flink_config_maps, flink_job_id, flink_job_record,
    flink_status_after_deletion, snapshot_source, snapshot_trigger,
};
pub use analytics::sql::{adopt_claim, has_outdated_claim_template};
pub use changes::ObjectChange;
pub use delivery::drain::{Drain, drain};
pub use delivery::has_named_source;
pub use difference::first_difference;
pub use lease_table::decide_lease_table;
pub use lost_volumes::{LostVolume, is_volume_lost, volume_zones};
pub use nodes::{can_take_pod, is_stranded};
pub use obstacles::{Obstacles, UnreadyPod};
pub use pod_owners::{Children, is_orphaning, is_ours, is_owned_by};
pub use status::report_rejection;
pub use stream::{
    BoundClaim, Decision, Finalizer, FormerStreams, Observed, PodAnswer, PodCheck, PodLogs,
    PodReply, PodRestart, Removal, RestartKind, SHARDS_FIELDS, ShardAction, ShardFailure,
    ShardRequest, SpecEdit, VolumeClaims, decide, failure_reason, has_replicas, is_owner,
    needs_nodes, owners,
};
pub use unreconciled::{deleting, uninstalled, unreadable};
pub use workload::{Workload, WorkloadDecision, WorkloadObserved};
