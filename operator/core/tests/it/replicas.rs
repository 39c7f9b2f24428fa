//! Streams with several replicas.

use membership::Members;
use operator_core::ShardFailure;
use wire::{LogInfo, ReplicaInfo, ReplicaState};

use super::*;

pub(super) fn running(member: u64, records: u64) -> ReplicaState {
    let (last_index, end) = (records, Offset(records));
    ReplicaState::Running(ReplicaInfo { member, last_term: 2, last_index, end, can_survive: true })
}

impl Cluster {
    /// Lets the shard's leader take one step, with the replicas on the pods that are ready, and reports the logs.
    pub(super) fn inspect(&mut self, request: &ShardRequest) -> PodReply {
        let (shard, topology) = (request.shard, self.topology());
        let set = names::stateful_set(&self.stream);
        let id = |pod: &String| names::ordinal(&set, pod).map_or(99, u64::from) + 1;
        let placement = topology.placements.get(&shard);
        let remaining =
            Some(self.remaining.clone()).filter(|it| shard == ShardId(0) && !it.is_empty());
        if let Some(placement) = placement.filter(|it| it.log.is_some() && remaining.is_none()) {
            let founder = &request.pods[0];
            let members = self.members.entry(shard);
            let members =
                members.or_insert_with(|| Members::founded_by(id(founder), founder.clone()));
            let ready = placement.wanted.iter().filter(|pod| request.pods.contains(pod));
            let introduced = ready.map(|pod| (pod.clone(), id(pod))).collect();
            let answers = |member| request.pods.iter().any(|pod| id(pod) == member);
            if let Some(next) = members.next_step(Some(placement), &introduced, false, answers) {
                *members = next;
            }
        }
        let members = self.members.get(&shard);
        let log = |pod: &String| {
            let is_released = placement.is_some_and(|it| it.releases(pod));
            let replica =
                remaining.as_ref().map_or(running(id(pod), 0), |it| it[id(pod) as usize - 1]);
            (!is_released).then(|| LogInfo { id: 7, members: members.cloned(), replica })
        };
        PodReply::Logs(request.pods.iter().map(|pod| (pod.clone(), log(pod))).collect())
    }

    /// The ordinals of each shard's wanted pods, as in "012 123".
    fn wanted(&self) -> String {
        let topology = self.topology();
        let ordinals = |shard: &ShardId| -> String {
            let pods = topology.wanted_pods(*shard).iter();
            pods.map(|pod| pod.rsplit('-').next().unwrap()).collect()
        };
        topology.pods.keys().map(ordinals).collect::<Vec<_>>().join(" ")
    }

    fn working(&self) -> &str {
        self.stream.status.as_ref().unwrap().working_replicas.as_deref().unwrap_or_default()
    }

    fn reconcile_often(&mut self) {
        (0..40).for_each(|_| drop(self.reconcile()));
    }
}

pub(super) fn replicated(count: u32, replicas: u32) -> StreamSpec {
    StreamSpec { replicas: Some(replicas), ..shards(count) }
}

pub(super) fn settled(spec: StreamSpec) -> Cluster {
    let mut cluster = Cluster::new(spec);
    cluster.settle();
    cluster
}

pub(super) fn pods<const N: usize>(ordinals: [u32; N]) -> BTreeSet<String> {
    ordinals.map(|ordinal| names::pod("clicks-stream", ordinal)).into()
}

#[test]
fn a_new_stream_spreads_its_replicas_and_first_leaders() {
    let cluster = settled(StreamSpec { shards_per_pod: Some(3), ..replicated(4, 3) });
    assert_eq!((cluster.pods(), cluster.wanted().as_str()), (4, "012 013 023 123"));
    let founded = cluster.requested.iter().filter(|it| it.action == ShardAction::OpenAndInspect);
    assert_eq!(founded.map(|it| &it.pods[0]).collect::<BTreeSet<_>>().len(), 4);
    assert_eq!(cluster.condition("Ready"), "True Serving: 4 shards; 4 of 4 pods are ready");
    assert_eq!(cluster.condition("Progressing"), "False UpToDate: ");
    assert_eq!(cluster.working(), "3/3");
}

