//! The random numbers of simulations.

use std::time::Duration;

/// SplitMix64, because it is small, and returns the same numbers on every platform and in every version.
#[derive(Clone)]
pub struct Random {
    state: u64,
}

impl Random {
    #[must_use]
    pub const fn new(seed: u64) -> Random {
        Random { state: seed }
    }

    pub fn number(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.state;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number in `[0, bound)`. The bias of the remainder is irrelevant here.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.number() % bound
    }

    pub fn per_mille(&mut self, per_mille: u32) -> bool {
        // Always consume a random number, so that changing one fault does not affect the others.
        self.below(1_000) < u64::from(per_mille)
    }

    /// Returns whole milliseconds, the resolution of tokio's timers, from zero to `max`.
    pub fn duration(&mut self, max: Duration) -> Duration {
        match u64::try_from(max.as_millis()) {
            Ok(0) | Err(_) => max,
            Ok(millis) => Duration::from_millis(self.below(millis + 1)),
        }
    }
}
