//! The operations of an application on Apache Flink: what the operator reports about starts, stops and changes.

use aws_protocol::{ApiError, ErrorCode, Timestamp};
use jiff::Timestamp as Time;
use model::UnixMillis;
use resource_catalog::Application;
use resources::analytics_app::{FlinkOperation, FlinkStatus, Runtime};
use serde_json::{Value, json};

use crate::errors::unsupported;
use crate::service::{AnalyticsService, OPERATION_ID};

/// The state of an application on Apache Flink.
pub(super) fn flink_state(
    service: &AnalyticsService,
    application: &Application,
) -> Result<FlinkStatus, ApiError> {
    require_flink(application).map(|()| service.flink_state(application))
}

pub(super) fn require_flink(application: &Application) -> Result<(), ApiError> {
    match application.spec.runtime {
        Runtime::Flink => Ok(()),
        Runtime::Sql => Err(unsupported("This operation is for applications on Apache Flink.")),
    }
}

/// A time in the status of a resource.
pub(crate) fn timestamp(text: &str) -> Timestamp {
    let time: Time = text.parse().unwrap_or(Time::UNIX_EPOCH);
    Timestamp(UnixMillis(u64::try_from(time.as_millisecond()).unwrap_or_default()))
}

/// The id of the last operation that the API has begun.
pub(crate) fn last_id(application: &Application) -> Option<String> {
    serde_json::from_str(application.aws_only.get(OPERATION_ID)?).ok()
}

/// The response to a request that starts or stops an application.
pub(super) fn started(application: &Application) -> Value {
    match last_id(application) {
        Some(id) => json!({ OPERATION_ID: id }),
        None => json!({}),
    }
}

/// `ApplicationOperationInfo`.
pub(super) fn summary(operation: &FlinkOperation) -> Value {
    let mut summary = json!({
        "Operation": operation.operation,
        OPERATION_ID: operation.id,
        "StartTime": timestamp(&operation.started),
        "OperationStatus": operation.status,
    });
    if let Some(ended) = &operation.ended {
        summary["EndTime"] = json!(timestamp(ended));
    }
    summary
}

/// `ApplicationOperationInfoDetails`.
pub(super) fn details(operation: &FlinkOperation, now: UnixMillis) -> Value {
    let mut details = json!({
        "Operation": operation.operation,
        "StartTime": timestamp(&operation.started),
        // Clients require a time.
        "EndTime": operation.ended.as_deref().map_or(Timestamp(now), timestamp),
        "OperationStatus": operation.status,
    });
    if let Some((from, to)) = operation.from_version.zip(operation.to_version) {
        details["ApplicationVersionChangeDetails"] =
            json!({"ApplicationVersionUpdatedFrom": from, "ApplicationVersionUpdatedTo": to});
    }
    if operation.error.is_some() || operation.rollback_id.is_some() {
        let mut failure = json!({});
        if let Some(error) = &operation.error {
            failure["ErrorInfo"] = json!({ "ErrorString": error });
        }
        if let Some(id) = &operation.rollback_id {
            failure["RollbackOperationId"] = id.clone().into();
        }
        details["OperationFailureDetails"] = failure;
    }
    details
}

pub(super) fn not_found(application: &Application, id: &str) -> ApiError {
    let message = format!("Application {} has no operation {id}.", application.name);
    ApiError::new(ErrorCode::ResourceNotFoundException, message)
}
