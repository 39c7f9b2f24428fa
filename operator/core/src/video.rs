//! Decides how to bring a VideoStream to its desired state, and what its status reports: a pure function of the observed state.
//!
//! A Stream with two shards stores the fragments, and the gateways serve them. A camera, detectors, notifications, images and
//! warm storage need a pod in role `video`, which reads these settings from the resource itself.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use model::UnixMillis;
use resource_rules::{media_stream_spec, missing_identities, names, unsupported_video_fields};
use resources::conditions::{ConditionState, reasons, types};
use resources::pods::PodSettings;
use resources::video_stream::VideoStreamStatus;
use resources::{Stream, VideoStream};
use serde_json::{Value, json};

use crate::changes::differing;
use crate::labels::PodRole;
use crate::manifests::{NodeSet, Settings, manifests};
use crate::pod_owners::foreign_stream;
use crate::pod_states::{Pods, is_current, storage_too_small, stream_outage};
use crate::status::{
    accepted, degraded, find, invalid, not_ready, report, report_refusal, state, unconfirmed,
};
use crate::workload::{
    LOOK_PAUSE, RETRY_PAUSE, Workload, WorkloadDecision, WorkloadObserved, hidden_stream_change,
    spec_errors,
};

impl Workload for VideoStream {
    const ROLE: PodRole = PodRole::Video;

    fn stateful_set(&self) -> String {
        names::video_set(self)
    }

    fn pool(&self) -> Option<&String> {
        self.spec.pool.as_ref()
    }

    fn pod_settings(&self) -> Option<&PodSettings> {
        self.spec.pods.as_ref()
    }

    fn needs_pods(&self) -> bool {
        let (spec, images) = (&self.spec, self.spec.image_generation.as_ref());
        spec.ingest.is_some()
            || spec.detectors.is_some()
            || spec.notifications.is_some()
            || spec.warm_storage.is_some()
            || images.is_some_and(|images| images.enabled != Some(false))
    }

    fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    fn conditions_of(status: &mut VideoStreamStatus) -> &mut Vec<Condition> {
        &mut status.conditions
    }

    fn decide(
        &self,
        settings: &Settings,
        observed: &WorkloadObserved<Self>,
        now: UnixMillis,
    ) -> WorkloadDecision<VideoStreamStatus> {
        let media = observed.stream.as_ref();
        let mut status = self.status.clone().unwrap_or_default();
        let generation = self.metadata.generation.unwrap_or_default();
        status.observed_generation = Some(generation);
        let foreign = observed.foreign_object(self);
        let pods = Pods::of(&observed.children, &observed.obstacles);
        let pod_refusal = foreign.clone().filter(|_| self.needs_pods());
        let refusal = spec_errors(self, settings).or(pod_refusal).map(invalid);
        if let Some(refusal) = refusal.or_else(|| foreign_stream(media?, "VideoStream", self)) {
            let outage = media.and_then(|media| stream_outage(media, reasons::PODS_NOT_READY));
            let (before, outage) = (&status.conditions, outage.or_else(|| pods.outage()));
            status.conditions = report_refusal((before, before), refusal, outage, generation, now);
            return WorkloadDecision::only_status(status, RETRY_PAUSE);
        }
        let name = names::media_stream(self.metadata.name.as_deref().unwrap_or_default());
        let mut changes = Vec::from_iter(hidden_stream_change(
            self,
            media,
            Stream::new(&name, media_stream_spec(&self.spec)),
        ));
        let set = observed.node_set(self, u32::from(!observed.members.is_empty()));
        let needs_secret = foreign.is_none() && 0 < set.pods;
        let owners = if needs_secret { set.owners.clone() } else { Vec::new() };
        if foreign.is_none() && (0 < set.pods || observed.children.contains_key("StatefulSet")) {
            changes.extend(differing(manifests(&set, settings).objects(), &observed.children));
        }
        if !self.needs_pods() {
            status.analysis = None;
        }
        let phase = media.and_then(|media| media.status.as_ref()?.phase.clone());
        let is_active = matches!(phase.as_deref(), Some("ACTIVE" | "UPDATING"));
        status.phase = Some(if is_active { "ACTIVE" } else { "CREATING" }.to_owned());
        let pods = match self.needs_pods() {
            true => Pods { wanted: set.pods, ..pods },
            false => Pods { ready: 0, wanted: 0, obstacle: None },
        };
        let states = condition_states(self, &status, media, (&set, pods), !changes.is_empty());
        status.conditions = report(&status.conditions, &states, generation, now);
        let is_settled = is_active && changes.is_empty() && pods.ready == pods.wanted;
        let next = if is_settled { LOOK_PAUSE } else { RETRY_PAUSE };
        WorkloadDecision { changes, owners, status, next }
    }

