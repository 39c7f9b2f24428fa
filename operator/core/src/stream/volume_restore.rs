//! Restores a new stream from the logs that a former stream has left on its volumes.
//!
//! ```text
//!  all pods list their former streams ──► the status gets the shards ──► the newest replicas lead ──► the shards are closed
//! ```
//!
//! The status has no shards until all pods have answered. The restored shards get children, as in a restore from a bucket:
//! the former stream may have given their next sequence numbers to other records. Fixed shards stay open.

use std::collections::BTreeSet;
use std::time::Duration;

use membership::Placement;
use model::{Boundaries, ShardId, ShardState, UnixMillis};
use resource_rules::identity::{
    FormerStream, VolumeRequest, annotated_shards, annotated_uid, annotation,
};
use resource_rules::{Topology, names, stream_uid};
use resources::{Stream, StreamConsumer, StreamOrigin};

use super::{FormerStreams, Observed, ShardAction, ShardRequest, lost_shards, replicas};

/// The time after the restore of a stream in which the other streams of its pool are expected.
const POOL_RESTORE_MAX: Duration = Duration::from_hours(1);

/// The former stream that a new one looks for.
#[derive(Clone, Copy)]
enum Wanted<'a> {
    /// The stream is a copy of the one that began with this uid.
    Original(&'a str),
    /// The stream is a copy from a version that wrote no identity.
    Newest,
    Requested(Option<u64>),
}

/// The state with which a restored stream begins.
pub(super) struct Restored {
    pub(super) topology: Topology,
    /// Those of the former stream's open shards.
    pub(super) boundaries: Boundaries,
    pub(super) origins: Vec<StreamOrigin>,
    pub(super) consumers: Vec<StreamConsumer>,
}

fn wanted(stream: &Stream) -> Option<Wanted<'_>> {
    let metadata = &stream.metadata;
    match VolumeRequest::of(metadata).ok()? {
        Some(VolumeRequest::Ignore) => return None,
        Some(VolumeRequest::Restore(id)) => return Some(Wanted::Requested(id)),
        None => {}
    }
    if annotation(metadata, names::IDENTITY).is_none() {
        // The operator adds the identity together with its finalizer.
        let has_finalizer = metadata.finalizers.iter().flatten().any(|it| it == names::FINALIZER);
        return (has_finalizer && has_no_shards(stream)).then_some(Wanted::Newest);
    }
    // A hidden stream has the identity of its owner.
    let owners = metadata.owner_references.iter().flatten().map(|owner| &owner.uid);
    let mut current = owners.chain(&metadata.uid);
    annotated_uid(metadata).filter(|uid| !current.any(|it| it == uid)).map(Wanted::Original)
}

fn has_no_shards(stream: &Stream) -> bool {
    stream.status.as_ref().is_none_or(|status| status.shards.is_empty())
}

pub(super) fn is_searching(stream: &Stream) -> bool {
    has_no_shards(stream) && wanted(stream).is_some()
}

/// True while volumes can have records that no status lists. Their pods must run, and a scale-down would delete them.
pub(super) fn needs_all_volumes(stream: &Stream, observed: &Observed, now: UnixMillis) -> bool {
    let expects_others = |member: &Stream| {
        let created = member.created().map_or(0, |time| time.0.as_millisecond());
        let age = now.since(UnixMillis(u64::try_from(created).unwrap_or(0)));
        member.spec.pool.is_some() && wanted(member).is_some() && age < POOL_RESTORE_MAX
    };
    let mut members = std::iter::once(stream).chain(&observed.neighbours);
    members.any(|member| is_searching(member) || expects_others(member))
}

