//! Follows objects from picture to picture.

mod axis;
mod blobs;
mod confirm;

use crate::faces::Votes;
use crate::geometry::BoundingBox;
use crate::object::{DetectedObject, Speed};
use axis::Axis;
use blobs::{Blob, match_blobs};
use confirm::{Clutter, Drift, Path, has_moved};

#[cfg(test)]
mod tests;

/// A track ends when its object was not found in this many pictures, for this time.
const MISSES_MAX: u32 = 4;
const MISSED_MS_MIN: i64 = 1_500;
/// After a longer pause between pictures, only an object at the same place is the same one.
const PAUSE_MS_MAX: i64 = 10_000;
/// When pictures are further apart, one of them is enough for a new object. Otherwise it must be in two, which excludes most
/// errors of detectors.
const SINGLE_PICTURE_MS: i64 = 1_000;
/// The highest distance of an object from its expected place, in standard deviations.
const DEVIATIONS_MAX: f64 = 3.0;
/// Added for motion that can be rain, so that a track prefers a distinct object.
const FAINT_MISFIT: f64 = 4.0;
/// Added if only one of both is bright, so that the tracks of rain and of a dark object do not swap.
const CONTRAST_MISFIT: f64 = 6.0;
/// From this percentage of the picture on, a single picture of faint motion is enough if pictures are far apart.
const LARGE_PERCENT: f64 = 2.0;
/// Motion in this percentage of the picture needs no direction: a visitor walks towards a door camera, and waits.
const CLOSE_PERCENT: f64 = 20.0;
/// For how long objects that touch each other are followed by their expected places.
const GUESSED_MS_MAX: i64 = 4_000;
/// More tracks than this are not followed: no picture has so many objects that matter.
const TRACKS_MAX: usize = 500;

/// An object that is followed.
#[derive(Clone, Debug)]
pub(crate) struct Track {
    pub(crate) id: u64,
    /// The object as it was last seen.
    pub(crate) object: DetectedObject,
    /// True once it is certain that the object exists.
    pub(crate) is_confirmed: bool,
    /// The time from the first to the last picture with the object.
    pub(crate) seen_ms: i64,
    /// The time since the last picture with the object: 0 if it is in the current one.
    pub(crate) missed_ms: i64,
    pub(crate) votes: Votes,
    /// The time since the object was found by itself, and not together with others.
    guessed_ms: i64,
    misses: u32,
    sightings: u32,
    path: Path,
    drift: Drift,
    /// The first place at which the object was distinct.
    first_distinct: Option<BoundingBox>,
    x: Axis,
    y: Axis,
}

impl Track {
    fn new(id: u64, mut object: DetectedObject) -> Track {
        let mut votes = Votes::default();
        votes.add(object.vote.take());
        let centre = object.bounds.centre();
        let size = object.bounds.area().sqrt();
        let (x, y) = (Axis::new(centre.x, size), Axis::new(centre.y, size));
        Track {
            id,
            path: Path::new(object.bounds),
            drift: Drift::new(object.bounds),
            first_distinct: None,
            object,
            is_confirmed: false,
            seen_ms: 0,
            missed_ms: 0,
            votes,
            guessed_ms: 0,
            misses: 0,
            sightings: 1,
            x,
            y,
        }
    }

    pub(crate) fn speed(&self) -> Speed {
        match self.sightings {
            1 => Speed::default(),
            _ => Speed { x: self.x.speed, y: self.y.speed },
        }
    }

    /// The expected place.
    fn expected(&self) -> BoundingBox {
        let BoundingBox { width, height, .. } = self.object.bounds;
        let (left, top) = (self.x.position - width / 2.0, self.y.position - height / 2.0);
        BoundingBox { left, top, width, height }
    }

    fn advance(&mut self, elapsed_ms: i64) {
        self.missed_ms += elapsed_ms;
        self.guessed_ms += elapsed_ms;
        if PAUSE_MS_MAX < elapsed_ms {
            let centre = self.object.bounds.centre();
            (self.x, self.y) = (Axis::standing(centre.x), Axis::standing(centre.y));
        } else {
            let seconds = elapsed_ms as f64 / 1000.0;
            self.x.advance(seconds);
            self.y.advance(seconds);
        }
    }

    /// How badly an object fits: the negative logarithm of its probability. `None` when it cannot be the one of this track.
    fn misfit(&self, object: &DetectedObject) -> Option<f64> {
        let (own, other) = (&self.object.bounds, &object.bounds);
        let centre = other.centre();
        let [x, y] = [
            self.x.misfit(centre.x, error(own.width.max(other.width))),
            self.y.misfit(centre.y, error(own.height.max(other.height))),
        ];
        let growth =
            (other.width / own.width).ln().powi(2) + (other.height / own.height).ln().powi(2);
        // Otherwise the track of an object that has left would go on with rain or leaves.
        let is_stray = self.is_confirmed
            && !object.is_distinct
            && self.expected().around(own).common_area(other) <= 0.0;
        let is_possible = object.class == self.object.class
            && !is_stray
            && x.deviations.powi(2) + y.deviations.powi(2) + growth <= DEVIATIONS_MAX.powi(2);
        let doubt = if object.is_distinct { 0.0 } else { FAINT_MISFIT };
        let contrast =
            if object.is_bright == self.object.is_bright { 0.0 } else { CONTRAST_MISFIT };
        is_possible.then_some(x.value + y.value + growth + doubt + contrast)
    }

