//! The pods of a StatefulSet in the local copies: which are ready, and why the others are not.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Instant;

use kube::api::DynamicObject;
use kube::{Resource, ResourceExt};
use model::UnixMillis;
use operator_core::{
    BoundClaim, LostVolume, Obstacles, PodRestart, RestartKind, UnreadyPod, can_take_pod,
    is_stranded, is_volume_lost, volume_zones,
};
use resource_rules::names;
use serde_json::{Value, json};

use super::{CLAIM, CLASS, Caches, EVENT, NODE, POD, VOLUME};

const ZONE: &str = "topology.kubernetes.io/zone";
const REVISION: &str = "controller-revision-hash";

impl Caches {
    /// Why pods of a StatefulSet do not run.
    pub(crate) fn obstacles(&self, set: Option<&Value>) -> Obstacles {
        let Some(set) = set else { return Obstacles::new() };
        let (namespace, unready) = self.unready_pods(set);
        if unready.is_empty() {
            return Obstacles::new();
        }
        let warnings: Vec<Value> =
            self.in_namespace(EVENT, namespace).iter().map(|it| json!(**it)).collect();
        let obstacle = |name: String| {
            let pod = self.child(POD, namespace, &name);
            let claim = self.child(CLAIM, namespace, &claim_name(&name));
            let (pod, claim, warnings) = (pod.as_ref(), claim.as_ref(), &warnings[..]);
            let obstacle = UnreadyPod { name: &name, set, pod, claim, warnings }.obstacle()?;
            Some((name, obstacle))
        };
        unready.into_iter().filter_map(obstacle).collect()
    }

    /// The most restarts of a container in the pods of a StatefulSet that are not ready.
    pub(crate) fn restarts(&self, set: &Value) -> u32 {
        let (namespace, unready) = self.unready_pods(set);
        let of_pod = |pod: Value| {
            let lists = ["initContainerStatuses", "containerStatuses"]
                .map(|list| pod["status"][list].as_array());
            lists.into_iter().flatten().flatten().filter_map(|it| it["restartCount"].as_u64()).max()
        };
        let pods = unready.iter().filter_map(|name| self.child(POD, namespace, name));
        pods.filter_map(of_pod).max().unwrap_or(0).try_into().unwrap_or(u32::MAX)
    }

