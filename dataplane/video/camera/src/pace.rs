//! Measures the speed of a camera's clock against the arrival of its pictures.
//!
//! Some cameras stamp their pictures by their nominal frame rate, but send fewer, such as at night. The pace is the real time
//! that one millisecond of such a clock takes.

use std::collections::VecDeque;

/// The pace is measured over windows of at least this real time.
const WINDOW_MS: i64 = 2_000;
/// The pace is the median of this many windows, because a stall of the network distorts two of them.
const MEDIAN_WINDOWS: usize = 5;
/// The correction begins at this lag if the pace is far from 1, and at the second lag with any pace.
const LAG_MS: i64 = 2_000;
const LAG_MS_MAX: i64 = 10_000;
const FAR: f64 = 0.05;
/// The correction ends if the pace was near 1 over this many windows.
const WINDOWS_MAX: usize = 30;
const NEAR: f64 = 0.005;
/// A lag is made up in about this time.
const RECOVERY_MS: i64 = 10_000;

#[derive(Debug, Default)]
pub(crate) struct PaceMeter {
    window: Option<Window>,
    /// The real time and the camera's time that each of the last windows took.
    lengths: VecDeque<(f64, f64)>,
    pub(crate) is_correcting: bool,
}

#[derive(Debug)]
struct Window {
    /// Of its first picture.
    camera_ms: f64,
    arrived_ms: i64,
    /// The time from a picture until its arrival.
    delay_ms_min: i64,
    delay_ms_max: i64,
}

impl PaceMeter {
    /// Drops the current window, because the camera's clock has jumped.
    pub(crate) fn interrupt(&mut self) {
        self.window = None;
    }

    /// Adds a picture that is later than all before it. At the end of a window, returns the factor for the camera's next times.
    pub(crate) fn add(&mut self, camera_ms: f64, arrived_ms: i64, delay_ms: i64) -> Option<f64> {
        let new =
            || Window { camera_ms, arrived_ms, delay_ms_min: delay_ms, delay_ms_max: delay_ms };
        let window = self.window.get_or_insert_with(new);
        window.delay_ms_min = window.delay_ms_min.min(delay_ms);
        window.delay_ms_max = window.delay_ms_max.max(delay_ms);
        let real_ms = arrived_ms.saturating_sub(window.arrived_ms);
        if real_ms < WINDOW_MS {
            return None;
        }
        let window = self.window.replace(new())?;
        self.lengths.truncate(WINDOWS_MAX - 1);
        self.lengths.push_front((real_ms as f64, camera_ms - window.camera_ms));

        // Only the delay that all pictures have is a lag of the clock. The rest comes from the network.
        let lag_ms = 0.clamp(window.delay_ms_min, window.delay_ms_max);
        let pace = self.median_pace();
        let lag_ms_max = if FAR < (pace - 1.0).abs() { LAG_MS } else { LAG_MS_MAX };
        if lag_ms_max < lag_ms.abs() {
            self.is_correcting = true;
        } else if lag_ms.abs() < LAG_MS / 2 && self.is_steady() {
            self.is_correcting = false;
        }
        // With long windows, a faster recovery would oscillate.
        let recovery = lag_ms as f64 / RECOVERY_MS.max(4 * real_ms) as f64;
        Some(if self.is_correcting { pace * (1.0 + recovery).clamp(0.5, 2.0) } else { 1.0 })
    }

    fn median_pace(&self) -> f64 {
        let last = self.lengths.iter().take(MEDIAN_WINDOWS);
        let mut paces: Vec<f64> = last.map(|(real_ms, camera_ms)| real_ms / camera_ms).collect();
        paces.sort_by(f64::total_cmp);
        paces[paces.len() / 2].clamp(0.001, 1_000.0)
    }

    fn is_steady(&self) -> bool {
        let real_ms: f64 = self.lengths.iter().map(|it| it.0).sum();
        let camera_ms: f64 = self.lengths.iter().map(|it| it.1).sum();
        (real_ms / camera_ms - 1.0).abs() < NEAR
    }
}
