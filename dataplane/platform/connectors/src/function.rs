//! A function that receives records: a Lambda function, or a webhook that receives the same messages.

mod concurrency;
mod failure;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use model::Clock;
use processing::lambda;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap};
use reqwest::{RequestBuilder, Url};
use resource_rules::delivery::{TlsSettings, TransformFunction};
use resources::pods::SecretRef;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

pub use failure::{CallFailure, FailureCause};

use crate::aws::{self, Identity, Service, UnsignedRequest, is_region};
use crate::environment::Environment;
use crate::http::{Connector, Reply, TransferError, secret_header, send};
use crate::setup_error::SetupError;

pub struct Function {
    clock: Arc<dyn Clock>,
    connector: Connector,
    callee: Callee,
    /// The ARN in the resource, even if a binding makes the function a webhook.
    arn: Option<String>,
    permits: Option<Arc<Semaphore>>,
}

pub struct CallPermit(Option<OwnedSemaphorePermit>);

enum Callee {
    Lambda { arn: String, region: String, endpoint: String, identity: Box<Identity> },
    Webhook { url: String, bearer_token: Option<SecretRef> },
}

impl Function {
    /// `region` is that of a function without an ARN.
    ///
    /// # Errors
    /// An invalid setting.
    pub fn new(
        environment: &Environment,
        function: &TransformFunction,
        timeout: Duration,
        concurrent_calls_max: Option<u32>,
        region: &str,
    ) -> Result<Function, SetupError> {
        let (callee, tls) = match environment.bindings.function(function)? {
            TransformFunction::Lambda { arn, endpoint, credentials } => {
                let identity = Identity::new(credentials);
                let callee = lambda_callee(region, arn, endpoint.as_deref(), identity)?;
                (callee, TlsSettings::default())
            }
            TransformFunction::Webhook { url, bearer_token, tls } => {
                (Callee::Webhook { url, bearer_token }, tls)
            }
        };
        let url = match &callee {
            Callee::Lambda { arn, endpoint, .. } => invoke_url(endpoint, arn).ok(),
            Callee::Webhook { url, .. } => url.parse().ok(),
        };
        Ok(Function {
            permits: url.and_then(|url| concurrency::permits(url, concurrent_calls_max)),
            clock: Arc::clone(&environment.clock),
            connector: Connector::new(tls, Arc::clone(&environment.secrets), timeout),
            callee,
            arn: match function {
                TransformFunction::Lambda { arn, .. } => Some(arn.clone()),
                TransformFunction::Webhook { .. } => None,
            },
        })
    }

    /// The ARN of the function; `None` for a webhook.
    pub(crate) fn arn(&self) -> Option<&str> {
        self.arn.as_deref()
    }

    /// Checks the connection, without calling the function.
    ///
    /// # Errors
    /// The credentials are missing, or the server is unreachable.
    pub async fn check(&self) -> Result<(), TransferError> {
        let url = match &self.callee {
            Callee::Lambda { region, endpoint, identity, .. } => {
                identity.key_to_sign(&self.connector, region, endpoint).await?;
                endpoint
            }
            Callee::Webhook { url, bearer_token } => {
                bearer_token.iter().try_for_each(|of| self.connector.secret(of).map(drop))?;
                url
            }
        };
        self.connector.check(url).await
    }

    pub(crate) async fn call(&self, payload: Bytes) -> Result<Bytes, CallFailure> {
        self.call_with(self.permit().await, payload).await
    }

    /// Waits until the limit on concurrent calls allows another.
    pub async fn permit(&self) -> CallPermit {
        match &self.permits {
            Some(permits) => CallPermit(Arc::clone(permits).acquire_owned().await.ok()),
            None => CallPermit(None),
        }
    }

    /// Calls the function once, and returns its response.
    ///
    /// # Errors
    /// See [`CallFailure`].
    pub async fn call_with(
        &self,
        permit: CallPermit,
        payload: Bytes,
    ) -> Result<Bytes, CallFailure> {
        let reply = self.post(permit, payload).await?;
        failure::check_reply(&reply, matches!(self.callee, Callee::Webhook { .. }))?;
        Ok(reply.body.into())
    }

    async fn post(
        &self,
        CallPermit(permit): CallPermit,
        payload: Bytes,
    ) -> Result<Reply, TransferError> {
        let sending = send(self.request(payload).await?, lambda::PAYLOAD_BYTES_MAX + 1);
        if permit.is_none() {
            return sending.await;
        }
        // The function runs on if this future is dropped, so the permit stays with the request.
        let sent = tokio::spawn(async move {
            let _permit = permit;
            sending.await
        });
        sent.await.map_err(|error| TransferError::Lost(error.to_string()))?
    }

    async fn request(&self, payload: Bytes) -> Result<RequestBuilder, TransferError> {
        let client = self.connector.client()?;
        let request: RequestBuilder = match &self.callee {
            Callee::Webhook { url, bearer_token } => {
                let request = client.post(url).header(CONTENT_TYPE, "application/json");
                match bearer_token {
                    None => request,
                    Some(token) => {
                        let mut value = b"Bearer ".to_vec();
                        value.extend(self.connector.secret(token)?);
                        request.header(AUTHORIZATION, secret_header(&value)?)
                    }
                }
            }
            Callee::Lambda { arn, region, endpoint, identity } => {
                let url = invoke_url(endpoint, arn)?;
                let service = Service { name: "lambda", region };
                let now = self.clock.now();
                let request =
                    UnsignedRequest { method: "POST", url: &url, headers: &[], body: &payload };
                let headers: HeaderMap =
                    identity.sign(&self.connector, &service, request, now).await?;
                client.post(url).headers(headers)
            }
        };
        Ok(request.body(payload))
    }
}

fn lambda_callee(
    own_region: &str,
    arn: String,
    endpoint: Option<&str>,
    identity: Identity,
) -> Result<Callee, SetupError> {
    // An ARN as in arn:aws:lambda:REGION:ACCOUNT:function:NAME, or a name.
    let region =
        arn.split(':').nth(3).filter(|_| arn.starts_with("arn:")).unwrap_or(own_region).to_owned();
    if !is_region(&region) {
        return Err(SetupError::Wrong { field: "functionArn", what: "contains no valid region" });
    }
    let endpoint = aws::endpoint("lambda", "AWS_ENDPOINT_URL_LAMBDA", endpoint, &region);
    Ok(Callee::Lambda { arn, region, endpoint, identity: Box::new(identity) })
}

/// The path of Lambda's operation Invoke.
fn invoke_url(endpoint: &str, function: &str) -> Result<Url, TransferError> {
    let text = |error: &dyn std::fmt::Display| TransferError::Request(error.to_string());
    let mut url = Url::parse(endpoint).map_err(|error| text(&error))?;
    let mut path = url.path_segments_mut().map_err(|()| text(&"the endpoint has no path"))?;
    path.pop_if_empty().extend(["2015-03-31", "functions", function, "invocations"]);
    drop(path);
    Ok(url)
}
