//! DescribeStreamConsumer.

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use serde::Serialize;

use crate::consumers::ConsumerShape;
pub(crate) use crate::consumers::check;
use crate::service::StreamsService;
use crate::target::FoundConsumer;

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    consumer_description: Description,
}

#[derive(Serialize)]
struct Description {
    #[serde(flatten)]
    consumer: ConsumerShape,
    #[serde(rename = "StreamARN")]
    stream_arn: String,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("get").on("consumers").open_to_other_accounts();

pub(crate) async fn run(
    service: &StreamsService,
    found: FoundConsumer,
    _: (),
) -> Result<Body<Output>, ApiError> {
    let stream = &found.stream.name;
    Ok(Body(Output {
        consumer_description: Description {
            consumer: ConsumerShape::of(stream, &found.name, &found.consumer, service.identity()),
            stream_arn: service.arn(stream),
        },
    }))
}
