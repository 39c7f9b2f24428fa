//! The socket of a client, which tells when it is in use, and keeps its read buffer small.
//!
//! hyper enlarges the buffer of a connection whenever a read fills it, and never shrinks it. Large buffers save copies and
//! system calls, so a limited number of connections get one. The reads of all others are cut short.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use admission::OpenConnection;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf, Take};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Such reads never fill a buffer of 32 KiB.
pub(super) const SMALL_READ_BYTES: usize = (32 << 10) - 1;

pub(super) struct ClientSocket<S> {
    socket: Take<S>,
    /// A WebSocket goes on counting after the HTTP server has handed it over.
    open: OpenConnection,
    large_buffers: Arc<Semaphore>,
    large_buffer: Option<OwnedSemaphorePermit>,
}

impl<S: AsyncRead + Unpin> ClientSocket<S> {
    pub(super) fn new(
        socket: S,
        open: OpenConnection,
        large_buffers: Arc<Semaphore>,
    ) -> ClientSocket<S> {
        ClientSocket { socket: socket.take(0), open, large_buffers, large_buffer: None }
    }

    fn write(
        &mut self,
        write: impl FnOnce(Pin<&mut S>) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        let written = ready!(write(Pin::new(self.socket.get_mut())));
        self.open.connection.mark_active();
        Poll::Ready(written)
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ClientSocket<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let is_small = self.large_buffer.is_none();
        self.socket.set_limit(if is_small { SMALL_READ_BYTES as u64 } else { u64::MAX });
        let read = ready!(Pin::new(&mut self.socket).poll_read(context, buffer));
        self.open.connection.mark_active();
        if self.socket.limit() == 0 {
            self.large_buffer = Arc::clone(&self.large_buffers).try_acquire_owned().ok();
        }
        Poll::Ready(read)
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for ClientSocket<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.write(|socket| socket.poll_write(context, bytes))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.write(|socket| socket.poll_write_vectored(context, slices))
    }

    fn is_write_vectored(&self) -> bool {
        self.socket.get_ref().is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(self.socket.get_mut()).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(self.socket.get_mut()).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use admission::{ConnectionLimit, Metrics};

    use super::*;

    #[tokio::test]
    async fn only_a_limited_number_of_connections_fill_large_buffers() {
        let (large_buffers, mut buffer) = (Arc::new(Semaphore::new(1)), vec![0; 400 << 10]);
        let limit = ConnectionLimit::new(9, &Metrics::default());
        let mut connect = async || {
            let open = limit.admit(Ipv4Addr::LOCALHOST.into()).await.unwrap();
            let mut socket =
                ClientSocket::new(tokio::io::repeat(7), open, Arc::clone(&large_buffers));
            assert_eq!(socket.read(&mut buffer).await.unwrap(), SMALL_READ_BYTES);
            (socket.read(&mut buffer).await.unwrap(), socket)
        };
        let first = connect().await;
        assert_eq!((first.0, connect().await.0), (400 << 10, SMALL_READ_BYTES));
        drop(first);
        assert_eq!(connect().await.0, 400 << 10);
    }
}
