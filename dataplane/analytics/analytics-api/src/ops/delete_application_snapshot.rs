//! DeleteApplicationSnapshot. The files are deleted in the background.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::Runtime;
use serde_json::{Value, json};

use super::{check_request, snapshots};
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, SNAPSHOT};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        SnapshotName: String, Always, SNAPSHOT;
        SnapshotCreationTimestamp: Value, Never, Anything;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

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
    // The running engine may be writing it.
    if application.spec.runtime == Runtime::Sql && application.should_run() && found.is_creating() {
        found.check_ready()?;
    }
    let existing: Vec<String> =
        snapshots::all(service, &application).into_iter().map(|snapshot| snapshot.name).collect();
    let delete = |application: &mut Application| {
        let settings = application.spec.snapshots.get_or_insert_default();
        let deleted = settings.delete.get_or_insert_default();
        // Those that are gone need not be listed any more.
        deleted.retain(|other| existing.contains(other) && *other != name);
        deleted.push(name.clone());
        settings.take = settings.take.take().filter(|taken| *taken != name);
        Ok(true)
    };
    service.change_state(&application.name, delete).await?;
    Ok(Body(json!({})))
}