    /// It contains `analysis` only to remove it.
    fn operator_part(&self, status: &VideoStreamStatus) -> Value {
        let mut written = json!(VideoStreamStatus { analysis: None, ..status.clone() });
        if status.analysis.is_none() && self.status.as_ref().is_some_and(|it| it.analysis.is_some())
        {
            written["analysis"] = Value::Null;
        }
        written
    }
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
        media.and_then(storage_too_small).unwrap_or_else(|| pods.health(set.role, &set.settings))
    };
    // A note, because a detector of objects is right to report all of them.
    let note = missing_identities(&stream.spec).filter(|_| !health.holds);
    let note =
        note.map(|it| state(types::DEGRADED, false, reasons::IDENTITIES_MISSING, it.to_string()));
    let health = note.unwrap_or(health);
    [accepted(), ready, pods.progressing(is_applying || is_storage_changing), health]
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

    fn decide(stream: &VideoStream, media: Option<&Stream>) -> WorkloadDecision<VideoStreamStatus> {
        let observed = WorkloadObserved {
            stream: media.cloned(),
            members: stream.members(std::iter::empty()),
            ..WorkloadObserved::default()
        };
        Workload::decide(stream, &settings(), &observed, NOW)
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
        assert_eq!(stream.status_patch(&decided.status), None);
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

        let mut observed = WorkloadObserved::default();
        observed.children.insert("StatefulSet", set.clone());
        let decided = Workload::decide(&video("retentionHours: 24"), &settings(), &observed, NOW);
        let set = decided.changes.iter().find(|it| it.object["kind"] == "StatefulSet").unwrap();
        assert_eq!(set.object["spec"]["replicas"], 0);
    }

    #[test]
    fn the_storage_keeps_video_as_long_as_the_spec_says() {
        for (hours, kept) in [(0, 1), (2, 2), (17_024, 17_024), (87_600, 87_600)] {
            let media =
                decide(&video(&format!("retentionHours: {hours}")), None).changes.remove(0).object;
            assert_eq!(
                resource_rules::validate(&active(media)).unwrap().retention_hours,
                Some(kept)
            );
        }
    }

    #[test]
    fn the_format_of_rekognition_gets_a_warning_without_identities() {
        for (more, reason) in [("", "IdentitiesMissing"), (", identities: []", "Healthy")] {
            let stream = video(&format!(
                "detectors: [{{name: a, stream: {{name: b}}, recordFormat: Rekognition, \
                 openInference: {{url: 'http://c', model: d}}{more}}}]"
            ));
            let conditions = decide(&stream, None).status.conditions;
            assert_eq!(find(&conditions, types::DEGRADED).unwrap().reason, reason);
        }
    }

    #[test]
    fn invalid_settings_are_refused() {
        let decided = decide(&video("retentionHours: 90000"), None);
        assert_eq!(decided.changes, Vec::new());
        let refused = &decided.status.conditions[0];
        assert_eq!(refused.message, "spec.retentionHours: 90000; set 0 to 87600");
    }
}
