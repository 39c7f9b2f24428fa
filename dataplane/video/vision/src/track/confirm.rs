//! Decides when a changed region is a moving object: after some steps in one direction.
//!
//! Rain, leaves and reflections also change regions, but these jump about or stay in their place. Such regions are clutter.
//! With more clutter nearby, an object needs more steps.

use std::collections::VecDeque;

use crate::geometry::BoundingBox;
use crate::object::DetectedObject;

/// A step is this part of the object's size, and at least this many percent of the picture.
const STEP: f64 = 0.15;
const STEP_PERCENT_MIN: f64 = 0.7;
/// The cosine of the largest turn between two steps.
const TURN_COSINE_MIN: f64 = 0.7;
/// The largest factor between the areas before and after a step.
const GROWTH_MAX: f64 = 3.0;
const STEPS_MIN: u32 = 2;
/// A slow object overlaps its previous box by more than this, from 0 to 1.
const DRIFT_OVERLAP_MIN: f64 = 0.25;
/// In all, a slow object must move by this part of its size.
const DRIFT_MIN: f64 = 0.25;
/// Clutter counts for this time. Within this distance, in percent of the picture, it counts more.
const CLUTTER_MS: i64 = 20_000;
const CLUTTER_DISTANCE: f64 = 25.0;
const NEAR_WEIGHT: usize = 4;
const CLUTTER_MAX: usize = 2_000;
/// Each time that the clutter grows by this factor, an object needs another step.
const CLUTTER_FACTOR: usize = 3;

/// The way of an object that is not yet confirmed.
#[derive(Clone, Debug)]
pub(super) struct Path {
    /// The number of steps in a row that had about the same direction.
    pub(super) steps: u32,
    /// The place after the last step, and that step.
    place: BoundingBox,
    step: Option<[f64; 2]>,
}

impl Path {
    pub(super) fn new(place: BoundingBox) -> Path {
        Path { steps: 0, place, step: None }
    }

    /// Returns false if a passing object would not move like this. The count of steps then starts again.
    pub(super) fn extend(&mut self, place: BoundingBox) -> bool {
        let (from, to) = (self.place.centre(), place.centre());
        let step = [to.x - from.x, to.y - from.y];
        if !has_moved(&self.place, &place) {
            return true;
        }
        let is_jump = self.place.common_area(&place) <= 0.0;
        let is_straight = self.step.is_none_or(|before| {
            let (length, earlier) = (step[0].hypot(step[1]), before[0].hypot(before[1]));
            match is_jump {
                true => {
                    (step[0] - before[0]).hypot(step[1] - before[1]) <= length.max(earlier) / 2.0
                }
                false => {
                    TURN_COSINE_MIN * length * earlier <= step[0] * before[0] + step[1] * before[1]
                }
            }
        });
        let is_cut_off = self.place.touches_edge() || place.touches_edge();
        let is_same = is_similar(self.place.area(), place.area()) || (is_cut_off && !is_jump);
        // Any two drops of rain make a first jump.
        let steps =
            if is_straight && self.step.is_some() { self.steps + 1 } else { u32::from(!is_jump) };
        *self = if is_same { Path { steps, place, step: Some(step) } } else { Path::new(place) };
        is_same && is_straight
    }
}

/// The way of a slow object. Its outline changes more than its place, so its steps have no common direction.
#[derive(Clone, Debug)]
pub(super) struct Drift {
    start: BoundingBox,
    place: BoundingBox,
    pictures: u32,
}

impl Drift {
    pub(super) fn new(start: BoundingBox) -> Drift {
        Drift { start, place: start, pictures: 0 }
    }

    /// Starts again after a jump, and at what can be rain.
    pub(super) fn extend(&mut self, object: &DetectedObject) {
        let place = object.bounds;
        *self = match !object.is_bright && DRIFT_OVERLAP_MIN < self.place.overlap(&place) {
            true => Drift { start: self.start, place, pictures: self.pictures + 1 },
            false => Drift::new(place),
        };
    }

    /// True if the object has left its place, in more than this many pictures.
    pub(super) fn is_longer_than(&self, pictures: u32) -> bool {
        let (from, to) = (self.start.centre(), self.place.centre());
        let way = ((to.x - from.x).abs() / self.place.width)
            .max((to.y - from.y).abs() / self.place.height);
        pictures < self.pictures && DRIFT_MIN < way && has_moved(&self.start, &self.place)
    }
}

/// True if an object has made a step. A patch of light that fades has not, although its centre moves.
pub(super) fn has_moved(from: &BoundingBox, to: &BoundingBox) -> bool {
    let is_far = |way: f64, size: f64| (STEP * size).max(STEP_PERCENT_MIN) <= way.abs();
    let (start, end) = (from.centre(), to.centre());
    let has_only_shrunk = 0.97 * to.area() < to.common_area(from);
    !has_only_shrunk && (is_far(end.x - start.x, to.width) || is_far(end.y - start.y, to.height))
}

fn is_similar(a: f64, b: f64) -> bool {
    a.max(b) <= GROWTH_MAX * a.min(b)
}

/// Recent regions that were no objects.
#[derive(Debug, Default)]
pub(super) struct Clutter {
    now_ms: i64,
    regions: VecDeque<(i64, BoundingBox)>,
}

impl Clutter {
    pub(super) fn advance(&mut self, elapsed_ms: i64) {
        self.now_ms += elapsed_ms.min(CLUTTER_MS);
        self.regions.drain(..self.regions.len().saturating_sub(CLUTTER_MAX));
        self.regions.retain(|(time_ms, _)| self.now_ms < time_ms + CLUTTER_MS);
    }

    pub(super) fn add(&mut self, region: BoundingBox) {
        self.regions.push_back((self.now_ms, region));
    }

    /// Much smaller clutter does not count: a car is found as quickly in rain.
    pub(super) fn steps_needed(&self, object: &BoundingBox) -> u32 {
        let centre = object.centre();
        let alike = self.regions.iter().filter(|(_, it)| object.area() <= GROWTH_MAX * it.area());
        let weights = alike.map(|(_, other)| {
            let distance = (other.centre().x - centre.x).hypot(other.centre().y - centre.y);
            if distance <= CLUTTER_DISTANCE { NEAR_WEIGHT } else { 1 }
        });
        STEPS_MIN + (weights.sum::<usize>() / 2 + 1).ilog(CLUTTER_FACTOR)
    }
}
