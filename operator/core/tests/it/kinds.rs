//! The rules for the status and for the pods that hold for every kind of resource.

use operator_core::{
    Children, FlinkChildren, FlinkObserved, JobObserved, ObjectChange, Obstacles, ProgramKeys,
    Workload, WorkloadObserved, decide_flink, report_rejection,
};
use serde::de::DeserializeOwned;
use serde_json::json;

use super::*;

const NOW: UnixMillis = UnixMillis(1_700_000_000_000);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Stream,
    Delivery,
    Sql,
    Flink,
    Video,
}

const KINDS: [Kind; 5] = [Kind::Stream, Kind::Delivery, Kind::Sql, Kind::Flink, Kind::Video];
/// The kinds whose pods write their progress into the status.
const REPORTING: [Kind; 3] = [Kind::Delivery, Kind::Sql, Kind::Video];

/// A resource, and a cluster in which applied objects exist at once.
struct World {
    kind: Kind,
    resource: Value,
    settings: Settings,
    children: Children,
    /// The second StatefulSet of an application on Flink.
    task_manager: Option<Value>,
    /// The Stream that stores the records of a delivery stream or video stream.
    storage: Option<Stream>,
    obstacles: Obstacles,
    replies: BTreeMap<ShardId, PodReply>,
}

fn parse<T: DeserializeOwned>(value: &Value) -> T {
    T::deserialize(value).unwrap()
}

impl World {
    fn new(kind: Kind) -> World {
        let schema =
            json!({"format": {"json": {}}, "columns": [{"name": "a", "sqlType": "INTEGER"}]});
        let input = json!({"namePrefix": "IN", "stream": {"name": "a"}, "schema": schema});
        let spec = match kind {
            Kind::Stream => json!({"shardCount": 1}),
            Kind::Delivery => json!({"destination": {"s3": {"bucket": "lake"}}}),
            Kind::Sql => json!({"runtime": "SQL", "sql": {"code": "x", "inputs": [input]}}),
            Kind::Flink => json!({"runtime": "Flink", "checkpointing": {"s3": {"bucket": "state"}},
                "flink": {"jar": {"url": "https://a/b.jar"}}}),
            Kind::Video => json!({"retentionHours": 24, "ingest": {"rtsp": {"url": "rtsp://a/b"}}}),
        };
        let metadata = json!({"name": "it", "namespace": "shop", "uid": "one", "generation": 1,
            "finalizers": [names::FINALIZER], "annotations": {names::IDENTITY: "shop/it/one"}});
        World {
            kind,
            resource: json!({"metadata": metadata, "spec": spec, "status": {"observedGeneration": 0}}),
            settings: settings(),
            children: Children::new(),
            task_manager: None,
            storage: None,
            obstacles: Obstacles::new(),
            replies: BTreeMap::new(),
        }
    }

    /// A resource that does its job.
    fn working(kind: Kind) -> World {
        let mut world = World::new(kind);
        world.settle();
        world.report(None);
        assert_eq!(world.kstatus(), "Current", "{kind:?}: {}", world.resource["status"]);
        world
    }

    fn decide(&mut self) -> (Vec<ObjectChange>, Value) {
        let (children, obstacles) = (self.children.clone(), self.obstacles.clone());
        let (resource, settings) = (&self.resource, &self.settings);
        let is_up = obstacles.is_empty() && children.contains_key("StatefulSet");
        match self.kind {
            Kind::Stream => {
                let observed = Observed {
                    unlabelled: children.clone(),
                    children,
                    obstacles,
                    pods_ready: is_up.then(|| "it-stream-0".to_owned()).into_iter().collect(),
                    is_rolled_out: true,
                    replies: self.replies.clone(),
                    check: Some(PodCheck::default()),
                    ..Observed::default()
                };
                let decided = decide(&parse(resource), settings, &observed, NOW);
                self.replies =
                    decided.requests.iter().map(|it| (it.shard, PodReply::Opened)).collect();
                (decided.changes, json!(decided.status))
            }
            Kind::Delivery => {
                let (source, members) = (self.storage.clone(), vec![parse(resource)]);
                let observed = WorkloadObserved {
                    children,
                    obstacles,
                    stream: source,
                    members,
                    namesake: None,
                };
                let decided =
                    resources::DeliveryStream::decide(&parse(resource), settings, &observed, NOW);
                (decided.changes, json!(decided.status))
            }
            Kind::Sql => {
                let members = vec![parse(resource)];
                let observed =
                    WorkloadObserved { children, obstacles, members, ..Default::default() };
                let decided =
                    resources::AnalyticsApp::decide(&parse(resource), settings, &observed, NOW);
                (decided.changes, json!(decided.status))
            }
            Kind::Video => {
                let (media, members) = (self.storage.clone(), vec![parse(resource)]);
                let observed = WorkloadObserved {
                    stream: media,
                    children,
                    obstacles,
                    members,
                    namesake: None,
                };
                let decided =
                    resources::VideoStream::decide(&parse(resource), settings, &observed, NOW);
                (decided.changes, json!(decided.status))
            }
            Kind::Flink => {
                let (mut shared, task_manager) = (children, self.task_manager.clone());
                let job_manager = shared.remove("StatefulSet");
                let pods = 2 * u32::from(job_manager.is_some());
                let children =
                    FlinkChildren { shared, job_manager, task_manager, sql_set: None, obstacles };
                let job = JobObserved {
                    state: "RUNNING".into(),
                    is_every_task_running: true,
                    ..Default::default()
                };
                let observed =
                    FlinkObserved { pods, job: is_up.then_some(job), ..Default::default() };
                let key = ProgramKeys::default();
                let decided =
                    decide_flink(&parse(resource), None, &key, settings, &children, &observed, NOW);
                (decided.changes, json!(decided.status))
            }
        }
    }

