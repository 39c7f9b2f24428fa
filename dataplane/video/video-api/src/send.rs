//! Sends video, as fast as its client reads.
//!
//! A client that reads nothing cannot keep a whole fragment in memory: that is dropped when others need the memory, and made
//! again when the client goes on.

use std::time::Duration;

use admission::Claim;
use aws_protocol::ApiError;
use aws_service::{MediaReply, Pieces, ReplyMemory, Sender, overloaded};
use bytes::Bytes;
use futures_util::stream;
use tokio::time::sleep;
use video_store::FragmentEntry;

/// A fragment is sent in copies of this size, which is all that a stalled client keeps of it.
const COPY_BYTES: usize = 64 << 10;
/// The time for which a response keeps its fragment although others wait for memory.
const KEEP_MIN: Duration = Duration::from_millis(250);

/// What was made of a fragment.
pub(crate) struct Converted {
    pub(crate) bytes: Vec<u8>,
    pub(crate) memory: Claim,
}

/// The memory for a fragment and its converted copy.
pub(crate) fn bytes_to_convert(entry: &FragmentEntry) -> usize {
    2 * entry.bytes as usize
}

/// Waits for the memory to convert a fragment in a response that has begun, and that can no longer be refused.
pub(crate) async fn wait_to_convert(sender: &Sender, entry: &FragmentEntry) -> Claim {
    let ReplyMemory { budgets, client } = &sender.memory;
    budgets.reading.wait_for(client, bytes_to_convert(entry)).await
}

/// A response whose pieces a task sends. If it sends less than `length`, the client notices.
pub(crate) fn respond<F: Future + Send + 'static>(
    memory: ReplyMemory,
    content_type: &'static str,
    length: Option<u64>,
    send: impl FnOnce(Sender) -> F,
) -> MediaReply {
    MediaReply { content_type, length, pieces: Sender::spawn(memory, send) }
}

/// A response that cannot be made again. It is in the budget as a whole until the client has taken the last piece.
pub(crate) fn respond_with(
    ReplyMemory { budgets, client }: &ReplyMemory,
    content_type: &'static str,
    body: Vec<u8>,
) -> Result<MediaReply, ApiError> {
    let claim = budgets.unsent.take(client, body.len()).map_err(overloaded)?;
    let length = Some(body.len() as u64);
    let pieces = Box::pin(stream::iter(Pieces::counted(body.into(), claim)));
    Ok(MediaReply { content_type, length, pieces })
}

/// Sends what was made of a fragment. `again` must make the same bytes.
pub(crate) async fn send_converted<E, F: Future<Output = Result<Converted, E>>>(
    sender: &Sender,
    mut converted: Converted,
    again: impl Fn() -> F,
) -> Result<(), E> {
    let mut sent = 0;
    while !send_until_needed(sender, converted, &mut sent).await {
        sender.ready().await;
        converted = again().await?;
    }
    Ok(())
}

/// Returns true if all is sent, and false if others need the memory.
async fn send_until_needed(sender: &Sender, converted: Converted, sent: &mut usize) -> bool {
    let Converted { bytes, memory: _memory } = converted;
    let mut needed = std::pin::pin!(async {
        sleep(KEEP_MIN).await;
        while !sender.memory.budgets.reading.has_queue() {
            sleep(KEEP_MIN).await;
        }
    });
    for part in bytes.get(*sent..).unwrap_or_default().chunks(COPY_BYTES) {
        let put = async {
            sender.ready().await;
            sender.put(Bytes::copy_from_slice(part)).await;
        };
        tokio::select! {
            biased;
            () = put => *sent += part.len(),
            () = &mut needed => return false,
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use admission::{Budget, Client, Metrics};
    use aws_service::ReplyBudgets;
    use futures_util::{FutureExt, StreamExt};
    use tokio::time::Instant;

    use super::*;

    const FRAGMENT_BYTES: usize = 1 << 20;

    fn content() -> Vec<u8> {
        (0..FRAGMENT_BYTES).map(|at| (at / 1000) as u8).collect()
    }

    /// Makes the memory of a new connection of a user.
    fn server(unsent_bytes: usize) -> impl Fn(&str) -> ReplyMemory {
        let budget = |bytes| Budget::new("video", bytes, &Metrics::default());
        let budgets = ReplyBudgets { reading: budget(8 << 20), unsent: budget(unsent_bytes) };
        move |user| ReplyMemory { budgets: budgets.clone(), client: Client::internal(user) }
    }

    fn fragment(memory: ReplyMemory) -> (MediaReply, Arc<Client>) {
        let client = Arc::clone(&memory.client);
        let reply = respond(memory, "", None, |sender| async move {
            let ReplyMemory { budgets, client } = &sender.memory;
            let make = || async {
                let memory = budgets.reading.wait_for(client, FRAGMENT_BYTES).await;
                Ok::<_, ()>(Converted { bytes: content(), memory })
            };
            send_converted(&sender, make().await?, make).await
        });
        (reply, client)
    }

    async fn read(reply: MediaReply) -> Vec<u8> {
        reply.pieces.map(|piece| piece.to_vec()).concat().await
    }

    fn is_disconnected(client: &Client) -> bool {
        client.connection.closing().now_or_never().is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn clients_that_do_not_read_keep_no_fragment_from_others_and_can_go_on() {
        let memory = server(8 << 20);
        let stalled = Vec::from_iter((0..20).map(|_| fragment(memory("busy"))));
        sleep(Duration::from_millis(1)).await;
        let started = Instant::now();
        assert_eq!(read(fragment(memory("other")).0).await, content());
        assert!(started.elapsed() <= KEEP_MIN);
        assert_eq!(read(fragment(memory("busy")).0).await, content());
        assert!(started.elapsed() <= 4 * KEEP_MIN);
        sleep(Duration::from_mins(10)).await;
        for (reply, client) in stalled {
            assert!(!is_disconnected(&client));
            assert_eq!(read(reply).await, content());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_does_not_read_is_disconnected_for_others() {
        let memory = server(FRAGMENT_BYTES);
        let whole = |memory: &ReplyMemory| respond_with(memory, "", content());
        let stalled = [memory("first"), memory("second")];
        let _unread = stalled.each_ref().map(|it| whole(it).unwrap());
        assert!(whole(&memory("early")).is_err());
        sleep(Duration::from_secs(5)).await;
        assert!(stalled.iter().all(|it| !is_disconnected(&it.client)));
        assert_eq!(read(whole(&memory("late")).unwrap()).await, content());
        assert_eq!(stalled.iter().filter(|it| is_disconnected(&it.client)).count(), 1);
    }
}
