//! The operations on a snapshot. They follow from its resource, and are not stored.

use aws_protocol::Timestamp;
use aws_service::Identity;
use model::UnixMillis;
use resource_catalog::EnhancedSnapshot;
use resource_rules::names;
use resources::analytics_snapshot::{ExportStatus, SnapshotExport};
use serde_json::{Value, json};

use super::description::{created, creating_operation, location, without_nulls};
use super::{arn, status};
use crate::ops::timestamp;

/// As in the service model.
const ERROR_CHARS_MAX: usize = 512;

pub(crate) struct SnapshotOperation {
    pub(crate) id: String,
    name: &'static str,
    started: Timestamp,
    ended: Option<Timestamp>,
    error: Option<String>,
    /// The `S3PrefixLocation` of an import or an export, with the name of its member.
    location: Option<(&'static str, Value)>,
}

impl SnapshotOperation {
    /// All operations, oldest first.
    pub(crate) fn all(snapshot: &EnhancedSnapshot, now: UnixMillis) -> Vec<SnapshotOperation> {
        let begun = status(snapshot).exports;
        let exports = snapshot.resource.spec.exports.iter().flatten().map(|export| {
            let status = begun.iter().find(|begun| begun.name == export.name);
            SnapshotOperation::export(export, status, now)
        });
        let deleted = snapshot.resource.metadata.deletion_timestamp.as_ref();
        let deletion = deleted.map(|time| timestamp(&time.0.to_string()));
        let deletion = deletion.map(|started| SnapshotOperation::deletion(snapshot, started));
        [SnapshotOperation::creation(snapshot)].into_iter().chain(exports).chain(deletion).collect()
    }

    pub(crate) fn creation(snapshot: &EnhancedSnapshot) -> SnapshotOperation {
        let (source, status) = (snapshot.resource.spec.import_from.as_ref(), status(snapshot));
        let has_failed = status.ended.is_some() && status.size_bytes.is_none();
        SnapshotOperation {
            id: id(snapshot, "create"),
            name: creating_operation(snapshot),
            started: created(snapshot),
            ended: status.ended.as_deref().map(timestamp),
            error: status.message.filter(|_| has_failed),
            location: source.map(|source| ("SnapshotSourceLocationDescription", location(source))),
        }
    }

    pub(crate) fn deletion(snapshot: &EnhancedSnapshot, started: Timestamp) -> SnapshotOperation {
        let (id, name) = (id(snapshot, "delete"), "DeleteSnapshot");
        SnapshotOperation { id, name, started, ended: None, error: None, location: None }
    }

    fn export(
        export: &SnapshotExport,
        status: Option<&ExportStatus>,
        now: UnixMillis,
    ) -> SnapshotOperation {
        let mut target = location(&export.to);
        if let Some(done) = status.filter(|it| it.ended.is_some() && it.error.is_none()) {
            target["ExportedPrefix"] = json!(done.directory.prefix);
        }
        SnapshotOperation {
            id: export.name.clone(),
            name: "ExportSnapshot",
            started: status.map_or(Timestamp(now), |status| timestamp(&status.started)),
            ended: status.and_then(|status| status.ended.as_deref()).map(timestamp),
            error: status.and_then(|status| status.error.clone()),
            location: Some(("SnapshotDestinationLocationDescription", target)),
        }
    }

    pub(crate) fn is_in_progress(&self) -> bool {
        self.ended.is_none()
    }

    pub(crate) fn status(&self) -> &'static str {
        match (self.is_in_progress(), &self.error) {
            (true, _) => "IN_PROGRESS",
            (false, Some(_)) => "FAILED",
            (false, None) => "SUCCESSFUL",
        }
    }

    /// The response to the request that began the operation, which gave the snapshot this status.
    pub(crate) fn response(
        &self,
        identity: &Identity,
        snapshot: &EnhancedSnapshot,
        status: &str,
    ) -> Value {
        json!({
            "SnapshotArn": arn(identity, &snapshot.name),
            "SnapshotStatus": status,
            "SnapshotOperationId": self.id,
            "SnapshotOperationStatus": self.status(),
        })
    }

    /// `SnapshotOperationInfo`.
    pub(crate) fn summary(&self) -> Value {
        without_nulls(json!({
            "SnapshotOperationId": self.id,
            "SnapshotOperation": self.name,
            "SnapshotOperationStatus": self.status(),
            "StartTime": self.started,
            "EndTime": self.ended,
        }))
    }

    /// `SnapshotOperationInfoDetails`.
    pub(crate) fn details(&self, identity: &Identity, snapshot: &EnhancedSnapshot) -> Value {
        let mut details = self.summary();
        details["SnapshotArn"] = json!(arn(identity, &snapshot.name));
        if let Some((member, location)) = &self.location {
            details[*member] = json!({"LocationType": "S3", "S3PrefixLocation": location});
        }
        if let Some(error) = &self.error {
            let error: String = error.chars().take(ERROR_CHARS_MAX).collect();
            details["SnapshotOperationFailureDetails"] =
                json!({"ErrorInfo": {"ErrorString": error}});
        }
        details
    }
}

/// Another snapshot with the same name has other ids.
fn id(snapshot: &EnhancedSnapshot, operation: &str) -> String {
    let uid = snapshot.resource.metadata.uid.as_deref().unwrap_or_default();
    format!("{operation}-{}", names::hash(uid))
}
