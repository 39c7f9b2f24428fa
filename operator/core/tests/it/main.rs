//! Tests `decide` with a simulated cluster: applied objects exist at once, and pods reply to every
//! request.
//!
//! `golden/NAME.yaml` is a stream; `golden/NAME.manifests.yaml` has all objects for it.
//! `UPDATE_EXPECT=1` writes the latter again.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod deletion;
mod kinds;
mod outages;
mod recovery;
mod replicas;
mod restarts;
mod tiers;
mod volume_restore;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use model::{HashKey, Offset, ShardId, ShardLoad, ShardState, UnixMillis};
use operator_core::manifests::Settings;
use operator_core::{
    Decision, Finalizer, Observed, PodCheck, PodReply, Removal, ShardAction, ShardRequest,
    SpecEdit, VolumeClaims, decide,
};
use proptest::option::of;
use proptest::prelude::*;
use resource_rules::{Manifest, Topology, names, parse_manifests};
use resources::{Encryption, Mode, Storage, Stream, StreamDataKey, StreamSpec};
use serde_json::Value;

fn settings() -> Settings {
    Settings {
        image: "leat:test".into(),
        image_pull_policy: "IfNotPresent".into(),
        namespace: "leat-system".into(),
        pool_shards_per_pod: 100,
        pool_volume_size: "20Gi".into(),
        lost_volume_delay: Some(Duration::from_secs(600)),
        region: "us-east-1".into(),
        endpoint: "http://leat.leat-system:4567".into(),
        default_replicas: Some(1),
        flink_image: "flink:VERSION".into(),
        ..Settings::default()
    }
}

/// A stream, its objects and its pods.
struct Cluster {
    stream: Stream,
    children: BTreeMap<&'static str, Value>,
    replies: BTreeMap<ShardId, PodReply>,
    neighbours: Vec<Stream>,
    has_kept_logs: bool,
    namesake: Option<String>,
    loads: BTreeMap<ShardId, ShardLoad>,
    now: UnixMillis,
    clock_jump: Duration,
    /// Pods that are not ready.
    away: BTreeSet<String>,
    /// `None` while the pods have not been checked.
    check: Option<PodCheck>,
    claims: VolumeClaims,
    /// The node of each pod, by its ordinal.
    nodes: Vec<&'static str>,
    /// The zone of each node.
    zones: BTreeMap<String, String>,
    /// The members of the replicated shards.
    members: BTreeMap<ShardId, membership::Members>,
    /// The replicas of the first shard on its pods, while it has lost some.
    remaining: Vec<wire::ReplicaState>,
    /// The end offset of closed shards.
    ends: Offset,
    /// All deletions, in order.
    removed: Vec<Removal>,
    /// All requests to pods, in order.
    requested: Vec<ShardRequest>,
    is_gone: bool,
    /// The former streams on each volume.
    former: BTreeMap<String, Vec<resource_rules::identity::FormerStream>>,
}

impl Cluster {
    fn new(spec: StreamSpec) -> Cluster {
        let mut stream = Stream::new("clicks", spec);
        stream.metadata.namespace = Some("shop".into());
        stream.metadata.uid = Some("uid-1".into());
        stream.metadata.generation = Some(1);
        Cluster {
            stream,
            children: BTreeMap::new(),
            replies: BTreeMap::new(),
            neighbours: Vec::new(),
            namesake: None,
            loads: BTreeMap::new(),
            now: UnixMillis(1_700_000_000_000),
            clock_jump: Duration::ZERO,
            away: BTreeSet::new(),
            check: Some(PodCheck::default()),
            claims: VolumeClaims::default(),
            nodes: Vec::new(),
            zones: BTreeMap::new(),
            members: BTreeMap::new(),
            remaining: Vec::new(),
            ends: Offset(7),
            removed: Vec::new(),
            requested: Vec::new(),
            is_gone: false,
            former: BTreeMap::new(),
            has_kept_logs: false,
        }
    }

    fn observed(&self) -> Observed {
        let pods = if self.children.contains_key("StatefulSet") { self.pods() } else { 0 };
        let set = names::stateful_set(&self.stream);
        let pods = (0..u32::try_from(pods).unwrap()).map(|ordinal| names::pod(&set, ordinal));
        let mut children = self.children.clone();
        // The API server assigns the uid.
        if let Some(set) = children.get_mut("StatefulSet") {
            set["metadata"]["uid"] = "set-1".into();
        }
        Observed {
            children,
            nodes: pods.clone().zip(self.nodes.iter().map(ToString::to_string)).collect(),
            pods_ready: pods.filter(|pod| !self.away.contains(pod)).collect(),
            zones: self.zones.clone(),
            is_rolled_out: true,
            claims: self.claims,
            neighbours: self.neighbours.clone(),
            is_partial: false,
            has_kept_logs: self.has_kept_logs,
            namesake: self.namesake.clone(),
            replies: self.replies.clone(),
            loads: self.loads.clone(),
            check: self.check.clone(),
            clock_jump: self.clock_jump,
            ..Observed::default()
        }
    }

