//! The ARNs of streams and their consumers.

use aws_service::{Identity, ResourceType};
use model::StreamName;
use resource_catalog::DeliveryStream;

/// The key in `aws_only`. The resource has only the name of the stream.
pub(crate) const SOURCE_ARN: &str = "EventSourceArn";

pub(crate) struct StreamArn {
    pub(crate) stream: StreamName,
    /// The name of the consumer, if the ARN has one.
    pub(crate) consumer: Option<String>,
}

impl StreamArn {
    /// `None` unless the ARN is of this account. Clients may use any region.
    pub(crate) fn parse(arn: &str, identity: &Identity) -> Option<StreamArn> {
        let ["arn", _, "kinesis", _, account, resource] = Vec::from_iter(arn.splitn(6, ':'))[..]
        else {
            return None;
        };
        let resource = resource.strip_prefix("stream/").filter(|_| account == identity.account)?;
        let (stream, consumer) = match resource.split_once("/consumer/") {
            Some((stream, consumer)) => (stream, Some(consumer.split_once(':')?.0.to_owned())),
            None => (resource, None),
        };
        Some(StreamArn { stream: stream.parse().ok()?, consumer })
    }
}

pub(crate) fn source_arn(mapping: &DeliveryStream, identity: &Identity) -> String {
    let of_stream = || Some(ResourceType::STREAM.arn(identity, mapping.source()?));
    mapping.aws_only.get(SOURCE_ARN).cloned().or_else(of_stream).unwrap_or_default()
}
