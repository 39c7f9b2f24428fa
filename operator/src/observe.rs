//! The state of the cluster: local copies of the resources and of their objects, which watches keep up to
//! date, and a few direct reads from the API server.

mod pods;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::future::{BoxFuture, Shared, try_join_all};
use futures_util::stream::BoxStream;
use futures_util::{FutureExt, StreamExt, TryStreamExt};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    ConfigMap, Event as KubeEvent, Node, PersistentVolume, PersistentVolumeClaim, Pod, Secret,
    Service, ServiceAccount,
};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::api::storage::v1::StorageClass;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ManagedFieldsEntry, ObjectMeta};
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use kube::core::DeserializeGuard;
use kube::runtime::reflector::{ObjectRef, Store, reflector, store};
use kube::runtime::watcher::{self, Event, watcher};
use kube::runtime::{WatchStreamExt, reflector::store::Writer};
use kube::{Client, Resource, ResourceExt};
use operator_core::labels::{self, PodRole};
use operator_core::manifests::secret_name;
use operator_core::{
    Children, Observed, SHARDS_FIELDS, VolumeClaims, has_replicas, is_owner, needs_nodes,
};
use resource_rules::names;
use resources::Stream;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::memory::ReconcileMemory;
pub(crate) use pods::claim_name;
use pods::{is_ready, rollout};

/// A Stream, or the error if this version cannot parse it.
pub(crate) type Guarded = DeserializeGuard<Stream>;
/// Streams to reconcile.
pub(crate) type Triggers = mpsc::Sender<ObjectRef<Guarded>>;

/// The label selector of the operator's objects.
pub(crate) const MANAGED: &str = "app.kubernetes.io/managed-by=leat-operator";
pub(crate) const INSTANCE: &str = "app.kubernetes.io/instance";
/// The operator does not label volume claims, because their labels can never change.
pub(crate) const OURS: &str =
    "app.kubernetes.io/name=leat,app.kubernetes.io/component in (stream,analytics)";
/// The labels of the Secret of a deleted resource: its namespace, and the StatefulSet of its volumes.
pub(crate) const DELETED_IN: &str = "leat.dev/deleted-in";
pub(crate) const DELETED_SET: &str = "leat.dev/stateful-set";
/// Created by StatefulSets, not by the operator.
const POD: &str = "Pod";
const CLAIM: &str = "PersistentVolumeClaim";
/// Only events of type Warning tell why a pod cannot be created or has no volume.
const EVENT: &str = "Event";
/// For zones, dead nodes, and volumes that no node can reach.
const NODE: &str = "Node";
const VOLUME: &str = "PersistentVolume";
const CLASS: &str = "StorageClass";
/// The operator works without these kinds, and their changes trigger no reconcile.
const OPTIONAL: [&str; 4] = [EVENT, NODE, VOLUME, CLASS];
/// The time for which the first reconciles wait for the list of nodes.
const NODES_MAX: Duration = Duration::from_secs(30);

/// The kinds of objects that the operator creates, as `operator-core` names them.
const KINDS: [&str; 9] = [
    "ServiceAccount",
    "Role",
    "RoleBinding",
    "ConfigMap",
    "Service",
    "NetworkPolicy",
    "PodDisruptionBudget",
    "StatefulSet",
    "Secret",
];

fn kinds() -> [ApiResource; 9] {
    [
        ApiResource::erase::<ServiceAccount>(&()),
        ApiResource::erase::<Role>(&()),
        ApiResource::erase::<RoleBinding>(&()),
        ApiResource::erase::<ConfigMap>(&()),
        ApiResource::erase::<Service>(&()),
        ApiResource::erase::<NetworkPolicy>(&()),
        ApiResource::erase::<PodDisruptionBudget>(&()),
        ApiResource::erase::<StatefulSet>(&()),
        ApiResource::erase::<Secret>(&()),
    ]
}

