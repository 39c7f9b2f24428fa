//! PutResourcePolicy. The policy applies to all requests from now on.

use std::sync::Arc;

use auth::Policy;
use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Permission, invalid_argument};
use serde::Deserialize;

use crate::resource::{Arn, Resource};
use crate::service::StreamsService;
use crate::target::{ArnTarget, Call, FoundResource};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "ResourceARN")]
    resource_arn: Option<String>,
    policy: Option<String>,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("update").on("policy").overruling_policy();

pub(crate) fn check(call: &Call<'_>) -> Result<(ArnTarget, Arc<Policy>), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let arn = Arn::check_resource(&mut checks, request.resource_arn.as_deref());
    let text = checks.required("policy", request.policy.as_deref());
    let arn = Arn::found(checks, arn)?;
    let invalid = |error| invalid_argument(format!("The policy is not valid: {error}."));
    let policy = Policy::parse(text.unwrap_or_default()).map_err(invalid)?;
    // The policy is evaluated with the resource's own ARN. The account and region in the request can be fictitious.
    let resource = match &arn.resource {
        Resource::Stream(name) => call.service.arn(name),
        Resource::Consumer(consumer) => consumer.arn(call.service.identity()),
        Resource::Other => request.resource_arn.unwrap_or_default(),
    };
    policy.check_applies_to(&resource, &super::actions()).map_err(invalid)?;
    Ok((ArnTarget::new(call, arn)?, Arc::new(policy)))
}

pub(crate) async fn run(
    service: &StreamsService,
    resource: FoundResource,
    policy: Arc<Policy>,
) -> Result<(), ApiError> {
    let policy = Some(policy);
    service
        .change_tags_or_policy(&resource, |resource| {
            let is_new = *resource.policy != policy;
            resource.policy.clone_from(&policy);
            Ok(is_new)
        })
        .await
}
