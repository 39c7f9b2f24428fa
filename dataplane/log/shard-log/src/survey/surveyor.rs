//! Combines the scans of a log's segments, from the newest to the oldest, to a survey. Performs no I/O.

use std::cmp::Reverse;
use std::path::Path;

use model::Offset;
use storage::BLOCK_BYTES;

use super::result::{SegmentSummary, Survey};
use super::scan::{Limits, NextBlock, Run, ScannedSegment};
use crate::error::Corruption;
use crate::format::{BatchKind, LogId, RECORD_HEADER_BYTES};
use crate::position::Position;
use crate::recover::Recovered;
use crate::segment;
use crate::terms::Terms;
use crate::witness::Witness;

/// The offsets that are skipped if nothing tells how much of the log's end is missing.
const UNKNOWN_RECORDS_MAX: u64 = u32::MAX as u64;
const DAMAGED_HEAD: &str = "the segment's head is damaged";
pub(super) const MISSING: &str = "the segment is missing";

/// What the segment that was read last tells about the one before it.
#[derive(Clone, Copy)]
enum Expected {
    /// No later file has a batch.
    Newest,
    /// The later segment has no valid head.
    Any {
        last_index: u64,
    },
    Segment {
        number: u64,
        end_position: u64,
        last_index: u64,
    },
    /// The later segment is the first of the log.
    Nothing,
}

pub(super) struct Surveyor {
    survey: Survey,
    witness: Option<Witness>,
    expected: Expected,
    has_image: bool,
    /// The space after the last undamaged batch, in the files as they were.
    bytes_after_end: u64,
    /// True if the last batch is a durable mark, and no write can have followed it.
    is_end_certain: bool,
}

impl Surveyor {
    pub(super) fn new(directory: &Path, log_id: LogId, witness: Option<Witness>) -> Surveyor {
        let survey = Survey {
            directory: directory.to_owned(),
            log_id,
            token: witness.and_then(|witness| witness.token),
            runs: Vec::new(),
            segments: Vec::new(),
            damage: Vec::new(),
            is_replica: false,
            start: Position::default(),
            end: Offset::FIRST,
            end_max: Offset::FIRST,
            state: Recovered::default(),
            is_state_complete: true,
        };
        let mut surveyor = Surveyor {
            survey,
            witness: witness.filter(|witness| witness.log_id == log_id),
            expected: Expected::Newest,
            has_image: false,
            bytes_after_end: 0,
            is_end_certain: false,
        };
        if let Some(other) = witness.filter(|witness| witness.log_id != log_id) {
            surveyor.report(other.last_segment, 0, "the witness belongs to another log");
        }
        surveyor
    }

    fn report(&mut self, segment: u64, position: u64, what: &str) {
        let path = segment::path(&self.survey.directory, segment);
        if !self.survey.damage.iter().any(|it| (&it.path, it.position) == (&path, position)) {
            self.survey.damage.push(Corruption { path, position, what: what.to_owned() });
        }
    }

    pub(super) fn limits(&self, segment: u64) -> Limits {
        match self.expected {
            Expected::Segment { number, end_position, last_index } if number == segment => {
                Limits { end_position: Some(end_position), last_index: Some(last_index) }
            }
            Expected::Segment { last_index, .. } | Expected::Any { last_index } => {
                Limits { end_position: None, last_index: Some(last_index) }
            }
            Expected::Newest | Expected::Nothing => Limits::default(),
        }
    }

