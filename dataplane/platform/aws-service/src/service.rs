//! The interface between servers and services.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use admission::Client;
use auth::Caller;
use aws_protocol::{ApiError, Declaration, Encoding, ErrorCode, RequestBody};
use catalog::ChangeError;

use crate::errors::uncertain;
use crate::identity::Identity;
use crate::invocation::Invocation;
use crate::memory::ServerBudgets;
use crate::permission::Authorizer;
use crate::reply::Reply;

/// An authenticated request for an operation.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    /// The name of the operation in the request.
    pub operation: &'a str,
    /// The encoding of request and response.
    pub encoding: Encoding,
    /// The user who signed the request.
    pub caller: &'a Caller,
    pub body: &'a RequestBody,
    pub invocation: Option<Invocation<'a>>,
    /// `None` if memory does not limit the response.
    pub memory: Option<(&'a ServerBudgets, &'a Arc<Client>)>,
}

/// An AWS service with the resources of one account.
pub trait Service: Send + Sync {
    /// The protocol of the service.
    fn declaration(&self) -> &'static Declaration;

    /// The owner of the resources.
    fn identity(&self) -> &Identity;

    /// Checks the permissions of the account's users. `None` permits everything.
    fn authorizer(&self) -> Option<&dyn Authorizer>;

    /// Starts the operation of the request, if it exists. [`operations!`](crate::operations) generates the
    /// implementation.
    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>>;

    /// Reads resources that other processes have just created or changed. Returns true if there were any.
    fn refresh(&self) -> Refresh<'_> {
        Box::pin(std::future::ready(Ok(false)))
    }

    /// The error for a request with an unknown operation.
    fn unknown_operation(&self, _operation: &str) -> ApiError {
        ApiError::new(ErrorCode::UnknownOperationException, "")
    }

    /// Called after each call, for metrics.
    fn completed(&self, _operation: &'static str, _took: Duration, _error: Option<&ApiError>) {}

    /// Ends streaming responses, so that the process can exit. The clients subscribe again.
    fn stop(&self) {}
}

/// The future of [`Service::refresh`].
pub type Refresh<'a> = Pin<Box<dyn Future<Output = Result<bool, ChangeError>> + Send + 'a>>;

/// Carries out an operation, and completes with the response.
pub type Run<'a> = Pin<Box<dyn Future<Output = Result<Reply, ApiError>> + Send + 'a>>;

pub struct RunningOperation<'a> {
    pub operation: &'static str,
    /// Checks the request and the permission of its caller, and changes nothing.
    pub authorized: Pin<Box<dyn Future<Output = Result<Run<'a>, ApiError>> + Send + 'a>>,
}

impl RunningOperation<'_> {
    async fn reply(self) -> Result<Reply, ApiError> {
        self.authorized.await?.await
    }
}

/// Checks the permission for a request without carrying it out.
///
/// # Errors
/// The error that a call would return before it runs.
pub async fn check_permission(service: &dyn Service, request: Request<'_>) -> Result<(), ApiError> {
    match service.start(request) {
        Some(running) => running.authorized.await.map(drop),
        None => Err(service.unknown_operation(request.operation)),
    }
}

/// Calls an operation of a service.
///
/// Clients take `ResourceNotFoundException` as final: KCL and Flink never read that shard again. So the operation is
/// repeated if the resource turns out to exist. Nothing is stored twice: whatever the first call stored belonged to a
/// resource that has been deleted since.
///
/// # Errors
/// The error for the client.
///
/// # Cancel safety
/// If the future is dropped, the operation may have been carried out.
pub async fn call(service: &dyn Service, request: Request<'_>) -> Result<Reply, ApiError> {
    let Some(running) = service.start(request) else {
        return Err(service.unknown_operation(request.operation));
    };
    let (operation, started) = (running.operation, Instant::now());
    let mut result = running.reply().await;
    if result.as_ref().is_err_and(|error| error.code == ErrorCode::ResourceNotFoundException) {
        match service.refresh().await {
            Ok(false) => {}
            Ok(true) => {
                if let Some(again) = service.start(request) {
                    result = again.reply().await;
                }
            }
            Err(error) => result = Err(uncertain(service.declaration(), &error)),
        }
    }
    service.completed(operation, started.elapsed(), result.as_ref().err());
    result
}
