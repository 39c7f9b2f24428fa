//! The starting position for reads, which GetShardIterator and SubscribeToShard share.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Identity, internal, invalid_argument};
use catalog::Stream;
use model::{
    Offset, SequenceNumber, SequenceNumberError, Shard, ShardId, ShardPosition, ShardState,
    StreamName, UnixMillis,
};
use shard::ShardHandle;

use crate::errors::{self, no_such_shard, shard_not_found};
use crate::service::StreamsService;
use crate::shapes::listed_shards;
use crate::stream_ref::check_name;

const SEQUENCE_NUMBER_PATTERN: &str = r"0|([1-9]\d{0,128})";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PositionType {
    AtSequenceNumber,
    AfterSequenceNumber,
    AtTimestamp,
    TrimHorizon,
    Latest,
}

const TYPES: [(&str, PositionType); 5] = [
    ("AFTER_SEQUENCE_NUMBER", PositionType::AfterSequenceNumber),
    ("LATEST", PositionType::Latest),
    ("AT_TIMESTAMP", PositionType::AtTimestamp),
    ("AT_SEQUENCE_NUMBER", PositionType::AtSequenceNumber),
    ("TRIM_HORIZON", PositionType::TrimHorizon),
];

/// A position in a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Position {
    At(SequenceNumber),
    After(SequenceNumber),
    Timestamp(UnixMillis),
    TrimHorizon,
    Latest,
}

/// The members of a request that define a position, with their paths.
pub(crate) struct RequestedPosition<'a> {
    pub(crate) operation: &'static str,
    pub(crate) type_path: &'static str,
    pub(crate) type_text: Option<&'a str>,
    pub(crate) number_path: &'static str,
    pub(crate) number_text: Option<&'a str>,
    pub(crate) timestamp: Option<UnixMillis>,
}

/// The values of a request that meets the constraints of the model.
pub(crate) struct ParsedPosition {
    position_type: Option<PositionType>,
    number: Option<Result<SequenceNumber, SequenceNumberError>>,
}

/// Checks a required member with the id of a shard.
pub(crate) fn check_shard_id(checks: &mut Violations, path: &str, text: Option<&str>) {
    let text = checks.required(path, text);
    check_name(checks, path, text);
}

/// Parses the id of a shard in a request.
pub(crate) fn parse_shard_id(
    text: Option<&str>,
    stream: &StreamName,
    identity: &Identity,
) -> Result<ShardId, ApiError> {
    let text = text.unwrap_or_default();
    ShardId::from_request(text).map_err(|_| shard_not_found(text, stream, identity))
}

/// Finds a shard that is visible to clients.
pub(crate) fn find_shard<'a>(
    service: &StreamsService,
    stream: &'a Stream,
    id: ShardId,
) -> Result<&'a Shard, ApiError> {
    let found = listed_shards(stream, service.retention_time()).find(|shard| shard.id == id);
    found.ok_or_else(|| no_such_shard(id, &stream.name, service.identity()))
}

/// Refuses times in the future.
pub(crate) fn check_past(at: UnixMillis, now: UnixMillis) -> Result<UnixMillis, ApiError> {
    if at <= now {
        return Ok(at);
    }
    Err(invalid_argument(format!(
        "The timestampInMillis parameter cannot be greater than the currentTimestampInMillis. timestampInMillis: {at}, currentTimestampInMillis: {now}"
    )))
}

