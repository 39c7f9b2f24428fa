//! A subscription: the events of one shard for one consumer.
//!
//! A subscription ends at the end of a closed shard, after five minutes, when another request replaces it, or when the
//! stream or the consumer is deleted. The next event is made when the client has taken most of the earlier ones.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use admission::Claim;
use auth::Caller;
use aws_protocol::event_stream::{self, exception, initial_response};
use aws_protocol::{ApiError, Encoding, ErrorCode};
use aws_service::{EventStream, Permission, ReplyMemory, Sender, authorize};
use bytes::Bytes;
use catalog::{RecordLimits, ShardMetric, Stream};
use model::limits::{SUBSCRIBER_BYTES_PER_SECOND, SUBSCRIPTION_LIFETIME};
use model::quota::TokenBucket;
use model::{Offset, SequenceNumber, Shard, ShardState, UnixMillis};
use shard::{ReadError, ShardHandle, ShardKey, Unavailable};
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, watch};
use tokio::time::{Instant, timeout};

use crate::errors::{self, STREAM};
use crate::feed::{BATCH_RECORDS_MAX, RecordBatch};
use crate::position::is_stored;
use crate::record_page::{Next, RecordPage, StoredRecord};
use crate::resource::ConsumerId;
use crate::service::StreamsService;
use crate::shapes::ChildShard;
use crate::subscriber_positions::{SubscriberKey, SubscriberPosition};
use crate::subscriptions::{EndReason, Registration};
use crate::target::ConsumerTarget;

/// The longest interval between two events. Clients close connections without events (KCL after 35 seconds).
const HEARTBEAT: Duration = Duration::from_secs(5);
/// The time to wait for the catalog to show that a shard is closed.
const CLOSED_PAUSE: Duration = Duration::from_millis(50);
/// The time between a failed read and the next one.
const ERROR_PAUSE: Duration = Duration::from_secs(1);
/// A subscription that waits this long for its client or for memory leaves the feed, whose batches it would keep in memory.
const FEED_WAIT_MAX: Duration = Duration::from_secs(1);
/// Stalled clients are disconnected until a subscription that lags gets events of this size.
const AMPLE_EVENT_BYTES: usize = 128 << 10;

/// The parameters of a new subscription.
pub(crate) struct SubscriptionStart {
    pub(crate) caller: Caller,
    pub(crate) permission: Permission,
    pub(crate) consumer: ConsumerId,
    pub(crate) stream: Arc<Stream>,
    pub(crate) shard: Shard,
    pub(crate) handle: ShardHandle,
    pub(crate) from: Offset,
    pub(crate) registration: Registration,
}

type Live = broadcast::Receiver<Arc<RecordBatch>>;
type CatchingUp = Pin<Box<dyn Future<Output = Result<CatchUpResult, ApiError>> + Send>>;

/// The result of reading the records after `next`.
enum CatchUpResult {
    Records(Box<RecordBatch>),
    /// There are no more records after `next`. New ones arrive in the feed.
    Tip {
        next: Offset,
        live: Live,
    },
}

struct Subscription {
    service: StreamsService,
    caller: Caller,
    permission: Permission,
    encoding: Encoding,
    consumer: ConsumerId,
    stream: Arc<Stream>,
    shard: Shard,
    handle: ShardHandle,
    registration: Registration,
    changes: watch::Receiver<u64>,
    /// The offset to send next.
    next: Offset,
    /// The arrival time of the last record that was sent.
    last: Option<UnixMillis>,
    live: Option<Live>,
    /// The read of the records after `next`, while the subscription has not joined the feed.
    catching_up: Option<CatchingUp>,
    memory: ReplyMemory,
    throttle: Option<TokenBucket>,
    deadline: Instant,
    heartbeat: Instant,
    /// True once an event has been sent.
    has_sent_event: bool,
    is_over: bool,
}

/// Starts a subscription. The first event is the initial response.
pub(crate) fn events(
    service: &StreamsService,
    encoding: Encoding,
    start: SubscriptionStart,
    memory: ReplyMemory,
) -> EventStream {
    let SubscriptionStart {
        caller,
        permission,
        consumer,
        stream,
        shard,
        handle,
        from,
        registration,
    } = start;
    let now = Instant::now();
    let has_limits = stream.settings.limits == RecordLimits::Aws;
    let rate = SUBSCRIBER_BYTES_PER_SECOND;
    let subscription = Subscription {
        encoding,
        consumer,
        last: None,
        changes: service.options.catalog.changes(),
        throttle: has_limits.then(|| TokenBucket::new(rate, rate, service.now())),
        service: service.clone(),
        caller,
        permission,
        stream,
        shard,
        handle,
        registration,
        next: from,
        live: None,
        catching_up: None,
        memory: memory.clone(),
        deadline: now + SUBSCRIPTION_LIFETIME,
        heartbeat: now + HEARTBEAT,
        has_sent_event: false,
        is_over: false,
    };
    EventStream { events: Sender::spawn(memory, |sender| subscription.run(sender)) }
}

