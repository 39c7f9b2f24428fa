//! The order in which pods with replicas are replaced.

use operator_core::{LostVolume, RestartKind};

use super::replicas::{pods, replicated, settled};
use super::*;

fn lost_volume(usable_nodes: &[&str]) -> LostVolume {
    LostVolume {
        lost_for: Duration::from_secs(600),
        pod_uid: "pod".into(),
        claim_uid: "claim".into(),
        usable_nodes: usable_nodes.iter().map(ToString::to_string).collect(),
        known_zones: 0,
    }
}

impl Cluster {
    /// The next restart, as in "Evict 2".
    fn restart(&self, edit: impl FnOnce(&mut Observed)) -> String {
        let mut observed = self.observed();
        edit(&mut observed);
        let Some(restart) = decide(&self.stream, &settings(), &observed, self.now).restart else {
            return String::new();
        };
        let kind = match restart.kind {
            RestartKind::ReplaceVolume { .. } => "Replace".to_owned(),
            kind => format!("{kind:?}"),
        };
        format!("{kind} {}", restart.pod.rsplit('-').next().unwrap())
    }

    fn update(&self, outdated: BTreeSet<String>, broken: BTreeSet<String>) -> String {
        self.restart(|observed| {
            observed.outdated_pods = outdated.into_iter().map(|pod| (pod, "uid".into())).collect();
            observed.obstacles = broken.into_iter().map(|pod| (pod, "it fails".into())).collect();
        })
    }

    /// `working` has the shards with a leader, of this stream and of its neighbours.
    fn lose_volume_of_pod_0(&self, seconds_ago: u64, working: [&[u32]; 2]) -> String {
        let lost_for = Duration::from_secs(seconds_ago);
        let lost = LostVolume { lost_for, ..lost_volume(&["a1", "b1", "c1"]) };
        let pod = names::pod(&names::stateful_set(&self.stream), 0);
        let [own, other] = working.map(|shards| PodCheck {
            working: shards.iter().copied().map(ShardId).collect(),
            ..PodCheck::default()
        });
        self.restart(|observed| {
            observed.check = Some(own);
            observed.neighbour_checks.insert("clicks".into(), other);
            observed.pods_ready.remove(&pod);
            observed.lost_volumes.insert(pod, lost);
        })
    }

    /// Reconciles, and returns the budget, as in "0 except 1".
    fn budget(&mut self) -> String {
        self.reconcile();
        let spec = &self.children["PodDisruptionBudget"]["spec"];
        let exempt = spec["selector"]["matchExpressions"][0]["values"][0].as_str();
        let exempt = exempt.map(|pod| pod.replace("clicks-stream-", " except "));
        format!("{}{}", spec["maxUnavailable"], exempt.unwrap_or_default())
    }

    fn strategy(&self) -> &Value {
        &self.children["StatefulSet"]["spec"]["updateStrategy"]["type"]
    }
}

#[test]
fn kubernetes_updates_only_pods_without_replicas() {
    let mut cluster = settled(shards(2));
    assert_eq!(cluster.strategy(), "RollingUpdate");
    assert_eq!(cluster.update(pods([0]), pods([])), "");
    cluster.edit(|spec| spec.replicas = Some(3));
    cluster.settle();
    cluster.edit(|spec| spec.replicas = Some(1));
    cluster.reconcile();
    assert_eq!(cluster.strategy(), "OnDelete");
    cluster.settle();
    assert_eq!(cluster.strategy(), "RollingUpdate");
}

#[test]
fn an_update_stops_no_pod_that_a_majority_needs() {
    let mut cluster = settled(replicated(2, 3));
    assert_eq!(cluster.update(pods([0, 1, 2]), pods([])), "Evict 2");
    assert_eq!(cluster.update(pods([]), pods([])), "");

    cluster.away = pods([0]);
    assert_eq!(cluster.update(pods([0, 1, 2]), pods([])), "");
    cluster.away.clear();

    let failed = [("clicks-stream-1".to_owned(), "the disk is full".to_owned())].into();
    cluster.check.as_mut().unwrap().failed_replicas.insert(ShardId(1), failed);
    assert_eq!(cluster.update(pods([0, 1, 2]), pods([])), "Evict 1");
    assert_eq!(cluster.update(pods([0, 2]), pods([])), "");

    cluster.check = None;
    assert_eq!(cluster.update(pods([0, 1, 2]), pods([])), "");
}

#[test]
fn a_pod_that_cannot_run_gets_the_new_template_unless_that_fails_too() {
    let mut cluster = settled(replicated(2, 3));
    cluster.away = pods([0]);
    assert_eq!(cluster.update(pods([0, 1, 2]), pods([0])), "Delete 0");
    cluster.away = pods([0, 2]);
    assert_eq!(cluster.update(pods([0, 1]), pods([0, 2])), "");
    cluster.away = pods([0, 1, 2]);
    assert_eq!(cluster.update(pods([0, 1]), pods([0, 1])), "Delete 0");
}

