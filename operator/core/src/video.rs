//! Decides how to bring a VideoStream to its desired state, and what its status reports: a pure function of the observed state.
//!
//! A Stream with two shards stores the fragments, and the gateways serve them. A camera, detectors, notifications, images and
//! warm storage need a pod in role `video`, which reads these settings from the resource itself.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use model::UnixMillis;
use resource_rules::{names, secret_names, unsupported_video_fields, validate_video_stream};
use resources::conditions::{ConditionState, reasons, types};
use resources::video_stream::{VideoStreamSpec, VideoStreamStatus};
use resources::{Stream, VideoStream};
use serde_json::{Map, Value, json};

use crate::labels::PodRole;
use crate::manifests::{NodeSet, Settings, manifests, scheduling};
use crate::obstacles::Obstacles;
use crate::pod_owners::{Children, foreign_object, foreign_stream, owner};
use crate::pod_states::{Pods, is_current, stream_outage};
use crate::status::{
    accepted, degraded, find, invalid, not_ready, report, report_refusal, state, unconfirmed,
};
use crate::stream::{ObjectChange, differing};

/// One shard for the media of fragments, and one for their index.
const SHARDS: u32 = 2;
/// The limits of a Stream, in hours.
const RETENTION_MIN: u32 = 24;
const RETENTION_MAX: u32 = 8760;
const RETRY_PAUSE: Duration = Duration::from_secs(5);
const LOOK_PAUSE: Duration = Duration::from_secs(60);

/// The observed state of a video stream in the cluster.
#[derive(Clone, Debug, Default)]
pub struct VideoObserved {
    /// The Stream that stores the fragments, if it exists.
    pub media: Option<Stream>,
    /// The existing objects of the StatefulSet, by kind, including its Secret.
    pub children: Children,
    /// Why pods of the StatefulSet do not run.
    pub obstacles: Obstacles,
    /// All video streams that need the same pod.
    pub members: Vec<VideoStream>,
}

/// The next changes for a video stream.
#[derive(Clone, Debug, PartialEq)]
pub struct VideoDecision {
    /// Objects to apply, in this order.
    pub changes: Vec<ObjectChange>,
    /// The owners of all objects for the pod, also of their Secret. Empty when there is no pod.
    pub owners: Vec<OwnerReference>,
    /// The new status.
    pub status: VideoStreamStatus,
    /// The time until the next check, unless a change triggers one before.
    pub next: Duration,
}

/// The video streams that need the same pod as this one.
pub fn video_members<'a>(
    stream: &VideoStream,
    all: impl Iterator<Item = &'a VideoStream>,
) -> Vec<VideoStream> {
    let set = names::video_set(stream);
    let mut members: Vec<VideoStream> = all
        .filter(|other| other.metadata.namespace == stream.metadata.namespace)
        .filter(|other| names::video_set(other) == set && other.metadata.uid != stream.metadata.uid)
        .filter(|other| other.metadata.deletion_timestamp.is_none())
        .cloned()
        .collect();
    members.push(stream.clone());
    members.retain(|member| needs_pod(&member.spec));
    members.sort_by(|left, right| left.metadata.uid.cmp(&right.metadata.uid));
    members
}

fn needs_pod(spec: &VideoStreamSpec) -> bool {
    let images = spec.image_generation.as_ref();
    spec.ingest.is_some()
        || spec.detectors.is_some()
        || spec.notifications.is_some()
        || spec.warm_storage.is_some()
        || images.is_some_and(|images| images.enabled != Some(false))
}

