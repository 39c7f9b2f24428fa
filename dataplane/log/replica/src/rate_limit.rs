//! Limits the rate at which all replicas of a pod read for one purpose.

use std::time::Duration;

use tokio::sync::{Mutex, MutexGuard};
use tokio::time::Instant;

/// Reads may be this far ahead of the rate, so that small ones need no timer each.
const AHEAD_MAX: Duration = Duration::from_millis(100);

pub(crate) struct RateLimit {
    bytes_per_second: u64,
    /// The time at which the bytes read so far are within the rate.
    paid_at: Mutex<Instant>,
}

/// The right to read. One replica has it at a time, which also limits the memory of the reads.
pub(crate) struct Turn<'a> {
    bytes_per_second: u64,
    paid_at: MutexGuard<'a, Instant>,
}

impl RateLimit {
    pub(crate) fn new(bytes_per_second: u64) -> RateLimit {
        RateLimit { bytes_per_second, paid_at: Mutex::new(Instant::now()) }
    }

    /// Callers get their turns in the order of their calls.
    pub(crate) async fn turn(&self) -> Turn<'_> {
        let paid_at = self.paid_at.lock().await;
        let turn = Turn { bytes_per_second: self.bytes_per_second, paid_at };
        turn.pause().await;
        turn
    }
}

impl Turn<'_> {
    pub(crate) fn count(&mut self, bytes: usize) {
        let time = Duration::from_secs_f64(bytes as f64 / self.bytes_per_second as f64);
        *self.paid_at = Instant::now().max(*self.paid_at) + time;
    }

    /// Waits until more may be read.
    pub(crate) async fn pause(&self) {
        if Instant::now() + AHEAD_MAX < *self.paid_at {
            tokio::time::sleep_until(*self.paid_at).await;
        }
    }
}
