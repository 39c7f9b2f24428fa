//! The work that a schedule hands out.

use std::ops::Range;
use std::sync::Arc;

use model::{DeliveryRecord, Origin, UnixMillis};
use serde_json::value::RawValue;

/// A larger state ends its window early.
pub(crate) const STATE_BYTES_MAX: usize = 1 << 20;

/// A batch to send to the function, or to discard.
#[derive(Clone, Debug)]
pub struct Task {
    /// A lane has one task at a time.
    pub lane: usize,
    /// Empty in the final call of a tumbling window.
    pub records: Vec<DeliveryRecord>,
    /// If set, the batch goes to the destination for failures.
    pub discard: Option<Discard>,
    pub(crate) window: Option<TumblingWindow>,
}

/// Why a batch is discarded.
#[derive(Clone, Debug)]
pub struct Discard {
    /// The records of the batch, or those in the state of a window whose final call has failed.
    pub span: RecordSpan,
    pub(crate) is_too_old: bool,
    pub(crate) attempts: u32,
    pub(crate) error: Option<CallError>,
}

#[derive(Clone, Copy, Debug)]
pub struct RecordSpan {
    pub first: Origin,
    pub last: Origin,
    pub count: usize,
}

#[derive(Clone, Debug)]
pub(crate) struct CallError {
    pub(crate) message: String,
    /// True if the function has returned a response.
    pub(crate) is_handled: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct TumblingWindow {
    pub(crate) arrivals: Range<UnixMillis>,
    pub(crate) state: Arc<RawValue>,
    /// The records that the state includes.
    pub(crate) span: Option<RecordSpan>,
}

impl TumblingWindow {
    pub(crate) fn new(arrivals: Range<UnixMillis>) -> TumblingWindow {
        let state = RawValue::from_string("{}".to_owned()).expect("valid JSON");
        TumblingWindow { arrivals, state: state.into(), span: None }
    }

    pub(crate) fn is_full(&self) -> bool {
        STATE_BYTES_MAX < self.state.get().len()
    }

    pub(crate) fn add(&mut self, added: RecordSpan, state: Arc<RawValue>) {
        let extended = |span: RecordSpan| RecordSpan {
            last: added.last,
            count: span.count + added.count,
            ..span
        };
        self.span = Some(self.span.map_or(added, extended));
        self.state = state;
    }
}

impl RecordSpan {
    pub(crate) fn of(records: &[DeliveryRecord]) -> Option<RecordSpan> {
        Some(RecordSpan {
            first: records.first()?.origin,
            last: records.last()?.origin,
            count: records.len(),
        })
    }
}

impl Discard {
    /// Lambda's name for the reason.
    #[must_use]
    pub fn condition(&self) -> &'static str {
        if self.is_too_old { "RecordAgeExceeded" } else { "RetryAttemptsExhausted" }
    }

    /// The error of the last call, if there was a call.
    #[must_use]
    pub fn message(&self) -> Option<&str> {
        self.error.as_ref().map(|error| &*error.message)
    }
}