    pub(super) fn add(&mut self, number: u64, file_bytes: u64, mut scanned: ScannedSegment) {
        let limits = self.limits(number);
        if scanned.has_damaged_head {
            self.report(number, 0, DAMAGED_HEAD);
        }
        match self.expected {
            // A truncation or a reset was interrupted before it removed the file.
            Expected::Nothing => return,
            Expected::Segment { number: previous, .. } if previous < number => return,
            Expected::Segment { number: previous, last_index, .. } if number < previous => {
                self.report(previous, 0, MISSING);
                self.expected = Expected::Any { last_index };
            }
            Expected::Newest if scanned.runs.is_empty() => {
                self.bytes_after_end += file_bytes;
                return;
            }
            _ => {}
        }
        if limits.end_position.is_none() {
            self.drop_torn_tail(number, &mut scanned.runs, limits.last_index);
        }
        self.check_runs(number, &scanned, limits);
        if let (Expected::Newest, Some(last)) = (self.expected, scanned.runs.last()) {
            self.check_end(file_bytes, last);
        }
        self.keep(number, file_bytes, scanned);
    }

    /// Drops the runs after the first break, unless the log is known to go on beyond that break.
    fn drop_torn_tail(&self, number: u64, runs: &mut Vec<Run>, last_index: Option<u64>) {
        let witnessed = self.witness.filter(|it| number <= it.last_segment).map(|it| it.end_index);
        let reached = last_index.max(witnessed).unwrap_or(0);
        let durable_end = runs.iter().map(|run| run.durable_end).max().unwrap_or(0);
        let is_last = |run: &Run| {
            !run.is_packed && durable_end <= run.positions.end && reached <= run.after.index
        };
        runs.truncate(runs.iter().position(is_last).map_or(runs.len(), |last| last + 1));
    }

    fn check_runs(&mut self, number: u64, scanned: &ScannedSegment, limits: Limits) {
        let ScannedSegment { head, runs, .. } = scanned;
        if head.is_none() {
            self.report(number, 0, DAMAGED_HEAD);
        }
        for (at, run) in runs.iter().enumerate() {
            let is_complete = match (self.expected, head.as_ref().and_then(|it| it.pack.as_ref())) {
                _ if at + 1 < runs.len() => false,
                (Expected::Segment { last_index, .. }, _) if run.after.index < last_index => false,
                (Expected::Segment { .. }, _) => {
                    run.is_packed || Some(run.positions.end) == limits.end_position
                }
                (Expected::Newest, Some(layout)) => run.positions.end == layout.end_position,
                (Expected::Newest, None) => run.next_block != NextBlock::UnknownBatch,
                _ => true,
            };
            if !is_complete {
                self.report(number, run.positions.end, "a batch is damaged or missing");
            }
        }
    }

    /// Compares the last run of the log with the witness.
    fn check_end(&mut self, file_bytes: u64, last: &Run) {
        let (number, position) = (last.segment, last.positions.end);
        let witness = self.witness.filter(|witness| witness.last_segment == number);
        let former_bytes = witness.map_or(0, |it| it.last_segment_bytes).max(file_bytes);
        if file_bytes < former_bytes || !file_bytes.is_multiple_of(BLOCK_BYTES as u64) {
            self.report(number, file_bytes, "the file was shortened");
        } else if witness.is_some_and(|witness| last.after.index < witness.end_index) {
            self.report(number, position, "the last batches are damaged or missing");
        }
        self.bytes_after_end += former_bytes.saturating_sub(position);
        let end = (&segment::path(&self.survey.directory, number), position.min(file_bytes));
        let is_damaged_later = self.survey.damage.iter().any(|it| end <= (&it.path, it.position));
        self.is_end_certain = witness.is_some()
            && (last.last_kind, last.next_block) == (BatchKind::DurableMark, NextBlock::Empty)
            && !is_damaged_later;
    }

