//! Objects in pictures.

use crate::faces::{Verdict, Vote};
use crate::geometry::BoundingBox;

/// The class of what motion detection finds.
pub const MOTION: &str = "motion";

/// An object that a detector found in one picture.
#[derive(Clone, Debug, PartialEq)]
pub struct DetectedObject {
    pub class: String,
    /// `None` for motion.
    pub confidence_percent: Option<f64>,
    pub bounds: BoundingBox,
    /// False for motion that can also be rain or leaves.
    pub is_distinct: bool,
    /// True for motion that is only brighter than its background, as rain and snow are.
    pub is_bright: bool,
    /// What the face of the object says, if it has a usable one.
    pub vote: Option<Vote>,
}

impl DetectedObject {
    /// An object that a model has found.
    #[must_use]
    pub fn new(class: String, confidence_percent: f64, bounds: BoundingBox) -> DetectedObject {
        let confidence_percent = Some(confidence_percent);
        DetectedObject {
            class,
            confidence_percent,
            bounds,
            is_distinct: true,
            is_bright: false,
            vote: None,
        }
    }
}

/// An object that was found again in later pictures.
#[derive(Clone, Debug, PartialEq)]
pub struct TrackedObject {
    /// Stays the same while the object is seen. Later objects of the detector have higher ids, also after a restart.
    pub id: u64,
    pub class: String,
    pub confidence_percent: Option<f64>,
    /// The last level of loud sound or silence, which have no place in the picture.
    pub decibels: Option<f64>,
    pub bounds: BoundingBox,
    pub speed: Speed,
    /// The time from the first to the last picture with the object.
    pub seen_ms: i64,
    /// The time since the last picture with the object: 0 if it is in the current one.
    pub missed_ms: i64,
    /// The zones in which the object is.
    pub zones: Vec<Stay>,
    /// The lines that the object has crossed.
    pub lines: Vec<Stay>,
    /// Who the person is. `None` without a search for faces, and until it has a result.
    pub verdict: Option<Verdict>,
}

/// How long an object has been in a zone, or beyond a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stay {
    /// The name of the zone or line.
    pub name: String,
    pub duration_ms: i64,
}

/// In percent of the picture's width and height for each second.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Speed {
    /// Above 0 to the right.
    pub x: f64,
    /// Above 0 downwards.
    pub y: f64,
}

/// Slower objects do not move: even the box around a parked car trembles.
const MOVING_PERCENT_PER_SECOND: f64 = 1.5;

impl Speed {
    /// The direction, as in `Left` or `DownRight`. `None` when the object does not move.
    #[must_use]
    pub fn direction(&self) -> Option<&'static str> {
        const CLOCKWISE: [&str; 8] =
            ["Right", "DownRight", "Down", "DownLeft", "Left", "UpLeft", "Up", "UpRight"];
        let eighths = self.y.atan2(self.x) / std::f64::consts::FRAC_PI_4;
        let at = (eighths.round() as i32).rem_euclid(8) as usize;
        (MOVING_PERCENT_PER_SECOND <= self.x.hypot(self.y)).then(|| CLOCKWISE[at])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directions_are_those_on_the_screen() {
        let direction = |x, y| Speed { x, y }.direction();
        assert_eq!(direction(9.0, 1.0), Some("Right"));
        assert_eq!(direction(-9.0, -0.1), Some("Left"));
        assert_eq!(direction(0.0, -9.0), Some("Up"));
        assert_eq!(direction(5.0, 5.0), Some("DownRight"));
        assert_eq!(direction(1.0, 1.0), None);
    }
}
