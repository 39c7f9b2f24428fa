//! An append whose caller does not wait at once. So one task can write to hundreds of shards without a future for each.

use shard_log::RecordBuffer;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{mpsc, oneshot};
use wire::Deduplication;

use super::{Appended, Write};
use crate::error::{AppendError, Unavailable};

/// An append that has begun. After it is dropped, it is unknown whether the records are appended.
#[must_use]
pub struct PendingAppend {
    /// The message, if the mailbox was full.
    unsent: Option<Box<(mpsc::Sender<Write>, Write)>>,
    answer: Answer,
}

enum Answer {
    Awaited(oneshot::Receiver<Result<Appended, AppendError>>),
    Received(Result<Appended, AppendError>),
}

impl PendingAppend {
    pub(super) fn begin(
        mailbox: &mpsc::Sender<Write>,
        records: RecordBuffer,
        deduplication: Option<Deduplication>,
    ) -> PendingAppend {
        let (reply, answer) = oneshot::channel();
        let unsent = match mailbox.try_send(Write::Append { records, deduplication, reply }) {
            Err(TrySendError::Full(write)) => Some(Box::new((mailbox.clone(), write))),
            // A closed mailbox drops the sender of the reply.
            Ok(()) | Err(TrySendError::Closed(_)) => None,
        };
        PendingAppend { unsent, answer: Answer::Awaited(answer) }
    }

    /// An append that has failed already.
    pub fn failed(error: AppendError) -> PendingAppend {
        PendingAppend { unsent: None, answer: Answer::Received(Err(error)) }
    }

    /// False if the shard gets the records only when [`result`](Self::result) is awaited.
    #[must_use]
    pub fn is_sent(&self) -> bool {
        self.unsent.is_none()
    }

    /// Waits until the records are durable. Further calls return the same result.
    ///
    /// # Errors
    /// See [`AppendError`].
    pub async fn result(&mut self) -> Result<Appended, AppendError> {
        if let Some(unsent) = self.unsent.take() {
            // The box keeps this future small.
            let _ = Box::pin(async move { unsent.0.send(unsent.1).await }).await;
        }
        let result = match &mut self.answer {
            Answer::Awaited(answer) => answer.await.unwrap_or(Err(Unavailable::Stopped.into())),
            Answer::Received(result) => return result.clone(),
        };
        self.answer = Answer::Received(result.clone());
        result
    }
}
