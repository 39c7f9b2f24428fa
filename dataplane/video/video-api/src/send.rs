//! Sends a response in pieces, as fast as its client reads.
//!
//! Only a few pieces wait for a client, and they are in a budget. A client that reads nothing is disconnected when others need
//! that memory. It cannot keep a whole fragment in memory either: that is dropped, and made again when the client goes on.

use std::sync::Arc;
use std::time::Duration;

use aws_service::MediaReply;
use bytes::Bytes;
use futures_util::stream;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::sleep;
use video_store::{Reservation, Share, StreamMemory};

const PIECE_BYTES: usize = 64 << 10;
/// Small fragments make many small pieces.
const PIECES_MAX: usize = 16;
/// No further piece is made while this much waits for the client.
const UNSENT_BYTES_MAX: usize = 2 * PIECE_BYTES;
/// The time for which a response keeps its fragment although others wait for memory.
const KEEP_MIN: Duration = Duration::from_millis(250);
/// A client that has freed no memory for this time is disconnected if others wait for that memory.
const UNREAD_MIN: Duration = Duration::from_secs(2);
/// One that has read nothing for this time is disconnected anyway, unless its response has no length: a consumer can need
/// minutes for a fragment.
const UNREAD_MAX: Duration = Duration::from_secs(60);

/// What was made of a fragment.
pub(crate) struct Converted {
    pub(crate) bytes: Vec<u8>,
    pub(crate) memory: Reservation,
}

pub(crate) struct Sender {
    pieces: mpsc::Sender<Bytes>,
    progress: watch::Sender<Progress>,
    memory: Share,
}

#[derive(Clone, Copy, Default)]
struct Progress {
    /// The size of the pieces that the server has not written to the socket.
    unsent: usize,
    /// The number of those that it has written.
    written: u64,
    /// The number of reservations that have ended.
    freed: u64,
}

/// The server drops a piece when it is written.
struct Piece {
    bytes: Bytes,
    progress: watch::Sender<Progress>,
    /// The pieces of [`Sender::put_whole`] share it.
    memory: Option<Arc<Reservation>>,
}

impl AsRef<[u8]> for Piece {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Piece {
    fn drop(&mut self) {
        self.progress.send_modify(|progress| {
            progress.unsent -= self.bytes.len();
            progress.written += 1;
            progress.freed += u64::from(self.memory.take().and_then(Arc::into_inner).is_some());
        });
    }
}

/// A response whose pieces a task sends. The task is cancelled when the client has gone. If it sends less than `length`,
/// the client notices.
pub(crate) fn respond<F: Future<Output: Send> + Send + 'static>(
    memory: &StreamMemory,
    content_type: &'static str,
    length: Option<u64>,
    send: impl FnOnce(Sender) -> F,
) -> MediaReply {
    let (pieces, mut receiver) = mpsc::channel(PIECES_MAX);
    let (progress, mut flushed) = watch::channel(Progress::default());
    let (disconnect, disconnected) = oneshot::channel();
    let stalled = stalled(flushed.clone(), memory.pieces.clone(), length.is_some());
    let client = pieces.clone();
    let sending = send(Sender { pieces, progress, memory: memory.pieces.clone() });
    tokio::spawn(async move {
        let sent = async {
            tokio::select! {
                _ = sending => {}
                () = client.closed() => {}
            }
            drop(client);
            // It fails only if no piece is left.
            let _ = flushed.wait_for(|progress| progress.unsent == 0).await;
        };
        tokio::select! {
            biased;
            () = sent => {}
            () = stalled => {
                tracing::info!("a client is disconnected, because it does not read its video");
                let _ = disconnect.send(());
            }
        }
    });
    let pieces = Box::pin(stream::poll_fn(move |context| receiver.poll_recv(context)));
    MediaReply { content_type, length, pieces, disconnect: disconnected }
}

/// See [`Sender::put_whole`].
pub(crate) fn respond_with(
    memory: &StreamMemory,
    content_type: &'static str,
    body: Vec<u8>,
) -> MediaReply {
    let length = Some(body.len() as u64);
    respond(memory, content_type, length, |sender| async move { sender.put_whole(body).await })
}

/// Completes when the client must be disconnected.
async fn stalled(progress: watch::Receiver<Progress>, memory: Share, has_length: bool) {
    let needed = || async {
        sleep(UNREAD_MIN).await;
        memory.is_needed().await;
    };
    tokio::select! {
        () = without_progress(progress.clone(), |it| it.freed, needed) => {}
        () = without_progress(progress, |it| it.written, || sleep(UNREAD_MAX)), if has_length => {}
    }
}

/// Completes when pieces wait, and `limit` completes before the counter changes.
async fn without_progress<F: Future<Output = ()>>(
    mut progress: watch::Receiver<Progress>,
    counter: fn(&Progress) -> u64,
    limit: impl Fn() -> F,
) {
    while let Ok(count) = progress.wait_for(|it| 0 < it.unsent).await.map(|it| counter(&it)) {
        tokio::select! {
            _ = progress.wait_for(|it| count < counter(it)) => {}
            () = limit() => return,
        }
    }
    std::future::pending().await
}

impl Sender {
    /// Waits until the client has taken enough for another piece.
    pub(crate) async fn ready(&self) {
        // The sender is in `self`, so this cannot fail.
        let _ = self.progress.subscribe().wait_for(|it| it.unsent < UNSENT_BYTES_MAX).await;
    }

