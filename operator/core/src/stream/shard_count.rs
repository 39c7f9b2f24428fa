//! The number of shards in the spec. `kubectl scale` and autoscalers read it there and refuse a
//! stream without it, so the operator writes the number if the user does not.
//!
//! The operator writes it as a field manager of its own, so that the API server records who owns
//! the value: a user who writes another number becomes its owner. A number of the operator never
//! overrides settings of a user. The operator removes it when a user writes a different number of
//! boundaries or sets mode OnDemand.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use model::Boundaries;
use resource_rules::{ValidMode, ValidStream, encode_boundaries, is_count_of, names};
use resources::{Mode, Stream};

use super::plan::Plan;

/// A change of the fields of a stream that decide on its shards and their replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SpecEdit {
    /// Write the number of shards, and their boundaries if they are not uniform.
    Write {
        /// The new `spec.shardCount`.
        shard_count: u32,
        /// The new `spec.shardBoundaries`.
        shard_boundaries: Option<Vec<String>>,
    },
    /// Remove the values that the operator wrote.
    Release {
        /// True to remove `spec.shardBoundaries` as well.
        shard_boundaries: bool,
    },
    /// Write the number of replicas.
    Replicas(u32),
    /// Remove an annotation that names lost shards.
    RemoveAnnotation(&'static str),
}

/// True when a number that the operator wrote contradicts later settings of a user.
pub(super) fn is_outdated(stream: &Stream) -> bool {
    let ours = is_ours(stream, "f:shardCount");
    let Some(count) = stream.spec.shard_count.filter(|_| ours) else { return false };
    let boundaries = stream.spec.shard_boundaries.as_deref();
    stream.spec.mode == Some(Mode::OnDemand)
        || boundaries.is_some() && !is_count_of(boundaries, count)
}

/// The edit that removes the operator's values.
pub(super) fn release(stream: &Stream) -> SpecEdit {
    SpecEdit::Release { shard_boundaries: is_ours(stream, "f:shardBoundaries") }
}

/// The number to write into the spec of a new stream, together with the finalizer.
pub(super) fn for_new_stream(stream: &Stream, valid: &ValidStream) -> Option<SpecEdit> {
    let is_needed = valid.mode == ValidMode::Provisioned && stream.spec.shard_count.is_none();
    let is_new = stream.status.as_ref().is_none_or(|status| status.shards.is_empty());
    let boundaries = valid.boundaries.as_ref().map_or(1, |all| all.starting().len());
    let shard_count = u32::try_from(boundaries).ok()?;
    let write = SpecEdit::Write { shard_count, shard_boundaries: None };
    (is_needed && is_new).then_some(write)
}

/// The number to write into the spec of a stream that is in its desired state.
pub(super) fn missing(stream: &Stream, plan: &Plan<'_>) -> Option<SpecEdit> {
    let is_settled = plan.phase == "ACTIVE" && plan.no_room.is_none();
    let is_needed = plan.valid.mode == ValidMode::Provisioned && stream.spec.shard_count.is_none();
    if !is_settled || !is_needed {
        return None;
    }
    let count = u32::try_from(plan.desired.starting().len()).ok()?;
    let is_uniform = Boundaries::uniform(count).is_ok_and(|uniform| uniform == plan.desired);
    let are_boundaries_known = is_uniform || stream.spec.shard_boundaries.is_some();
    let shard_boundaries = (!are_boundaries_known).then(|| encode_boundaries(&plan.desired));
    Some(SpecEdit::Write { shard_count: count, shard_boundaries })
}

/// The fields of a spec that set the number of shards, as managed fields name them.
pub const SHARDS_FIELDS: [&str; 2] = ["f:shardCount", "f:shardBoundaries"];

/// True when this manager owns the field of the spec.
#[must_use]
pub fn is_owner(managed: &ManagedFieldsEntry, field: &str) -> bool {
    managed.fields_v1.as_ref().is_some_and(|fields| !fields.0["f:spec"][field].is_null())
}

/// True when the operator is the only owner of the field.
fn is_ours(stream: &Stream, field: &str) -> bool {
    let managers = stream.metadata.managed_fields.iter().flatten();
    let mut owners = managers.filter(|manager| is_owner(manager, field)).peekable();
    owners.peek().is_some()
        && owners.all(|owner| owner.manager.as_deref() == Some(names::SHARDS_MANAGER))
}
