//! The resources that operations use, for authorization.

use std::collections::BTreeMap;
use std::sync::Arc;

use auth::Policy;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Identity, Target};
use catalog::{Consumer, Stream};
use model::{ConsumerName, ShardId, StreamName};

use crate::errors::{STREAM, consumer_not_found, no_such_shard};
use crate::resource::{Arn, ConsumerId, Resource, stream_resource};
use crate::service::StreamsService;

pub(crate) type Call<'a> = aws_service::Call<'a, StreamsService, true>;

/// Tags of a stream or a consumer.
pub(crate) type Tags = BTreeMap<String, String>;

const RBAC_RESOURCE: &str = "streams";

/// The stream that a request names.
pub(crate) struct StreamTarget {
    name: StreamName,
    stream: Option<Arc<Stream>>,
    /// The shard to read. Without its stream, AWS reports that the shard does not exist.
    shard: Option<ShardId>,
}

impl StreamTarget {
    pub(crate) fn new(call: &Call<'_>, name: StreamName) -> StreamTarget {
        let stream = call.service.options.catalog.get(&name);
        StreamTarget { name, stream, shard: None }
    }

    /// For operations that read a shard.
    pub(crate) fn with_shard(call: &Call<'_>, name: StreamName, shard: ShardId) -> StreamTarget {
        StreamTarget { shard: Some(shard), ..StreamTarget::new(call, name) }
    }
}

impl Target for StreamTarget {
    type Found = Arc<Stream>;

    fn arn(&self, identity: &Identity) -> String {
        identity.arn("kinesis", stream_resource(&self.name))
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn policy(&self) -> Option<&Policy> {
        self.stream.as_ref()?.policy.as_deref()
    }

    fn found(self, identity: &Identity) -> Result<Arc<Stream>, ApiError> {
        self.stream.ok_or_else(|| match self.shard {
            None => STREAM.not_found(&self.name, identity),
            Some(shard) => no_such_shard(shard, &self.name, identity),
        })
    }
}

/// The registered consumer that a request names. Its own policy applies, not that of its stream.
pub(crate) struct ConsumerTarget {
    id: ConsumerId,
    found: Option<FoundConsumer>,
}

/// A registered consumer and its stream.
pub(crate) struct FoundConsumer {
    pub(crate) stream: Arc<Stream>,
    pub(crate) name: ConsumerName,
    pub(crate) consumer: Consumer,
}

impl ConsumerTarget {
    pub(crate) fn new(service: &StreamsService, id: ConsumerId) -> ConsumerTarget {
        let found = service.options.catalog.get(&id.stream).and_then(|stream| {
            let consumer = stream.consumers.get(&id.name)?.clone();
            let is_same = consumer.created.as_seconds() == id.created_seconds;
            is_same.then(|| FoundConsumer { stream, name: id.name.clone(), consumer })
        });
        ConsumerTarget { id, found }
    }
}

impl Target for ConsumerTarget {
    type Found = FoundConsumer;

    fn arn(&self, identity: &Identity) -> String {
        self.id.arn(identity)
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.id.stream)
    }

    fn policy(&self) -> Option<&Policy> {
        self.found.as_ref()?.consumer.policy.as_deref()
    }

    fn found(self, identity: &Identity) -> Result<FoundConsumer, ApiError> {
        let ConsumerTarget { id, found } = self;
        found.ok_or_else(|| consumer_not_found(&id.name, &id.stream, identity))
    }
}

/// The stream or consumer that an ARN names.
pub(crate) enum ArnTarget {
    Stream(StreamTarget),
    Consumer(ConsumerTarget),
}

pub(crate) enum FoundResource {
    Stream(Arc<Stream>),
    Consumer(FoundConsumer),
}

impl ArnTarget {
    pub(crate) fn new(call: &Call<'_>, arn: Arn) -> Result<ArnTarget, ApiError> {
        match arn.resource {
            Resource::Stream(name) => Ok(ArnTarget::Stream(StreamTarget::new(call, name))),
            Resource::Consumer(id) => {
                Ok(ArnTarget::Consumer(ConsumerTarget::new(call.service, id)))
            }
            Resource::Other => Err(ApiError::new(
                ErrorCode::ResourceNotFoundException,
                "There are no channels and no queues in this service.",
            )),
        }
    }
}

impl Target for ArnTarget {
    type Found = FoundResource;

    fn arn(&self, identity: &Identity) -> String {
        match self {
            ArnTarget::Stream(stream) => stream.arn(identity),
            ArnTarget::Consumer(consumer) => consumer.arn(identity),
        }
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        match self {
            ArnTarget::Stream(stream) => stream.name(),
            ArnTarget::Consumer(consumer) => consumer.name(),
        }
    }

    fn policy(&self) -> Option<&Policy> {
        match self {
            ArnTarget::Stream(stream) => stream.policy(),
            ArnTarget::Consumer(consumer) => consumer.policy(),
        }
    }

    fn found(self, identity: &Identity) -> Result<FoundResource, ApiError> {
        match self {
            ArnTarget::Stream(stream) => stream.found(identity).map(FoundResource::Stream),
            ArnTarget::Consumer(consumer) => consumer.found(identity).map(FoundResource::Consumer),
        }
    }
}
