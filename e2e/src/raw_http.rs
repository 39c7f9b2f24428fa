//! Requests to Kinesis without an SDK, for bytes that no SDK sends, and for clients that must cost nearly nothing.

use std::io::{self, Read, Write};
use std::net::TcpStream;

use auth::{RequestParts, SignedRequest, Signer, body_sha256, timestamp};
use model::{Clock, SystemClock};

use crate::cluster::leat::AccessKey;

/// The request line and the headers of a signed request with this body. They can be sent several times.
#[must_use]
pub fn signed_head(address: &str, key: &AccessKey, operation: &str, body: &[u8]) -> String {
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
    format!(
        "POST / HTTP/1.1\r\nconnection: close\r\n{headers}authorization: {authorization}\r\n\
         content-length: {}\r\n\r\n",
        body.len()
    )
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
    let status = response.split(' ').nth(1).and_then(|code| code.parse().ok()).unwrap_or(0);
    let body = response.split_once("\r\n\r\n").map(|(_, body)| body.to_owned());
    Ok((status, body.unwrap_or_default()))
}
