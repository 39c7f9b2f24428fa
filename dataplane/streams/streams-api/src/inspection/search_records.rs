//! SearchRecords. It is GetRecords with a filter, for people: it counts neither towards the limits of the stream, nor in
//! the metrics that show whether its consumers keep up.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::codec::encode;
use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Encoding, ErrorCode, Timestamp};
use aws_service::{IntoReply, Reply, internal};
use catalog::Stream;
use model::{SequenceNumber, limits};
use serde::Serialize;
use shard::{OwnedRecord, ReadRequest};
use tokio::sync::Semaphore;
use ts_rs::TS;

pub(super) use crate::ops::get_records::PERMISSION;
use crate::ops::get_records::{self, GetRecords, ReadRecords};
use crate::search::{Conditions, Found};
use crate::service::StreamsService;
use crate::shapes::Record;
use crate::target::{Call, StreamTarget};

const READ_BYTES_MAX: usize = 4 << 20;

/// The searches of a process. Others are refused, because they would hold the memory for responses while they wait.
static SEARCHES: Semaphore = Semaphore::const_new(4);

pub(super) struct SearchedRecords(ReadRecords, Found);

pub(super) fn check(call: &Call<'_>) -> Result<(StreamTarget, (GetRecords, Conditions)), ApiError> {
    let conditions: Conditions = call.decode()?;
    let mut checks = Violations::new();
    checks.length("partitionKey", conditions.partition_key.as_deref(), 1..=256);
    checks.length("text", conditions.text.as_deref(), 1..=4_096);
    checks.length("jq", conditions.jq.as_deref(), 1..=4_096);
    checks.finish()?;
    let (target, request) = get_records::check(call)?;
    Ok((target, (request, conditions)))
}

pub(super) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (GetRecords { iterator, limit, memory, .. }, conditions): (GetRecords, Conditions),
) -> Result<SearchedRecords, ApiError> {
    let (stream, shard) = get_records::find_shard(service, stream, &iterator)?;
    let limit = limit.and_then(|limit| usize::try_from(limit).ok());
    let limit = limit.unwrap_or(limits::GET_RECORDS_MAX);
    let has_conditions = conditions != Conditions::default();
    let (claim, reserved) =
        get_records::reserve(service, (&stream, &shard), iterator.offset, &memory).await?;
    let request = ReadRequest {
        from: iterator.offset,
        bytes_max: READ_BYTES_MAX.min(reserved),
        records_max: if has_conditions { limits::GET_RECORDS_MAX } else { limit },
        wait: Duration::ZERO,
        charged: false,
    };
    let turn = has_conditions.then(|| SEARCHES.try_acquire()).transpose().map_err(|_| {
        let what = "Other searches are in progress; try again.";
        ApiError::new(ErrorCode::LimitExceededException, what)
    })?;
    let read = get_records::read(service, &stream, &shard, request).await?;
    let stored: Vec<OwnedRecord> = read.owned_records().collect();
    let search = service.search.expect("only the inspection service has this operation");
    let searching = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        search(&stored, conditions, limit)
    });
    let found = searching.await.map_err(|error| internal(&error))??;
    Ok(SearchedRecords(
        ReadRecords::new(service, &stream, shard, iterator, (read, claim), found.last),
        found,
    ))
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
#[ts(rename = "SearchProgress", optional_fields)]
pub(super) struct Output<'a> {
    /// They have the members of AWS's records.
    #[ts(skip)]
    records: Vec<Match<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_shard_iterator: Option<String>,
    millis_behind_latest: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_searched: Option<LastSearched>,
    #[serde(flatten)]
    counts: Found,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Match<'a> {
    #[serde(flatten)]
    record: Record<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sub_sequence_numbers: Option<Vec<usize>>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
struct LastSearched {
    sequence_number: String,
    #[ts(type = "number")]
    approximate_arrival_timestamp: Timestamp,
}

impl IntoReply for SearchedRecords {
    fn into_reply(self, encoding: Encoding) -> Reply {
        let SearchedRecords(page, mut counts) = self;
        let (mut matches, last) = (std::mem::take(&mut counts.matches), counts.last);
        let (shard, read) = (&page.shard, &page.read);
        let found = read.records().filter_map(|(record, timestamp)| {
            let sub_sequence_numbers = matches.remove(&record.offset)?;
            Some(Match { record: Record::of(shard, &record, timestamp), sub_sequence_numbers })
        });
        let output = Output {
            records: found.collect(),
            next_shard_iterator: page.next_shard_iterator.clone(),
            millis_behind_latest: page.millis_behind_latest,
            last_searched: last.map(|(offset, arrived)| LastSearched {
                sequence_number: SequenceNumber::of_record(
                    shard.id,
                    shard.created,
                    offset,
                    arrived,
                )
                .to_string(),
                approximate_arrival_timestamp: Timestamp(arrived),
            }),
            counts,
        };
        Reply::Body(encode(encoding, &output))
    }
}
