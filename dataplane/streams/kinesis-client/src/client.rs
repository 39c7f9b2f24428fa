//! Sends signed requests to one service.

use std::error::Error;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::bail;
use auth::{RequestParts, SignedRequest, Signer, body_sha256, timestamp};
use bytes::Bytes;
use http::response::Parts;
use http::{Request, StatusCode, Uri};
use http_body_util::{BodyExt, Full, Limited};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client as HttpClient;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use model::{Clock, SERVED_BY_LEAT, SystemClock};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::error::CallError;
use crate::retry::{RETRY_MAX, Retries};
use crate::settings::{ClientArgs, DEFAULT_REGION, LOCAL_ENDPOINT, Service, Settings};
use crate::tls;

const CONNECT_MAX: Duration = Duration::from_secs(10);
/// Longer than Leat waits for applied resources.
const RESPONSE_MAX: Duration = Duration::from_secs(90);
/// Above the largest response of GetRecords.
const RESPONSE_BYTES_MAX: usize = 64 << 20;
/// The time for retries until the first response. It lets a server start, and reports a wrong address soon.
const FIRST_CONTACT_MAX: Duration = Duration::from_secs(3);
const CREATE_MAX: Duration = Duration::from_secs(120);

/// Calls the operations of one service. Clones share their connections.
#[derive(Clone)]
pub struct Client {
    http: HttpClient<HttpsConnector<HttpConnector>, Full<Bytes>>,
    service: Service,
    settings: Arc<Settings>,
    /// The endpoint without its path.
    origin: String,
    host: String,
    base_path: String,
    signs_body: bool,
    /// Set by the first response that has no server error, which could come from a proxy.
    is_leat: Arc<OnceLock<bool>>,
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
        Client::with(Settings::find(args, service, &|name| std::env::var(name).ok())?, service)
    }

    /// Creates a client for a Leat that accepts any access key. The user's variables and profiles have no effect.
    ///
    /// # Errors
    /// The endpoint is invalid.
    pub fn local(endpoint: &str, service: Service) -> anyhow::Result<Client> {
        let (endpoint, region) = (endpoint.to_owned(), DEFAULT_REGION.to_owned());
        Client::with(Settings { endpoint, region, access_key: None, ca_bundle: None }, service)
    }

    fn with(settings: Settings, service: Service) -> anyhow::Result<Client> {
        let uri = settings.endpoint.parse::<Uri>().unwrap_or_default();
        let (Some(scheme @ ("http" | "https")), Some(host)) = (uri.scheme_str(), uri.authority())
        else {
            bail!("the endpoint {} is invalid; write it as {LOCAL_ENDPOINT}", settings.endpoint);
        };
        let tls = match scheme {
            "https" => tls::config(settings.ca_bundle.as_deref())?,
            _ => tls::unused_config()?,
        };
        let mut tcp = HttpConnector::new();
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(Some(CONNECT_MAX));
        tcp.enforce_http(false);
        Ok(Client {
            http: HttpClient::builder(TokioExecutor::new()).build((tcp, tls).into()),
            service,
            origin: format!("{scheme}://{host}"),
            host: host.to_string(),
            base_path: uri.path().trim_end_matches('/').to_owned(),
            settings: Arc::new(settings),
            signs_body: true,
            is_leat: Arc::default(),
        })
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
        let response = self.send(operation, &[], body).await?;
        serde_json::from_slice(if response.is_empty() { b"{}" } else { &response }).map_err(
            |error| {
                let endpoint = &self.origin;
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
        let request = self.sign(operation, headers, body)?;
        let endpoint = || self.origin.clone();
        let lost = |why| CallError::NoResponse { endpoint: endpoint(), why };
        let exchange = async {
            let response = self.http.request(request).await.map_err(|error| {
                let mut why = innermost(&error);
                if !error.is_connect() {
                    return lost(why);
                }
                if self.origin == LOCAL_ENDPOINT {
                    why += "; start `leat standalone`, or set --endpoint";
                }
                CallError::Connect { endpoint: endpoint(), why }
            })?;
            let (head, body) = response.into_parts();
            let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
            Ok((head, body.map_err(|error| lost(innermost(&*error)))?.to_bytes()))
        };
        let response = tokio::time::timeout(RESPONSE_MAX, exchange).await;
        let (head, body) = response.unwrap_or_else(|_| Err(lost("timed out".to_owned())))?;
        if !head.status.is_server_error() {
            let (name, value) = SERVED_BY_LEAT;
            self.is_leat.get_or_init(|| head.headers.get(name).is_some_and(|it| it == value));
        }
        if head.status == StatusCode::OK { Ok(body) } else { Err(self.refusal(&head, &body)) }
    }

    fn sign(
        &self,
        operation: &str,
        more_headers: &[(&str, &str)],
        body: HashedBody,
    ) -> Result<Request<Full<Bytes>>, CallError> {
        let now = SystemClock.now();
        let date = timestamp(now);
        let mut headers = vec![("host", &*self.host), ("x-amz-date", &date)];
        let mut path = format!("{}/", self.base_path);
        let target = self.service.target.map(|prefix| format!("{prefix}.{operation}"));
        match &target {
            Some(target) => headers
                .extend([("content-type", "application/x-amz-json-1.1"), ("x-amz-target", target)]),
            None => {
                headers.push(("content-type", "application/json"));
                let (initial, rest) = operation.split_at(1);
                path.extend([&initial.to_lowercase(), rest]);
            }
        }
        let key = self.settings.access_key.as_ref();
        let token = key.and_then(|key| key.session_token.as_deref());
        headers.extend(token.map(|token| ("x-amz-security-token", token)));
        headers.extend(more_headers);
        let signer = Signer {
            access_key: key.map_or("any", |key| &key.id),
            secret_key: key.map_or("any", |key| &key.secret),
            region: &self.settings.region,
            service: self.service.signing_name,
        };
        let parts = RequestParts { method: "POST", path: &path, query: "", headers: &headers };
        let authorization = SignedRequest::sign(parts, &signer, body.sha256, now);
        headers.push(("authorization", &authorization));
        let request = Request::post(format!("{}{path}", self.origin));
        let request =
            headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        request.body(Full::new(body.bytes)).map_err(|_| {
            CallError::Invalid("the access key or the region contains an invalid character".into())
        })
    }

    fn refusal(&self, head: &Parts, body: &[u8]) -> CallError {
        let error: Value = serde_json::from_slice(body).unwrap_or_default();
        let header = || head.headers.get("x-amzn-errortype")?.to_str().ok();
        // As in `com.amazonaws.kinesis#NAME` and `NAME:URL`.
        let name = error["__type"].as_str().or_else(header);
        let name = name.and_then(|name| name.split(':').next()?.rsplit('#').next());
        let code = name.map_or_else(|| head.status.to_string(), str::to_owned);
        let mut message = match error["message"].as_str().or(error["Message"].as_str()) {
            Some(message) => message.to_owned(),
            None => format!("{} refused the request", self.origin),
        };
        if code.starts_with("UnrecognizedClient") && self.settings.access_key.is_none() {
            message += " No access key was found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a profile \
                that has them. For a profile with single sign-on or a role, `aws configure export-credentials \
                --format env` prints them.";
        }
        CallError::Refused { status: head.status, code, message }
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

fn innermost(error: &(dyn Error + 'static)) -> String {
    error.source().map_or_else(|| error.to_string(), innermost)
}
