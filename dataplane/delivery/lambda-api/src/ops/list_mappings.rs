//! ListEventSourceMappings. The marker is the name of the last delivery stream in the page.

use aws_protocol::ApiError;
use aws_service::{Body, Permission, ResourceTarget};
use serde::Serialize;

use crate::description::MappingDescription;
use crate::service::{Call, LambdaService, MAPPINGS, invalid};

/// As on AWS, whatever `MaxItems` is.
const PAGE_MAX: usize = 100;

pub(crate) struct Request {
    /// The ARNs of the source and of the function, where the request names them.
    route: [Option<String>; 2],
    marker: Option<String>,
    limit: usize,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    event_source_mappings: Vec<MappingDescription>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_marker: Option<String>,
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    let text = |name| call.parameter(name).map(str::to_owned);
    let limit = call
        .parameter("MaxItems")
        .map_or(Ok(PAGE_MAX), str::parse)
        .ok()
        .filter(|it| (1..=10_000).contains(it));
    let request = Request {
        route: [
            text("EventSourceArn"),
            call.parameter("FunctionName").map(|name| call.service.whole_arn(name)),
        ],
        marker: text("Marker"),
        limit: limit.ok_or_else(|| invalid("MaxItems must be 1 to 10000."))?.min(PAGE_MAX),
    };
    Ok((MAPPINGS.all(), request))
}

pub(crate) async fn run(
    service: &LambdaService,
    (): (),
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let mut found = service.mappings(request.marker.as_deref()).filter(|mapping| {
        request
            .route
            .iter()
            .zip(service.route(mapping))
            .all(|(wanted, arn)| wanted.as_ref().is_none_or(|it| *it == arn))
    });
    let page = Vec::from_iter(found.by_ref().take(request.limit));
    Ok(Body(Output {
        event_source_mappings: page
            .iter()
            .map(|mapping| MappingDescription::of(mapping, service))
            .collect(),
        next_marker: found.next().and(page.last()).map(|last| last.name.to_string()),
    }))
}
