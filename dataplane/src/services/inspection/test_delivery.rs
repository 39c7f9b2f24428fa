//! TestDelivery: a dry run of a delivery stream, on a record of the request or of the source.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{
    AdditionalPermission, Body, Permission, ResourceTarget, ResourceType, invalid_argument,
};
use bytes::Bytes;
use catalog::Stream;
use delivery::{DRY_RUN_BYTES_MAX, DataStart, DryRun, DryRunResult};
use k8s_openapi::ByteString;
use model::{
    DeliveryRecord, Offset, Origin, SequenceNumber, Shard, ShardId, ShardPosition, UnixMillis,
};
use resource_catalog::DeliveryStream;
use serde::{Deserialize, Serialize};
use shard::ReadRequest;
use tokio::time::timeout;
use ts_rs::TS;

use super::queue::WorkQueue;
use super::{Call, InspectionService, named};

static DRY_RUNS: WorkQueue = WorkQueue::new(8, 1);
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The open shards in which the newest record is looked for.
const SHARDS_MAX: usize = 16;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Request {
    data: Option<ByteString>,
    sequence_number: Option<String>,
}

pub(super) enum Input {
    Data(Bytes),
    Stored(SequenceNumber),
    Newest,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DryRunReply {
    #[ts(type = "string")]
    data: ByteString,
    results: Vec<DryRunPart>,
    dropped: usize,
    is_incomplete: bool,
}

#[derive(Serialize, TS)]
#[serde(tag = "Type", rename_all = "UPPERCASE", rename_all_fields = "PascalCase")]
enum DryRunPart {
    Passed(DryRunData),
    Sent(DryRunData),
    Refused { code: &'static str, message: String },
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DryRunData {
    #[ts(type = "string")]
    data: ByteString,
    bytes: usize,
    object_key: Option<String>,
}

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<Arc<DeliveryStream>>, Input), ApiError> {
    let catalog = &*call.service.catalogs.delivery_streams;
    let target = named(call, ResourceType::DELIVERY_STREAM, catalog)?;
    let input = match call.decode()? {
        Request { data: Some(data), sequence_number: None } => {
            return Ok((target, Input::Data(data.0.into())));
        }
        Request { data: None, sequence_number: Some(number) } => {
            let invalid = |why| invalid_argument(format!("SequenceNumber: {why}"));
            Input::Stored(number.parse().map_err(invalid)?)
        }
        Request { data: None, sequence_number: None } => Input::Newest,
        _ => return Err(invalid_argument("Set Data or SequenceNumber, and not both.")),
    };
    let read = target.resource().map(|delivery| match delivery.is_direct_put() {
        true => AdditionalPermission::read_delivery_stream(Some(delivery.name.clone())),
        false => AdditionalPermission::read_stream(delivery.source()),
    });
    Ok((target.requiring(read), input))
}

pub(super) async fn run(
    service: &InspectionService,
    delivery: Arc<DeliveryStream>,
    input: Input,
) -> Result<Body<DryRunReply>, ApiError> {
    let admitted = DRY_RUNS.admit()?;
    let late = |what: &str| ApiError::new(ErrorCode::ServiceUnavailableException, what);
    let record = timeout(WAIT_MAX, find_record(service, &delivery, input)).await;
    let mut record = record.map_err(|_| late("The source does not respond; try again."))??;
    if DRY_RUN_BYTES_MAX < record.data.len() {
        let (bytes, kib) = (record.data.len(), DRY_RUN_BYTES_MAX >> 10);
        let what = format!("The record has {bytes} bytes. A dry run takes at most {kib} KiB.");
        return Err(invalid_argument(what));
    }
    // A stored record would keep its whole batch in memory while it waits.
    record.data = Bytes::copy_from_slice(&record.data);
    record.partition_key = Bytes::copy_from_slice(&record.partition_key);
    let data = ByteString(record.data.to_vec());
    let found = admitted.run(move || delivery::dry_run(&delivery, record)).await?;
    let DryRun { results, dropped, is_incomplete } = found.map_err(invalid_argument)?;
    let results = results.into_iter().map(part).collect();
    Ok(Body(DryRunReply { data, results, dropped, is_incomplete }))
}

fn part(result: DryRunResult) -> DryRunPart {
    let with_data = |DataStart { start, bytes }, object_key| DryRunData {
        data: ByteString(start.into()),
        bytes,
        object_key,
    };
    match result {
        DryRunResult::Passed { data, object_key } => {
            DryRunPart::Passed(with_data(data, object_key))
        }
        DryRunResult::Sent { data } => DryRunPart::Sent(with_data(data, None)),
        DryRunResult::Refused { code, message } => DryRunPart::Refused { code, message },
    }
}

async fn find_record(
    service: &InspectionService,
    delivery: &DeliveryStream,
    input: Input,
) -> Result<DeliveryRecord, ApiError> {
    let source = || {
        service.source_of(delivery).ok_or_else(|| invalid_argument("The source does not exist."))
    };
    match input {
        Input::Data(data) => {
            let now = service.clock.now();
            let origin = origin(ShardId(0), now, Offset::FIRST, now);
            Ok(DeliveryRecord { data, partition_key: Bytes::new(), origin })
        }
        Input::Stored(number) => {
            let (source, missing) = (source()?, "The source no longer has this record.");
            let found = match (source.shards.get(number.shard()), number.position()) {
                (Some(shard), ShardPosition::Record(offset)) => {
                    read(service, &source, shard, Some(offset)).await?
                }
                _ => None,
            };
            let found = found.filter(|record| record.origin.sequence_number == number);
            found.ok_or_else(|| invalid_argument(missing))
        }
        Input::Newest => {
            let (source, mut newest) = (source()?, None::<DeliveryRecord>);
            let shards: Vec<&Shard> = source.shards.owners().take(SHARDS_MAX).collect();
            for shard in shards {
                let found = read(service, &source, shard, None).await?;
                newest = newest.into_iter().chain(found).max_by_key(|it| it.origin.arrival);
            }
            newest.ok_or_else(|| invalid_argument("No record was found in the source; paste one."))
        }
    }
}

/// Reads the record at an offset, or else the newest one.
async fn read(
    service: &InspectionService,
    source: &Stream,
    shard: &Shard,
    offset: Option<Offset>,
) -> Result<Option<DeliveryRecord>, ApiError> {
    let unavailable = || {
        let what = format!("Shard {} cannot be read at the moment; try again.", shard.id);
        ApiError::new(ErrorCode::ServiceUnavailableException, what)
    };
    let handle = service.shards.find(source.uid, shard.id).ok_or_else(unavailable)?;
    let from = match offset {
        Some(offset) => offset,
        None => {
            let end = handle.end_offset().await.map_err(|_| unavailable())?;
            Offset(end.0.saturating_sub(1))
        }
    };
    let (wait, charged) = (Duration::ZERO, false);
    let request = ReadRequest { from, bytes_max: 1, records_max: 1, wait, charged };
    let reply = handle.read(request).await.map_err(|_| unavailable())?;
    Ok(reply.owned_records().next().map(|record| DeliveryRecord {
        origin: origin(shard.id, shard.created, record.offset, record.timestamp),
        data: record.data,
        partition_key: record.partition_key,
    }))
}

fn origin(shard: ShardId, created: UnixMillis, offset: Offset, arrival: UnixMillis) -> Origin {
    let sequence_number = SequenceNumber::of_record(shard, created, offset, arrival);
    Origin { shard, offset, sub: 0, sequence_number, arrival }
}
