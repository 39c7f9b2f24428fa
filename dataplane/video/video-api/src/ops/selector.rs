//! The selectors of fragments by time, which several operations have.

use aws_protocol::shapes::{Anything, Nested, OneOf, shapes};
use aws_protocol::{ApiError, Timestamp};
use aws_service::invalid_argument;
use video_store::{FragmentRange, SelectorClock};

const CLOCKS: &[&str] = &["PRODUCER_TIMESTAMP", "SERVER_TIMESTAMP"];

shapes! {
    FragmentSelector {
        FragmentSelectorType: String, Never, OneOf(CLOCKS);
        TimestampRange: TimestampRange, Never, Nested;
    }
    TimestampRange {
        StartTimestamp: Timestamp, Never, Anything;
        EndTimestamp: Timestamp, Never, Anything;
    }
}

impl FragmentSelector {
    pub(crate) fn clock(&self) -> SelectorClock {
        match self.FragmentSelectorType.as_deref() {
            Some("PRODUCER_TIMESTAMP") => SelectorClock::Producer,
            _ => SelectorClock::Server,
        }
    }

    /// The range, if the selector has one. Without an end, it ends never.
    pub(crate) fn range(&self) -> Result<Option<FragmentRange>, ApiError> {
        let Some(range) = &self.TimestampRange else { return Ok(None) };
        let start =
            range.StartTimestamp.ok_or_else(|| invalid_argument("StartTimestamp is required."))?;
        let end_ms = range.EndTimestamp.map_or(u64::MAX, |end| end.0.0);
        if end_ms < start.0.0 {
            return Err(invalid_argument("EndTimestamp is before StartTimestamp."));
        }
        Ok(Some(FragmentRange { clock: self.clock(), start_ms: start.0.0, end_ms }))
    }
}