/// Returns `None` if the stream is a copy that has come without its volumes.
///
/// # Errors
/// The reason why the stream has to wait for a user.
pub(super) fn restore(
    stream: &Stream,
    on_pods: &FormerStreams,
    now: UnixMillis,
) -> Result<Option<Restored>, String> {
    let with_advice = |why| {
        let name = names::RESTORE_VOLUMES;
        format!("{why}. To begin without these records, set the annotation {name} to \"false\"")
    };
    let Some(former) = choose(stream, on_pods).map_err(with_advice)? else { return Ok(None) };
    let copies = on_pods.values().flatten().filter(|it| is_same(it, former));
    let logs = copies.flat_map(|it| &it.logs).copied().map(ShardId).collect();
    check(stream, former)
        .and_then(|()| plan(stream, &former.resource, &logs, now))
        .map_err(with_advice)
}

fn is_same(one: &FormerStream, other: &FormerStream) -> bool {
    one.resource.metadata.uid == other.resource.metadata.uid
}

/// The newest version of the wanted stream on any volume.
fn choose<'a>(
    stream: &Stream,
    on_pods: &'a FormerStreams,
) -> Result<Option<&'a FormerStream>, String> {
    let Some(wanted) = wanted(stream) else { return Ok(None) };
    let is_wanted = |FormerStream { resource, .. }: &&FormerStream| match wanted {
        Wanted::Original(uid) => {
            [annotated_uid(&resource.metadata), resource.metadata.uid.as_deref()]
                .contains(&Some(uid))
        }
        Wanted::Requested(Some(id)) => stream_uid(resource) == Some(id),
        Wanted::Requested(None) | Wanted::Newest => true,
    };
    let mut found = Vec::from_iter(on_pods.values().flatten().filter(is_wanted));
    found.sort_by_key(|FormerStream { resource, .. }| {
        let version =
            resource.metadata.resource_version.as_ref().and_then(|it| it.parse::<u64>().ok());
        std::cmp::Reverse((
            resource.created().map(|time| time.0),
            resource.metadata.uid.clone(),
            version,
        ))
    });
    found.dedup_by(|one, other| is_same(one, other));
    match (wanted, &found[..]) {
        (Wanted::Requested(_), []) => {
            Err("the volumes have no records of such a stream".to_owned())
        }
        (Wanted::Requested(_), [_, _, ..]) => {
            let id = |it: &&FormerStream| format!("{:016x}", stream_uid(&it.resource).unwrap_or(0));
            Err(format!(
                "several streams had this name; put one id into the annotation {}, the newest first: {}",
                names::RESTORE_VOLUMES,
                Vec::from_iter(found.iter().map(id)).join(", ")
            ))
        }
        _ => Ok(found.first().copied()),
    }
}

fn check(
    stream: &Stream,
    FormerStream { resource: former, has_key, .. }: &FormerStream,
) -> Result<(), String> {
    let hours =
        |it: &Stream| it.spec.retention_period_hours.unwrap_or(model::limits::RETENTION_HOURS_MIN);
    let set = names::stateful_set(former);
    if former.has_owner_resource() && !stream.has_owner_resource() {
        let owner = former.metadata.owner_references.iter().flatten().next();
        let (kind, name) = owner.map_or(("", ""), |owner| (&owner.kind, &owner.name));
        Err(format!(
            "the records on the volumes belong to {kind} {name}; restore that resource too"
        ))
    } else if set != names::stateful_set(stream) {
        Err(format!("the volumes belong to the StatefulSet {set}; use the earlier pool"))
    } else if hours(stream) < hours(former) {
        let kept = hours(former);
        Err(format!(
            "the records were kept for {kept} hours; set at least this retention, which you can lower later"
        ))
    } else if !has_key {
        Err("the records are encrypted under another master key; install the earlier key file, use the earlier namespace, \
             and restart the pods".to_owned())
    } else {
        Ok(())
    }
}

