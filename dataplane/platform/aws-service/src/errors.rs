//! Errors that all services share.

use auth::{Caller, PolicyDecision};
use aws_protocol::{ApiError, Declaration, ErrorCode};
use catalog::ChangeError;
use model::StreamName;

use crate::identity::Identity;

/// Creates an `InvalidArgumentException`.
pub fn invalid_argument(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidArgumentException, message)
}

/// For the other operations of a service of which Leat has only a part.
#[must_use]
pub fn not_served(service: &str, operation: &str, served: &[&str]) -> ApiError {
    let message = format!(
        "Leat does not serve '{operation:.100}' of {service}. It serves only what Kinesis clients need: {}.",
        served.join(", ")
    );
    ApiError::new(ErrorCode::UnknownOperationException, message)
}

/// Logs an unexpected error. The client does not see its text.
pub fn internal(error: &dyn std::fmt::Display) -> ApiError {
    tracing::error!(error = %error, "request failed with an unexpected error");
    ApiError::new(ErrorCode::InternalFailure, "Internal service failure.")
}

/// `decision` is `None` for resources that cannot have a policy.
pub(crate) fn access_denied(
    caller: &Caller,
    is_owner: bool,
    action: &str,
    arn: &str,
    decision: Option<PolicyDecision>,
) -> ApiError {
    let because = match (decision, &caller.cluster_user) {
        (Some(PolicyDecision::Deny), _) => " with an explicit deny in a resource-based policy",
        (_, Some(user)) if is_owner => {
            &format!(" because no RBAC role in namespace {} allows the action", user.namespace)
        }
        (Some(_), _) => " because no resource-based policy allows the action",
        (None, _) => "",
    };
    ApiError::new(
        ErrorCode::AccessDeniedException,
        format!(
            "User: {} is not authorized to perform: {action} on resource: {arn}{because}",
            caller.arn()
        ),
    )
}

/// For requests while the authorizer is unavailable.
pub(crate) fn undecided(service: &Declaration) -> ApiError {
    ApiError::new(service.unavailable, "Permissions cannot be checked at the moment; try again.")
}

/// For requests for a resource that may have been created while the catalog could not be read.
pub(crate) fn uncertain(service: &Declaration, error: &ChangeError) -> ApiError {
    tracing::warn!(%error, "cannot check whether a resource exists");
    let what = "It cannot be checked at the moment whether the resource exists; try again.";
    ApiError::new(service.unavailable, what)
}

/// The type of a resource, with its name in error messages, such as `Stream`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResourceKind(pub &'static str);

impl ResourceKind {
    /// The error for a resource that does not exist.
    #[must_use]
    pub fn not_found(self, name: &StreamName, identity: &Identity) -> ApiError {
        ApiError::new(
            ErrorCode::ResourceNotFoundException,
            format!("{} {name} under account {} not found.", self.0, identity.account),
        )
    }

    /// The error for a resource that cannot be changed in its current status.
    #[must_use]
    pub fn not_active(self, name: &StreamName, status: &str, identity: &Identity) -> ApiError {
        ApiError::new(
            ErrorCode::ResourceInUseException,
            format!(
                "{} {name} under account {} not ACTIVE, instead in state {status}",
                self.0, identity.account
            ),
        )
    }

    /// The error for a change that the catalog refused.
    #[must_use]
    pub fn not_changed(self, error: &ChangeError, identity: &Identity) -> ApiError {
        let (kind, account) = (self.0, &identity.account);
        match error {
            ChangeError::Exists(name) => ApiError::new(
                ErrorCode::ResourceInUseException,
                format!("{kind} {name} under account {account} already exists."),
            ),
            ChangeError::Missing(name) => self.not_found(name, identity),
            ChangeError::Refused(what) => invalid_argument(what.clone()),
            ChangeError::Conflict(name) => ApiError::new(
                ErrorCode::ResourceInUseException,
                format!(
                    "{kind} {name} under account {account} is being changed by another request."
                ),
            ),
            ChangeError::AccountConflict => ApiError::new(
                ErrorCode::LimitExceededException,
                "The account settings are being changed by another request; try again.",
            ),
            ChangeError::TooManyShards(why) => {
                ApiError::new(ErrorCode::LimitExceededException, format!("Too many shards: {why}."))
            }
            ChangeError::Io(_) => internal(error),
        }
    }
}
