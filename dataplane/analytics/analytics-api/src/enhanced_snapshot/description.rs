//! Snapshots as the API describes them.

use aws_protocol::Timestamp;
use aws_service::Identity;
use model::UnixMillis;
use resource_catalog::EnhancedSnapshot;
use resources::analytics_app::FlinkApp;
use resources::analytics_snapshot::BucketDirectory;
use serde_json::{Value, json};

use super::{arn, status};
use crate::flink;
use crate::ops::timestamp;
use crate::texts::BUCKET;

pub(crate) fn created(snapshot: &EnhancedSnapshot) -> Timestamp {
    let time = snapshot.resource.metadata.creation_timestamp.as_ref();
    let millis = time.and_then(|time| u64::try_from(time.0.as_millisecond()).ok());
    Timestamp(UnixMillis(millis.unwrap_or_default()))
}

pub(super) fn creating_operation(snapshot: &EnhancedSnapshot) -> &'static str {
    if snapshot.resource.spec.import_from.is_some() { "ImportSnapshot" } else { "CreateSnapshot" }
}

/// `SnapshotInfo`.
pub(crate) fn summary(identity: &Identity, snapshot: &EnhancedSnapshot) -> Value {
    without_nulls(json!({
        "SnapshotName": snapshot.name.as_str(),
        "SnapshotArn": arn(identity, &snapshot.name),
        "SnapshotStatus": status(snapshot).phase,
        "SnapshotCreationTimestamp": created(snapshot),
        "SnapshotInitiator": "USER",
        "SnapshotInitiatorOperation": creating_operation(snapshot),
        "SourceApplicationName": snapshot.resource.spec.application,
        "SnapshotFormat": "CANONICAL",
    }))
}

/// `SnapshotInfoDetails`.
pub(crate) fn details(identity: &Identity, snapshot: &EnhancedSnapshot) -> Value {
    let (spec, status) = (&snapshot.resource.spec, status(snapshot));
    let mut details = summary(identity, snapshot);
    details["SnapshotDescription"] = json!(spec.description);
    details["SnapshotSizeInBytes"] = json!(status.size_bytes.unwrap_or_default());
    details["SnapshotEncryptionConfigurationDescription"] = json!({"KeyType": "AWS_OWNED_KEY"});
    details["SourceApplicationName"] = Value::Null;
    let mut source = json!({"S3PrefixLocation": spec.import_from.as_ref().map(location)});
    if let Some(application) = status.application {
        let program = FlinkApp { version: application.flink_version, ..FlinkApp::default() };
        details["RuntimeEnvironment"] = json!(flink::runtime(&program));
        source["SourceApplicationDescription"] = json!({
            "ApplicationName": spec.application,
            "ApplicationCreationTimestamp": timestamp(&application.created),
            "ApplicationVersionId": application.version,
        });
    }
    details["SnapshotSourceDescription"] = without_nulls(source);
    without_nulls(details)
}

/// `S3PrefixLocation`.
pub(super) fn location(directory: &BucketDirectory) -> Value {
    json!({"BucketARN": format!("{BUCKET}{}", directory.bucket), "KeyPrefix": directory.prefix})
}

pub(super) fn without_nulls(mut object: Value) -> Value {
    if let Some(members) = object.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    object
}
