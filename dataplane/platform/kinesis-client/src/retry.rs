//! The pauses between the attempts of a call.

use std::time::Duration;

use tokio::time::Instant;

use crate::error::CallError;

pub(crate) const PAUSE_FIRST: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// The usual time for the retries of a call.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(30);
/// Failures that last longer are reported.
const QUIET_MAX: Duration = Duration::from_secs(4);

/// The failures since the last success.
#[derive(Default)]
pub(crate) struct Retries {
    failing_since: Option<Instant>,
    is_reported: bool,
}

impl Retries {
    /// Returns the pause before the next attempt; or the error, if it is permanent or has lasted for `time_max`.
    pub(crate) fn pause(
        &mut self,
        call: &str,
        error: CallError,
        time_max: Duration,
    ) -> Result<Duration, CallError> {
        let failing_for = self.failing_since.get_or_insert_with(Instant::now).elapsed();
        if !error.is_temporary() || time_max <= failing_for {
            return Err(error);
        }
        if QUIET_MAX < failing_for && !self.is_reported {
            tracing::warn!("{call} failed, retrying: {error}");
            self.is_reported = true;
        }
        // A pause as long as all earlier ones doubles the time.
        Ok(failing_for.clamp(PAUSE_FIRST, PAUSE_MAX))
    }
}
