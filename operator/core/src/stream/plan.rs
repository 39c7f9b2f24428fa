//! The shards of a stream: their desired state, and the next step towards it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::{
    Boundaries, LogState, Offset, ReshardStep, ScaleLimits, ShardId, ShardState, UnixMillis,
};
use resource_rules::{Topology, ValidMode, ValidStream, decode_boundaries, encode_boundaries};
use resources::{Stream, StreamStatus};

use super::{Observed, PodReply, ShardAction, ShardRequest, budget, lost_shards};
use crate::manifests::Settings;
use crate::stream::placement::{ShardCounts, pods_for};

/// The shards of a stream and their desired state.
pub(super) struct Plan<'a> {
    pub(super) valid: &'a ValidStream,
    pub(super) set_name: &'a str,
    pub(super) desired: Boundaries,
    pub(super) topology: Topology,
    /// The shards of other streams on the pods of the set.
    pub(super) others: ShardCounts,
    /// The number of open shards that these other streams should have.
    pub(super) others_open: u32,
    pub(super) per_pod: u32,
    pub(super) pending: PendingRequests,
    pub(super) phase: &'static str,
    pub(super) failures: Vec<String>,
    /// The reason why a wanted reshard cannot begin.
    pub(super) no_room: Option<String>,
}

/// The next requests to pods, or the pods that must become ready first.
#[derive(Clone, Debug, Default)]
pub(super) struct PendingRequests {
    pub(super) requests: Vec<ShardRequest>,
    pub(super) unready_pods: BTreeSet<String>,
}

impl PendingRequests {
    /// Holds all requests back until every pod concerned is ready. If a shard were closed while the
    /// pod of its child is down, its records would have no place to go. Besides, the name of a pod
    /// that is starting is not in DNS yet, and the failed lookup would be cached, usually for 30 s.
    fn new(requests: Vec<ShardRequest>, observed: &Observed) -> PendingRequests {
        let pods = requests.iter().map(|request| &request.pod);
        let unready_pods: BTreeSet<String> =
            pods.filter(|pod| !observed.pods_ready.contains(*pod)).cloned().collect();
        PendingRequests {
            requests: if unready_pods.is_empty() { requests } else { Vec::new() },
            unready_pods,
        }
    }

    fn is_done(&self) -> bool {
        self.requests.is_empty() && self.unready_pods.is_empty()
    }
}

