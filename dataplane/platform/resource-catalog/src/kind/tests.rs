//! Entries of all kinds survive their files, and the conversion to a resource and back.

use serde_json::{Value, json};

use super::*;

const UID: u64 = 0x6f96_19ff_8b86_d011;

/// The entry in a file with these fields besides the common ones. Checks that it is written in the same way.
fn entry<T: Stored>(mut file: Value) -> T {
    let common = json!({"format": 1, "name": "Front_Door", "version": 7, "created_ms": 0});
    file.as_object_mut().unwrap().extend(common.as_object().unwrap().clone());
    let entry = T::decode(file.to_string().as_bytes()).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&entry.encode()).unwrap(), file);
    entry
}

/// Creates a resource for an entry, and applies each change to it.
fn check<K: CatalogResource<Entry: PartialEq + Debug>>(file: Value, changes: &[fn(&mut K::Entry)]) {
    let entry: K::Entry = entry(file);
    let mut resource = K::new_in("shop", &entry);
    assert_eq!(resource.name_any(), names::resource_name("Front_Door"));
    resource.meta_mut().uid = Some("6f9619ff-8b86-d011-b42d-00cf4fc964ff".to_owned());
    resource.meta_mut().resource_version = Some("7".to_owned());
    assert_eq!(resource.to_catalog().unwrap(), entry);
    assert!(resource.edit(&entry, &entry).rest.is_none());
    for change in changes {
        let mut changed = entry.clone();
        change(&mut changed);
        assert_eq!(resource.edit(&entry, &changed).rest.unwrap().to_catalog().unwrap(), changed);
    }
}

#[test]
fn applications() {
    let spec = json!({"applicationName": "Front_Door", "runtime": "SQL", "sql": {"code": "x"}});
    let file = json!({"uid": UID, "updated_ms": null, "application_version": 1, "spec": spec,
        "aws_only": {"RoleARN": "\"arn\""}});
    check::<resources::AnalyticsApp>(
        file,
        &[|it| it.aws_only.clear(), |it| it.application_version = 3],
    );
}

#[test]
fn delivery_streams() {
    let spec = json!({"deliveryStreamName": "Front_Door", "destination": {"s3": {"bucket": "lake"}}, "tags": {"a": "b"}});
    let file = json!({"uid": UID, "updated_ms": null, "phase": "creating", "destination_version": 1, "spec": spec,
        "secrets": {}, "aws_only": {"RoleARN": "\"arn\""}});
    check::<resources::DeliveryStream>(
        file,
        &[|it| it.aws_only.clear(), |it| it.spec.tags.clear()],
    );
}

#[test]
fn video_streams() {
    let file = json!({"uid": UID, "revision": 1, "tags": {"site": "north"}, "device_name": "camera",
        "session_key": [0, 0, 0, 0], "spec": {"retentionHours": 24}});
    check::<resources::VideoStream>(
        file,
        &[|it| it.tags.clear(), |it| (it.device_name, it.revision) = (Some("door".to_owned()), 2)],
    );
}

#[test]
fn face_collections() {
    check::<resources::FaceCollection>(
        json!({"spec": {"tags": {"a": "b"}}, "faces": null}),
        &[|it| it.spec.tags.clear()],
    );
    let empty: crate::FaceCollection = entry(json!({"spec": {}, "faces": null}));
    let full = entry(json!({"spec": {}, "faces": {"count": 1, "keyId": "a", "data": "AA=="}}));
    let ResourceEdit { status, rest } =
        resources::FaceCollection::new_in("shop", &empty).edit(&empty, &full);
    assert_eq!((status.unwrap().status.unwrap().faces, rest.is_none()), (full.faces, true));
}

#[test]
fn signaling_channels() {
    let file = json!({"revision": 1, "message_ttl_seconds": 30, "tags": {"site": "north"}});
    check::<resources::SignalingChannel>(
        file,
        &[|it| it.tags.clear(), |it| it.message_ttl_seconds = 5, |it| it.revision = 2],
    );
}

#[test]
fn lease_tables() {
    let spec = json!({"tableName": "Front_Door", "partitionKey": {"name": "leaseKey", "type": "String"}, "tags": {"a": "b"}});
    let file = json!({"uid": UID, "spec": spec, "aws_only": {"BillingMode": "\"PROVISIONED\""}});
    check::<resources::LeaseTable>(file, &[|it| it.aws_only.clear(), |it| it.spec.tags.clear()]);
}

#[test]
fn a_missing_revision_is_the_version() {
    let channel: crate::SignalingChannel = entry(json!({"message_ttl_seconds": 30, "tags": {}}));
    assert_eq!(channel.revision, 7);
}

#[test]
fn other_formats_and_unknown_fields_are_refused() {
    let error = |file: &str| crate::SignalingChannel::decode(file.as_bytes()).unwrap_err();
    assert_eq!(error(r#"{"format": 2, "new": 1}"#), "format 2; this version reads 1");
    assert!(error(r#"{"format": 1, "version": 1, "new": 1}"#).starts_with("unknown field `new`"));
}
