//! Signs requests with the user's own access key, and sends them without a proxy.

use std::error::Error;
use std::time::Duration;

use anyhow::bail;
use auth::{RequestParts, SignedRequest, Signer, timestamp};
use bytes::Bytes;
use http::{Request, Response, Uri};
use http_body_util::{BodyExt, Full, Limited};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client as HttpClient;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use model::{Clock, SystemClock};

use crate::credentials::{AccessKey, Credentials};
use crate::error::CallError;
use crate::settings::{LOCAL_ENDPOINT, Service, Settings};
use crate::tls;

const CONNECT_MAX: Duration = Duration::from_secs(10);
/// Longer than Leat waits for applied resources.
const RESPONSE_MAX: Duration = Duration::from_secs(90);
/// Above the largest response of GetRecords.
pub(crate) const RESPONSE_BYTES_MAX: usize = 64 << 20;

pub(crate) struct Direct {
    http: HttpClient<HttpsConnector<HttpConnector>, Full<Bytes>>,
    service: Service,
    region: String,
    pub(crate) credentials: Credentials,
    /// The endpoint without its path.
    pub(crate) origin: String,
    host: String,
    base_path: String,
}

impl Direct {
    pub(crate) fn new(settings: Settings, service: Service) -> anyhow::Result<Direct> {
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
        Ok(Direct {
            http: HttpClient::builder(TokioExecutor::new()).build((tcp, tls).into()),
            service,
            credentials: Credentials::new(settings.key_source, &settings.region),
            region: settings.region,
            origin: format!("{scheme}://{host}"),
            host: host.to_string(),
            base_path: uri.path().trim_end_matches('/').to_owned(),
        })
    }

    /// `body` has the hash for the signature.
    pub(crate) async fn send(
        &self,
        operation: &str,
        headers: &[(&str, &str)],
        body: (Bytes, [u8; 32]),
    ) -> Result<Response<Bytes>, CallError> {
        let key = self.credentials.access_key().await?;
        let request = self.sign(operation, headers, body, key.as_deref())?;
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
            let body = body.map_err(|error| lost(innermost(&*error)))?;
            Ok(Response::from_parts(head, body.to_bytes()))
        };
        let response = tokio::time::timeout(RESPONSE_MAX, exchange).await;
        response.unwrap_or_else(|_| Err(lost("timed out".to_owned())))
    }

    fn sign(
        &self,
        operation: &str,
        more_headers: &[(&str, &str)],
        (body, sha256): (Bytes, [u8; 32]),
        key: Option<&AccessKey>,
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
        let token = key.and_then(|key| key.session_token.as_deref());
        headers.extend(token.map(|token| ("x-amz-security-token", token)));
        headers.extend(more_headers);
        let signer = Signer {
            access_key: key.map_or("any", |key| &key.id),
            secret_key: key.map_or("any", |key| &key.secret),
            region: &self.region,
            service: self.service.signing_name,
        };
        let parts = RequestParts { method: "POST", path: &path, query: "", headers: &headers };
        let authorization = SignedRequest::sign(parts, &signer, sha256, now);
        headers.push(("authorization", &authorization));
        let request = Request::post(format!("{}{path}", self.origin));
        let request =
            headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        request.body(Full::new(body)).map_err(|_| {
            CallError::Invalid("the access key or the region contains an invalid character".into())
        })
    }
}

fn innermost(error: &(dyn Error + 'static)) -> String {
    error.source().map_or_else(|| error.to_string(), innermost)
}