    /// Runs `decide` once and carries out its decision.
    fn reconcile(&mut self) -> Decision {
        let decision = decide(&self.stream, &settings(), &self.observed(), self.now);
        match decision.finalizer {
            Finalizer::Keep => {}
            Finalizer::Add => {
                self.stream.metadata.finalizers = Some(vec![names::FINALIZER.into()]);
            }
            Finalizer::Remove => self.is_gone = true,
        }
        for change in &decision.changes {
            self.children.insert(change.kind, change.object.clone());
            if change.kind == "StatefulSet" {
                self.claims.all = self.claims.all.max(usize::try_from(self.pods()).unwrap());
            }
        }
        match &decision.removal {
            Some(Removal::StatefulSet { .. }) => {
                let set = self.children.get_mut("StatefulSet").unwrap();
                set["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z".into();
            }
            Some(Removal::VolumeClaims(_)) => self.claims.deleting = self.claims.all,
            None => {}
        }
        self.removed.extend(decision.removal.clone());
        self.carry_out_edit(decision.edit.as_ref());
        if let Some(identity) = &decision.identity {
            self.annotate(names::IDENTITY, identity);
        }
        let bytes = serde_json::to_vec(&decision.status).unwrap().len();
        assert!(bytes <= 1280 << 10, "a status of {bytes} bytes leaves no room for other fields");
        self.stream.status = Some(decision.status.clone());
        self.replies.clear();
        for request in &decision.requests {
            let reply = match request.action {
                ShardAction::Open => PodReply::Opened,
                ShardAction::Close => PodReply::Closed { end: self.ends, at: self.now },
                ShardAction::Remove => PodReply::Removed,
                ShardAction::Upload => PodReply::Uploaded,
                ShardAction::PlanRestore => PodReply::Failed("there is no bucket".into()),
                ShardAction::ListFormerStreams => self.list_former_streams(request),
                ShardAction::Inspect | ShardAction::OpenAndInspect => self.inspect(request),
            };
            self.replies.insert(request.shard, reply);
        }
        self.requested.extend(decision.requests.clone());
        self.now.0 += 1000;
        decision
    }

    /// Reconciles until nothing is left to do.
    fn settle(&mut self) {
        for _ in 0..80 {
            let before = self.stream.status.clone();
            let decision = self.reconcile();
            let is_quiet = decision.changes.is_empty() && decision.requests.is_empty();
            let is_quiet = is_quiet && decision.edit.is_none();
            if self.is_gone || is_quiet && before == self.stream.status {
                return;
            }
        }
        panic!("the stream never reaches its desired state: {}", self.condition("Progressing"));
    }

    fn carry_out_edit(&mut self, edit: Option<&SpecEdit>) {
        let Some(edit) = edit else { return };
        let written = self.stream.status.clone();
        let (count, boundaries, fields) = match edit.clone() {
            SpecEdit::RemoveAnnotation(name) => {
                self.stream.metadata.annotations.get_or_insert_default().remove(name);
                return;
            }
            SpecEdit::Replicas(count) => return self.edit(|spec| spec.replicas = Some(count)),
            SpecEdit::Write { shard_count, shard_boundaries: None } => {
                (Some(shard_count), None, serde_json::json!({"f:shardCount": {}}))
            }
            SpecEdit::Write { shard_count, shard_boundaries } => {
                let both = serde_json::json!({"f:shardCount": {}, "f:shardBoundaries": {}});
                (Some(shard_count), Some(shard_boundaries), both)
            }
            SpecEdit::Release { shard_boundaries } => {
                (None, shard_boundaries.then_some(None), Value::Null)
            }
        };
        let is_written = count.is_some();
        self.edit(|spec| {
            spec.shard_count = count;
            if let Some(boundaries) = boundaries {
                spec.shard_boundaries = boundaries;
            }
        });
        let ours = serde_json::json!({
            "manager": names::SHARDS_MANAGER,
            "fieldsV1": {"f:spec": fields},
        });
        let ours = serde_json::from_value(ours).unwrap();
        self.stream.metadata.managed_fields = is_written.then(|| vec![ours]);
        assert_eq!(self.stream.status, written);
    }

    fn delete(&mut self) {
        self.stream.metadata.deletion_timestamp = Some(deleted());
    }

    /// Removes deleted objects, as Kubernetes does when the pods that used them have ended.
    fn collect_garbage(&mut self) {
        let is_being_deleted = |set: &Value| !set["metadata"]["deletionTimestamp"].is_null();
        if self.children.get("StatefulSet").is_some_and(is_being_deleted) {
            self.children.remove("StatefulSet");
        }
        self.claims =
            VolumeClaims { all: self.claims.all - self.claims.deleting, ..VolumeClaims::default() };
    }

    fn edit(&mut self, edit: impl FnOnce(&mut StreamSpec)) {
        let before = self.stream.spec.shard_count;
        edit(&mut self.stream.spec);
        // A user who writes another number becomes its owner.
        if before != self.stream.spec.shard_count {
            self.stream.metadata.managed_fields = None;
        }
        *self.stream.metadata.generation.as_mut().unwrap() += 1;
    }

    fn topology(&self) -> Topology {
        Topology::of(self.stream.status.as_ref().unwrap()).unwrap().unwrap()
    }

    fn open(&self) -> usize {
        self.topology().shards.owners().len()
    }

    fn condition(&self, condition: &str) -> String {
        let conditions = &self.stream.status.as_ref().unwrap().conditions;
        let found = conditions.iter().find(|c| c.type_ == condition);
        found.map(|c| format!("{} {}: {}", c.status, c.reason, c.message)).unwrap_or_default()
    }

    fn pods(&self) -> u64 {
        self.children["StatefulSet"].pointer("/spec/replicas").unwrap().as_u64().unwrap()
    }
}

fn deleted() -> k8s_openapi::apimachinery::pkg::apis::meta::v1::Time {
    let epoch = k8s_openapi::jiff::Timestamp::UNIX_EPOCH;
    k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(epoch)
}

fn shards(count: u32) -> StreamSpec {
    StreamSpec { shard_count: Some(count), ..StreamSpec::default() }
}

#[test]
fn the_objects_for_the_examples_are_the_golden_ones() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let mut cases = 0;
    for file in std::fs::read_dir(&directory).unwrap() {
        let file = file.unwrap().path();
        let name = file.file_name().unwrap().to_str().unwrap().to_owned();
        let Some(case) = name.strip_suffix(".yaml").filter(|case| !case.contains('.')) else {
            continue;
        };
        cases += 1;
        let yaml = std::fs::read_to_string(&file).unwrap();
        let mut cluster = Cluster::new(StreamSpec::default());
        let Manifest::Stream(written) = parse_manifests(&yaml).unwrap().remove(0) else {
            panic!("{} is no Stream", file.display());
        };
        cluster.stream.spec = written.spec;
        cluster.stream.metadata.name = written.metadata.name;
        cluster.settle();
        let objects =
            cluster.children.values().map(|object| serde_yaml::to_string(object).unwrap());
        let objects = objects.collect::<Vec<_>>().join("---\n");
        let golden = directory.join(format!("{case}.manifests.yaml"));
        if std::env::var_os("UPDATE_EXPECT").is_some() {
            std::fs::write(&golden, &objects).unwrap();
        }
        let wanted = std::fs::read_to_string(&golden).unwrap_or_default();
        assert_eq!(objects, wanted, "{}: run with UPDATE_EXPECT=1", golden.display());
    }
    assert!(2 <= cases, "the golden files were not found");
}

#[test]
fn a_new_stream_is_ready_when_its_pods_have_created_its_shards() {
    let mut cluster = Cluster::new(shards(2));
    cluster.reconcile();
    let first = cluster.reconcile();
    assert_eq!(first.changes.len(), 8, "{:?}", first.changes);
    assert_eq!(cluster.stream.status.as_ref().unwrap().phase.as_deref(), Some("CREATING"));
    cluster.settle();
    assert_eq!(cluster.stream.status.as_ref().unwrap().phase.as_deref(), Some("ACTIVE"));
    assert_eq!(cluster.open(), 2);
    let requested: Vec<_> =
        cluster.requested.iter().map(|it| (it.pods[0].as_str(), it.action)).collect();
    assert_eq!(requested, [("clicks-stream-0", ShardAction::Open); 2]);
    assert_eq!(cluster.condition("Ready"), "True Serving: 2 shards; 1 of 1 pods are ready");
    let again = cluster.reconcile();
    assert!(again.changes.is_empty() && again.requests.is_empty(), "{again:?}");
}

