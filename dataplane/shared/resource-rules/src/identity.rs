//! The identity of a resource, which a backup keeps although the API server gives the restored resource a new uid.
//!
//! The operator writes the first uid of a resource into an annotation. A *copy* is a resource that is created with this
//! annotation, in the same namespace and with the same name.
//!
//! ```text
//!  Stream                                     gets a new id, and takes over the logs of a former stream on its volumes
//!  DeliveryStream, AnalyticsApp, VideoStream  keep their id, which names their checkpoints, files and fragments
//! ```
//!
//! Gateways find the shards of all namespaces by the ids of streams, so users must not be able to choose those.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube_core::Resource;
use resources::{AnalyticsApp, DeliveryStream, LeaseTable, Stream, VideoStream};
use serde::{Deserialize, Serialize};

use crate::names::{IDENTITY, RESTORE_VOLUMES};
use crate::topology::id_of;

const UID_CHARS_MAX: usize = 36;

/// A stream that has logs on a volume, but is no longer in the catalog.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FormerStream {
    /// The last version that the pod of this volume has seen.
    pub resource: Stream,
    /// The shards that have a log on this volume.
    pub logs: BTreeSet<u32>,
    /// False if the pod cannot decrypt the newest data key.
    pub has_key: bool,
}

/// What a user has decided about the records that a new stream finds on its volumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VolumeRequest {
    Ignore,
    /// Take over those of the only former stream with the same name, or of the one with this id.
    Restore(Option<u64>),
}

impl VolumeRequest {
    /// # Errors
    /// The annotation has an unknown value.
    pub fn of(metadata: &ObjectMeta) -> Result<Option<VolumeRequest>, String> {
        let parse = |value: &str| match (value, id_of(value)) {
            ("false", _) => Ok(VolumeRequest::Ignore),
            ("true", id) | (_, id @ Some(_)) => Ok(VolumeRequest::Restore(id)),
            _ => Err("set \"true\", \"false\", or the id of a former stream".to_owned()),
        };
        annotation(metadata, RESTORE_VOLUMES).map(parse).transpose()
    }
}

#[must_use]
pub fn annotation<'a>(metadata: &'a ObjectMeta, name: &str) -> Option<&'a str> {
    metadata.annotations.as_ref()?.get(name).map(String::as_str)
}

/// The shards in an annotation that can be replaced.
#[must_use]
pub fn annotated_shards(stream: &resources::Stream, name: &str) -> Option<Vec<model::ShardId>> {
    let numbers =
        annotation(&stream.metadata, name)?.split(',').filter(|_| !stream.has_fixed_shards());
    Some(numbers.filter_map(|number| number.trim().parse().ok().map(model::ShardId)).collect())
}

/// The value of the annotation for a resource that began with this uid.
#[must_use]
pub fn identity_of(metadata: &ObjectMeta, uid: &str) -> String {
    let [namespace, name] = [&metadata.namespace, &metadata.name].map(Option::as_deref);
    format!("{}/{}/{uid}", namespace.unwrap_or_default(), name.unwrap_or_default())
}

/// The uid in the annotation, or the id with which it begins, unless the annotation belongs to another resource.
#[must_use]
pub fn annotated_uid(metadata: &ObjectMeta) -> Option<&str> {
    let uid = annotation(metadata, IDENTITY)?.strip_prefix(&identity_of(metadata, ""))?;
    (uid.len() <= UID_CHARS_MAX && id_of(uid).is_some()).then_some(uid)
}

/// A kind of resource that has the annotation.
pub trait Identified: Resource {
    /// The uid of the resource that this one is a copy of.
    fn restored_uid(&self) -> Option<&str> {
        uid_of_original(self.meta())
    }

    /// The value of `status.restoredUid`, while the status lacks it.
    fn missing_restored_uid(&self) -> Option<&str> {
        None
    }

    fn first_uid(&self) -> &str {
        self.restored_uid().or(self.meta().uid.as_deref()).unwrap_or_default()
    }

    /// The id of a resource that keeps it in a restore.
    fn first_id(&self) -> Option<u64> {
        id_of(self.first_uid())
    }

    /// The value of the annotation, unless the resource has it already.
    fn missing_identity(&self) -> Option<String> {
        let identity = identity_of(self.meta(), self.first_uid());
        (annotation(self.meta(), IDENTITY) != Some(&identity)).then_some(identity)
    }
}

fn uid_of_original(metadata: &ObjectMeta) -> Option<&str> {
    annotated_uid(metadata).filter(|uid| Some(*uid) != metadata.uid.as_deref())
}

impl Identified for Stream {}
impl Identified for LeaseTable {}

/// Once the operator has seen such a resource, only its status counts. Otherwise a manifest from another cluster, or
/// `kubectl replace`, would change the id of a resource that runs.
macro_rules! identified_by_status {
    ($($kind:ty),*) => {$(
        impl Identified for $kind {
            fn restored_uid(&self) -> Option<&str> {
                let stored = self.status.as_ref().and_then(|it| it.restored_uid.as_deref());
                stored.or_else(|| self.missing_restored_uid())
            }

            fn missing_restored_uid(&self) -> Option<&str> {
                // The API server gives a new resource the observed generation 0.
                let is_seen = self.status.as_ref().is_some_and(|it| {
                    Some(0) < it.observed_generation || it.restored_uid.is_some()
                });
                uid_of_original(&self.metadata).filter(|_| !is_seen)
            }
        }
    )*};
}

identified_by_status!(AnalyticsApp, DeliveryStream, VideoStream);

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    const OWN: &str = "00000000-0000-0002-0000-000000000000";
    const FIRST: &str = "00000000-0000-0001-0000-000000000000";

    fn video(identity: &str, status: &Value) -> VideoStream {
        let annotations = json!({IDENTITY: identity});
        let metadata =
            json!({"namespace": "shop", "name": "gate", "uid": OWN, "annotations": annotations});
        from_value(json!({"metadata": metadata, "spec": {}, "status": status})).unwrap()
    }

    #[test]
    fn only_a_new_resource_with_the_same_name_and_namespace_is_a_copy() {
        let copy = format!("shop/gate/{FIRST}");
        for (identity, status, id) in [
            (copy.clone(), json!({"observedGeneration": 0}), 1),
            (copy.clone(), json!({"observedGeneration": 1}), 2),
            (String::new(), json!({"observedGeneration": 1, "restoredUid": FIRST}), 1),
            (format!("bank/gate/{FIRST}"), Value::Null, 2),
            (format!("shop/door/{FIRST}"), Value::Null, 2),
            ("shop/gate/x".to_owned(), Value::Null, 2),
        ] {
            let video = video(&identity, &status);
            assert_eq!(video.first_id(), Some(id), "{identity} {status}");
            let written = video.missing_identity().unwrap_or(identity);
            assert_eq!(written, format!("shop/gate/{}", [FIRST, OWN][id as usize - 1]));
        }
        assert_eq!(video(&copy, &Value::Null).missing_restored_uid(), Some(FIRST));
        assert_eq!(video(&copy, &json!({"restoredUid": FIRST})).missing_restored_uid(), None);
    }
}
