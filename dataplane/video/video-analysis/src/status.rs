//! The state of an analysis.

use std::sync::{Mutex, PoisonError};

use model::UnixMillis;

/// How far an analysis is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Status {
    /// When the oldest fragment that is not analysed was complete.
    pub(crate) waiting_since: Option<UnixMillis>,
    /// The numbers of analysed fragments and of detections since the start of the process.
    pub(crate) fragments: u64,
    pub(crate) detections: u64,
    /// Why the analysis does not go on. `None` while it does.
    pub(crate) error: Option<String>,
}

/// Where a part of an analysis reports its state.
#[derive(Debug, Default)]
pub(crate) struct StatusReport(Mutex<Status>);

impl StatusReport {
    pub(crate) fn update(&self, change: impl FnOnce(&mut Status)) {
        change(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Sets the error, and logs it if it is new.
    pub(crate) fn set_error(&self, stream: &str, part: &str, error: String) {
        let mut status = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if status.error.as_ref() != Some(&error) {
            tracing::warn!(video_stream = stream, part, "analysing video is delayed: {error}");
            status.error = Some(error);
        }
    }

    pub(crate) fn clear_error(&self) {
        self.update(|status| status.error = None);
    }

    pub(crate) fn get(&self) -> Status {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Status {
    /// The status of several parts together.
    pub(crate) fn merge(self, other: Status) -> Status {
        Status {
            waiting_since: self.waiting_since.into_iter().chain(other.waiting_since).min(),
            fragments: self.fragments.max(other.fragments),
            detections: self.detections + other.detections,
            error: self.error.or(other.error),
        }
    }
}
