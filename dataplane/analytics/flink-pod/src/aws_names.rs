//! Answers for AWS's host names within a pod, and forwards to Leat.
//!
//! Many programs tell the Kinesis connector only a region, so it connects to AWS's hosts. In the pod, these names lead to this
//! proxy. Its certificate is made in the pod, and nothing outside the pod trusts it.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use http::Uri;
use rcgen::{CertificateParams, DnType, KeyPair};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio::io::{AsyncRead, AsyncWrite, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

const CERTIFICATE: &str = "ca.crt";
const KEY: &str = "tls.key";
/// The time limit for a connection and its TLS handshake.
const CONNECT_MAX: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Writes a certificate for these names into `directory`.
///
/// # Errors
/// The names are invalid, or the files cannot be written.
pub fn create_certificate(names: &[String], directory: &Path) -> anyhow::Result<()> {
    let key = KeyPair::generate()?;
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, "Leat, for this pod only");
    std::fs::create_dir_all(directory)?;
    std::fs::write(directory.join(KEY), key.serialize_pem())?;
    std::fs::write(directory.join(CERTIFICATE), params.self_signed(&key)?.pem())?;
    Ok(())
}

/// The settings of the proxy.
pub struct ProxyOptions {
    pub listen: SocketAddr,
    /// The directory of [`create_certificate`].
    pub directory: PathBuf,
    /// The URL of Leat.
    pub endpoint: String,
    /// The authority of the endpoint's certificate. The system's authorities count if the file does not exist.
    pub ca_file: PathBuf,
}

/// Forwards connections until the process ends.
///
/// # Errors
/// The settings are invalid, or the port is in use.
pub async fn forward(options: &ProxyOptions) -> anyhow::Result<()> {
    let endpoint = Arc::new(Endpoint::new(options)?);
    let acceptor = TlsAcceptor::from(Arc::new(server_config(&options.directory)?));
    let listener = TcpListener::bind(options.listen).await;
    let listener = listener.with_context(|| format!("listen on {}", options.listen))?;
    tracing::info!(endpoint = options.endpoint, "answering for AWS's host names");
    loop {
        let Ok((socket, _)) = listener.accept().await else {
            tokio::time::sleep(RETRY_PAUSE).await;
            continue;
        };
        let (endpoint, acceptor) = (Arc::clone(&endpoint), acceptor.clone());
        tokio::spawn(async move {
            if let Err(error) = serve(socket, &acceptor, &endpoint).await {
                tracing::debug!("a connection ended: {error:#}");
            }
        });
    }
}

async fn serve(
    socket: TcpStream,
    acceptor: &TlsAcceptor,
    endpoint: &Endpoint,
) -> anyhow::Result<()> {
    socket.set_nodelay(true)?;
    let mut client = tokio::time::timeout(CONNECT_MAX, acceptor.accept(socket)).await??;
    // Both connections have the same protocol, HTTP/1.1 or HTTP/2, because only bytes are copied.
    let protocol = client.get_ref().1.alpn_protocol().map(<[u8]>::to_vec);
    let mut server = tokio::time::timeout(CONNECT_MAX, endpoint.connect(protocol)).await??;
    copy_bidirectional(&mut client, &mut server).await?;
    Ok(())
}

fn server_config(directory: &Path) -> anyhow::Result<ServerConfig> {
    let certificate = CertificateDer::from_pem_file(directory.join(CERTIFICATE))?;
    let key = PrivateKeyDer::from_pem_file(directory.join(KEY))?;
    let mut config = ServerConfig::builder_with_provider(tls_provider::get())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key)?;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(config)
}

trait Connection: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Connection for T {}

struct Endpoint {
    host: String,
    port: u16,
    tls: Option<ClientConfig>,
}

impl Endpoint {
    fn new(options: &ProxyOptions) -> anyhow::Result<Endpoint> {
        let url = &options.endpoint;
        let parsed: Uri = url.parse().with_context(|| format!("the endpoint {url}"))?;
        let is_tls = parsed.scheme_str() == Some("https");
        ensure!(is_tls || parsed.scheme_str() == Some("http"), "{url}: want http:// or https://");
        let host = parsed.host().with_context(|| format!("the endpoint {url} has no host"))?;
        let port = parsed.port_u16().unwrap_or(if is_tls { 443 } else { 80 });
        let tls = is_tls.then(|| client_config(&options.ca_file)).transpose()?;
        Ok(Endpoint { host: host.to_owned(), port, tls })
    }

    async fn connect(&self, protocol: Option<Vec<u8>>) -> anyhow::Result<Box<dyn Connection>> {
        let socket = TcpStream::connect((self.host.as_str(), self.port)).await?;
        socket.set_nodelay(true)?;
        let Some(tls) = &self.tls else { return Ok(Box::new(socket)) };
        let mut tls = tls.clone();
        tls.alpn_protocols = protocol.into_iter().collect();
        let name = ServerName::try_from(self.host.clone())?;
        Ok(Box::new(TlsConnector::from(Arc::new(tls)).connect(name, socket).await?))
    }
}

fn client_config(ca_file: &Path) -> anyhow::Result<ClientConfig> {
    let mut roots = RootCertStore::empty();
    if ca_file.exists() {
        for certificate in CertificateDer::pem_file_iter(ca_file)? {
            roots.add(certificate?)?;
        }
    } else {
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    }
    let provider = tls_provider::get();
    let builder =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    Ok(builder.with_root_certificates(roots).with_no_client_auth())
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn a_program_reaches_leat_by_a_name_of_aws() {
        let directory = tempfile::tempdir().unwrap();
        let name = "kinesis.us-east-1.amazonaws.com";
        create_certificate(&[name.to_owned()], directory.path()).unwrap();
        let leat = TcpListener::bind("127.0.0.1:0").await.unwrap();
        // Keeps the port from other tests. It does not listen, so the proxy can bind the port too.
        let reserved = tokio::net::TcpSocket::new_v4().unwrap();
        reserved.set_reuseaddr(true).unwrap();
        reserved.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let free = reserved.local_addr().unwrap();
        let options = ProxyOptions {
            listen: free,
            directory: directory.path().to_owned(),
            endpoint: format!("http://{}", leat.local_addr().unwrap()),
            ca_file: PathBuf::new(),
        };
        let proxy = tokio::spawn(async move { forward(&options).await });
        let answering = tokio::spawn(async move {
            let (mut socket, _) = leat.accept().await.unwrap();
            let mut asked = [0; 4];
            socket.read_exact(&mut asked).await.unwrap();
            socket.write_all(b"pong").await.unwrap();
            asked
        });

        let socket = loop {
            match TcpStream::connect(free).await {
                Ok(socket) => break socket,
                Err(_) => tokio::time::sleep(Duration::from_millis(5)).await,
            }
        };
        let trusting = client_config(&directory.path().join(CERTIFICATE)).unwrap();
        let connector = TlsConnector::from(Arc::new(trusting));
        let mut tls = connector.connect(name.try_into().unwrap(), socket).await.unwrap();
        tls.write_all(b"ping").await.unwrap();
        let mut answer = [0; 4];
        tls.read_exact(&mut answer).await.unwrap();
        assert_eq!((&answer, &answering.await.unwrap()), (b"pong", b"ping"));
        proxy.abort();
    }
}
