//! Conversions between the shard's types and those of the protocol.

use std::time::Duration;

use peer::PeerError;
use shard_log::Batch;
use wire::{ReceivedBatch, Records, Refusal, Reply};

use crate::error::{AppendError, ReadError, Unavailable};
use crate::handle::{Progress, ReadReply, ReadRequest};
use crate::machine::StateMachine;

/// Begins the text of `Refusal::Failed` for a write that was not stored. Version 1 of the protocol has one code for
/// both outcomes, and earlier nodes send no prefix, so a failure without it counts as unknown.
pub(super) const NOT_STORED: &str = "not stored: ";

/// Begins the text of `Refusal::Failed` for `Unavailable::Bucket`, so that callers of all versions can show it.
pub(super) const BUCKET: &str = "tiered storage: ";

pub(super) fn refusal_of_append(error: AppendError) -> Refusal {
    match error {
        AppendError::Closed => Refusal::Closed,
        AppendError::Throttled(pause) => Refusal::Throttled(millis(pause)),
        AppendError::Unavailable(Unavailable::Failed(why)) => {
            Refusal::Failed(format!("{NOT_STORED}{why}"))
        }
        AppendError::Unavailable(why) => refusal(why),
        AppendError::Unknown(why) => Refusal::Failed(why.to_string()),
        AppendError::NoKey(number) => Refusal::NoKey(number),
        AppendError::TooManyConsumers => Refusal::TooManyConsumers,
        AppendError::NotHeld => Refusal::NotHeld,
        AppendError::Duplicate(receipts) => Refusal::Duplicate(receipts),
        AppendError::Replayed(marks) => Refusal::Replayed(marks),
        AppendError::ReceiptsForgotten(end) => Refusal::ReceiptsForgotten(end),
    }
}

pub(super) fn refusal_of_read(error: ReadError) -> Refusal {
    match error {
        ReadError::Throttled(pause) => Refusal::Throttled(millis(pause)),
        ReadError::NoKey(number) => Refusal::NoKey(number),
        ReadError::Unavailable(why) => refusal(why),
    }
}

pub(super) fn refusal(why: Unavailable) -> Refusal {
    match why {
        Unavailable::DiskFull => Refusal::DiskFull,
        Unavailable::Failed(why) | Unavailable::Unreachable(why) => {
            Refusal::Failed(why.to_string())
        }
        Unavailable::Bucket(why) => Refusal::Failed(format!("{BUCKET}{why}")),
        Unavailable::NotLeader => Refusal::NotLeader,
        Unavailable::Stopped => Refusal::NotHere,
    }
}

/// Returns the error for a write that did not get its expected reply.
pub(super) fn append_error(result: Result<Reply, PeerError>) -> AppendError {
    let refusal = match result {
        Ok(Reply::Refused(refusal)) => refusal,
        Ok(other) => return AppendError::Unknown(unexpected(&other).into()),
        Err(unsent @ PeerError::Unreachable(_)) => return Unavailable::from(unsent).into(),
        Err(sent) => return AppendError::Unknown(sent.to_string().into()),
    };
    match refusal {
        Refusal::Closed => AppendError::Closed,
        Refusal::Throttled(millis) => AppendError::Throttled(Duration::from_millis(millis)),
        Refusal::NoKey(number) => AppendError::NoKey(number),
        Refusal::TooManyConsumers => AppendError::TooManyConsumers,
        Refusal::NotHeld => AppendError::NotHeld,
        Refusal::Duplicate(receipts) => AppendError::Duplicate(receipts),
        Refusal::Replayed(marks) => AppendError::Replayed(marks),
        Refusal::ReceiptsForgotten(end) => AppendError::ReceiptsForgotten(end),
        Refusal::Failed(why) => match why.strip_prefix(NOT_STORED) {
            Some(why) => Unavailable::Failed(why.into()).into(),
            None => AppendError::Unknown(why.into()),
        },
        other => AppendError::Unavailable(unavailable(other)),
    }
}

/// Returns the error for a read that did not get its expected reply.
pub(super) fn read_error(result: Result<Reply, PeerError>) -> ReadError {
    match result {
        Ok(Reply::Refused(Refusal::Throttled(millis))) => {
            ReadError::Throttled(Duration::from_millis(millis))
        }
        Ok(Reply::Refused(Refusal::NoKey(number))) => ReadError::NoKey(number),
        Ok(Reply::Refused(other)) => unavailable(other).into(),
        Ok(other) => Unavailable::Failed(unexpected(&other).into()).into(),
        Err(error) => Unavailable::from(error).into(),
    }
}

