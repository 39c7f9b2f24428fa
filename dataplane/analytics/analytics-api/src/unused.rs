//! Settings that are stored and returned, and have no effect.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, OneOf, shapes};
use aws_service::invalid_argument;
use resources::analytics_app::Runtime;
use serde::Serialize;

use crate::configuration::{Described, Draft};
use crate::flink::SnapshotSettings;

shapes! {
    /// AWS's `ApplicationSystemRollbackConfiguration`.
    SystemRollback {
        RollbackEnabled / "RollbackEnabledUpdate" / "RollbackEnabled": bool, Never, Anything;
    }

    /// AWS's `ApplicationEncryptionConfiguration`.
    Encryption {
        KeyId / "KeyIdUpdate" / "KeyId": String, Never, Anything;
        KeyType / "KeyTypeUpdate" / "KeyType": String, Never, OneOf(&["AWS_OWNED_KEY", "CUSTOMER_MANAGED_KEY"]);
    }
}

const ROLLBACK: &str = "ApplicationSystemRollbackConfiguration";
const ENCRYPTION: &str = "ApplicationEncryptionConfiguration";
const SQL_SNAPSHOTS: &str = "ApplicationSnapshotConfiguration";

/// These members of `ApplicationConfigurationDescription`.
#[derive(Serialize)]
pub(crate) struct UnusedSettings {
    #[serde(
        rename = "ApplicationSystemRollbackConfigurationDescription",
        skip_serializing_if = "Option::is_none"
    )]
    pub(crate) rollback: Option<SystemRollback>,
    #[serde(
        rename = "ApplicationEncryptionConfigurationDescription",
        skip_serializing_if = "Option::is_none"
    )]
    pub(crate) encryption: Option<Encryption>,
    /// On Apache Flink, they have an effect.
    #[serde(
        rename = "ApplicationSnapshotConfigurationDescription",
        skip_serializing_if = "Option::is_none"
    )]
    pub(crate) snapshots: Option<SnapshotSettings>,
}

impl UnusedSettings {
    pub(crate) fn store(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        // Whoever names a key must not believe that it protects the state.
        let names_key = |it: &Encryption| {
            it.KeyId.is_some() || it.KeyType.as_deref() == Some("CUSTOMER_MANAGED_KEY")
        };
        if self.encryption.as_ref().is_some_and(names_key) {
            return Err(invalid_argument(format!(
                "{ENCRYPTION}: Leat uses no KMS keys, so remove this parameter. The state of an SQL application is encrypted with its \
                 input stream. For Apache Flink, let the bucket encrypt its objects."
            )));
        }
        let is_sql = draft.application.spec.runtime == Runtime::Sql;
        draft.set_aws_only(ROLLBACK, self.rollback.as_ref());
        draft.set_aws_only(ENCRYPTION, self.encryption.as_ref());
        draft.set_aws_only(SQL_SNAPSHOTS, self.snapshots.as_ref().filter(|_| is_sql));
        Ok(())
    }

    pub(crate) fn describe(described: Described<'_>) -> UnusedSettings {
        let is_sql = described.application.spec.runtime == Runtime::Sql;
        UnusedSettings {
            rollback: described.aws_only(ROLLBACK),
            encryption: described.aws_only(ENCRYPTION),
            snapshots: described.aws_only(SQL_SNAPSHOTS).filter(|_| is_sql),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.rollback.is_none() && self.encryption.is_none() && self.snapshots.is_none()
    }
}
