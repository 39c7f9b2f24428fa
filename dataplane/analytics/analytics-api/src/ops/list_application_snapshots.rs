//! ListApplicationSnapshots. It returns pages, newest snapshots first.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::Value;

use super::pages::page;
use super::{check_request, snapshots};
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, TOKEN};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        Limit: i64, Never, Within(1..=50);
        /// The name of the last snapshot of the page before.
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
    let all = snapshots::all(service, &application).into_iter().rev();
    let all = all.map(|snapshot| (snapshot.name, snapshot.detail)).collect();
    Ok(Body(page("SnapshotSummaries", all, request.Limit, request.NextToken.as_ref())))
}
