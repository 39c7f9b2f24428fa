//! ListSignalingChannels. It returns pages in the order of the names.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, Within, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use serde_json::{Value, json};

use super::{channels, check_request, page_token, parse_page_token};
use crate::service::VideoService;
use crate::signaling::target::CHANNELS;
use crate::target::Call;
use crate::texts::{NAME, TOKEN};

const PAGE_DEFAULT: usize = 10_000;

shapes! {
    Request {
        MaxResults: i64, Never, Within(1..=10_000);
        NextToken: String, Never, TOKEN;
        ChannelNameCondition: Condition, Never, Nested;
    }
    Condition {
        ComparisonOperator: String, Never, OneOf(&["BEGINS_WITH"]);
        ComparisonValue: String, Never, NAME;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    call.service.signaling()?;
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((CHANNELS.all(), request))
}

pub(crate) async fn run(
    service: &VideoService,
    (): (),
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let limit = request.MaxResults.and_then(|limit| usize::try_from(limit).ok());
    let limit = limit.unwrap_or(PAGE_DEFAULT);
    let after: Option<String> = parse_page_token(request.NextToken.as_ref())?;
    let prefix = request.ChannelNameCondition.and_then(|condition| condition.ComparisonValue);
    let prefix = prefix.unwrap_or_default();
    let mut found = service.signaling()?.options.channels.list(after.as_deref(), usize::MAX);
    found.retain(|channel| channel.name.as_str().starts_with(&prefix));
    let has_more = limit < found.len();
    found.truncate(limit);
    let described: Vec<Value> =
        found.iter().map(|channel| channels::describe(service, channel)).collect();
    let mut output = json!({"ChannelInfoList": described});
    if let Some(last) = found.last().filter(|_| has_more) {
        output["NextToken"] = json!(page_token(&last.name.as_str()));
    }
    Ok(Body(output))
}
