//! Calls the operations of one service, and repeats calls after temporary errors.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::Context;
use auth::body_sha256;
use bytes::Bytes;
use connectors::aws::json::{Api, JsonApi};
use connectors::http::TransferError;
use http::{Response, StatusCode};
use model::SERVED_BY_LEAT;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::credentials::KeySource;
use crate::direct::{Direct, RESPONSE_BYTES_MAX};
use crate::error::CallError;
use crate::retry::{RETRY_MAX, Retries};
use crate::settings::{ClientArgs, DEFAULT_REGION, Service, Settings};

/// Data Streams, for [`Client::in_server`].
pub const STREAMS_API: Api = Api {
    name: "kinesis",
    target: "Kinesis_20131202",
    endpoint_variable: "AWS_ENDPOINT_URL_KINESIS",
    response_bytes_max: RESPONSE_BYTES_MAX,
};

/// The time for retries until the first response. It lets a server start, and reports a wrong address soon.
const FIRST_CONTACT_MAX: Duration = Duration::from_secs(3);
const CREATE_MAX: Duration = Duration::from_secs(120);

/// Calls the operations of one service. Clones share their connections.
#[derive(Clone)]
pub struct Client {
    transport: Arc<Transport>,
    signs_body: bool,
    /// Set by the first response that has no server error, which could come from a proxy.
    is_leat: Arc<OnceLock<bool>>,
}

enum Transport {
    Direct(Box<Direct>),
    Server(Box<JsonApi>),
}

/// The body of a request with the hash for its signature, so that a repeated request needs no new hash. Cheap to clone.
#[derive(Clone)]
pub struct HashedBody {
    bytes: Bytes,
    sha256: [u8; 32],
}

impl Client {
    /// Creates a client. The first call connects it.
    ///
    /// # Errors
    /// The endpoint, the profile or the certificates are invalid.
    pub fn new(args: &ClientArgs, service: Service) -> anyhow::Result<Client> {
        let settings = Settings::find(args, service, &|name| std::env::var(name).ok())?;
        Ok(Client::with(Transport::Direct(Box::new(Direct::new(settings, service)?))))
    }

    /// Creates a client for a Leat that accepts any access key. The user's variables and profiles have no effect.
    ///
    /// # Errors
    /// The endpoint is invalid.
    pub fn local(endpoint: &str, service: Service) -> anyhow::Result<Client> {
        let (endpoint, region) = (endpoint.to_owned(), DEFAULT_REGION.to_owned());
        let settings = Settings { endpoint, region, key_source: KeySource::None, ca_bundle: None };
        Ok(Client::with(Transport::Direct(Box::new(Direct::new(settings, service)?))))
    }

    /// Creates a client with the proxy, the Secrets and the identity of a server.
    #[must_use]
    pub fn in_server(api: JsonApi) -> Client {
        Client::with(Transport::Server(Box::new(api)))
    }

    fn with(transport: Transport) -> Client {
        Client { transport: Arc::new(transport), signs_body: true, is_leat: Arc::default() }
    }

    /// The endpoint without its path.
    #[must_use]
    pub fn origin(&self) -> String {
        match &*self.transport {
            Transport::Direct(direct) => direct.origin.clone(),
            Transport::Server(api) => api.origin(),
        }
    }

    /// With false, signatures leave out the body. Only servers that do not verify signatures accept that.
    #[must_use]
    pub fn signing_body(self, signs_body: bool) -> Client {
        Client { signs_body, ..self }
    }

    /// True once a response has shown that the server is Leat.
    #[must_use]
    pub fn is_leat(&self) -> bool {
        self.is_leat.get() == Some(&true)
    }

    /// The time for retries: `wanted`, if the endpoint has ever responded.
    pub(crate) fn retry_time(&self, wanted: Duration) -> Duration {
        if self.is_leat.get().is_some() { wanted } else { wanted.min(FIRST_CONTACT_MAX) }
    }

    /// Calls an operation, and retries temporary errors for half a minute.
    ///
    /// # Errors
    /// The last error.
    pub async fn call<T: DeserializeOwned>(
        &self,
        operation: &str,
        request: &Value,
    ) -> Result<T, CallError> {
        self.call_retrying(operation, request, |_| true).await
    }

    /// Like [`call`](Self::call), but retries a response only if it reports throttling. Emulators answer operations that
    /// they lack with a server error.
    ///
    /// # Errors
    /// The last error.
    pub async fn call_unless_refused<T: DeserializeOwned>(
        &self,
        operation: &str,
        request: &Value,
    ) -> Result<T, CallError> {
        let may_retry =
            |it: &CallError| it.is_throttling() || !matches!(it, CallError::Refused { .. });
        self.call_retrying(operation, request, may_retry).await
    }

