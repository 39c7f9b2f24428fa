//! Converts the times of a camera, which begin anywhere, to milliseconds since 1970.
//!
//! The first picture has the time of its arrival. From there on, the clock of the camera counts. It can be a little slower or
//! faster than ours, so the difference is corrected in steps that no player notices. If it jumps, the times go on by the
//! arrival of the pictures.

use std::ops::RangeInclusive;

/// The correction begins at this difference. Smaller ones come from the network.
const DRIFT_MS: i64 = 1_000;
/// The largest correction at a key frame. A longer gap between two fragments would be a break for players.
const STEP_MS: i64 = 10;
/// The distances from one picture to the next. B-frames go back, and after a longer pause the connection ends anyway.
const STEPS_MS: RangeInclusive<i64> = -2_000..=20_000;
/// A larger difference means that one of the clocks was set.
const DIFFERENCE_MS_MAX: i64 = 60_000;
/// Sound whose clock differs more than this from that of the pictures gets the time of its arrival.
const SOUND_MS_MAX: i64 = 1_000;

/// The clock of a camera.
#[derive(Debug, Default)]
pub(crate) struct CameraClock {
    pictures: Option<Pictures>,
    /// The time at which the clock of the sound was 0.
    sound_base_ms: i64,
}

#[derive(Debug)]
struct Pictures {
    /// The time at which the clock of the pictures was 0.
    base_ms: i64,
    /// Of the last picture.
    last_ms: i64,
    /// The time from the last picture until its arrival.
    delay_ms: i64,
}

/// The pictures are far from the time of their arrival, such as when the clock of this machine was set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the clocks of the camera and this machine have drifted apart")]
pub struct ClockJump;

impl CameraClock {
    /// The time of a picture. `camera_ms` is its time in the camera's clock, and `arrived_ms` the time of its arrival.
    ///
    /// # Errors
    /// See [`ClockJump`]. The next connection gets a new clock.
    pub(crate) fn picture(
        &mut self,
        camera_ms: i64,
        arrived_ms: i64,
        is_key: bool,
    ) -> Result<i64, ClockJump> {
        let Some(pictures) = &mut self.pictures else {
            let base_ms = arrived_ms.saturating_sub(camera_ms);
            self.pictures = Some(Pictures { base_ms, last_ms: arrived_ms, delay_ms: 0 });
            self.sound_base_ms = base_ms;
            return Ok(arrived_ms);
        };
        let step_ms = pictures.base_ms.saturating_add(camera_ms).saturating_sub(pictures.last_ms);
        if !STEPS_MS.contains(&step_ms) {
            let time_ms = arrived_ms.saturating_sub(pictures.delay_ms).max(pictures.last_ms + 1);
            pictures.base_ms = time_ms.saturating_sub(camera_ms);
        }
        let delay_ms = arrived_ms.saturating_sub(pictures.base_ms.saturating_add(camera_ms));
        if is_key && DRIFT_MS < delay_ms.abs() {
            let step_ms = delay_ms.clamp(-STEP_MS, STEP_MS);
            pictures.base_ms += step_ms;
            self.sound_base_ms += step_ms;
        }
        let time_ms = pictures.base_ms.saturating_add(camera_ms);
        let step_ms = time_ms.saturating_sub(pictures.last_ms);
        if !STEPS_MS.contains(&step_ms) || DIFFERENCE_MS_MAX < delay_ms.abs() {
            return Err(ClockJump);
        }
        (pictures.last_ms, pictures.delay_ms) = (time_ms, delay_ms);
        Ok(time_ms)
    }

    /// The time of a piece of sound; `None` before the first picture.
    pub(crate) fn sound(&mut self, camera_ms: i64, arrived_ms: i64) -> Option<i64> {
        let pictures = self.pictures.as_ref()?;
        let time_ms = self.sound_base_ms.saturating_add(camera_ms);
        let expected_ms = arrived_ms.saturating_sub(pictures.delay_ms);
        if time_ms.abs_diff(expected_ms) <= SOUND_MS_MAX.unsigned_abs() {
            return Some(time_ms);
        }
        self.sound_base_ms = expected_ms.saturating_sub(camera_ms);
        Some(expected_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: i64 = 1_700_000_000_000;

    #[test]
    fn pictures_have_the_time_of_the_first_arrival_and_the_distances_of_the_camera() {
        let mut clock = CameraClock::default();
        assert_eq!(clock.sound(0, NOW), None);
        assert_eq!(clock.picture(5_000, NOW, true), Ok(NOW));
        // The network delays a picture, and B-frames go back.
        assert_eq!(clock.picture(5_120, NOW + 300, false), Ok(NOW + 120));
        assert_eq!(clock.picture(5_040, NOW + 310, false), Ok(NOW + 40));
        assert_eq!(clock.sound(5_060, NOW + 320), Some(NOW + 60));
        // The clock of the camera is set back and forth, and then ours.
        assert_eq!(clock.picture(2_900, NOW + 350, false), Ok(NOW + 80));
        assert_eq!(clock.picture(90_000, NOW + 390, false), Ok(NOW + 120));
        assert_eq!(clock.picture(90_040, NOW + 400, false), Ok(NOW + 160));
        assert_eq!(clock.picture(90_080, NOW + 3_600_000, false), Err(ClockJump));
    }

    #[test]
    fn a_camera_whose_clock_is_slow_is_corrected_without_breaks() {
        let mut clock = CameraClock::default();
        let (mut last, mut now) = (NOW - 2_000, NOW);
        for fragment in 0..100_000 {
            let time = clock.picture(fragment * 2_000, now, true).unwrap();
            assert!((2_000..=2_010).contains(&(time - last)), "{}", time - last);
            assert!(now - time <= 1_010, "{} ms behind", now - time);
            last = time;
            now += 2_001;
        }
    }

    #[test]
    fn sound_with_another_clock_follows_the_pictures() {
        let mut clock = CameraClock::default();
        clock.picture(0, NOW, true).unwrap();
        assert_eq!(clock.sound(77_000_000, NOW + 20), Some(NOW + 20));
        assert_eq!(clock.sound(77_000_064, NOW + 200), Some(NOW + 84));
    }
}