impl<'a> Plan<'a> {
    pub(super) fn new(
        valid: &'a ValidStream,
        status: &StreamStatus,
        topology: Option<Topology>,
        observed: &Observed,
        set_name: &'a str,
        settings: &Settings,
    ) -> Plan<'a> {
        let was_desired = decode_boundaries(&status.desired_boundaries).ok();
        let desired = match (&valid.mode, &valid.boundaries) {
            (ValidMode::OnDemand { min, max }, _) => {
                let limits = ScaleLimits { min: *min, max: *max };
                let by_load = by_load(topology.as_ref(), was_desired.as_ref(), observed, limits);
                let desired = by_load.or(was_desired);
                desired.unwrap_or_else(|| uniform(ON_DEMAND_SHARDS.clamp(*min, *max)))
            }
            (ValidMode::Provisioned, Some(boundaries)) => boundaries.clone(),
            (ValidMode::Provisioned, None) => was_desired.unwrap_or_else(|| uniform(1)),
        };
        let (others, others_open) = others(&observed.neighbours, set_name);
        let is_new = topology.is_none();
        let topology = topology.unwrap_or_else(|| Topology {
            shards: model::ShardMap::new(&desired, UnixMillis(0)),
            pods: BTreeMap::new(),
        });
        Plan {
            valid,
            set_name,
            desired,
            topology,
            others,
            others_open,
            per_pod: if valid.pool { settings.pool_shards_per_pod } else { valid.shards_per_pod },
            pending: PendingRequests::default(),
            phase: if is_new { "CREATING" } else { phase_before(status) },
            failures: Vec::new(),
            no_room: None,
        }
    }

    /// Makes the next change of the topology, or finds the requests that must succeed before it.
    pub(super) fn advance(
        &mut self,
        stream: &Stream,
        status: &StreamStatus,
        observed: &Observed,
        now: UnixMillis,
    ) {
        if self.topology.pods.is_empty() {
            self.topology.shards = model::ShardMap::new(&self.desired, now);
            self.place();
            return;
        }
        self.remove_expired(now.saturating_sub(observed.clock_jump));
        let abandoned = lost_shards::abandoned(stream, &self.topology, observed);
        if self.topology.shards.is_changing() {
            self.continue_reshard(&abandoned, observed);
            return;
        }
        if !abandoned.is_empty() {
            self.abandon(&abandoned, now);
            return;
        }
        let wave = model::plan(&self.topology.shards, &self.desired);
        let wave =
            if wave.is_empty() || self.check_room(stream, status) { wave } else { Vec::new() };
        wave.iter().for_each(|reshard| self.topology.shards.begin(reshard, now));
        if wave.is_empty() {
            self.phase = "ACTIVE";
        } else {
            self.phase = "UPDATING";
            self.place();
        }
    }

    /// Removes the closed ones of these shards, and begins to replace the others.
    fn abandon(&mut self, shards: &BTreeSet<ShardId>, now: UnixMillis) {
        forget_lost(&mut self.topology, shards);
        for id in self.topology.shards.in_state(ShardState::Open) {
            if shards.contains(&id) {
                self.topology.shards.begin_replacement(id, now);
                self.phase = "UPDATING";
            }
        }
        self.place();
    }

    /// Returns true when the status has room for the result of the reshard. If not, the current
    /// shards become the desired ones.
    fn check_room(&mut self, stream: &Stream, status: &StreamStatus) -> bool {
        let (topology, desired) = (&self.topology, &self.desired);
        self.no_room = budget::no_room(stream, status, topology, desired, self.set_name);
        if self.no_room.is_some() {
            self.desired =
                topology.shards.boundaries().expect("shards that do not change are open");
        }
        self.no_room.is_none()
    }

    /// Continues a reshard in progress.
    fn continue_reshard(&mut self, abandoned: &BTreeSet<ShardId>, observed: &Observed) {
        let failed = observed.replies.iter().filter_map(|(shard, reply)| match reply {
            PodReply::Failed(why) => Some(format!("{shard}: {why}")),
            _ => None,
        });
        self.failures.extend(failed);
        self.pending = continue_reshard(&mut self.topology, abandoned, observed);
        if !self.pending.is_done() {
            return;
        }
        let is_done = model::plan(&self.topology.shards, &self.desired).is_empty();
        self.phase = if is_done { "ACTIVE" } else { self.phase };
    }

    fn remove_expired(&mut self, now: UnixMillis) {
        let hours = u64::from(self.valid.retention_hours);
        let horizon = now.saturating_sub(Duration::from_secs(hours * 3600));
        let expired = self.topology.shards.forget_closed_before(horizon);
        // The pods delete the logs when they next compare them with the status.
        self.topology.pods.retain(|shard, _| !expired.contains(shard));
    }

    /// Assigns new shards to pods, out of the number of pods that the desired shards need.
    fn place(&mut self) {
        let pods = pods_for(self.desired_open(), self.per_pod);
        let mut held = self.held();
        held.place_shards(&mut self.topology, self.set_name, pods);
    }

    fn held(&self) -> ShardCounts {
        let mut held = self.others.clone();
        held.add_shards(&self.topology, self.set_name);
        held
    }

    /// The number of open shards that all streams of the set should have. During a reshard, there
    /// can be more for a moment, but no pods are added for them.
    fn desired_open(&self) -> u32 {
        let own = u32::try_from(self.desired.starting().len()).unwrap_or(u32::MAX);
        self.others_open.saturating_add(own)
    }

    /// The open shards of an on-demand stream, with their pods. Their load counts only while no
    /// reshard is in progress.
    pub(super) fn measured_shards(&self) -> Vec<(ShardId, String)> {
        let is_measured =
            matches!(self.valid.mode, ValidMode::OnDemand { .. }) && self.phase == "ACTIVE";
        let pods =
            |shard: &model::Shard| Some((shard.id, self.topology.pods.get(&shard.id)?.clone()));
        let open = self.topology.shards.owners().filter(|_| is_measured);
        open.filter_map(pods).collect()
    }

    pub(super) fn pods(&self) -> u32 {
        self.held().pods(self.desired_open(), self.per_pod)
    }

    pub(super) fn write_to(&self, status: &mut StreamStatus) {
        status.phase = Some(self.phase.to_owned());
        status.desired_boundaries = encode_boundaries(&self.desired);
        self.topology.write_to(status);
    }
}