#[test]
fn a_stream_without_a_data_key_for_its_master_key_reports_it() {
    let encryption = |key_id: &str| Some(Encryption { key_id: key_id.into() });
    let spec = StreamSpec { encryption: encryption("alias/a"), ..shards(1) };
    let mut cluster = Cluster::new(spec);
    cluster.settle();
    let ready = cluster.condition("Ready");
    assert!(ready.starts_with("False DataKeyMissing: writes are refused: no data key"), "{ready}");
    // A gateway creates the data key.
    let key = StreamDataKey { number: 1, key_id: "alias/a".into(), wrapped: String::new() };
    cluster.stream.status.as_mut().unwrap().data_keys.push(key);
    cluster.settle();
    assert_eq!(cluster.condition("Ready"), "True Serving: 1 shards; 1 of 1 pods are ready");
    assert_eq!(cluster.condition("Progressing"), "False UpToDate: ");

    cluster.edit(|spec| spec.encryption = encryption("alias/b"));
    cluster.settle();
    assert_eq!(cluster.condition("Ready"), "True Serving: 1 shards; 1 of 1 pods are ready");
    let progressing = cluster.condition("Progressing");
    assert!(progressing.starts_with("True DataKeyMissing: no data key"), "{progressing}");
}

#[test]
fn children_are_created_before_their_parents_are_closed() {
    let mut cluster = Cluster::new(shards(4));
    cluster.settle();
    cluster.requested.clear();
    cluster.edit(|spec| spec.shard_count = Some(8));
    cluster.settle();
    assert_eq!(cluster.open(), 8);
    let what: Vec<_> = cluster.requested.iter().map(|request| request.action).collect();
    let first_close = what.iter().position(|what| *what == ShardAction::Close).unwrap();
    assert!(8 <= first_close, "{what:?}");
    assert_eq!(what.iter().filter(|what| **what == ShardAction::Close).count(), 4);
    cluster.edit(|spec| spec.shard_count = Some(3));
    cluster.settle();
    assert_eq!(cluster.open(), 3);
}

#[test]
fn closed_shards_do_not_expire_by_a_jump_of_the_clock() {
    let mut cluster = Cluster::new(shards(1));
    cluster.settle();
    cluster.edit(|spec| spec.shard_count = Some(2));
    cluster.settle();
    let year = Duration::from_hours(365 * 24);
    cluster.now = cluster.now.saturating_add(year);
    for (clock_jump, want) in [(year, 3), (Duration::ZERO, 2)] {
        cluster.clock_jump = clock_jump;
        cluster.settle();
        assert_eq!(cluster.topology().shards.shards().len(), want);
    }
}

#[test]
fn a_new_operator_continues_a_reshard_from_any_point() {
    for stop in 0..12 {
        let mut cluster = Cluster::new(shards(4));
        cluster.settle();
        cluster.edit(|spec| spec.shard_count = Some(7));
        for _ in 0..stop {
            cluster.reconcile();
        }
        // The replies are lost with the operator, but the pods have acted.
        cluster.replies.clear();
        cluster.settle();
        assert_eq!(cluster.open(), 7);
        let states = cluster.topology();
        let changing = states.shards.shards().iter();
        assert!(!changing.clone().any(|s| s.state == ShardState::Pending), "{stop}");
    }
}

#[test]
fn pods_are_added_and_removed_to_hold_the_shards() {
    let mut cluster = Cluster::new(StreamSpec { shards_per_pod: Some(2), ..shards(2) });
    cluster.settle();
    assert_eq!(cluster.pods(), 1);
    cluster.edit(|spec| spec.shard_count = Some(6));
    cluster.settle();
    assert_eq!(cluster.pods(), 3);
    assert!(most_on_a_pod(&cluster) <= 3);
    cluster.edit(|spec| spec.shard_count = Some(1));
    cluster.settle();
    assert_eq!(cluster.pods(), 3, "pods with readable shards are kept");
    cluster.now.0 += 25 * 3_600_000;
    cluster.settle();
    assert_eq!((cluster.open(), cluster.pods()), (1, 1));
}

/// Open shards on the pod that has the most.
fn most_on_a_pod(cluster: &Cluster) -> usize {
    let topology = cluster.topology();
    let mut pods: BTreeMap<&str, usize> = BTreeMap::new();
    for shard in topology.shards.owners() {
        *pods.entry(&topology.pods[&shard.id]).or_default() += 1;
    }
    pods.into_values().max().unwrap_or_default()
}

#[test]
fn a_reshard_adds_no_more_pods_than_its_shards_need() {
    for (per_pod, from, to, pods) in [(4, 4, 8, 2), (16, 16, 32, 2), (4, 8, 3, 2), (1, 3, 5, 5)] {
        let mut cluster =
            Cluster::new(StreamSpec { shards_per_pod: Some(per_pod), ..shards(from) });
        cluster.settle();
        cluster.edit(|spec| spec.shard_count = Some(to));
        cluster.settle();
        assert_eq!(cluster.pods(), pods, "{from} to {to}, {per_pod} on each");
        // Each step of the reshard places its shards, and they stay there, so the distribution is
        // not always even.
        assert!(most_on_a_pod(&cluster) <= per_pod as usize + 1, "{from} to {to}");
    }
}

#[test]
fn immutable_fields_of_the_stateful_set_never_change() {
    let mut cluster = Cluster::new(shards(1));
    cluster.settle();
    let fixed = ["selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"];
    let read = |cluster: &Cluster| {
        fixed.map(|field| cluster.children["StatefulSet"]["spec"][field].clone())
    };
    let before = read(&cluster);
    assert!(before.iter().all(|value| !value.is_null()), "{before:?}");
    let edits: [fn(&mut StreamSpec); 6] = [
        |spec| spec.shard_count = Some(64),
        |spec| spec.retention_period_hours = Some(100),
        |spec| spec.shards_per_pod = Some(1),
        |spec| spec.mode = Some(Mode::OnDemand),
        |spec| {
            let pods = resources::pods::PodSettings {
                image: Some("other:1".into()),
                seccomp_profile: Some("Localhost/leat.json".into()),
                node_selector: Some([("disk".into(), "fast".into())].into()),
                ..Default::default()
            };
            spec.pods = Some(pods);
        },
        |spec| spec.tags = [("team".into(), "data".into())].into(),
    ];
    for edit in edits {
        cluster.edit(edit);
        cluster.settle();
        assert_eq!(read(&cluster), before);
    }
}

