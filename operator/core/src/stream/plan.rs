//! The shards of a stream: their desired state, and the next step towards it.

use std::collections::BTreeSet;
use std::time::Duration;

use model::{
    Boundaries, LogState, Offset, ReshardStep, ScaleLimits, ShardId, ShardState, UnixMillis,
};
use resource_rules::status_size::{self, ReplicaTarget};
use resource_rules::{
    Topology, ValidMode, ValidStream, decode_boundaries, encode_boundaries, names,
};
use resources::{Stream, StreamConsumer, StreamOrigin, StreamStatus};

use super::lost_shards::Abandoned;
use super::requests::UNEXPECTED;
use super::{
    Observed, PodReply, ShardAction, ShardRequest, lost_shards, recovery, replicas, volume_restore,
};
use crate::manifests::Settings;
use crate::stream::placement::{Demand, ShardCounts};

/// The shards of a stream and their desired state.
pub(super) struct Plan<'a> {
    pub(super) valid: &'a ValidStream,
    pub(super) set_name: &'a str,
    settings: &'a Settings,
    pub(super) desired: Boundaries,
    pub(super) topology: Topology,
    origins: Vec<StreamOrigin>,
    restored_consumers: Vec<StreamConsumer>,
    /// The number of pods whose volumes a restore may need.
    pods_min: u32,
    /// True while the stream looks for logs on its volumes, or for their leaders.
    pub(super) is_restoring: bool,
    pub(super) warning: Option<String>,
    /// The shards of other streams on the pods of the set.
    pub(super) others: ShardCounts,
    pub(super) others_demand: Demand,
    pub(super) per_pod: u32,
    pub(super) pending: PendingRequests,
    pub(super) phase: &'static str,
    pub(super) failures: Vec<String>,
    /// The reason why a wanted reshard or replication cannot begin.
    pub(super) no_room: Option<String>,
}

/// The next requests to pods, or the pods that must become ready first.
#[derive(Clone, Debug, Default)]
pub(super) struct PendingRequests {
    pub(super) requests: Vec<ShardRequest>,
    pub(super) unready_pods: BTreeSet<String>,
}