    fn see(&mut self, Blob { mut object, is_guess }: Blob) {
        self.votes.add(object.vote.take());
        let centre = object.bounds.centre();
        self.x.correct(centre.x, error(object.bounds.width));
        self.y.correct(centre.y, error(object.bounds.height));
        self.drift.extend(&object);
        self.object = object;
        self.sightings += 1;
        self.misses = 0;
        self.guessed_ms = if is_guess { self.guessed_ms } else { 0 };
        self.seen_ms += std::mem::take(&mut self.missed_ms);
    }

    /// True if this region of motion is certainly an object. `elapsed_ms` is the time between two pictures.
    fn is_moving_object(&self, clutter: &Clutter, elapsed_ms: i64) -> bool {
        let bounds = &self.object.bounds;
        let is_clear = self.object.is_distinct || LARGE_PERCENT <= bounds.area_percent();
        let steps = clutter.steps_needed(bounds);
        steps <= self.path.steps
            || self.drift.is_longer_than(steps)
            || self
                .first_distinct
                .is_some_and(|first| self.object.is_distinct && has_moved(&first, bounds))
            || (CLOSE_PERCENT <= bounds.area_percent() && steps < self.sightings)
            || (is_clear && SINGLE_PICTURE_MS < elapsed_ms)
            || PAUSE_MS_MAX < elapsed_ms
    }

    fn is_over(&self) -> bool {
        let is_lost = MISSES_MAX <= self.misses && MISSED_MS_MIN <= self.missed_ms;
        let has_left = self.expected().within_picture().is_none();
        0 < self.misses
            && (!self.is_confirmed || is_lost || has_left || PAUSE_MS_MAX <= self.missed_ms)
    }
}

/// The usual error of a detector: a part of the object's size.
fn error(size: f64) -> f64 {
    0.3 + 0.1 * size
}

/// Follows the objects of one detector.
#[derive(Debug)]
pub(crate) struct Tracker {
    pub(crate) tracks: Vec<Track>,
    /// True for motion, where objects that touch each other are found as one.
    has_blobs: bool,
    clutter: Clutter,
    id: u64,
}

impl Tracker {
    pub(crate) fn new(has_blobs: bool) -> Tracker {
        Tracker { tracks: Vec::new(), has_blobs, clutter: Clutter::default(), id: 0 }
    }

    /// Follows the objects into the next picture. Returns the confirmed tracks that have ended.
    pub(crate) fn follow(
        &mut self,
        time_ms: i64,
        elapsed_ms: i64,
        objects: Vec<DetectedObject>,
    ) -> Vec<Track> {
        self.tracks.iter_mut().for_each(|track| track.advance(elapsed_ms));
        let mut objects: Vec<Blob> = objects.into_iter().map(Blob::from).collect();
        if self.has_blobs {
            let is_known = |track: &&Track| track.is_confirmed && track.guessed_ms < GUESSED_MS_MAX;
            let known = self.tracks.iter().filter(is_known);
            let expected: Vec<BoundingBox> = known.map(Track::expected).collect();
            objects = match_blobs(&expected, objects);
        }
        let matches = self.matches(&objects);
        for (track, found) in self.tracks.iter_mut().zip(&matches) {
            match found {
                Some(at) => track.see(objects[*at].clone()),
                None => track.misses += 1,
            }
        }
        let is_new = |at: usize| !matches.contains(&Some(at));
        let new = objects.into_iter().enumerate().filter(|(at, _)| is_new(*at));
        for (_, Blob { object, .. }) in new.take(TRACKS_MAX.saturating_sub(self.tracks.len())) {
            // The time makes ids unique after a restart.
            self.id = (self.id + 1).max(u64::try_from(time_ms).unwrap_or(0));
            self.tracks.push(Track::new(self.id, object));
        }
        self.clutter.advance(elapsed_ms);
        for track in self.tracks.iter_mut().filter(|it| !it.is_confirmed) {
            let bounds = track.object.bounds;
            let is_regular = track.misses == 0 && track.path.extend(bounds);
            if track.object.is_distinct {
                track.first_distinct.get_or_insert(bounds);
            } else if !is_regular {
                self.clutter.add(bounds);
            }
        }
        for track in self.tracks.iter_mut().filter(|it| !it.is_confirmed && it.misses == 0) {
            track.is_confirmed = match self.has_blobs {
                true => track.is_moving_object(&self.clutter, elapsed_ms),
                false => 1 < track.sightings || SINGLE_PICTURE_MS < elapsed_ms,
            };
        }
        let (over, open) = self.tracks.drain(..).partition(Track::is_over);
        self.tracks = open;
        let over: Vec<Track> = over;
        over.into_iter().filter(|track| track.is_confirmed).collect()
    }

    /// Finds the object of each track, the best pairs first.
    fn matches(&self, objects: &[Blob]) -> Vec<Option<usize>> {
        let mut pairs = Vec::new();
        for (track, known) in self.tracks.iter().enumerate() {
            for (at, blob) in objects.iter().enumerate() {
                pairs.extend(known.misfit(&blob.object).map(|misfit| (misfit, track, at)));
            }
        }
        pairs.sort_by(|a, b| a.0.total_cmp(&b.0));
        let mut matches = vec![None; self.tracks.len()];
        let mut is_taken = vec![false; objects.len()];
        for (_, track, at) in pairs {
            if matches[track].is_none() && !is_taken[at] {
                matches[track] = Some(at);
                is_taken[at] = true;
            }
        }
        matches
    }
}
