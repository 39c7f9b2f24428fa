//! The state of a running application.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use analytics::without_values;
use model::UnixMillis;
use resources::analytics_app::AppProgress;
use tokio::sync::Notify;

use crate::metrics::AppMetrics;
use crate::progress::{rfc_3339, to_signed};

const REASON_CHARS_MAX: usize = 300;

/// The state of a running application.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// False while the application waits for something without which it cannot begin, such as a reference table.
    pub is_started: bool,
    /// True until an application that ran before has begun with its new settings.
    pub is_updating: bool,
    /// True if the SQL does not compile.
    pub is_code_invalid: bool,
    /// All results until this time were delivered. This and the next two are in RFC 3339.
    pub delivered: Option<String>,
    /// No further row is expected before this time.
    pub watermark: Option<String>,
    pub last_checkpoint: Option<String>,
    /// The age of the oldest record that was not processed.
    pub behind_ms: u64,
    /// The numbers of records, delivered rows, and refused records and rows since the start of the process.
    pub records: u64,
    pub rows: u64,
    pub refused: u64,
    /// The time and the reason of the last refusal.
    pub last_refusal: Option<(UnixMillis, String)>,
    /// The number of rows that came too late for their window.
    pub late: u64,
    /// Why the application does not go on, why its last checkpoint or upload failed, or why an output receives nothing.
    pub error: Option<String>,
    pub upload_error: Option<String>,
}

/// Without the fields about pods, versions and snapshots.
impl From<Status> for AppProgress {
    fn from(status: Status) -> AppProgress {
        AppProgress {
            is_running: true,
            is_starting: !status.is_started,
            is_code_invalid: status.is_code_invalid,
            delivered_until: status.delivered,
            behind_seconds: status.behind_ms / 1_000,
            records: status.records,
            rows: status.rows,
            refused: status.refused,
            last_refusal_time: status
                .last_refusal
                .as_ref()
                .and_then(|(time, _)| rfc_3339(to_signed(*time))),
            last_refusal: status.last_refusal.map(|(_, reason)| reason),
            late: status.late,
            last_error: status.error,
            bucket_error: status.upload_error,
            watermark: status.watermark,
            last_checkpoint_time: status.last_checkpoint,
            ..AppProgress::default()
        }
    }
}

/// Reads the state of a running application, also after it ended.
#[derive(Clone)]
pub(crate) struct StatusReader(pub(crate) Arc<StatusReport>);

impl StatusReader {
    #[must_use]
    pub(crate) fn status(&self) -> Status {
        self.0.status()
    }
}

/// Where an application reports its state.
pub(crate) struct StatusReport {
    pub(crate) metrics: AppMetrics,
    pub(crate) checkpoint_written: Notify,
    is_started: AtomicBool,
    is_updating: AtomicBool,
    is_code_invalid: AtomicBool,
    delivered: AtomicU64,
    watermark: AtomicI64,
    last_checkpoint: AtomicU64,
    error: Mutex<Option<String>>,
    checkpoint_error: Mutex<Option<String>>,
    upload_error: Mutex<Option<String>>,
    unused_outputs: Mutex<Option<String>>,
    last_refusal: Mutex<Option<(UnixMillis, String)>>,
}

impl StatusReport {
    pub(crate) fn new(metrics: AppMetrics, is_updating: bool) -> StatusReport {
        StatusReport {
            metrics,
            is_started: AtomicBool::new(false),
            is_updating: AtomicBool::new(is_updating),
            is_code_invalid: AtomicBool::new(false),
            delivered: AtomicU64::new(0),
            watermark: AtomicI64::new(i64::MIN),
            last_checkpoint: AtomicU64::new(0),
            error: Mutex::new(None),
            checkpoint_written: Notify::new(),
            checkpoint_error: Mutex::new(None),
            upload_error: Mutex::new(None),
            unused_outputs: Mutex::new(None),
            last_refusal: Mutex::new(None),
        }
    }

    pub(crate) fn set_started(&self, is_started: bool) {
        self.is_started.store(is_started, Ordering::SeqCst);
        self.is_updating.fetch_and(!is_started, Ordering::SeqCst);
    }

    pub(crate) fn set_code_invalid(&self, is_invalid: bool) {
        self.is_code_invalid.store(is_invalid, Ordering::Relaxed);
    }

    /// Sets the error. Returns true if it is new.
    pub(crate) fn set_error(&self, error: Option<String>) -> bool {
        let mut current = self.error.lock().unwrap_or_else(PoisonError::into_inner);
        let is_new = *current != error;
        *current = error;
        is_new
    }

    pub(crate) fn add_refusals(&self, count: u64, reason: &str, now: UnixMillis) {
        if 0 < count {
            let reason = without_values(reason).chars().take(REASON_CHARS_MAX).collect();
            *self.last_refusal.lock().unwrap_or_else(PoisonError::into_inner) = Some((now, reason));
            self.metrics.refused.inc_by(count);
        }
    }

    pub(crate) fn set_delivered(&self, until: UnixMillis, watermark: i64) {
        self.delivered.store(until.0, Ordering::Relaxed);
        self.watermark.store(watermark, Ordering::Relaxed);
    }

    pub(crate) fn set_checkpoint(&self, taken: UnixMillis) {
        self.last_checkpoint.store(taken.0, Ordering::Relaxed);
    }

    pub(crate) fn set_checkpoint_error(&self, error: Option<String>) {
        *self.checkpoint_error.lock().unwrap_or_else(PoisonError::into_inner) = error;
    }

    pub(crate) fn set_upload_error(&self, error: Option<String>) {
        *self.upload_error.lock().unwrap_or_else(PoisonError::into_inner) = error;
    }

    pub(crate) fn set_unused_outputs(&self, error: Option<String>) {
        *self.unused_outputs.lock().unwrap_or_else(PoisonError::into_inner) = error;
    }

    pub(crate) fn status(&self) -> Status {
        let metrics = &self.metrics;
        let time = |time: &AtomicU64| {
            let time = Some(UnixMillis(time.load(Ordering::Relaxed))).filter(|time| 0 < time.0);
            time.and_then(|time| rfc_3339(to_signed(time)))
        };
        let error = |error: &Mutex<Option<String>>| {
            error.lock().unwrap_or_else(PoisonError::into_inner).clone()
        };
        Status {
            // In this order, one of the two is true at the end of an update.
            is_updating: self.is_updating.load(Ordering::SeqCst),
            is_started: self.is_started.load(Ordering::SeqCst),
            is_code_invalid: self.is_code_invalid.load(Ordering::Relaxed),
            delivered: time(&self.delivered),
            watermark: rfc_3339(self.watermark.load(Ordering::Relaxed)),
            last_checkpoint: time(&self.last_checkpoint),
            behind_ms: u64::try_from(metrics.behind.get()).unwrap_or(0),
            records: metrics.records.get(),
            rows: metrics.rows.get(),
            refused: metrics.refused.get(),
            last_refusal: self.last_refusal.lock().unwrap_or_else(PoisonError::into_inner).clone(),
            late: metrics.late.get(),
            upload_error: error(&self.upload_error),
            error: [&self.error, &self.checkpoint_error, &self.unused_outputs]
                .into_iter()
                .find_map(error),
        }
    }
}
