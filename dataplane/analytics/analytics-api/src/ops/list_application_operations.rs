//! ListApplicationOperations. It returns pages, newest operations first.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{OneOf, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::Value;

use super::pages::page;
use super::{check_request, operations};
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, OPERATION, TOKEN};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        Limit: i64, Never, Within(1..=50);
        /// The id of the last operation of the page before.
        NextToken: String, Never, TOKEN;
        Operation: String, Never, OPERATION;
        OperationStatus: String, Never, OneOf(&["IN_PROGRESS", "CANCELLED", "SUCCESSFUL", "FAILED"]);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((application_target(call, name), request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let all = operations::flink_state(service, &application)?.operations;
    let is_asked = |asked: &Option<String>, is: &String| asked.as_ref().is_none_or(|it| it == is);
    let found = all.iter().rev().filter(|it| {
        is_asked(&request.Operation, &it.operation)
            && is_asked(&request.OperationStatus, &it.status)
    });
    let found = found.map(|it| (it.id.clone(), operations::summary(it))).collect();
    Ok(Body(page("ApplicationOperationInfoList", found, request.Limit, request.NextToken.as_ref())))
}
