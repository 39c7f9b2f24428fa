//! Writes results to streams, delivery streams and functions.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

use catalog::RecordLimits;
use connectors::{OutputFunction, StreamError, StreamRecord, Streams, records_per_request};
use resources::delivery_stream::LambdaTransform;
use tokio::time::Instant;

use crate::context::Context;
use crate::source::InputSource;
use crate::status::StatusReport;

/// The pause before records are put again. It doubles as long as none is accepted.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(100);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(5);
/// The pause between two log lines about a destination that accepts nothing.
const REPORT_PAUSE: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Destination {
    Stream(String),
    DeliveryStream(String),
    Function(Box<LambdaTransform>),
}

impl Destination {
    /// True if this is the source of an input.
    pub(crate) fn is(&self, source: &InputSource) -> bool {
        match (self, source) {
            (Destination::Stream(name), InputSource::Stream(source))
            | (Destination::DeliveryStream(name), InputSource::DeliveryStream(source)) => {
                name == source.as_str()
            }
            _ => false,
        }
    }

    /// The error is a message for people.
    pub(crate) fn open(&self, context: &Context, application: &str) -> Result<Target, String> {
        Ok(match self {
            Destination::Stream(name) => Target::Stream(name.clone()),
            Destination::DeliveryStream(name) => Target::DeliveryStream(name.clone()),
            Destination::Function(lambda) => {
                let arn = context.arn("kinesisanalytics", &format!("application/{application}"));
                let (environment, region) = (&context.environment, &context.region);
                let function = OutputFunction::new(environment, lambda, arn, region);
                let function = function.map_err(|error| error.to_string())?;
                Target::Function(Box::new(function), lambda.function_arn.clone())
            }
        })
    }
}

/// An open destination.
pub(crate) enum Target {
    Stream(String),
    DeliveryStream(String),
    Function(Box<OutputFunction>, String),
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Stream(name) => write!(f, "the stream {name}"),
            Target::DeliveryStream(name) => {
                write!(f, "the delivery stream {name}, which must exist and have no source")
            }
            Target::Function(_, arn) => write!(f, "the function {arn}"),
        }
    }
}

/// The size of a request to a stream. It is large, because each request waits for the disk.
const STREAM_REQUEST_BYTES: usize = 4 << 20;

impl Target {
    /// Divides records into the parts for [`put`](Self::put).
    pub(crate) fn requests<'a>(
        &self,
        context: &Context,
        mut records: &'a [StreamRecord],
    ) -> impl Iterator<Item = &'a [StreamRecord]> {
        let stream = match self {
            Target::Stream(name) => name.parse().ok().and_then(|name| context.catalog.get(&name)),
            Target::DeliveryStream(name) => {
                name.parse().ok().and_then(|name| context.sources.get(&name))
            }
            Target::Function(..) => None,
        };
        // A shard with limits would accept a large request, and then refuse other producers for long.
        let is_unlimited =
            stream.is_some_and(|stream| stream.settings.limits == RecordLimits::Unlimited);
        std::iter::from_fn(move || {
            let mut bytes = 0;
            let fits = |record: &&StreamRecord| {
                bytes += self.request_bytes(record);
                bytes <= STREAM_REQUEST_BYTES
            };
            let count = match is_unlimited {
                false => self.small_request(records),
                true => records.iter().take_while(fits).count().max(1),
            };
            records.split_off(..count)
        })
    }

    /// The number of records at the start that a function or a shard with AWS's limits accepts at once.
    fn small_request(&self, records: &[StreamRecord]) -> usize {
        records_per_request(records.iter().map(|record| self.request_bytes(record)))
    }

    /// The size of a record in a request.
    fn request_bytes(&self, record: &StreamRecord) -> usize {
        match self {
            Target::Stream(_) | Target::DeliveryStream(_) => {
                record.data.len() + record.partition_key.len()
            }
            // Base64 and its members, within Lambda's limit.
            Target::Function(..) => record.data.len() * 3 / 2 + 200,
        }
    }

    /// Puts records, and repeats those that are not accepted. Returns the number of records that are too large for the stream,
    /// which are lost.
    pub(crate) async fn put(
        &self,
        context: &Context,
        application: &str,
        status: &StatusReport,
        records: &[StreamRecord],
    ) -> u64 {
        let mut too_large = 0;
        let mut pause = RETRY_PAUSE_MIN;
        let mut last_report: Option<Instant> = None;
        // The records that were not accepted, in their order. They are put again in small requests.
        let (mut waiting, mut attempt) = (VecDeque::new(), 0);
        let mut records = Cow::Borrowed(records);
        while !records.is_empty() {
            let results = self.try_put(context, &records, attempt).await;
            let (mut left, mut reason) = (Vec::new(), None);
            for (record, result) in records.iter().zip(results) {
                match result {
                    Ok(()) => {}
                    Err(StreamError::TooLarge(why)) => {
                        tracing::error!(
                            application,
                            "a result is lost, because it is too large for {self}: {why}"
                        );
                        too_large += 1;
                    }
                    Err(StreamError::Busy(why)) => {
                        reason = Some((why, true));
                        left.push(record.clone());
                    }
                    Err(StreamError::Unavailable(why)) => {
                        reason = Some((why, false));
                        left.push(record.clone());
                    }
                }
            }
            if left.len() < records.len() {
                pause = RETRY_PAUSE_MIN;
            }
            if let Some((reason, is_busy)) = reason {
                let is_due = last_report.is_none_or(|last| REPORT_PAUSE <= last.elapsed());
                if is_due && !is_busy {
                    status.set_error(Some(format!("waiting for {self}: {reason}")));
                    tracing::warn!(application, "an SQL application waits for {self}: {reason}");
                    last_report = Some(Instant::now());
                }
                tokio::time::sleep(pause).await;
                (pause, attempt) = ((pause * 2).min(RETRY_PAUSE_MAX), attempt + 1);
            }
            left.into_iter().rev().for_each(|record| waiting.push_front(record));
            let count = self.small_request(waiting.make_contiguous()).min(waiting.len());
            records = waiting.drain(..count).collect();
        }
        if last_report.is_some() {
            status.set_error(None);
        }
        too_large
    }

    async fn try_put(
        &self,
        context: &Context,
        records: &[StreamRecord],
        attempt: u32,
    ) -> Vec<Result<(), StreamError>> {
        let (streams, name): (&dyn Streams, &str) = match self {
            Target::Stream(name) => (&*context.environment.streams, name),
            Target::DeliveryStream(name) => (&*context.delivery_streams, name),
            Target::Function(function, _) => {
                let accepted = function.deliver(records, attempt).await;
                let result = |record: &StreamRecord| match &accepted {
                    Ok(accepted) if accepted.contains(&record.partition_key) => Ok(()),
                    Ok(_) => {
                        Err(StreamError::Unavailable("the function did not return Ok".to_owned()))
                    }
                    Err(why) => Err(StreamError::Unavailable(why.clone())),
                };
                return records.iter().map(result).collect();
            }
        };
        streams.put(name, records).await
    }
}
