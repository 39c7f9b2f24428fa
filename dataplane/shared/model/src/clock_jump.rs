//! The time by which records expire. Deletion cannot be undone, so this time follows a jump of the wall clock only
//! after a delay, in which an administrator can correct the clock.

use std::time::Duration;

use crate::time::UnixMillis;

/// The filter follows smaller steps, such as corrections by NTP, at once.
const STEP_MAX: Duration = Duration::from_hours(1);
/// A restart cannot tell downtime from a jump. A longer gap counts as a jump.
const DOWNTIME_MAX: Duration = Duration::from_hours(30 * 24);
/// The running time after which the filter follows a jump.
pub const JUMP_DELAY: Duration = Duration::from_hours(24);

/// Detects jumps by comparing the wall clock with the running time, which comes from a monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JumpFilter {
    /// The wall clock minus the running time, as last accepted.
    pub origin: UnixMillis,
    pub pending: Option<PendingJump>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PendingJump {
    /// The origin after the jump.
    pub origin: UnixMillis,
    /// The running time at which the filter accepts the jump.
    pub due: Duration,
}

impl JumpFilter {
    /// Trusts the wall clock at running time zero.
    #[must_use]
    pub fn new(wall: UnixMillis) -> JumpFilter {
        JumpFilter { origin: wall, pending: None }
    }

    /// Accepts the downtime after a restart, unless it is implausible or a jump is pending.
    pub fn resume(&mut self, wall: UnixMillis, running: Duration) {
        let origin = wall.saturating_sub(running);
        if self.pending.is_none() && origin.since(self.origin) <= DOWNTIME_MAX {
            self.origin = origin;
        }
    }

    /// Returns the wall-clock time without the jumps that are not accepted yet. It is never after `wall`.
    pub fn filter(&mut self, wall: UnixMillis, running: Duration) -> UnixMillis {
        if let Some(jump) = self.pending.take_if(|jump| jump.due <= running) {
            self.origin = jump.origin;
        }
        let origin = wall.saturating_sub(running);
        if origin.since(self.origin) <= STEP_MAX {
            *self = JumpFilter::new(origin);
            return wall;
        }
        self.pending.get_or_insert(PendingJump { origin, due: running + JUMP_DELAY });
        self.origin.saturating_add(running)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const YEAR: u64 = 365 * 24;

    fn at(hours: u64) -> UnixMillis {
        UnixMillis(1_700_000_000_000).saturating_add(Duration::from_hours(hours))
    }

    /// Each step has the running time, the wall clock and the expected result, in hours.
    fn check(filter: &mut JumpFilter, steps: &[(u64, u64, u64)]) {
        for (running, wall, want) in steps.iter().copied() {
            let time = filter.filter(at(wall), Duration::from_hours(running));
            assert_eq!(time, at(want), "after {running} hours");
        }
    }

    #[test]
    fn small_steps_and_steps_back_are_followed_at_once() {
        check(&mut JumpFilter::new(at(0)), &[(1, 2, 2), (500, 501, 501), (501, 3, 3)]);
    }

    #[test]
    fn a_jump_that_is_corrected_has_no_effect() {
        let steps = [(100, YEAR, 100), (120, YEAR + 20, 120), (121, 121, 121), (130, YEAR, 130)];
        check(&mut JumpFilter::new(at(0)), &steps);
    }

    #[test]
    fn each_jump_is_followed_after_its_own_delay() {
        let steps =
            [(0, 8, 0), (23, YEAR + 31, 23), (24, YEAR + 32, 32), (48, YEAR + 56, YEAR + 56)];
        check(&mut JumpFilter::new(at(0)), &steps);
    }

    #[test]
    fn a_restart_accepts_plausible_downtime_only() {
        for (wall, want) in [(100, 100), (YEAR, 5)] {
            let mut filter = JumpFilter::new(at(0));
            filter.resume(at(wall), Duration::from_hours(5));
            check(&mut filter, &[(5, wall, want)]);
        }
    }

    #[test]
    fn a_restart_does_not_accept_a_pending_jump() {
        let mut filter = JumpFilter::new(at(0));
        check(&mut filter, &[(5, 100, 5)]);
        filter.resume(at(101), Duration::from_hours(6));
        check(&mut filter, &[(6, 101, 6), (29, 124, 124)]);
    }
}
