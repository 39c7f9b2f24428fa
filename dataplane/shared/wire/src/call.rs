//! Requests to a node.

use std::{iter, slice};

use bytes::{Buf, BufMut, Bytes};
use bytes_utils::SegmentedBuf;
use model::{NumberRange, Offset, PRODUCERS_MAX, Passed, RecordNumber, RequestPart, UnixMillis};

use crate::body::{
    POD_BYTES_MAX, Refusal, ShardRef, get_bytes, get_hash_key, get_offset, get_shard, get_text,
    get_u8, get_u16, get_u32, get_u64, put_bytes, put_bytes_length, put_shard,
};
use crate::{
    DecodeError, FOLLOW_STATE_VERSION, RECEIPTS_VERSION, REPLICATION_VERSION, RESTORE_VERSION,
    SIZES_VERSION, SOURCE_POSITION_BYTES_MAX, SOURCE_POSITION_VERSION, TAIL_BYTES_VERSION,
    TIER_VERSION, begin, end,
};

const CONSUMER_BYTES_MAX: usize = 128;

/// A request to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// The protocol versions that the caller supports, both ends inclusive.
    Hello {
        oldest: u16,
        newest: u16,
    },
    /// Append records atomically. Without records, only ask for receipts and high-water marks.
    Append {
        shard: ShardRef,
        record_count: u32,
        /// The records in the encoding of the log.
        records: Bytes,
        deduplication: Option<Deduplication>,
    },
    Read(Read),
    /// Get the offset of the first record that arrived at `timestamp` or later.
    OffsetAt {
        shard: ShardRef,
        timestamp: UnixMillis,
    },
    /// Get the offset of the oldest record that has not expired.
    StartOffset(ShardRef),
    /// Report the shard's progress now and after each change.
    Follow(ShardRef),
    /// As `Follow`, but without a report for new records alone. A writer needs only the leader and its state.
    FollowState(ShardRef),
    /// Claim or renew the lease of a consumer: one process at a time reads a shard for it.
    Claim {
        shard: ShardRef,
        consumer: String,
        holder: u64,
        /// Claim the lease only if no other process has held it for this number of milliseconds.
        vacant_for: u64,
    },
    Release {
        shard: ShardRef,
        consumer: String,
        holder: u64,
    },
    /// Get a checkpoint.
    Checkpoint {
        shard: ShardRef,
        name: String,
    },
    /// Get the time of the shard's clock, after the writes that it has received. Later records have no earlier time.
    GetTime(ShardRef),
    /// Store a checkpoint. Only the holder of the consumer's lease may.
    SetCheckpoint {
        shard: ShardRef,
        consumer: String,
        holder: u64,
        name: String,
        next: Offset,
    },
    /// Delete a consumer's checkpoints: those named `consumer` and `consumer/...`.
    ForgetConsumer {
        shard: ShardRef,
        consumer: String,
    },
    /// Create the shard's log if it does not exist, and open it.
    Open(ShardRef),
    /// Close the shard for good.
    Close {
        shard: ShardRef,
        /// The closing time to store. A shard that is closed already keeps its own.
        at: UnixMillis,
    },
    /// Delete the shard's log with all its records.
    Remove(ShardRef),
    /// Get the status of the node itself.
    GetNodeInfo,
    /// Report the traffic that a gateway forwarded to the shard of an on-demand stream.
    Passed {
        shard: ShardRef,
        /// With at most [`SAMPLES_MAX`] samples.
        passed: Passed,
    },
    /// Get the shard's load since this call was last made.
    Load {
        shard: ShardRef,
        /// The milliseconds without load after which a shard counts as settled.
        quiet_for: u64,
    },
    /// Get the id of the shard's log, and the members that this replica has applied.
    GetLogInfo(ShardRef),
    /// Get the sizes of the shard's log. Among replicas, only the leader answers.
    GetSizes(ShardRef),
    /// Get the state of the shard's tiered storage. Among replicas, only the leader answers.
    GetTierStatus(ShardRef),
    /// Download the first records of a read at this offset, if they are only in a bucket.
    Prefetch {
        shard: ShardRef,
        from: Offset,
    },
    /// Get the size of the records from this offset on, if they are few and in memory.
    GetTailBytes {
        shard: ShardRef,
        from: Offset,
    },
    /// Get the position in the source from which a mirror copies records.
    SourcePosition(ShardRef),
    /// Store this position. Only the holder of its lease may.
    SetSourcePosition {
        shard: ShardRef,
        holder: u64,
        position: String,
    },
    /// Read the shards with which the stream of this pending shard is restored.
    PlanRestore(ShardRef),
    /// List the former streams on the pod's volume that had the name of this stream. The shard is ignored.
    ListFormerStreams(ShardRef),
    /// Upload the last records of a deleted stream whose objects are retained. Unlike `Remove`, this keeps the log.
    Upload(ShardRef),
    /// Pass a message from the replica on the calling pod to the replica of the same log.
    Deliver {
        from: String,
        log: u64,
        /// The parts are sent without a copy, and arrive as one.
        message: Vec<Bytes>,
    },
}