impl RequestedPosition<'_> {
    /// Checks the constraints of the model.
    pub(crate) fn check(&self, checks: &mut Violations) -> ParsedPosition {
        let text = checks.required(self.type_path, self.type_text);
        let position_type = checks.one_of(self.type_path, text, &TYPES);
        let number = self.number_text.map(str::parse::<SequenceNumber>);
        let is_number = number != Some(Err(SequenceNumberError::NotANumber));
        checks.pattern(self.number_path, self.number_text, SEQUENCE_NUMBER_PATTERN, is_number);
        ParsedPosition { position_type, number }
    }

    /// Returns the position. Fails if the sequence number or the timestamp do not match the position type, or if the
    /// sequence number belongs to another shard.
    pub(crate) fn position(
        &self,
        service: &StreamsService,
        stream: &Stream,
        shard: &Shard,
        checked: ParsedPosition,
    ) -> Result<Position, ApiError> {
        let position_type = checked.position_type.unwrap_or(PositionType::Latest);
        let parse = |number| self.parse_number(service, stream, shard, number);
        match (position_type, checked.number) {
            (PositionType::AtSequenceNumber, Some(number)) => parse(number).map(Position::At),
            (PositionType::AfterSequenceNumber, Some(number)) => {
                let number = parse(number)?;
                match number.position() {
                    ShardPosition::End => Err(invalid_argument(
                        "Invalid SequenceNumber for ShardIteratorType AFTER_SEQUENCE_NUMBER, SequenceNumber has reached max possible value for the shard.",
                    )),
                    _ => Ok(Position::After(number)),
                }
            }
            (PositionType::AtTimestamp, None) => {
                let at = self.timestamp.ok_or_else(|| {
                    invalid_argument(
                        "Must specify timestampInMillis parameter for iterator of type AT_TIMESTAMP. Current request has no timestamp parameter.",
                    )
                })?;
                check_past(at, service.now()).map(Position::Timestamp)
            }
            (PositionType::TrimHorizon, None) => Ok(Position::TrimHorizon),
            (PositionType::Latest, None) => Ok(Position::Latest),
            (_, number) => Err(invalid_argument(format!(
                "Must either specify (1) AT_SEQUENCE_NUMBER or AFTER_SEQUENCE_NUMBER and StartingSequenceNumber or (2) TRIM_HORIZON or LATEST and no StartingSequenceNumber. Request specified {} and {} StartingSequenceNumber.",
                self.type_text.unwrap_or_default(),
                if number.is_some() { "also a" } else { "no" },
            ))),
        }
    }

    /// Checks that a sequence number belongs to this shard.
    fn parse_number(
        &self,
        service: &StreamsService,
        stream: &Stream,
        shard: &Shard,
        number: Result<SequenceNumber, SequenceNumberError>,
    ) -> Result<SequenceNumber, ApiError> {
        let invalid = |why: &str| {
            invalid_argument(format!(
                "StartingSequenceNumber {} used in {} on shard {} in stream {} under account {} is invalid{why}.",
                self.number_text.unwrap_or_default(),
                self.operation,
                shard.id,
                stream.name,
                service.identity().account
            ))
        };
        let number = number.map_err(|_| invalid(""))?;
        if number.shard() != shard.id {
            return Err(invalid_argument(format!(
                "Invalid StartingSequenceNumber. It encodes {}, while it was used in a call to a shard with {}",
                number.shard(),
                shard.id
            )));
        }
        if !number.belongs_to(shard.id, shard.created) {
            return Err(invalid(" because it did not come from this stream"));
        }
        Ok(number)
    }
}

/// True if a record with this offset has been stored.
pub(crate) async fn is_stored(
    handle: &ShardHandle,
    offset: Offset,
) -> Result<bool, shard::ReadError> {
    Ok(offset < handle.progress().commit_end || offset < handle.end_offset().await?)
}

/// The offset of the first record at or after `position`.
pub(crate) async fn resolve_offset(
    handle: &ShardHandle,
    shard: &Shard,
    position: Position,
) -> Result<Offset, ApiError> {
    let failed = |error: shard::ReadError| match error {
        shard::ReadError::Unavailable(why) => errors::unavailable(shard.id, &why),
        shard::ReadError::NoKey(_) => errors::key_error(&error),
        shard::ReadError::Throttled(_) => internal(&error),
    };
    let end = async || match shard.state {
        ShardState::Closed { end, .. } => Ok(end),
        _ => handle.end_offset().await.map_err(failed),
    };
    // A reader that waited for a future offset would miss all records before it.
    if let Position::At(number) | Position::After(number) = position
        && let ShardPosition::Record(offset) | ShardPosition::After(offset) = number.position()
        && !is_stored(handle, offset).await.map_err(failed)?
    {
        // A forced recovery can have lost the record. It closes the log before the catalog has the children.
        let is_closed = handle.progress().machine.closed_at().is_some();
        if is_closed || matches!(shard.state, ShardState::Closed { .. }) {
            return end().await;
        }
        return Err(invalid_argument(format!(
            "The sequence number {number} is invalid: shard {} has no such record yet.",
            shard.id
        )));
    }
    let after = |offset: Offset| Offset(offset.0.saturating_add(1));
    match position {
        Position::At(number) => match number.position() {
            ShardPosition::Start => Ok(Offset::FIRST),
            ShardPosition::Record(offset) => Ok(offset),
            ShardPosition::After(offset) => Ok(after(offset)),
            ShardPosition::End => end().await,
        },
        Position::After(number) => match number.position() {
            ShardPosition::Start => Ok(Offset::FIRST),
            ShardPosition::Record(offset) | ShardPosition::After(offset) => Ok(after(offset)),
            ShardPosition::End => end().await,
        },
        Position::Timestamp(at) => handle.offset_at(at).await.map_err(failed),
        Position::TrimHorizon => handle.start_offset().await.map_err(failed),
        Position::Latest => end().await,
    }
}
