//! DynamoDB's errors.

use aws_protocol::{ApiError, ErrorCode};
use aws_service::ResourceType;
use resource_catalog::LeaseTable;
use table_store::{TABLE_BYTES_MAX, TableError};

pub const TABLES: ResourceType = ResourceType::new("Table", "leasetables", "dynamodb", "table");

pub(crate) fn invalid(message: impl ToString) -> ApiError {
    ApiError::new(ErrorCode::ValidationException, message.to_string())
}

pub(crate) fn ensure(holds: bool, message: impl ToString) -> Result<(), ApiError> {
    if holds { Ok(()) } else { Err(invalid(message)) }
}

pub(crate) fn required<T>(member: &str, value: Option<T>) -> Result<T, ApiError> {
    value.ok_or_else(|| invalid(format!("{member} is required")))
}

/// Refuses the first member that is set.
pub(crate) fn unsupported(members: &[(&str, bool)]) -> Result<(), ApiError> {
    members.iter().try_for_each(|(member, is_set)| {
        ensure(!is_set, format_args!("Lease tables do not support {member}; remove it"))
    })
}

pub(crate) fn storage_error(table: &LeaseTable, error: &TableError) -> ApiError {
    let (name, mib) = (&table.name, TABLE_BYTES_MAX >> 20);
    let code = match error {
        // SDKs would retry a LimitExceededException.
        TableError::Full => {
            return invalid(format!(
                "Table {name} is full: a lease table holds {mib} MiB. Delete items, or keep them in a database."
            ));
        }
        TableError::ItemTooLarge => ErrorCode::ValidationException,
        TableError::Busy => ErrorCode::ProvisionedThroughputExceededException,
        _ => ErrorCode::ServiceUnavailable,
    };
    ApiError::new(code, format!("Table {name}: {error}"))
}
