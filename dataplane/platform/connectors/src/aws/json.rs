//! Calls operations of AWS services with the protocol JSON 1.1.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use model::Clock;
use reqwest::Url;
use resource_rules::delivery::TlsSettings;
use resources::pods::AwsCredentials;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{Identity, Service, UnsignedRequest, endpoint, is_region};
use crate::http::{Connector, Reply, TransferError, send};
use crate::secrets::Secrets;
use crate::text::shorten;

const TIMEOUT: Duration = Duration::from_secs(30);

pub struct Api {
    /// The service's name in signatures and in the default host.
    pub name: &'static str,
    /// The prefix of `X-Amz-Target`.
    pub target: &'static str,
    /// The environment variable with which AWS's own programs override this service's endpoint.
    pub endpoint_variable: &'static str,
    pub response_bytes_max: usize,
}

pub struct ApiAddress<'a> {
    pub region: &'a str,
    pub endpoint: Option<&'a str>,
    pub credentials: Option<&'a AwsCredentials>,
    pub tls: &'a TlsSettings,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressError {
    Region,
    Endpoint,
}

pub struct JsonApi {
    api: &'static Api,
    region: String,
    url: Url,
    identity: Identity,
    connector: Connector,
    clock: Arc<dyn Clock>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The operation may have been executed.
    #[error(transparent)]
    Transfer(#[from] TransferError),
    /// The operation was not executed if the status is below 500. As in `400 EntityNotFoundException: no
    /// such table`.
    #[error("{0}")]
    Refused(String),
    /// The operation was probably executed.
    #[error("invalid response: {0}")]
    Malformed(String),
}

impl JsonApi {
    /// # Errors
    /// The region or the endpoint is invalid.
    pub fn new(
        api: &'static Api,
        address: &ApiAddress<'_>,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> Result<JsonApi, AddressError> {
        let region = address.region.to_owned();
        if !is_region(&region) {
            return Err(AddressError::Region);
        }
        let endpoint = endpoint(api.name, api.endpoint_variable, address.endpoint, &region);
        let url = Url::parse(&endpoint).map_err(|_| AddressError::Endpoint)?;
        let identity = Identity::new(address.credentials.cloned());
        let connector = Connector::new(address.tls.clone(), secrets, TIMEOUT);
        Ok(JsonApi { api, region, url, identity, connector, clock })
    }

    /// Checks the connection, without calling an operation.
    ///
    /// # Errors
    /// The credentials are missing, or the server is unreachable.
    pub async fn check(&self) -> Result<(), TransferError> {
        self.identity.key_to_sign(&self.connector, &self.region, self.url.as_str()).await?;
        self.connector.check(self.url.as_str()).await
    }

    /// Calls an operation once.
    ///
    /// # Errors
    /// See [`CallError`].
    ///
    /// # Cancel safety
    /// After the future is dropped, the operation may still be executed.
    pub async fn call<T: DeserializeOwned>(
        &self,
        operation: &str,
        request: &impl Serialize,
    ) -> Result<T, CallError> {
        let body = serde_json::to_vec(request);
        let body = body.map_err(|error| TransferError::Request(error.to_string()))?;
        parse_reply(&self.send(operation, body.into()).await?)
    }

    /// The endpoint without its path.
    pub fn origin(&self) -> String {
        self.url.origin().ascii_serialization()
    }

    /// Like [`call`](Self::call), with an encoded request.
    ///
    /// # Errors
    /// There is no reply.
    pub async fn send(&self, operation: &str, body: Bytes) -> Result<Reply, TransferError> {
        let service = Service { name: self.api.name, region: &self.region };
        let target = format!("{}.{operation}", self.api.target);
        let headers =
            [("content-type", "application/x-amz-json-1.1"), ("x-amz-target", target.as_str())];
        let request =
            UnsignedRequest { method: "POST", url: &self.url, headers: &headers, body: &body };
        let (connector, now) = (&self.connector, self.clock.now());
        let headers = self.identity.sign(connector, &service, request, now).await?;
        let post = connector.client()?.post(self.url.clone()).headers(headers).body(body);
        send(post, self.api.response_bytes_max).await
    }
}

fn parse_reply<T: DeserializeOwned>(reply: &Reply) -> Result<T, CallError> {
    if !(200..300).contains(&reply.status) {
        return Err(error_in(reply));
    }
    if reply.is_cut {
        let what = format!("longer than {} bytes", reply.body.len());
        return Err(CallError::Malformed(what));
    }
    let parsed = serde_json::from_slice(&reply.body);
    parsed.map_err(|error| CallError::Malformed(shorten(&error.to_string())))
}

/// The error in a response. Services put it in different places.
fn error_in(reply: &Reply) -> CallError {
    #[derive(Default, Deserialize)]
    struct ErrorResponse {
        #[serde(rename = "__type", default)]
        type_: String,
        #[serde(alias = "Message")]
        message: Option<String>,
    }
    let error = serde_json::from_slice(&reply.body).unwrap_or_else(|_| ErrorResponse::default());
    // As in `com.amazonaws.glue#EntityNotFoundException`, or with a `:` and an address behind it.
    let header = reply.header("x-amzn-errortype").unwrap_or_default();
    let code = if error.type_.is_empty() { header } else { &error.type_ };
    let code = code.rsplit('#').next().unwrap_or_default().split(':').next().unwrap_or_default();
    let message = error.message.unwrap_or_default();
    CallError::Refused(match code {
        "" => reply.text(),
        _ => shorten(format!("{} {code}: {message}", reply.status).trim_end_matches(": ")),
    })
}