    async fn call_retrying<T: DeserializeOwned>(
        &self,
        operation: &str,
        request: &Value,
        may_retry: fn(&CallError) -> bool,
    ) -> Result<T, CallError> {
        let mut retries = Retries::default();
        loop {
            match self.call_once(operation, request.to_string().into()).await {
                Ok(response) => return Ok(response),
                Err(error) if !may_retry(&error) => return Err(error),
                Err(error) => {
                    tokio::time::sleep(retries.pause(
                        operation,
                        error,
                        self.retry_time(RETRY_MAX),
                    )?)
                    .await
                }
            }
        }
    }

    pub(crate) async fn call_once<T: DeserializeOwned>(
        &self,
        operation: &str,
        body: Bytes,
    ) -> Result<T, CallError> {
        self.decode(operation, &self.send(operation, &[], body).await?)
    }

    pub(crate) fn decode<T: DeserializeOwned>(
        &self,
        operation: &str,
        response: &[u8],
    ) -> Result<T, CallError> {
        serde_json::from_slice(if response.is_empty() { b"{}" } else { response }).map_err(
            |error| {
                let endpoint = self.origin();
                CallError::Invalid(format!(
                    "invalid response to {operation} from {endpoint}: {error}"
                ))
            },
        )
    }

    /// Sends an encoded request once, with further headers. Returns the body of the response.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn send(
        &self,
        operation: &str,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Bytes, CallError> {
        self.send_hashed(operation, headers, self.hash(body)).await
    }

    #[must_use]
    pub fn hash(&self, body: Bytes) -> HashedBody {
        HashedBody { sha256: body_sha256(if self.signs_body { &body } else { b"" }), bytes: body }
    }

    /// The same as [`send`](Self::send).
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn send_hashed(
        &self,
        operation: &str,
        headers: &[(&str, &str)],
        body: HashedBody,
    ) -> Result<Bytes, CallError> {
        let response = match &*self.transport {
            Transport::Direct(it) => it.send(operation, headers, (body.bytes, body.sha256)).await?,
            Transport::Server(api) => send_in_server(api, operation, body.bytes).await?,
        };
        if !response.status().is_server_error() {
            let (name, value) = SERVED_BY_LEAT;
            self.is_leat.get_or_init(|| response.headers().get(name).is_some_and(|it| it == value));
        }
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            _ => Err(self.refusal(&response)),
        }
    }

    fn refusal(&self, response: &Response<Bytes>) -> CallError {
        let (status, body) = (response.status(), response.body());
        let error: Value = serde_json::from_slice(body).unwrap_or_default();
        let header = || response.headers().get("x-amzn-errortype")?.to_str().ok();
        // As in `com.amazonaws.kinesis#NAME` and `NAME:URL`.
        let name = error["__type"].as_str().or_else(header);
        let name = name.and_then(|name| name.split(':').next()?.rsplit('#').next());
        let code = name.map_or_else(|| status.to_string(), str::to_owned);
        let mut message = match error["message"].as_str().or(error["Message"].as_str()) {
            Some(message) => message.to_owned(),
            None => format!("{} refused the request", self.origin()),
        };
        let lacks_key =
            matches!(&*self.transport, Transport::Direct(it) if it.credentials.is_none());
        if code.starts_with("UnrecognizedClient") && lacks_key {
            message += " No access key was found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a profile \
                that has them.";
        }
        CallError::Refused { status, code, message }
    }

    /// Creates a stream unless it exists.
    ///
    /// # Errors
    /// As [`create_stream`](Self::create_stream).
    pub async fn create_missing_stream(&self, stream: &str, shards: u32) -> anyhow::Result<()> {
        match self.create_stream(stream, shards).await {
            Err(error) if error.is("ResourceInUseException") => Ok(()),
            created => created.with_context(|| format!("create stream {stream}")),
        }
    }

    /// Creates a stream, and waits until it is ACTIVE.
    ///
    /// # Errors
    /// `ResourceInUseException` if the stream exists.
    pub async fn create_stream(&self, stream: &str, shards: u32) -> Result<(), CallError> {
        let request = json!({"StreamName": stream, "ShardCount": shards});
        self.call::<Value>("CreateStream", &request).await?;
        let (request, deadline) = (json!({"StreamName": stream}), Instant::now() + CREATE_MAX);
        while Instant::now() < deadline {
            let reply: Value = self.call("DescribeStreamSummary", &request).await?;
            if reply["StreamDescriptionSummary"]["StreamStatus"] == "ACTIVE" {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        Err(CallError::Invalid(format!("stream {stream} is not ACTIVE after {CREATE_MAX:?}")))
    }
}

async fn send_in_server(
    api: &JsonApi,
    operation: &str,
    body: Bytes,
) -> Result<Response<Bytes>, CallError> {
    let reply = api.send(operation, body).await.map_err(|error| {
        let (endpoint, why) = (api.origin(), error.to_string());
        match error {
            TransferError::Timeout | TransferError::Lost(_) => {
                CallError::NoResponse { endpoint, why }
            }
            _ => CallError::Connect { endpoint, why },
        }
    })?;
    let mut response = Response::new(reply.body.into());
    *response.status_mut() = reply.status.try_into().unwrap_or(StatusCode::BAD_GATEWAY);
    *response.headers_mut() = reply.headers;
    Ok(response)
}
