//! DescribeApplicationOperation.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::{Value, json};

use super::{check_request, operations};
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, OPERATION};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        OperationId: String, Always, OPERATION;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, String), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((application_target(call, name), request.OperationId.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    id: String,
) -> Result<Body<Value>, ApiError> {
    let all = operations::flink_state(service, &application)?.operations;
    let found = all.iter().find(|operation| operation.id == id);
    let found = found.ok_or_else(|| operations::not_found(&application, &id))?;
    let details = operations::details(found, service.now());
    Ok(Body(json!({ "ApplicationOperationInfoDetails": details })))
}