pub const SAMPLES_MAX: usize = 512;

/// Asks a shard to refuse an append if a receipt or a high-water mark covers any of its records, and otherwise to keep these.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deduplication {
    pub part: Option<RequestPart>,
    /// At most [`PRODUCERS_MAX`].
    pub numbers: Vec<NumberRange>,
    /// An offset that the shard had reached before the first send. The shard refuses if it has forgotten later receipts.
    pub since: Option<Offset>,
    /// True if an earlier send may be stored.
    pub is_resend: bool,
    /// For a call without records: true if a shard that is open may answer.
    pub may_be_open: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Read {
    pub shard: ShardRef,
    pub from: Offset,
    /// Stop after the record with which the payload reaches this size.
    pub bytes_max: u32,
    pub records_max: u32,
    /// True when the read counts towards the shard's shared read throughput.
    pub is_charged: bool,
}

mod kind {
    pub(super) const HELLO: u8 = 1;
    pub(super) const APPEND: u8 = 2;
    pub(super) const READ: u8 = 3;
    pub(super) const OFFSET_AT: u8 = 4;
    pub(super) const START_OFFSET: u8 = 5;
    pub(super) const FOLLOW: u8 = 6;
    pub(super) const SET_CHECKPOINT: u8 = 7;
    pub(super) const FORGET_CONSUMER: u8 = 8;
    pub(super) const OPEN: u8 = 9;
    pub(super) const CLOSE: u8 = 10;
    pub(super) const REMOVE: u8 = 11;
    pub(super) const GET_NODE_INFO: u8 = 12;
    pub(super) const PASSED: u8 = 13;
    pub(super) const LOAD: u8 = 14;
    pub(super) const CLAIM: u8 = 15;
    pub(super) const RELEASE: u8 = 16;
    pub(super) const CHECKPOINT: u8 = 17;
    pub(super) const GET_LOG_INFO: u8 = 18;
    pub(super) const DELIVER: u8 = 19;
    pub(super) const GET_SIZES: u8 = 20;
    pub(super) const GET_TIER_STATUS: u8 = 21;
    pub(super) const PREFETCH: u8 = 22;
    pub(super) const SOURCE_POSITION: u8 = 23;
    pub(super) const SET_SOURCE_POSITION: u8 = 24;
    pub(super) const PLAN_RESTORE: u8 = 25;
    pub(super) const LIST_FORMER_STREAMS: u8 = 26;
    pub(super) const APPEND_ONCE: u8 = 27;
    pub(super) const GET_TIME: u8 = 28;
    pub(super) const FOLLOW_STATE: u8 = 29;
    pub(super) const GET_TAIL_BYTES: u8 = 30;
    pub(super) const UPLOAD: u8 = 31;
}

const BODY_BYTES: usize = 64 + RequestPart::ENCODED_BYTES_MAX;
const KEY_BYTES: usize = 16;

impl Call {
    /// The oldest version that has this call. A node closes the connection when it gets a call that it does not know.
    #[must_use]
    pub fn version(&self) -> u16 {
        match self {
            Call::Append { deduplication: Some(_), .. } | Call::GetTime(_) => RECEIPTS_VERSION,
            Call::FollowState(_) => FOLLOW_STATE_VERSION,
            Call::Upload(_) => crate::UPLOAD_VERSION,
            Call::GetTailBytes { .. } => TAIL_BYTES_VERSION,
            Call::GetLogInfo(_) | Call::Deliver { .. } => REPLICATION_VERSION,
            Call::GetSizes(_) => SIZES_VERSION,
            Call::GetTierStatus(_) | Call::Prefetch { .. } => TIER_VERSION,
            Call::SourcePosition(_) | Call::SetSourcePosition { .. } => SOURCE_POSITION_VERSION,
            Call::PlanRestore(_) | Call::ListFormerStreams(_) => RESTORE_VERSION,
            _ => 1,
        }
    }