    fn settle(&mut self) {
        for _ in 0..8 {
            if let Some(set) = self.children.get_mut("StatefulSet") {
                set["status"]["readyReplicas"] = u32::from(self.obstacles.is_empty()).into();
            }
            let (changes, status) = self.decide();
            self.resource["status"] = status;
            for ObjectChange { kind, object, .. } in changes {
                match kind {
                    "Stream" => self.store(object, "True", "Serving"),
                    _ if object["metadata"]["name"] == "it-taskmanager" => {
                        self.task_manager = Some(object)
                    }
                    _ => drop(self.children.insert(kind, object)),
                }
            }
        }
    }

    fn store(&mut self, mut storage: Value, status: &str, reason: &str) {
        let ready = json!({"type": "Ready", "status": status, "reason": reason, "message": "why",
            "lastTransitionTime": "2026-01-01T00:00:00Z"});
        storage["status"] = json!({"phase": "ACTIVE", "conditions": [ready]});
        self.storage = Some(parse(&storage));
    }

    /// Writes the progress of a pod that carries out the current spec.
    fn report(&mut self, error: Option<&str>) {
        let progress = json!({"pod": "it-delivery-0", "isRunning": true, "lastError": error, "behindSeconds": 0,
            "fragments": 0, "detections": 0, "observedGeneration": self.resource["metadata"]["generation"]});
        let status = &mut self.resource["status"];
        match self.kind {
            Kind::Delivery => status["pods"] = json!([progress]),
            Kind::Sql => status["progress"] = progress,
            Kind::Video => status["analysis"] = progress,
            Kind::Stream | Kind::Flink => {}
        }
        self.settle();
    }

    fn set_pods(&mut self, pods: Value) {
        self.resource["spec"]["pods"] = pods;
        let generation = &mut self.resource["metadata"]["generation"];
        *generation = (generation.as_u64().unwrap() + 1).into();
        self.settle();
    }

    fn find(&self, type_: &str) -> &Value {
        let mut conditions = self.resource["status"]["conditions"].as_array().into_iter().flatten();
        conditions.find(|condition| condition["type"] == type_).unwrap_or(&Value::Null)
    }

    #[track_caller]
    fn check(&self, type_: &str, start: &str, part: &str) {
        let text =
            ["status", "reason", "message"].map(|it| self.find(type_)[it].as_str().unwrap_or("-"));
        let text = text.join(" ");
        assert!(text.starts_with(start) && text.contains(part), "{:?}, {type_}: {text}", self.kind);
    }

    /// The result of kstatus, as its documentation defines it.
    fn kstatus(&self) -> &'static str {
        let is = |type_: &str, status: &str| self.find(type_)["status"] == status;
        let is_seen = self.resource["status"]["observedGeneration"]
            == self.resource["metadata"]["generation"];
        match (is_seen && !is("Reconciling", "True"), is("Stalled", "True")) {
            (true, true) => "Failed",
            (true, false) if !is("Ready", "False") => "Current",
            _ => "InProgress",
        }
    }

    fn pod(&self) -> &Value {
        &self.children["StatefulSet"]["spec"]["template"]["spec"]
    }
}

