//! A call of an operation.

use std::sync::Arc;

use auth::Caller;
use aws_protocol::shapes::{Checks, Shape};
use aws_protocol::{ApiError, Encoding, RequestBody, codec};
use model::Attempt;
use serde::Deserialize;

use crate::authorize::authorize;
use crate::memory::{ReplyBudgets, ReplyMemory, ServerBudgets};
use crate::other_arns;
use crate::permission::{Permission, Target};
use crate::service::{Request, Service};

/// A request for an operation of the service `S`.
///
/// A service whose declaration has CBOR sets `TAKES_CBOR`, which compiles a second decoder for each of its shapes.
pub struct Call<'a, S, const TAKES_CBOR: bool = false> {
    pub service: &'a S,
    request: Request<'a>,
    /// The name of the operation in policies, such as `kinesis:PutRecord`.
    action: &'static str,
    permission: Permission,
}

impl<'a, S: Service, const TAKES_CBOR: bool> Call<'a, S, TAKES_CBOR> {
    /// For [`operations!`](crate::operations).
    #[doc(hidden)]
    pub fn new(
        service: &'a S,
        request: Request<'a>,
        action: &'static str,
        permission: Permission,
    ) -> Self {
        Call { service, request, action, permission }
    }

    /// The encoding of request and response.
    #[must_use]
    pub fn encoding(&self) -> Encoding {
        self.request.encoding
    }

    /// The encoded body, for shapes that decode themselves.
    #[must_use]
    pub fn body(&self) -> &'a RequestBody {
        self.request.body
    }

    /// A member in the path or the query.
    #[must_use]
    pub fn parameter(&self, name: &'static str) -> Option<&'a str> {
        self.request.body.parameters(name).next()
    }

    /// Decodes the body as a shape. It can be called several times with different shapes.
    ///
    /// # Errors
    /// `SerializationException`.
    pub fn decode<T: Deserialize<'a>>(&self) -> Result<T, ApiError> {
        if TAKES_CBOR {
            codec::decode(self.encoding(), self.body().bytes())
        } else {
            debug_assert!(
                !matches!(self.encoding(), Encoding::Cbor | Encoding::RpcCbor),
                "set TAKES_CBOR"
            );
            codec::decode_json(self.body().bytes())
        }
    }

    /// Decodes the body as a shape, and checks its constraints.
    ///
    /// # Errors
    /// `SerializationException` or `ValidationException`.
    pub fn checked<T: Shape + Deserialize<'a>>(&self) -> Result<T, ApiError> {
        let (input, mut checks) = (self.decode::<T>()?, Checks::default());
        input.check(&mut checks, "");
        checks.finish().map(|()| input)
    }

    /// The account of the caller, if it does not own the service's resources.
    #[must_use]
    pub fn other_account(&self) -> Option<&'a str> {
        let account = &self.request.caller.account;
        (*account != self.service.identity().account).then_some(account)
    }

    /// The user who signed the request.
    #[must_use]
    pub fn caller(&self) -> &'a Caller {
        self.request.caller
    }

    /// The memory for the response, in the budgets of its kind.
    #[must_use]
    pub fn memory(&self, kind: fn(&ServerBudgets) -> &ReplyBudgets) -> ReplyMemory {
        self.request.memory.map_or_else(ReplyMemory::unlimited, |(budgets, client)| ReplyMemory {
            budgets: kind(budgets).clone(),
            client: Arc::clone(client),
        })
    }

    /// Identifies the request among the retries of an SDK. This reads the whole body.
    #[must_use]
    pub fn attempt(&self) -> Option<Attempt> {
        Some(self.request.invocation?.attempt(self.caller(), self.body()))
    }

    /// Checks that the caller has the permission on `target`, and returns the resource.
    ///
    /// # Errors
    /// See [`authorize`]. Or the request has an ARN of another account or region that cannot be used.
    pub async fn authorize<T: Target>(&self, target: T) -> Result<T::Found, ApiError> {
        let Call { service, request, action, permission } = self;
        other_arns::check_request(service.identity(), request, *permission)?;
        authorize(*service, request.caller, action, *permission, target).await
    }
}