/// `logs` has the shards with a log on any volume.
fn plan(
    stream: &Stream,
    former: &Stream,
    logs: &BTreeSet<ShardId>,
    now: UnixMillis,
) -> Result<Option<Restored>, String> {
    let status = former.status.clone().unwrap_or_default();
    let Some(mut topology) = Topology::of(&status).map_err(|error| error.to_string())? else {
        return Ok(None);
    };
    check_logs(stream, &topology, logs)?;
    // The other shards are placed like new ones.
    topology.placements.retain(|shard, placement| {
        let has_log = logs.contains(shard) && placement.log.is_some();
        placement.only_candidate = Some(Placement::NO_CANDIDATE);
        has_log || topology.pods.remove(shard).is_none()
    });
    topology.pods.retain(|shard, _| logs.contains(shard));
    let (closed, boundaries) =
        topology.shards.clone().restored(now).ok_or("no shard ids are left")?;
    let oldest = topology.shards.shards().first().map_or(0, |shard| shard.id.0);
    topology.shards = if stream.has_fixed_shards() { topology.shards.pending() } else { closed };
    let origin = StreamOrigin::on_volumes(former, stream_uid(former).unwrap_or(0));
    let origins = status.origins.into_iter().filter(|it| oldest < it.next_shard).chain([origin]);
    Ok(Some(Restored {
        topology,
        boundaries,
        origins: origins.collect(),
        consumers: status.consumers,
    }))
}

/// A shard without a log would come back empty, so a user has to agree.
fn check_logs(stream: &Stream, former: &Topology, logs: &BTreeSet<ShardId>) -> Result<(), String> {
    let abandoned = annotated_shards(stream, names::ABANDON_SHARDS).unwrap_or_default();
    let opened = former.shards.shards().iter().filter(|shard| shard.state != ShardState::Pending);
    let missing = Vec::from_iter(opened.map(|shard| shard.id).filter(|id| !logs.contains(id)));
    let Some(first) = missing.iter().find(|id| !abandoned.contains(id)) else { return Ok(()) };
    let pods = former.wanted_pods(*first).join(", ");
    let why = format!("no volume has the log of {first}, which was on {pods}; restore all volumes");
    Err(match stream.has_fixed_shards() {
        true => why,
        false => {
            let command = lost_shards::command(stream, names::ABANDON_SHARDS, &missing);
            format!("{why}, or accept the loss of such shards: {command}")
        }
    })
}

/// Lets the newest replica of each shard lead, until a majority has its log. Then no election can drop committed entries.
/// Returns the requests for the logs of the shards that are not that far, and what only a user can mend.
pub(super) fn elect_newest_replicas(
    stream: &Stream,
    topology: &mut Topology,
    observed: &Observed,
) -> (Vec<ShardRequest>, Option<String>) {
    let recovered = annotated_shards(stream, names::RECOVER_SHARDS).unwrap_or_default();
    let (mut requests, mut lost) = (Vec::new(), Vec::new());
    for (shard, placement) in
        topology.placements.iter_mut().filter(|(_, it)| it.only_candidate.is_some())
    {
        let pods = placement.pods().cloned().collect();
        requests.push(ShardRequest { pods, shard: *shard, action: ShardAction::Inspect });
        let Some(remaining) = replicas::remaining(*shard, placement, observed) else { continue };
        let Some((best, members)) = replicas::newest(&remaining) else {
            lost.push(*shard);
            continue;
        };
        let mut equal = remaining.clone();
        equal.retain(|(it, _)| (it.last_term, it.last_index) == (best.last_term, best.last_index));
        if replicas::has_quorum(members, &equal) {
            placement.only_candidate = None;
        } else if replicas::has_quorum(members, &remaining) {
            placement.only_candidate = Some(best.member);
        } else if recovered.contains(shard) {
            placement.only_candidate = None;
            placement.recover_from(best.member);
        } else {
            lost.push(*shard);
        }
    }
    let failure = lost.first().map(|first| {
        format!(
            "most replicas of {first} are missing. {}",
            lost_shards::advice(stream, topology, &lost)
        )
    });
    (requests, failure)
}
