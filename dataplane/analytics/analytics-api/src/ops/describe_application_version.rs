//! DescribeApplicationVersion. Earlier versions are known for applications on Apache Flink, as far as the operator keeps them.

use std::sync::Arc;

use aws_protocol::shapes::{Within, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resource_rules::with_version;
use serde::Serialize;

use super::check_request;
use super::operations::timestamp;
use crate::description::Detail;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::NAME;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        ApplicationVersionId: i64, Always, Within(1..=999_999_999);
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    application_version_detail: Detail,
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, u64), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    let version = request.ApplicationVersionId.and_then(|version| u64::try_from(version).ok());
    Ok((application_target(call, name), version.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    version: u64,
) -> Result<Body<Output>, ApiError> {
    let detail = if version == application.application_version {
        Some(Detail::of(service, &application))
    } else {
        let earlier = earlier(service, &application, version);
        earlier.map(|earlier| Detail::of(service, &earlier))
    };
    let detail = detail.ok_or_else(|| {
        ApiError::new(
            ErrorCode::ResourceNotFoundException,
            format!(
                "Version {version} of application {} is not stored; the current one is {}.",
                application.name, application.application_version
            ),
        )
    })?;
    Ok(Body(Output { application_version_detail: detail }))
}

/// The application as it was in an earlier version.
fn earlier(
    service: &AnalyticsService,
    application: &Application,
    version: u64,
) -> Option<Application> {
    let versions = service.flink_state(application).versions;
    let stored = versions.into_iter().find(|stored| stored.version == version)?;
    let settings = serde_json::from_value(stored.settings).ok()?;
    Some(Application {
        spec: with_version(&application.spec, settings),
        application_version: version,
        updated: Some(timestamp(&stored.created).0),
        ..application.clone()
    })
}
