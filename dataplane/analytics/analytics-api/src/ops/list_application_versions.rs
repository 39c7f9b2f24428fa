//! ListApplicationVersions. It returns pages, newest versions first. Earlier versions are known for applications on Apache
//! Flink, as far as the operator keeps them.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::ApplicationStatus;
use serde_json::{Value, json};

use super::check_request;
use super::pages::page;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, TOKEN};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        Limit: i64, Never, Within(1..=50);
        /// The last version of the page before.
        NextToken: String, Never, TOKEN;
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
    let state = service.flink_state(&application);
    let current = application.application_version;
    let is_left = |version: u64| {
        let mut operations = state.operations.iter();
        operations
            .any(|it| it.operation == "RollbackApplication" && it.from_version == Some(version))
    };
    let earlier = state.versions.iter().rev().map(|stored| stored.version);
    let earlier = earlier.filter(|version| *version < current).map(|version| {
        (
            version,
            if is_left(version) { ApplicationStatus::RolledBack } else { ApplicationStatus::Ready },
        )
    });
    let all = std::iter::once((current, (service.options.status)(&application))).chain(earlier);
    let entry = |(version, status): (u64, ApplicationStatus)| {
        let entry = json!({"ApplicationVersionId": version, "ApplicationStatus": status});
        (version.to_string(), entry)
    };
    let all = all.map(entry).collect();
    Ok(Body(page("ApplicationVersionSummaries", all, request.Limit, request.NextToken.as_ref())))
}
