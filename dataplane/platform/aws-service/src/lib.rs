//! A framework for AWS services.
//!
//! A service is a crate with a [`Declaration`] (its protocol), a type that implements [`Service`] for one account, and
//! one file for each operation. The macro [`operations!`] lists the operations. A request passes these steps:
//!
//! ```text
//!  request ─► dispatch (aws-protocol): finds the service and the operation
//!          ─► check       decodes and validates the body, and finds the resource of the operation
//!          ─► authorize   checks the permission: account of the caller, resource policy, RBAC
//!          ─► run         runs once, and only with the permission
//!          ─► response, or an error in the encoding of the request
//! ```
//!
//! An operation is a module with three items:
//!
//! ```ignore
//! pub(crate) const PERMISSION: Permission = Permission::new("get");
//!
//! pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, ()), ApiError> {
//!     let request: Request = call.decode()?;
//!     // ... all constraints of the service model ...
//!     Ok((StreamTarget::new(call, name), ()))
//! }
//!
//! pub(crate) async fn run(service: &Streams, stream: Arc<Stream>, (): ()) -> Result<Body<Output>, ApiError> {
//!     // ...
//! }
//! ```
//!
//! The framework does not depend on sockets or on any service.

mod authorize;
mod call;
mod changes;
mod errors;
mod identity;
mod invocation;
mod memory;
mod operations;
mod other_arns;
mod permission;
mod reply;
mod sender;
mod service;
mod tagged;
mod target;

pub use authorize::authorize;
pub use aws_protocol::{Declaration, OperationPath, RequestBody};
pub use call::Call;
pub use changes::Changes;
pub use errors::{ResourceKind, internal, invalid_argument, not_served};
pub use identity::Identity;
pub use invocation::Invocation;
pub use memory::{ReplyBudgets, ReplyMemory, ServerBudgets, overloaded};
pub use permission::{
    AccessRequest, AdditionalPermission, Authorizer, Decision, Permission, ResourceType, Target,
};
pub use reply::{Body, EventStream, IntoReply, MediaReply, Reply};
pub use sender::{Pieces, Sender};
pub use service::{Refresh, Request, Run, RunningOperation, Service, call, check_permission};
pub use tagged::{ChangeTags, Tagged, TagsChanged};
pub use target::ResourceTarget;

/// For [`operations!`].
#[doc(hidden)]
pub use http;
