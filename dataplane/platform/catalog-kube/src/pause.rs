//! The pause before a failed watch is restarted.

use std::time::Duration;

use kube::runtime::utils::Backoff;
use kube::runtime::watcher::DefaultBackoff;

/// The longest pause. It is short because the data plane learns of no new streams and keys during the pause, and a
/// retry costs the API server only one list request.
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// The default backoff of kube-rs, limited to five seconds.
#[derive(Default)]
pub struct WatchPause(DefaultBackoff);

impl Iterator for WatchPause {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        self.0.next().map(|pause| pause.min(PAUSE_MAX))
    }
}

impl Backoff for WatchPause {
    fn reset(&mut self) {
        self.0.reset();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_grows_to_its_maximum_and_is_reset() {
        let mut pauses = WatchPause::default();
        let first = pauses.next().unwrap();
        assert!(first < PAUSE_MAX);
        assert_eq!(pauses.nth(10), Some(PAUSE_MAX));
        pauses.reset();
        assert!(pauses.next().unwrap() < PAUSE_MAX);
    }
}
