//! Time as a value, so that tests and simulators can choose it.

use std::fmt;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

/// Milliseconds since the Unix epoch, the resolution of an arrival timestamp in the AWS API.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct UnixMillis(pub u64);

impl UnixMillis {
    /// The time `duration` later, limited to the largest value.
    #[must_use]
    pub fn saturating_add(self, duration: Duration) -> UnixMillis {
        UnixMillis(self.0.saturating_add(millis(duration)))
    }

    /// The time `duration` earlier, but not before the epoch.
    #[must_use]
    pub fn saturating_sub(self, duration: Duration) -> UnixMillis {
        UnixMillis(self.0.saturating_sub(millis(duration)))
    }

    /// The duration since `earlier`; zero if `earlier` is later than this time.
    #[must_use]
    pub fn since(self, earlier: UnixMillis) -> Duration {
        Duration::from_millis(self.0.saturating_sub(earlier.0))
    }

    #[must_use]
    pub fn as_seconds(self) -> u64 {
        self.0 / 1_000
    }
}

impl fmt::Display for UnixMillis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// A source of the wall-clock time. Programs use [`SystemClock`], tests their own implementations.
pub trait Clock: Send + Sync {
    /// The current wall-clock time. It may step backwards, like the host's clock.
    fn now(&self) -> UnixMillis;

    /// The time by which records expire. Servers delay jumps with a [`JumpFilter`](crate::JumpFilter).
    fn retention_time(&self) -> UnixMillis {
        self.now()
    }
}

/// The host's clock. Functions that make decisions have a time or a [`Clock`] as parameter instead.
#[derive(Clone, Copy, Debug, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    #[expect(
        clippy::disallowed_methods,
        reason = "only this implementation reads the host's clock"
    )]
    fn now(&self) -> UnixMillis {
        let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        UnixMillis(millis(since_epoch))
    }
}