pub(crate) fn api_of(client: &Client, namespace: &str, kind: &str) -> Option<Api<DynamicObject>> {
    // The operator creates Streams for delivery streams, and expands claims.
    let mut all = kinds().into_iter().chain([
        ApiResource::erase::<Stream>(&()),
        ApiResource::erase::<PersistentVolumeClaim>(&()),
    ]);
    let resource = all.find(|resource| resource.kind == kind)?;
    Some(Api::namespaced_with(client.clone(), namespace, &resource))
}

/// The kinds and names of the objects of a StatefulSet.
pub(crate) fn child_names(set: &str) -> impl Iterator<Item = (&'static str, String)> {
    let name = |kind| if kind == "Secret" { secret_name(set) } else { set.to_owned() };
    KINDS.map(|kind| (kind, name(kind))).into_iter()
}

/// An object as the API server has it now.
pub(crate) async fn read(
    client: &Client,
    namespace: &str,
    kind: &str,
    name: &str,
) -> kube::Result<Option<Value>> {
    let Some(api) = api_of(client, namespace, kind) else { return Ok(None) };
    Ok(api.get_opt(name).await?.map(|object| json!(object)))
}

/// Streams that wait for a reconcile caused by another object.
const TRIGGERS_MAX: usize = 1024;

pub(crate) struct Caches {
    pub(crate) streams: Store<Guarded>,
    own_namespace: String,
    children: Vec<(&'static str, ApiResource, Store<DynamicObject>)>,
    /// Completes when all copies are filled. The future is shared, because kube wakes only the last
    /// of several waiters for a copy, and the others would never reconcile.
    filled: Shared<BoxFuture<'static, ()>>,
    /// When a volume was first found lost, by the uids of its StatefulSet and its claim.
    lost_since: Mutex<BTreeMap<String, BTreeMap<String, Instant>>>,
    /// The zones of all nodes since the start of this process, also of deleted ones.
    seen_zones: Mutex<BTreeSet<String>>,
}

/// The watches that update the copies and trigger reconciles.
pub(crate) struct Watches {
    pub(crate) memory: Arc<ReconcileMemory>,
    pub(crate) touched: BoxStream<'static, Result<Guarded, watcher::Error>>,
    /// One for each kind of objects.
    pub(crate) pumps: Vec<BoxFuture<'static, ()>>,
    pub(crate) triggers: Triggers,
    pub(crate) triggered: mpsc::Receiver<ObjectRef<Guarded>>,
}

/// Creates the local copies. They are empty until the watches are polled.
pub(crate) fn start(client: &Client, own_namespace: &str) -> (Arc<Caches>, Watches) {
    let memory = Arc::new(ReconcileMemory::default());
    let (triggers, triggered) = mpsc::channel(TRIGGERS_MAX);
    let (streams, touched) = streams(client, Arc::clone(&memory), triggers.clone());
    let mut children = Vec::new();
    let mut pumps = Vec::new();
    let of_sets = [
        (POD, ApiResource::erase::<Pod>(&())),
        (CLAIM, ApiResource::erase::<PersistentVolumeClaim>(&())),
        (EVENT, ApiResource::erase::<KubeEvent>(&())),
        (NODE, ApiResource::erase::<Node>(&())),
        (VOLUME, ApiResource::erase::<PersistentVolume>(&())),
        (CLASS, ApiResource::erase::<StorageClass>(&())),
    ];
    for (name, resource) in KINDS.into_iter().zip(kinds()).chain(of_sets) {
        let writer = Writer::new(resource.clone());
        let reader = writer.as_reader();
        let api = Api::all_with(client.clone(), &resource);
        pumps.push(pump(name, api, writer, streams.clone(), triggers.clone()).boxed());
        children.push((name, resource, reader));
    }
    let (all, readers) = (streams.clone(), children.clone());
    let filled = async move {
        // Waiting fails only when the watch has ended, and then the process ends too.
        let _ = all.wait_until_ready().await;
        for (_, _, children) in readers.iter().filter(|(kind, ..)| !OPTIONAL.contains(kind)) {
            let _ = children.wait_until_ready().await;
        }
        // Without the nodes, a new stream would get one replica.
        for (_, _, nodes) in readers.iter().filter(|(kind, ..)| *kind == NODE) {
            let _ = tokio::time::timeout(NODES_MAX, nodes.wait_until_ready()).await;
        }
    };
    let filled = filled.boxed().shared();
    let watches = Watches { memory, touched: touched.boxed(), pumps, triggers, triggered };
    (
        Arc::new(Caches {
            streams,
            own_namespace: own_namespace.to_owned(),
            children,
            filled,
            lost_since: Mutex::default(),
            seen_zones: Mutex::default(),
        }),
        watches,
    )
}

impl Caches {
    /// Waits until every copy has been filled once. Before that, existing objects would be created again.
    pub(crate) fn filled(&self) -> Shared<BoxFuture<'static, ()>> {
        self.filled.clone()
    }

