//! UpdateContinuousBackups. It refuses to enable them, so that nobody relies on backups that do not exist.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, shapes};
use aws_service::Permission;

pub(super) use super::describe_continuous_backups::run;
use crate::errors::ensure;
use crate::service::{Call, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("update");

shapes! {
    UpdateContinuousBackupsInput {
        TableName: String, Always, Anything;
        PointInTimeRecoverySpecification: RecoverySpecification, Always, Nested;
    }
    RecoverySpecification {
        PointInTimeRecoveryEnabled: bool, Always, Anything;
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, ()), ApiError> {
    let input: UpdateContinuousBackupsInput = call.checked()?;
    let recovery = input.PointInTimeRecoverySpecification.unwrap_or_default();
    // Terraform would retry a ContinuousBackupsUnavailableException.
    ensure(
        recovery.PointInTimeRecoveryEnabled == Some(false),
        "Lease tables have no point-in-time recovery; set PointInTimeRecoveryEnabled to false",
    )?;
    Ok((call.service.target(input.TableName.as_deref())?, ()))
}
