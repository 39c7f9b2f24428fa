//! Selects the pictures that a detector analyses.

use resources::video_stream::Sampling;

const INTERVAL_MS: u32 = 500;

#[derive(Debug)]
pub(crate) struct Sampler {
    interval_ms: i64,
    key_frames_only: bool,
    /// The time of the next picture, in milliseconds since 1970.
    next_ms: i64,
}

/// The time between two pictures, or two levels of sound.
pub(crate) fn interval_ms(sampling: Option<&Sampling>) -> u32 {
    sampling.and_then(|sampling| sampling.interval_milliseconds).unwrap_or(INTERVAL_MS)
}

impl Sampler {
    pub(crate) fn new(sampling: Option<&Sampling>) -> Sampler {
        let key_frames_only = sampling.and_then(|it| it.key_frames_only).unwrap_or(false);
        Sampler { key_frames_only, ..Sampler::each(interval_ms(sampling)) }
    }

    /// Selects a picture each `interval_ms`.
    pub(crate) fn each(interval_ms: u32) -> Sampler {
        Sampler { interval_ms: interval_ms.into(), key_frames_only: false, next_ms: i64::MIN }
    }

    /// Returns true if the picture is to be analysed. Pictures come in the order of their times.
    pub(crate) fn take(&mut self, time_ms: i64, is_key: bool) -> bool {
        if self.key_frames_only {
            return is_key;
        }
        // The clock of a producer can be set back.
        let was_set_back = time_ms.saturating_add(self.interval_ms) < self.next_ms;
        if time_ms < self.next_ms && !was_set_back {
            return false;
        }
        // The pace stays even although pictures come a little late.
        let is_late = self.next_ms.saturating_add(self.interval_ms) <= time_ms;
        let from = if is_late || was_set_back { time_ms } else { self.next_ms };
        self.next_ms = from.saturating_add(self.interval_ms);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(sampling: &str, times: &[i64]) -> Vec<i64> {
        let mut sampler = Sampler::new(Some(&serde_json::from_str(sampling).unwrap()));
        let take = |time: &&i64| sampler.take(**time, **time % 1000 == 0);
        times.iter().filter(take).copied().collect()
    }

    #[test]
    fn pictures_are_selected_at_an_even_pace() {
        let times: Vec<i64> = (0..50).map(|frame| frame * 40).collect();
        assert_eq!(taken("{}", &times), [0, 520, 1000, 1520]);
        assert_eq!(taken(r#"{"intervalMilliseconds": 0}"#, &times), times);
        assert_eq!(taken(r#"{"keyFramesOnly": true}"#, &times), [0, 1000]);
    }

    #[test]
    fn gaps_and_clocks_that_are_set_back_do_not_stop_the_selection() {
        assert_eq!(taken("{}", &[0, 90_000, 90_100, 90_500]), [0, 90_000, 90_500]);
        assert_eq!(taken("{}", &[90_000, 1_000, 1_100, 1_500]), [90_000, 1_000, 1_500]);
    }
}
