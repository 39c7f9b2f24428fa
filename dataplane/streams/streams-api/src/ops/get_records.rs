//! GetRecords. It returns the records after an iterator, and the iterator for the next call.

use std::sync::Arc;
use std::time::Duration;

use admission::Claim;
use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Encoding, ErrorCode};
use aws_service::{IntoReply, Permission, Reply, ReplyMemory, invalid_argument};
use catalog::{ShardMetric, Stream};
use model::{Offset, Shard, ShardState, UnixMillis, limits};
use serde::Deserialize;
use shard::{ReadError, ReadReply, ReadRequest};

use crate::errors::{self, check_dry_run, no_such_shard, rate_exceeded};
use crate::record_page::{Next, RecordPage};
use crate::resource::Arn;
use crate::service::StreamsService;
use crate::shapes::ChildShard;
use crate::target::{Call, StreamTarget};
use crate::token;

/// The most that a read returns: 10 MiB of records, with their framing.
const READ_BYTES_MAX: usize = 11 << 20;
/// With pages of this size, a consumer reads as fast as with larger ones.
const AMPLE_PAGE_BYTES: usize = 4 << 20;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    shard_iterator: Option<String>,
    limit: Option<i64>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    dry_run: Option<bool>,
}

/// The response before its encoding. It holds the records as they were read, so that encoding makes the first copy.
pub(crate) struct ReadRecords {
    pub(crate) read: ReadReply,
    pub(crate) shard: Shard,
    pub(crate) next_shard_iterator: Option<String>,
    pub(crate) millis_behind_latest: u64,
    child_shards: Vec<ChildShard>,
    _memory: Claim,
}

/// A valid request.
pub(crate) struct GetRecords {
    pub(crate) iterator: token::ShardIterator,
    pub(crate) limit: Option<i64>,
    dry_run: Option<bool>,
    pub(crate) memory: ReplyMemory,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("get").on("records").open_to_other_accounts();

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, GetRecords), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let text = checks.required("shardIterator", request.shard_iterator.as_deref());
    checks.length("shardIterator", text, 1..=512);
    checks.range("limit", request.limit, 1..=limits::GET_RECORDS_MAX as i64);
    let arn = Arn::check_stream(&mut checks, "streamARN", request.stream_arn.as_deref());
    checks.finish()?;

    let iterator = token::ShardIterator::decode(text.unwrap_or_default())
        .map_err(|_| invalid_argument("Invalid ShardIterator."))?;
    check_age(&iterator, call.service.now())?;
    if arn.is_some_and(|name| name != iterator.stream) {
        return Err(invalid_argument("StreamARN names another stream than ShardIterator."));
    }
    let target = StreamTarget::with_shard(call, iterator.stream.clone(), iterator.shard);
    let Request { limit, dry_run, .. } = request;
    Ok((target, GetRecords { iterator, limit, dry_run, memory: call.memory(|it| &it.pages) }))
}

/// Waits for the memory of a read, and returns it with the limit for that read.
pub(crate) async fn reserve(
    service: &StreamsService,
    (stream, shard): (&Stream, &Shard),
    from: Offset,
    ReplyMemory { budgets, client }: &ReplyMemory,
) -> Result<(Claim, usize), ApiError> {
    let handle = service.handle(stream, shard)?;
    let reserved = async {
        // There is memory for only a few large reads, so they must not hold it while they wait for a bucket.
        handle.prefetch(from).await?;
        handle.reserve_read(from, (READ_BYTES_MAX, 1), &budgets.reading, client).await
    };
    reserved.await.map_err(|error| read_error(service, stream, shard, error))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    GetRecords { iterator, limit, dry_run, memory }: GetRecords,
) -> Result<ReadRecords, ApiError> {
    let (stream, shard) = find_shard(service, stream, &iterator)?;
    check_dry_run("GetRecords", dry_run)?;
    let limit = limit.and_then(|limit| usize::try_from(limit).ok());
    let limit = limit.unwrap_or(limits::GET_RECORDS_MAX);
    let (claim, reserved) = reserve(service, (&stream, &shard), iterator.offset, &memory).await?;
    let (records_max, bytes_max) = RecordPage::limits(memory.page_bytes(), limit);
    let request = ReadRequest {
        from: iterator.offset,
        bytes_max: bytes_max.min(reserved).min(limits::GET_RECORDS_BYTES_MAX),
        records_max,
        wait: Duration::ZERO,
        charged: true,
    };
    let read = read(service, &stream, &shard, request).await?;

    let (mut count, mut bytes, mut last) = (0, 0, None);
    for (record, timestamp) in read.records() {
        count += 1;
        bytes += record.data.len();
        last = Some((record.offset, timestamp));
    }
    let has_more = last.is_some_and(|(offset, _)| offset.advance(1) < read.progress.commit_end);
    if has_more && count < limit {
        memory.budgets.unsent.improve_offer(AMPLE_PAGE_BYTES);
    }
    let metrics = &service.options.metrics;
    metrics.count_get_records(&stream.name, count, bytes);
    metrics.count_shard_metric(&stream, shard.id, ShardMetric::OutgoingBytes, bytes as u64);
    metrics.count_shard_metric(&stream, shard.id, ShardMetric::OutgoingRecords, count as u64);
    let age = last.map_or(Duration::ZERO, |(_, timestamp)| service.now().since(timestamp));
    metrics.set_shard_age(&stream, shard.id, age);
    Ok(ReadRecords::new(service, &stream, shard, iterator, (read, claim), last))
}