impl PendingRequests {
    /// Holds all requests back until every shard concerned has enough ready pods. If a shard were
    /// closed while the pods of its child are down, its records would have no place to go. Besides,
    /// the name of a pod that is starting is not in DNS yet, and the failed lookup would be cached,
    /// usually for 30 s.
    fn new(
        requests: Vec<ShardRequest>,
        topology: &Topology,
        observed: &Observed,
    ) -> PendingRequests {
        let waiting = requests.iter().filter(|it| !observed.has_majority(topology, it.shard));
        let pods = waiting.flat_map(|request| topology.wanted_pods(request.shard));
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
        stream: &Stream,
        valid: &'a ValidStream,
        status: &StreamStatus,
        topology: Option<Topology>,
        observed: &Observed,
        set_name: &'a str,
        settings: &'a Settings,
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
        let (others, others_demand) = others(stream, &observed.neighbours, set_name);
        let is_new = topology.is_none();
        let topology = topology
            .unwrap_or_else(|| Topology::new(model::ShardMap::new(&desired, UnixMillis(0))));
        Plan {
            valid,
            set_name,
            settings,
            desired,
            topology,
            origins: status.origins.clone(),
            restored_consumers: Vec::new(),
            pods_min: 0,
            is_restoring: false,
            warning: None,
            others,
            others_demand,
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
        if observed.has_kept_logs || volume_restore::needs_all_volumes(stream, observed, now) {
            self.pods_min = observed.claims.pods;
        }
        if self.topology.pods.is_empty() {
            self.topology.shards = model::ShardMap::new(&self.desired, now);
            if !volume_restore::is_searching(stream)
                || self.search_volumes(stream, status, observed, now)
            {
                self.place(observed);
            }
            return;
        }
        if self.topology.placements.values().any(|it| it.only_candidate.is_some()) {
            return self.elect_newest_replicas(stream, observed);
        }
        let is_new = self.origins.is_empty() && self.topology.shards.owners().len() == 0;
        if is_new && self.valid.restore_from.is_some() {
            return self.begin_restore(stream, status, observed);
        }
        self.remove_expired(now.saturating_sub(observed.clock_jump));
        replicas::confirm(&mut self.topology, observed);
        let mut lost = replicas::lost_before_opening(&self.topology, observed);
        if observed.is_rolled_out && self.topology.shards.is_changing() {
            lost.extend(self.held().stuck_shards(&self.topology, &self.target(), observed));
        }
        // Restored shards must keep their ids.
        lost.retain(|id| self.origins.iter().all(|origin| origin.next_shard <= id.0));
        if !lost.is_empty() && !stream.stores_video() {
            lost.into_iter().for_each(|shard| self.topology.shards.renumber_pending(shard));
            self.topology.drop_removed();
            return self.place(observed);
        }
        replicas::reduce_new_placements(&self.target(), &mut self.topology);
        self.change_shards(stream, status, observed, now);
        // The shard gets its children with the next reconcile, once the API server has stored its survivor.
        let inspections = recovery::choose_survivors(stream, &mut self.topology, observed);
        self.pending.requests.retain(|it| inspections.iter().all(|other| other.shard != it.shard));
        self.pending.requests.extend(inspections);
        let pods = self.pods();
        replicas::forget_removed_pods(&mut self.topology, self.set_name, pods);
        replicas::add_inspections(&mut self.pending.requests, &self.topology, observed);
    }

    /// Takes the shards of a former stream, if the pods have found one. Returns true when the search has ended.
    fn search_volumes(
        &mut self,
        stream: &Stream,
        status: &StreamStatus,
        observed: &Observed,
        now: UnixMillis,
    ) -> bool {
        let pods =
            Vec::from_iter((0..self.pods()).map(|ordinal| names::pod(self.set_name, ordinal)));
        let unready = pods.iter().find(|pod| !observed.pods_ready.contains(*pod));
        let shard = ShardId(0);
        let result = match (unready, observed.replies.get(&shard)) {
            (Some(pod), _) => {
                let obstacle = observed.obstacles.get(pod).unwrap_or(pod);
                Err(format!("looking for records on the volumes; not ready: {obstacle}"))
            }
            (_, Some(PodReply::FormerStreams(found)))
                if pods.iter().all(|it| found.contains_key(it)) =>
            {
                volume_restore::restore(stream, found, now)
                    .and_then(|it| self.take_volumes(stream, status, it))
            }
            (_, Some(PodReply::Failed(why))) => Err(why.clone()),
            _ => Err("looking for records on the volumes".to_owned()),
        };
        let Err(why) = result else { return true };
        self.is_restoring = true;
        self.failures.push(why);
        let request =
            ShardRequest { pods: pods.clone(), shard, action: ShardAction::ListFormerStreams };
        self.pending.requests.extend(unready.is_none().then_some(request));
        false
    }

    fn take_volumes(
        &mut self,
        stream: &Stream,
        status: &StreamStatus,
        restored: Option<volume_restore::Restored>,
    ) -> Result<(), String> {
        let Some(restored) = restored else {
            self.warning = Some(
                "the stream is a copy of an earlier one, but its volumes have no records of it"
                    .to_owned(),
            );
            return Ok(());
        };
        self.take_shards(stream, status, restored.topology, restored.boundaries, restored.origins)?;
        self.restored_consumers = restored.consumers;
        Ok(())
    }

    fn elect_newest_replicas(&mut self, stream: &Stream, observed: &Observed) {
        let pods = self.pods();
        replicas::forget_removed_pods(&mut self.topology, self.set_name, pods);
        let (requests, failure) =
            volume_restore::elect_newest_replicas(stream, &mut self.topology, observed);
        self.pending = PendingRequests::new(requests, &self.topology, observed);
        self.failures
            .push(failure.unwrap_or_else(|| "the newest replicas become the leaders".to_owned()));
        self.is_restoring = true;
    }

    /// Replaces the first pending shards, which have no logs, by those that a pod finds in the bucket.
    fn begin_restore(&mut self, stream: &Stream, status: &StreamStatus, observed: &Observed) {
        let Some(shard) = self.topology.pods.keys().next().copied() else { return };
        match observed.replies.get(&shard) {
            Some(PodReply::RestorePlan(plan)) => match self.take_restore(stream, status, plan) {
                Ok(()) => return self.place(observed),
                Err(why) => self.failures.push(why),
            },
            Some(PodReply::Failed(why)) => self.failures.push(why.clone()),
            _ => {}
        }
        let pods = observed.ready_pods(&self.topology, shard).into_iter().take(1).collect();
        let request = ShardRequest { pods, shard, action: ShardAction::PlanRestore };
        self.pending = PendingRequests::new(vec![request], &self.topology, observed);
    }

    fn take_restore(
        &mut self,
        stream: &Stream,
        status: &StreamStatus,
        plan: &StreamStatus,
    ) -> Result<(), String> {
        let topology = Topology::of(plan).ok().flatten().filter(|_| !plan.origins.is_empty());
        let topology = Topology::new(topology.ok_or(UNEXPECTED)?.shards);
        let boundaries = decode_boundaries(&plan.desired_boundaries)?;
        self.take_shards(stream, status, topology, boundaries, plan.origins.clone())?;
        self.restored_consumers.clone_from(&plan.consumers);
        Ok(())
    }

    /// Begins with the shards of an earlier stream, whose open shards had these boundaries.
    fn take_shards(
        &mut self,
        stream: &Stream,
        status: &StreamStatus,
        topology: Topology,
        boundaries: Boundaries,
        origins: Vec<StreamOrigin>,
    ) -> Result<(), String> {
        let status = StreamStatus { origins, ..status.clone() };
        if let Some(why) =
            status_size::no_room_for_restore(stream, &status, &topology.shards, &self.target())
        {
            return Err(why);
        }
        if self.valid.mode != ValidMode::Provisioned {
            self.desired = boundaries;
        }
        (self.topology, self.origins) = (topology, status.origins);
        Ok(())
    }

    fn change_shards(
        &mut self,
        stream: &Stream,
        status: &StreamStatus,
        observed: &Observed,
        now: UnixMillis,
    ) {
        let abandoned = lost_shards::abandoned(stream, &self.topology, observed, self.settings);
        if self.topology.shards.is_changing() {
            self.continue_reshard(&abandoned.removed, observed);
            return self.request_rebuilds(&abandoned, observed);
        }
        if !abandoned.removed.is_empty()
            || !abandoned.in_bucket.is_empty()
            || recovery::needs_replacement(&self.topology)
        {
            self.request_rebuilds(&abandoned, observed);
            return self.replace_lost(&abandoned, observed, now);
        }
        let wave = model::plan(&self.topology.shards, &self.desired);
        let wave =
            if wave.is_empty() || self.check_room(stream, status) { wave } else { Vec::new() };
        wave.iter().for_each(|reshard| self.topology.shards.begin(reshard, now));
        if wave.is_empty() {
            self.phase = "ACTIVE";
            self.change_replicas(stream, status, observed);
        } else {
            self.phase = "UPDATING";
            self.place(observed);
        }
    }

    fn change_replicas(&mut self, stream: &Stream, status: &StreamStatus, observed: &Observed) {
        let target = self.target();
        if let Some(why) =
            status_size::no_room_for_replicas(stream, status, &self.topology, &target)
        {
            self.no_room = Some(why);
        // Pods of an earlier version would not take part.
        } else if observed.is_rolled_out {
            let mut held = self.held();
            held.balance_leaders(&mut self.topology, self.set_name);
            self.pending.requests =
                replicas::change_placements(&target, &mut self.topology, held, observed);
        }
    }

    /// Removes the abandoned shards that are closed. Begins to replace the others, and those with a survivor.
    fn replace_lost(&mut self, abandoned: &Abandoned, observed: &Observed, now: UnixMillis) {
        forget_lost(&mut self.topology, &abandoned.removed);
        for id in self.topology.shards.in_state(ShardState::Open) {
            if abandoned.removed.contains(&id) {
                self.topology.shards.begin_replacement(id, now);
                self.phase = "UPDATING";
            } else if abandoned.in_bucket.contains(&id)
                || lost_shards::has_survivor(id, &self.topology)
            {
                // The KCL takes an only child for that of a merge, and would wait for its other parent.
                self.topology.shards.begin_halving(id, now);
                self.phase = "UPDATING";
            }
        }
        self.place(observed);
    }

    /// Asks pods to create lost logs from the bucket. Such a log is closed, so an open shard has to get its children first.
    fn request_rebuilds(&mut self, abandoned: &Abandoned, observed: &Observed) {
        let is_open = |id: ShardId| {
            self.topology.shards.get(id).is_some_and(|it| it.state == ShardState::Open)
        };
        let shards = abandoned.in_bucket.iter().filter(|id| !is_open(**id));
        self.pending.requests.extend(
            shards.map(|id| reshard_request(*id, ShardAction::Open, &self.topology, observed)),
        );
    }

    /// Returns true when the status has room for the result of the reshard. If not, the current
    /// shards become the desired ones.
    fn check_room(&mut self, stream: &Stream, status: &StreamStatus) -> bool {
        let (topology, desired) = (&self.topology, &self.desired);
        self.no_room = status_size::no_room(stream, status, topology, desired, &self.target());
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
        if !self.pending.is_done() || self.topology.shards.is_changing() {
            return;
        }
        let is_done = model::plan(&self.topology.shards, &self.desired).is_empty();
        self.phase = if is_done { "ACTIVE" } else { self.phase };
    }

    fn remove_expired(&mut self, now: UnixMillis) {
        let hours =
            u64::from(self.valid.retention_hours.unwrap_or(model::limits::RETENTION_HOURS_MIN));
        let horizon = now.saturating_sub(Duration::from_secs(hours * 3600));
        self.topology.shards.forget_closed_before(horizon);
        // The pods delete the logs when they next compare them with the status.
        self.topology.drop_removed();
    }

    /// Assigns new shards to pods.
    fn place(&mut self, observed: &Observed) {
        let target = self.target();
        self.held().place_shards(&mut self.topology, &target, observed);
    }

    fn held(&self) -> ShardCounts {
        let mut held = self.others.clone();
        held.add_shards(&self.topology, self.set_name);
        held.add_leaders(&self.topology, self.set_name);
        held
    }

    /// During a reshard, there can be more open shards than the desired ones, but no pods are added
    /// for them.
    fn target(&self) -> ReplicaTarget<'a> {
        let (mut demand, replicas) = (self.others_demand, self.valid.replicas);
        demand.add(self.desired.starting().len(), replicas);
        ReplicaTarget { replicas, stateful_set: self.set_name, pods: demand.pods(self.per_pod) }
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
        self.target().pods.max(self.held().pods_in_use()).max(self.pods_min)
    }

