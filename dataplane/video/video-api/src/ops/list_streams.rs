//! ListStreams. It returns pages in the order of the names.

use aws_protocol::ApiError;
use aws_protocol::shapes::{OneOf, Within, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use serde_json::{Value, json};

use super::{check_request, describe, page_token, parse_page_token};
use crate::service::VideoService;
use crate::target::{Call, VIDEO_STREAMS};
use crate::texts::{NAME, TOKEN};

const PAGE_DEFAULT: usize = 10_000;

shapes! {
    Request {
        MaxResults: i64, Never, Within(1..=10_000);
        NextToken: String, Never, TOKEN;
        StreamNameCondition: Condition, Never, aws_protocol::shapes::Nested;
    }
    Condition {
        ComparisonOperator: String, Never, OneOf(&["BEGINS_WITH"]);
        ComparisonValue: String, Never, NAME;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((VIDEO_STREAMS.all(), request))
}

pub(crate) async fn run(
    service: &VideoService,
    (): (),
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let limit = request.MaxResults.and_then(|limit| usize::try_from(limit).ok());
    let limit = limit.unwrap_or(PAGE_DEFAULT);
    let after: Option<String> = parse_page_token(request.NextToken.as_ref())?;
    let prefix = request.StreamNameCondition.and_then(|condition| condition.ComparisonValue);
    let prefix = prefix.unwrap_or_default();
    let mut found = service.catalog().list(after.as_deref(), usize::MAX);
    found.retain(|stream| stream.name.as_str().starts_with(&prefix));
    let has_more = limit < found.len();
    found.truncate(limit);
    let last = found.last().filter(|_| has_more);
    let mut output = json!({
        "StreamInfoList": found.iter().map(|stream| describe(service, stream)).collect::<Vec<_>>(),
    });
    if let Some(last) = last {
        output["NextToken"] = json!(page_token(&last.name.as_str()));
    }
    Ok(Body(output))
}