#[test]
fn selectors_match_and_every_mount_has_a_volume() {
    let mut cluster = Cluster::new(shards(1));
    cluster.settle();
    let set = &cluster.children["StatefulSet"];
    let labels = &set["spec"]["template"]["metadata"]["labels"];
    let selectors = [
        &set["spec"]["selector"]["matchLabels"],
        &cluster.children["Service"]["spec"]["selector"],
        &cluster.children["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"],
        &cluster.children["NetworkPolicy"]["spec"]["podSelector"]["matchLabels"],
    ];
    for selector in selectors {
        for (name, value) in selector.as_object().unwrap() {
            assert_eq!(&labels[name], value);
        }
    }
    let pod = &set["spec"]["template"]["spec"];
    let names = |list: &Value| -> Vec<String> {
        let name = |item: &Value| item["name"].as_str().unwrap().to_owned();
        list.as_array().unwrap().iter().map(name).collect()
    };
    let mut volumes = names(&pod["volumes"]);
    volumes.extend(["data".to_owned()]);
    for mount in names(&pod["containers"][0]["volumeMounts"]) {
        assert!(volumes.contains(&mount), "{mount}");
    }
    let config = cluster.children["ConfigMap"]["data"]["node.json"].as_str().unwrap();
    node_config::NodeConfig::parse(config).unwrap();
}

#[test]
fn changed_objects_are_restored_and_fields_of_the_api_server_are_ignored() {
    let mut cluster = Cluster::new(shards(1));
    cluster.settle();
    let set = cluster.children.get_mut("StatefulSet").unwrap();
    set["spec"]["revisionHistoryLimit"] = 10.into();
    set["metadata"]["resourceVersion"] = "7".into();
    assert!(cluster.reconcile().changes.is_empty());
    let set = cluster.children.get_mut("StatefulSet").unwrap();
    set["spec"]["template"]["spec"]["containers"][0]["image"] = "stale".into();
    cluster.children.remove("Service");
    let reasons: Vec<_> =
        cluster.reconcile().changes.into_iter().map(|change| change.reason).collect();
    assert_eq!(
        reasons,
        [
            "Service clicks-stream is created",
            "StatefulSet clicks-stream differs at .spec.template.spec.containers[0].image"
        ]
    );
}

#[test]
fn an_invalid_spec_changes_nothing_and_all_errors_are_reported() {
    let mut cluster = Cluster::new(shards(2));
    cluster.settle();
    let before = cluster.children.clone();
    cluster.edit(|spec| {
        spec.retention_period_hours = Some(1);
        spec.replicas = Some(2);
    });
    let decision = cluster.reconcile();
    assert!(decision.changes.is_empty() && decision.requests.is_empty());
    assert_eq!(cluster.children, before);
    assert_eq!(
        cluster.condition("Accepted"),
        "False Invalid: spec.retentionPeriodHours: 1 hours; set 24 to 8760; \
         spec.replicas: 2; set 1, 3 or 5, because a majority must store each record"
    );
    assert_eq!(cluster.open(), 2, "the stream is still in service");
}

/// A cluster with the longest names and the largest offsets, so that the status has its maximum
/// size.
fn long_cluster(count: u32) -> Cluster {
    let spec =
        StreamSpec { stream_name: Some("clicks".into()), shards_per_pod: Some(1), ..shards(count) };
    let mut cluster = Cluster::new(spec);
    cluster.stream.metadata.name = Some("x".repeat(253));
    cluster.ends = Offset(u64::MAX);
    cluster
}

#[test]
fn the_largest_stream_fits_into_its_status() {
    let mut cluster = long_cluster(2500);
    cluster.settle();
    assert_eq!(cluster.open(), 2500);
}

#[test]
fn a_reshard_that_does_not_fit_into_the_status_does_not_begin() {
    let mut cluster = long_cluster(1024);
    cluster.settle();
    let check = |cluster: &mut Cluster, count: u32, want: &str| {
        let shards = cluster.topology();
        cluster.edit(|spec| spec.shard_count = Some(count));
        cluster.settle();
        assert_eq!(cluster.topology(), shards);
        let why = cluster.condition("Accepted");
        assert!(why.starts_with("False StatusFull: a reshard from "), "{why}");
        assert!(why.contains("; the limit is 1280 KiB. ") && why.contains(want), "{why}");
        assert_eq!(cluster.condition("Progressing"), "False UpToDate: ");
        assert!(cluster.condition("Ready").starts_with("True Serving"));
    };
    // All boundaries change, so the reshard closes twice as many shards as there are.
    check(&mut cluster, 1025, "The reshard can never start: split or merge fewer shards at a time");
    // Each shard is split once.
    cluster.edit(|spec| spec.shard_count = Some(2048));
    cluster.settle();
    assert_eq!(cluster.open(), 2048, "{}", cluster.condition("Accepted"));
    check(&mut cluster, 1024, "The reshard starts when enough closed shards have expired");
    cluster.now.0 += 25 * 3_600_000;
    cluster.settle();
    assert_eq!(cluster.open(), 1024, "{}", cluster.condition("Accepted"));
    assert!(cluster.condition("Accepted").starts_with("True Valid"));
}

#[test]
fn an_on_demand_stream_with_a_full_status_keeps_its_shards() {
    let limits = |cluster: &mut Cluster, min: u32, max: u32| {
        cluster.edit(|spec| {
            spec.mode = Some(Mode::OnDemand);
            spec.shard_count = None;
            (spec.min_shards, spec.max_shards) = (Some(min), Some(max));
        });
        cluster.settle();
        cluster.open()
    };
    let mut cluster = long_cluster(1);
    assert_eq!(limits(&mut cluster, 1200, 1200), 1200);
    assert_eq!(limits(&mut cluster, 1000, 1000), 1000);
    assert_eq!(limits(&mut cluster, 2400, 2400), 1000);
    assert!(cluster.condition("Accepted").starts_with("False StatusFull"));
    assert_eq!(cluster.reconcile().measured_shards.len(), 1000);
    assert_eq!(limits(&mut cluster, 1000, 1010), 1000);
    assert!(cluster.condition("Accepted").starts_with("True Valid"));
}

#[test]
fn a_reshard_that_has_begun_always_ends_however_full_the_status_is() {
    let mut cluster = long_cluster(256);
    cluster.settle();
    let mut times_full = 0;
    for count in [512, 256].into_iter().cycle().take(12) {
        cluster.edit(|spec| spec.shard_count = Some(count));
        cluster.settle();
        assert!(!cluster.topology().shards.is_changing());
        times_full += usize::from(cluster.condition("Accepted").starts_with("False StatusFull"));
    }
    assert!(0 < times_full);
}

