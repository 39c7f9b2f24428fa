//! ListDeliveryStreams. It returns pages of names in alphabetical order, optionally of one type.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Checks, OneOf, Shape, Within, shapes};
use aws_service::{Body, Permission, ResourceTarget, ResourceType};
use serde::Serialize;

use crate::service::FirehoseService;
use crate::source::{TYPES, type_of};
use crate::target::Call;
use crate::texts::NAME;

const PAGE_DEFAULT: usize = 10;
/// The number of delivery streams read from the catalog at a time. The filter by type may drop some.
const STEP: usize = 1_000;

shapes! {
    Request {
        Limit: i64, Never, Within(1..=10_000);
        DeliveryStreamType: String, Never, OneOf(TYPES);
        ExclusiveStartDeliveryStreamName: String, Never, NAME;
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    delivery_stream_names: Vec<String>,
    has_more_delivery_streams: bool,
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    let request: Request = call.decode()?;
    let mut checks = Checks::of_configuration();
    request.check(&mut checks, "");
    checks.finish()?;
    Ok((ResourceType::DELIVERY_STREAM.all(), request))
}

pub(crate) async fn run(
    service: &FirehoseService,
    _: (),
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let limit = request.Limit.and_then(|limit| usize::try_from(limit).ok());
    let limit = limit.unwrap_or(PAGE_DEFAULT);
    let mut after = request.ExclusiveStartDeliveryStreamName;
    let kind = request.DeliveryStreamType.as_deref();
    let mut names = Vec::new();
    // One name beyond the limit shows that there are more.
    while names.len() <= limit {
        let step = service.options.catalog.list(after.as_deref(), STEP);
        let Some(last) = step.last() else { break };
        after = Some(last.name.to_string());
        let wanted = step.iter().filter(|stream| kind.is_none_or(|kind| type_of(stream) == kind));
        names.extend(wanted.map(|stream| stream.name.to_string()));
    }
    let has_more_delivery_streams = limit < names.len();
    names.truncate(limit);
    Ok(Body(Output { delivery_stream_names: names, has_more_delivery_streams }))
}
