//! CreateApplicationPresignedUrl, for Flink's dashboard.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::shapes::{OneOf, Within, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::Runtime;
use serde_json::{Value, json};

use super::check_request;
use crate::errors::unsupported;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, inspected, parse_name};
use crate::texts::NAME;

const DASHBOARD: &str = "FLINK_DASHBOARD_URL";
const SECONDS_DEFAULT: u64 = 12 * 3600;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        UrlType: String, Always, OneOf(&["FLINK_DASHBOARD_URL", "ZEPPELIN_UI_URL"]);
        SessionExpirationDurationInSeconds: i64, Never, Within(1800..=43_200);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((inspected(application_target(call, name)), request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let is_flink = application.spec.runtime == Runtime::Flink;
    let link = service.options.dashboard.as_ref().filter(|_| is_flink);
    let Some(link) = link.filter(|_| request.UrlType.as_deref() == Some(DASHBOARD)) else {
        return Err(unsupported("Only applications on Apache Flink have a URL: their dashboard."));
    };
    if !application.should_run() {
        let message = format!("Application {} is not running.", application.name);
        return Err(ApiError::new(ErrorCode::ResourceInUseException, message));
    }
    let seconds = request.SessionExpirationDurationInSeconds;
    let seconds = seconds.and_then(|seconds| u64::try_from(seconds).ok());
    let url = link(&application, Duration::from_secs(seconds.unwrap_or(SECONDS_DEFAULT)));
    Ok(Body(json!({ "AuthorizedUrl": url })))
}
