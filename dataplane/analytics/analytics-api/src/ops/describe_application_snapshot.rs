//! DescribeApplicationSnapshot.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::{Value, json};

use super::{check_request, snapshots};
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, SNAPSHOT};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        SnapshotName: String, Always, SNAPSHOT;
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
    let name = request.SnapshotName.unwrap_or_default();
    let found = snapshots::find(service, &application, &name)?;
    Ok(Body(json!({"SnapshotDetails": found.detail})))
}
