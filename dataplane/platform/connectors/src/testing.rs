//! Helpers for tests, also of other crates: records, clocks, Secrets, and an HTTP server whose responses are defined
//! by the test.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use model::{Clock, DeliveryRecord, Offset, Origin, SequenceNumber, ShardId, UnixMillis};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use resources::pods::SecretRef;
use rustls::ServerConfig;
use rustls::pki_types::PrivateKeyDer;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_rustls::TlsAcceptor;

use crate::secrets::{MissingSecret, Secrets};

/// 2026-01-01T00:00:00Z.
pub const NOW: UnixMillis = UnixMillis(1_767_225_600_000);

pub fn record(offset: u64, data: impl AsRef<[u8]>) -> DeliveryRecord {
    let (shard, offset) = (ShardId(0), Offset(offset));
    DeliveryRecord {
        data: data.as_ref().to_vec().into(),
        partition_key: "key".into(),
        origin: Origin {
            shard,
            offset,
            sub: 0,
            sequence_number: SequenceNumber::of_record(shard, NOW, offset, NOW),
            arrival: NOW,
        },
    }
}

pub struct StoppedClock;

impl Clock for StoppedClock {
    fn now(&self) -> UnixMillis {
        NOW
    }
}

#[derive(Default)]
pub struct TestSecrets(Mutex<BTreeMap<(String, String), Vec<u8>>>);

impl TestSecrets {
    /// Sets the entry `name` of the Secret `s`.
    pub fn set(&self, name: &str, value: impl AsRef<[u8]>) -> SecretRef {
        let of = SecretRef::new("s", name);
        let entry = (of.name.clone(), of.key.clone());
        self.0.lock().unwrap().insert(entry, value.as_ref().to_vec());
        of
    }
}

impl Secrets for TestSecrets {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        let entry = (of.name.clone(), of.key.clone());
        let found = self.0.lock().unwrap().get(&entry).cloned();
        found.ok_or(MissingSecret::Entry(of.clone()))
    }
}

/// A request that the server received.
#[derive(Clone, Debug)]
pub struct Received {
    pub target: String,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

impl Received {
    pub fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(header, _)| header == name);
        found.map(|(_, value)| value.as_str())
    }

    pub fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap()
    }

    pub fn text(&self) -> &str {
        str::from_utf8(&self.body).unwrap()
    }
}

/// The server's reaction to a request.
pub enum Act {
    /// Sends these bytes, and closes the connection.
    Send(Vec<u8>),
    /// Keeps the connection open, and sends nothing.
    Silence,
}

/// A complete reply; `headers` are lines.
pub fn reply(status: u16, headers: &[&str], body: impl AsRef<[u8]>) -> Act {
    let length = format!("Content-Length: {}", body.as_ref().len());
    let lines = [headers, &[&length]].concat();
    raw_reply(status, &lines, body)
}

/// A reply with exactly these headers and this body, even if the length is missing or wrong.
pub fn raw_reply(status: u16, headers: &[&str], body: impl AsRef<[u8]>) -> Act {
    let headers: String = headers.iter().map(|line| format!("{line}\r\n")).collect();
    let mut bytes =
        format!("HTTP/1.1 {status} X\r\nConnection: close\r\n{headers}\r\n").into_bytes();
    bytes.extend_from_slice(body.as_ref());
    Act::Send(bytes)
}

pub fn json_reply(status: u16, body: &serde_json::Value) -> Act {
    reply(status, &["Content-Type: application/json"], body.to_string())
}

/// Creates a CA and a server certificate for `name`. Returns the CA as PEM, and an acceptor with the
/// certificate.
pub fn tls_acceptor(name: &str) -> (String, TlsAcceptor) {
    let ca_key = KeyPair::generate().unwrap();
    let mut ca_params = CertificateParams::new(Vec::new()).unwrap();
    ca_params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let ca = ca_params.self_signed(&ca_key).unwrap();
    let key = KeyPair::generate().unwrap();
    let params = CertificateParams::new(vec![name.to_owned()]).unwrap();
    let certificate = params.signed_by(&key, &Issuer::from_params(&ca_params, &ca_key)).unwrap();
    let provider = tls_provider::get();
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(
            vec![certificate.der().clone()],
            PrivateKeyDer::try_from(key.serialize_der()).unwrap(),
        )
        .unwrap();
    (ca.pem(), TlsAcceptor::from(Arc::new(config)))
}