    /// Adapts the call to a node with this version. Such a node may store a first send without a receipt.
    ///
    /// # Errors
    /// The node named `node` does not have the call.
    pub fn in_version(mut self, version: u16, node: &str) -> Result<Call, Refusal> {
        match &mut self {
            call if call.version() <= version => {}
            Call::Append { record_count: 0, .. }
            | Call::Append { deduplication: Some(Deduplication { is_resend: true, .. }), .. } => {
                return Err(Refusal::ReceiptsForgotten(Offset::FIRST));
            }
            Call::Append { deduplication, .. } => *deduplication = None,
            Call::FollowState(shard) => return Ok(Call::Follow(*shard)),
            // It is answered after the earlier writes too.
            Call::GetTime(shard) => {
                return Ok(Call::Checkpoint { shard: *shard, name: String::new() });
            }
            _ => return Err(Refusal::Failed(format!("{node} runs an older version of Leat"))),
        }
        Ok(self)
    }

    /// The frame of this call. Records are not copied.
    #[must_use]
    pub fn encode(&self, id: u64) -> impl Buf + use<> {
        let frame = |kind| begin(id, kind, BODY_BYTES);
        let of = |kind, shard: &ShardRef| {
            let mut body = frame(kind);
            put_shard(&mut body, *shard);
            body
        };
        let mut carried: &[Bytes] = &[];
        let body = match self {
            Call::Hello { oldest, newest } => {
                let mut body = frame(kind::HELLO);
                body.put_u16_le(*oldest);
                body.put_u16_le(*newest);
                body
            }
            Call::Append { shard, record_count, records, deduplication } => {
                let mut body =
                    of(deduplication.as_ref().map_or(kind::APPEND, |_| kind::APPEND_ONCE), shard);
                deduplication.iter().for_each(|it| put_deduplication(&mut body, it));
                body.put_u32_le(*record_count);
                put_bytes_length(&mut body, records.len());
                carried = slice::from_ref(records);
                body
            }
            Call::Read(read) => {
                let mut body = of(kind::READ, &read.shard);
                body.put_u64_le(read.from.0);
                body.put_u32_le(read.bytes_max);
                body.put_u32_le(read.records_max);
                body.put_u8(u8::from(read.is_charged));
                body
            }
            Call::OffsetAt { shard, timestamp } => {
                let mut body = of(kind::OFFSET_AT, shard);
                body.put_u64_le(timestamp.0);
                body
            }
            Call::StartOffset(shard) => of(kind::START_OFFSET, shard),
            Call::Follow(shard) => of(kind::FOLLOW, shard),
            Call::FollowState(shard) => of(kind::FOLLOW_STATE, shard),
            Call::GetTime(shard) => of(kind::GET_TIME, shard),
            Call::Claim { shard, consumer, holder, vacant_for } => {
                let mut body = of(kind::CLAIM, shard);
                put_bytes(&mut body, consumer.as_bytes());
                body.put_u64_le(*holder);
                body.put_u64_le(*vacant_for);
                body
            }
            Call::Release { shard, consumer, holder } => {
                let mut body = of(kind::RELEASE, shard);
                put_bytes(&mut body, consumer.as_bytes());
                body.put_u64_le(*holder);
                body
            }
            Call::Checkpoint { shard, name } => {
                let mut body = of(kind::CHECKPOINT, shard);
                put_bytes(&mut body, name.as_bytes());
                body
            }
            Call::SetCheckpoint { shard, consumer, holder, name, next } => {
                let mut body = of(kind::SET_CHECKPOINT, shard);
                put_bytes(&mut body, consumer.as_bytes());
                body.put_u64_le(*holder);
                put_bytes(&mut body, name.as_bytes());
                body.put_u64_le(next.0);
                body
            }
            Call::ForgetConsumer { shard, consumer } => {
                let mut body = of(kind::FORGET_CONSUMER, shard);
                put_bytes(&mut body, consumer.as_bytes());
                body
            }
            Call::Open(shard) => of(kind::OPEN, shard),
            Call::Close { shard, at } => {
                let mut body = of(kind::CLOSE, shard);
                body.put_u64_le(at.0);
                body
            }
            Call::Remove(shard) => of(kind::REMOVE, shard),
            Call::Upload(shard) => of(kind::UPLOAD, shard),
            Call::GetNodeInfo => frame(kind::GET_NODE_INFO),
            Call::Passed { shard, passed } => {
                let samples = &passed.samples[..passed.samples.len().min(SAMPLES_MAX)];
                let mut body = begin(id, kind::PASSED, BODY_BYTES + samples.len() * KEY_BYTES);
                put_shard(&mut body, *shard);
                body.put_u64_le(passed.bytes);
                body.put_u64_le(passed.records);
                body.put_u16_le(samples.len() as u16);
                samples.iter().for_each(|key| body.put_u128_le(key.0));
                body
            }
            Call::Load { shard, quiet_for } => {
                let mut body = of(kind::LOAD, shard);
                body.put_u64_le(*quiet_for);
                body
            }
            Call::GetLogInfo(shard) => of(kind::GET_LOG_INFO, shard),
            Call::GetSizes(shard) => of(kind::GET_SIZES, shard),
            Call::GetTierStatus(shard) => of(kind::GET_TIER_STATUS, shard),
            Call::GetTailBytes { shard, from } => {
                let mut body = of(kind::GET_TAIL_BYTES, shard);
                body.put_u64_le(from.0);
                body
            }
            Call::Prefetch { shard, from } => {
                let mut body = of(kind::PREFETCH, shard);
                body.put_u64_le(from.0);
                body
            }
            Call::PlanRestore(shard) => of(kind::PLAN_RESTORE, shard),
            Call::ListFormerStreams(shard) => of(kind::LIST_FORMER_STREAMS, shard),
            Call::SourcePosition(shard) => of(kind::SOURCE_POSITION, shard),
            Call::SetSourcePosition { shard, holder, position } => {
                let mut body = of(kind::SET_SOURCE_POSITION, shard);
                body.put_u64_le(*holder);
                put_bytes(&mut body, position.as_bytes());
                body
            }
            Call::Deliver { from, log, message } => {
                let mut body = frame(kind::DELIVER);
                put_bytes(&mut body, from.as_bytes());
                body.put_u64_le(*log);
                put_bytes_length(&mut body, message.iter().map(Bytes::len).sum());
                carried = message;
                body
            }
        };
        let head = end(body, carried.iter().map(Bytes::len).sum());
        SegmentedBuf::from_iter(iter::once(head).chain(carried.iter().cloned()))
    }
}

