//! Authorization: checks that a caller has the permission for an operation.

use auth::{Caller, PolicyDecision};
use aws_protocol::ApiError;
use model::StreamName;

use crate::errors::{access_denied, undecided};
use crate::permission::{AccessRequest, AdditionalPermission, Permission, Target};
use crate::service::Service;

/// Checks that `caller` has the permission on `target`, and returns the resource.
///
/// The resource policy is evaluated first, and an explicit Deny overrides everything, as on AWS, except the owner's
/// permissions on the policy itself. If no statement
/// applies, users of the owner's account need permission from the account's [`Authorizer`](crate::Authorizer), and
/// other accounts have no access.
///
/// # Errors
/// The caller does not have the permission, the permission cannot be checked at the moment, or the resource does not
/// exist.
pub async fn authorize<T: Target>(
    service: &dyn Service,
    caller: &Caller,
    action: &str,
    permission: Permission,
    target: T,
) -> Result<T::Found, ApiError> {
    let identity = service.identity();
    let decision = match target.policy() {
        None => PolicyDecision::NotApplicable,
        Some(policy) => policy.evaluate(caller, action, &target.arn(identity)),
    };
    let is_owner = caller.account == identity.account;
    let (resource, name) = (target.rbac_resource(), target.name());
    let is_allowed = match (decision, is_owner) {
        (PolicyDecision::Deny, true) if permission.overrules_policy => {
            has_access(service, caller, permission, resource, name).await?
        }
        (PolicyDecision::NotApplicable, true) => {
            has_access(service, caller, permission, resource, name).await?
        }
        (PolicyDecision::NotApplicable, false) | (PolicyDecision::Deny, _) => false,
        (PolicyDecision::Allow, true) => true,
        (PolicyDecision::Allow, false) => permission.is_open_to_other_accounts,
    };
    if !is_allowed {
        let decision = service.declaration().has_resource_policies.then_some(decision);
        return Err(access_denied(caller, is_owner, action, &target.arn(identity), decision));
    }
    for additional in target.additional_permissions() {
        let AdditionalPermission { action, permission, resource_type, name } = &additional;
        let (resource, name) = (resource_type.rbac, name.as_ref());
        if !is_owner || !has_access(service, caller, *permission, resource, name).await? {
            return Err(access_denied(caller, is_owner, action, &additional.arn(identity), None));
        }
        if let Some(arn) =
            service.authorizer().and_then(|it| it.denying_resource(caller, &additional))
        {
            return Err(access_denied(caller, is_owner, action, &arn, Some(PolicyDecision::Deny)));
        }
    }
    target.found(identity)
}

/// Asks the authorizer for the permission of a user of the owner's account.
async fn has_access(
    service: &dyn Service,
    caller: &Caller,
    permission: Permission,
    resource: &'static str,
    name: Option<&StreamName>,
) -> Result<bool, ApiError> {
    let Some(authorizer) = service.authorizer() else {
        return Ok(true);
    };
    let request = AccessRequest {
        user: caller.user.clone(),
        cluster_user: caller.cluster_user.clone(),
        verb: permission.verb,
        resource,
        subresource: permission.subresource,
        name: name.cloned(),
    };
    let decision = match authorizer.cached_decision(&request) {
        Some(is_allowed) => Some(is_allowed),
        None => authorizer.decide(request).await,
    };
    decision.ok_or_else(|| undecided(service.declaration()))
}
