//! Repeats attempts until the destination has accepted everything, or the time for retries is over.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connectors::text::one_line;
use connectors::{Backoff, ObjectMetadata, Store};
use model::{DeliveryRecord, UnixMillis};
use tokio::time::Instant;

use super::status::ShardStatus;
use crate::columns::{ColumnConverter, Columns};
use crate::context::Context;
use crate::destination::{Batch, BatchOutcome, Failure, LoadError, Sink, TableLoader};

/// A record that its destination refused, or did not accept in time.
#[derive(Debug)]
pub(crate) struct Undelivered {
    pub(crate) record: DeliveryRecord,
    pub(crate) failure: Failure,
    pub(crate) attempts: u32,
    pub(crate) last_attempt: UnixMillis,
}

/// Delivers a batch. Returns the records that the destination refused, or did not accept within the time for
/// retries. As in AWS for HTTP endpoints and Splunk, this time does not include the waits for answers.
pub(crate) async fn deliver(
    context: &Context,
    status: &ShardStatus,
    sink: &dyn Sink,
    mut batch: Batch,
    retry_for: Duration,
) -> Vec<Undelivered> {
    let backoff = Backoff::new(retry_for);
    let mut undelivered = Vec::new();
    let mut has_accepted = false;
    let spent = status.straggler_time();
    // The part of the current outage in which the destination had a request to answer.
    let mut answering = Duration::ZERO;
    for attempts in 1.. {
        let sent = Instant::now();
        let BatchOutcome { refused, retry, pause } = sink.deliver(&batch).await;
        answering += sent.elapsed();
        let last_attempt = context.clock.now();
        if refused.len() + retry.len() < batch.records.len() {
            status.end_outage();
            has_accepted = true;
        }
        let refusal = refused.first().map(|(_, failure)| failure.message.clone());
        let mut give_up = |failures: Vec<(usize, Failure)>| {
            let fate = |(at, failure): (usize, Failure)| {
                let record = batch.records.get(at)?.clone();
                Some(Undelivered { record, failure, attempts, last_attempt })
            };
            undelivered.extend(failures.into_iter().filter_map(fate));
        };
        give_up(refused);
        let Some((_, failure)) = retry.first() else {
            match refusal.filter(|_| !has_accepted) {
                Some(what) => status.record_failure(last_attempt, &what, true),
                None => status.record_success(),
            }
            break;
        };
        let what = failure.message.clone();
        // The outage may have begun with an earlier batch. Once it is longer than the time for retries, each
        // batch gets one attempt and then goes to the backup, as fast as records are read.
        let outage = status.outage();
        // An outage that begins with this answer does not include the wait for it.
        answering = answering.min(outage);
        let waited = outage.saturating_sub(answering);
        let elapsed = waited + if has_accepted { spent } else { Duration::ZERO };
        // Stragglers always get a second attempt.
        let tried = if attempts == 1 { waited } else { elapsed };
        let Some(next) = backoff.next(attempts - 1, tried, (context.random)()) else {
            give_up(retry);
            // If no record was accepted, the destination is failing, and earlier records may not have been
            // stragglers.
            status.set_straggler_time(has_accepted.then(|| (spent + waited).min(retry_for)));
            status.record_failure(last_attempt, &what, true);
            break;
        };
        // The destination may ask for a longer pause, but the pause ends with the time for retries.
        let left = retry_for.saturating_sub(elapsed);
        let pause = next.max(pause.unwrap_or_default().min(left));
        status.record_failure(last_attempt, &what, false);
        batch.records =
            retry.iter().filter_map(|(at, _)| batch.records.get(*at).cloned()).collect();
        tokio::time::sleep(pause).await;
    }
    undelivered
}

/// Uploads an object, and retries until it succeeds. `encoding` is the Content-Encoding of the bytes.
pub(crate) async fn put(
    context: &Context,
    status: &ShardStatus,
    store: &dyn Store,
    (key, metadata): (&str, ObjectMetadata<'_>),
    bytes: Bytes,
) {
    let attempt = || async {
        store.put(key, bytes.clone(), metadata).await.map_err(|error| one_line(&error))
    };
    until_done(context, status, attempt).await;
}

/// Retries without limit. The errors of `attempt` are for people.
pub(crate) async fn until_done<T, F: Future<Output = Result<T, String>>>(
    context: &Context,
    status: &ShardStatus,
    attempt: impl Fn() -> F,
) -> T {
    let (backoff, task) = (Backoff::endless(), status.begin_task());
    let mut retries = 0;
    let done = loop {
        match attempt().await {
            Ok(done) => break done,
            Err(message) => task.record_failure(context.clock.now(), retries + 1, &message),
        }
        let pause = backoff.next(retries, Duration::ZERO, (context.random)());
        tokio::time::sleep(pause.unwrap_or_default()).await;
        retries += 1;
    };
    task.finish();
    done
}

/// Returns the converter for a new window. Waits until the columns are known.
pub(crate) async fn converter(
    context: &Context,
    status: &ShardStatus,
    columns: &Columns,
) -> Arc<ColumnConverter> {
    let task = status.begin_task();
    loop {
        match columns.converter().await {
            Ok(converter) => {
                task.finish();
                return converter;
            }
            Err(failure) => {
                task.record_failure(context.clock.now(), failure.attempts, &failure.message);
                tokio::time::sleep_until(failure.next).await;
            }
        }
    }
}

/// Loads objects into a table. As in AWS, the time for retries includes the attempts.
///
/// # Errors
/// Returns the last error when the time for retries is over. The objects are probably not loaded.
pub(crate) async fn load(
    context: &Context,
    status: &ShardStatus,
    loader: &dyn TableLoader,
    manifest_key: &str,
    retry_for: Duration,
) -> Result<(), LoadError> {
    let backoff = Backoff::new(retry_for);
    let (mut attempts, mut failures) = (0, 0);
    loop {
        let Err(error) = loader.load(manifest_key, &mut failures).await else {
            status.end_outage();
            status.record_success();
            return Ok(());
        };
        let pause = backoff.next(attempts, status.outage(), (context.random)());
        status.record_failure(context.clock.now(), &one_line(&*error), pause.is_none());
        let Some(pause) = pause else { return Err(error) };
        attempts += 1;
        tokio::time::sleep(pause).await;
    }
}

#[cfg(test)]
mod tests;
