//! The caller's side of a call that has no reply yet.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};
use wire::{Call, Reply};

use super::{Peer, PeerError, QueuedCall, ReplyTo};

/// After it is dropped, the node may still carry out the call.
#[must_use]
pub struct PendingCall {
    receiver: oneshot::Receiver<Result<Reply, PeerError>>,
    received: Option<Result<Reply, PeerError>>,
    is_taken: Arc<AtomicBool>,
    started: Instant,
    deadline: Instant,
}

impl PendingCall {
    pub(super) fn new(call: Call, deadline: Instant) -> (QueuedCall, PendingCall) {
        let (reply_to, receiver) = oneshot::channel();
        let queued = QueuedCall::new(call, ReplyTo::Once(reply_to), deadline);
        let (is_taken, started) = (Arc::clone(&queued.is_taken), Instant::now());
        (queued, PendingCall { receiver, received: None, is_taken, started, deadline })
    }

    /// Waits for the reply without a time limit. `None` if the call has failed.
    ///
    /// # Cancel safety
    /// The reply is kept for [`finish`](Self::finish).
    pub async fn reply(&mut self) -> Option<&Reply> {
        if !self.receiver.is_terminated() {
            self.received = (&mut self.receiver).await.ok();
        }
        self.received.as_ref()?.as_ref().ok()
    }

    /// Ends the call to `peer` as [`Peer::call_until_replaced`] does.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn finish(
        self,
        peer: &Peer,
        replaced: impl Future<Output = ()>,
    ) -> Result<Reply, PeerError> {
        self.queue_and_finish(peer, None, replaced).await
    }

    pub(super) async fn queue_and_finish(
        mut self,
        peer: &Peer,
        unqueued: Option<QueuedCall>,
        replaced: impl Future<Output = ()>,
    ) -> Result<Reply, PeerError> {
        let (is_taken, started, deadline) =
            (Arc::clone(&self.is_taken), self.started, self.deadline);
        let mut exchange = pin!(async {
            if let Some(queued) = unqueued {
                peer.calls.send(queued).await.ok()?;
            }
            self.reply().await;
            self.received.take()
        });
        let answer = async {
            tokio::select! {
                biased;
                answer = &mut exchange => answer,
                () = replaced => match is_taken.swap(true, Ordering::Relaxed) {
                    true => timeout(peer.health.replaced_wait(started), exchange).await.ok()?,
                    false => Some(Err(peer.unreachable())),
                },
            }
        };
        match timeout_at(deadline, answer).await {
            Ok(Some(result)) => result,
            _ if is_taken.swap(true, Ordering::Relaxed) => {
                Err(PeerError::TimedOut(Arc::clone(&peer.name)))
            }
            _ => Err(peer.unreachable()),
        }
    }
}