pub(crate) fn decode(kind: u8, mut body: Bytes) -> Result<Call, DecodeError> {
    if !(kind::HELLO..=kind::UPLOAD).contains(&kind) {
        return Err(DecodeError::Kind(kind));
    }
    let call = decode_body(kind, &mut body);
    call.filter(|_| body.is_empty()).ok_or(DecodeError::Malformed(kind))
}

fn put_deduplication(body: &mut impl BufMut, deduplication: &Deduplication) {
    let Deduplication { part, numbers, since, is_resend, may_be_open } = deduplication;
    body.put_u8(u8::from(part.is_some()));
    part.iter().for_each(|part| part.encode(body));
    body.put_u16_le(u16::try_from(numbers.len()).expect("an append has few producers"));
    for NumberRange { first, last } in numbers {
        first.encode(body);
        body.put_slice(&last.0);
    }
    body.put_u64_le(since.map_or(u64::MAX, |since| since.0));
    body.put_slice(&[*is_resend, *may_be_open].map(u8::from));
}

fn get_deduplication(body: &mut Bytes) -> Option<Deduplication> {
    let part = if get_u8(body)? == 0 { None } else { Some(RequestPart::decode(body)?) };
    let count = get_u16(body).filter(|count| usize::from(*count) <= PRODUCERS_MAX)?;
    let range = |_| {
        let mut range =
            NumberRange { first: RecordNumber::decode(body)?, last: Default::default() };
        body.try_copy_to_slice(&mut range.last.0).ok().map(|()| range)
    };
    let numbers = (0..count).map(range).collect::<Option<_>>()?;
    let since = Some(get_u64(body)?).filter(|since| *since != u64::MAX).map(Offset);
    let (is_resend, may_be_open) = (get_u8(body)? != 0, get_u8(body)? != 0);
    Some(Deduplication { part, numbers, since, is_resend, may_be_open })
}