/// An event, with its memory if it has records.
type Event = (Bytes, Option<Claim>);

/// The reason why a waiting subscription continues.
enum WakeReason {
    CaughtUp(Result<CatchUpResult, ApiError>),
    Received(Result<Arc<RecordBatch>, RecvError>),
    Changed,
    Heartbeat,
    MustEnd(EndReason),
}

impl Subscription {
    async fn run(mut self, sender: Sender) {
        sender.put(initial_response(self.encoding)).await;
        while !self.is_over {
            if timeout(FEED_WAIT_MAX, sender.ready()).await.is_err() {
                self.live = None;
                sender.ready().await;
            }
            let before = self.next;
            let event = self.find_event().await;
            if !std::mem::replace(&mut self.has_sent_event, true) || before != self.next {
                self.store_position();
            }
            match event {
                Some((event, Some(claim))) => sender.put_claimed(event, claim).await,
                Some((event, None)) => sender.put(event).await,
                None => return,
            }
        }
    }

    fn store_position(&self) {
        let Some(key) = SubscriberKey::new(&self.stream, &self.consumer.name, self.shard.id) else {
            return;
        };
        let (client, updated) = (self.caller.source_ip.to_canonical(), self.service.now());
        self.service
            .options
            .subscribers
            .set(key, SubscriberPosition { next: self.next.0, client, updated });
    }

    async fn find_event(&mut self) -> Option<Event> {
        loop {
            if self.deadline <= Instant::now() {
                return None;
            }
            if let Err(error) = self.update_from_catalog().await {
                return Some((self.fail(&error), None));
            }
            if let Some(end) = self.end() {
                return Some((end, None));
            }
            if self.live.is_none() && self.catching_up.is_none() {
                self.catching_up = Some(Box::pin(self.catch_up()));
            }
            match self.wait().await {
                WakeReason::CaughtUp(Ok(CatchUpResult::Records(batch))) => {
                    if let Some(ended) = self.throttle(&batch).await {
                        return self.end_with_reason(ended);
                    }
                    let event = self.encode(&batch);
                    self.advance(&batch);
                    return Some((event, Some(batch.memory)));
                }
                WakeReason::CaughtUp(Ok(CatchUpResult::Tip { next, live })) => {
                    self.next = self.next.max(next);
                    self.live = Some(live);
                    if !self.has_sent_event {
                        // The first event without records is sent at once, so that the client knows that it has caught
                        // up.
                        self.heartbeat = Instant::now();
                    }
                }
                WakeReason::CaughtUp(Err(error)) => return Some((self.fail(&error), None)),
                WakeReason::Received(Ok(batch)) => {
                    if self.next < batch.read.from() {
                        // The subscription fell behind or has just joined. It reads the missing records first.
                        self.live = None;
                    } else if self.next < batch.end {
                        if let Some(ended) = self.throttle(&batch).await {
                            return self.end_with_reason(ended);
                        }
                        let (event, ReplyMemory { budgets, client }) =
                            (self.encode(&batch), &self.memory);
                        let claim = budgets.unsent.reserve(client, event.len());
                        if let Ok(Ok(claim)) = timeout(FEED_WAIT_MAX, claim).await {
                            self.advance(&batch);
                            return Some((event, Some(claim)));
                        }
                        // Its own reads fit the memory that is left.
                        self.live = None;
                    }
                }
                WakeReason::Received(Err(RecvError::Lagged(_))) => self.live = None,
                WakeReason::Received(Err(RecvError::Closed)) => {
                    self.live = None;
                    tokio::time::sleep(CLOSED_PAUSE).await;
                }
                WakeReason::Changed => {}
                WakeReason::Heartbeat => return Some((self.heartbeat(), None)),
                WakeReason::MustEnd(ended) => return self.end_with_reason(ended),
            }
        }
    }

    fn end_with_reason(&mut self, ended: EndReason) -> Option<Event> {
        let replaced = ApiError::new(
            ErrorCode::ResourceInUseException,
            "Another active subscription exists for this consumer: it took over.",
        );
        (ended == EndReason::Replaced).then(|| (self.fail(&replaced), None))
    }

