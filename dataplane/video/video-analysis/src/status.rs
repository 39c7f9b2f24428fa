//! The state of an analysis.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use model::UnixMillis;
use tokio::runtime::Handle;
use tokio::sync::watch;

/// How far an analysis is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Status {
    /// When the oldest fragment that is not analysed was complete.
    pub(crate) waiting_since: Option<UnixMillis>,
    /// The numbers of analysed fragments and of detections since the start of the process.
    pub(crate) fragments: u64,
    pub(crate) detections: u64,
    pub(crate) skipped_pictures: u64,
    /// The detectors of stream processors that read fragments.
    pub(crate) processors: Vec<String>,
    /// Why the analysis does not go on. `None` while it does.
    pub(crate) error: Option<String>,
}

/// Where a part of an analysis reports its state.
#[derive(Debug, Default)]
pub(crate) struct StatusReport {
    status: Mutex<Status>,
    /// Why messages for a webhook wait. The analysis goes on meanwhile, and clears only its own error.
    webhook_error: Mutex<Option<String>>,
}

impl StatusReport {
    pub(crate) fn update(&self, change: impl FnOnce(&mut Status)) {
        change(&mut self.status.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Sets the error, and logs it if it is new.
    pub(crate) fn set_error(&self, stream: &str, part: &str, error: String) {
        let mut status = self.status.lock().unwrap_or_else(PoisonError::into_inner);
        if status.error.as_ref() != Some(&error) {
            tracing::warn!(video_stream = stream, part, "analysing video is delayed: {error}");
            status.error = Some(error);
        }
    }

    pub(crate) fn set_webhook_error(&self, error: Option<String>) {
        *self.webhook_error.lock().unwrap_or_else(PoisonError::into_inner) = error;
    }

    pub(crate) fn get(&self) -> Status {
        let status = self.status.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let of_webhook = self.webhook_error.lock().unwrap_or_else(PoisonError::into_inner).clone();
        Status { error: status.error.or(of_webhook), ..status }
    }
}

impl Status {
    /// The status of several parts together.
    pub(crate) fn merge(self, other: Status) -> Status {
        Status {
            waiting_since: self.waiting_since.into_iter().chain(other.waiting_since).min(),
            fragments: self.fragments.max(other.fragments),
            detections: self.detections + other.detections,
            skipped_pictures: self.skipped_pictures + other.skipped_pictures,
            processors: [self.processors, other.processors].concat(),
            error: self.error.or(other.error),
        }
    }
}

/// What a detector's thread needs to wait for its model, and to say so.
pub(crate) struct Waiting<'a> {
    pub(crate) runtime: &'a Handle,
    pub(crate) is_stopped: &'a watch::Receiver<bool>,
    pub(crate) status: &'a StatusReport,
    pub(crate) video_stream: &'a str,
    pub(crate) part: &'a str,
}

impl Waiting<'_> {
    /// Returns `None` if the analysis is stopped first.
    pub(crate) fn run<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut is_stopped = self.is_stopped.clone();
        self.runtime.block_on(async {
            tokio::select! {
                // After the stop, the runtime can shut down, and a timer in `work` would panic.
                biased;
                _ = is_stopped.wait_for(|is_stopped| *is_stopped) => None,
                done = work => Some(done),
            }
        })
    }

    pub(crate) fn pause(&self, duration: Duration) {
        self.run(async { tokio::time::sleep(duration).await });
    }

    pub(crate) fn set_error(&self, error: String) {
        self.status.set_error(self.video_stream, self.part, error);
    }

    pub(crate) fn clear_error(&self) {
        self.status.update(|status| status.error = None);
    }
}
