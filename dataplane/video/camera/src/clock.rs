//! Converts the times of a camera, which begin anywhere, to milliseconds since 1970.
//!
//! The first picture has the time of its arrival. From there on, the clock of the camera counts. It can be a little slower or
//! faster than ours, so the difference is corrected in steps that no player notices. If it is much slower or faster, its times are
//! stretched or compressed. If it jumps, the times go on by the arrival of the pictures.

use std::ops::RangeInclusive;

use crate::pace::PaceMeter;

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
    timeline: Timeline,
    pace: PaceMeter,
    /// The latest time in the camera's clock. B-frames are before it.
    latest_camera_ms: f64,
    /// Of the last picture.
    last_ms: i64,
    /// The time from the last picture until its arrival.
    delay_ms: i64,
}

/// A time in both clocks, and the factors for the camera's times before and after it.
#[derive(Debug)]
struct Timeline {
    camera_ms: f64,
    time_ms: f64,
    factors: [f64; 2],
}

impl Timeline {
    fn time_ms(&self, camera_ms: f64) -> f64 {
        let after_ms = camera_ms - self.camera_ms;
        self.time_ms + after_ms * self.factors[usize::from(0.0 <= after_ms)]
    }

    fn rounded_ms(&self, camera_ms: f64) -> i64 {
        self.time_ms(camera_ms).round() as i64
    }

