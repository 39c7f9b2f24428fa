//! The way back for deleted resources.
//!
//! ```text
//!  deletion ─► kept ─┬─► a new resource takes the data ─► forgotten
//!                    └─► the time is over, or a user erases it ─► volumes, logs and objects are deleted ─► forgotten
//! ```
//!
//! The operator stores each deleted resource in its own namespace, before it lets the resource or its volume claims go. A restore is
//! that [from a backup](resource_rules::identity): the new resource has the identity of the deleted one, and finds its volumes.

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use model::UnixMillis;
use resource_rules::deletion::{erases, kept_until};
use resource_rules::identity::{VolumeRequest, annotated_uid, identity_of};
use resource_rules::names;
use resources::{Stream, StreamOrigin, StreamSpec};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::manifests::Settings;

/// A deleted resource whose data is kept.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Deleted {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    pub uid: String,
    /// The uid in its identity. A hidden stream has that of its owner.
    pub first_uid: String,
    /// True for the Stream that stores the records of another resource.
    pub is_hidden: bool,
    pub deleted_ms: u64,
    pub expires_ms: u64,
    /// The claims of its volumes, as a restore creates them.
    pub claims: Vec<PersistentVolumeClaim>,
    pub request: Option<Request>,
    /// The uid of the resource that is taking the data. Until it has finished or failed, nothing is erased.
    pub restored_as: Option<String>,
    /// True once a new stream has the data. It reads the objects in the folder of this one, which are erased when it no longer does.
    pub is_restored: bool,
    /// What a request waits for, or what a user should know.
    pub note: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// The next resource with this name gets the data, whoever creates it. So a restore does not race with GitOps. The data does not
    /// expire meanwhile.
    Restore,
    /// It cannot be taken back.
    Erase,
}

/// The metadata of a resource in JSON.
#[must_use]
pub fn metadata_of(resource: &Value) -> ObjectMeta {
    ObjectMeta::deserialize(&resource["metadata"]).unwrap_or_default()
}

/// False for a new resource, which has nothing to keep, and can still take the data of a deleted one.
#[must_use]
pub fn has_data(resource: &Value) -> bool {
    let status = &resource["status"];
    match resource["kind"].as_str() {
        Some("Stream") => status["shards"].as_array().is_some_and(|it| !it.is_empty()),
        Some("FaceCollection") => !status["faces"].is_null(),
        _ => Some(0) < status["observedGeneration"].as_i64(),
    }
}

/// True if the deletion of this resource must wait until it is stored.
#[must_use]
pub fn needs_way_back(resource: &Value, settings: &Settings) -> bool {
    let metadata = metadata_of(resource);
    let is_incomplete =
        resource["kind"] == "AnalyticsSnapshot" && resource["status"]["sizeBytes"].is_null();
    !settings.keep_deleted.is_zero()
        && metadata.finalizers.iter().flatten().any(|it| it == names::FINALIZER)
        && !erases(&metadata)
        && kept_until(&metadata).is_none()
        && has_data(resource)
        && !is_incomplete
}

impl Deleted {
    #[must_use]
    pub fn new(
        resource: &Value,
        claims: Vec<PersistentVolumeClaim>,
        settings: &Settings,
        now: UnixMillis,
    ) -> Deleted {
        let metadata = metadata_of(resource);
        let uid = metadata.uid.clone().unwrap_or_default();
        Deleted {
            kind: resource["kind"].as_str().unwrap_or_default().to_owned(),
            namespace: metadata.namespace.clone().unwrap_or_default(),
            name: metadata.name.clone().unwrap_or_default(),
            first_uid: annotated_uid(&metadata).unwrap_or(&uid).to_owned(),
            uid,
            is_hidden: is_hidden(resource),
            deleted_ms: now.0,
            expires_ms: now.saturating_add(settings.keep_deleted).0,
            claims: claims.into_iter().filter_map(as_new_claim).collect(),
            ..Deleted::default()
        }
    }

    /// The id that users see, also in the name of a stream's folder in its bucket.
    #[must_use]
    pub fn id(&self) -> String {
        self.uid.chars().filter(|c| *c != '-').take(16).collect()
    }

