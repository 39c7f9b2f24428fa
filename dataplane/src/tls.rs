//! TLS for the AWS endpoint and for the protocol between pods. Changed certificate files are loaded while the process
//! runs.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use anyhow::Context;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// A value that is loaded from files, and loaded again when the watched file changes.
struct Reloaded<T> {
    watched: PathBuf,
    load: Box<dyn Fn() -> anyhow::Result<T> + Send + Sync>,
    loaded: Mutex<Loaded<T>>,
}

struct Loaded<T> {
    modified: SystemTime,
    value: T,
    /// The error of the last attempt to load, so that it is logged once and not for each connection.
    error: Option<String>,
}

impl<T: Clone> Reloaded<T> {
    fn new(
        watched: PathBuf,
        load: impl Fn() -> anyhow::Result<T> + Send + Sync + 'static,
    ) -> anyhow::Result<Reloaded<T>> {
        let loaded = Loaded { modified: modified(&watched)?, value: load()?, error: None };
        Ok(Reloaded { watched, load: Box::new(load), loaded: Mutex::new(loaded) })
    }

    /// Returns the value of the current files. While they cannot be loaded, it returns the previous value: the files
    /// may just be being replaced.
    fn current(&self) -> T {
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        let changed = modified(&self.watched).and_then(|modified| {
            let is_new = modified != loaded.modified;
            is_new.then(|| Ok((modified, (self.load)()?))).transpose()
        });
        match changed {
            Ok(None) => {}
            Ok(Some((modified, value))) => *loaded = Loaded { modified, value, error: None },
            Err(error) => {
                let error = Some(format!("{error:#}"));
                if loaded.error != error {
                    tracing::warn!(
                        error,
                        "loading a changed certificate failed, using the previous one"
                    );
                    loaded.error = error;
                }
            }
        }
        loaded.value.clone()
    }
}

fn modified(file: &Path) -> anyhow::Result<SystemTime> {
    let modified = std::fs::metadata(file).and_then(|metadata| metadata.modified());
    modified.with_context(|| format!("read the modification time of {}", file.display()))
}

/// The certificate and the key of the AWS endpoint.
pub(crate) struct EndpointTls(Reloaded<TlsAcceptor>);

impl EndpointTls {
    /// Loads the certificate and the key. Returns `None` without files, for plain HTTP.
    ///
    /// # Errors
    /// A file cannot be read, or the key does not match the certificate.
    pub(crate) fn open(
        cert: Option<PathBuf>,
        key: Option<PathBuf>,
    ) -> anyhow::Result<Option<EndpointTls>> {
        let (Some(cert), Some(key)) = (cert, key) else {
            return Ok(None);
        };
        let reloaded = Reloaded::new(cert.clone(), move || endpoint(&cert, &key))?;
        Ok(Some(EndpointTls(reloaded)))
    }

    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        self.0.current()
    }
}

/// True if the client begins with TLS. Its first byte stays unread.
pub(crate) async fn is_handshake(socket: &TcpStream) -> std::io::Result<bool> {
    let mut first = [0];
    socket.peek(&mut first).await?;
    Ok(first == [u8::from(rustls::ContentType::Handshake)])
}

fn endpoint(cert: &Path, key: &Path) -> anyhow::Result<TlsAcceptor> {
    let mut config = ServerConfig::builder_with_provider(tls_provider::get())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(read_chain(cert)?, read_key(key)?)
        .with_context(|| format!("use the certificate {}", cert.display()))?;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(TlsAcceptor::from(Arc::new(config)))
}

fn read_chain(file: &Path) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_file_iter(file)
        .and_then(Iterator::collect::<Result<Vec<_>, _>>)
        .with_context(|| format!("read the certificate {}", file.display()))
}

fn read_key(file: &Path) -> anyhow::Result<PrivateKeyDer<'static>> {
    PrivateKeyDer::from_pem_file(file)
        .with_context(|| format!("read the private key {}", file.display()))
}

/// True if a certificate is valid for this DNS name.
pub(crate) fn is_named(certificate: &CertificateDer<'_>, name: &str) -> bool {
    let name = ServerName::try_from(name);
    let parsed = ParsedCertificate::try_from(certificate);
    parsed.is_ok_and(|parsed| name.is_ok_and(|name| verify_server_name(&parsed, &name).is_ok()))
}

/// The files `tls.crt`, `tls.key` and `ca.crt` of a pod. The operator renews them, and the kubelet replaces all of them
/// at once.
pub(crate) struct NodeTls(Reloaded<(TlsAcceptor, TlsConnector)>);

impl NodeTls {
    /// Loads the files in this directory.
    ///
    /// # Errors
    /// A file cannot be read or is invalid.
    pub(crate) fn open(directory: &Path) -> anyhow::Result<NodeTls> {
        let directory = directory.to_owned();
        Ok(NodeTls(Reloaded::new(directory.join("tls.crt"), move || node(&directory))?))
    }

    /// Accepts connections from clients with a certificate of the same CA.
    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        self.0.current().0
    }

    /// Opens connections to other pods.
    pub(crate) fn connector(&self) -> TlsConnector {
        self.0.current().1
    }
}

fn node(directory: &Path) -> anyhow::Result<(TlsAcceptor, TlsConnector)> {
    let mut roots = RootCertStore::empty();
    for authority in read_chain(&directory.join("ca.crt"))? {
        roots.add(authority).context("use the authority in ca.crt")?;
    }
    let roots = Arc::new(roots);
    let chain = read_chain(&directory.join("tls.crt"))?;
    let key = read_key(&directory.join("tls.key"))?;
    let verifier =
        WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), tls_provider::get());
    let server = ServerConfig::builder_with_provider(tls_provider::get())
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(verifier.build()?)
        .with_single_cert(chain.clone(), key.clone_key())
        .context("use the certificate of this node")?;
    let client = ClientConfig::builder_with_provider(tls_provider::get())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, key)
        .context("use the certificate of this node")?;
    Ok((TlsAcceptor::from(Arc::new(server)), TlsConnector::from(Arc::new(client))))
}