#[test]
fn a_reshard_in_progress_ends_although_the_spec_becomes_invalid() {
    let mut cluster = Cluster::new(shards(2));
    cluster.settle();
    cluster.edit(|spec| spec.shard_count = Some(4));
    while !cluster.topology().shards.is_changing() {
        cluster.reconcile();
    }
    cluster.edit(|spec| spec.replicas = Some(2));
    for _ in 0..5 {
        cluster.reconcile();
    }
    assert!(!cluster.topology().shards.is_changing());
    assert_eq!(cluster.open(), 4);
    assert!(cluster.condition("Accepted").starts_with("False Invalid: spec.replicas"));
}

#[test]
fn the_operator_writes_the_number_of_shards_for_autoscalers() {
    let spec_of = |cluster: &Cluster| {
        let boundaries = cluster.stream.spec.shard_boundaries.clone();
        (cluster.stream.spec.shard_count, boundaries, cluster.open())
    };
    let two = || Some(vec!["0".to_owned(), "10".to_owned()]);
    let mut cluster = Cluster::new(StreamSpec::default());
    cluster.settle();
    assert_eq!(spec_of(&cluster), (Some(1), None, 1));
    // A user writes boundaries without the number.
    cluster.edit(|spec| spec.shard_boundaries = two());
    cluster.settle();
    assert_eq!(spec_of(&cluster), (Some(2), two(), 2));
    let three = || Some(vec!["0".to_owned(), "10".to_owned(), "20".to_owned()]);
    cluster.edit(|spec| spec.shard_boundaries = three());
    let shards = cluster.topology().shards.next_id();
    cluster.settle();
    assert_eq!(spec_of(&cluster), (Some(3), three(), 3));
    assert_eq!(cluster.topology().shards.next_id(), shards + 2, "a single split");
    // The number that an autoscaler writes is kept.
    cluster.edit(|spec| spec.shard_count = Some(4));
    cluster.settle();
    assert_eq!(spec_of(&cluster), (Some(4), three(), 4));
}

/// A HorizontalPodAutoscaler computes usage / target * pods for metrics of pods, so 8 shards on one pod at 150 % of the
/// target would become 2.
#[test]
fn autoscalers_find_pods_only_when_each_has_one_shard() {
    let finds_pods = |spec: StreamSpec| {
        let mut cluster = Cluster::new(spec);
        cluster.settle();
        let labels = &cluster.children["StatefulSet"]["spec"]["template"]["metadata"]["labels"];
        let selector = cluster.stream.status.as_ref().unwrap().selector.clone().unwrap();
        let mut terms = selector.split(',').map(|term| term.split_once('=').unwrap());
        terms.all(|(name, value)| labels[name] == value)
    };
    assert!(!finds_pods(shards(8)), "8 shards on one pod");
    assert!(!finds_pods(StreamSpec { pool: Some("small".to_owned()), ..shards(1) }));
    assert!(finds_pods(StreamSpec { shards_per_pod: Some(1), ..shards(2) }));
}

#[test]
fn the_operators_number_of_shards_is_removed_in_mode_on_demand() {
    let mut cluster = Cluster::new(StreamSpec::default());
    cluster.settle();
    cluster.edit(|spec| (spec.mode, spec.min_shards) = (Some(Mode::OnDemand), Some(3)));
    cluster.settle();
    assert_eq!((cluster.stream.spec.shard_count, cluster.open()), (None, 3));
    let shards = cluster.topology();
    cluster.edit(|spec| (spec.mode, spec.min_shards) = (None, None));
    cluster.settle();
    assert_eq!(cluster.topology(), shards);
    assert_eq!(cluster.stream.spec.shard_count, Some(3));
    let boundaries = cluster.stream.spec.shard_boundaries.as_ref().unwrap();
    assert_eq!(boundaries.len(), 3, "the shards are of unequal width");
    cluster.edit(|spec| spec.mode = Some(Mode::OnDemand));
    cluster.settle();
    assert_eq!(
        (cluster.stream.spec.shard_count, &cluster.stream.spec.shard_boundaries),
        (None, &None)
    );
    // A number with a second owner is not removed.
    let mut cluster = Cluster::new(StreamSpec::default());
    cluster.settle();
    let theirs = serde_json::json!({
        "manager": "their-tool",
        "fieldsV1": {"f:spec": {"f:shardCount": {}}},
    });
    let managed = cluster.stream.metadata.managed_fields.as_mut().unwrap();
    managed.push(serde_json::from_value(theirs).unwrap());
    cluster.edit(|spec| (spec.mode, spec.min_shards) = (Some(Mode::OnDemand), Some(3)));
    cluster.settle();
    assert_eq!(cluster.stream.spec.shard_count, Some(1));
    // A number that a user wrote stays in mode OnDemand.
    let mut cluster = Cluster::new(shards_on_demand(7));
    cluster.settle();
    assert_eq!((cluster.stream.spec.shard_count, cluster.open()), (Some(7), 4));
}

fn shards_on_demand(count: u32) -> StreamSpec {
    StreamSpec { mode: Some(Mode::OnDemand), ..shards(count) }
}

#[test]
fn the_older_of_two_streams_keeps_a_shared_name() {
    let mut cluster = Cluster::new(shards(1));
    cluster.namesake = Some("first".into());
    cluster.reconcile();
    let why = cluster.condition("Accepted");
    assert!(why.contains("Stream first has the name clicks"), "{why}");
    assert!(cluster.children.is_empty());
    cluster.namesake = None;
    cluster.reconcile();
    cluster.settle();
    assert_eq!(cluster.open(), 1);
}

#[test]
fn values_removed_from_the_spec_are_removed_from_the_objects() {
    let pods = |disk: Option<&str>| resources::pods::PodSettings {
        node_selector: disk.map(|disk| [("disk".to_owned(), disk.to_owned())].into()),
        ..Default::default()
    };
    let mut cluster = Cluster::new(StreamSpec { pods: Some(pods(Some("nvme"))), ..shards(1) });
    cluster.settle();
    cluster.edit(|spec| spec.pods = Some(pods(None)));
    let reasons: Vec<_> =
        cluster.reconcile().changes.into_iter().map(|change| change.reason).collect();
    assert_eq!(
        reasons,
        ["StatefulSet clicks-stream differs at .metadata.annotations.leat.dev/applied"]
    );
}