    /// Updates the stream and the shard from the catalog, and checks permissions again if the stream changed.
    async fn update_from_catalog(&mut self) -> Result<(), ApiError> {
        self.changes.mark_unchanged();
        // Most changes concern other streams, and there can be thousands of subscriptions.
        let current = self.service.options.catalog.get(&self.consumer.stream);
        if current.is_some_and(|current| Arc::ptr_eq(&current, &self.stream)) {
            return Ok(());
        }
        // The resource policy or the permissions of the caller may have changed.
        let target = ConsumerTarget::new(&self.service, self.consumer.clone());
        let action = "kinesis:SubscribeToShard";
        let found = authorize(&self.service, &self.caller, action, self.permission, target).await?;
        let identity = self.service.identity();
        let stream = self.service.check_serving(found.stream)?;
        if stream.uid != self.stream.uid {
            return Err(STREAM.not_found(&stream.name, identity));
        }
        let Some(shard) = stream.shards.get(self.shard.id) else {
            return Err(errors::no_such_shard(self.shard.id, &stream.name, identity));
        };
        self.shard = shard.clone();
        self.stream = stream;
        Ok(())
    }

    /// The last event of a closed shard, once all its records have been sent.
    fn end(&mut self) -> Option<Bytes> {
        let ShardState::Closed { end, .. } = self.shard.state else {
            return None;
        };
        if self.next < end {
            return None;
        }
        self.is_over = true;
        let children = self.stream.shards.children(self.shard.id).map(ChildShard::of).collect();
        Some(self.event(Vec::new(), Next::Children(children), Duration::ZERO))
    }

    /// Reads the records after `next`, or joins the feed if there are none.
    fn catch_up(&self) -> impl Future<Output = Result<CatchUpResult, ApiError>> + Send + use<> {
        let record_bytes_max = (self.stream.settings.record_kib_max as usize) << 10;
        let (feeds, handle, mut next) =
            (self.service.feeds.clone(), self.handle.clone(), self.next);
        let key = ShardKey { stream: self.stream.uid, shard: self.shard.id };
        let memory = self.memory.clone();
        async move {
            let mut joined = None;
            loop {
                let found = match is_stored(&handle, next).await {
                    Ok(true) => {
                        memory.budgets.unsent.improve_offer(AMPLE_EVENT_BYTES);
                        let limits = RecordPage::limits(memory.page_bytes(), BATCH_RECORDS_MAX);
                        RecordBatch::read(&handle, next, limits, record_bytes_max, &memory).await
                    }
                    Ok(false) => Ok(Err(next)),
                    Err(error) => Err(error),
                };
                match found {
                    Ok(Ok(batch)) => return Ok(CatchUpResult::Records(Box::new(batch))),
                    // After joining the feed, it reads once more, because records that arrived before are not in the
                    // feed.
                    Ok(Err(from)) => {
                        next = from;
                        if let Some(live) = joined.take() {
                            return Ok(CatchUpResult::Tip { next, live });
                        }
                        joined = Some(feeds.join(key, &handle, next, record_bytes_max, &memory));
                    }
                    // A missing object needs a person, who has to learn its name.
                    Err(ReadError::Unavailable(
                        why @ (Unavailable::Stopped | Unavailable::Bucket(_)),
                    )) => {
                        return Err(errors::unavailable(key.shard, &why));
                    }
                    Err(error @ ReadError::NoKey(_)) => {
                        return Err(errors::key_error(&error));
                    }
                    // The shard recovers without intervention. Until then, heartbeats keep the connection open.
                    Err(_) => {
                        joined = None;
                        tokio::time::sleep(ERROR_PAUSE).await;
                    }
                }
            }
        }
    }

    async fn wait(&mut self) -> WakeReason {
        let catching_up = async {
            match &mut self.catching_up {
                Some(found) => found.await,
                None => std::future::pending().await,
            }
        };
        let live = async {
            match &mut self.live {
                Some(live) => live.recv().await,
                None => std::future::pending().await,
            }
        };
        let wake = self.deadline.min(self.heartbeat);
        let woken = tokio::select! {
            // The first branch has priority, so that a subscription that never catches up ends, too.
            biased;
            ended = self.registration.end_reason() => WakeReason::MustEnd(ended),
            found = catching_up => WakeReason::CaughtUp(found),
            received = live => WakeReason::Received(received),
            _ = self.changes.changed() => WakeReason::Changed,
            () = tokio::time::sleep_until(wake) => WakeReason::Heartbeat,
        };
        if matches!(woken, WakeReason::CaughtUp(_)) {
            self.catching_up = None;
        }
        woken
    }