    /// The namespace is empty for objects of the whole cluster.
    fn object(&self, kind: &str, namespace: &str, name: &str) -> Option<Arc<DynamicObject>> {
        let (_, resource, children) = self.children.iter().find(|(known, ..)| *known == kind)?;
        let reference = ObjectRef::new_with(name, resource.clone());
        children.get(&if namespace.is_empty() { reference } else { reference.within(namespace) })
    }

    pub(crate) fn child(&self, kind: &str, namespace: &str, name: &str) -> Option<Value> {
        let (_, resource, _) = self.children.iter().find(|(known, ..)| *known == kind)?;
        let object = self.object(kind, namespace, name)?;
        let mut value = serde_json::to_value(&*object).ok()?;
        // Objects in a list have no `apiVersion` and `kind`.
        value["apiVersion"] = resource.api_version.clone().into();
        value["kind"] = resource.kind.clone().into();
        Some(value)
    }

    /// The objects of a StatefulSet that are in no local copy, because they lack the operator's labels or are new.
    pub(crate) async fn unlabelled(
        &self,
        client: &Client,
        namespace: &str,
        set: &str,
    ) -> kube::Result<Children> {
        let missing =
            child_names(set).filter(|(kind, name)| self.object(kind, namespace, name).is_none());
        let lookups = missing.map(|(kind, name)| async move {
            Ok::<_, kube::Error>(
                read(client, namespace, kind, &name).await?.map(|object| (kind, object)),
            )
        });
        Ok(try_join_all(lookups).await?.into_iter().flatten().collect())
    }

    fn in_namespace(&self, kind: &str, namespace: &str) -> Vec<Arc<DynamicObject>> {
        let copy = self.children.iter().find(|(known, ..)| *known == kind);
        let is_here = |object: &DynamicObject| {
            object.meta().namespace.as_deref().unwrap_or_default() == namespace
        };
        copy.map(|(.., objects)| objects.state_filter(is_here)).unwrap_or_default()
    }

    fn claims(&self, namespace: &str, set: &str) -> VolumeClaims {
        let mut claims = self.in_namespace(CLAIM, namespace);
        claims.retain(|claim| claim.labels().get(INSTANCE).is_some_and(|instance| instance == set));
        count(claims.iter().map(|claim| claim.meta()))
    }

    fn has_kept_logs(&self, namespace: &str, set: &str) -> bool {
        let has = |it: &DynamicObject, label, text: &str| {
            it.labels().get(label).is_some_and(|it| it == text)
        };
        let secrets = self.in_namespace("Secret", &self.own_namespace);
        secrets.iter().any(|it| has(it, DELETED_IN, namespace) && has(it, DELETED_SET, set))
    }

    /// The state of a stream, without a request to the API server.
    pub(crate) fn observe(&self, stream: &Stream, memory: &ReconcileMemory) -> Observed {
        let all = self.streams.state();
        let readable = all.iter().filter_map(|guarded| guarded.0.as_ref().ok());
        let near = readable.filter(|other| is_neighbour(stream, other));
        let neighbours = near.map(|other| memory.newest(other)).collect();
        let is_partial = all
            .iter()
            .any(|other| other.0.is_err() && other.meta().namespace == stream.metadata.namespace);
        self.observe_with(stream, neighbours, is_partial, memory)
    }

