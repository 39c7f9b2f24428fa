//! Posts messages to a webhook in the background and in order, so that a slow one delays only itself.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connectors::HttpFailure;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::status::StatusReport;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// A message is dropped when the webhook has been down for this much of its wait.
const OUTAGE_MAX: Duration = Duration::from_secs(30);
/// When this much waits for a webhook, the analysis waits too, because nothing may be dropped while the webhook works.
const QUEUE_BYTES: u32 = 8 << 20;
const QUEUE_MESSAGES: usize = 32_768;
/// A webhook that works answers within this time. The position then moves on at once, and a restart repeats nothing.
const USUAL_ANSWER: Duration = Duration::from_millis(250);

/// Clones share the queue.
#[derive(Clone)]
pub(crate) struct Webhook {
    queue: mpsc::Sender<Queued>,
    room: Arc<Semaphore>,
}

struct Queued {
    body: Bytes,
    since: Instant,
    status: Arc<StatusReport>,
    waited_for: watch::Sender<()>,
    _room: OwnedSemaphorePermit,
}

/// A message on its way. If this is dropped, so is the message, because its fragment will be analysed again.
pub(crate) struct Post(watch::Receiver<()>);

impl Webhook {
    pub(crate) fn start<F: Future<Output = Result<(), HttpFailure>> + Send + 'static>(
        video_stream: &str,
        post: impl Fn(Bytes) -> F + Send + 'static,
    ) -> Webhook {
        let (queue, queued) = mpsc::channel(QUEUE_MESSAGES);
        tokio::spawn(run(video_stream.to_owned(), queued, post));
        Webhook { queue, room: Arc::new(Semaphore::new(QUEUE_BYTES as usize)) }
    }

    /// `status` has the reason while the message is delayed.
    pub(crate) async fn send(&self, body: Bytes, status: &Arc<StatusReport>) -> Post {
        let bytes = u32::try_from(body.len()).map_or(QUEUE_BYTES, |it| it.min(QUEUE_BYTES));
        let room = Arc::clone(&self.room).acquire_many_owned(bytes).await;
        let (waited_for, post) = watch::channel(());
        let (since, status) = (Instant::now(), Arc::clone(status));
        let _room = room.expect("the semaphore is never closed");
        // The task ends only after the last clone.
        let _ = self.queue.send(Queued { body, since, status, waited_for, _room }).await;
        Post(post)
    }
}

async fn run<F: Future<Output = Result<(), HttpFailure>>>(
    video_stream: String,
    mut queue: mpsc::Receiver<Queued>,
    post: impl Fn(Bytes) -> F,
) {
    let lose = |failure: &HttpFailure| {
        tracing::error!(
            video_stream,
            "a notification is lost, because the webhook does not accept it: {failure}"
        );
    };
    let mut outage: Option<(Instant, HttpFailure)> = None;
    while let Some(Queued { body, since, status, waited_for, _room }) = queue.recv().await {
        while !waited_for.is_closed() {
            if let Some((began, failure)) = &outage
                && OUTAGE_MAX <= since.max(*began).elapsed()
            {
                lose(failure);
                break;
            }
            let attempted = Instant::now();
            let failure = match post(body.clone()).await {
                Err(failure) if failure.is_temporary => failure,
                answer => {
                    answer.unwrap_or_else(|refusal| lose(&refusal));
                    outage = None;
                    break;
                }
            };
            if outage.is_none() {
                tracing::warn!(video_stream, "waiting for the webhook: {failure}");
            }
            status.set_webhook_error(Some(format!("waiting for the webhook: {failure}")));
            outage = Some((outage.map_or(attempted, |(began, _)| began), failure));
            sleep(RETRY_PAUSE).await;
        }
        if outage.is_none() || queue.is_empty() {
            status.set_webhook_error(None);
        }
    }
}

impl Post {
    fn has_ended(&self) -> bool {
        self.0.has_changed().is_err()
    }
}

/// The fragments whose messages are on their way. The stored position stays before them, so that a restart loses no message.
pub(crate) struct Unfinished<T>(VecDeque<(T, Vec<Post>)>);