    fn keep(&mut self, number: u64, file_bytes: u64, scanned: ScannedSegment) {
        let ScannedSegment { head, mut runs, .. } = scanned;
        runs.sort_by_key(|run| run.before.index);
        let survey = &mut self.survey;
        if let (Some(first), Some(last)) = (runs.first(), runs.last()) {
            survey.segments.push(SegmentSummary {
                path: segment::path(&survey.directory, number),
                file_bytes,
                is_pack: first.is_packed,
                records: runs.iter().map(|run| run.records).sum(),
                offsets: first.before.offset..last.after.offset,
                last_timestamp: last.after.timestamp,
            });
            survey.start = first.before.position();
        }
        let last_index = survey.start.index;
        self.expected = match head.as_ref().map(|head| &head.payload.previous) {
            Some(Some(it)) => {
                Expected::Segment { number: it.number, end_position: it.end_position, last_index }
            }
            Some(None) => Expected::Nothing,
            None => Expected::Any { last_index },
        };
        if let Some(head) = head.filter(|_| !self.has_image) {
            let hard_state = Terms::decode(&head.payload.hard_state).map(|(_, it)| it);
            survey.is_replica |= hard_state.is_some_and(|it| !it.is_empty());
            survey.state.image_index = head.payload.image_index;
            survey.state.image = head.payload.image;
            self.has_image = true;
        }
        for mut run in runs {
            survey.is_replica |= run.has_hard_state;
            let commands = std::mem::take(&mut run.commands).into_iter();
            survey.state.commands.extend(commands.filter(|it| survey.state.image_index < it.index));
            survey.runs.push(run);
        }
    }

    pub(super) fn finish(mut self) -> Survey {
        self.survey.segments.reverse();
        self.survey.runs.sort_by_key(|run| (run.before.index, Reverse(run.after.index)));
        self.survey.state.commands.sort_by_key(|command| command.index);
        self.survey.state.commands.dedup_by_key(|command| command.index);
        self.find_start();
        self.find_end();
        let Surveyor { mut survey, has_image, is_end_certain, .. } = self;
        let mut reached =
            Position { index: survey.start.index.min(survey.state.image_index), ..survey.start };
        for run in &survey.runs {
            // If records are missing here, one of the missing entries was no command.
            let without_commands = reached.index + u64::from(reached.offset < run.before.offset);
            survey.is_state_complete &=
                run.before.index <= without_commands.max(survey.state.image_index);
            if reached.index <= run.after.index {
                reached = run.after.position();
            }
        }
        survey.is_state_complete &= has_image && is_end_certain;
        survey
            .damage
            .sort_by(|it, other| (&it.path, it.position).cmp(&(&other.path, other.position)));
        survey
    }

    fn find_start(&mut self) {
        let Survey { runs, is_replica, state, start, .. } = &self.survey;
        let has_runs = !runs.is_empty();
        // The witness counts records, and so misses a segment that had only commands.
        if let Some(first) = runs.first().filter(|_| *is_replica && state.image_index < start.index)
        {
            self.report(first.segment.saturating_sub(1), 0, MISSING);
        }
        let is_earlier = |it: &Witness| !has_runs || it.first_offset < self.survey.start.offset;
        let Some(witness) = self.witness.filter(is_earlier) else { return };
        self.survey.start = Position { offset: witness.first_offset, ..Position::default() };
        let path = segment::path(&self.survey.directory, witness.first_segment);
        if !self.survey.damage.iter().any(|damage| damage.path == path) {
            self.report(witness.first_segment, 0, MISSING);
        }
    }

    fn find_end(&mut self) {
        let runs = &self.survey.runs;
        let found = runs.iter().map(|run| run.after.offset).max().unwrap_or_default();
        let newest = runs.iter().map(|run| run.segment).max();
        let end = self.witness.map_or(found, |witness| witness.end_offset.max(found));
        if let Some(witness) = self.witness.filter(|it| newest < Some(it.last_segment)) {
            self.report(witness.last_segment, 0, "the newest segment is missing or empty");
            self.bytes_after_end += witness.last_segment_bytes;
        }
        let further = match self.witness {
            _ if self.is_end_certain => 0,
            Some(_) => self.bytes_after_end / RECORD_HEADER_BYTES as u64,
            None => UNKNOWN_RECORDS_MAX,
        };
        (self.survey.end, self.survey.end_max) = (end, end.advance(further));
    }
}
