//! Requests to Kinesis without an SDK, for bytes that no SDK sends, and for clients that must cost nearly nothing.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use auth::{RequestParts, SignedRequest, Signer, body_sha256, timestamp};
use model::{Clock, SystemClock};

use crate::cluster::leat::AccessKey;

/// The request line and the headers of a signed request with this body, for [`exchange`]. They can be sent several times.
#[must_use]
pub fn signed_head(address: &str, key: &AccessKey, operation: &str, body: &[u8]) -> String {
    format!(
        "POST / HTTP/1.1\r\nconnection: close\r\n{}",
        signed_headers(address, key, operation, body)
    )
}

fn signed_headers(address: &str, key: &AccessKey, operation: &str, body: &[u8]) -> String {
    let time = SystemClock.now();
    let (date, target) = (timestamp(time), format!("Kinesis_20131202.{operation}"));
    let headers = [
        ("content-type", "application/x-amz-json-1.1"),
        ("host", address),
        ("x-amz-date", &date),
        ("x-amz-target", &target),
    ];
    let parts = RequestParts { method: "POST", path: "/", query: "", headers: &headers };
    let signer = Signer {
        access_key: &key.id,
        secret_key: &key.secret,
        region: "us-east-1",
        service: "kinesis",
    };
    let authorization = SignedRequest::sign(parts, &signer, body_sha256(body), time);
    let headers = headers.map(|(name, value)| format!("{name}: {value}\r\n")).concat();
    format!("{headers}authorization: {authorization}\r\ncontent-length: {}\r\n\r\n", body.len())
}

/// Returns the status and the body of the response. The status is 0 if there is none.
///
/// # Errors
/// The server does not accept the connection or the head.
pub fn exchange(address: &str, head: &[u8], body: &[u8]) -> io::Result<(u16, String)> {
    let mut socket = TcpStream::connect(address)?;
    socket.set_nodelay(true)?;
    socket.write_all(head)?;
    // The server may refuse a request before it has read the body.
    let _ = socket.write_all(body);
    let mut response = Vec::new();
    let _ = socket.read_to_end(&mut response);
    let response = String::from_utf8_lossy(&response);
    let body = response.split_once("\r\n\r\n").map(|(_, body)| body.to_owned());
    Ok((status(&response), body.unwrap_or_default()))
}

/// A signed request with a connection that stays open, as those of the SDKs do.
pub struct RepeatedRequest<'a> {
    address: &'a str,
    request: String,
    socket: Option<BufReader<TcpStream>>,
}

impl<'a> RepeatedRequest<'a> {
    #[must_use]
    pub fn new(address: &'a str, key: &AccessKey, operation: &str, body: &str) -> Self {
        let headers = signed_headers(address, key, operation, body.as_bytes());
        let request = format!("POST / HTTP/1.1\r\n{headers}{body}");
        RepeatedRequest { address, request, socket: None }
    }

    /// Returns the status and the body of the response.
    ///
    /// # Errors
    /// The connection failed. The next call opens another one.
    pub fn send(&mut self) -> io::Result<(u16, String)> {
        let mut socket = match self.socket.take() {
            Some(socket) => socket,
            None => BufReader::new(TcpStream::connect(self.address)?),
        };
        socket.get_mut().write_all(self.request.as_bytes())?;
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if socket.read_line(&mut head)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        let length =
            head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        let mut body = String::new();
        socket.by_ref().take(length.unwrap_or(0)).read_to_string(&mut body)?;
        self.socket = Some(socket);
        Ok((status(&head), body))
    }
}

fn status(response: &str) -> u16 {
    response.split(' ').nth(1).and_then(|code| code.parse().ok()).unwrap_or(0)
}