/// An HTTP server on the loopback interface, until it is dropped.
pub struct Server {
    pub url: String,
    received: Arc<Mutex<Vec<Received>>>,
    task: JoinHandle<()>,
}

impl Server {
    /// Responds to each request with the result of `act`.
    pub async fn start(act: impl FnMut(&Received) -> Act + Send + 'static) -> Server {
        Server::start_with(None, act).await
    }

    /// Responds to requests as listed, and to all later ones with status 599.
    pub async fn scripted(acts: Vec<Act>) -> Server {
        let mut acts = acts.into_iter();
        Server::start(move |_| acts.next().unwrap_or_else(|| reply(599, &[], ""))).await
    }

    pub async fn start_with(
        tls: Option<TlsAcceptor>,
        mut act: impl FnMut(&Received) -> Act + Send + 'static,
    ) -> Server {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let scheme = if tls.is_some() { "https" } else { "http" };
        let received = Arc::<Mutex<Vec<Received>>>::default();
        let seen = Arc::clone(&received);
        let task = tokio::spawn(async move {
            let mut silent = Vec::new();
            loop {
                let (socket, _) = listener.accept().await.unwrap();
                let mut socket: Box<dyn Socket> = match &tls {
                    None => Box::new(socket),
                    Some(tls) => match tls.accept(socket).await {
                        Ok(socket) => Box::new(socket),
                        Err(_) => continue,
                    },
                };
                let Some(request) = read(&mut socket).await else { continue };
                seen.lock().unwrap().push(request.clone());
                match act(&request) {
                    Act::Send(bytes) => {
                        // The client may have closed the connection.
                        let _ = socket.write_all(&bytes).await;
                        let _ = socket.shutdown().await;
                    }
                    Act::Silence => silent.push(socket),
                }
            }
        });
        Server { url: format!("{scheme}://127.0.0.1:{port}"), received, task }
    }

    pub fn received(&self) -> Vec<Received> {
        self.received.lock().unwrap().clone()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.task.abort();
    }
}

trait Socket: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Socket for S {}

/// Reads a request. Returns `None` when the client closes the connection before its end.
async fn read(socket: &mut Box<dyn Socket>) -> Option<Received> {
    let mut bytes = Vec::new();
    let head_end = loop {
        if let Some(at) = bytes.windows(4).position(|window| window == b"\r\n\r\n") {
            break at;
        }
        if socket.read_buf(&mut bytes).await.ok()? == 0 {
            return None;
        }
    };
    let head = String::from_utf8(bytes[..head_end].to_vec()).unwrap();
    let mut lines = head.split("\r\n");
    let target = lines.next()?.split(' ').nth(1)?.to_owned();
    let header = |line: &str| {
        let (name, value) = line.split_once(':').unwrap();
        (name.to_lowercase(), value.trim().to_owned())
    };
    let headers: Vec<(String, String)> = lines.map(header).collect();
    let mut body = bytes.split_off(head_end + 4);
    let length = headers.iter().find(|(name, _)| name == "content-length");
    let length: usize = length.map_or(0, |(_, value)| value.parse().unwrap());
    while body.len() < length {
        if socket.read_buf(&mut body).await.ok()? == 0 {
            return None;
        }
    }
    Some(Received { target, headers, body })
}

/// Returns a port that refuses connections for as long as the socket exists.
pub fn closed_port() -> (u16, tokio::net::TcpSocket) {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    (socket.local_addr().unwrap().port(), socket)
}

/// Slows down a paused clock for tests that use sockets, until it is dropped.
///
/// A paused tokio clock jumps to the next timer whenever no task can run, even if a response is still on its way
/// through a socket. With this guard the clock advances by at most half a second, and then waits until pending
/// responses have arrived.
pub struct SlowMotion(JoinHandle<()>);

impl SlowMotion {
    const STEP: Duration = Duration::from_millis(500);
    /// How often the task yields before each step. The runtime polls sockets at every 61st tick.
    const LOOKS: u32 = 16 * 61;

    /// Must be called in a runtime whose clock is paused.
    pub fn start() -> SlowMotion {
        SlowMotion(tokio::spawn(async {
            loop {
                for _ in 0..SlowMotion::LOOKS {
                    tokio::task::yield_now().await;
                }
                tokio::time::sleep(SlowMotion::STEP).await;
            }
        }))
    }
}

impl Drop for SlowMotion {
    fn drop(&mut self) {
        self.0.abort();
    }
}
