//! Checks the permissions of users with Kubernetes RBAC.

use std::sync::Arc;

use aws_service::{AccessRequest, Authorizer, Decision};
use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec,
};
use kube::api::PostParams;
use kube::{Api, Client};
use model::StreamName;
use resource_rules::names;

use super::decisions::{Decisions, Reviewer};

/// Finds the name of the Kubernetes resource by its type and its name in the AWS API.
pub(super) type FindResource = Box<dyn Fn(&str, &StreamName) -> Option<String> + Send + Sync>;

/// Authorizes the users of one namespace with SubjectAccessReviews.
pub(super) struct AccessReviews(Arc<Decisions<Rbac>>);

struct Rbac {
    api: Api<SubjectAccessReview>,
    find: FindResource,
    namespace: String,
}

impl AccessReviews {
    pub(super) fn new(client: Client, find: FindResource, namespace: &str) -> AccessReviews {
        AccessReviews(Decisions::new(Rbac {
            api: Api::all(client),
            find,
            namespace: namespace.to_owned(),
        }))
    }
}

impl Reviewer for Rbac {
    type Question = AccessRequest;
    const CALL: &str = "SubjectAccessReview";

    async fn is_allowed(&self, request: &AccessRequest) -> kube::Result<bool> {
        let Some(user) = &request.cluster_user else { return Ok(false) };
        let review = SubjectAccessReview {
            spec: SubjectAccessReviewSpec {
                user: Some(user.name.clone()),
                uid: user.uid.clone(),
                groups: Some(user.groups.clone()),
                extra: Some(user.extra.clone()),
                resource_attributes: Some(ResourceAttributes {
                    group: Some("leat.dev".to_owned()),
                    resource: Some(request.resource.to_owned()),
                    subresource: request.subresource.map(str::to_owned),
                    verb: Some(request.verb.to_owned()),
                    namespace: Some(self.namespace.clone()),
                    name: request.name.as_ref().map(|name| {
                        let found = (self.find)(request.resource, name);
                        found.unwrap_or_else(|| names::resource_name(name.as_str()))
                    }),
                    ..ResourceAttributes::default()
                }),
                ..SubjectAccessReviewSpec::default()
            },
            ..SubjectAccessReview::default()
        };
        let review = self.api.create(&PostParams::default(), &review).await?;
        Ok(review.status.is_some_and(|status| status.allowed))
    }
}

impl Authorizer for AccessReviews {
    fn cached_decision(&self, request: &AccessRequest) -> Option<bool> {
        self.0.cached(request)
    }

    fn decide(&self, request: AccessRequest) -> Decision<'_> {
        Box::pin(async move { self.0.decide(&request).await })
    }
}
