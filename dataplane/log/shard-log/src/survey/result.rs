//! The result of a survey.

use std::ops::Range;
use std::path::PathBuf;

use model::{Offset, UnixMillis};

use super::scan::Run;
use crate::error::Corruption;
use crate::format::LogId;
use crate::journal::Token;
use crate::position::Position;
use crate::recover::Recovered;
use crate::segment::End;

#[derive(Debug)]
pub struct Survey {
    pub(crate) directory: PathBuf,
    pub(crate) log_id: LogId,
    pub(super) token: Option<Token>,
    /// In the order of the log. Runs overlap if the disk has written a block to a wrong place.
    pub(crate) runs: Vec<Run>,
    /// The segments, the oldest first.
    pub segments: Vec<SegmentSummary>,
    /// Empty if the log opens, and all its records can be read.
    pub damage: Vec<Corruption>,
    pub is_replica: bool,
    /// The position before the oldest entry, which may be lost.
    pub start: Position,
    /// The log has certainly reached this offset.
    pub end: Offset,
    /// The log has certainly not gone beyond this offset.
    pub end_max: Offset,
    /// Only the newest image that is undamaged, and the undamaged commands after it.
    pub state: Recovered,
    /// False if the lost entries can include commands that `state` lacks.
    pub is_state_complete: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SegmentSummary {
    pub path: PathBuf,
    pub file_bytes: u64,
    pub is_pack: bool,
    /// The undamaged records.
    pub records: u64,
    /// From the first to the last undamaged batch.
    pub offsets: Range<Offset>,
    pub last_timestamp: UnixMillis,
}

/// Records that are lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    pub offsets: Range<Offset>,
    /// No record of the gap has arrived earlier.
    pub earliest: UnixMillis,
    /// No record has arrived later. `None` at the end of the log.
    pub latest: Option<UnixMillis>,
}

impl Survey {
    /// The lost records from `from` on, if the log has reached `end`.
    #[must_use]
    pub fn gaps(&self, from: Offset, end: Offset) -> Vec<Gap> {
        let (mut gaps, mut reached) = (Vec::new(), End::at(self.start));
        reached.offset = reached.offset.max(from);
        let mut add = |reached: End, next: Offset, latest| {
            if reached.offset < next {
                gaps.push(Gap {
                    offsets: reached.offset..next,
                    earliest: reached.timestamp,
                    latest,
                });
            }
        };
        for run in &self.runs {
            add(reached, run.before.offset, Some(run.before.timestamp));
            if reached.offset <= run.after.offset {
                reached = run.after;
            }
        }
        add(reached, end, None);
        gaps
    }
}
