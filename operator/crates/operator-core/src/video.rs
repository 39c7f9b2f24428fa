//! Decides how to bring a VideoStream to its desired state, and what its status reports: a pure function of the observed state.
//!
//! A Stream with two shards stores the fragments, and the gateways serve them. A camera, detectors, notifications, images and
//! warm storage need a pod in role `video`, which reads these settings from the resource itself.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use model::UnixMillis;
use resource_rules::{names, secret_names, unsupported_video_fields, validate_video_stream};
use resources::conditions::{self, ConditionState, reasons, types};
use resources::video_stream::{VideoStreamSpec, VideoStreamStatus};
use resources::{Stream, VideoStream};
use serde_json::{Map, Value, json};

use crate::decide::{ObjectChange, differing, time};
use crate::labels::PodRole;
use crate::manifests::{NodeSet, Settings, manifests};
use crate::pod_owners::{Children, foreign_object, owner, ready_pods, state};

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
    let foreign = || {
        let uids = observed.members.iter().filter_map(|member| member.metadata.uid.as_deref());
        let uids: Vec<&str> = uids.collect();
        let set = names::video_set(stream);
        foreign_object(&observed.children, PodRole::Video, &set, &uids)
            .filter(|_| needs_pod(&stream.spec))
    };
    if let Some(why) = refusal(stream, media).or_else(foreign) {
        let states = [state(types::ACCEPTED, false, reasons::INVALID, why)];
        let mut updated = conditions::update(&status.conditions, &states, generation, &time(now));
        updated.extend(status.conditions.into_iter().filter(|it| it.type_ != types::ACCEPTED));
        status.conditions = updated;
        let (changes, owners) = (Vec::new(), Vec::new());
        return VideoDecision { changes, owners, status, next: RETRY_PAUSE };
    }
    let existing = media.map(|media| ("Stream", json!(media))).into_iter().collect();
    let mut changes = differing(vec![("Stream", media_stream(stream))], &existing);
    let set = node_set(stream, observed);
    let (pods, owners) = (set.pods, set.owners.clone());
    if 0 < pods || observed.children.contains_key("StatefulSet") {
        changes.extend(differing(manifests(&set, settings).objects(), &observed.children));
    }
    if !needs_pod(&stream.spec) {
        status.analysis = None;
    }
    let phase = media.and_then(|media| media.status.as_ref()?.phase.clone());
    let is_active = matches!(phase.as_deref(), Some("ACTIVE" | "UPDATING"));
    status.phase = Some(if is_active { "ACTIVE" } else { "CREATING" }.to_owned());
    let ready = ready_pods(&observed.children);
    let states = condition_states(stream, &status, media, is_active, (ready, pods));
    status.conditions = conditions::update(&status.conditions, &states, generation, &time(now));
    let is_settled = is_active && changes.is_empty() && ready == pods;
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

fn refusal(stream: &VideoStream, media: Option<&Stream>) -> Option<String> {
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
    let owners = media?.metadata.owner_references.iter().flatten();
    let is_ours = owners.into_iter().any(|owner| Some(&owner.uid) == stream.metadata.uid.as_ref());
    let name = media?.metadata.name.as_deref().unwrap_or_default();
    (!is_ours).then(|| {
        format!("Stream {name} already exists and does not belong to this VideoStream: delete it, or choose another name")
    })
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

/// The video stream is ready when its storage and, if it needs one, its pod are.
fn condition_states(
    stream: &VideoStream,
    status: &VideoStreamStatus,
    media: Option<&Stream>,
    is_active: bool,
    (ready, pods): (u32, u32),
) -> Vec<ConditionState> {
    let conditions = media.and_then(|media| Some(&media.status.as_ref()?.conditions));
    let storage = conditions.into_iter().flatten().find(|it| it.type_ == types::READY);
    let is_waiting = needs_pod(&stream.spec) && ready < pods;
    let ready = match storage {
        Some(storage) if storage.status == "True" && is_active && !is_waiting => {
            state(types::READY, true, reasons::SERVING, String::new())
        }
        Some(storage) if storage.status == "True" && is_active => {
            let message = format!("{ready} of {pods} pods for cameras and detectors are ready");
            state(types::READY, false, reasons::PODS_NOT_READY, message)
        }
        Some(storage) => {
            state(types::READY, false, reasons::PODS_NOT_READY, storage.message.clone())
        }
        None => {
            let message = "the storage is being created".to_owned();
            state(types::READY, false, reasons::PODS_NOT_READY, message)
        }
    };
    let error = status.analysis.as_ref().and_then(|analysis| analysis.last_error.clone());
    let degraded = if let Some(error) = error {
        state(types::DEGRADED, true, reasons::DESTINATION_FAILS, error)
    } else if let Some(unsupported) = unsupported_video_fields(&stream.spec).first() {
        state(types::DEGRADED, true, reasons::NOT_IMPLEMENTED, unsupported.to_string())
    } else {
        state(types::DEGRADED, false, reasons::HEALTHY, String::new())
    };
    vec![state(types::ACCEPTED, true, reasons::VALID, String::new()), ready, degraded]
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
            flink_storage: None,
        }
    }

    fn decide(stream: &VideoStream, media: Option<&Stream>) -> VideoDecision {
        let observed = VideoObserved {
            media: media.cloned(),
            members: video_members(stream, std::iter::empty()),
            children: Children::default(),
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
