//! Decides which pictures a slow model skips, so that its alerts are not late.

use std::time::Duration;

/// A detector that is no further behind skips nothing.
const LAG_MAX: Duration = Duration::from_secs(5);
/// A detector that is behind analyses video at least this many times as fast as it was filmed.
const SPEED: u32 = 2;

#[derive(Debug, Default)]
pub(crate) struct Skipping {
    /// The time of the last analysed picture in the video, and how long its analysis took.
    last: Option<(i64, Duration)>,
}

impl Skipping {
    /// `lag` is the time since the fragment of the picture has arrived.
    pub(crate) fn skips(&self, time_ms: i64, lag: Duration) -> bool {
        let Some((last_ms, took)) = self.last.filter(|_| LAG_MAX < lag) else { return false };
        (0..(SPEED * took).as_millis() as i64).contains(&time_ms.saturating_sub(last_ms))
    }

    pub(crate) fn analysed(&mut self, time_ms: i64, took: Duration) {
        self.last = Some((time_ms, took));
    }

    pub(crate) fn last_duration(&self) -> Duration {
        self.last.map(|(_, took)| took).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Analyses ten minutes with two pictures a second. Returns the analysed pictures, and the last lag in seconds.
    fn simulate(took_ms: i64, first_lag_ms: i64) -> (usize, i64) {
        let (mut skipping, mut now_ms, mut analysed) = (Skipping::default(), first_lag_ms, 0);
        let millis = |ms: i64| Duration::from_millis(ms as u64);
        for time_ms in (0..=600_000).step_by(500) {
            now_ms = now_ms.max(time_ms);
            if !skipping.skips(time_ms, millis(now_ms - time_ms)) {
                skipping.analysed(time_ms, millis(took_ms));
                (now_ms, analysed) = (now_ms + took_ms, analysed + 1);
            }
        }
        (analysed, (now_ms - 600_000) / 1000)
    }

    #[test]
    fn a_fast_model_skips_nothing_even_after_an_outage() {
        assert_eq!(simulate(400, 0), (1201, 0));
        assert_eq!(simulate(100, 300_000), (1201, 0));
    }

    #[test]
    fn a_slow_model_stays_busy_and_near_the_present() {
        for first_lag_ms in [0, 200_000] {
            let (analysed, lag) = simulate(2_000, first_lag_ms);
            assert!(
                (600_000 - first_lag_ms) / 2_000 <= analysed as i64 && lag <= 7,
                "{analysed}, {lag}"
            );
        }
    }
}
