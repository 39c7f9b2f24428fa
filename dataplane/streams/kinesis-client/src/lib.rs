//! A small Kinesis client: signed JSON requests over one connection.

use anyhow::{Context, bail};
use auth::{RequestParts, SignedRequest, Signer, body_sha256, timestamp};
use bytes::Bytes;
use http::{Request, StatusCode, Uri};
use http_body_util::{BodyExt, Full};
use hyper_util::client::legacy::Client as HttpClient;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use model::{Clock, SystemClock};
use serde_json::Value;

const CONTENT_TYPE: &str = "application/x-amz-json-1.1";

/// The default of `--endpoint`.
pub const DEFAULT_ENDPOINT: &str = "http://127.0.0.1:4567";

/// The options that every command with a client has.
#[derive(Clone, Debug, clap::Args)]
pub struct ClientArgs {
    /// The endpoint to call.
    #[arg(long, value_name = "URL", default_value = DEFAULT_ENDPOINT)]
    pub endpoint: String,
    /// The AWS region to sign requests for.
    #[arg(long, env = "AWS_REGION", default_value = "us-east-1")]
    pub region: String,
    /// The access key id to sign requests with.
    #[arg(long, env = "AWS_ACCESS_KEY_ID", default_value = "any")]
    pub access_key_id: String,
    /// The secret access key to sign requests with.
    #[arg(long, env = "AWS_SECRET_ACCESS_KEY", default_value = "any", hide_env_values = true)]
    pub secret_access_key: String,
}

/// Calls the operations of one endpoint.
#[derive(Clone)]
pub struct Client {
    http: HttpClient<HttpConnector, Full<Bytes>>,
    uri: Uri,
    host: String,
    region: String,
    access_key: String,
    secret_key: String,
    signs_body: bool,
}

/// The outcome of a call that reached the endpoint.
pub enum CallResult {
    /// The body of the response.
    Reply(Bytes),
    /// An AWS error.
    Error { code: String, message: String },
}

impl Client {
    /// Creates a client. The first call connects it. `signs_body` is false for servers that do not verify signatures.
    ///
    /// # Errors
    /// The endpoint is not a URL with `http`.
    pub fn new(args: &ClientArgs, signs_body: bool) -> anyhow::Result<Client> {
        let uri: Uri =
            args.endpoint.parse().with_context(|| format!("--endpoint {}", args.endpoint))?;
        if uri.scheme_str() != Some("http") {
            bail!("--endpoint {}: expected http://HOST:PORT", args.endpoint);
        }
        let host = uri.authority().context("--endpoint has no host")?.to_string();
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        Ok(Client {
            http: HttpClient::builder(TokioExecutor::new()).build(connector),
            uri,
            host,
            region: args.region.clone(),
            access_key: args.access_key_id.clone(),
            secret_key: args.secret_access_key.clone(),
            signs_body,
        })
    }

    /// Calls an operation.
    ///
    /// # Errors
    /// The endpoint cannot be reached, or answers with an AWS error.
    pub async fn call(&self, operation: &str, request: &Value) -> anyhow::Result<Value> {
        match self.send(operation, request.to_string().into()).await? {
            CallResult::Reply(reply) if reply.is_empty() => Ok(Value::Null),
            CallResult::Reply(reply) => serde_json::from_slice(&reply)
                .with_context(|| format!("the response to {operation} is not JSON")),
            CallResult::Error { code, message } => bail!("{operation}: {code}: {message}"),
        }
    }

    /// Sends an encoded request.
    ///
    /// # Errors
    /// The endpoint cannot be reached.
    pub async fn send(&self, operation: &str, body: Bytes) -> anyhow::Result<CallResult> {
        let now = SystemClock.now();
        let date = timestamp(now);
        let target = format!("Kinesis_20131202.{operation}");
        let headers = [
            ("content-type", CONTENT_TYPE),
            ("host", &self.host),
            ("x-amz-date", &date),
            ("x-amz-target", &target),
        ];
        let parts = RequestParts { method: "POST", path: "/", query: "", headers: &headers };
        let signer = Signer {
            access_key: &self.access_key,
            secret_key: &self.secret_key,
            region: &self.region,
            service: "kinesis",
        };
        let signed_body = if self.signs_body { &*body } else { b"" };
        let authorization = SignedRequest::sign(parts, &signer, body_sha256(signed_body), now);
        let mut request = Request::post(&self.uri).header("authorization", authorization);
        for (name, value) in headers {
            request = request.header(name, value);
        }
        let response = self.http.request(request.body(Full::new(body))?).await;
        let response = response.with_context(|| format!("{operation} at {}", self.uri))?;
        let status = response.status();
        let body = response.into_body().collect().await?.to_bytes();
        if status == StatusCode::OK {
            return Ok(CallResult::Reply(body));
        }
        let error: Value = serde_json::from_slice(&body).unwrap_or_default();
        let text = |name: &str| error[name].as_str().map(str::to_owned);
        let code = text("__type").unwrap_or_else(|| status.to_string());
        if !self.signs_body && code.starts_with("InvalidSignature") {
            bail!("the server verifies signatures, so the body must be signed");
        }
        Ok(CallResult::Error {
            code,
            message: text("message").or_else(|| text("Message")).unwrap_or_default(),
        })
    }
}