/// Decides on the next changes. A deleted video stream needs none: Kubernetes deletes the objects that it owns.
#[must_use]
pub fn decide_video(
    stream: &VideoStream,
    settings: &Settings,
    observed: &VideoObserved,
    now: UnixMillis,
) -> VideoDecision {
    let media = observed.media.as_ref();
    let mut status = stream.status.clone().unwrap_or_default();
    let generation = stream.metadata.generation.unwrap_or_default();
    status.observed_generation = Some(generation);
    let members: Vec<_> = observed.members.iter().map(|member| &member.metadata).collect();
    let foreign = foreign_object(&observed.children, &names::video_set(stream), &members);
    let pods = Pods::of(&observed.children, &observed.obstacles);
    let pod_refusal = foreign.clone().filter(|_| needs_pod(&stream.spec));
    let refusal = refusal(stream).or(pod_refusal).map(invalid);
    if let Some(refusal) =
        refusal.or_else(|| foreign_stream(media?, "VideoStream", &stream.metadata))
    {
        let outage = media.and_then(|media| stream_outage(media, reasons::PODS_NOT_READY));
        let (before, outage) = (&status.conditions, outage.or_else(|| pods.outage()));
        status.conditions = report_refusal((before, before), refusal, outage, generation, now);
        let (changes, owners) = (Vec::new(), Vec::new());
        return VideoDecision { changes, owners, status, next: RETRY_PAUSE };
    }
    let existing = media.map(|media| ("Stream", json!(media))).into_iter().collect();
    let mut changes = differing(vec![("Stream", media_stream(stream))], &existing);
    let set = node_set(stream, observed);
    let mut owners = Vec::new();
    if foreign.is_none() && (0 < set.pods || observed.children.contains_key("StatefulSet")) {
        owners.clone_from(&set.owners);
        changes.extend(differing(manifests(&set, settings).objects(), &observed.children));
    }
    if !needs_pod(&stream.spec) {
        status.analysis = None;
    }
    let phase = media.and_then(|media| media.status.as_ref()?.phase.clone());
    let is_active = matches!(phase.as_deref(), Some("ACTIVE" | "UPDATING"));
    status.phase = Some(if is_active { "ACTIVE" } else { "CREATING" }.to_owned());
    let pods = match needs_pod(&stream.spec) {
        true => Pods { wanted: set.pods, ..pods },
        false => Pods { ready: 0, wanted: 0, obstacle: None },
    };
    let states = condition_states(stream, &status, media, (&set, pods), !changes.is_empty());
    status.conditions = report(&status.conditions, &states, generation, now);
    let is_settled = is_active && changes.is_empty() && pods.ready == pods.wanted;
    let next = if is_settled { LOOK_PAUSE } else { RETRY_PAUSE };
    VideoDecision { changes, owners, status, next }
}

fn node_set(stream: &VideoStream, observed: &VideoObserved) -> NodeSet {
    let is_own = stream.spec.pool.is_none();
    let members = &observed.members;
    // All members of a pool must lead to the same settings, so the first member with settings counts.
    let settings = members.iter().find_map(|member| member.spec.pods.clone());
    // After the last member has removed these settings, the objects of the pod stay.
    let owners = if members.is_empty() { std::slice::from_ref(stream) } else { &members[..] };
    NodeSet {
        role: PodRole::Video,
        name: names::video_set(stream),
        namespace: stream.metadata.namespace.clone().unwrap_or_default(),
        owners: owners.iter().map(|it| owner("VideoStream", &it.metadata, is_own)).collect(),
        pods: u32::from(!members.is_empty()),
        class_name: None,
        volume_size: String::new(),
        retains_volumes: false,
        volume_owner: None,
        secrets: members.iter().flat_map(|member| secret_names(&member.spec)).collect(),
        config_maps: BTreeSet::new(),
        settings: settings.unwrap_or_default(),
    }
}

fn refusal(stream: &VideoStream) -> Option<String> {
    if let Err(errors) = validate_video_stream(stream) {
        let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
        return Some(errors.join("; "));
    }
    if stream.spec.retention_hours.is_some_and(|hours| RETENTION_MAX < hours) {
        return Some(format!("spec.retentionHours: set at most {RETENTION_MAX}"));
    }
    // Gateways read the bucket, and must not do so with their own identity.
    if stream.spec.warm_storage.as_ref().is_some_and(|warm| warm.s3.credentials.is_none()) {
        return Some(
            "spec.warmStorage.s3.credentials: set an access key for the bucket".to_owned(),
        );
    }
    scheduling::spec_error(stream.spec.pods.as_ref())
}

