//! Snowpipe Streaming, through its REST API.
//!
//! Each shard has a channel, whose rows arrive in order. Each request has an *offset token* with the position of
//! its last record. Snowflake stores the token together with the rows, so after a crash the token shows which
//! records are already committed. Opening a channel closes it for the process that had it open, and discards the
//! uncommitted rows.

mod channel;
mod progress;
mod response;
mod session;

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use connectors::Secrets;
use model::{Clock, DeliveryRecord, ShardId};
use resource_rules::delivery::SnowflakeSettings;
use tokio::sync::OwnedMutexGuard;
use tokio::time::{Instant, sleep};

use self::channel::Channel;
use self::progress::Progress;
use self::response::{AppendOutcome, ChannelStatus};
use self::session::Client;
use super::error::TemporaryError;
use super::row::Rows;
use crate::destination::{Batch, BatchOutcome, Failure};
use crate::sinks::position::RecordPosition;

/// Snowflake's limit is 4 MB. Its documentation does not define the unit, so this is the smaller one.
const BODY_BYTES_MAX: usize = 4_000_000;
/// The largest number of requests before a commit.
const PARTS_MAX: usize = 4;
/// Snowflake does not report which rows of a commit it refused. After a refusal, smaller requests are committed
/// one by one.
const CAREFUL_BODY_BYTES_MAX: usize = 1 << 20;
/// The largest number of requests in one attempt. A search for an invalid record may need many.
const POSTS_MAX: u32 = 1_024;
/// The largest number of times in a row that an attempt opens a lost channel again.
const LOST_MAX: u32 = 3;
/// The time limit for a commit, which usually takes seconds.
const COMMIT_MAX: Duration = Duration::from_secs(120);
const POLL_FIRST: Duration = Duration::from_millis(250);
const POLL_MAX: Duration = Duration::from_secs(2);

pub(super) struct Streaming {
    client: Client,
    rows: Rows,
    clock: Arc<dyn Clock>,
    channels: Mutex<HashMap<ShardId, Arc<tokio::sync::Mutex<Channel>>>>,
    limits: Limits,
}

#[derive(Clone, Copy)]
struct Limits {
    body_bytes_max: usize,
    commit_max: Duration,
    poll_first: Duration,
}

impl Streaming {
    pub(super) fn new(
        settings: Arc<SnowflakeSettings>,
        rows: Rows,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> Streaming {
        Streaming {
            client: Client::new(settings, secrets, Arc::clone(&clock)),
            rows,
            clock,
            channels: Mutex::default(),
            limits: Limits {
                body_bytes_max: BODY_BYTES_MAX,
                commit_max: COMMIT_MAX,
                poll_first: POLL_FIRST,
            },
        }
    }

    pub(super) async fn attempt(&self, batch: &Batch) -> BatchOutcome {
        let Some(first) = batch.records.first() else { return BatchOutcome::default() };
        let shard = first.origin.shard;
        let mut channel = self.channel(shard).await;
        let mut call = DeliveryAttempt {
            streaming: self,
            name: channel_name(self.rows.identity().snowflake_channels, shard),
            // A cancelled attempt leaves no token, so the next one opens the channel again.
            continuation: channel.continuation.take(),
            channel: &mut channel,
            records: &batch.records,
            waiting: in_order(&batch.records),
            in_flight: VecDeque::new(),
            body_bytes_max: self.limits.body_bytes_max,
            posts: 0,
            attempt: BatchOutcome::default(),
        };
        match call.run().await {
            Ok(()) => call.channel.continuation = call.continuation.take(),
            Err(error) => call.retry_rest(&error),
        }
        call.attempt
    }

    async fn channel(&self, shard: ShardId) -> OwnedMutexGuard<Channel> {
        let channel = {
            let mut channels = self.channels.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(channels.entry(shard).or_default())
        };
        channel.lock_owned().await
    }
}

/// Returns the channel's name. It is in upper case, because Snowflake keeps the case in which a name was first
/// written.
fn channel_name(settings_hash: u128, shard: ShardId) -> String {
    format!("LEAT_{settings_hash:032X}_{}", shard.0)
}

/// Returns the indexes in the order of the records' positions. Tokens contain the position of the last record,
/// so records have to be sent in this order.
fn in_order(records: &[DeliveryRecord]) -> VecDeque<usize> {
    let mut order: Vec<usize> = (0..records.len()).collect();
    order.sort_by_key(|at| RecordPosition::from(&records[*at].origin));
    order.into()
}

struct RowsRequest {
    records: Vec<usize>,
    body: Bytes,
    start: RecordPosition,
    progress: Progress,
}

/// Why an attempt stops sending rows.
enum Interruption {
    /// The channel has to be opened again.
    Lost(Failure),
    /// The attempt is over, and its records are retried later.
    TemporaryError(TemporaryError),
}

impl From<TemporaryError> for Interruption {
    fn from(error: TemporaryError) -> Interruption {
        Interruption::TemporaryError(error)
    }
}

struct DeliveryAttempt<'a> {
    streaming: &'a Streaming,
    name: String,
    /// The token for the next request; `None` when the channel has to be opened.
    continuation: Option<String>,
    channel: &'a mut Channel,
    records: &'a [DeliveryRecord],
    /// The indexes of records that are not sent yet.
    waiting: VecDeque<usize>,
    /// Requests that are sent, but not committed.
    in_flight: VecDeque<RowsRequest>,
    body_bytes_max: usize,
    posts: u32,
    attempt: BatchOutcome,
}