#[test]
fn no_requests_are_sent_to_pods_that_are_not_ready() {
    let mut cluster = Cluster::new(shards(2));
    cluster.away = ["clicks-stream-0".to_owned()].into();
    // The first reconciles write the finalizer, the status and the objects.
    for _ in 0..5 {
        cluster.reconcile();
        cluster.now.0 += 60_000;
    }
    assert_eq!(cluster.requested, [], "however long it takes");
    assert_eq!(cluster.condition("Ready"), "False PodsNotReady: 0 of 1 pods are ready");
    let why = cluster.condition("Progressing");
    assert_eq!(why, "True RollingOut: 0 of 1 pods are ready");
    cluster.away.clear();
    cluster.settle();
    assert_eq!(cluster.requested.len(), 2);
}

#[test]
fn a_scale_up_waits_for_its_pods_although_the_stream_is_degraded() {
    let mut cluster = Cluster::new(StreamSpec { shards_per_pod: Some(2), ..shards(2) });
    let small = serde_json::json!({"resources": {"limits": {"memory": "64Mi"}}});
    cluster.stream.spec.pods = serde_json::from_value(small).unwrap();
    cluster.settle();
    assert!(cluster.condition("Degraded").starts_with("True MemoryLow"));
    cluster.now.0 += 3_600_000;
    cluster.requested.clear();
    cluster.away = ["clicks-stream-1".to_owned()].into();
    cluster.edit(|spec| spec.shard_count = Some(4));
    for _ in 0..5 {
        cluster.reconcile();
    }
    assert_eq!(cluster.requested, []);
    cluster.away.clear();
    cluster.settle();
    assert_eq!(cluster.open(), 4);
}

#[test]
fn a_stream_is_ready_when_all_pods_with_open_shards_are() {
    let mut cluster = Cluster::new(StreamSpec { shards_per_pod: Some(2), ..shards(4) });
    cluster.settle();
    assert_eq!(cluster.condition("Ready"), "True Serving: 4 shards; 2 of 2 pods are ready");
    cluster.away = ["clicks-stream-1".to_owned()].into();
    cluster.reconcile();
    assert_eq!(cluster.condition("Ready"), "False PodsNotReady: 1 of 2 pods are ready");
    assert_eq!(cluster.condition("Degraded"), "True PodsMissing: 1 of 2 pods are ready");
    // New pods have no shards yet.
    cluster.away = ["clicks-stream-2".to_owned(), "clicks-stream-3".to_owned()].into();
    cluster.edit(|spec| spec.shard_count = Some(8));
    for _ in 0..5 {
        cluster.reconcile();
        assert_eq!(cluster.condition("Ready"), "True Serving: 4 shards; 2 of 2 pods are ready");
        assert_eq!(cluster.condition("Degraded"), "False Healthy: ");
    }
    assert_eq!(cluster.pods(), 4);
    cluster.away.clear();
    cluster.settle();
    assert_eq!(cluster.condition("Ready"), "True Serving: 8 shards; 4 of 4 pods are ready");
    // Without a pod that has only closed shards, the stream is degraded but ready.
    cluster.edit(|spec| spec.shard_count = Some(1));
    cluster.settle();
    let topology = cluster.topology();
    let open: Vec<&String> =
        topology.shards.owners().map(|shard| &topology.pods[&shard.id]).collect();
    let other = topology.pods.values().find(|pod| !open.contains(pod)).unwrap();
    cluster.away = [other.clone()].into();
    cluster.reconcile();
    assert_eq!(cluster.condition("Ready"), "True Serving: 1 shards; 1 of 1 pods are ready");
    assert_eq!(cluster.condition("Degraded"), "True PodsMissing: 3 of 4 pods are ready");
}

#[test]
fn only_the_pods_with_its_own_shards_make_a_stream_of_a_pool_ready() {
    let spec = StreamSpec { pool: Some("small".into()), ..shards(1) };
    let mut cluster = Cluster::new(spec.clone());
    let mut other = Cluster::new(StreamSpec { shard_count: Some(150), ..spec });
    other.stream.metadata.name = Some("other".into());
    other.stream.metadata.uid = Some("uid-2".into());
    other.settle();
    cluster.neighbours = vec![other.stream.clone()];
    cluster.settle();
    let pod = cluster.topology().pods.into_values().next().unwrap();
    cluster.away = ["small-pool-0".to_owned(), "small-pool-1".to_owned()].into();
    assert_eq!(cluster.pods(), 2);
    assert!(cluster.away.remove(&pod));
    cluster.reconcile();
    assert_eq!(cluster.condition("Ready"), "True Serving: 1 shards; 1 of 1 pods are ready");
    cluster.away = [pod].into();
    cluster.reconcile();
    assert_eq!(cluster.condition("Ready"), "False PodsNotReady: 0 of 1 pods are ready");
}

#[test]
fn no_shard_is_closed_while_the_pod_of_a_child_is_not_ready() {
    let mut cluster = Cluster::new(StreamSpec { shards_per_pod: Some(2), ..shards(2) });
    cluster.settle();
    cluster.requested.clear();
    cluster.edit(|spec| spec.shard_count = Some(4));
    while cluster.requested.is_empty() {
        cluster.reconcile();
    }
    assert!(cluster.requested.iter().all(|request| request.action == ShardAction::Open));
    cluster.away = ["clicks-stream-1".to_owned()].into();
    for _ in 0..3 {
        cluster.reconcile();
    }
    assert!(cluster.requested.iter().all(|request| request.action == ShardAction::Open));
    cluster.away.clear();
    cluster.settle();
    assert_eq!(cluster.open(), 4);
}

#[test]
fn volumes_are_deleted_with_their_stream_unless_they_are_retained() {
    let set = Removal::StatefulSet { name: "clicks-stream".into(), uid: Some("set-1".into()) };
    let claims = Removal::VolumeClaims("clicks-stream".into());
    for (policy, want) in
        [(None, vec![set.clone(), claims]), (Some(resources::DeletionPolicy::Retain), vec![set])]
    {
        let storage = Storage { deletion_policy: policy, ..Storage::default() };
        let mut cluster = Cluster::new(StreamSpec { storage: Some(storage), ..shards(1) });
        cluster.settle();
        let retention =
            &cluster.children["StatefulSet"]["spec"]["persistentVolumeClaimRetentionPolicy"];
        assert_eq!(
            retention["whenDeleted"], "Retain",
            "the volumes of a set that is deleted by mistake are kept"
        );
        cluster.delete();
        for removal in &want {
            cluster.reconcile();
            assert_eq!(cluster.removed.last(), Some(removal));
            // Nothing is deleted twice, and nothing else is deleted before the objects are gone.
            for _ in 0..3 {
                assert_eq!(cluster.reconcile().removal, None);
                assert!(!cluster.is_gone);
                let ready = cluster.condition("Ready");
                assert!(ready.starts_with("False Deleting: waiting for "), "{ready}");
            }
            cluster.collect_garbage();
        }
        cluster.reconcile();
        assert!(cluster.is_gone);
        assert_eq!(cluster.removed, want);
    }
}

