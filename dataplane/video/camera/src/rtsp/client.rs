//! The TCP connection to a camera: requests with authentication, and what the camera sends.

use std::fmt::Write;
use std::net::IpAddr;

use http_auth::{PasswordClient, PasswordParams};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use url::{Host, Url};

use super::message::{self, Message, Response};
use crate::error::CameraError;
use crate::settings::Credentials;

const PORT: u16 = 554;
const READ_BYTES: usize = 64 << 10;
/// A request is sent without credentials, with them, and once more if the nonce has expired meanwhile.
const ATTEMPTS_MAX: usize = 3;
pub(super) const UNAUTHORIZED: u16 = 401;

pub(super) struct Client {
    socket: TcpStream,
    received: Vec<u8>,
    /// How much of `received` is read.
    taken: usize,
    unsent: Vec<u8>,
    /// The `CSeq` of the last request.
    sequence: u32,
    credentials: Option<Credentials>,
    authenticator: Option<PasswordClient>,
    /// The id of the session, and its URL.
    pub(super) session: Option<(String, Url)>,
}

impl Client {
    pub(super) async fn connect(
        url: &Url,
        credentials: Option<Credentials>,
    ) -> Result<Client, CameraError> {
        let host = match url.host() {
            Some(Host::Ipv6(address)) => address.to_string(),
            Some(host) => host.to_string(),
            None => return Err(CameraError::InvalidUrl("it has no host".to_owned())),
        };
        Ok(Client {
            socket: TcpStream::connect((host, url.port().unwrap_or(PORT))).await?,
            received: Vec::new(),
            taken: 0,
            unsent: Vec::new(),
            sequence: 0,
            credentials,
            authenticator: None,
            session: None,
        })
    }

    /// The address of this machine, and that of the camera.
    pub(super) fn addresses(&self) -> Result<(IpAddr, IpAddr), CameraError> {
        Ok((self.socket.local_addr()?.ip(), self.socket.peer_addr()?.ip()))
    }

    /// Sends a request, and waits for its response. Packets that come before it are passed to `early`.
    pub(super) async fn call(
        &mut self,
        method: &str,
        url: &Url,
        header: &str,
        mut early: impl FnMut(u8, Vec<u8>),
    ) -> Result<Response, CameraError> {
        let mut attempts = 0;
        loop {
            self.send(method, url, header);
            attempts += 1;
            let response = loop {
                match self.next().await? {
                    Message::Response(response) => break response,
                    Message::Packet { channel, bytes } => early(channel, bytes),
                    Message::Request(..) => {}
                }
            };
            let was_new = attempts == 1;
            if ATTEMPTS_MAX <= attempts || !self.accept_challenge(&response, was_new) {
                return Ok(response);
            }
        }
    }

    /// Takes the challenge of a refusal. Returns true if the request should be sent again. A repeated request is only
    /// sent again for an expired nonce, because cameras lock an account after a few wrong passwords.
    pub(super) fn accept_challenge(&mut self, response: &Response, was_new: bool) -> bool {
        if response.status != UNAUTHORIZED || self.credentials.is_none() {
            return false;
        }
        let challenges = response.headers.all("WWW-Authenticate");
        let mut offers: Vec<_> = challenges.flat_map(PasswordClient::try_from).collect();
        // Digest does not reveal the password.
        offers.sort_by_key(|offer| !matches!(offer, PasswordClient::Digest(_)));
        let Some(best) = offers.into_iter().next() else { return false };
        let is_stale = matches!(&best, PasswordClient::Digest(digest) if digest.stale());
        self.authenticator = Some(best);
        was_new || is_stale
    }

    /// Queues a request, which [`next`](Client::next) sends. `header` is empty, or one line without its end.
    pub(super) fn send(&mut self, method: &str, url: &Url, header: &str) {
        self.sequence += 1;
        let mut request =
            format!("{method} {url} RTSP/1.0\r\nCSeq: {}\r\nUser-Agent: Leat\r\n", self.sequence);
        if let Some((authenticator, Credentials { username, password })) =
            self.authenticator.as_mut().zip(self.credentials.as_ref())
        {
            let uri = url.as_str();
            let parameters = PasswordParams { username, password, uri, method, body: Some(&[]) };
            if let Ok(answer) = authenticator.respond(&parameters) {
                let _ = write!(request, "Authorization: {answer}\r\n");
            }
        }
        if let Some((id, _)) = &self.session {
            let _ = write!(request, "Session: {id}\r\n");
        }
        let _ = write!(request, "{header}{}\r\n", if header.is_empty() { "" } else { "\r\n" });
        self.unsent.extend(request.bytes());
    }

    /// Waits for the next message. Requests of the camera are answered.
    ///
    /// # Cancel safety
    /// Dropping the future loses no message.
    pub(super) async fn next(&mut self) -> Result<Message, CameraError> {
        loop {
            while !self.unsent.is_empty() {
                let sent = self.socket.write_buf(&mut &self.unsent[..]).await?;
                self.unsent.drain(..sent);
            }
            let mut rest = &self.received[self.taken..];
            let message = loop {
                match message::take(&mut rest) {
                    // Cameras under load send packets that are cut short.
                    Err(_) if self.session.is_some() => message::skip_to_packet(&mut rest),
                    taken => break taken?,
                }
            };
            self.taken = self.received.len() - rest.len();
            if let Some(Message::Request(method, headers)) = &message {
                let is_ping = matches!(method.as_str(), "OPTIONS" | "GET_PARAMETER");
                let status = if is_ping { "200 OK" } else { "501 Not Implemented" };
                let sequence = headers.get("CSeq").unwrap_or("0");
                self.unsent
                    .extend(format!("RTSP/1.0 {status}\r\nCSeq: {sequence}\r\n\r\n").bytes());
            }
            if let Some(message) = message {
                return Ok(message);
            }
            self.received.drain(..std::mem::take(&mut self.taken));
            self.received.reserve(READ_BYTES);
            if self.socket.read_buf(&mut self.received).await? == 0 {
                return Err(CameraError::Ended);
            }
        }
    }
}

impl Drop for Client {
    /// Cameras have few sessions, and some keep one until its timeout if the connection only ends.
    fn drop(&mut self) {
        if let Some((_, url)) = self.session.clone() {
            self.send("TEARDOWN", &url, "");
            let _ = self.socket.try_write(&self.unsent);
        }
    }
}
