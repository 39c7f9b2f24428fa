//! Accepts connections with TLS in a pod of Flink, and forwards their bytes.
//!
//! Many programs tell the Kinesis connector only a region, so it connects to AWS's hosts. In the pod, these names lead to a
//! proxy. Its certificate is made in the pod, and nothing outside the pod trusts it.
//!
//! Another proxy guards the REST API of the JobManager. Flink could demand a certificate itself, but a forwarded port would then
//! not show its dashboard.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use flink_client::AppCertificate;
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

/// A proxy to one server.
pub struct Proxy {
    acceptor: TlsAcceptor,
    endpoint: Endpoint,
}

impl Proxy {
    /// Leads AWS's host names to Leat at `url`. `directory` is that of [`create_certificate`]. `ca_file` has the authority of
    /// Leat's certificate; the system's authorities count if it does not exist.
    ///
    /// # Errors
    /// The URL or a file is invalid.
    pub fn to_leat(directory: &Path, url: &str, ca_file: &Path) -> anyhow::Result<Proxy> {
        let acceptor = Arc::new(server_config(directory)?).into();
        Ok(Proxy { acceptor, endpoint: Endpoint::new(url, ca_file)? })
    }

    /// Leads those who have the certificate to a port of the loopback address.
    ///
    /// # Errors
    /// The certificate is invalid.
    pub fn to_job_manager(certificate: &AppCertificate, port: u16) -> anyhow::Result<Proxy> {
        let acceptor = Arc::new(certificate.server_config()?).into();
        Ok(Proxy { acceptor, endpoint: Endpoint { host: "127.0.0.1".to_owned(), port, tls: None } })
    }

    /// Forwards connections until the process ends.
    pub async fn run(self, listener: TcpListener) {
        let proxy = Arc::new(self);
        loop {
            let Ok((socket, _)) = listener.accept().await else {
                tokio::time::sleep(RETRY_PAUSE).await;
                continue;
            };
            let proxy = Arc::clone(&proxy);
            tokio::spawn(async move {
                if let Err(error) = proxy.serve(socket).await {
                    tracing::debug!("a connection ended: {error:#}");
                }
            });
        }
    }

    async fn serve(&self, socket: TcpStream) -> anyhow::Result<()> {
        socket.set_nodelay(true)?;
        let mut client = tokio::time::timeout(CONNECT_MAX, self.acceptor.accept(socket)).await??;
        // Both connections have the same protocol, HTTP/1.1 or HTTP/2, because only bytes are copied.
        let protocol = client.get_ref().1.alpn_protocol().map(<[u8]>::to_vec);
        let server = tokio::time::timeout(CONNECT_MAX, self.endpoint.connect(protocol)).await?;
        let mut server = server.inspect_err(|error| {
            if self.endpoint.tls.is_some() {
                tracing::warn!(self.endpoint.host, "the connection to Leat failed: {error:#}");
            }
        })?;
        copy_bidirectional(&mut client, &mut server).await?;
        Ok(())
    }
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
    fn new(url: &str, ca_file: &Path) -> anyhow::Result<Endpoint> {
        let parsed: Uri = url.parse().with_context(|| format!("the endpoint {url}"))?;
        let is_tls = parsed.scheme_str() == Some("https");
        ensure!(is_tls || parsed.scheme_str() == Some("http"), "{url}: want http:// or https://");
        let host = parsed.host().with_context(|| format!("the endpoint {url} has no host"))?;
        let port = parsed.port_u16().unwrap_or(if is_tls { 443 } else { 80 });
        let tls = is_tls.then(|| client_config(ca_file)).transpose()?;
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
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let url = format!("http://{}", leat.local_addr().unwrap());
        let proxy = Proxy::to_leat(directory.path(), &url, Path::new("")).unwrap();
        let proxy = tokio::spawn(proxy.run(listener));
        let answering = tokio::spawn(async move {
            let (mut socket, _) = leat.accept().await.unwrap();
            let mut asked = [0; 4];
            socket.read_exact(&mut asked).await.unwrap();
            socket.write_all(b"pong").await.unwrap();
            asked
        });

        let socket = TcpStream::connect(address).await.unwrap();
        let trusting = client_config(&directory.path().join(CERTIFICATE)).unwrap();
        let connector = TlsConnector::from(Arc::new(trusting));
        let mut tls = connector.connect(name.try_into().unwrap(), socket).await.unwrap();
        tls.write_all(b"ping").await.unwrap();
        let mut answer = [0; 4];
        tls.read_exact(&mut answer).await.unwrap();
        assert_eq!((&answer, &answering.await.unwrap()), (b"pong", b"ping"));
        proxy.abort();
    }

    #[tokio::test]
    async fn only_the_certificate_of_the_application_reaches_its_job_manager() {
        let (own, other) = (AppCertificate::generate(), AppCertificate::generate());
        let flink = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = ("127.0.0.1", listener.local_addr().unwrap().port());
        let proxy = Proxy::to_job_manager(&own, flink.local_addr().unwrap().port()).unwrap();
        let proxy = tokio::spawn(proxy.run(listener));
        let get = |path| http::Request::get(path).body(bytes::Bytes::new()).unwrap();

        other.send_to(address, get("/other")).await.unwrap_err();
        // These clients trust the proxy, so only the proxy can refuse them.
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(own.certificate.as_bytes()).unwrap()).unwrap();
        let builder = ClientConfig::builder_with_provider(tls_provider::get());
        let builder =
            builder.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
        let chain = vec![CertificateDer::from_pem_slice(other.certificate.as_bytes()).unwrap()];
        let key = PrivateKeyDer::from_pem_slice(other.key.as_bytes()).unwrap();
        let with_other = builder.clone().with_client_auth_cert(chain, key).unwrap();
        for config in [builder.with_no_client_auth(), with_other] {
            let socket = TcpStream::connect(address).await.unwrap();
            let name = "flink.leat.internal".try_into().unwrap();
            let mut tls = TlsConnector::from(Arc::new(config)).connect(name, socket).await.unwrap();
            let refusal = tls.read_u8().await.unwrap_err().to_string();
            assert!(refusal.contains("fatal alert"), "{refusal}");
        }

        let answering = async {
            let (mut socket, _) = flink.accept().await.unwrap();
            let mut asked = [0; 4096];
            let length = socket.read(&mut asked).await.unwrap();
            socket.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\n").await.unwrap();
            (socket, asked[..length].to_vec())
        };
        let (response, (mut socket, asked)) =
            tokio::join!(own.send_to(address, get("/own")), answering);
        assert!(asked.starts_with(b"GET /own "));
        socket.write_all(b"late").await.unwrap();
        let body = http_body_util::BodyExt::collect(response.unwrap().into_body()).await;
        assert_eq!(body.unwrap().to_bytes(), "late");
        // The client has closed the connection.
        assert_eq!(socket.read(&mut [0]).await.unwrap(), 0);
        proxy.abort();
    }
}