#[test]
fn the_status_quotes_what_keeps_a_pod_from_running() {
    for (kind, was_working) in KINDS.into_iter().flat_map(|kind| [(kind, false), (kind, true)]) {
        let mut world = if was_working { World::working(kind) } else { World::new(kind) };
        world.obstacles.insert("it-stream-0".to_owned(), "Insufficient memory".to_owned());
        world.settle();
        world.check("Ready", "False PodsNotReady", "Insufficient memory");
        world.check("Degraded", "True PodsMissing", "Insufficient memory");
        assert_ne!(world.find("Progressing")["reason"], "Resharding");
        assert_eq!(world.kstatus(), "InProgress", "{kind:?}");
    }
}

#[test]
fn a_resource_is_ready_only_after_its_pods_have_reported_no_error() {
    for kind in REPORTING {
        let mut world = World::new(kind);
        world.settle();
        world.check("Ready", "False Unconfirmed", "");
        world.report(Some("denied"));
        world.check("Ready", "False", "denied");
        world.report(None);
        assert_eq!(world.kstatus(), "Current", "{kind:?}");

        // The report is about the previous spec.
        world.set_pods(json!({}));
        assert_eq!(
            (world.kstatus(), &world.find("Ready")["observedGeneration"]),
            ("InProgress", &json!(1))
        );
        world.check("Ready", "True", "");
        world.report(None);
        assert_eq!(
            (world.kstatus(), &world.find("Ready")["observedGeneration"]),
            ("Current", &json!(2))
        );
    }
}

#[test]
fn sql_that_does_not_compile_fails_until_the_spec_changes() {
    let mut world = World::working(Kind::Sql);
    world.resource["status"]["progress"]["isStarting"] = true.into();
    world.settle();
    world.check("Ready", "False Starting", "");
    world.report(Some("line 1: no such column"));
    world.resource["status"]["progress"]["isCodeInvalid"] = true.into();
    world.settle();
    world.check("Ready", "False InvalidCode", "line 1");
    assert_eq!(world.kstatus(), "Failed");
    world.set_pods(json!({}));
    assert_eq!(world.kstatus(), "InProgress");
}

#[test]
fn a_resource_is_as_ready_as_the_stream_with_its_records() {
    for kind in [Kind::Delivery, Kind::Video] {
        for (reason, kstatus) in [("ShardsUnavailable", "InProgress"), ("Refused", "Failed")] {
            let mut world = World::working(kind);
            world.store(json!(world.storage), "False", reason);
            world.settle();
            world.check("Ready", "False", "is not ready: why");
            assert_eq!(world.kstatus(), kstatus, "{kind:?}");
        }
    }
}

#[test]
fn an_invalid_spec_fails_at_once_and_does_not_hide_an_outage() {
    for kind in KINDS {
        let misspelt = json!({"affinity": {"nodeAfinity": {"a": 1}}});
        let mut new = World::new(kind);
        new.set_pods(misspelt.clone());
        new.check(
            "Ready",
            "False Invalid",
            "spec.pods.affinity.nodeAfinity: a Pod has no such field",
        );
        assert_eq!((new.kstatus(), new.children.len()), ("Failed", 0), "{kind:?}");

        let mut world = World::working(kind);
        world.set_pods(misspelt);
        assert_eq!(
            (world.kstatus(), &world.find("Ready")["observedGeneration"]),
            ("Failed", &json!(1))
        );
        world.obstacles.insert("it-stream-0".to_owned(), "evicted".to_owned());
        world.settle();
        world.check("Ready", "False PodsNotReady", "");
    }
}

#[test]
fn an_object_that_the_api_server_rejects_fails_the_resource() {
    for kind in KINDS {
        let mut world = World::new(kind);
        let (_, mut status) = world.decide();
        let mut conditions = parse(&status["conditions"]);
        report_rejection(&[], &mut conditions, "exceeded quota".to_owned(), NOW);
        status["conditions"] = json!(conditions);
        world.resource["status"] = status;
        world.check("Ready", "False Refused", "exceeded quota");
        assert_eq!(world.kstatus(), "Failed", "{kind:?}");
    }
}

#[test]
fn an_object_of_somebody_else_is_named_and_never_changed() {
    for kind in KINDS {
        for (child, object) in World::working(kind).children {
            let mut world = World::new(kind);
            let name = object["metadata"]["name"].as_str().unwrap();
            world.children.insert(child, json!({"metadata": {"name": name}}));
            world.settle();
            world.check("Accepted", "False", &format!("{child} {name} already exists"));
            assert_eq!((world.decide().0, world.kstatus()), (Vec::new(), "Failed"), "{kind:?}");
        }
    }
}

