//! Connections between nodes: socket options, and reading frames.

use std::fmt;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::time::Duration;

use bytes::BytesMut;
use rustix::net::sockopt;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, BufReader};
use tokio::net::TcpStream;
use wire::{Frame, Reply};

/// A connection fails when the other end acknowledges neither data nor probes for this long.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// The interval of TCP keepalive probes.
const PROBE_PAUSE: Duration = Duration::from_secs(3);

/// The size of socket reads. rustls by itself reads 4 KiB at a time.
pub const READ_BYTES: usize = 1 << 16;
/// Smaller frames that are ready at the same time share one write.
pub const WRITE_BYTES: usize = 1 << 16;

/// Sets the options of a socket between nodes: no delay of small writes, and a node that lost its power or
/// network is detected within seconds. By default TCP retries for a quarter of an hour.
///
/// # Errors
/// The kernel refuses.
pub fn set_up_socket(socket: TcpStream) -> io::Result<BufReader<TcpStream>> {
    socket.set_nodelay(true)?;
    let millis = u32::try_from(SILENCE_MAX.as_millis()).unwrap_or(u32::MAX);
    sockopt::set_tcp_user_timeout(&socket, millis)?;
    sockopt::set_tcp_keepidle(&socket, PROBE_PAUSE)?;
    sockopt::set_tcp_keepintvl(&socket, PROBE_PAUSE)?;
    sockopt::set_socket_keepalive(&socket, true)?;
    Ok(BufReader::with_capacity(READ_BYTES, socket))
}

pub trait Connection: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Connection for T {}

/// A boxed future.
pub type Pending<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Connects to one node. `Display` gives the name that errors show.
pub trait Connect: fmt::Display + Send + Sync + 'static {
    fn connect(&self) -> Pending<'_, io::Result<Box<dyn Connection>>>;
}

/// The next frame; `None` when the other end has closed the connection after a whole frame.
///
/// # Errors
/// The connection failed, ended inside a frame, or sent something else.
pub async fn next_frame(
    input: &mut (impl AsyncRead + Unpin),
    buffer: &mut BytesMut,
) -> io::Result<Option<Frame>> {
    loop {
        if let Some(frame) = Frame::take(buffer).map_err(invalid_data)? {
            return Ok(Some(frame));
        }
        // `Frame::take` has reserved the room for a frame that has begun.
        if buffer.len() == buffer.capacity() {
            buffer.reserve(READ_BYTES);
        }
        if input.read_buf(buffer).await? == 0 {
            return match buffer.is_empty() {
                true => Ok(None),
                false => Err(io::ErrorKind::UnexpectedEof.into()),
            };
        }
    }
}

pub(crate) async fn next_reply(
    input: &mut (impl AsyncRead + Unpin),
    buffer: &mut BytesMut,
) -> io::Result<(u64, Reply)> {
    let frame = next_frame(input, buffer).await?.ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok((frame.id, frame.reply().map_err(invalid_data)?))
}

/// The error for data that violates the protocol.
pub fn invalid_data(what: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}
