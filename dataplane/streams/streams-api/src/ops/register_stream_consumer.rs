//! RegisterStreamConsumer. Registered consumers can call SubscribeToShard.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, internal, invalid_argument};
use catalog::{Consumer, RecordLimits, Stream};
use model::ConsumerName;
use model::limits::{AWS_CONSUMERS_MAX, CONSUMERS_MAX};
use serde::{Deserialize, Serialize};

use super::tags;
use crate::consumers::{ConsumerShape, check_name};
use crate::resource::Arn;
use crate::service::StreamsService;
use crate::target::{Call, StreamTarget, Tags};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    consumer_name: Option<String>,
    tags: Option<BTreeMap<String, String>>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    consumer: ConsumerShape,
}

pub(crate) const PERMISSION: Permission = Permission::new("create").on("consumers");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, (ConsumerName, Tags)), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    checks.required("streamARN", request.stream_arn.as_deref());
    let stream = Arn::check_stream(&mut checks, "streamARN", request.stream_arn.as_deref());
    checks.required("consumerName", request.consumer_name.as_deref());
    let name = check_name(&mut checks, request.consumer_name.as_deref());
    tags::check(&mut checks, request.tags.as_ref());
    checks.finish()?;
    let tags = request.tags.unwrap_or_default();
    tags::check_new(&tags)?;
    let (stream, name) = stream
        .zip(name)
        .ok_or_else(|| invalid_argument("StreamARN and ConsumerName are required."))?;
    Ok((StreamTarget::new(call, stream), (name, tags)))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (name, tags): (ConsumerName, Tags),
) -> Result<Body<Output>, ApiError> {
    let identity = service.identity();
    let created = service.now();
    let stream = service.change_active(&stream.name, |stream| {
            if stream.consumers.contains_key(&name) {
                return Err(ApiError::new(
                    ErrorCode::ResourceInUseException,
                    format!(
                        "Consumer {name} of stream {} under account {} already exists.",
                        stream.name, identity.account
                    ),
                ));
            }
            let most = match stream.settings.limits {
                RecordLimits::Aws => AWS_CONSUMERS_MAX,
                RecordLimits::Unlimited => CONSUMERS_MAX,
            };
            if most <= stream.consumers.len() {
                return Err(ApiError::new(
                    ErrorCode::LimitExceededException,
                    format!(
                        "Stream {} under account {} has {most} consumers, which is the most a stream can have.",
                        stream.name, identity.account
                    ),
                ));
            }
            let consumer = Consumer { created, tags: tags.clone(), policy: None };
            stream.consumers.insert(name.clone(), consumer);
            Ok(true)
        })
        .await?;
    let consumer = stream.consumers.get(&name);
    let consumer = consumer.ok_or_else(|| internal(&"a registered consumer is not there"))?;
    Ok(Body(Output { consumer: ConsumerShape::of(&stream.name, &name, consumer, identity) }))
}
