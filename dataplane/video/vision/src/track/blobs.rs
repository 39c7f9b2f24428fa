//! Corrects what motion detection cannot know: which changed pixels are one object.
//!
//! Objects that touch each other are found as one, and an object with a part in the colour of the background as several. Where
//! objects are expected tells these cases apart.

use crate::geometry::BoundingBox;
use crate::object::DetectedObject;

/// What a detector found, corrected.
#[derive(Clone, Debug)]
pub(super) struct Blob {
    pub(super) object: DetectedObject,
    /// True if the object was found together with others, at about this place.
    pub(super) is_guess: bool,
}

impl From<DetectedObject> for Blob {
    fn from(object: DetectedObject) -> Blob {
        Blob { object, is_guess: false }
    }
}

/// How much better several boxes together must fit than one of them.
const BETTER: f64 = 0.1;
/// How well they must fit, from 0 to 1.
const FIT_MIN: f64 = 0.6;
/// The part of a box that must be within the other one.
const INSIDE: f64 = 0.6;
/// The parts of one object fill this much of its box. A group that disperses fills less.
const FILL_MIN: f64 = 0.7;

/// Splits and joins objects so that they fit the expected ones.
pub(super) fn match_blobs(expected: &[BoundingBox], objects: Vec<Blob>) -> Vec<Blob> {
    let mut matched = split(expected, objects);
    for place in expected {
        join(place, &mut matched);
    }
    matched
}

/// Replaces each object that looks like several expected ones.
fn split(expected: &[BoundingBox], objects: Vec<Blob>) -> Vec<Blob> {
    let bounds: Vec<BoundingBox> = objects.iter().map(|it| it.object.bounds).collect();
    let best_for = |place: &BoundingBox| {
        let overlaps = bounds.iter().enumerate().map(|(at, it)| (it.common_area(place), at));
        overlaps.max_by(|a, b| a.0.total_cmp(&b.0)).map(|best| best.1)
    };
    let best: Vec<Option<usize>> = expected.iter().map(best_for).collect();
    let parts = |(at, blob): (usize, Blob)| {
        let whole = blob.object.bounds;
        let members = expected.iter().zip(&best).filter(|(place, best)| {
            **best == Some(at) && INSIDE * place.area() <= place.common_area(&whole)
        });
        let members: Vec<BoundingBox> = members.map(|(place, _)| *place).collect();
        if !fits_together(&whole, &members) {
            return vec![blob];
        }
        let places = members.iter().map(|place| move_to_edges(place, &members, &whole));
        let part = |bounds| Blob {
            object: DetectedObject { bounds, ..blob.object.clone() },
            is_guess: true,
        };
        places.map(part).collect()
    };
    objects.into_iter().enumerate().flat_map(parts).collect()
}

/// Joins the objects that look like parts of an expected one.
fn join(place: &BoundingBox, objects: &mut Vec<Blob>) {
    let is_part =
        |it: &Blob| INSIDE * it.object.bounds.area() <= it.object.bounds.common_area(place);
    let parts: Vec<BoundingBox> =
        objects.iter().filter(|it| is_part(it)).map(|it| it.object.bounds).collect();
    let Some(bounds) = parts.iter().copied().reduce(|a, b| a.around(&b)) else { return };
    let filled: f64 = parts.iter().map(BoundingBox::area).sum();
    if filled < FILL_MIN * bounds.area() || !fits_together(place, &parts) {
        return;
    }
    let first = objects.iter().find(|it| is_part(it)).cloned();
    objects.retain(|it| !is_part(it));
    objects.extend(first.map(|mut first| {
        first.object.bounds = bounds;
        first
    }));
}

/// True if several boxes together fit better than each of them.
fn fits_together(whole: &BoundingBox, parts: &[BoundingBox]) -> bool {
    let together = parts.iter().copied().reduce(|a, b| a.around(&b));
    let best = parts.iter().map(|part| part.overlap(whole)).fold(0.0, f64::max);
    let fit = together.map_or(0.0, |it| it.overlap(whole));
    2 <= parts.len() && FIT_MIN <= fit && best + BETTER < fit
}

/// Moves an expected place so that the outermost ones touch the edges of what was found.
fn move_to_edges(place: &BoundingBox, members: &[BoundingBox], whole: &BoundingBox) -> BoundingBox {
    let move_by = |start: fn(&BoundingBox) -> f64, end: fn(&BoundingBox) -> f64| {
        let is_first = members.iter().all(|other| start(place) <= start(other));
        let is_last = members.iter().all(|other| end(other) <= end(place));
        let (to_start, to_end) = (start(whole) - start(place), end(whole) - end(place));
        match (is_first, is_last) {
            (true, false) => to_start,
            (false, true) => to_end,
            (true, true) => f64::midpoint(to_start, to_end),
            (false, false) => 0.0,
        }
    };
    BoundingBox {
        left: place.left + move_by(|it| it.left, BoundingBox::right),
        top: place.top + move_by(|it| it.top, BoundingBox::bottom),
        ..*place
    }
}