/// The shards of other streams on the pods of a set, and the number of open shards that these
/// streams should have. With the current number of open shards, the set would grow and shrink again
/// while one of the streams is resharded.
fn others(neighbours: &[Stream], set_name: &str) -> (ShardCounts, u32) {
    let (mut held, mut wanted) = (ShardCounts::default(), 0);
    for neighbour in neighbours {
        let Some(status) = &neighbour.status else { continue };
        let mut own = status.desired_boundaries.len();
        // The reconcile of that stream reports an inconsistent status.
        if let Ok(Some(topology)) = Topology::of(status) {
            held.add_shards(&topology, set_name);
            if own == 0 {
                own = topology.shards.owners().len();
            }
        }
        wanted += u32::try_from(own).unwrap_or(u32::MAX);
    }
    (held, wanted)
}

/// Takes the next step of a reshard in progress, or returns the requests that must succeed first.
pub(super) fn continue_reshard(
    topology: &mut Topology,
    abandoned: &BTreeSet<ShardId>,
    observed: &Observed,
) -> PendingRequests {
    let log_state = |(shard, reply): (&ShardId, &PodReply)| match reply {
        PodReply::Opened => Some((*shard, LogState::Open)),
        PodReply::Closed { end, at } => Some((*shard, LogState::Closed { end: *end, at: *at })),
        PodReply::Removed | PodReply::Failed(_) => None,
    };
    // No pod can close a log that is lost.
    let lost =
        abandoned.iter().map(|id| (*id, LogState::Closed { end: Offset(0), at: UnixMillis(0) }));
    let logs = observed.replies.iter().filter_map(log_state).chain(lost).collect();
    let requests = |shards: &[ShardId], action: ShardAction| -> Vec<ShardRequest> {
        let pod = |shard: &ShardId| topology.pods.get(shard).cloned();
        let request =
            |shard: &ShardId| Some(ShardRequest { pod: pod(shard)?, shard: *shard, action });
        shards.iter().filter(|shard| !abandoned.contains(shard)).filter_map(request).collect()
    };
    match topology.shards.next_step(&logs) {
        ReshardStep::OpenChildren(children) => {
            PendingRequests::new(requests(&children, ShardAction::Open), observed)
        }
        ReshardStep::CloseParents(parents) => {
            // The pods open the children again: one may have lost its volume since its reply.
            let children = topology.shards.in_state(ShardState::Pending);
            let requests =
                [requests(&children, ShardAction::Open), requests(&parents, ShardAction::Close)]
                    .concat();
            PendingRequests::new(requests, observed)
        }
        ReshardStep::Finish(shards) => {
            topology.shards = shards;
            forget_lost(topology, abandoned);
            PendingRequests::default()
        }
    }
}

/// Removes the closed ones of these shards.
fn forget_lost(topology: &mut Topology, shards: &BTreeSet<ShardId>) {
    shards.iter().for_each(|id| topology.shards.forget_lost(*id));
    topology.pods.retain(|id, _| topology.shards.get(*id).is_some());
}

/// The number of shards of a new stream in mode OnDemand, as on AWS.
const ON_DEMAND_SHARDS: u32 = 4;

/// The boundaries that suit the load of an on-demand stream; `None` when the current ones do, or
/// while a reshard is in progress.
fn by_load(
    topology: Option<&Topology>,
    was_desired: Option<&Boundaries>,
    observed: &Observed,
    limits: ScaleLimits,
) -> Option<Boundaries> {
    let shards = &topology?.shards;
    let is_settled = model::plan(shards, was_desired?).is_empty();
    let load = |shard| observed.loads.get(&shard).copied().unwrap_or_default();
    is_settled.then(|| model::scale(shards, load, limits)).flatten()
}

fn uniform(count: u32) -> Boundaries {
    Boundaries::uniform(count).expect("validated: 1 to 10,000 shards")
}

fn phase_before(status: &StreamStatus) -> &'static str {
    match status.phase.as_deref() {
        Some("CREATING") | None => "CREATING",
        Some("ACTIVE") => "ACTIVE",
        Some(_) => "UPDATING",
    }
}