    fn older_namesake(&self, stream: &Stream) -> Option<String> {
        let is_older =
            |other: &Guarded| other.0.as_ref().is_ok_and(|o| names::is_older_namesake(stream, o));
        self.streams.find(is_older).map(|other| other.name_any())
    }

    pub(crate) fn observe_with(
        &self,
        stream: &Stream,
        neighbours: Vec<Stream>,
        is_partial: bool,
        memory: &ReconcileMemory,
    ) -> Observed {
        let namespace = stream.namespace().unwrap_or_default();
        let set = names::stateful_set(stream);
        let kinds = KINDS.into_iter().filter(|kind| *kind != "Secret");
        let children: BTreeMap<&'static str, Value> =
            kinds.filter_map(|kind| Some((kind, self.child(kind, &namespace, &set)?))).collect();
        let (pods, is_rolled_out) = children.get("StatefulSet").map(rollout).unwrap_or_default();
        let pods = (0..pods).map(|ordinal| names::pod(&set, ordinal));
        let pods_ready = pods.filter(|pod| self.ready_pod(&namespace, pod).is_some()).collect();
        let incarnation = self.incarnation(&namespace, &pods_ready);
        let outdated_pods = self.outdated_pods(children.get("StatefulSet"));
        let lost_volumes = self.lost_volumes(children.get("StatefulSet"));
        let has_replicas = has_replicas(stream, &neighbours);
        let check = |other: &Stream| Some((other.name_any(), memory.check(other, &incarnation)?));
        Observed {
            check: memory.check(stream, &incarnation),
            neighbour_checks: neighbours
                .iter()
                .filter(|_| has_replicas)
                .filter_map(check)
                .collect(),
            nodes: self.nodes(&namespace, &pods_ready),
            zones: self.zones(),
            cluster_nodes: if needs_nodes(stream) { self.cluster_nodes() } else { Vec::new() },
            pod_addresses: self.pod_addresses(children.get("StatefulSet")),
            bound_claims: self.bound_claims(children.get("StatefulSet")),
            pods_ready,
            outdated_pods,
            lost_volumes,
            obstacles: self.obstacles(children.get("StatefulSet")),
            unlabelled: Children::new(),
            children,
            is_rolled_out,
            claims: self.claims(&namespace, &set),
            neighbours,
            is_partial,
            has_kept_logs: stream.spec.pool.is_some() && self.has_kept_logs(&namespace, &set),
            namesake: self.older_namesake(stream),
            replies: memory.replies(stream),
            loads: memory.loads(stream),
            clock_jump: memory.clock_jump(),
        }
    }
}

/// The StatefulSet and its volume claims as the API server has them now.
pub(crate) async fn fresh_set(
    client: &Client,
    namespace: &str,
    set: &str,
    observed: &mut Observed,
) -> kube::Result<()> {
    let live: Api<StatefulSet> = Api::namespaced(client.clone(), namespace);
    // A set of this name without the operator's labels does not count.
    let labels = labels::labels(PodRole::Stream, set);
    let is_ours = |live: &StatefulSet| {
        labels.iter().all(|(name, text)| live.labels().get(name) == Some(text))
    };
    match live.get_opt(set).await?.filter(is_ours) {
        Some(live) => {
            let live = serde_json::to_value(live).map_err(kube::Error::SerdeError)?;
            observed.children.insert("StatefulSet", live);
        }
        None => drop(observed.children.remove("StatefulSet")),
    }
    let claims: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), namespace);
    let ours = ListParams::default().labels(&labels::selector_text(set));
    let claims = claims.list_metadata(&ours).await?;
    observed.claims = count(claims.iter().map(|claim| &claim.metadata));
    Ok(())
}