    /// The namespace of a StatefulSet, and the names of its pods that are not ready.
    fn unready_pods<'a>(&self, set: &'a Value) -> (&'a str, Vec<String>) {
        let (namespace, names) = pods_of(set);
        (namespace, names.filter(|pod| self.ready_pod(namespace, pod).is_none()).collect())
    }

    pub(super) fn outdated_pods(&self, set: Option<&Value>) -> BTreeMap<String, String> {
        let Some(set) = set.filter(|set| is_seen(set)) else { return BTreeMap::new() };
        let (namespace, names) = pods_of(set);
        let outdated = |name: String| {
            let pod = self.object(POD, namespace, &name)?;
            let is_outdated =
                pod.labels().get(REVISION)? != set["status"]["updateRevision"].as_str()?;
            (is_outdated && pod.meta().deletion_timestamp.is_none()).then_some((name, pod.uid()?))
        };
        names.filter_map(outdated).collect()
    }

    pub(super) fn lost_volumes(&self, set: Option<&Value>) -> BTreeMap<String, LostVolume> {
        let Some(set) = set else { return BTreeMap::new() };
        let uid =
            |object: &Value| object["metadata"]["uid"].as_str().unwrap_or_default().to_owned();
        let (namespace, unready) = self.unready_pods(set);
        let mut lost_since = self.lost_since.lock().unwrap_or_else(PoisonError::into_inner);
        let before = lost_since.remove(&uid(set)).unwrap_or_default();
        let lost = |name: String| {
            let pod = self.child(POD, namespace, &name)?;
            let claim = self.child(CLAIM, namespace, &claim_name(&name))?;
            let volume = self.child(VOLUME, "", claim["spec"]["volumeName"].as_str()?)?;
            let nodes = self.in_namespace(NODE, "");
            let labels: Vec<_> = nodes.iter().map(|node| node.labels()).collect();
            is_volume_lost(&pod, &volume, &labels).then(|| {
                let since = before.get(&uid(&claim)).copied().unwrap_or_else(Instant::now);
                lost_since.entry(uid(set)).or_default().insert(uid(&claim), since);
                let usable = nodes.iter().filter(|node| can_take_pod(&json!(***node), set));
                let mut zones = self.seen_zones().clone();
                zones.extend(volume_zones(&volume).map(str::to_owned));
                (
                    name,
                    LostVolume {
                        lost_for: since.elapsed(),
                        pod_uid: uid(&pod),
                        claim_uid: uid(&claim),
                        usable_nodes: usable.map(|node| node.name_any()).collect(),
                        known_zones: zones.len(),
                    },
                )
            })
        };
        unready.into_iter().filter_map(lost).collect()
    }

    pub(super) fn zones(&self) -> BTreeMap<String, String> {
        let zone =
            |node: &Arc<DynamicObject>| Some((node.name_any(), node.labels().get(ZONE)?.clone()));
        let zones: BTreeMap<_, _> = self.in_namespace(NODE, "").iter().filter_map(zone).collect();
        self.seen_zones().extend(zones.values().cloned());
        zones
    }

    pub(super) fn cluster_nodes(&self) -> Vec<Value> {
        self.in_namespace(NODE, "").iter().map(|node| json!(**node)).collect()
    }

    fn seen_zones(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.seen_zones.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The deletions of the pods that have to leave a dead node.
    pub(crate) fn stranded_pods(&self, set: Option<&Value>, now: UnixMillis) -> Vec<PodRestart> {
        let Some(set) = set else { return Vec::new() };
        let (namespace, unready) = self.unready_pods(set);
        if unready.is_empty() {
            return Vec::new();
        }
        let nodes =
            self.in_namespace(NODE, "").iter().map(|it| (it.name_any(), json!(**it))).collect();
        let deletion = |name: String| {
            let pod = self
                .object(POD, namespace, &name)
                .filter(|pod| is_stranded(&pod.data, set, &nodes, now))?;
            Some(PodRestart { pod: name, uid: pod.uid()?, kind: RestartKind::ForceDelete })
        };
        unready.into_iter().filter_map(deletion).collect()
    }

    pub(super) fn pod_addresses(&self, set: Option<&Value>) -> Vec<String> {
        let Some((namespace, names)) = set.map(pods_of) else { return Vec::new() };
        let address = |name: String| {
            Some(self.object(POD, namespace, &name)?.data["status"]["podIP"].as_str()?.to_owned())
        };
        names.map(address).map(Option::unwrap_or_default).collect()
    }

    pub(super) fn bound_claims(&self, set: Option<&Value>) -> Vec<BoundClaim> {
        let Some((namespace, names)) = set.map(pods_of) else { return Vec::new() };
        let with_class = |object: Value| {
            let class = object["spec"]["storageClassName"]
                .as_str()
                .and_then(|it| self.object(CLASS, "", it));
            BoundClaim {
                is_expandable: class.is_some_and(|it| it.data["allowVolumeExpansion"] == true),
                object,
            }
        };
        let claims = names.filter_map(|pod| self.child(CLAIM, namespace, &claim_name(&pod)));
        claims.filter(|claim| claim["status"]["phase"] == "Bound").map(with_class).collect()
    }

    pub(super) fn ready_pod(&self, namespace: &str, name: &str) -> Option<Arc<DynamicObject>> {
        self.object(POD, namespace, name).filter(|pod| is_ready(pod))
    }

    /// The nodes of these pods, if they are ready.
    pub(super) fn nodes(
        &self,
        namespace: &str,
        pods: &BTreeSet<String>,
    ) -> BTreeMap<String, String> {
        let node = |name: &String| {
            let pod = self.ready_pod(namespace, name)?;
            Some((name.clone(), pod.data["spec"]["nodeName"].as_str()?.to_owned()))
        };
        pods.iter().filter_map(node).collect()
    }

    /// A text that changes whenever one of these pods is replaced or becomes ready again.
    pub(crate) fn incarnation(&self, namespace: &str, pods: &BTreeSet<String>) -> String {
        let pods = pods.iter().filter_map(|pod| self.ready_pod(namespace, pod));
        let parts = pods.map(|pod| json!([pod.uid(), pod.data["status"]["conditions"]]));
        names::hash(&Value::from_iter(parts).to_string())
    }
}

pub(crate) fn claim_name(pod: &str) -> String {
    format!("data-{pod}")
}

/// The namespace of a StatefulSet, and the names of the pods that it wants.
fn pods_of(set: &Value) -> (&str, impl Iterator<Item = String>) {
    let [namespace, name] =
        ["namespace", "name"].map(|field| set["metadata"][field].as_str().unwrap_or_default());
    (namespace, (0..rollout(set).0).map(move |ordinal| names::pod(name, ordinal)))
}

/// The number of pods that a StatefulSet wants, and whether all have its newest template.
pub(super) fn rollout(set: &Value) -> (u32, bool) {
    let revision = |name: &str| set["status"][name].as_str();
    // With this strategy, Kubernetes may never advance the current revision.
    let is_newest = match set["spec"]["updateStrategy"]["type"] == "OnDelete" {
        true => number(set, "/status/replicas") == number(set, "/status/updatedReplicas"),
        false => revision("updateRevision") == revision("currentRevision"),
    };
    let pods = u32::try_from(number(set, "/spec/replicas")).unwrap_or(u32::MAX);
    (pods, is_seen(set) && is_newest && revision("updateRevision").is_some())
}

/// True when the status of a StatefulSet is about its newest spec.
fn is_seen(set: &Value) -> bool {
    number(set, "/metadata/generation") <= number(set, "/status/observedGeneration")
}

fn number(set: &Value, path: &str) -> u64 {
    set.pointer(path).and_then(Value::as_u64).unwrap_or_default()
}

/// True when a pod is ready and not being deleted.
pub(super) fn is_ready(pod: &DynamicObject) -> bool {
    let conditions = pod.data["status"]["conditions"].as_array().into_iter().flatten();
    let mut ready = conditions.filter(|condition| condition["type"] == "Ready");
    pod.meta().deletion_timestamp.is_none() && ready.any(|ready| ready["status"] == "True")
}
