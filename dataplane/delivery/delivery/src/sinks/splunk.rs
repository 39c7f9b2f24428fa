//! The `splunk` destination: events for the HTTP event collector, with indexer acknowledgment.
//!
//! The response to a request means only that the collector has received it. Records are delivered when the
//! collector confirms, in response to a second request, that they are indexed.

mod request;
mod response;

use std::collections::VecDeque;
use std::ops::Range;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use connectors::Secrets;
use connectors::http::{Connector, Reply, TransferError, secret_header, send};
use delivery_core::objects::{ErrorOutputType, Refusal, RefusedRecord};
use model::guid::guid;
use model::{Clock, DeliveryRecord};
use reqwest::RequestBuilder;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, COOKIE};
use resource_rules::delivery::SplunkSettings;
use resources::delivery_stream::HecEndpointType;
use tokio::time::{Instant, sleep_until, timeout_at};

use self::request::Cookies;
use self::response::{AcknowledgmentPoll, PostOutcome};
use crate::destination::{Batch, BatchId, BatchOutcome, Failure, Sink};

/// Long enough for a request of a few MiB over a slow connection.
const TIMEOUT: Duration = Duration::from_secs(180);
/// Responses about acknowledgments are short, and the request is repeated.
const POLL_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_FIRST: Duration = Duration::from_secs(1);
/// Splunk's recommendation for many acknowledgments.
const POLL_MAX: Duration = Duration::from_secs(10);
/// The largest number of requests in one attempt. A search for invalid records may need many.
const POSTS_MAX: usize = 256;

pub(super) struct SplunkSink {
    settings: SplunkSettings,
    connector: Connector,
    clock: Arc<dyn Clock>,
    times: Times,
    /// The id of the channel, derived from the first batch. Splunk stores acknowledgments by channel.
    channel: OnceLock<String>,
    /// True after a response without an acknowledgment id: indexer acknowledgment is disabled for the token.
    is_unacknowledged: AtomicBool,
}

struct Times {
    acknowledged: Duration,
    poll_first: Duration,
}

impl SplunkSink {
    #[must_use]
    pub(super) fn new(
        settings: SplunkSettings,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> SplunkSink {
        let acknowledged = settings.acknowledgment_timeout;
        SplunkSink::with_times(
            settings,
            secrets,
            clock,
            Times { acknowledged, poll_first: POLL_FIRST },
        )
    }

    fn with_times(
        settings: SplunkSettings,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
        times: Times,
    ) -> SplunkSink {
        SplunkSink {
            connector: Connector::new(settings.tls.clone(), secrets, TIMEOUT),
            clock,
            times,
            channel: OnceLock::new(),
            is_unacknowledged: AtomicBool::new(false),
            settings,
        }
    }

    async fn attempt(&self, batch: &Batch) -> BatchOutcome {
        let call = DeliveryAttempt { sink: self, channel: self.channel(batch.id) };
        let mut attempt = BatchOutcome::default();
        let mut cookies = Cookies::default();
        if let Some(failure) = call.check_acknowledgment().await {
            return BatchOutcome::retry_all(batch.records.len(), &failure);
        }
        let sent = call.post_all(&batch.records, &mut attempt, &mut cookies).await;
        call.await_acknowledgments(sent, &mut attempt, &cookies).await;
        attempt
    }

    fn channel(&self, first: BatchId) -> &str {
        self.channel.get_or_init(|| guid(first.0))
    }

    fn is_event(&self) -> bool {
        self.settings.endpoint_type == HecEndpointType::Event
    }
}

/// Records that wait for their acknowledgment.
struct Sent {
    ack_id: u64,
    records: Range<usize>,
}

struct DeliveryAttempt<'a> {
    sink: &'a SplunkSink,
    channel: &'a str,
}

