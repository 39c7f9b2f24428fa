//! The TCP connection to a camera: requests with authentication, and what the camera sends.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, ToSocketAddrs};
use tokio::time::timeout;
use url::{Host, Url};

use super::authentication::Authenticator;
use super::message::{self, Message, Response};
use crate::error::CameraError;
use crate::limits::CONNECT_MAX;
use crate::settings::Credentials;

const PORT: u16 = 554;
const READ_BYTES: usize = 64 << 10;
/// A request is sent without credentials, with two algorithms, and once more if the nonce has expired meanwhile.
const ATTEMPTS_MAX: usize = 4;
/// With this many packets before the response to PLAY, the camera evidently plays.
const EARLY_PACKETS_MAX: usize = 256;

pub(super) struct Client {
    socket: TcpStream,
    pub(super) camera: SocketAddr,
    received: Vec<u8>,
    /// How much of `received` is read.
    taken: usize,
    unsent: Vec<u8>,
    /// True once this connection has brought a response.
    has_responded: bool,
    /// The packets that came before the response to PLAY.
    early: VecDeque<Message>,
    /// The `CSeq` of the last request.
    sequence: u32,
    pub(super) authenticator: Option<Authenticator>,
    /// The id of the session, and its URL.
    pub(super) session: Option<(String, String)>,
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
        let socket = open_socket((host, url.port().unwrap_or(PORT))).await?;
        Ok(Client {
            camera: socket.peer_addr()?,
            socket,
            received: Vec::new(),
            taken: 0,
            unsent: Vec::new(),
            has_responded: false,
            early: VecDeque::new(),
            sequence: 0,
            authenticator: credentials.map(Authenticator::new),
            session: None,
        })
    }

    pub(super) fn own_address(&self) -> Result<IpAddr, CameraError> {
        Ok(self.socket.local_addr()?.ip())
    }

    /// Sends a request, and waits for its response.
    pub(super) async fn call(
        &mut self,
        method: &str,
        url: &str,
        header: &str,
    ) -> Result<Response, CameraError> {
        let mut attempts = 0;
        loop {
            self.send(method, url, header);
            let response = match self.next_response(method == "PLAY").await {
                // A camera may close the connection after each response (RFC 2326, 9).
                Err(CameraError::Ended | CameraError::Network(_)) if self.has_responded => {
                    self.reconnect().await?;
                    continue;
                }
                response => response?,
            };
            self.has_responded = true;
            attempts += 1;
            if !self.needs_new_answer(&response, 1 < attempts) || ATTEMPTS_MAX <= attempts {
                return Ok(response);
            }
        }
    }

    async fn reconnect(&mut self) -> Result<(), CameraError> {
        self.socket = open_socket(self.camera).await?;
        (self.received, self.taken, self.unsent) = (Vec::new(), 0, Vec::new());
        self.has_responded = false;
        Ok(())
    }

    async fn next_response(&mut self, keeps_packets: bool) -> Result<Response, CameraError> {
        while self.early.len() < EARLY_PACKETS_MAX {
            match self.receive().await? {
                // The statuses below 200 announce a later response.
                Message::Response(response) if 200 <= response.status => return Ok(response),
                packet @ Message::Packet { .. } if keeps_packets => self.early.push_back(packet),
                _ => {}
            }
        }
        Ok(Response { status: 200, ..Response::default() })
    }

    /// Reads the challenge in a response. Returns true if the request should be sent again.
    pub(super) fn needs_new_answer(&mut self, response: &Response, is_repeated: bool) -> bool {
        self.authenticator.as_mut().is_some_and(|it| it.read_response(response, is_repeated))
    }

    /// Queues a request, which [`next`](Client::next) sends. `header` is empty, or one line without its end.
    pub(super) fn send(&mut self, method: &str, url: &str, header: &str) {
        self.sequence += 1;
        let start = format!("{method} {url} RTSP/1.0\r\nCSeq: {}", self.sequence);
        let client_nonce = format!("{:016x}", rand::random::<u64>());
        let answer = self.authenticator.as_mut();
        let answer = answer.and_then(|it| it.answer(method, url, &client_nonce));
        let lines = [
            Some(start.into_bytes()),
            Some(b"User-Agent: Leat".to_vec()),
            answer.map(|answer| [b"Authorization: ", &answer[..]].concat()),
            self.session.as_ref().map(|(id, _)| format!("Session: {id}").into_bytes()),
            (!header.is_empty()).then(|| header.into()),
            Some(Vec::new()),
        ];
        for line in lines.into_iter().flatten() {
            self.unsent.extend(line.iter().chain(b"\r\n"));
        }
    }

    /// Waits for the next message. Requests of the camera are answered.
    ///
    /// # Cancel safety
    /// Dropping the future loses no message.
    pub(super) async fn next(&mut self) -> Result<Message, CameraError> {
        match self.early.pop_front() {
            Some(packet) => Ok(packet),
            None => self.receive().await,
        }
    }

    async fn receive(&mut self) -> Result<Message, CameraError> {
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
                let is_ping = matches!(&**method, "OPTIONS" | "GET_PARAMETER" | "SET_PARAMETER");
                let status = if is_ping { "200 OK" } else { "501 Not Implemented" };
                let sequence = headers.get("CSeq").unwrap_or("0");
                let session = self.session.as_ref().map(|(id, _)| format!("Session: {id}\r\n"));
                let session = session.unwrap_or_default();
                let response = format!("RTSP/1.0 {status}\r\nCSeq: {sequence}\r\n{session}\r\n");
                self.unsent.extend(response.bytes());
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

async fn open_socket(address: impl ToSocketAddrs) -> Result<TcpStream, CameraError> {
    let socket = timeout(CONNECT_MAX, TcpStream::connect(address)).await;
    Ok(socket.map_err(|_| CameraError::Unreachable)??)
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
