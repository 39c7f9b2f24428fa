//! An append whose caller does not wait at once. So one task can write to hundreds of shards without a future for each.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll};

use peer::Pending;
use shard_log::RecordBuffer;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{mpsc, oneshot};
use wire::Deduplication;

use super::{Appended, Channels, Write};
use crate::error::{AppendError, Unavailable};

type Answer = Result<Appended, AppendError>;

const STOPPED: Answer = Err(AppendError::Unavailable(Unavailable::Stopped));

/// An append that has begun. After it is dropped, it is unknown whether the records are appended.
#[must_use]
pub struct PendingAppend(State);

enum State {
    /// The mailbox was full.
    Unsent(Box<(mpsc::Sender<Write>, Write)>, oneshot::Receiver<Answer>),
    Sent(oneshot::Receiver<Answer>),
    Remote(Box<dyn RemoteAppend>),
    Answered(Answer),
}

/// The methods of [`PendingAppend`] for a shard on another node.
pub(crate) trait RemoteAppend: Send {
    fn poll_stored_at_once(&mut self, context: &mut Context<'_>) -> Poll<Option<Appended>>;

    fn result(self: Box<Self>) -> Pending<'static, Answer>;
}

impl PendingAppend {
    pub(super) fn begin(
        shard: &Channels,
        records: RecordBuffer,
        deduplication: Option<Deduplication>,
    ) -> PendingAppend {
        if let Some(remote) = &shard.remote {
            let append =
                Arc::clone(remote).begin_append(records, deduplication.unwrap_or_default());
            return PendingAppend(State::Remote(append));
        }
        let (reply, answer) = oneshot::channel();
        PendingAppend(
            match shard.writes.try_send(Write::Append { records, deduplication, reply }) {
                Err(TrySendError::Full(write)) => {
                    State::Unsent(Box::new((shard.writes.clone(), write)), answer)
                }
                // A closed mailbox drops the sender of the reply.
                Ok(()) | Err(TrySendError::Closed(_)) => State::Sent(answer),
            },
        )
    }

    /// An append that has failed already.
    pub fn failed(error: AppendError) -> PendingAppend {
        PendingAppend(State::Answered(Err(error)))
    }

    /// Waits for the first answer, without a time limit. After `None`, only [`result`](Self::result) tells the outcome, and it
    /// may have to send the records.
    ///
    /// # Cancel safety
    /// The answer is kept.
    pub async fn stored_at_once(&mut self) -> Option<Appended> {
        let answer = match &mut self.0 {
            State::Unsent(..) => return None,
            State::Sent(answer) => answer.await.unwrap_or(STOPPED),
            State::Remote(append) => {
                Ok(poll_fn(|context| append.poll_stored_at_once(context)).await?)
            }
            State::Answered(answer) => return answer.as_ref().ok().copied(),
        };
        let appended = answer.as_ref().ok().copied();
        self.0 = State::Answered(answer);
        appended
    }

    /// Waits until the records are durable.
    ///
    /// # Errors
    /// See [`AppendError`].
    pub async fn result(self) -> Answer {
        match self.0 {
            State::Unsent(unsent, answer) => {
                // The box keeps this future small.
                let _ = Box::pin(async move { unsent.0.send(unsent.1).await }).await;
                answer.await.unwrap_or(STOPPED)
            }
            State::Sent(answer) => answer.await.unwrap_or(STOPPED),
            State::Remote(append) => append.result().await,
            State::Answered(answer) => answer,
        }
    }
}