#[test]
fn a_stream_without_objects_is_deleted_at_once() {
    let mut cluster = Cluster::new(shards(1));
    cluster.delete();
    cluster.reconcile();
    assert!(cluster.is_gone && cluster.removed.is_empty());
}

#[test]
fn a_new_stream_waits_until_the_pods_and_volumes_of_its_namesake_are_gone() {
    let mut cluster = Cluster::new(shards(1));
    cluster.settle();
    cluster.delete();
    cluster.reconcile();
    // A user removed the finalizer and created the stream again at once.
    let mut new = Cluster::new(shards(1));
    new.stream.metadata.uid = Some("uid-2".into());
    new.children = cluster.children.clone();
    new.claims = VolumeClaims { all: 1, deleting: 1, pods: 0 };
    let former = new.children["StatefulSet"].clone();
    let waits = |new: &mut Cluster, what: &str| {
        for _ in 0..4 {
            new.reconcile();
        }
        let ready = new.condition("Ready");
        assert_eq!(ready, format!("False FormerPods: waiting for the deletion of {what}"));
        assert_eq!(new.requested, [], "the pods belong to the former stream");
    };
    waits(&mut new, "StatefulSet clicks-stream and its pods");
    assert_eq!(new.children["StatefulSet"], former);
    new.children.remove("StatefulSet");
    waits(&mut new, "1 volume claims of clicks-stream");
    assert!(!new.children.contains_key("StatefulSet"));
    new.claims = VolumeClaims::default();
    new.settle();
    assert_eq!(new.condition("Ready"), "True Serving: 1 shards; 1 of 1 pods are ready");
}

#[test]
fn volumes_deleted_by_a_scale_down_delay_nothing() {
    let mut cluster = Cluster::new(shards(1));
    cluster.settle();
    cluster.claims = VolumeClaims { all: 3, deleting: 2, pods: 0 };
    cluster.reconcile();
    assert_eq!(cluster.condition("Ready"), "True Serving: 1 shards; 1 of 1 pods are ready");
}

#[test]
fn a_pool_that_a_stream_joins_during_its_deletion_is_created_again() {
    let spec = StreamSpec { pool: Some("small".into()), ..shards(1) };
    let mut last = Cluster::new(spec.clone());
    last.settle();
    last.delete();
    last.reconcile();
    let set = Removal::StatefulSet { name: "small-pool".into(), uid: Some("set-1".into()) };
    assert_eq!(last.removed, [set]);
    let mut new = Cluster::new(spec);
    new.stream.metadata.uid = Some("uid-2".into());
    (new.children, new.claims) = (last.children.clone(), last.claims);
    last.neighbours = vec![new.stream.clone()];
    last.requested.clear();
    for cluster in [&mut last, &mut new] {
        (0..3).for_each(|_| drop(cluster.reconcile()));
        assert_eq!(cluster.requested, []);
        cluster.collect_garbage();
    }
    // The volumes belong to the new stream now. Its pods delete logs that belong to no stream.
    last.reconcile();
    assert!(last.is_gone && last.removed.len() == 1, "{:?}", last.removed);
    new.settle();
    assert_eq!(new.open(), 1);
}

/// Random specs, most of them valid.
fn any_spec() -> impl Strategy<Value = StreamSpec> {
    let pods =
        (any::<bool>(), any::<bool>()).prop_map(|(image, disk)| resources::pods::PodSettings {
            image: image.then(|| "other:1".to_owned()),
            node_selector: disk.then(|| [("disk".to_owned(), "fast".to_owned())].into()),
            ..Default::default()
        });
    let storage =
        (any::<bool>(), any::<bool>(), any::<bool>()).prop_map(|(retain, class, size)| Storage {
            deletion_policy: retain.then_some(resources::DeletionPolicy::Retain),
            class_name: class.then(|| "fast".to_owned()),
            size: size.then(|| "30Gi".to_owned()),
            ..Storage::default()
        });
    (
        of(1u32..40),
        of(1u32..9),
        of(24u32..100),
        any::<bool>(),
        of(pods),
        of(storage),
        of("[a-z]{1,3}=[a-z]{1,3}"),
    )
        .prop_map(|(shard_count, shards_per_pod, hours, on_demand, pods, storage, tag)| {
            StreamSpec {
                shard_count,
                shards_per_pod,
                retention_period_hours: hours,
                mode: on_demand.then_some(Mode::OnDemand),
                pods,
                storage,
                tags: tag.into_iter().map(|tag| (tag.clone(), tag)).collect(),
                ..StreamSpec::default()
            }
        })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn after_any_edits_a_second_check_writes_nothing_and_immutable_fields_stay(
        name in "[a-z0-9]([-a-z0-9.]{0,80}[a-z0-9])?",
        first in any_spec(),
        edits in proptest::collection::vec(any_spec(), 1..4),
    ) {
        let mut cluster = Cluster::new(first.clone());
        cluster.stream.metadata.name = Some(name.clone());
        cluster.settle();
        let fixed = |cluster: &Cluster| {
            ["selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"]
                .map(|field| cluster.children["StatefulSet"]["spec"][field].clone())
        };
        let before = fixed(&cluster);
        let mut names = cluster.children.values().map(|child| child["metadata"]["name"].as_str());
        let set = names.next().unwrap().unwrap();
        prop_assert!(names.all(|name| name == Some(set)));
        // A valid name for a Service, which has the strictest rules. With the hash that is appended
        // for pods, it also fits into a label value.
        prop_assert!(set.len() <= 52 && set.starts_with(|c: char| c.is_ascii_lowercase()), "{}", set);
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        prop_assert!(set.chars().all(is_plain) && !set.ends_with('-'), "{}", set);
        for edit in edits {
            // Fields that the API server does not allow to change.
            let storage = edit.storage.clone().map(|storage| Storage {
                class_name: first.storage.as_ref().and_then(|s| s.class_name.clone()),
                size: first.storage.as_ref().and_then(|s| s.size.clone()),
                ..storage
            });
            let is_same = |of: fn(&Storage) -> &Option<String>| {
                first.storage.as_ref().and_then(|s| of(s).as_ref())
                    == storage.as_ref().and_then(|s| of(s).as_ref())
            };
            let is_kept = is_same(|s| &s.class_name) && is_same(|s| &s.size);
            let storage = if is_kept { storage } else { first.storage.clone() };
            cluster.edit(|spec| *spec = StreamSpec { storage, ..edit });
            cluster.settle();
            prop_assert_eq!(&fixed(&cluster), &before);
            let again = cluster.reconcile();
            prop_assert!(again.changes.is_empty() && again.requests.is_empty() && again.edit.is_none());
        }
    }
}