    /// Its entry in the origins of a stream that was restored from it.
    #[must_use]
    pub fn origin_in<'a>(&self, stream: &'a Stream) -> Option<&'a StreamOrigin> {
        stream.status.as_ref()?.origins.iter().find(|it| it.folder.ends_with(&self.id()))
    }

    /// Asks for the erasure, which then counts from now.
    pub fn erase(&mut self, now: UnixMillis) {
        if self.request != Some(Request::Erase) {
            (self.request, self.note, self.expires_ms) =
                (Some(Request::Erase), None, self.expires_ms.min(now.0));
        }
    }

    pub fn volumes(&self) -> impl Iterator<Item = &str> {
        self.claims.iter().filter_map(volume_of)
    }

    /// True if this volume must stay.
    #[must_use]
    pub fn keeps(&self, volume: &str) -> bool {
        self.request != Some(Request::Erase) && self.volumes().any(|it| it == volume)
    }

    /// The value of the annotation with which a new resource is a copy of this one.
    #[must_use]
    pub fn identity(&self) -> String {
        let (namespace, name) = (Some(self.namespace.clone()), Some(self.name.clone()));
        identity_of(&ObjectMeta { namespace, name, ..ObjectMeta::default() }, &self.first_uid)
    }

    /// The manifest for a restore of `resource`, as it was stored.
    #[must_use]
    pub fn manifest(&self, resource: &Value) -> Value {
        let ObjectMeta { name, namespace, labels, annotations, .. } = metadata_of(resource);
        let mut annotations = annotations.unwrap_or_default();
        let of_one_life =
            [names::KEPT, names::RESTORE_VOLUMES, names::ABANDON_SHARDS, names::RECOVER_SHARDS];
        annotations.retain(|name, _| !of_one_life.contains(&&**name));
        annotations.insert(names::IDENTITY.to_owned(), self.identity());
        let metadata = ObjectMeta {
            name,
            namespace,
            labels,
            annotations: Some(annotations),
            ..ObjectMeta::default()
        };
        let mut spec = resource["spec"].clone();
        spec.as_object_mut().and_then(|spec| spec.remove("restoreFrom"));
        json!({"apiVersion": resources::API_VERSION, "kind": self.kind, "metadata": metadata, "spec": spec})
    }
}

fn is_hidden(resource: &Value) -> bool {
    let metadata = metadata_of(resource);
    resource["kind"] == "Stream"
        && Stream { metadata, spec: StreamSpec::default(), status: None }.has_owner_resource()
}

#[must_use]
pub fn volume_of(claim: &PersistentVolumeClaim) -> Option<&str> {
    claim.spec.as_ref()?.volume_name.as_deref()
}

/// `None` for a claim without a volume.
fn as_new_claim(claim: PersistentVolumeClaim) -> Option<PersistentVolumeClaim> {
    let ObjectMeta { name, namespace, labels, .. } = claim.metadata;
    let spec = claim.spec.filter(|it| it.volume_name.is_some())?;
    Some(PersistentVolumeClaim {
        metadata: ObjectMeta { name, namespace, labels, ..ObjectMeta::default() },
        spec: Some(PersistentVolumeClaimSpec { data_source: None, data_source_ref: None, ..spec }),
        status: None,
    })
}

