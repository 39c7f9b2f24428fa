//! Errors that only this service returns, with AWS's texts.

use std::fmt::Display;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Identity, ResourceKind};
use catalog::Phase;
use model::{ConsumerName, ShardId, StreamName};
use shard::Unavailable;

/// The name of a stream in error messages.
pub(crate) const STREAM: ResourceKind = aws_service::ResourceType::STREAM.kind;

/// Ends a valid request that has the parameter DryRun.
pub(crate) fn check_dry_run(operation: &str, dry_run: Option<bool>) -> Result<(), ApiError> {
    match dry_run {
        Some(true) => Err(ApiError::new(
            ErrorCode::DryRunOperationException,
            format!(
                "DryRunOperation validation succeeded while calling {operation} operation.: Request would have succeeded, but DryRun flag is set."
            ),
        )),
        _ => Ok(()),
    }
}

/// For texts that are no shard ids, and for shards to split or merge.
pub(crate) fn shard_not_found(shard: &str, name: &StreamName, identity: &Identity) -> ApiError {
    ApiError::new(
        ErrorCode::ResourceNotFoundException,
        format!(
            "Could not find shard {shard} in stream {name} under account {}.",
            identity.account
        ),
    )
}

/// For shards to read. AWS has another text for them.
pub(crate) fn no_such_shard(shard: ShardId, name: &StreamName, identity: &Identity) -> ApiError {
    ApiError::new(
        ErrorCode::ResourceNotFoundException,
        format!("Shard {shard} in stream {name} under account {} does not exist", identity.account),
    )
}

pub(crate) fn consumer_not_found(
    consumer: &ConsumerName,
    stream: &StreamName,
    identity: &Identity,
) -> ApiError {
    ApiError::new(
        ErrorCode::ResourceNotFoundException,
        format!(
            "Consumer {consumer} of stream {stream} under account {} not found.",
            identity.account
        ),
    )
}

pub(crate) fn rate_exceeded(shard: ShardId, name: &StreamName, identity: &Identity) -> ApiError {
    ApiError::new(
        ErrorCode::ProvisionedThroughputExceededException,
        format!(
            "Rate exceeded for shard {shard} in stream {name} under account {}.",
            identity.account
        ),
    )
}

/// AWS returns the same error when KMS does not have the key.
pub(crate) fn key_error(error: &dyn std::fmt::Display) -> ApiError {
    let message = format!("{error}. The key file is named by --encryption-key-file.");
    ApiError::new(ErrorCode::KmsNotFoundException, message)
}

/// All SDKs retry after this error.
pub(crate) fn unavailable(shard: ShardId, why: &Unavailable) -> ApiError {
    match why {
        Unavailable::Bucket(why) => {
            let message = format!("Older records of shard {shard} are unavailable: {why}.");
            ApiError::new(ErrorCode::ServiceUnavailable, message)
        }
        _ => unavailable_with_advice(shard, why, "Try again."),
    }
}

pub(crate) fn not_stored(shard: ShardId, why: &Unavailable) -> ApiError {
    unavailable_with_advice(shard, why, "The write was not stored; try again.")
}

pub(crate) fn outcome_unknown(shard: ShardId, why: &str) -> ApiError {
    let advice = "The write may have been stored; trying again can store it twice.";
    unavailable_with_advice(shard, why, advice)
}

fn unavailable_with_advice(shard: ShardId, why: impl Display, advice: &str) -> ApiError {
    let message = format!("Shard {shard} is unavailable: {why}. {advice}");
    ApiError::new(ErrorCode::ServiceUnavailable, message)
}

/// All SDKs retry after this error. On Kubernetes, a gateway creates the data key.
pub(crate) fn no_data_key_yet(name: &StreamName, identity: &Identity) -> ApiError {
    ApiError::new(
        ErrorCode::ServiceUnavailable,
        format!(
            "Stream {name} under account {} has no data key yet to encrypt records with; try again.",
            identity.account
        ),
    )
}

pub(crate) fn reshard_takes_long(name: &StreamName, identity: &Identity) -> ApiError {
    ApiError::new(
        ErrorCode::ServiceUnavailable,
        format!(
            "Stream {name} under account {} is still being resharded; try again.",
            identity.account
        ),
    )
}

pub(crate) fn phase_name(phase: Phase) -> &'static str {
    match phase {
        Phase::Creating => "CREATING",
        Phase::Active => "ACTIVE",
        Phase::Updating => "UPDATING",
        Phase::Deleting => "DELETING",
    }
}
