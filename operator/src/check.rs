//! `leat-operator check`: tests an AWS endpoint of Leat without an access key. `helm test` runs it, because the
//! image has no shell and no other client.

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use http::{Method, Request, StatusCode, Uri, header};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, ServerName};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::args::CheckArgs;

/// Responses of Leat are shorter.
const RESPONSE_BYTES_MAX: usize = 64 << 10;
const RESPONSE_MAX: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Repeats the test until it succeeds, and prints the responses.
///
/// # Errors
/// The last failure, when the time limit has passed.
pub(crate) async fn check(args: CheckArgs, out: &mut impl Write) -> anyhow::Result<()> {
    let endpoint = Endpoint::new(&args)?;
    let deadline = tokio::time::Instant::now() + Duration::from_secs(args.timeout);
    loop {
        match endpoint.test(out).await {
            Ok(()) => return Ok(()),
            Err(error) if tokio::time::Instant::now() < deadline => {
                writeln!(out, "failed, retrying: {error:#}")?;
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            Err(error) => return Err(error),
        }
    }
}

struct Endpoint {
    url: Uri,
    host: String,
    port: u16,
    tls: Option<TlsConnector>,
}

impl Endpoint {
    fn new(args: &CheckArgs) -> anyhow::Result<Endpoint> {
        let url = &args.endpoint;
        let parsed: Uri = url.parse().with_context(|| format!("--endpoint {url}"))?;
        let host = parsed.host().with_context(|| format!("--endpoint {url}: has no host"))?;
        let (tls, port) = match (parsed.scheme_str(), &args.ca_file) {
            (Some("http"), _) => (None, 80),
            (Some("https"), Some(file)) => {
                let roots = CertificateDer::pem_file_iter(file).context("read --ca-file")?;
                let mut store = RootCertStore::empty();
                for root in roots {
                    store.add(root.context("read --ca-file")?).context("read --ca-file")?;
                }
                let provider = tls_provider::get();
                let config = ClientConfig::builder_with_provider(provider)
                    .with_safe_default_protocol_versions()?
                    .with_root_certificates(store)
                    .with_no_client_auth();
                (Some(TlsConnector::from(Arc::new(config))), 443)
            }
            (Some("https"), None) => bail!("--endpoint {url}: https needs --ca-file"),
            _ => bail!("--endpoint {url}: want http://HOST:PORT or https://HOST:PORT"),
        };
        let (host, port) = (host.to_owned(), parsed.port_u16().unwrap_or(port));
        Ok(Endpoint { url: parsed, host, port, tls })
    }

    async fn test(&self, out: &mut impl Write) -> anyhow::Result<()> {
        for (method, path, operation, want, text) in [
            (Method::GET, "/readyz", None, StatusCode::OK, "ok"),
            // Requests without an access key are refused with the same error as on AWS.
            (
                Method::POST,
                "/",
                Some("Kinesis_20131202.ListStreams"),
                StatusCode::BAD_REQUEST,
                "MissingAuthenticationTokenException",
            ),
        ] {
            let what = format!("{method} {}{path}", self.url.to_string().trim_end_matches('/'));
            let (status, body) =
                tokio::time::timeout(RESPONSE_MAX, self.request(method, path, operation))
                    .await
                    .map_err(|_| io::Error::from(io::ErrorKind::TimedOut))
                    .context("no response")
                    .flatten()
                    .with_context(|| what.clone())?;
            let body = body.trim();
            writeln!(out, "{what} {}: {status}: {body}", operation.unwrap_or_default())?;
            let is_right = status == want && body.contains(text);
            ensure!(is_right, "{what}: {status}: {body}; want {want} and {text}");
        }
        Ok(())
    }

    async fn request(
        &self,
        method: Method,
        path: &str,
        operation: Option<&str>,
    ) -> anyhow::Result<(StatusCode, String)> {
        let mut request = Request::builder().method(method).uri(path);
        let authority = self.url.authority().map_or("", |authority| authority.as_str());
        request = request.header(header::HOST, authority);
        if let Some(operation) = operation {
            let json = "application/x-amz-json-1.1";
            request = request.header("x-amz-target", operation).header(header::CONTENT_TYPE, json);
        }
        let request = request.body(Empty::new())?;
        let socket = TcpStream::connect((self.host.as_str(), self.port)).await?;
        match &self.tls {
            None => send(socket, request).await,
            Some(tls) => {
                let name = ServerName::try_from(self.host.clone())?;
                send(tls.connect(name, socket).await?, request).await
            }
        }
    }
}

async fn send(
    socket: impl AsyncRead + AsyncWrite + Unpin,
    request: Request<Empty<Bytes>>,
) -> anyhow::Result<(StatusCode, String)> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(socket)).await?;
    let response = async {
        let response = sender.send_request(request).await?;
        let status = response.status();
        let body = Limited::new(response.into_body(), RESPONSE_BYTES_MAX).collect().await;
        let body = body.map_err(anyhow::Error::from_boxed)?.to_bytes();
        Ok((status, String::from_utf8_lossy(&body).into_owned()))
    };
    tokio::pin!(response);
    tokio::select! {
        response = &mut response => response,
        // The connection can end before the response is read completely.
        ended = connection => {
            ended?;
            response.await
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    /// Runs the check against an endpoint with these responses to successive requests. Returns the
    /// result and the output.
    async fn check_of(responses: &[(&str, &str)]) -> (Result<(), String>, String) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let serve = async {
            for (status, body) in responses {
                let (mut socket, _) = listener.accept().await.unwrap();
                let mut request = vec![0; 4096];
                assert!(0 < socket.read(&mut request).await.unwrap());
                let response = format!(
                    "HTTP/1.1 {status} x\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}",
                    body.len()
                );
                socket.write_all(response.as_bytes()).await.unwrap();
            }
        };
        let mut out = Vec::new();
        let args = CheckArgs { endpoint: endpoint.clone(), ca_file: None, timeout: 0 };
        let (checked, ()) = tokio::join!(check(args, &mut out), serve);
        let plain = |text: String| text.replace(&endpoint, "URL");
        let checked = checked.map_err(|error| plain(format!("{error:#}")));
        (checked, plain(String::from_utf8(out).unwrap()))
    }

    const MISSING: &str = r#"{"__type":"MissingAuthenticationTokenException"}"#;

    #[tokio::test]
    async fn an_endpoint_that_requires_an_access_key_passes() {
        let (checked, output) = check_of(&[("200", "ok\n"), ("400", MISSING)]).await;
        assert_eq!(checked, Ok(()));
        let wanted = format!(
            "GET URL/readyz : 200 OK: ok\n\
             POST URL/ Kinesis_20131202.ListStreams: 400 Bad Request: {MISSING}\n"
        );
        assert_eq!(output, wanted);
    }

    #[tokio::test]
    async fn an_endpoint_that_is_not_ready_or_requires_no_access_key_fails() {
        let (checked, _) = check_of(&[("503", "not ready\n")]).await;
        let why = "GET URL/readyz: 503 Service Unavailable: not ready; want 200 OK and ok";
        assert_eq!(checked, Err(why.to_owned()));
        let (checked, _) = check_of(&[("200", "ok\n"), ("200", "{}")]).await;
        let why =
            "POST URL/: 200 OK: {}; want 400 Bad Request and MissingAuthenticationTokenException";
        assert_eq!(checked, Err(why.to_owned()));
    }

    #[tokio::test]
    async fn an_invalid_endpoint_is_refused() {
        for (endpoint, why) in [
            ("ftp://leat", "want http://HOST:PORT or https://HOST:PORT"),
            ("https://leat:4567", "https needs --ca-file"),
        ] {
            let args = CheckArgs { endpoint: endpoint.into(), ca_file: None, timeout: 0 };
            let error = check(args, &mut Vec::new()).await.unwrap_err();
            assert_eq!(error.to_string(), format!("--endpoint {endpoint}: {why}"));
        }
    }
}