/// The deleted resource whose data a new one takes, from those with its kind and name. Any other new resource begins empty.
pub fn choose<'a, T: AsRef<Deleted>>(all: &'a [T], new: &Value) -> Option<&'a T> {
    let metadata = metadata_of(new);
    let request = VolumeRequest::of(&metadata).ok()?;
    let is_hidden = is_hidden(new);
    let rank = |it: &Deleted| {
        if it.request == Some(Request::Erase) || it.is_restored || it.is_hidden != is_hidden {
            return None;
        }
        let is_wanted = match request {
            Some(VolumeRequest::Ignore) => false,
            Some(VolumeRequest::Restore(id)) => id.is_none_or(|id| format!("{id:016x}") == it.id()),
            None if annotated_uid(&metadata) == Some(&it.first_uid) => true,
            // A hidden stream follows its owner.
            None => it.request == Some(Request::Restore) && !is_hidden,
        };
        is_wanted.then_some((it.restored_as == metadata.uid, it.request.is_some(), it.deleted_ms))
    };
    all.iter()
        .filter_map(|it| Some((rank(it.as_ref())?, it)))
        .max_by_key(|(rank, _)| *rank)
        .map(|(_, it)| it)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const FIRST: &str = "00000000-0000-0001-0000-000000000000";
    const SECOND: &str = "00000000-0000-0002-0000-000000000000";

    impl AsRef<Deleted> for Deleted {
        fn as_ref(&self) -> &Deleted {
            self
        }
    }

    fn stream(uid: &str, annotations: &Value) -> Value {
        let metadata = json!({"namespace": "shop", "name": "clicks", "uid": uid, "annotations": annotations, "finalizers": [names::FINALIZER]});
        json!({"kind": "Stream", "metadata": metadata, "spec": {"restoreFrom": "old"}, "status": {"shards": [{}]}})
    }

    fn settings() -> Settings {
        Settings { keep_deleted: Duration::from_hours(24), ..Settings::default() }
    }

    fn deleted(uid: &str, at: u64) -> Deleted {
        Deleted::new(&stream(uid, &json!({})), Vec::new(), &settings(), UnixMillis(at))
    }

    #[test]
    fn a_new_resource_begins_empty_unless_somebody_asks_for_the_data() {
        let mut all = [deleted(FIRST, 1), deleted(SECOND, 2)];
        let chosen = |all: &[Deleted], annotations: Value| {
            choose(all, &stream("new", &annotations)).map(|it| it.deleted_ms)
        };
        assert_eq!(chosen(&all, json!({})), None);
        assert_eq!(chosen(&all, json!({names::IDENTITY: all[0].identity()})), Some(1));
        assert_eq!(chosen(&all, json!({names::RESTORE_VOLUMES: "true"})), Some(2));
        assert_eq!(chosen(&all, json!({names::RESTORE_VOLUMES: all[0].id()})), Some(1));
        all[0].request = Some(Request::Restore);
        assert_eq!(chosen(&all, json!({})), Some(1));
        assert_eq!(chosen(&all, json!({names::RESTORE_VOLUMES: "false"})), None);
        all[0].request = Some(Request::Erase);
        assert_eq!(chosen(&all, json!({names::IDENTITY: all[0].identity()})), None);
    }

    #[test]
    fn a_hidden_stream_takes_only_the_data_of_its_owner() {
        let all =
            [Deleted { is_hidden: true, request: Some(Request::Restore), ..deleted(FIRST, 1) }];
        let is_chosen = |owner: &str| {
            let mut hidden =
                stream("new", &json!({names::IDENTITY: format!("shop/clicks/{owner}")}));
            hidden["metadata"]["ownerReferences"] =
                json!([{"apiVersion": "", "kind": "VideoStream", "name": "", "uid": ""}]);
            choose(&all, &hidden).is_some()
        };
        assert_eq!([FIRST, SECOND].map(is_chosen), [true, false]);
        assert!(choose(&all, &stream("new", &json!({}))).is_none());
    }

    #[test]
    fn a_restore_has_the_identity_but_no_request_of_the_earlier_life() {
        let old =
            stream(FIRST, &json!({"team": "a", names::KEPT: "x/1", names::ABANDON_SHARDS: "0"}));
        let manifest = deleted(FIRST, 1).manifest(&old);
        let annotations = json!({"team": "a", names::IDENTITY: format!("shop/clicks/{FIRST}")});
        assert_eq!(
            manifest["metadata"],
            json!({"namespace": "shop", "name": "clicks", "annotations": annotations})
        );
        assert_eq!(manifest["spec"], json!({}));
    }

    #[test]
    fn only_a_deliberate_deletion_or_the_installation_refuses_the_way_back() {
        assert!(needs_way_back(&stream(FIRST, &json!({})), &settings()));
        assert!(!needs_way_back(&stream(FIRST, &json!({})), &Settings::default()));
        assert!(!needs_way_back(&stream(FIRST, &json!({names::ERASE: "true"})), &settings()));
    }
}