/// Streams of one pool, reconciled one after the other.
struct Pool(Vec<Cluster>);

impl Pool {
    fn new(counts: &[u32]) -> Pool {
        let member = |(number, count): (usize, &u32)| {
            let mut member =
                Cluster::new(StreamSpec { pool: Some("small".into()), ..shards(*count) });
            member.stream.metadata.name = Some(format!("s{number}"));
            member.stream.metadata.uid = Some(format!("uid-{number}"));
            member
        };
        Pool(counts.iter().enumerate().map(member).collect())
    }

    /// Reconciles until nothing is left to do. Returns the number of pods after each reconcile.
    fn settle(&mut self) -> Vec<u64> {
        let mut pods = Vec::new();
        for _ in 0..60 {
            let mut is_quiet = true;
            for at in 0..self.0.len() {
                let others = self.0.iter().enumerate().filter(|(other, _)| *other != at);
                let neighbours = others.map(|(_, other)| other.stream.clone()).collect();
                let member = &mut self.0[at];
                member.neighbours = neighbours;
                let before = member.stream.clone();
                let decision = member.reconcile();
                is_quiet &= decision.changes.is_empty() && decision.requests.is_empty();
                is_quiet &= before == member.stream;
                let children = member.children.clone();
                if children.contains_key("StatefulSet") {
                    pods.push(member.pods());
                }
                self.0.iter_mut().for_each(|other| other.children = children.clone());
            }
            if is_quiet {
                return pods;
            }
        }
        panic!("the pool never reaches its desired state: {pods:?}");
    }
}

fn check_pool(counts: &[u32], edits: &[(usize, u32)]) {
    let mut pool = Pool::new(counts);
    let pods = pool.settle();
    assert!(pods.is_sorted(), "{pods:?}");
    for (at, count) in edits {
        let member = at % pool.0.len();
        pool.0[member].edit(|spec| spec.shard_count = Some(*count));
        let pods = pool.settle();
        let shrinks = pods.iter().rev().is_sorted();
        assert!(pods.is_sorted() || shrinks, "{member} to {count}: {pods:?}");
    }
}

#[test]
fn a_pool_does_not_shrink_and_grow_while_a_stream_in_it_is_resharded() {
    // During its reshard, the first stream has more open shards than before and after. With those
    // of the second stream, they are too many for two pods.
    check_pool(&[40, 84], &[(0, 78)]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(10))]

    #[test]
    fn a_pool_only_shrinks_or_only_grows_during_any_reshard(
        counts in proptest::collection::vec(1u32..150, 2..4),
        edits in proptest::collection::vec((0usize..3, 1u32..150), 1..4),
    ) {
        check_pool(&counts, &edits);
    }
}

#[test]
fn a_stream_of_a_pool_is_deleted_after_its_logs() {
    let mut neighbour = Stream::new("other", StreamSpec::default());
    neighbour.metadata.uid = Some("uid-2".into());
    let spec = StreamSpec { pool: Some("small".into()), ..shards(2) };
    let mut cluster = Cluster::new(spec);
    cluster.neighbours = vec![neighbour];
    cluster.settle();
    let owners = &cluster.children["StatefulSet"]["metadata"]["ownerReferences"];
    assert_eq!(owners.as_array().unwrap().len(), 2, "{owners}");
    cluster.requested.clear();
    cluster.delete();
    cluster.reconcile();
    assert!(!cluster.is_gone);
    let ready = cluster.condition("Ready");
    assert_eq!(ready, "False Deleting: waiting for the deletion of the logs of 2 shards");
    cluster.reconcile();
    assert!(cluster.is_gone);
    assert_eq!(cluster.removed, []);
    assert_eq!(
        cluster.requested.iter().filter(|request| request.action == ShardAction::Remove).count(),
        2
    );
}

#[test]
fn the_deletion_of_a_whole_pool_does_not_wait_for_pods() {
    let mut neighbour = Stream::new("other", StreamSpec::default());
    neighbour.metadata.uid = Some("uid-2".into());
    let spec = StreamSpec { pool: Some("small".into()), ..shards(2) };
    let mut cluster = Cluster::new(spec);
    cluster.neighbours = vec![neighbour];
    cluster.settle();
    cluster.requested.clear();
    cluster.delete();
    cluster.neighbours[0].metadata.deletion_timestamp = Some(deleted());
    for _ in 0..3 {
        cluster.reconcile();
        cluster.collect_garbage();
    }
    assert!(cluster.is_gone && cluster.requested.is_empty());
}

#[test]
fn an_on_demand_stream_adapts_its_shards_to_the_load() {
    let spec = StreamSpec { mode: Some(Mode::OnDemand), ..StreamSpec::default() };
    let mut cluster = Cluster::new(spec);
    cluster.settle();
    assert_eq!(cluster.open(), 4);
    // All of the load is on two keys of the first shard.
    let hot =
        ShardLoad { bytes_per_second: 900_000, median: Some(HashKey(10)), ..ShardLoad::default() };
    cluster.loads = [(ShardId(0), hot)].into();
    cluster.settle();
    let starting = |cluster: &Cluster| -> Vec<u128> {
        cluster.topology().shards.owners().map(|shard| shard.range.starting().0).collect()
    };
    let quarter = 1 << 126;
    assert_eq!(starting(&cluster), [0, 10, quarter, 2 * quarter, 3 * quarter]);
    cluster.loads.clear();
    cluster.settle();
    assert_eq!(cluster.open(), 5, "without reported loads, nothing changes");
    let quiet = ShardLoad { is_settled: true, ..ShardLoad::default() };
    let open: Vec<ShardId> = cluster.topology().shards.owners().map(|shard| shard.id).collect();
    cluster.loads = open.iter().map(|shard| (*shard, quiet)).collect();
    cluster.settle();
    assert_eq!(starting(&cluster), [0, quarter, 3 * quarter]);
    // The limits apply whatever the load is.
    cluster.loads.clear();
    cluster.edit(|spec| spec.max_shards = Some(2));
    cluster.settle();
    assert_eq!(cluster.open(), 2);
    cluster.edit(|spec| (spec.min_shards, spec.max_shards) = (Some(6), Some(9)));
    cluster.settle();
    assert_eq!(cluster.open(), 6);
    let measured = cluster.reconcile().measured_shards;
    assert_eq!(measured.len(), 6, "{measured:?}");
    assert!(Cluster::new(shards(2)).reconcile().measured_shards.is_empty());
}
