//! Spreads packing over time. Bursts at full speed would delay writes, even at the lowest priority.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep};

/// Without writes, a pause is this many times as long as the work before it.
const PAUSE_FACTOR: u32 = 3;
const PAUSE_MAX: Duration = Duration::from_millis(100);
const CHECK_INTERVAL: Duration = Duration::from_millis(1);
/// Pauses end early, so that packing reaches this part of the rate of writes.
const WRITE_RATE_PERCENT: i64 = 150;
const BURST_BYTES_MAX: i64 = 1 << 20;

#[derive(Default)]
pub(super) struct Pauses {
    /// The payload that may be packed without a pause.
    credit_bytes: AtomicI64,
}

impl Pauses {
    pub(super) fn count_written(&self, bytes: usize) {
        self.credit_bytes.fetch_add(bytes as i64 * WRITE_RATE_PERCENT / 100, Ordering::Relaxed);
    }

    /// Waits after a bundle, whose work began at `started`.
    pub(super) async fn pause(&self, payload_bytes: usize, started: Instant) {
        let end = Instant::now() + PAUSE_MAX.min(started.elapsed() * PAUSE_FACTOR);
        self.credit_bytes.fetch_min(BURST_BYTES_MAX, Ordering::Relaxed);
        self.credit_bytes.fetch_sub(payload_bytes as i64, Ordering::Relaxed);
        while self.credit_bytes.load(Ordering::Relaxed) < 0 && Instant::now() < end {
            sleep(CHECK_INTERVAL).await;
        }
        self.credit_bytes.fetch_max(0, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn writes_end_pauses_but_allow_only_a_short_burst() {
        let (pauses, mut millis) = (Pauses::default(), Vec::new());
        for written in [0, 400 << 10, 1 << 30, 0, 0] {
            let started = Instant::now();
            sleep(Duration::from_millis(2)).await;
            pauses.count_written(written);
            pauses.pause(512 << 10, started).await;
            millis.push(started.elapsed().as_millis());
        }
        assert_eq!(millis, [8, 2, 2, 2, 8]);
    }
}