fn decode_body(kind: u8, body: &mut Bytes) -> Option<Call> {
    if kind == kind::HELLO {
        return Some(Call::Hello { oldest: get_u16(body)?, newest: get_u16(body)? });
    }
    if kind == kind::GET_NODE_INFO {
        return Some(Call::GetNodeInfo);
    }
    if kind == kind::DELIVER {
        let (from, log) = (get_text(body, POD_BYTES_MAX)?, get_u64(body)?);
        return Some(Call::Deliver { from, log, message: vec![get_bytes(body)?] });
    }
    let shard = get_shard(body)?;
    Some(match kind {
        kind::APPEND | kind::APPEND_ONCE => {
            let deduplication =
                if kind == kind::APPEND { None } else { Some(get_deduplication(body)?) };
            let (record_count, records) = (get_u32(body)?, get_bytes(body)?);
            Call::Append { shard, record_count, records, deduplication }
        }
        kind::READ => Call::Read(Read {
            shard,
            from: get_offset(body)?,
            bytes_max: get_u32(body)?,
            records_max: get_u32(body)?,
            is_charged: get_u8(body)? != 0,
        }),
        kind::OFFSET_AT => Call::OffsetAt { shard, timestamp: UnixMillis(get_u64(body)?) },
        kind::START_OFFSET => Call::StartOffset(shard),
        kind::FOLLOW => Call::Follow(shard),
        kind::FOLLOW_STATE => Call::FollowState(shard),
        kind::GET_TIME => Call::GetTime(shard),
        kind::SET_CHECKPOINT => {
            let (consumer, holder) = (get_text(body, CONSUMER_BYTES_MAX)?, get_u64(body)?);
            let name = get_text(body, CONSUMER_BYTES_MAX)?;
            Call::SetCheckpoint { shard, consumer, holder, name, next: get_offset(body)? }
        }
        kind::FORGET_CONSUMER => {
            Call::ForgetConsumer { shard, consumer: get_text(body, CONSUMER_BYTES_MAX)? }
        }
        kind::OPEN => Call::Open(shard),
        kind::CLOSE => Call::Close { shard, at: UnixMillis(get_u64(body)?) },
        kind::REMOVE => Call::Remove(shard),
        kind::UPLOAD => Call::Upload(shard),
        kind::PASSED => {
            let (bytes, records) = (get_u64(body)?, get_u64(body)?);
            let count = usize::from(get_u16(body)?);
            if SAMPLES_MAX < count {
                return None;
            }
            let samples = (0..count).map(|_| get_hash_key(body)).collect::<Option<_>>()?;
            Call::Passed { shard, passed: Passed { bytes, records, samples } }
        }
        kind::LOAD => Call::Load { shard, quiet_for: get_u64(body)? },
        kind::CLAIM => {
            let (consumer, holder) = (get_text(body, CONSUMER_BYTES_MAX)?, get_u64(body)?);
            Call::Claim { shard, consumer, holder, vacant_for: get_u64(body)? }
        }
        kind::RELEASE => {
            let consumer = get_text(body, CONSUMER_BYTES_MAX)?;
            Call::Release { shard, consumer, holder: get_u64(body)? }
        }
        kind::CHECKPOINT => Call::Checkpoint { shard, name: get_text(body, CONSUMER_BYTES_MAX)? },
        kind::GET_LOG_INFO => Call::GetLogInfo(shard),
        kind::GET_SIZES => Call::GetSizes(shard),
        kind::GET_TIER_STATUS => Call::GetTierStatus(shard),
        kind::GET_TAIL_BYTES => Call::GetTailBytes { shard, from: Offset(get_u64(body)?) },
        kind::PREFETCH => Call::Prefetch { shard, from: Offset(get_u64(body)?) },
        kind::PLAN_RESTORE => Call::PlanRestore(shard),
        kind::LIST_FORMER_STREAMS => Call::ListFormerStreams(shard),
        kind::SOURCE_POSITION => Call::SourcePosition(shard),
        kind::SET_SOURCE_POSITION => {
            let (holder, position) = (get_u64(body)?, get_text(body, SOURCE_POSITION_BYTES_MAX)?);
            Call::SetSourcePosition { shard, holder, position }
        }
        _ => return None,
    })
}