/// The shard that an iterator belongs to.
pub(crate) fn find_shard(
    service: &StreamsService,
    stream: Arc<Stream>,
    iterator: &token::ShardIterator,
) -> Result<(Arc<Stream>, Shard), ApiError> {
    let missing = || no_such_shard(iterator.shard, &iterator.stream, service.identity());
    let stream = service.check_serving(stream).map_err(|_| missing())?;
    let shard = stream.shards.get(iterator.shard).ok_or_else(missing)?.clone();
    if stream.origins.iter().any(|origin| origin.uid() == Some(iterator.uid.0))
        && stream.uid != iterator.uid
    {
        // Consumers answer this error with a new iterator from their last sequence number.
        let message =
            "Iterator expired. The stream has been restored since the iterator was created.";
        return Err(ApiError::new(ErrorCode::ExpiredIteratorException, message));
    }
    if stream.uid != iterator.uid {
        // A new iterator can belong to a stream that another process has just created with the same name.
        if stream.created <= iterator.issued {
            return Err(missing());
        }
        return Err(invalid_argument(format!(
            "StartingSequenceNumber used in GetRecords on shard {} in stream {} under account {} is invalid because it did not come from this stream.",
            shard.id,
            stream.name,
            service.identity().account
        )));
    }
    Ok((stream, shard))
}

fn check_age(iterator: &token::ShardIterator, now: UnixMillis) -> Result<(), ApiError> {
    if now <= iterator.issued.saturating_add(limits::SHARD_ITERATOR_LIFETIME) {
        return Ok(());
    }
    Err(ApiError::new(
        ErrorCode::ExpiredIteratorException,
        format!(
            "Iterator expired. The iterator was created at time {} while right now it is {} which is further in the future than the tolerated delay of {} milliseconds.",
            date_text(iterator.issued),
            date_text(now),
            limits::SHARD_ITERATOR_LIFETIME.as_millis()
        ),
    ))
}

/// A time as AWS writes it in this error: `Thu Jan 01 00:00:00 UTC 1970`.
fn date_text(at: UnixMillis) -> String {
    const DAYS: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let day = usize::try_from(at.as_seconds() / 86_400 % 7).unwrap_or_default();
    // Such as 19700101T000000Z.
    let text = auth::timestamp(at);
    let month = text[4..6].parse::<usize>().ok().and_then(|month| MONTHS.get(month - 1));
    format!(
        "{} {} {} {}:{}:{} UTC {}",
        DAYS[day],
        month.copied().unwrap_or_default(),
        &text[6..8],
        &text[9..11],
        &text[11..13],
        &text[13..15],
        &text[..4]
    )
}

pub(crate) async fn read(
    service: &StreamsService,
    stream: &Stream,
    shard: &Shard,
    request: ReadRequest,
) -> Result<ReadReply, ApiError> {
    let handle = service.handle(stream, shard)?;
    handle.read(request).await.map_err(|error| read_error(service, stream, shard, error))
}

fn read_error(
    service: &StreamsService,
    stream: &Stream,
    shard: &Shard,
    error: ReadError,
) -> ApiError {
    match error {
        ReadError::Throttled(_) => {
            service.options.metrics.count_throttled_read(&stream.name);
            let metric = ShardMetric::ReadProvisionedThroughputExceeded;
            service.options.metrics.count_shard_metric(stream, shard.id, metric, 1);
            rate_exceeded(shard.id, &stream.name, service.identity())
        }
        ReadError::NoKey(_) => errors::key_error(&error),
        ReadError::Unavailable(why) => errors::unavailable(shard.id, &why),
    }
}

impl ReadRecords {
    /// `last` is the record after which the next call continues.
    pub(crate) fn new(
        service: &StreamsService,
        stream: &Stream,
        shard: Shard,
        iterator: token::ShardIterator,
        (read, memory): (ReadReply, Claim),
        last: Option<(Offset, UnixMillis)>,
    ) -> ReadRecords {
        let next = last.map_or(read.from(), |(offset, _)| offset.advance(1));
        let caught_up = read.progress.commit_end <= next;
        let is_end = match shard.state {
            ShardState::Closed { end, .. } => end <= next,
            _ => false,
        };
        // The lag is the age of the last record that was read. Without one, it is the age of the newest record of the
        // shard.
        let reached = last.map_or(read.progress.tip_timestamp, |(_, timestamp)| timestamp);
        let behind = if caught_up { Duration::ZERO } else { service.now().since(reached) };
        let children = stream.shards.children(shard.id).filter(|_| is_end);
        let issued = service.now();
        ReadRecords {
            next_shard_iterator: (!is_end)
                .then(|| token::ShardIterator { offset: next, issued, ..iterator }.encode()),
            millis_behind_latest: u64::try_from(behind.as_millis()).unwrap_or(u64::MAX),
            child_shards: children.map(ChildShard::of).collect(),
            read,
            shard,
            _memory: memory,
        }
    }
}

impl IntoReply for ReadRecords {
    fn into_reply(self, encoding: Encoding) -> Reply {
        let page = RecordPage {
            shard: &self.shard,
            records: self.read.records().collect(),
            next: self
                .next_shard_iterator
                .map_or(Next::Children(self.child_shards), Next::Iterator),
            millis_behind_latest: self.millis_behind_latest,
        };
        Reply::Body(page.encode(encoding))
    }
}