#[test]
fn replicas_go_from_one_to_three_to_five_and_back() {
    let mut cluster = settled(shards(2));
    assert_eq!(cluster.working(), "1/1");
    for (replicas, wanted) in [(3, "012 012"), (5, "01234 01234"), (3, "012 012"), (1, "0 0")] {
        let pods_before = cluster.pods();
        cluster.edit(|spec| spec.replicas = Some(replicas));
        cluster.reconcile();
        assert!(pods_before <= cluster.pods(), "pods stay until their replicas are released");
        let progressing = cluster.condition("Progressing");
        assert!(progressing.starts_with("True Replicating: 0 of 2 shards"), "{progressing}");
        cluster.settle();
        assert_eq!((cluster.pods(), cluster.wanted().as_str()), (replicas.into(), wanted));
        assert_eq!(cluster.working(), format!("{replicas}/{replicas}"));
        assert!(cluster.topology().placements.values().all(|it| it.leaving.is_empty()));
    }
}

#[test]
fn a_new_stream_gets_three_replicas_if_three_nodes_can_run_them() {
    let node = |disk: &str, ready: &str| {
        let status = serde_json::json!({"conditions": [{"type": "Ready", "status": ready}]});
        serde_json::json!({"metadata": {"labels": {"disk": disk}}, "status": status})
    };
    let pods = serde_json::from_str(r#"{"nodeSelector": {"disk": "ssd"}}"#).unwrap();
    let mut cluster = Cluster::new(StreamSpec { pods, ..shards(2) });
    cluster.reconcile();
    for (third, default_replicas, edit) in [
        (node("ssd", "True"), None, Some(3)),
        (node("hdd", "True"), None, None),
        (node("ssd", "Unknown"), None, None),
        (node("ssd", "True"), Some(1), None),
        (node("hdd", "True"), Some(5), Some(5)),
    ] {
        let cluster_nodes = vec![node("ssd", "True"), node("ssd", "True"), third];
        let observed = Observed { cluster_nodes, ..cluster.observed() };
        let settings = Settings { default_replicas, ..settings() };
        let decision = decide(&cluster.stream, &settings, &observed, cluster.now);
        assert_eq!(decision.edit, edit.map(SpecEdit::Replicas));
        assert_eq!(decision.status.shards.is_empty(), edit.is_some(), "no shard is placed before");
    }
    cluster.annotate(names::RESTORE_VOLUMES, "true");
    for (volumes, edit) in [(1, None), (3, Some(SpecEdit::Replicas(3)))] {
        cluster.claims.pods = volumes;
        let settings = Settings { default_replicas: Some(3), ..settings() };
        assert_eq!(decide(&cluster.stream, &settings, &cluster.observed(), cluster.now).edit, edit);
    }
}

#[test]
fn an_existing_stream_keeps_its_replicas_and_reports_a_single_one_that_nobody_chose() {
    for (spec, default_replicas, reason) in [
        (shards(2), None, "SingleReplica"),
        (shards(2), Some(3), "SingleReplica"),
        (shards(2), Some(1), "Healthy"),
        (replicated(2, 1), None, "Healthy"),
    ] {
        let (cluster, settings) = (settled(spec), Settings { default_replicas, ..settings() });
        let decision = decide(&cluster.stream, &settings, &cluster.observed(), cluster.now);
        let degraded = decision.status.conditions.iter().find(|it| it.type_ == "Degraded").unwrap();
        assert_eq!(
            (&decision.edit, &*degraded.status, &*degraded.reason),
            (&None, "False", reason)
        );
    }
    let mut cluster = settled(replicated(2, 3));
    cluster.edit(|spec| spec.replicas = None);
    cluster.settle();
    assert_eq!((cluster.stream.spec.replicas, cluster.wanted().as_str()), (Some(3), "012 012"));
}

#[test]
fn the_largest_stream_has_room_for_three_replicas() {
    let mut cluster = Cluster::new(replicated(2_500, 3));
    cluster.stream.metadata.name = Some("n".repeat(63));
    // Each reconcile checks the size of the status.
    (0..5).for_each(|_| drop(cluster.reconcile()));
    assert_eq!(cluster.topology().placements.len(), 2_500);
}

#[test]
fn the_preferred_leaders_spread_over_added_pods() {
    let mut cluster = settled(shards(7));
    cluster.edit(|spec| spec.replicas = Some(3));
    cluster.settle();
    let leaders = cluster.topology().pods;
    let led = |pod: &String| leaders.values().filter(|it| *it == pod).count();
    assert!(pods([0, 1, 2]).iter().all(|pod| (2..=3).contains(&led(pod))), "{leaders:?}");
    cluster.reconcile_often();
    assert_eq!(cluster.topology().pods, leaders);
}

#[test]
fn replicas_are_added_to_few_shards_at_a_time_and_only_with_all_pods() {
    let mut cluster = settled(StreamSpec { shards_per_pod: Some(40), ..shards(40) });
    cluster.away = pods([2]);
    cluster.edit(|spec| spec.replicas = Some(3));
    cluster.settle();
    assert!(cluster.topology().placements.is_empty());
    assert_eq!(cluster.working(), "1/3");
    cluster.away.clear();
    for _ in 0..40 {
        cluster.reconcile();
        assert!(cluster.topology().placements.values().filter(|it| !it.is_complete).count() <= 16);
    }
    assert_eq!(cluster.working(), "3/3");
}

#[test]
fn a_majority_of_the_pods_serves_and_reshards() {
    let mut cluster = settled(replicated(1, 3));
    cluster.away = pods([0]);
    cluster.edit(|spec| spec.shard_count = Some(2));
    cluster.reconcile_often();
    assert_eq!((cluster.open(), cluster.working()), (2, "2/3"));
    assert_eq!(cluster.condition("Ready"), "True Serving: 2 shards; 2 of 3 pods are ready");
    assert_eq!(cluster.condition("Degraded"), "True PodsMissing: 2 of 3 pods are ready");

    cluster.away = pods([0, 1]);
    cluster.requested.clear();
    cluster.edit(|spec| spec.shard_count = Some(4));
    cluster.reconcile_often();
    assert_eq!(cluster.condition("Ready"), "False PodsNotReady: 1 of 3 pods are ready");
    assert!(cluster.requested.iter().all(|it| it.action == ShardAction::Inspect));
    cluster.away.clear();
    cluster.settle();
    assert_eq!((cluster.open(), cluster.working()), (4, "3/3"));
}

#[test]
fn new_shards_avoid_pods_that_are_down() {
    for reconciles_before_the_outage in [0, 1] {
        // With all pods up, one child of the split would have two of its replicas on pods 2 and 4.
        let mut cluster = settled(StreamSpec { shards_per_pod: Some(2), ..replicated(3, 3) });
        let mut boundaries = cluster.stream.status.clone().unwrap().desired_boundaries;
        boundaries.insert(1, "1000".into());
        cluster
            .edit(|spec| (spec.shard_count, spec.shard_boundaries) = (Some(4), Some(boundaries)));
        (0..reconciles_before_the_outage).for_each(|_| drop(cluster.reconcile()));
        cluster.away = pods([2, 4]);
        cluster.reconcile_often();
        assert_eq!(cluster.open(), 4, "{}", cluster.wanted());
    }
}

#[test]
fn one_replica_stays_on_a_pod_that_works() {
    let mut cluster = settled(replicated(1, 3));
    cluster.away = pods([0]);
    cluster.edit(|spec| spec.replicas = Some(1));
    cluster.reconcile_often();
    assert_eq!((cluster.wanted().as_str(), cluster.pods(), cluster.working()), ("1", 2, "1/1"));
    cluster.away.clear();
    cluster.settle();
    assert_eq!((cluster.wanted().as_str(), cluster.pods()), ("0", 1));
}

#[test]
fn replicas_move_to_different_nodes_or_a_condition_tells_why_not() {
    let mut cluster = settled(StreamSpec { shards_per_pod: Some(2), ..replicated(2, 3) });
    cluster.nodes = vec!["a", "a", "b", "c"];
    cluster.settle();
    let degraded = cluster.condition("Degraded");
    assert!(degraded.starts_with("False ReplicasShareNode: 2 shards"), "{degraded}");
    cluster.edit(|spec| spec.shard_count = Some(4));
    cluster.edit(|spec| spec.shards_per_pod = Some(3));
    cluster.settle();
    assert!(cluster.wanted().split(' ').all(|pods| pods.ends_with("23")), "{}", cluster.wanted());
    assert_eq!(cluster.condition("Degraded"), "False Healthy: ");
}

#[test]
fn replicas_move_to_different_zones_or_a_condition_tells_why_not() {
    let mut cluster = settled(replicated(4, 3));
    cluster.nodes = vec!["a1", "a2", "b1", "c1"];
    cluster.zones = cluster.nodes.iter().map(|it| ((*it).into(), it[..1].into())).collect();
    cluster.settle();
    let degraded = cluster.condition("Degraded");
    assert!(degraded.starts_with("False ReplicasShareZone: 4 shards"), "{degraded}");
    cluster.edit(|spec| spec.shards_per_pod = Some(3));
    cluster.settle();
    assert!(cluster.wanted().split(' ').all(|pods| pods.ends_with("23")), "{}", cluster.wanted());
    assert_eq!(cluster.condition("Degraded"), "False Healthy: ");
}

#[test]
fn a_replica_that_does_not_work_is_reported() {
    let mut cluster = settled(replicated(2, 3));
    let failed = [("clicks-stream-1".to_owned(), "the disk is full".to_owned())].into();
    cluster.check.as_mut().unwrap().failed_replicas.insert(ShardId(1), failed);
    cluster.settle();
    assert_eq!(
        cluster.condition("Degraded"),
        "True ReplicasMissing: 1 of 6 replicas do not work; shardId-000000000001 on pod clicks-stream-1: the disk is full"
    );
    assert_eq!(cluster.working(), "2/3");
    assert!(cluster.condition("Ready").starts_with("True"));
}

#[test]
fn a_joining_replica_is_reported_only_if_it_cannot_catch_up() {
    for (why, expected) in [
        (wire::FOLLOWER_BEHIND, "False Healthy"),
        ("the disk is full", "True ReplicasMissing: 1 of 3"),
    ] {
        let mut cluster = settled(shards(1));
        cluster.edit(|spec| spec.replicas = Some(3));
        while cluster.topology().placements.is_empty() {
            cluster.reconcile();
        }
        let failed = [("clicks-stream-1".to_owned(), why.to_owned())].into();
        cluster.check.as_mut().unwrap().failed_replicas.insert(ShardId(0), failed);
        cluster.reconcile();
        assert!(!cluster.topology().placements[&ShardId(0)].is_complete);
        let degraded = cluster.condition("Degraded");
        assert!(degraded.starts_with(expected), "{degraded}");
    }
}

#[test]
fn a_shard_without_a_leader_is_given_up_only_if_all_its_pods_are_ready() {
    let mut cluster = settled(replicated(1, 3));
    let failure = ShardFailure::Log("no leader".to_owned());
    cluster.check.as_mut().unwrap().failures.insert(ShardId(0), failure);
    cluster.stream.metadata.annotations = Some([(names::ABANDON_SHARDS.into(), "0".into())].into());
    cluster.away = pods([2]);
    cluster.settle();
    assert!(cluster.topology().shards.get(ShardId(0)).is_some());
    let ready = cluster.condition("Ready");
    assert!(
        ready.starts_with("False ShardsUnavailable") && ready.ends_with("no leader"),
        "{ready}"
    );
    cluster.away.clear();
    cluster.settle();
    assert!(cluster.topology().shards.get(ShardId(0)).is_none());
    assert_eq!((cluster.open(), cluster.working()), (1, "3/3"));
}

#[test]
fn placements_that_an_earlier_version_has_dropped_are_read_from_the_logs() {
    let mut cluster = settled(replicated(2, 5));
    cluster.edit(|spec| spec.replicas = Some(3));
    cluster.settle();
    let before = cluster.topology();
    cluster.stream.status.as_mut().unwrap().shards.iter_mut().for_each(|it| it.placement = None);
    cluster.settle();
    assert_eq!(cluster.topology(), before);
}

#[test]
fn the_largest_stream_has_room_for_five_replicas() {
    let mut cluster = settled(shards(2500));
    cluster.edit(|spec| spec.replicas = Some(5));
    (0..3).for_each(|_| drop(cluster.reconcile()));
    assert!(cluster.condition("Accepted").starts_with("True"), "{}", cluster.condition("Accepted"));
    assert_eq!(cluster.topology().placements.len(), 16);
}

#[test]
fn no_replica_is_dropped_while_one_that_stays_does_not_work() {
    let mut cluster = settled(replicated(1, 5));
    let failed = [("clicks-stream-2".to_owned(), "the disk is full".to_owned())].into();
    cluster.check.as_mut().unwrap().failed_replicas.insert(ShardId(0), failed);
    cluster.edit(|spec| spec.replicas = Some(3));
    cluster.settle();
    assert_eq!((cluster.wanted().as_str(), cluster.pods()), ("01234", 5));
    cluster.check = Some(PodCheck::default());
    cluster.settle();
    assert_eq!((cluster.wanted().as_str(), cluster.pods()), ("012", 3));
}

#[test]
fn closed_shards_keep_no_pod_that_has_only_further_copies() {
    let mut cluster = settled(replicated(3, 3));
    cluster.edit(|spec| spec.shard_count = Some(6));
    cluster.settle();
    cluster.edit(|spec| spec.replicas = Some(1));
    cluster.settle();
    assert_eq!(cluster.pods(), 1);
}

#[test]
fn a_new_stream_whose_pods_cannot_start_can_go_back_to_one_replica() {
    let mut cluster = Cluster::new(replicated(2, 3));
    cluster.away = pods([1, 2]);
    cluster.settle();
    assert_eq!(cluster.open(), 0);
    cluster.edit(|spec| spec.replicas = Some(1));
    cluster.settle();
    assert_eq!((cluster.open(), cluster.wanted().as_str(), cluster.pods()), (2, "0 0", 1));
}

#[test]
fn other_pods_are_asked_if_one_cannot_create_the_first_log() {
    let mut cluster = Cluster::new(replicated(1, 3));
    while cluster.reconcile().requests.is_empty() {}
    cluster.replies.insert(ShardId(0), PodReply::Failed("the disk is full".to_owned()));
    assert_eq!(cluster.reconcile().requests[0].pods.len(), 3);
}

#[test]
fn a_deletion_in_a_pool_ends_although_requests_have_failed() {
    let pooled = StreamSpec { pool: Some("small".into()), ..replicated(2, 3) };
    let mut cluster = Cluster::new(pooled.clone());
    cluster.neighbours = vec![Stream::new("other", pooled)];
    cluster.reconcile();
    cluster.reconcile();
    cluster.delete();
    assert_eq!(cluster.reconcile().requests[0].pods.len(), 3);
    cluster.replies.insert(ShardId(1), PodReply::Failed("no reply".to_owned()));
    cluster.settle();
    assert!(cluster.is_gone);
}
