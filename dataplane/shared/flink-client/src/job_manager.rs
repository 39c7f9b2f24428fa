//! Connections to the REST API of a JobManager.
//!
//! Flink has no login, so it listens only on the loopback address, and a proxy in its pod serves the API with mutual TLS. Both
//! sides show the same certificate, which is in the application's Secret.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use http::{Request, Response, header};
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use node_config::{FLINK_API_PORT, FLINK_CERTIFICATE_FILE, FLINK_KEY_FILE};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};

/// The certificates of all applications have this name. Each side trusts only its own certificate.
const NAME: &str = "flink.leat.internal";
const CONNECT_MAX: Duration = Duration::from_secs(5);

/// The certificate of an application and its key, in PEM. It has signed itself, and does not expire.
#[derive(Clone)]
pub struct AppCertificate {
    pub certificate: String,
    pub key: String,
}

impl AppCertificate {
    /// # Panics
    /// The system has no random numbers.
    #[must_use]
    pub fn generate() -> AppCertificate {
        let made = rcgen::generate_simple_self_signed([NAME.to_owned()]);
        let made = made.expect("the system has random numbers");
        AppCertificate { certificate: made.cert.pem(), key: made.signing_key.serialize_pem() }
    }

    /// Reads it from the entries of the application's Secret.
    pub fn read(entry: impl Fn(&str) -> Option<Vec<u8>>) -> Option<AppCertificate> {
        let text = |name| String::from_utf8(entry(name)?).ok();
        Some(AppCertificate {
            certificate: text(FLINK_CERTIFICATE_FILE)?,
            key: text(FLINK_KEY_FILE)?,
        })
    }

    /// The settings of the proxy.
    ///
    /// # Errors
    /// The certificate or the key is invalid.
    pub fn server_config(&self) -> anyhow::Result<ServerConfig> {
        let (roots, chain, key) = self.parse()?;
        let clients = WebPkiClientVerifier::builder_with_provider(roots, tls_provider::get());
        Ok(ServerConfig::builder_with_provider(tls_provider::get())
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(clients.build()?)
            .with_single_cert(chain, key)?)
    }

    /// Sends a request to the JobManager at this host, on a connection of its own.
    ///
    /// # Errors
    /// The JobManager does not run, or has another certificate.
    pub async fn send(
        &self,
        host: &str,
        request: Request<Bytes>,
    ) -> anyhow::Result<Response<Incoming>> {
        self.send_to((host, FLINK_API_PORT), request).await
    }

    /// As [`send`](Self::send), to any port.
    ///
    /// # Errors
    /// As for `send`.
    pub async fn send_to(
        &self,
        (host, port): (&str, u16),
        mut request: Request<Bytes>,
    ) -> anyhow::Result<Response<Incoming>> {
        let (roots, chain, key) = self.parse()?;
        let config = ClientConfig::builder_with_provider(tls_provider::get())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, key)?;
        let connect = async {
            let socket = TcpStream::connect((host, port)).await?;
            socket.set_nodelay(true)?;
            anyhow::Ok(
                TlsConnector::from(Arc::new(config)).connect(NAME.try_into()?, socket).await?,
            )
        };
        let socket = tokio::time::timeout(CONNECT_MAX, connect).await;
        let socket = socket.context("no connection in time")?.context("connect")?;
        let (mut sender, connection) = http1::handshake(TokioIo::new(socket)).await?;
        // It ends when the body of the response is read or dropped.
        tokio::spawn(connection);
        request.headers_mut().insert(header::HOST, format!("{host}:{port}").try_into()?);
        Ok(sender.send_request(request.map(Full::new)).await?)
    }

    fn parse(
        &self,
    ) -> anyhow::Result<(Arc<RootCertStore>, Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)>
    {
        let certificate = CertificateDer::from_pem_slice(self.certificate.as_bytes())?;
        let mut roots = RootCertStore::empty();
        roots.add(certificate.clone())?;
        Ok((roots.into(), vec![certificate], PrivateKeyDer::from_pem_slice(self.key.as_bytes())?))
    }
}