fn media_stream(stream: &VideoStream) -> Value {
    let wanted = &stream.spec;
    let hours = wanted.retention_hours.unwrap_or_default().clamp(RETENTION_MIN, RETENTION_MAX);
    let mut storage = match json!(wanted.storage) {
        Value::Object(storage) => storage,
        _ => Map::new(),
    };
    if let Some(mib) = wanted.retention_size_mib {
        storage.insert("retentionBytesPerShard".to_owned(), json!(mib << 20));
    }
    let mut spec = json!({"shardCount": SHARDS, "retentionPeriodHours": hours});
    for (field, value) in [
        ("encryption", json!(wanted.encryption)),
        ("pool", json!(wanted.pool)),
        ("pods", json!(wanted.pods)),
        ("storage", if storage.is_empty() { Value::Null } else { storage.into() }),
    ] {
        if !value.is_null() {
            spec[field] = value;
        }
    }
    json!({
        "apiVersion": resources::API_VERSION,
        "kind": "Stream",
        "metadata": {
            "name": names::media_stream(stream.metadata.name.as_deref().unwrap_or_default()),
            "namespace": stream.metadata.namespace,
            "ownerReferences": [owner("VideoStream", &stream.metadata, true)],
        },
        "spec": spec,
    })
}

/// The video stream is ready when its storage is, and its pod, if it needs one, works without an error.
fn condition_states(
    stream: &VideoStream,
    status: &VideoStreamStatus,
    media: Option<&Stream>,
    (set, pods): (&NodeSet, Pods<'_>),
    is_applying: bool,
) -> [ConditionState; 4] {
    let generation = stream.metadata.generation.unwrap_or_default();
    let analysis = status.analysis.as_ref();
    let analysis = analysis.filter(|it| is_current(it.observed_generation, generation));
    let error = analysis.and_then(|analysis| analysis.last_error.clone());
    let storage = media.and_then(|media| media.status.as_ref());
    let of_storage = |type_| storage.and_then(|status| find(&status.conditions, type_));
    let is_created =
        status.phase.as_deref() == Some("ACTIVE") && of_storage(types::READY).is_some();
    let creating = || not_ready(reasons::PODS_NOT_READY, "the storage is being created".to_owned());
    let outage = media.and_then(|media| stream_outage(media, reasons::PODS_NOT_READY));
    let outage = outage.or_else(|| (!is_created).then(creating)).or_else(|| pods.outage());
    let ready = outage.unwrap_or_else(|| match &error {
        Some(error) => not_ready(reasons::DESTINATION_FAILS, error.clone()),
        None if 0 < pods.wanted && analysis.is_none() => unconfirmed(),
        None => state(types::READY, true, reasons::SERVING, String::new()),
    });
    let is_storage_changing = of_storage(types::RECONCILING).is_some()
        || media.map(|it| it.metadata.generation) != storage.map(|it| it.observed_generation);
    let health = if let Some(error) = error {
        degraded(reasons::DESTINATION_FAILS, error)
    } else if let Some(unsupported) = unsupported_video_fields(&stream.spec).first() {
        degraded(reasons::NOT_IMPLEMENTED, unsupported.to_string())
    } else {
        pods.health(set.role, &set.settings)
    };
    [accepted(), ready, pods.progressing(is_applying || is_storage_changing), health]
}

/// The operator's part of a status as a merge patch; `None` when the status is current. The pod writes `analysis`; the patch
/// contains it only to remove it.
#[must_use]
pub fn video_status_patch(stream: &VideoStream, status: &VideoStreamStatus) -> Option<Value> {
    if stream.status.as_ref() == Some(status) {
        return None;
    }
    let mut written = json!(status);
    let is_removed = status.analysis.is_none()
        && stream.status.as_ref().is_some_and(|before| before.analysis.is_some());
    written.as_object_mut()?.remove("analysis");
    if is_removed {
        written["analysis"] = Value::Null;
    }
    Some(json!({
        "metadata": {"resourceVersion": stream.metadata.resource_version},
        "status": written,
    }))
}

#[cfg(test)]
mod tests {
    use resource_rules::{Manifest, parse_manifests};

    use super::*;

    const NOW: UnixMillis = UnixMillis(1_700_000_000_000);

    fn video(spec: &str) -> VideoStream {
        let yaml = format!(
            "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: gate, namespace: shop, uid: one}}\nspec: {{{spec}}}"
        );
        match parse_manifests(&yaml).unwrap().remove(0) {
            Manifest::VideoStream(stream) => *stream,
            other => panic!("{other:?}"),
        }
    }

    fn settings() -> Settings {
        Settings {
            image: "leat:test".into(),
            image_pull_policy: "IfNotPresent".into(),
            namespace: "leat-system".into(),
            pool_shards_per_pod: 100,
            pool_volume_size: "20Gi".into(),
            region: "us-east-1".into(),
            endpoint: "http://leat.leat-system:4567".into(),
            endpoint_ca: None,
            flink_image: "flink:VERSION".into(),
            ..Settings::default()
        }
    }

    fn decide(stream: &VideoStream, media: Option<&Stream>) -> VideoDecision {
        let observed = VideoObserved {
            media: media.cloned(),
            members: video_members(stream, std::iter::empty()),
            ..VideoObserved::default()
        };
        decide_video(stream, &settings(), &observed, NOW)
    }

    fn active(mut media: Value) -> Stream {
        let ready = json!({"type": "Ready", "status": "True", "reason": "Serving", "message": "",
            "lastTransitionTime": "2026-01-01T00:00:00Z"});
        media["status"] = json!({"phase": "ACTIVE", "conditions": [ready]});
        serde_json::from_value(media).unwrap()
    }

    #[test]
    fn a_video_stream_is_active_when_its_storage_is() {
        let mut stream = video("retentionHours: 48, retentionSizeMiB: 64, storage: {size: 5Gi}");
        let decided = decide(&stream, None);
        assert_eq!(decided.status.phase.as_deref(), Some("CREATING"));
        let media = decided.changes[0].object.clone();
        assert_eq!(
            (&media["metadata"]["name"], &media["spec"]["shardCount"]),
            (&json!("gate-video"), &json!(2))
        );
        assert_eq!(
            media["spec"]["storage"],
            json!({"size": "5Gi", "retentionBytesPerShard": 64 << 20})
        );
        let decided = decide(&stream, Some(&active(media)));
        assert_eq!(
            (decided.changes, decided.status.phase.as_deref()),
            (Vec::new(), Some("ACTIVE"))
        );
        stream.status = Some(decided.status.clone());
        assert_eq!(video_status_patch(&stream, &decided.status), None);
    }

    #[test]
    fn cameras_and_detectors_need_a_pod() {
        let stream = video(
            "ingest: {rtsp: {url: 'rtsp://a/b', credentials: {usernameRef: {name: cam, key: user}, passwordRef: {name: cam, key: password}}}}",
        );
        let decided = decide(&stream, None);
        let kinds: Vec<&Value> = decided.changes.iter().map(|it| &it.object["kind"]).collect();
        assert_eq!((kinds.len(), kinds[0], kinds[8]), (9, &json!("Stream"), &json!("StatefulSet")));
        let set = &decided.changes[8].object;
        assert_eq!(
            (&set["metadata"]["name"], &set["spec"]["replicas"]),
            (&json!("gate-analysis"), &json!(1))
        );
        let role = decided.changes[1..].iter().find(|it| it.object["kind"] == "Role").unwrap();
        assert!(
            role.object["rules"].to_string().contains(r#""resourceNames":["cam"]"#),
            "{role:?}"
        );

        let mut observed = VideoObserved::default();
        observed.children.insert("StatefulSet", set.clone());
        let decided = decide_video(&video("retentionHours: 24"), &settings(), &observed, NOW);
        let set = decided.changes.iter().find(|it| it.object["kind"] == "StatefulSet").unwrap();
        assert_eq!(set.object["spec"]["replicas"], 0);
    }

    #[test]
    fn invalid_settings_are_refused() {
        let decided = decide(&video("retentionHours: 9000"), None);
        assert_eq!(decided.changes, Vec::new());
        let refused = &decided.status.conditions[0];
        assert_eq!(refused.message, "spec.retentionHours: set at most 8760");
    }
}