#[test]
fn a_lost_volume_is_replaced_after_the_delay_if_all_shards_work_without_it() {
    let cluster = settled(replicated(2, 3));
    assert_eq!(cluster.lose_volume_of_pod_0(599, [&[0, 1], &[]]), "");
    assert_eq!(cluster.lose_volume_of_pod_0(600, [&[0, 1], &[]]), "Replace 0");
    assert_eq!(cluster.lose_volume_of_pod_0(600, [&[0], &[]]), "");
}

#[test]
fn the_shards_of_all_streams_in_a_pool_count() {
    let pooled = || settled(StreamSpec { pool: Some("small".into()), ..replicated(1, 3) });
    let mut cluster = pooled();
    cluster.neighbours = vec![pooled().stream];
    assert_eq!(cluster.lose_volume_of_pod_0(600, [&[0], &[0]]), "Replace 0");
    assert_eq!(cluster.lose_volume_of_pod_0(600, [&[0], &[]]), "");

    let pod = |ordinal| names::pod(&names::stateful_set(&cluster.stream), ordinal);
    let update = |check: Option<PodCheck>| {
        cluster.restart(|observed| {
            observed.outdated_pods = [0, 1, 2].map(|it| (pod(it), "uid".into())).into();
            observed.neighbour_checks.extend(check.map(|check| ("clicks".into(), check)));
        })
    };
    assert_eq!(update(None), "");
    let failed_replicas = [(ShardId(0), [(pod(1), "the disk is full".into())].into())].into();
    assert_eq!(update(Some(PodCheck { failed_replicas, ..PodCheck::default() })), "Evict 1");
}

#[test]
fn a_drain_gets_no_working_replica_while_another_one_fails() {
    let mut cluster = settled(replicated(2, 3));
    assert_eq!(cluster.budget(), "1");
    let failed = [("clicks-stream-1".to_owned(), "the disk is full".to_owned())].into();
    cluster.check.as_mut().unwrap().failed_replicas.insert(ShardId(1), failed);
    assert_eq!(cluster.budget(), "0 except 1");
    assert_eq!(cluster.condition("Progressing"), "False UpToDate: ");
    cluster.check = None;
    assert_eq!(cluster.budget(), "0 except 1");
    cluster.away = pods([0]);
    assert_eq!(cluster.budget(), "0");
    cluster.check = Some(PodCheck::default());
    assert_eq!(cluster.budget(), "0 except 0");
    cluster.away.clear();
    cluster.edit(|spec| spec.retention_period_hours = Some(1));
    assert_eq!(cluster.budget(), "1", "also with an invalid spec");
}

#[test]
fn a_shard_without_a_leader_blocks_drains_but_not_updates() {
    let mut cluster = settled(replicated(1, 3));
    let failure = operator_core::ShardFailure::Other("the disk is full".into());
    cluster.check.as_mut().unwrap().failures.insert(ShardId(0), failure);
    assert_eq!(cluster.budget(), "0");
    assert_eq!(cluster.update(pods([0, 1, 2]), pods([])), "Delete 2");
}

#[test]
fn a_lost_volume_is_kept_without_a_third_node_or_zone_and_with_retain() {
    let mut cluster = settled(replicated(1, 3));
    cluster.zones = ["a1", "b1", "b2", "c1"].map(|it| (it.into(), it[..1].into())).into();
    cluster.away = pods([0]);
    cluster.check.as_mut().unwrap().working.insert(ShardId(0));
    let kept = |cluster: &Cluster, nodes: &[&str], known_zones| {
        let lost = LostVolume { known_zones, ..lost_volume(nodes) };
        let observed = Observed {
            lost_volumes: [("clicks-stream-0".into(), lost)].into(),
            ..cluster.observed()
        };
        let Decision { restart, status, .. } =
            decide(&cluster.stream, &settings(), &observed, cluster.now);
        restart.is_none().then(|| format!("{:?}", status.conditions))
    };
    assert!(kept(&cluster, &["b1", "c1"], 2).unwrap().contains("until a third node"));
    assert!(kept(&cluster, &["b1", "b2", "c1"], 3).unwrap().contains("until a third zone"));
    assert_eq!(kept(&cluster, &["b1", "b2", "c1"], 2), None);
    assert_eq!(kept(&cluster, &["a1", "b1", "c1"], 3), None);
    let retain = Some(resources::DeletionPolicy::Retain);
    cluster.edit(|spec| spec.storage.get_or_insert_default().deletion_policy = retain);
    assert!(kept(&cluster, &["a1", "b1", "c1"], 3).unwrap().contains("is Retain"));
}