fn unexpected(reply: &Reply) -> String {
    format!("unexpected response from its node: {reply:?}")
}

impl From<PeerError> for Unavailable {
    fn from(error: PeerError) -> Unavailable {
        Unavailable::Unreachable(error.to_string().into())
    }
}

pub(super) fn unavailable(refusal: Refusal) -> Unavailable {
    match refusal {
        Refusal::DiskFull => Unavailable::DiskFull,
        Refusal::NotLeader => Unavailable::NotLeader,
        Refusal::Failed(why) => match why.strip_prefix(BUCKET) {
            Some(why) => Unavailable::Bucket(why.into()),
            None => Unavailable::Failed(why.into()),
        },
        Refusal::NotHere => {
            Unavailable::Failed("the shard has not been opened on its node yet".into())
        }
        Refusal::Closed => Unavailable::Failed("the shard is closed".into()),
        Refusal::Throttled(_) => Unavailable::Failed("the shard's throughput is exceeded".into()),
        Refusal::NoKey(number) => {
            Unavailable::Failed(format!("data key {number} of the stream is not available").into())
        }
        Refusal::TooManyConsumers => {
            Unavailable::Failed("the shard has too many checkpoints".into())
        }
        Refusal::NotHeld => {
            Unavailable::Failed("another process holds the lease of this consumer".into())
        }
        Refusal::Duplicate(_) | Refusal::Replayed(_) | Refusal::ReceiptsForgotten(_) => {
            Unavailable::Failed(unexpected(&Reply::Refused(refusal)).into())
        }
    }
}

pub(super) fn progress_to_wire(progress: &Progress) -> wire::Progress {
    let unavailable = match (progress.unavailable.clone(), progress.follower_fault) {
        (None | Some(Unavailable::NotLeader), _) if progress.lacks_space => Some(Refusal::DiskFull),
        (Some(Unavailable::NotLeader), Some(fault)) => Some(Refusal::Failed(fault.to_owned())),
        (unavailable, _) => unavailable.map(refusal),
    };
    wire::Progress {
        commit_end: progress.commit_end,
        tip_timestamp: progress.tip_timestamp,
        closed_at: progress.machine.closed_at(),
        unavailable: unavailable.or(progress.missing_key.map(Refusal::NoKey)),
        leader: progress.leader.clone(),
        uploaded_end: progress.machine.uploaded_end(),
    }
}

/// Checkpoints are not part of the protocol's progress, and a missing key is a reason like any other.
pub(super) fn progress_from_wire(progress: wire::Progress) -> Progress {
    Progress {
        commit_end: progress.commit_end,
        tip_timestamp: progress.tip_timestamp,
        machine: StateMachine::closed(progress.closed_at).with_uploaded_end(progress.uploaded_end),
        unavailable: progress.unavailable.map(unavailable),
        missing_key: None,
        lacks_space: false,
        log: None,
        leader: progress.leader,
        has_caught_up: false,
        follower_fault: None,
        replica: wire::ReplicaState::Stopped,
    }
}

pub(super) fn records(reply: &ReadReply) -> Records {
    let batch = |batch: &Batch| ReceivedBatch {
        base_offset: batch.header().base_offset,
        timestamp: batch.header().timestamp,
        is_sealed: batch.is_sealed(),
        payload: batch.payload().clone(),
    };
    Records {
        from: reply.from,
        end: reply.end,
        progress: progress_to_wire(&reply.progress),
        batches: reply.batches.iter().map(batch).collect(),
    }
}

pub(super) fn reply(records: Records, request: &ReadRequest) -> ReadReply {
    let batch = |batch: ReceivedBatch| {
        Batch::received(batch.base_offset, batch.timestamp, batch.is_sealed, batch.payload)
    };
    ReadReply {
        batches: records.batches.into_iter().map(batch).collect(),
        from: records.from,
        end: records.end,
        bytes_max: request.bytes_max,
        records_max: request.records_max,
        progress: progress_from_wire(records.progress),
        _reservation: None,
    }
}

fn millis(pause: Duration) -> u64 {
    u64::try_from(pause.as_millis()).unwrap_or(u64::MAX)
}
