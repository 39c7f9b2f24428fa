//! A function that receives records: a Lambda function, or a webhook that receives the same messages.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use model::Clock;
use processing::{FailureCode, lambda};
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap};
use reqwest::{RequestBuilder, Url};
use resource_rules::delivery::{TlsSettings, TransformFunction};
use resources::pods::SecretRef;

use crate::aws::{self, Identity, Service, UnsignedRequest, is_region};
use crate::environment::Environment;
use crate::http::{Connector, Reply, TransferError, secret_header, send};
use crate::setup_error::SetupError;

pub(crate) struct Function {
    clock: Arc<dyn Clock>,
    connector: Connector,
    callee: Callee,
    /// The ARN in the resource, even if a binding makes the function a webhook.
    arn: Option<String>,
}

enum Callee {
    Lambda { arn: String, region: String, endpoint: String, identity: Box<Identity> },
    Webhook { url: String, bearer_token: Option<SecretRef> },
}

/// Why a call returned no usable response.
pub(crate) struct CallFailure {
    pub(crate) code: FailureCode,
    pub(crate) message: String,
    pub(crate) is_final: bool,
}

impl Function {
    /// `region` is that of a function without an ARN.
    pub(crate) fn new(
        environment: &Environment,
        function: &TransformFunction,
        timeout: Duration,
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
        Ok(Function {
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

    pub(crate) async fn check(&self) -> Result<(), TransferError> {
        let url = match &self.callee {
            Callee::Lambda { region, endpoint, identity, .. } => {
                identity.credential(&self.connector, region).await?;
                endpoint
            }
            Callee::Webhook { url, bearer_token } => {
                bearer_token.iter().try_for_each(|of| self.connector.secret(of).map(drop))?;
                url
            }
        };
        self.connector.check(url).await
    }

    /// Calls the function once, and returns its response.
    pub(crate) async fn call(&self, payload: Bytes) -> Result<Bytes, CallFailure> {
        match self.post(payload).await {
            Ok(reply) => check_reply(&reply).map(|()| reply.body.into()),
            Err(error) => Err(transfer_failure(&error)),
        }
    }

    async fn post(&self, payload: Bytes) -> Result<Reply, TransferError> {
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
        send(request.body(payload), lambda::PAYLOAD_BYTES_MAX + 1).await
    }
}

fn lambda_callee(
    own_region: &str,
    arn: String,
    endpoint: Option<&str>,
    identity: Identity,
) -> Result<Callee, SetupError> {
    // An ARN as in arn:aws:lambda:REGION:ACCOUNT:function:NAME, or a name.
    let region = arn.split(':').nth(3).unwrap_or(own_region).to_owned();
    if !is_region(&region) {
        let field = "spec.processing.transform.lambda.functionArn";
        return Err(SetupError::Wrong { field, what: "contains no valid region" });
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

fn check_reply(reply: &Reply) -> Result<(), CallFailure> {
    let failure = |code, is_final| CallFailure { code, message: reply.text(), is_final };
    if let Some(error) = reply.header("x-amz-function-error") {
        let mut failure = failure(FailureCode::LambdaFunction, false);
        failure.message = format!("{error}: {}", failure.message);
        return Err(failure);
    }
    match reply.status {
        200..=299 => Ok(()),
        401 | 403 => Err(failure(FailureCode::LambdaAccessDenied, false)),
        404 => Err(failure(FailureCode::LambdaNotFound, false)),
        413 => Err(failure(FailureCode::LambdaTooLarge, true)),
        429 => Err(failure(FailureCode::LambdaThrottled, false)),
        _ => Err(failure(FailureCode::LambdaUnavailable, false)),
    }
}

fn transfer_failure(error: &TransferError) -> CallFailure {
    let code = match error {
        TransferError::Timeout => FailureCode::LambdaTimedOut,
        _ => FailureCode::LambdaUnavailable,
    };
    CallFailure { code, message: error.to_string(), is_final: false }
}
