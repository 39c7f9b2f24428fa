//! ListApplications. It returns pages in the order of the names.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Within, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use serde::Serialize;

use super::check_request;
use crate::description::Summary;
use crate::service::AnalyticsService;
use crate::target::{APPLICATIONS, Call};
use crate::texts::NAME;

const PAGE_DEFAULT: usize = 50;

shapes! {
    Request {
        Limit: i64, Never, Within(1..=50);
        /// The name of the last application of the page before.
        NextToken: String, Never, NAME;
        /// Of version 1.
        ExclusiveStartApplicationName: String, Never, NAME;
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    application_summaries: Vec<Summary>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_token: Option<String>,
    /// For version 1.
    has_more_applications: bool,
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((APPLICATIONS.all(), request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    (): (),
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let limit = request.Limit.and_then(|limit| usize::try_from(limit).ok());
    let limit = limit.unwrap_or(PAGE_DEFAULT);
    let after = request.NextToken.or(request.ExclusiveStartApplicationName);
    // One more than the page shows that there are others.
    let mut found = service.options.catalog.list(after.as_deref(), limit + 1);
    let has_more_applications = limit < found.len();
    found.truncate(limit);
    let last = found.last().filter(|_| has_more_applications);
    Ok(Body(Output {
        next_token: last.map(|application| application.name.to_string()),
        application_summaries: found.iter().map(|it| Summary::of(service, it)).collect(),
        has_more_applications,
    }))
}
