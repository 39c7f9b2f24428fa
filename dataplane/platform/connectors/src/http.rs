//! The HTTP client for destinations, functions and catalogs. It takes its TLS settings from the resource,
//! follows no redirects and limits the size of replies.

mod reply;
#[cfg(test)]
mod tests;
pub mod tls;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use reqwest::header::HeaderValue;
use reqwest::{Certificate, Client, ClientBuilder, RequestBuilder, Url, redirect};
use resource_rules::delivery::TlsSettings;
use resources::pods::SecretRef;
use tower::BoxError;
use tower::util::MapResultLayer;

pub use reply::Reply;

use crate::egress;
use crate::secrets::{MissingSecret, Secrets};
use crate::text::{causes, shorten};

const USER_AGENT: &str = concat!("leat/", env!("CARGO_PKG_VERSION"));
/// Long enough for a handshake with a distant, busy server.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// Shorter than the usual limits of servers and load balancers, so that they rarely close a connection first.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// Why a request has no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// The request was not sent.
    #[error(transparent)]
    Secret(#[from] MissingSecret),
    /// The request was not sent.
    #[error("invalid CA certificates: {0}")]
    Authorities(String),
    /// The request was not sent.
    #[error("credentials unavailable: {0}")]
    Credentials(String),
    /// The request was not sent: the address is invalid, or a secret contains characters that headers cannot
    /// contain.
    #[error("invalid request: {0}")]
    Request(String),
    /// The request was not sent.
    #[error("connection failed: {0}")]
    Connect(String),
    /// The request was not sent.
    #[error("connection timed out after {} seconds", CONNECT_TIMEOUT.as_secs())]
    ConnectTimeout,
    /// The request was not sent.
    #[error("TLS handshake failed: {reason}")]
    Tls {
        reason: String,
        /// True when the certificate is valid, but for another name.
        is_wrong_name: bool,
    },
    /// The server may have processed the request.
    #[error("no response in time")]
    Timeout,
    /// The server may have processed the request.
    #[error("connection lost: {0}")]
    Lost(String),
}

/// Creates the client of a destination, and replaces it when the trusted authorities change.
pub struct Connector {
    tls: TlsSettings,
    secrets: Arc<dyn Secrets>,
    timeout: Duration,
    built: Mutex<Option<Built>>,
}

struct Built {
    authorities: Option<Vec<u8>>,
    client: Client,
}

impl Connector {
    /// `timeout` covers the time from connecting to the end of the reply.
    pub fn new(tls: TlsSettings, secrets: Arc<dyn Secrets>, timeout: Duration) -> Connector {
        Connector { tls, secrets, timeout, built: Mutex::new(None) }
    }

    /// # Errors
    /// The Secret with the trusted authorities is missing or invalid.
    pub fn client(&self) -> Result<Client, TransferError> {
        let TlsSettings { authorities, insecure_skip_verify } = &self.tls;
        let authorities = authorities.as_ref().map(|of| self.secrets.get(of)).transpose()?;
        let mut built = self.built.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(built) = built.as_ref().filter(|built| built.authorities == authorities) {
            return Ok(built.client.clone());
        }
        let client = build(
            http_client::builder(),
            authorities.as_deref(),
            *insecure_skip_verify,
            self.timeout,
        )?;
        *built = Some(Built { authorities, client: client.clone() });
        Ok(client)
    }

    /// Connects to the server of a URL, with the proxy and with TLS. It sends no request, because simple servers crash on
    /// one that they do not expect.
    ///
    /// # Errors
    /// The connection failed.
    pub async fn check(&self, url: &str) -> Result<(), TransferError> {
        #[derive(Debug, thiserror::Error)]
        #[error("connected")]
        struct Connected;
        fn hang_up<T>(connection: Result<T, BoxError>) -> Result<T, BoxError> {
            connection.and(Err(Connected.into()))
        }

        let url = Url::parse(url).map_err(|error| TransferError::Request(error.to_string()))?;
        let authorities =
            self.tls.authorities.as_ref().map(|of| self.secrets.get(of)).transpose()?;
        let builder = http_client::builder().connector_layer(MapResultLayer::new(hang_up));
        let client =
            build(builder, authorities.as_deref(), self.tls.insecure_skip_verify, self.timeout)?;
        let origin = url.origin().ascii_serialization();
        let error = client.head(&origin).send().await.err();
        match error
            .filter(|it| !causes(it).any(|cause| cause.is::<Connected>()))
            .map(transfer_error)
        {
            None => Ok(()),
            Some(TransferError::Connect(why)) => {
                Err(TransferError::Connect(format!("{origin}: {why}")))
            }
            Some(error) => Err(error),
        }
    }