impl DeliveryAttempt<'_> {
    /// Returns a failure if the token still gives no acknowledgments. Without this check before each attempt,
    /// the records would be indexed again and again.
    async fn check_acknowledgment(&self) -> Option<Failure> {
        if !self.sink.is_unacknowledged.load(Ordering::Relaxed) {
            return None;
        }
        let reply = self.poll(&[0], &Cookies::default()).await.ok()?;
        match response::poll_outcome(&reply) {
            AcknowledgmentPoll::Never(failure) => Some(failure),
            AcknowledgmentPoll::Acknowledged(_) | AcknowledgmentPoll::Unknown => {
                self.sink.is_unacknowledged.store(false, Ordering::Relaxed);
                None
            }
        }
    }

    /// Posts the records, and splits requests that contain an invalid record.
    async fn post_all(
        &self,
        records: &[DeliveryRecord],
        attempt: &mut BatchOutcome,
        cookies: &mut Cookies,
    ) -> Vec<Sent> {
        let mut waiting = VecDeque::from(self.parts(records, attempt));
        let mut sent = Vec::new();
        let mut posts = 0;
        while let Some(part) = waiting.pop_front() {
            if records[part.clone()].iter().all(|record| record.data.is_empty()) {
                continue; // All records are empty.
            }
            posts += 1;
            let failure = match self.post(&records[part.clone()], cookies).await {
                PostOutcome::Accepted(ack_id) => {
                    sent.push(Sent { ack_id, records: part });
                    continue;
                }
                PostOutcome::InvalidRecord(failure) if part.len() == 1 => {
                    attempt.refuse(part, &failure);
                    continue;
                }
                PostOutcome::InvalidRecord(_) if posts < POSTS_MAX => {
                    let middle = part.start + part.len() / 2;
                    waiting.push_front(middle..part.end);
                    waiting.push_front(part.start..middle);
                    continue;
                }
                PostOutcome::InvalidRecord(failure) => failure,
                PostOutcome::Unacknowledged(failure) => {
                    self.sink.is_unacknowledged.store(true, Ordering::Relaxed);
                    failure
                }
                PostOutcome::Retry(failure, pause) => {
                    attempt.pause = pause;
                    failure
                }
            };
            attempt.retry(part, &failure);
            waiting.drain(..).for_each(|part| attempt.retry(part, &failure));
        }
        sent
    }

    /// Splits records into requests. Records that the event endpoint cannot parse are refused without a request.
    fn parts(&self, records: &[DeliveryRecord], attempt: &mut BatchOutcome) -> Vec<Range<usize>> {
        let mut parts = Vec::new();
        let mut start = 0;
        for (at, record) in records.iter().enumerate() {
            if self.sink.is_event() && !request::is_events(&record.data) {
                request::parts(records, start..at, &mut parts);
                attempt.refused.push((at, response::invalid_event()));
                start = at + 1;
            }
        }
        request::parts(records, start..records.len(), &mut parts);
        parts
    }

    async fn post(&self, records: &[DeliveryRecord], cookies: &mut Cookies) -> PostOutcome {
        let body = Bytes::from(request::body(records));
        let path = if self.sink.is_event() { "event" } else { "raw" };
        let post = self.request(path, cookies).map(|post| post.body(body));
        let reply = match post {
            Ok(post) => send(post, response::BODY_BYTES_MAX).await,
            Err(error) => Err(error),
        };
        match reply {
            Ok(reply) => {
                cookies.store(&reply.headers);
                response::post_outcome(&reply, self.sink.is_event(), self.sink.clock.now())
            }
            Err(error) => PostOutcome::Retry(response::failure(&error), None),
        }
    }

    fn request(&self, path: &str, cookies: &Cookies) -> Result<RequestBuilder, TransferError> {
        let SplunkSettings { endpoint, token, .. } = &self.sink.settings;
        let endpoint = endpoint.trim_end_matches('/');
        let url = format!("{endpoint}/services/collector/{path}?channel={}", self.channel);
        let mut authorization = b"Splunk ".to_vec();
        authorization.extend(self.sink.connector.secret(token)?);
        let mut request = self
            .sink
            .connector
            .client()?
            .post(url)
            .header(AUTHORIZATION, secret_header(&authorization)?)
            .header("X-Splunk-Request-Channel", self.channel);
        if let Some(cookies) = cookies.header() {
            request = request.header(COOKIE, cookies);
        }
        Ok(request)
    }

    /// Polls until all requests are acknowledged or the time is over.
    async fn await_acknowledgments(
        &self,
        mut sent: Vec<Sent>,
        attempt: &mut BatchOutcome,
        cookies: &Cookies,
    ) {
        let Times { acknowledged, poll_first } = self.sink.times;
        let deadline = Instant::now() + acknowledged;
        let mut wait = poll_first;
        while !sent.is_empty() {
            sleep_until((Instant::now() + wait).min(deadline)).await;
            wait = (wait * 2).min(POLL_MAX);
            let ids: Vec<u64> = sent.iter().map(|sent| sent.ack_id).collect();
            // The last poll begins at the deadline, and gets only the time that a working collector needs.
            let until = (Instant::now() + POLL_TIMEOUT).min(deadline + poll_first);
            let polled = match timeout_at(until, self.poll(&ids, cookies)).await {
                Ok(Ok(reply)) => response::poll_outcome(&reply),
                Ok(Err(_)) | Err(_) => AcknowledgmentPoll::Unknown,
            };
            let failure = match polled {
                AcknowledgmentPoll::Acknowledged(ids) => {
                    sent.retain(|sent| !ids.contains(&sent.ack_id));
                    response::not_acknowledged()
                }
                AcknowledgmentPoll::Unknown => response::not_acknowledged(),
                AcknowledgmentPoll::Never(failure) => {
                    sent.drain(..).for_each(|sent| attempt.retry(sent.records, &failure));
                    return;
                }
            };
            if deadline <= Instant::now() {
                sent.drain(..).for_each(|sent| attempt.retry(sent.records, &failure));
            }
        }
    }

    async fn poll(&self, ack_ids: &[u64], cookies: &Cookies) -> Result<Reply, TransferError> {
        let poll = self.request("ack", cookies)?;
        let poll = poll.header(CONTENT_TYPE, "application/json").body(request::acks(ack_ids));
        send(poll, response::BODY_BYTES_MAX).await
    }
}

impl Sink for SplunkSink {
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        Box::pin(self.attempt(batch))
    }

    fn error_output_type(&self) -> ErrorOutputType {
        ErrorOutputType::SplunkFailed
    }

    fn document(&self, _: &DeliveryRecord, _: &Failure, about: RefusedRecord<'_>) -> Vec<u8> {
        RefusedRecord { refusal: Refusal::Splunk, ..about }.line()
    }
}

#[cfg(test)]
mod tests;