    /// Adds a piece. Wait until the client is [`ready`](Sender::ready) before reading a large one.
    pub(crate) async fn put(&self, bytes: Bytes) {
        let memory = self.memory.reserve(bytes.len() as u64).await;
        self.queue(bytes, Arc::new(memory)).await;
    }

    async fn queue(&self, bytes: Bytes, memory: Arc<Reservation>) {
        self.progress.send_modify(|progress| progress.unsent += bytes.len());
        let piece = Piece { bytes, progress: self.progress.clone(), memory: Some(memory) };
        // If the client has gone, the task is cancelled.
        let _ = self.pieces.send(Bytes::from_owner(piece)).await;
    }

    /// Sends bytes that cannot be made again. They are in the budget as a whole until the client has taken the last piece.
    pub(crate) async fn put_whole(&self, bytes: Vec<u8>) {
        let memory = Arc::new(self.memory.reserve(bytes.len() as u64).await);
        for piece in bytes.chunks(PIECE_BYTES) {
            self.ready().await;
            self.queue(Bytes::copy_from_slice(piece), Arc::clone(&memory)).await;
        }
    }

    /// Sends what was made of a fragment. `again` must make the same bytes.
    pub(crate) async fn send_converted<E, F: Future<Output = Result<Converted, E>>>(
        &self,
        mut converted: Converted,
        again: impl Fn() -> F,
    ) -> Result<(), E> {
        let mut sent = 0;
        while !self.send_until_needed(converted, &mut sent).await {
            self.ready().await;
            converted = again().await?;
        }
        Ok(())
    }

    /// Returns true if all is sent, and false if others need the memory.
    async fn send_until_needed(&self, converted: Converted, sent: &mut usize) -> bool {
        let mut needed = std::pin::pin!(async {
            sleep(KEEP_MIN).await;
            converted.memory.share.is_needed().await;
        });
        for piece in converted.bytes.get(*sent..).unwrap_or_default().chunks(PIECE_BYTES) {
            tokio::select! {
                biased;
                () = self.ready() => self.put(Bytes::copy_from_slice(piece)).await,
                () = &mut needed => return false,
            }
            *sent += piece.len();
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use futures_util::StreamExt;
    use tokio::time::Instant;
    use video_store::VideoMemory;

    use super::*;

    const FRAGMENT_BYTES: usize = 1 << 20;

    fn content() -> Vec<u8> {
        (0..FRAGMENT_BYTES).map(|at| (at / 1000) as u8).collect()
    }

    fn fragment(memory: &StreamMemory, length: Option<u64>) -> MediaReply {
        let share = memory.clone();
        respond(memory, "", length, |sender| async move {
            let make = || async {
                let memory = share.reserve(FRAGMENT_BYTES as u64).await;
                Ok::<_, ()>(Converted { bytes: content(), memory })
            };
            sender.send_converted(make().await?, make).await
        })
    }

    async fn read(reply: MediaReply) -> Vec<u8> {
        reply.pieces.map(|piece| piece.to_vec()).concat().await
    }

    #[tokio::test(start_paused = true)]
    async fn clients_that_do_not_read_keep_no_fragment_from_others_and_can_go_on() {
        let memory = VideoMemory::new(6 << 10);
        let (busy, other) = (memory.new_share(), memory.new_share());
        let stalled: Vec<_> = (0..20).map(|_| fragment(&busy, None)).collect();
        sleep(Duration::from_millis(1)).await;
        let started = Instant::now();
        assert_eq!(read(fragment(&other, None)).await, content());
        assert_eq!(started.elapsed(), Duration::ZERO);
        assert_eq!(read(fragment(&busy, None)).await, content());
        assert!(started.elapsed() <= 20 * KEEP_MIN);
        sleep(10 * UNREAD_MAX).await;
        for mut reply in stalled {
            assert!(reply.disconnect.try_recv().is_err());
            assert_eq!(read(reply).await, content());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_does_not_read_is_disconnected() {
        let (memory, started) = (VideoMemory::new(256).new_share(), Instant::now());
        let MediaReply { disconnect, pieces, .. } = fragment(&memory, Some(0));
        disconnect.await.unwrap();
        assert_eq!(started.elapsed(), UNREAD_MAX);
        drop(pieces);

        let MediaReply { disconnect, pieces, .. } = fragment(&memory, None);
        sleep(Duration::from_millis(1)).await;
        let other = respond_with(&memory, "", content());
        disconnect.await.unwrap();
        assert_eq!(started.elapsed(), UNREAD_MAX + UNREAD_MIN);
        drop(pieces);
        assert_eq!(read(other).await, content());
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_client_keeps_a_whole_response_only_while_nobody_waits() {
        let all = VideoMemory::new(2 << 10);
        let memory = all.new_share();
        let MediaReply { mut disconnect, mut pieces, .. } = respond_with(&memory, "", content());
        let mut waiting = None;
        for second in 0..8 {
            sleep(Duration::from_secs(1)).await;
            assert_eq!(disconnect.try_recv().is_ok(), second == 6, "{second}");
            assert!(pieces.next().await.is_some());
            if second == 4 {
                assert_eq!(read(respond_with(&all.new_share(), "", content())).await, content());
            } else if second == 5 {
                waiting = Some(respond_with(&memory, "", content()));
            }
        }
        drop(pieces);
        assert_eq!(read(waiting.unwrap()).await, content());
    }
}
