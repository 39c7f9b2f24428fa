//! Replies of a node.

use bytes::{BufMut, Bytes};
use membership::{MemberId, Members};
use model::{LogSizes, Offset, ShardLoad, TierStatus, UnixMillis};

use crate::body::{
    Progress, ReceivedBatch, Refusal, get_bytes, get_hash_key, get_offset, get_progress,
    get_refusal, get_text, get_u8, get_u16, get_u32, get_u64, put_bytes, put_progress, put_refusal,
};
use crate::{
    DecodeError, REPLICATION_VERSION, SOURCE_POSITION_BYTES_MAX, TIER_VERSION, begin, end,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The version that both ends use from now on.
    Hello(u16),
    /// To `Append`: the records are durable.
    Appended {
        /// The offset of the first record. The others follow without gaps.
        first: Offset,
        /// The arrival time of all records.
        timestamp: UnixMillis,
    },
    /// To `Read`.
    Records(Records),
    /// To `OffsetAt` and `StartOffset`.
    Offset(Offset),
    /// To `Follow`, after each change.
    Progress(Progress),
    /// To `Close`. Closing again returns the same.
    Closed {
        /// The offset after the last record.
        end: Offset,
        at: UnixMillis,
    },
    /// To `GetNodeInfo`.
    Node {
        /// True when the node's kernel refuses io_uring and the node uses blocking calls instead.
        is_io_uring_refused: bool,
    },
    /// To `Load`; `None` for the first call, because a rate needs two.
    Load(Option<ShardLoad>),
    /// To `Claim`: the caller holds the lease.
    Claimed {
        /// True when another process has tried to claim the lease since it was last renewed.
        is_wanted: bool,
    },
    /// To `Checkpoint`; `None` if the checkpoint does not exist.
    Checkpoint(Option<Offset>),
    /// To `GetTime`.
    Time(UnixMillis),
    /// To `GetTailBytes`; `None` if the size is unknown.
    TailBytes(Option<u64>),
    /// To `SourcePosition`; empty if none is stored.
    SourcePosition(String),
    /// To `PlanRestore`: the shards, origins and boundaries, as JSON of a stream's status.
    RestorePlan(Bytes),
    /// To `ListFormerStreams`, as JSON.
    FormerStreams(Bytes),
    /// To `GetLogInfo`.
    Log(LogInfo),
    /// To `GetSizes`.
    Sizes(LogSizes),
    /// To `GetTierStatus`.
    TierStatus(TierStatus),
    Done,
    Refused(Refusal),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogInfo {
    pub id: u64,
    /// `None` for a log that is not replicated, and for a new replica. In the frame, they are JSON, as in the log.
    pub members: Option<Members>,
    pub replica: ReplicaState,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReplicaState {
    /// The log is no replica, or is being opened again.
    #[default]
    Stopped,
    /// The log is damaged or outdated, and never takes part in its group again.
    Lost,
    Running(ReplicaInfo),
}

impl ReplicaState {
    #[must_use]
    pub fn running(self) -> Option<ReplicaInfo> {
        match self {
            ReplicaState::Running(replica) => Some(replica),
            ReplicaState::Stopped | ReplicaState::Lost => None,
        }
    }
}

/// A replica and the end of its log, committed or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaInfo {
    pub member: MemberId,
    pub last_term: u64,
    pub last_index: u64,
    /// The offset after the last record.
    pub end: Offset,
    /// False while the replica is being filled.
    pub can_survive: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Records {
    /// The offset at which the read started.
    pub from: Offset,
    /// The offset after the last committed record.
    pub end: Offset,
    pub progress: Progress,
    /// The batches, in order; the first may begin before `from`.
    pub batches: Vec<ReceivedBatch>,
}

mod kind {
    pub(super) const HELLO: u8 = 129;
    pub(super) const APPENDED: u8 = 130;
    pub(super) const RECORDS: u8 = 131;
    pub(super) const OFFSET: u8 = 132;
    pub(super) const PROGRESS: u8 = 133;
    pub(super) const CLOSED: u8 = 134;
    pub(super) const DONE: u8 = 135;
    pub(super) const REFUSED: u8 = 136;
    pub(super) const NODE: u8 = 137;
    pub(super) const LOAD: u8 = 138;
    pub(super) const CLAIMED: u8 = 139;
    pub(super) const CHECKPOINT: u8 = 140;
    pub(super) const LOG: u8 = 141;
    pub(super) const SIZES: u8 = 142;
    pub(super) const TIER_STATUS: u8 = 143;
    pub(super) const SOURCE_POSITION: u8 = 144;
    pub(super) const RESTORE_PLAN: u8 = 145;
    pub(super) const FORMER_STREAMS: u8 = 146;
    pub(super) const TIME: u8 = 147;
    pub(super) const TAIL_BYTES: u8 = 148;
}

const BODY_BYTES: usize = 64;
const PROBLEM_BYTES_MAX: usize = 64 << 10;
const MEMBERS_BYTES_MAX: usize = 64 << 10;
/// The fields around a batch's payload.
const BATCH_HEAD_BYTES: usize = 8 + 8 + 1 + 4;

impl Reply {
    /// Removes what an older caller could not decode. It takes a replica that does not lead for a node that is starting.
    #[must_use]
    pub fn in_version(mut self, version: u16) -> Reply {
        if let Reply::Progress(progress) | Reply::Records(Records { progress, .. }) = &mut self
            && version < TIER_VERSION
        {
            progress.uploaded_end = Offset::FIRST;
        }
        let refusal = match &mut self {
            _ if REPLICATION_VERSION <= version => None,
            Reply::Progress(progress) | Reply::Records(Records { progress, .. }) => {
                progress.leader = None;
                progress.unavailable.as_mut()
            }
            Reply::Refused(refusal) => Some(refusal),
            _ => None,
        };
        if let Some(refusal @ Refusal::NotLeader) = refusal {
            *refusal = Refusal::NotHere;
        }
        self
    }

    /// The frame of this reply; `id` is that of the call.
    #[must_use]
    pub fn encode(&self, id: u64) -> Bytes {
        let frame = |kind| begin(id, kind, BODY_BYTES);
        let body = match self {
            Reply::Hello(version) => {
                let mut body = frame(kind::HELLO);
                body.put_u16_le(*version);
                body
            }
            Reply::Appended { first, timestamp } => {
                let mut body = frame(kind::APPENDED);
                body.put_u64_le(first.0);
                body.put_u64_le(timestamp.0);
                body
            }
            Reply::Records(records) => encode_records(id, records),
            Reply::Offset(offset) => {
                let mut body = frame(kind::OFFSET);
                body.put_u64_le(offset.0);
                body
            }
            Reply::Progress(progress) => {
                let mut body = frame(kind::PROGRESS);
                put_progress(&mut body, progress);
                body
            }
            Reply::Closed { end, at } => {
                let mut body = frame(kind::CLOSED);
                body.put_u64_le(end.0);
                body.put_u64_le(at.0);
                body
            }
            Reply::Node { is_io_uring_refused } => {
                let mut body = frame(kind::NODE);
                body.put_u8(u8::from(*is_io_uring_refused));
                body
            }
            Reply::Load(load) => {
                let mut body = frame(kind::LOAD);
                if let Some(load) = load {
                    body.put_u64_le(load.bytes_per_second);
                    body.put_u64_le(load.records_per_second);
                    body.put_u8(u8::from(load.is_settled));
                    if let Some(median) = load.median {
                        body.put_u128_le(median.0);
                    }
                }
                body
            }
            Reply::Claimed { is_wanted } => {
                let mut body = frame(kind::CLAIMED);
                body.put_u8(u8::from(*is_wanted));
                body
            }
            Reply::TailBytes(bytes) => {
                let mut body = frame(kind::TAIL_BYTES);
                bytes.iter().for_each(|bytes| body.put_u64_le(*bytes));
                body
            }
            Reply::Time(time) => {
                let mut body = frame(kind::TIME);
                body.put_u64_le(time.0);
                body
            }
            Reply::Checkpoint(next) => {
                let mut body = frame(kind::CHECKPOINT);
                if let Some(next) = next {
                    body.put_u64_le(next.0);
                }
                body
            }
            Reply::FormerStreams(streams) => {
                let mut body = frame(kind::FORMER_STREAMS);
                put_bytes(&mut body, streams);
                body
            }
            Reply::RestorePlan(plan) => {
                let mut body = frame(kind::RESTORE_PLAN);
                put_bytes(&mut body, plan);
                body
            }
            Reply::SourcePosition(position) => {
                let mut body = frame(kind::SOURCE_POSITION);
                put_bytes(&mut body, position.as_bytes());
                body
            }
            Reply::Log(LogInfo { id, members, replica }) => {
                let mut body = frame(kind::LOG);
                body.put_u64_le(*id);
                put_bytes(
                    &mut body,
                    &serde_json::to_vec(members).expect("members have a JSON form"),
                );
                encode_replica(&mut body, *replica);
                body
            }
            Reply::Sizes(sizes) => {
                let mut body = frame(kind::SIZES);
                body.put_u64_le(sizes.record_bytes);
                body.put_u64_le(sizes.disk_bytes);
                body.put_u64_le(sizes.reclaimable_bytes);
                body
            }
            Reply::TierStatus(status) => {
                let mut body = frame(kind::TIER_STATUS);
                body.put_u64_le(status.bucket_bytes);
                put_bytes(&mut body, status.problem.as_deref().unwrap_or_default().as_bytes());
                body
            }
            Reply::Done => frame(kind::DONE),
            Reply::Refused(refusal) => {
                let mut body = frame(kind::REFUSED);
                put_refusal(&mut body, refusal);
                body
            }
        };
        end(body, 0)
    }
}

fn encode_replica(body: &mut bytes::BytesMut, replica: ReplicaState) {
    match replica {
        ReplicaState::Stopped => {}
        ReplicaState::Lost => body.put_u8(0),
        ReplicaState::Running(ReplicaInfo { member, last_term, last_index, end, can_survive }) => {
            body.put_u8(1);
            [member, last_term, last_index, end.0].into_iter().for_each(|it| body.put_u64_le(it));
            body.put_u8(u8::from(can_survive));
        }
    }
}

fn encode_records(id: u64, records: &Records) -> bytes::BytesMut {
    let bytes = |batch: &ReceivedBatch| BATCH_HEAD_BYTES + batch.payload.len();
    let total: usize = records.batches.iter().map(bytes).sum();
    let mut body = begin(id, kind::RECORDS, BODY_BYTES + total);
    body.put_u64_le(records.from.0);
    body.put_u64_le(records.end.0);
    put_progress(&mut body, &records.progress);
    body.put_u32_le(u32::try_from(records.batches.len()).expect("fewer batches than bytes"));
    for batch in &records.batches {
        body.put_u64_le(batch.base_offset.0);
        body.put_u64_le(batch.timestamp.0);
        body.put_u8(u8::from(batch.is_sealed));
        put_bytes(&mut body, &batch.payload);
    }
    body
}

pub(crate) fn decode(kind: u8, mut body: Bytes) -> Result<Reply, DecodeError> {
    if !(kind::HELLO..=kind::TAIL_BYTES).contains(&kind) {
        return Err(DecodeError::Kind(kind));
    }
    let reply = decode_body(kind, &mut body);
    reply.filter(|_| body.is_empty()).ok_or(DecodeError::Malformed(kind))
}

fn decode_body(kind: u8, body: &mut Bytes) -> Option<Reply> {
    Some(match kind {
        kind::HELLO => Reply::Hello(get_u16(body)?),
        kind::APPENDED => {
            Reply::Appended { first: get_offset(body)?, timestamp: UnixMillis(get_u64(body)?) }
        }
        kind::RECORDS => Reply::Records(decode_records(body)?),
        kind::OFFSET => Reply::Offset(get_offset(body)?),
        kind::PROGRESS => Reply::Progress(get_progress(body)?),
        kind::CLOSED => Reply::Closed { end: get_offset(body)?, at: UnixMillis(get_u64(body)?) },
        kind::LOG => {
            let id = get_u64(body)?;
            let json = get_bytes(body).filter(|json| json.len() <= MEMBERS_BYTES_MAX)?;
            let replica = decode_replica(body)?;
            Reply::Log(LogInfo { id, members: serde_json::from_slice(&json).ok()?, replica })
        }
        kind::SIZES => Reply::Sizes(LogSizes {
            record_bytes: get_u64(body)?,
            disk_bytes: get_u64(body)?,
            reclaimable_bytes: get_u64(body)?,
        }),
        kind::TIER_STATUS => Reply::TierStatus(TierStatus {
            bucket_bytes: get_u64(body)?,
            problem: Some(get_text(body, PROBLEM_BYTES_MAX)?).filter(|text| !text.is_empty()),
        }),
        kind::DONE => Reply::Done,
        kind::NODE => Reply::Node { is_io_uring_refused: get_u8(body)? != 0 },
        kind::REFUSED => Reply::Refused(get_refusal(body)?),
        kind::CLAIMED => Reply::Claimed { is_wanted: get_u8(body)? != 0 },
        kind::CHECKPOINT if body.is_empty() => Reply::Checkpoint(None),
        kind::CHECKPOINT => Reply::Checkpoint(Some(get_offset(body)?)),
        kind::TAIL_BYTES if body.is_empty() => Reply::TailBytes(None),
        kind::TAIL_BYTES => Reply::TailBytes(Some(get_u64(body)?)),
        kind::TIME => Reply::Time(UnixMillis(get_u64(body)?)),
        kind::SOURCE_POSITION => Reply::SourcePosition(get_text(body, SOURCE_POSITION_BYTES_MAX)?),
        kind::RESTORE_PLAN => Reply::RestorePlan(get_bytes(body)?),
        kind::FORMER_STREAMS => Reply::FormerStreams(get_bytes(body)?),
        kind::LOAD if body.is_empty() => Reply::Load(None),
        kind::LOAD => Reply::Load(Some(ShardLoad {
            bytes_per_second: get_u64(body)?,
            records_per_second: get_u64(body)?,
            is_settled: get_u8(body)? != 0,
            median: if body.is_empty() { None } else { Some(get_hash_key(body)?) },
        })),
        _ => return None,
    })
}

fn decode_replica(body: &mut Bytes) -> Option<ReplicaState> {
    match get_u8(body) {
        None => Some(ReplicaState::Stopped),
        Some(0) => Some(ReplicaState::Lost),
        Some(1) => Some(ReplicaState::Running(ReplicaInfo {
            member: get_u64(body)?,
            last_term: get_u64(body)?,
            last_index: get_u64(body)?,
            end: get_offset(body)?,
            can_survive: get_u8(body)? != 0,
        })),
        Some(_) => None,
    }
}

fn decode_records(body: &mut Bytes) -> Option<Records> {
    let (from, end) = (get_offset(body)?, get_offset(body)?);
    let progress = get_progress(body)?;
    let count = get_u32(body)? as usize;
    // The count is checked against the size of the body before memory is reserved.
    if body.len() / BATCH_HEAD_BYTES < count {
        return None;
    }
    let mut batches = Vec::with_capacity(count);
    for _ in 0..count {
        batches.push(ReceivedBatch {
            base_offset: get_offset(body)?,
            timestamp: UnixMillis(get_u64(body)?),
            is_sealed: get_u8(body)? != 0,
            payload: get_bytes(body)?,
        });
    }
    Some(Records { from, end, progress, batches })
}