impl DeliveryAttempt<'_> {
    async fn run(&mut self) -> Result<(), TemporaryError> {
        let mut lost = 0;
        while !self.waiting.is_empty() {
            match self.round().await {
                Ok(()) => lost = 0,
                Err(Interruption::TemporaryError(error)) => return Err(error),
                Err(Interruption::Lost(failure)) if LOST_MAX <= lost => {
                    return Err(TemporaryError { failure, pause: None });
                }
                Err(Interruption::Lost(_)) => {
                    lost += 1;
                    self.continuation = None;
                    self.put_back();
                }
            }
        }
        Ok(())
    }

    /// Sends some requests, and waits until their rows are committed.
    async fn round(&mut self) -> Result<(), Interruption> {
        if self.continuation.is_none() {
            let opened = self.streaming.client.open(&self.name).await?;
            self.channel.record_opening(&opened.status, self.streaming.clock.now());
            self.continuation = Some(opened.continuation);
        }
        let parts_max = if self.channel.is_careful() { 1 } else { PARTS_MAX };
        for _ in 0..parts_max {
            let Some(part) = self.next_part() else { break };
            if let Some((part, failure)) = self.append(part).await? {
                // Commit the rows before the invalid request first. Then open the channel again.
                self.commit().await?;
                self.continuation = None;
                self.split(part, &failure);
                return Ok(());
            }
        }
        self.commit().await
    }

    /// Builds the next request. Records that cannot be rows are refused, and committed ones are skipped.
    fn next_part(&mut self) -> Option<RowsRequest> {
        let (mut records, mut body) = (Vec::new(), Vec::new());
        let is_careful = self.channel.is_careful();
        let careful_max = if is_careful { CAREFUL_BODY_BYTES_MAX } else { usize::MAX };
        let bytes_max = self.body_bytes_max.min(careful_max);
        let is_repeatable = self.streaming.rows.identity().is_repeatable;
        while let Some(at) = self.waiting.front().copied() {
            let record = &self.records[at];
            match self.streaming.rows.line(record) {
                // These records are refused in each attempt, so the token does not have to cover them.
                Err(failure) => self.attempt.refused.push((at, failure)),
                Ok(_)
                    if is_repeatable && self.channel.has(RecordPosition::from(&record.origin)) => {}
                Ok(line) if !records.is_empty() && bytes_max < body.len() + line.len() => break,
                Ok(line) => {
                    body.extend(line);
                    records.push(at);
                }
            }
            self.waiting.pop_front();
        }
        let position = |at: &usize| RecordPosition::from(&self.records[*at].origin);
        let (first, last) = (position(records.first()?), position(records.last()?));
        let progress = self.channel.progress(first, last);
        Some(RowsRequest { records, body: body.into(), start: first, progress })
    }

    /// Sends a request. Returns the request and the error if it contains an invalid record or is too large.
    async fn append(
        &mut self,
        part: RowsRequest,
    ) -> Result<Option<(RowsRequest, Failure)>, Interruption> {
        let continuation = self.continuation.take().unwrap_or_default();
        self.posts += 1;
        let (client, now) = (&self.streaming.client, self.streaming.clock.now());
        let tokens = (part.start, &part.progress);
        let sent = client.append(&self.name, &continuation, tokens, part.body.clone());
        let stop = match sent.await.map(|reply| response::appended(&reply, now)) {
            Ok(AppendOutcome::Accepted(next)) => {
                self.continuation = Some(next);
                self.in_flight.push_back(part);
                return Ok(None);
            }
            Ok(AppendOutcome::InvalidRecord(failure)) if self.posts < POSTS_MAX => {
                return Ok(Some((part, failure)));
            }
            Ok(AppendOutcome::Lost(failure)) => Interruption::Lost(failure),
            Ok(AppendOutcome::InvalidRecord(failure)) => {
                Interruption::TemporaryError(TemporaryError { failure, pause: None })
            }
            Ok(AppendOutcome::TemporaryError(error)) | Err(error) => {
                Interruption::TemporaryError(error)
            }
        };
        self.in_flight.push_back(part);
        Err(stop)
    }

    /// Halves a request until the invalid record is found.
    fn split(&mut self, part: RowsRequest, failure: &Failure) {
        if let [at] = part.records[..] {
            self.attempt.refused.push((at, failure.clone()));
            self.channel.end_range();
            self.body_bytes_max = self.streaming.limits.body_bytes_max;
            return;
        }
        self.body_bytes_max = part.body.len() / 2;
        part.records.iter().rev().for_each(|at| self.waiting.push_front(*at));
    }

    /// Waits until all sent rows are committed, or the time is over.
    async fn commit(&mut self) -> Result<(), Interruption> {
        let Limits { commit_max, poll_first, .. } = self.streaming.limits;
        let deadline = Instant::now() + commit_max;
        let mut wait = poll_first;
        while !self.in_flight.is_empty() {
            sleep(wait).await;
            wait = (wait * 2).min(POLL_MAX);
            let status = self.streaming.client.status(&self.name).await;
            let is_late = deadline <= Instant::now();
            match status {
                Ok(Some(status)) => {
                    self.record_commit(&status);
                    if !self.in_flight.is_empty() && !status.is_active() {
                        let what = status.code.unwrap_or_default();
                        let failure = Failure::new("Snowflake.ChannelLost", &what);
                        return Err(Interruption::Lost(failure));
                    }
                }
                Ok(None) => {
                    let what = "The channel no longer exists.";
                    return Err(Interruption::Lost(Failure::new("Snowflake.ChannelLost", what)));
                }
                Err(error) if is_late => return Err(Interruption::TemporaryError(error)),
                // The status is requested again.
                Err(_) => {}
            }
            if is_late && !self.in_flight.is_empty() {
                let failure = response::not_committed();
                return Err(Interruption::TemporaryError(TemporaryError { failure, pause: None }));
            }
        }
        Ok(())
    }

    /// Records the outcome of committed requests. If Snowflake refused some of their rows, all of their records
    /// count as refused.
    fn record_commit(&mut self, status: &ChannelStatus) {
        let is_committed =
            |part: &RowsRequest| status.committed.as_deref() == Some(&*part.progress.to_string());
        let Some(at) = self.in_flight.iter().position(is_committed) else { return };
        let refused = self.channel.new_errors(status);
        let parts: Vec<RowsRequest> = self.in_flight.drain(..=at).collect();
        let Some(last) = parts.last() else { return };
        self.channel.record_commit(last.progress.clone(), 0 < refused);
        if 0 < refused {
            let records: Vec<usize> = parts.into_iter().flat_map(|part| part.records).collect();
            let failure = response::refused_rows(status, refused, records.len());
            let refused = records.into_iter().map(|at| (at, failure.clone()));
            self.attempt.refused.extend(refused);
        }
    }

    /// Puts the records of uncommitted requests back to the front of the queue.
    fn put_back(&mut self) {
        let in_flight = std::mem::take(&mut self.in_flight);
        let records = in_flight.into_iter().flat_map(|part| part.records).collect::<Vec<_>>();
        records.into_iter().rev().for_each(|at| self.waiting.push_front(at));
    }

    fn retry_rest(&mut self, error: &TemporaryError) {
        self.put_back();
        let first = self.waiting.front().map(|at| RecordPosition::from(&self.records[*at].origin));
        self.channel.set_retried(first);
        let failure = &error.failure;
        self.attempt.retry.extend(self.waiting.drain(..).map(|at| (at, failure.clone())));
        self.attempt.pause = error.pause;
    }
}

#[cfg(test)]
mod tests;