fn count<'a>(claims: impl Iterator<Item = &'a ObjectMeta>) -> VolumeClaims {
    claims.fold(VolumeClaims::default(), |VolumeClaims { all, deleting, pods }, claim| {
        let is_deleted = claim.deletion_timestamp.is_some();
        let name = claim.name.as_deref().filter(|_| !is_deleted);
        let ordinal = name.and_then(|name| name.rsplit('-').next()?.parse::<u16>().ok());
        VolumeClaims {
            all: all + 1,
            deleting: deleting + usize::from(is_deleted),
            pods: pods.max(ordinal.map_or(0, |it| u32::from(it) + 1)),
        }
    })
}

/// Keeps only the fields that the operator reads, to save memory.
fn shorten(kind: &str, object: &mut DynamicObject) {
    object.managed_fields_mut().clear();
    let (data, status) = (&object.data, &object.data["status"]);
    object.data = match kind {
        POD if is_ready(object) => {
            let spec = json!({"nodeName": data["spec"]["nodeName"]});
            json!({"spec": spec, "status": {"conditions": status["conditions"], "podIP": status["podIP"]}})
        }
        POD => json!({"spec": {"nodeName": data["spec"]["nodeName"]}, "status": status}),
        CLAIM => json!({"spec": data["spec"], "status": status}),
        "Secret" if object.labels().contains_key(DELETED_IN) => json!({}),
        VOLUME => json!({"spec": {"nodeAffinity": data["spec"]["nodeAffinity"]}}),
        NODE => {
            json!({"spec": {"taints": data["spec"]["taints"]}, "status": {"conditions": status["conditions"]}})
        }
        EVENT => {
            let about = json!({"uid": data["involvedObject"]["uid"]});
            json!({"involvedObject": about, "reason": data["reason"], "message": data["message"]})
        }
        _ => return,
    };
    object.annotations_mut().clear();
}

/// A new stream that waits for the volumes of its restore must not keep the pool's current pods alive.
fn is_neighbour(stream: &Stream, other: &Stream) -> bool {
    let has_begun = !other.finalizers().is_empty()
        || other.status.as_ref().is_some_and(|it| !it.shards.is_empty());
    stream.spec.pool.is_some()
        && has_begun
        && stream.spec.pool == other.spec.pool
        && stream.metadata.namespace == other.metadata.namespace
        && stream.metadata.uid != other.metadata.uid
}

/// The streams of a namespace, read from the API server.
pub(crate) struct Fresh {
    /// `None` when the requested stream was deleted.
    pub(crate) stream: Option<Stream>,
    pub(crate) neighbours: Vec<Stream>,
    /// True when this version cannot read some stream, so that its shards in a pool are unknown.
    pub(crate) is_partial: bool,
}

/// Reads from the API server instead of the local copies, before an operation that cannot be undone.
pub(crate) async fn fresh(client: &Client, stream: &Stream) -> kube::Result<Fresh> {
    let namespace = stream.namespace().unwrap_or_default();
    let api: Api<Guarded> = Api::namespaced(client.clone(), &namespace);
    let all = api.list(&ListParams::default()).await?.items;
    let is_partial = all.iter().any(|guarded| guarded.0.is_err());
    let readable: Vec<Stream> = all.into_iter().filter_map(|guarded| guarded.0.ok()).collect();
    let own = readable.iter().find(|other| other.metadata.uid == stream.metadata.uid);
    let neighbours = readable.iter().filter(|other| is_neighbour(stream, other));
    Ok(Fresh { stream: own.cloned(), neighbours: neighbours.cloned().collect(), is_partial })
}