    fn bend(&mut self, camera_ms: f64, factor: f64) {
        let (time_ms, factors) = (self.time_ms(camera_ms), [self.factors[1], factor]);
        *self = Timeline { camera_ms, time_ms, factors };
    }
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
        camera_ms: f64,
        arrived_ms: i64,
        is_key: bool,
    ) -> Result<i64, ClockJump> {
        let Some(pictures) = &mut self.pictures else {
            self.pictures = Some(Pictures {
                timeline: Timeline { camera_ms, time_ms: arrived_ms as f64, factors: [1.0; 2] },
                pace: PaceMeter::default(),
                latest_camera_ms: f64::MIN,
                last_ms: arrived_ms,
                delay_ms: 0,
            });
            self.sound_base_ms = arrived_ms.saturating_sub(camera_ms.round() as i64);
            return self.picture(camera_ms, arrived_ms, false);
        };
        let Pictures { timeline, pace, .. } = pictures;
        if !STEPS_MS.contains(&timeline.rounded_ms(camera_ms).saturating_sub(pictures.last_ms)) {
            let time_ms = arrived_ms.saturating_sub(pictures.delay_ms).max(pictures.last_ms + 1);
            let factors = [timeline.factors[1]; 2];
            *timeline = Timeline { camera_ms, time_ms: time_ms as f64, factors };
            pictures.latest_camera_ms = f64::MIN;
            pace.interrupt();
        }
        let delay_ms = arrived_ms.saturating_sub(timeline.rounded_ms(camera_ms));
        if is_key && !pace.is_correcting && DRIFT_MS < delay_ms.saturating_abs() {
            let step_ms = delay_ms.clamp(-STEP_MS, STEP_MS);
            timeline.time_ms += step_ms as f64;
            self.sound_base_ms = self.sound_base_ms.saturating_add(step_ms);
        }
        let time_ms = timeline.rounded_ms(camera_ms);
        let step_ms = time_ms.saturating_sub(pictures.last_ms);
        if !STEPS_MS.contains(&step_ms) || DIFFERENCE_MS_MAX < delay_ms.saturating_abs() {
            return Err(ClockJump);
        }
        if pictures.latest_camera_ms < camera_ms {
            pictures.latest_camera_ms = camera_ms;
            if let Some(factor) = pace.add(camera_ms, arrived_ms, delay_ms) {
                timeline.bend(camera_ms, factor);
            }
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
        assert_eq!(clock.picture(5_000.0, NOW, true), Ok(NOW));
        // The network delays a picture, and B-frames go back.
        assert_eq!(clock.picture(5_120.0, NOW + 300, false), Ok(NOW + 120));
        assert_eq!(clock.picture(5_040.0, NOW + 310, false), Ok(NOW + 40));
        assert_eq!(clock.sound(5_060, NOW + 320), Some(NOW + 60));
        // The clock of the camera is set back and forth, and then ours.
        assert_eq!(clock.picture(2_900.0, NOW + 350, false), Ok(NOW + 80));
        assert_eq!(clock.picture(90_000.0, NOW + 390, false), Ok(NOW + 120));
        assert_eq!(clock.picture(90_040.0, NOW + 400, false), Ok(NOW + 160));
        assert_eq!(clock.picture(90_080.0, NOW + 3_600_000, false), Err(ClockJump));
    }

    #[test]
    fn a_camera_whose_clock_is_slow_is_corrected_without_breaks() {
        let mut clock = CameraClock::default();
        let (mut last, mut now) = (NOW - 2_000, NOW);
        for fragment in 0..100_000 {
            let time = clock.picture(f64::from(fragment) * 2_000.0, now, true).unwrap();
            assert!((2_000..=2_010).contains(&(time - last)), "{}", time - last);
            assert!(now - time <= 1_010, "{} ms behind", now - time);
            last = time;
            now += 2_001;
        }
    }

    /// Sends an hour of pictures with B-frames, which the camera stamps 40 ms apart. `arrival` gives the milliseconds until a
    /// picture arrives. Returns the times in their order of display, and the delay of each picture.
    fn receive(mut arrival: impl FnMut(i64) -> i64) -> (Vec<i64>, Vec<i64>) {
        let (mut clock, mut times, mut delays) = (CameraClock::default(), Vec::new(), Vec::new());
        for at in 0..90_001 {
            let (shown, now) =
                (at + [-1, 2, -1][at as usize % 3] + i64::from(at == 0), NOW + arrival(at));
            let time = clock.picture(shown as f64 * 40.0, now, at % 51 == 1).unwrap();
            times.push((shown, time));
            delays.push(now - time);
        }
        times.sort_unstable();
        (times.into_iter().map(|(_, time)| time).collect(), delays)
    }

    fn steps(times: &[i64]) -> impl Iterator<Item = i64> {
        times.windows(2).map(|pair| pair[1] - pair[0])
    }

    #[test]
    fn the_times_of_a_much_slower_or_faster_clock_stay_in_order_and_near_the_arrival() {
        for real_ms in [20, 39, 41, 48, 57, 200, 500] {
            let (times, delays) = receive(|at| at * real_ms + at * 7 % 19);
            let worst = delays.iter().map(|delay| delay.abs()).max().unwrap();
            assert!(worst < 11_000, "{real_ms}: {worst}");
            let worst = delays[15_000..].iter().map(|delay| delay.abs()).max().unwrap();
            assert!(worst < 500 + 3 * real_ms, "{real_ms}: {worst}");
            assert!(steps(&times).all(|step| 0 < step), "{real_ms}");
            let is_even = |step: i64| (step - real_ms).abs() <= 1 + real_ms / 8;
            assert!(steps(&times[15_000..]).all(is_even), "{real_ms}");
        }
    }

    #[test]
    fn the_camera_sets_the_distances_again_when_its_clock_is_right() {
        let night = |at: i64| at.clamp(10_000, 20_000) - 10_000;
        let (times, delays) = receive(|at| 40 * (at + night(at)));
        assert!(delays.iter().all(|delay| delay.abs() < 7_000));
        assert!(steps(&times[23_000..]).all(|step| step == 40));
    }

    #[test]
    fn a_stall_of_the_network_or_a_burst_at_the_start_stretches_nothing() {
        let stalls = |at: i64| (40 * at).max(at / 1_500 * 60_000 + 8_000 * i64::from(1_500 <= at));
        let burst = |at: i64| (40 * at - 6_000).max(0);
        for (times, _) in [receive(stalls), receive(burst)] {
            assert!(steps(&times).all(|step| (step - 40).abs() <= STEP_MS));
        }
    }

    #[test]
    fn sound_with_another_clock_follows_the_pictures() {
        let mut clock = CameraClock::default();
        clock.picture(0.0, NOW, true).unwrap();
        assert_eq!(clock.sound(77_000_000, NOW + 20), Some(NOW + 20));
        assert_eq!(clock.sound(77_000_064, NOW + 200), Some(NOW + 84));
    }
}