    /// Reads a secret for a header. Line ends are removed, because many Secrets have one by mistake.
    ///
    /// # Errors
    /// The Secret is missing.
    pub fn secret(&self, of: &SecretRef) -> Result<Vec<u8>, TransferError> {
        let mut secret = self.secrets.get(of)?;
        let end = secret.iter().rposition(|byte| !matches!(byte, b'\r' | b'\n'));
        secret.truncate(end.map_or(0, |end| end + 1));
        Ok(secret)
    }
}

fn build(
    builder: ClientBuilder,
    authorities: Option<&[u8]>,
    trusts_any: bool,
    timeout: Duration,
) -> Result<Client, TransferError> {
    let invalid = |error: reqwest::Error| TransferError::Authorities(innermost(&error));
    let mut builder = egress::with_proxy(builder)
        .user_agent(USER_AGENT)
        .redirect(redirect::Policy::none())
        // HTTP/1.1, as AWS uses: HTTP/2 replies need no Content-Length, which the protocol of HTTP endpoints
        // requires.
        .http1_only()
        .connect_timeout(CONNECT_TIMEOUT)
        .pool_idle_timeout(IDLE_TIMEOUT)
        .timeout(timeout)
        .danger_accept_invalid_certs(trusts_any);
    if let Some(authorities) = authorities {
        let certificates = Certificate::from_pem_bundle(authorities).map_err(invalid)?;
        if certificates.is_empty() {
            return Err(TransferError::Authorities(
                "the Secret contains no PEM certificate".into(),
            ));
        }
        builder = builder.tls_certs_only(certificates);
    } else {
        for authority in egress::authorities() {
            builder =
                builder.add_root_certificate(Certificate::from_der(authority).map_err(invalid)?);
        }
    }
    builder.build().map_err(invalid)
}

/// # Errors
/// The value has characters that a header cannot contain.
pub fn secret_header(value: &[u8]) -> Result<HeaderValue, TransferError> {
    let mut header = HeaderValue::from_bytes(value).map_err(|_| {
        TransferError::Request(
            "a secret contains characters that are not allowed in headers".into(),
        )
    })?;
    header.set_sensitive(true);
    Ok(header)
}

/// Sends a request and reads at most `body_bytes_max` of the reply's body.
///
/// # Errors
/// See [`TransferError`]. A reply with any status is no error.
///
/// # Cancel safety
/// After the future is dropped, the server may still process the request.
pub async fn send(request: RequestBuilder, body_bytes_max: usize) -> Result<Reply, TransferError> {
    let mut response = request.send().await.map_err(transfer_error)?;
    let mut reply = Reply {
        status: response.status().as_u16(),
        headers: std::mem::take(response.headers_mut()),
        body: Vec::new(),
        is_cut: false,
    };
    while let Some(chunk) = response.chunk().await.map_err(transfer_error)? {
        let room = body_bytes_max - reply.body.len();
        reply.body.extend_from_slice(&chunk[..chunk.len().min(room)]);
        if room < chunk.len() {
            reply.is_cut = true;
            break;
        }
    }
    Ok(reply)
}

fn transfer_error(error: reqwest::Error) -> TransferError {
    // Remove the address, because it may contain a password.
    let error = error.without_url();
    if error.is_builder() {
        return TransferError::Request(innermost(&error));
    }
    if !error.is_connect() {
        return match error.is_timeout() {
            true => TransferError::Timeout,
            false => TransferError::Lost(innermost(&error)),
        };
    }
    match causes(&error).find_map(|cause| cause.downcast_ref::<rustls::Error>()) {
        Some(tls) => {
            TransferError::Tls { reason: tls.to_string(), is_wrong_name: is_name_error(tls) }
        }
        None if error.is_timeout() => TransferError::ConnectTimeout,
        None => TransferError::Connect(innermost(&error)),
    }
}

fn is_name_error(error: &rustls::Error) -> bool {
    use rustls::CertificateError::{NotValidForName, NotValidForNameContext};
    use rustls::Error::InvalidCertificate;
    matches!(error, InvalidCertificate(NotValidForName | NotValidForNameContext { .. }))
}

fn innermost(error: &reqwest::Error) -> String {
    let innermost = causes(error).last().map(ToString::to_string);
    shorten(&innermost.unwrap_or_else(|| error.to_string()))
}
