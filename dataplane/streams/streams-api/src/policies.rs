//! The resource policies of streams, for the services that read and write streams on behalf of a caller.

use std::sync::Arc;

use auth::{Caller, PolicyDecision};
use aws_service::{AccessRequest, AdditionalPermission, Authorizer, Decision, ResourceType};
use catalog::Stream;

use crate::resource::stream_resource;
use crate::service::StreamsService;

impl StreamsService {
    /// The authorizer for the other services of the account. With it, a Deny in the policy of a stream also keeps a user
    /// from reading the stream through a delivery stream or an application.
    #[must_use]
    pub fn authorizer_with_policies(&self) -> Arc<dyn Authorizer> {
        Arc::new(WithPolicies(self.clone()))
    }
}

struct WithPolicies(StreamsService);

impl Authorizer for WithPolicies {
    fn cached_decision(&self, request: &AccessRequest) -> Option<bool> {
        self.0.options.authorizer.as_ref().map_or(Some(true), |it| it.cached_decision(request))
    }

    fn decide(&self, request: AccessRequest) -> Decision<'_> {
        match &self.0.options.authorizer {
            Some(authorizer) => authorizer.decide(request),
            None => Box::pin(std::future::ready(Some(true))),
        }
    }

    fn denying_resource(&self, caller: &Caller, wanted: &AdditionalPermission) -> Option<String> {
        if wanted.resource_type != ResourceType::STREAM {
            return None;
        }
        let catalog = &self.0.options.catalog;
        let streams = match &wanted.name {
            Some(name) => catalog.get(name).into_iter().collect(),
            None => catalog.list(None, usize::MAX),
        };
        let denies = |stream: &Arc<Stream>| {
            let policy = stream.policy.as_ref()?;
            let arn = self.0.identity().arn("kinesis", stream_resource(&stream.name));
            (policy.evaluate(caller, wanted.action, &arn) == PolicyDecision::Deny).then_some(arn)
        };
        streams.iter().find_map(denies)
    }
}
