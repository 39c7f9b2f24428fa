//! SubscribeToShard. It pushes new records to the client for five minutes.

use auth::Caller;
use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Encoding, ErrorCode, Timestamp};
use aws_service::{IntoReply, Permission, Reply, ReplyMemory, invalid_argument};
use serde::Deserialize;

use crate::errors::check_dry_run;
use crate::position::{
    ParsedPosition, RequestedPosition, check_shard_id, find_shard, parse_shard_id, resolve_offset,
};
use crate::resource::{Arn, ConsumerId};
use crate::service::StreamsService;
use crate::subscription::{SubscriptionStart, events};
use crate::subscriptions::SubscriptionKey;
use crate::target::{Call, ConsumerTarget, FoundConsumer};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "ConsumerARN")]
    consumer_arn: Option<String>,
    shard_id: Option<String>,
    starting_position: Option<StartingPosition>,
    dry_run: Option<bool>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct StartingPosition {
    r#type: Option<String>,
    sequence_number: Option<String>,
    timestamp: Option<Timestamp>,
}

/// A valid request.
pub(crate) struct Subscribe {
    caller: Caller,
    consumer: ConsumerId,
    request: Request,
    checked: ParsedPosition,
    memory: ReplyMemory,
}

/// An accepted subscription. Converting it to a response starts the events.
pub(crate) struct Subscribed {
    service: StreamsService,
    start: SubscriptionStart,
    memory: ReplyMemory,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("get").on("records").open_to_other_accounts();

impl Request {
    fn requested_position(&self) -> RequestedPosition<'_> {
        let position = self.starting_position.as_ref();
        RequestedPosition {
            operation: "SubscribeToShard",
            type_path: "startingPosition.type",
            type_text: position.and_then(|position| position.r#type.as_deref()),
            number_path: "startingPosition.sequenceNumber",
            number_text: position.and_then(|position| position.sequence_number.as_deref()),
            timestamp: position.and_then(|position| position.timestamp).map(|at| at.0),
        }
    }
}

pub(crate) fn check(call: &Call<'_>) -> Result<(ConsumerTarget, Subscribe), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    checks.required("consumerARN", request.consumer_arn.as_deref());
    let consumer = Arn::check_consumer(&mut checks, "consumerARN", request.consumer_arn.as_deref());
    check_shard_id(&mut checks, "shardId", request.shard_id.as_deref());
    let position = checks.required("startingPosition", request.starting_position.as_ref());
    let checked = position.is_some().then(|| request.requested_position().check(&mut checks));
    checks.finish()?;
    let required = || invalid_argument("ConsumerARN and StartingPosition are required.");
    let (consumer, checked) = consumer.zip(checked).ok_or_else(required)?;
    let target = ConsumerTarget::new(call.service, consumer.clone());
    let (caller, memory) = (call.caller().clone(), call.memory(|it| &it.events));
    Ok((target, Subscribe { caller, consumer, request, checked, memory }))
}

pub(crate) async fn run(
    service: &StreamsService,
    found: FoundConsumer,
    Subscribe { caller, consumer, request, checked, memory }: Subscribe,
) -> Result<Subscribed, ApiError> {
    let stream = service.check_serving(found.stream)?;
    let shard = parse_shard_id(request.shard_id.as_deref(), &stream.name, service.identity())?;
    let shard = find_shard(service, &stream, shard)?.clone();
    let requested = request.requested_position();
    let position = requested.position(service, &stream, &shard, checked)?;
    check_dry_run(requested.operation, request.dry_run)?;
    let handle = service.handle(&stream, &shard)?;
    let from = resolve_offset(&handle, &shard, position).await?;
    let key =
        SubscriptionKey { stream: stream.uid, consumer: consumer.name.clone(), shard: shard.id };
    let registration = service.subscriptions.start(key).map_err(|_| {
        service.options.metrics.count_refused_subscription(&stream.name);
        ApiError::new(
            ErrorCode::ResourceInUseException,
            format!(
                "Another active subscription exists for this consumer: {}:{}:{}",
                service.identity().account,
                consumer.arn(service.identity()),
                shard.id
            ),
        )
    })?;
    service.options.metrics.count_subscription(&stream.name);
    let start = SubscriptionStart {
        caller,
        permission: PERMISSION,
        consumer,
        stream,
        shard,
        handle,
        from,
        registration,
    };
    Ok(Subscribed { service: service.clone(), start, memory })
}

impl IntoReply for Subscribed {
    fn into_reply(self, encoding: Encoding) -> Reply {
        Reply::Events(events(&self.service, encoding, self.start, self.memory))
    }
}