impl<T> Unfinished<T> {
    pub(crate) fn new() -> Unfinished<T> {
        Unfinished(VecDeque::new())
    }

    pub(crate) async fn add(&mut self, fragment: T, mut posts: Vec<Post>) {
        if self.0.is_empty() {
            let ended = async {
                for post in &mut posts {
                    let _ = post.0.changed().await;
                }
            };
            let _ = timeout(USUAL_ANSWER, ended).await;
        }
        self.0.push_back((fragment, posts));
    }

    /// Removes the fragments before the first one that has messages on their way, and returns the last of them.
    pub(crate) fn take_finished(&mut self) -> Option<T> {
        let finished = self.0.iter().take_while(|(_, posts)| posts.iter().all(Post::has_ended));
        let count = finished.count();
        self.0.drain(..count).next_back().map(|(fragment, _)| fragment)
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;
    use std::sync::Mutex;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// A webhook that takes `delay` for each answer, and is down during these seconds. Returns what it has accepted too.
    fn webhook(delay: Duration, down: Range<u64>) -> (Webhook, Arc<Mutex<Vec<u8>>>) {
        let (accepted, started) = (Arc::new(Mutex::new(Vec::new())), Instant::now());
        let kept = Arc::clone(&accepted);
        let webhook = Webhook::start("gate", move |body| {
            let (accepted, is_down) =
                (Arc::clone(&kept), down.contains(&started.elapsed().as_secs()));
            async move {
                sleep(delay).await;
                if is_down {
                    return Err(HttpFailure { message: "no answer".into(), is_temporary: true });
                }
                accepted.lock().unwrap().push(body[0]);
                Ok(())
            }
        });
        (webhook, accepted)
    }

    #[tokio::test(start_paused = true)]
    async fn a_dead_webhook_delays_no_other_and_keeps_the_position_before_its_messages() {
        let (dead, after_outage) = webhook(Duration::ZERO, 0..50);
        let (working, accepted) = webhook(Duration::ZERO, 0..0);
        let (status, mut unfinished, started) = (Arc::default(), Unfinished::new(), Instant::now());
        for fragment in 0..20 {
            tokio::time::sleep_until(started + 2 * SECOND * fragment.into()).await;
            let body = Bytes::from(vec![fragment]);
            let posts =
                vec![dead.send(body.clone(), &status).await, working.send(body, &status).await];
            unfinished.add(fragment, posts).await;
            sleep(SECOND / 2).await;
            assert_eq!(accepted.lock().unwrap().last(), Some(&fragment));
            assert_eq!(unfinished.take_finished(), fragment.checked_sub(15));
        }
        sleep(SECOND).await;
        assert_eq!(status.get().error.unwrap(), "waiting for the webhook: no answer");
        sleep(20 * SECOND).await;
        assert_eq!(*after_outage.lock().unwrap(), Vec::from_iter(11..20));
        assert_eq!((unfinished.take_finished(), status.get().error), (Some(19), None));
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_webhook_gets_every_message_although_it_fails_once() {
        let (slow, accepted) = webhook(5 * SECOND, 100..101);
        let (status, mut unfinished) = (Arc::default(), Unfinished::new());
        for fragment in 0..40 {
            let post = slow.send(vec![fragment; 1 << 20].into(), &status).await;
            unfinished.add(fragment, vec![post]).await;
            assert!(usize::from(fragment) - accepted.lock().unwrap().len() < 8);
        }
        sleep(100 * SECOND).await;
        assert_eq!(*accepted.lock().unwrap(), Vec::from_iter(0..40));
    }

    #[tokio::test(start_paused = true)]
    async fn the_messages_of_a_stopped_analysis_are_left_to_the_next() {
        let (webhook, accepted) = webhook(Duration::ZERO, 0..5);
        let post = webhook.send(vec![1].into(), &Arc::default()).await;
        sleep(2 * SECOND).await;
        drop(post);
        sleep(10 * SECOND).await;
        assert!(accepted.lock().unwrap().is_empty());
    }
}
