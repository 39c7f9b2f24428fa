//! The interface between servers and services.

use std::future::Future;
use std::pin::Pin;
use std::time::{Duration, Instant};

use auth::Caller;
use aws_protocol::{ApiError, Declaration, Encoding, ErrorCode, RequestBody};
use catalog::ChangeError;

use crate::errors::uncertain;
use crate::identity::Identity;
use crate::invocation::Invocation;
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
    pub page_memory: Option<&'a dyn PageMemory>,
}

/// The memory for a response that can have any size.
pub trait PageMemory: Sync {
    /// The size for the response. It depends on what is free now, so an operation asks just before it reads.
    fn bytes_max(&self) -> usize;

    /// Reports that the caller wanted more than the response has.
    fn page_is_full(&self);

    /// True if other calls wait for their turn to read.
    fn has_queue(&self) -> bool;

    /// Reports that the call needs no disk, so it need not wait for those that do. This counts only in a prefetch.
    fn reads_from_memory(&self);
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
    async fn reply<M>(
        self,
        memory: impl Future<Output = Result<M, ApiError>>,
    ) -> Result<(Reply, M), ApiError> {
        let run = self.authorized.await?;
        let memory = memory.await?;
        Ok((run.await?, memory))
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
/// # Errors
/// The error for the client.
///
/// # Cancel safety
/// If the future is dropped, the operation may have been carried out.
pub async fn call(service: &dyn Service, request: Request<'_>) -> Result<Reply, ApiError> {
    let called = call_with_memory(service, request, || std::future::ready(Ok(()))).await;
    called.map(|(reply, ())| reply)
}

/// Calls an operation of a service. `reserve` waits for the memory in which the reply is made, and which is returned with it.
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
pub async fn call_with_memory<M, F: Future<Output = Result<M, ApiError>>>(
    service: &dyn Service,
    request: Request<'_>,
    reserve: impl Fn() -> F,
) -> Result<(Reply, M), ApiError> {
    let Some(running) = service.start(request) else {
        return Err(service.unknown_operation(request.operation));
    };
    let (operation, started) = (running.operation, Instant::now());
    let mut result = running.reply(reserve()).await;
    if result.as_ref().is_err_and(|error| error.code == ErrorCode::ResourceNotFoundException) {
        match service.refresh().await {
            Ok(false) => {}
            Ok(true) => {
                if let Some(again) = service.start(request) {
                    result = again.reply(reserve()).await;
                }
            }
            Err(error) => result = Err(uncertain(service.declaration(), &error)),
        }
    }
    service.completed(operation, started.elapsed(), result.as_ref().err());
    result
}
