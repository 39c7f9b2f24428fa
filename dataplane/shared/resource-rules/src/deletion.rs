//! What the deletion of a resource means for its data.
//!
//! Kubernetes also deletes by side effect: with a prune, a namespace or a definition. So the operator keeps the data for a
//! while, unless an annotation says that the deletion is deliberate.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use model::UnixMillis;
use resources::DeliveryStream;

use crate::identity::annotation;
use crate::names;

/// True if the deletion of the resource erases its data at once.
#[must_use]
pub fn erases(resource: &ObjectMeta) -> bool {
    annotation(resource, names::ERASE) == Some("true")
}

/// The value of [`names::KEPT`]. It has the uid, because users copy annotations to new resources.
#[must_use]
pub fn kept_annotation(resource: &ObjectMeta, until: UnixMillis) -> String {
    format!("{}/{}", resource.uid.as_deref().unwrap_or_default(), until.0)
}

/// The time until which the data of a deleted resource stays, once the operator has stored the way back.
#[must_use]
pub fn kept_until(resource: &ObjectMeta) -> Option<UnixMillis> {
    let (uid, until) = annotation(resource, names::KEPT)?.split_once('/')?;
    let counts = resource.uid.as_deref() == Some(uid) && !erases(resource);
    until.parse().ok().filter(|_| counts).map(UnixMillis)
}

/// The name of the Stream that can store the records of a resource of this kind.
#[must_use]
pub fn hidden_stream(kind: &str, resource: &ObjectMeta) -> Option<String> {
    let name = resource.name.as_deref()?;
    match kind {
        "DeliveryStream" => Some(names::source_stream(name)),
        "VideoStream" => Some(names::media_stream(name)),
        "LeaseTable" => Some(names::table_stream(name)),
        _ => None,
    }
}

/// True for a deleted delivery stream that first delivers the records that it has acknowledged to producers.
#[must_use]
pub fn drains(stream: &DeliveryStream) -> bool {
    let source = stream.spec.source.as_ref();
    stream.metadata.deletion_timestamp.is_some()
        && !erases(&stream.metadata)
        && source.is_none_or(|it| it.stream.is_none() && it.mirror.is_none())
        && stream.status.as_ref().is_some_and(|it| it.phase.as_deref() == Some("ACTIVE"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_annotation_of_this_deletion_keeps_data() {
        let with = |uid: &str, annotations: &[(&str, &str)]| {
            let annotations =
                annotations.iter().map(|(name, text)| ((*name).into(), (*text).into()));
            ObjectMeta {
                uid: Some(uid.into()),
                annotations: Some(annotations.collect()),
                ..ObjectMeta::default()
            }
        };
        let kept = kept_annotation(&with("one", &[]), UnixMillis(7));
        assert_eq!(kept_until(&with("one", &[(names::KEPT, &kept)])), Some(UnixMillis(7)));
        assert_eq!(kept_until(&with("two", &[(names::KEPT, &kept)])), None);
        assert_eq!(kept_until(&with("one", &[(names::KEPT, &kept), (names::ERASE, "true")])), None);
        assert!(!erases(&with("one", &[(names::ERASE, "false")])));
    }
}
