//! The state of a shard's channel between attempts.

use model::UnixMillis;

use super::progress::{PositionRange, Progress};
use super::response::ChannelStatus;
use crate::sinks::position::RecordPosition;

/// The number of commits after a refusal that have a single small request.
const CAREFUL_ROUNDS: u32 = 16;

#[derive(Debug, Default)]
pub(super) struct Channel {
    /// The token for the next request; `None` when the channel has to be opened.
    pub(super) continuation: Option<String>,
    /// True when this process has opened the channel before.
    is_known: bool,
    committed: Option<Progress>,
    /// Some committed rows up to this position were refused, and may not be in the backup. If these records are
    /// read again, they are sent again.
    doubtful: Option<RecordPosition>,
    /// The start of the current range of committed records; `None` when the next record begins a new range.
    first: Option<RecordPosition>,
    /// The first record that the caller has to retry.
    retried: Option<RecordPosition>,
    /// The number of refused rows.
    errors: u64,
    attempt: u64,
    careful_rounds: u32,
}

impl Channel {
    pub(super) fn record_opening(&mut self, status: &ChannelStatus, now: UnixMillis) {
        // The number must also differ from those before a crash, so it is derived from the time.
        self.attempt = now.0.max(self.attempt + 1);
        self.errors = status.errors();
        self.committed = status.committed.as_deref().and_then(|token| token.parse().ok());
        if 0 < self.errors {
            let bound = status.error_bound.as_deref();
            let bound = bound.and_then(|token| token.parse::<Progress>().ok());
            let bound = bound.as_ref().or(self.committed.as_ref());
            self.doubtful = self.doubtful.max(bound.map(|bound| bound.newest().last));
        }
        if !self.is_known {
            // Records between two ranges are in the backup, or will be retried at the same position.
            let first = self.committed.as_ref().map(|committed| committed.newest().first);
            self.first = first.filter(|first| self.doubtful < Some(*first));
        }
        self.is_known = true;
    }

    /// True when the record is in the table, or was refused and is in the backup.
    pub(super) fn has(&self, position: RecordPosition) -> bool {
        let is_committed = self.committed.as_ref().is_some_and(|it| it.covers(position));
        is_committed && self.doubtful < Some(position)
    }

    /// Returns the token of a request with the records from `first` to `last`.
    pub(super) fn progress(&mut self, first: RecordPosition, last: RecordPosition) -> Progress {
        if self.retried.take().is_some_and(|retried| retried != first) {
            // The caller did not retry that record, so it is in the backup.
            self.end_range();
        }
        // A retried record may have a position before committed ones.
        let first = self.first.filter(|begun| *begun <= first).unwrap_or(first);
        self.first = Some(first);
        Progress::with(self.committed.as_ref(), PositionRange { first, last }, self.attempt)
    }

    /// Ends the current range of committed records. Called after a refused record that may not be in the backup
    /// yet.
    pub(super) fn end_range(&mut self) {
        self.first = None;
    }

    pub(super) fn set_retried(&mut self, first: Option<RecordPosition>) {
        self.retried = first;
    }

    pub(super) fn is_careful(&self) -> bool {
        0 < self.careful_rounds
    }

    /// Returns the number of rows that were refused since the last call.
    pub(super) fn new_errors(&mut self, status: &ChannelStatus) -> u64 {
        let before = std::mem::replace(&mut self.errors, status.errors());
        self.errors.saturating_sub(before)
    }

    pub(super) fn record_commit(&mut self, progress: Progress, has_refused: bool) {
        if has_refused {
            self.doubtful = Some(progress.newest().last);
            self.careful_rounds = CAREFUL_ROUNDS;
            self.end_range();
        } else {
            self.careful_rounds = self.careful_rounds.saturating_sub(1);
        }
        self.committed = Some(progress);
    }
}

#[cfg(test)]
mod tests;