#[test]
fn a_video_stream_without_a_pod_ignores_a_stateful_set_with_its_name() {
    let mut world = World::new(Kind::Video);
    world.resource["spec"] = json!({"retentionHours": 24});
    let theirs = json!({"metadata": {"name": "it-analysis"}, "spec": {"replicas": 3}});
    let children = Children::from([("StatefulSet", theirs)]);
    let observed = WorkloadObserved { children, ..WorkloadObserved::default() };
    let decided =
        resources::VideoStream::decide(&parse(&world.resource), &world.settings, &observed, NOW);
    assert_eq!(decided.changes.iter().map(|change| change.kind).collect::<Vec<_>>(), ["Stream"]);
}

#[test]
fn pods_have_the_settings_of_their_resource_or_else_those_of_the_chart() {
    let term = json!({"matchExpressions": [{"key": "disk", "operator": "Exists"}]});
    let nodes =
        json!({"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}});
    let spread =
        json!([{"maxSkew": 2, "topologyKey": "rack", "whenUnsatisfiable": "DoNotSchedule"}]);
    let defaults = json!({"imagePullSecrets": [{"name": "chart"}], "priorityClassName": "high",
        "affinity": {"nodeAffinity": nodes}, "topologySpreadConstraints": spread});
    for kind in KINDS {
        let mut world = World::new(kind);
        world.settings.pod_defaults = parse(&defaults);
        world.settings.log_seccomp_profile = Some("Localhost/leat.json".to_owned());
        world.set_pods(json!({"imagePullSecrets": [{"name": "own"}]}));
        let (pod, selector) = (world.pod(), &world.children["StatefulSet"]["spec"]["selector"]);
        assert_eq!(pod["imagePullSecrets"], json!([{"name": "own"}]), "{kind:?}");
        assert_eq!(
            (&pod["priorityClassName"], &pod["affinity"]["nodeAffinity"]),
            (&json!("high"), &nodes)
        );
        let spread = &pod["topologySpreadConstraints"][0];
        assert_eq!((&spread["maxSkew"], &spread["labelSelector"]), (&json!(2), selector));
        let profile = &pod["securityContext"]["seccompProfile"]["localhostProfile"];
        assert_eq!(profile == "leat.json", kind == Kind::Stream, "{kind:?}");
        if let Some(storage) = &world.storage {
            assert_eq!(json!(storage.spec.pods)["imagePullSecrets"], pod["imagePullSecrets"]);
        }
    }
}

#[test]
fn pods_fit_a_cluster_that_assigns_users_and_has_quotas() {
    for kind in KINDS {
        let mut world = World::new(kind);
        world.settings.cluster_assigns_user_ids = true;
        let amounts = json!({"cpu": "2", "memory": "2Gi"});
        world.set_pods(json!({"resources": {"requests": amounts, "limits": amounts}}));
        for set in world.children.get("StatefulSet").into_iter().chain(&world.task_manager) {
            let pod = &set["spec"]["template"]["spec"];
            for field in ["runAsUser", "runAsGroup", "fsGroup"] {
                assert!(pod["securityContext"][field].is_null(), "{kind:?}: {field}");
            }
            let containers = ["containers", "initContainers"].map(|list| pod[list].as_array());
            let containers: Vec<&Value> = containers.into_iter().flatten().flatten().collect();
            assert_eq!(containers.len(), if kind == Kind::Flink { 3 } else { 1 });
            for path in ["requests/cpu", "requests/memory", "limits/cpu", "limits/memory"] {
                let lacks = |it: &&&Value| it.pointer(&format!("/resources/{path}")).is_none();
                assert_eq!(containers.iter().find(lacks), None, "{kind:?}: {path}");
            }
        }
    }
}

#[test]
fn a_memory_limit_below_the_budgets_is_named() {
    for kind in REPORTING.into_iter().chain([Kind::Stream]) {
        let mut world = World::new(kind);
        world.set_pods(json!({"resources": {"limits": {"memory": "64Mi"}}}));
        world.check("Degraded", "True MemoryLow", "spec.pods.resources.limits.memory: 64Mi");
        world.set_pods(json!({"resources": {"limits": {"memory": "256Mi"}}}));
        world.check("Degraded", "False Healthy", "");
    }
}