    /// The records of a batch that are not sent yet.
    fn unsent<'a>(
        &self,
        batch: &'a RecordBatch,
    ) -> impl Iterator<Item = StoredRecord<'a>> + use<'a> {
        let from = self.next;
        batch.read.records().filter(move |(record, _)| from <= record.offset)
    }

    /// Waits until the limits of the stream allow a batch, or until the subscription must end.
    async fn throttle(&mut self, batch: &RecordBatch) -> Option<EndReason> {
        let (records, throttle) = (self.unsent(batch), self.throttle.as_mut()?);
        let (bytes, now) = (records.map(|(it, _)| it.data.len() as u64).sum(), self.service.now());
        let admitted = throttle.check(bytes, now);
        throttle.charge(bytes, now);
        timeout(admitted.err()?, self.registration.end_reason()).await.ok()
    }

    fn behind(&self, batch: &RecordBatch) -> Duration {
        match batch.read.progress.commit_end <= batch.end {
            true => Duration::ZERO,
            false => self.service.now().since(batch.last),
        }
    }

    fn encode(&self, batch: &RecordBatch) -> Bytes {
        let next = self.continuation(batch.end, batch.last);
        let encode = || self.event(self.unsent(batch).collect(), next, self.behind(batch));
        // A subscription that has already sent a part of the batch needs an event of its own.
        if self.next == batch.read.from() { batch.event(self.encoding, encode) } else { encode() }
    }

    /// Counts a batch as sent.
    fn advance(&mut self, batch: &RecordBatch) {
        let sizes = self.unsent(batch).map(|(record, _)| record.data.len());
        let (count, bytes) = sizes.fold((0, 0), |(count, bytes), size| (count + 1, bytes + size));
        (self.next, self.last) = (batch.end, Some(batch.last));
        self.heartbeat = Instant::now() + HEARTBEAT;
        let (metrics, shard) = (&self.service.options.metrics, self.shard.id);
        metrics.count_shard_metric(&self.stream, shard, ShardMetric::OutgoingBytes, bytes as u64);
        metrics.count_shard_metric(&self.stream, shard, ShardMetric::OutgoingRecords, count as u64);
        metrics.count_event(&self.stream.name, count, bytes, self.behind(batch));
    }

    /// An event without records. It keeps the connection open and reports the lag.
    fn heartbeat(&mut self) -> Bytes {
        self.heartbeat = Instant::now() + HEARTBEAT;
        let is_behind = self.next < self.handle.progress().commit_end;
        let behind = if is_behind { self.service.now().since(self.last()) } else { Duration::ZERO };
        self.event(Vec::new(), self.continuation(self.next, self.last()), behind)
    }

    /// The arrival time of the last record that was sent. Before the first one, it is the arrival time of the newest
    /// record of the shard.
    fn last(&self) -> UnixMillis {
        self.last.unwrap_or_else(|| self.handle.progress().tip_timestamp)
    }

    /// The sequence number with which the client can subscribe again, either at it or after it.
    fn continuation(&self, next: Offset, last: UnixMillis) -> Next {
        let Shard { id, created, .. } = self.shard;
        let number = match next.0.checked_sub(1) {
            None => SequenceNumber::starting(id, created),
            Some(before) => SequenceNumber::of_record(id, created, Offset(before), last),
        };
        Next::SequenceNumber(number.continuation().to_string())
    }

    fn event(&self, records: Vec<StoredRecord<'_>>, next: Next, behind: Duration) -> Bytes {
        let page =
            RecordPage { shard: &self.shard, records, next, millis_behind_latest: millis(behind) };
        event_stream::event(self.encoding, "SubscribeToShardEvent", &page.encode(self.encoding))
    }

    fn fail(&mut self, error: &ApiError) -> Bytes {
        self.is_over = true;
        // For events, the service model has only this code for internal errors.
        let error = match error.code {
            ErrorCode::ResourceNotFoundException
            | ErrorCode::ResourceInUseException
            | ErrorCode::KmsNotFoundException => error.clone(),
            // Such a message can name an object that a person has to restore.
            ErrorCode::ServiceUnavailable => {
                ApiError::new(ErrorCode::InternalFailureException, error.message.clone())
            }
            // The client does not see the details of internal errors.
            _ => ApiError::new(ErrorCode::InternalFailureException, "Internal service failure."),
        };
        exception(self.encoding, &error)
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
