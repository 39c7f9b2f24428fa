//! Tags and resource policies of streams and consumers.

use std::sync::Arc;

use auth::Policy;
use aws_protocol::ApiError;
use aws_service::Identity;

use crate::errors::consumer_not_found;
use crate::service::StreamsService;
use crate::target::{FoundConsumer, FoundResource, Tags};

/// The mutable tags and policy of a resource.
pub(crate) struct TagsAndPolicy<'a> {
    pub(crate) tags: &'a mut Tags,
    pub(crate) policy: &'a mut Option<Arc<Policy>>,
}

impl FoundResource {
    /// The name of the resource in error messages.
    pub(crate) fn description(&self, identity: &Identity) -> String {
        let account = &identity.account;
        match self {
            FoundResource::Stream(stream) => {
                format!("stream {} under account {account}", stream.name)
            }
            FoundResource::Consumer(FoundConsumer { stream, name, .. }) => {
                format!("consumer {name} of stream {} under account {account}", stream.name)
            }
        }
    }

    pub(crate) fn tags(&self) -> &Tags {
        match self {
            FoundResource::Stream(stream) => &stream.tags,
            FoundResource::Consumer(found) => &found.consumer.tags,
        }
    }

    pub(crate) fn policy(&self) -> Option<&Policy> {
        match self {
            FoundResource::Stream(stream) => stream.policy.as_deref(),
            FoundResource::Consumer(found) => found.consumer.policy.as_deref(),
        }
    }
}

impl StreamsService {
    /// Changes the tags or the policy of a resource. When `decide` returns `Ok(false)`, nothing is stored.
    pub(crate) async fn change_tags_or_policy(
        &self,
        resource: &FoundResource,
        decide: impl Fn(TagsAndPolicy<'_>) -> Result<bool, ApiError>,
    ) -> Result<(), ApiError> {
        match resource {
            FoundResource::Stream(stream) => {
                let change = self.change(&stream.name, |stream| {
                    decide(TagsAndPolicy { tags: &mut stream.tags, policy: &mut stream.policy })
                });
                change.await.map(drop)
            }
            FoundResource::Consumer(FoundConsumer { stream, name, consumer: found }) => {
                let change =
                    self.change(&stream.name, |stream| match stream.consumers.get_mut(name) {
                        Some(consumer) if consumer.created == found.created => {
                            decide(TagsAndPolicy {
                                tags: &mut consumer.tags,
                                policy: &mut consumer.policy,
                            })
                        }
                        _ => Err(consumer_not_found(name, &stream.name, self.identity())),
                    });
                change.await.map(drop)
            }
        }
    }
}
