//! The snapshots that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Identity, Permission, Target, invalid_argument};
use model::StreamName;
use resource_catalog::EnhancedSnapshot;

use super::arn;
use crate::errors::SNAPSHOT;
use crate::target::{self, Call};

const RBAC_RESOURCE: &str = "analyticssnapshots";

/// Parses the name of a request whose constraints were checked.
pub(crate) fn snapshot_name(name: Option<&String>) -> Result<StreamName, ApiError> {
    let name = name.and_then(|name| name.parse().ok());
    name.ok_or_else(|| invalid_argument("SnapshotName is required."))
}

/// The existing snapshot that a request names.
pub(crate) struct SnapshotTarget {
    name: StreamName,
    snapshot: Option<Arc<EnhancedSnapshot>>,
    additional: Vec<AdditionalPermission>,
}

impl SnapshotTarget {
    pub(crate) fn new(call: &Call<'_>, name: StreamName) -> Result<SnapshotTarget, ApiError> {
        let snapshot = call.service.snapshot_catalog()?.get(&name);
        Ok(SnapshotTarget { name, snapshot, additional: Vec::new() })
    }

    /// For a copy of the state, which can have values from the records of any stream.
    pub(crate) fn exported(self) -> SnapshotTarget {
        SnapshotTarget { additional: vec![AdditionalPermission::read_stream(None)], ..self }
    }
}

impl Target for SnapshotTarget {
    type Found = Arc<EnhancedSnapshot>;

    fn arn(&self, identity: &Identity) -> String {
        arn(identity, &self.name)
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.additional.clone()
    }

    fn found(self, identity: &Identity) -> Result<Arc<EnhancedSnapshot>, ApiError> {
        self.snapshot.ok_or_else(|| SNAPSHOT.not_found(&self.name, identity))
    }
}

/// A snapshot to create.
pub(crate) struct NewSnapshot {
    pub(crate) name: StreamName,
    /// The application from which it is taken, which needs the permission of CreateApplicationSnapshot.
    pub(crate) application: Option<StreamName>,
}

impl Target for NewSnapshot {
    type Found = StreamName;

    fn arn(&self, identity: &Identity) -> String {
        arn(identity, &self.name)
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        let permission = |name: &StreamName| AdditionalPermission {
            action: "kinesisanalytics:CreateSnapshot",
            permission: Permission::new("update"),
            resource_type: target::APPLICATION_TYPE,
            name: Some(name.clone()),
        };
        self.application.iter().map(permission).collect()
    }

    fn found(self, _: &Identity) -> Result<StreamName, ApiError> {
        Ok(self.name)
    }
}

/// For operations that do not name a snapshot.
pub(crate) struct AllSnapshots;

impl Target for AllSnapshots {
    type Found = ();

    fn arn(&self, _: &Identity) -> String {
        "*".to_owned()
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        None
    }

    fn found(self, _: &Identity) -> Result<(), ApiError> {
        Ok(())
    }
}