    pub(super) fn write_to(&self, status: &mut StreamStatus) {
        status.phase = Some(self.phase.to_owned());
        status.desired_boundaries = encode_boundaries(&self.desired);
        status.origins.clone_from(&self.origins);
        if !self.restored_consumers.is_empty() {
            status.consumers.clone_from(&self.restored_consumers);
        }
        if !self.topology.pods.is_empty() {
            self.topology.write_to(status);
        }
    }
}

/// The shards of other streams on the pods of a set, and the demand of the shards that these
/// streams should have. With the current number of open shards, the set would grow and shrink again
/// while one of the streams is resharded.
fn others(stream: &Stream, neighbours: &[Stream], set_name: &str) -> (ShardCounts, Demand) {
    let age = |it: &Stream| (it.metadata.creation_timestamp.clone(), it.metadata.name.clone());
    let (mut held, mut wanted) = (ShardCounts::default(), Demand::default());
    for neighbour in neighbours {
        let Some(status) = &neighbour.status else { continue };
        let mut own = status.desired_boundaries.len();
        // The reconcile of that stream reports an inconsistent status.
        if let Ok(Some(topology)) = Topology::of(status) {
            held.add_shards(&topology, set_name);
            // Two streams that avoid each other's leaders could keep moving theirs to the same pod.
            if age(neighbour) < age(stream) {
                held.add_leaders(&topology, set_name);
            }
            if own == 0 {
                own = topology.shards.owners().len();
            }
        }
        wanted.add(own, neighbour.spec.replicas.unwrap_or(1));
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
        PodReply::Logs(_) => {
            replicas::can_open(topology, *shard, observed).then_some((*shard, LogState::Open))
        }
        PodReply::Removed
        | PodReply::Uploaded
        | PodReply::RestorePlan(_)
        | PodReply::FormerStreams(_)
        | PodReply::Failed(_) => None,
    };
    // No pod can close a log that is lost.
    let lost =
        abandoned.iter().map(|id| (*id, LogState::Closed { end: Offset(0), at: UnixMillis(0) }));
    let closing = topology.shards.in_state(ShardState::Closing).into_iter();
    let failed = closing
        .filter(|id| lost_shards::is_lost(*id, topology, observed))
        .map(|id| (id, LogState::Failed));
    let logs = failed.chain(observed.replies.iter().filter_map(log_state)).chain(lost).collect();
    let requests = |shards: &[ShardId], action: ShardAction| -> Vec<ShardRequest> {
        let request = |shard: &ShardId| reshard_request(*shard, action, topology, observed);
        shards.iter().filter(|shard| !abandoned.contains(shard)).map(request).collect()
    };
    match topology.shards.next_step(&logs) {
        ReshardStep::OpenChildren(children) => {
            PendingRequests::new(requests(&children, ShardAction::Open), topology, observed)
        }
        ReshardStep::CloseParents(parents) => {
            // The pods open the children again: one may have lost its volume since its reply.
            let mut children = topology.shards.in_state(ShardState::Pending);
            children.drain(..topology.shards.being_restored().len());
            let requests =
                [requests(&children, ShardAction::Open), requests(&parents, ShardAction::Close)]
                    .concat();
            PendingRequests::new(requests, topology, observed)
        }
        ReshardStep::Finish(shards) => {
            topology.shards = shards;
            forget_lost(topology, abandoned);
            PendingRequests::default()
        }
        ReshardStep::Blocked(_) => PendingRequests::default(),
    }
}

/// The request that opens or closes a shard. A replicated shard is open once its first log has enough other members.
fn reshard_request(
    shard: ShardId,
    action: ShardAction,
    topology: &Topology,
    observed: &Observed,
) -> ShardRequest {
    let mut pods = observed.ready_pods(topology, shard);
    let action = match topology.placements.get(&shard).filter(|_| action == ShardAction::Open) {
        Some(placement) if placement.log.is_none() => {
            // If that pod cannot create a log, another one may. Logs that the placement does not name are deleted.
            if !matches!(observed.replies.get(&shard), Some(PodReply::Failed(_))) {
                pods.truncate(1);
            }
            ShardAction::OpenAndInspect
        }
        Some(_) => ShardAction::Inspect,
        None => action,
    };
    ShardRequest { pods, shard, action }
}

/// Removes the closed ones of these shards.
fn forget_lost(topology: &mut Topology, shards: &BTreeSet<ShardId>) {
    shards.iter().for_each(|id| topology.shards.forget_lost(*id));
    topology.drop_removed();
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