/// Runs the watch of one kind of objects.
async fn pump(
    kind: &'static str,
    api: Api<DynamicObject>,
    writer: Writer<DynamicObject>,
    streams: Store<Guarded>,
    triggers: Triggers,
) {
    let config = match kind {
        CLAIM => watcher::Config::default().labels(OURS),
        EVENT => watcher::Config::default().fields("type=Warning"),
        NODE | VOLUME | CLASS => watcher::Config::default(),
        _ => watcher::Config::default().labels(MANAGED),
    };
    let events = watcher(api, config).modify(move |object| shorten(kind, object));
    // Pods change often, but only their readiness and their address matter here.
    let mut ready: BTreeMap<(Option<String>, String), (bool, Value)> = BTreeMap::new();
    let mut events = std::pin::pin!(reflector(writer, events).default_backoff());
    while let Some(event) = events.next().await {
        let object = match event {
            // A resource with missing pods is reconciled every few seconds anyway.
            Ok(_) if OPTIONAL.contains(&kind) => continue,
            Ok(Event::Apply(object)) if kind == POD => {
                let is = (is_ready(&object), object.data["status"]["podIP"].clone());
                if ready.insert((object.namespace(), object.name_any()), is.clone()) == Some(is) {
                    continue;
                }
                object
            }
            Ok(Event::Delete(object)) => {
                ready.remove(&(object.namespace(), object.name_any()));
                object
            }
            Ok(Event::Apply(object)) => object,
            Ok(Event::Init) => {
                // The watch reports no events for changes that it sees in a list.
                ready.clear();
                continue;
            }
            Ok(Event::InitApply(_)) => continue,
            // The watch reports no events for objects that were deleted while it was interrupted.
            Ok(Event::InitDone) => {
                for stream in streams.state() {
                    let _ = triggers.send(ObjectRef::from_obj(&*stream)).await;
                }
                continue;
            }
            Err(error) => {
                tracing::warn!(%error, "a watch failed, restarting it");
                continue;
            }
        };
        let set = object.labels().get(INSTANCE);
        let belongs_to_set = |stream: &Guarded| {
            stream.namespace() == object.namespace()
                && stream.0.as_ref().is_ok_and(|s| Some(&names::stateful_set(s)) == set)
        };
        let mut touched = streams.state_filter(belongs_to_set);
        // One stream of a pool restores the objects that they share. Only the state of the pods concerns all.
        if ![POD, CLAIM, "StatefulSet"].contains(&kind) {
            touched.truncate(1);
        }
        for stream in touched {
            // Sending fails only when the controller has stopped.
            let _ = triggers.send(ObjectRef::from_obj(&*stream)).await;
        }
    }
}

/// True when the entry records the owner of the number of shards. The operator drops all other
/// entries to save memory.
fn is_about_shards(managed: &ManagedFieldsEntry) -> bool {
    SHARDS_FIELDS.iter().any(|field| is_owner(managed, field))
}

/// The local copy of all Streams and the events of its watch. An event is delivered after the copy
/// has the change.
fn streams(
    client: &Client,
    memory: Arc<ReconcileMemory>,
    triggers: Triggers,
) -> (
    Store<Guarded>,
    impl futures_util::Stream<Item = Result<Guarded, watcher::Error>> + Send + 'static,
) {
    let (reader, writer) = store::<Guarded>();
    let api: Api<Guarded> = Api::all(client.clone());
    let events = watcher(api, watcher::Config::default())
        .modify(|stream| stream.managed_fields_mut().retain(is_about_shards));
    let copy = reader.clone();
    let events = reflector(writer, events).default_backoff().inspect_ok(move |event| {
        let Event::Delete(gone) = event else { return };
        memory.forget(gone.meta().uid.as_deref().unwrap_or_default());
        // A deleted stream can leave work for others. Another stream of its pool updates the pool's
        // pods, and a stream that waited for its name in the AWS API can use it now.
        let Ok(gone) = &gone.0 else { return };
        for next in [is_neighbour, names::is_namesake] {
            if let Some(next) = copy.find(|other| other.0.as_ref().is_ok_and(|o| next(gone, o))) {
                // If the queue is full, the regular check of that stream does the work later.
                let _ = triggers.try_send(ObjectRef::from_obj(&*next));
            }
        }
    });
    (reader, events.applied_objects())
}
