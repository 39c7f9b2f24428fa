//! The level of sound: the root mean square of its samples, in decibels relative to full scale.

/// The level of digital silence.
const DECIBELS_MIN: f64 = -100.0;
/// The duration of a frame of HE-AAC at 8 kHz.
const FRAME_MS_MAX: i64 = 256;

/// The sum of the squares of some samples from -1 to 1, and their number.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Power {
    pub squares: f64,
    pub samples: usize,
}

impl Power {
    pub(crate) fn of(samples: impl ExactSizeIterator<Item = f32>) -> Power {
        // `min` also replaces NaN.
        let square = |sample: f32| f64::from(sample.abs().min(1.0)).powi(2);
        Power { samples: samples.len(), squares: samples.map(square).sum() }
    }

    fn decibels(self) -> f64 {
        (10.0 * (self.squares / self.samples as f64).log10()).max(DECIBELS_MIN)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Level {
    pub decibels: f64,
    /// The time over which it was measured, in milliseconds.
    pub duration_ms: i64,
}

/// Measures the level in consecutive intervals, also across fragments.
#[derive(Debug)]
pub struct LevelMeter {
    interval_ms: i64,
    /// The start of the current interval, and its sound.
    current: Option<(i64, Power)>,
}

impl LevelMeter {
    #[must_use]
    pub fn new(interval_ms: u32) -> LevelMeter {
        LevelMeter { interval_ms: interval_ms.into(), current: None }
    }

    /// Adds a frame. Returns the level of the interval before it, if that has ended.
    pub fn add(&mut self, time_ms: i64, frame: Power) -> Option<Level> {
        // The clock of a producer can be set back.
        let is_outside = |(start, _): &mut (i64, Power)| {
            !(0..self.interval_ms).contains(&time_ms.saturating_sub(*start))
        };
        let ended = self.current.take_if(is_outside);
        let (_, power) = self.current.get_or_insert((time_ms, Power::default()));
        power.squares += frame.squares;
        power.samples += frame.samples;
        ended.map(|(start, power)| Level {
            decibels: power.decibels(),
            // A pause of the producer is neither sound nor silence.
            duration_ms: time_ms.saturating_sub(start).clamp(0, self.interval_ms + FRAME_MS_MAX),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_interval_has_the_level_of_its_frames() {
        let mut meter = LevelMeter::new(200);
        let frames =
            [(0, 0.1), (100, -0.1), (200, 0.0), (300, 0.0), (400, 1.0), (90_000, 0.5), (0, 0.0)];
        let levels = frames
            .into_iter()
            .filter_map(|(time, sample)| meter.add(time, Power::of([sample; 8].into_iter())));
        let levels: Vec<_> =
            levels.map(|level| (level.decibels.round(), level.duration_ms)).collect();
        assert_eq!(levels, [(-20.0, 200), (-100.0, 200), (0.0, 456), (-6.0, 0)]);
    }
}
