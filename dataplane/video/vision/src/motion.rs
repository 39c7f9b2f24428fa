//! Finds what moves, by comparing pictures with the background that it learns from them.
//!
//! ```text
//!  picture ─► reduced ─► stabilised ─► compared with the background ─► regions ─► those with an outline ─► objects
//!                                             ▲                                                              │
//!                                             └──── follows the light, learns all pixels without objects ◄───┘
//! ```
//!
//! The tracker then drops the objects that do not move. `dataplane/bench/motion` measures both on real footage.

mod background;
mod classify;
mod light;
mod plane;
mod planes;
mod regions;
mod stabilise;

use pictures::Picture;
use resources::video_stream::MotionDetector;

use crate::geometry::{BoundingBox, Polygon, Position};
use crate::object::{DetectedObject, MOTION};
use background::Background;
use classify::{Change, classify, is_bright};
use plane::Plane;
use planes::Planes;
use regions::{Region, find_regions, without_specks};
use stabilise::stabilise;

/// Fewer pixels are noise, whatever the settings.
const PIXELS_MIN: usize = 12;
/// A box that overlaps another one and has at most this part of its area belongs to the same object.
const PART_MAX: f64 = 0.25;
/// After a longer pause, the background is learned at the rate of this one.
const PAUSE_MS_MAX: i64 = 60_000;

/// Finds what moves.
#[derive(Debug)]
pub struct Motion {
    /// The smallest change of brightness that counts, in levels from 0 to 255.
    contrast_min: f32,
    /// The limits for the changed part of the area, from 0 to 1.
    area_min: f64,
    area_max: f64,
    excluded: Vec<Polygon>,
    background: Option<Background>,
    time_ms: i64,
}

impl Motion {
    pub(crate) fn new(settings: &MotionDetector, excluded: Vec<Polygon>) -> Motion {
        let (percent_min, percent_max) = settings.area_percents();
        Motion {
            contrast_min: contrast_min(settings.sensitivity_percent.unwrap_or(50)),
            area_min: percent_min / 100.0,
            area_max: percent_max / 100.0,
            excluded,
            background: None,
            time_ms: 0,
        }
    }

    /// Returns what moves in a picture. The first picture only teaches the background.
    pub fn find(&mut self, time_ms: i64, picture: &Picture) -> Vec<DetectedObject> {
        if picture.width == 0 || picture.height == 0 {
            return Vec::new();
        }
        let picture = Planes::of(picture);
        let Plane { width, height, .. } = picture.brightness;
        let elapsed_ms = time_ms.saturating_sub(self.time_ms).clamp(0, PAUSE_MS_MAX);
        self.time_ms = time_ms;
        let fits = |it: &&mut Background| {
            (it.mean.brightness.width, it.mean.brightness.height) == (width, height)
        };
        let Some(background) = self.background.as_mut().filter(fits) else {
            return self.restart(picture);
        };
        let picture = stabilise(picture, &background.mean);
        let changed = without_specks(&background.compare(&picture, self.contrast_min), width);
        let total = background.analysed_count().max(1) as f64;
        let part = |pixels: usize| pixels as f64 / total;
        if self.area_max < part(changed.iter().filter(|it| **it).count()) {
            return self.restart(picture);
        }
        let mut regions = find_regions(&changed, width);
        regions
            .retain(|it| PIXELS_MIN <= it.pixels.len() && self.area_min <= part(it.pixels.len()));
        let (mut found, mut objects, mut others) = (Vec::new(), Vec::new(), Vec::new());
        for region in regions {
            match classify(&region, &picture, background, self.contrast_min) {
                Change::Background => others.push(region),
                change => {
                    let behind = &background.mean.brightness;
                    found.push(object(&region, &picture.brightness, behind, change));
                    objects.push(region);
                }
            }
        }
        background.learn(&picture, &objects, self.contrast_min, elapsed_ms as f32);
        others.iter().for_each(|region| background.absorb(region, &picture));
        join_parts(found)
    }

    /// Takes a picture as the new background, in which nothing moves.
    fn restart(&mut self, picture: Planes) -> Vec<DetectedObject> {
        let is_analysed = self.analysed_pixels(picture.brightness.width, picture.brightness.height);
        self.background = Some(Background::new(picture, is_analysed));
        Vec::new()
    }

    /// True for each pixel that is not in an excluded zone.
    fn analysed_pixels(&self, width: usize, height: usize) -> Vec<bool> {
        let percent = |at: usize, of: usize| (at as f64 + 0.5) / of as f64 * 100.0;
        let pixels = (0..height).flat_map(|row| (0..width).map(move |column| (column, row)));
        let centres = pixels
            .map(|(column, row)| Position { x: percent(column, width), y: percent(row, height) });
        centres.map(|centre| !self.excluded.iter().any(|zone| zone.contains(centre))).collect()
    }
}

/// With a sensitivity of 100 %, a change by 3 levels counts, with 50 % one by 13, with 1 % one by 60.
fn contrast_min(sensitivity_percent: u32) -> f32 {
    let missing = 100_u32.saturating_sub(sensitivity_percent) as f32 / 99.0;
    3.0 * 20.0_f32.powf(missing)
}

/// A large object often falls apart, where it has the brightness of the background.
fn join_parts(mut parts: Vec<DetectedObject>) -> Vec<DetectedObject> {
    parts.sort_by(|a, b| b.bounds.area().total_cmp(&a.bounds.area()));
    let mut objects: Vec<(BoundingBox, DetectedObject)> = Vec::new();
    for part in parts {
        let whole = objects.iter_mut().find(|(main, _)| {
            part.bounds.area() <= PART_MAX * main.area() && 0.0 < part.bounds.common_area(main)
        });
        match whole {
            Some((_, whole)) => whole.bounds = whole.bounds.around(&part.bounds),
            None => objects.push((part.bounds, part)),
        }
    }
    objects.into_iter().map(|(_, object)| object).collect()
}

fn object(region: &Region, picture: &Plane, background: &Plane, change: Change) -> DetectedObject {
    let Plane { width, height, .. } = *picture;
    let percent = |at: usize, of: usize| at as f64 / of as f64 * 100.0;
    let bounds = BoundingBox::from_edges(
        percent(region.columns.start, width),
        percent(region.rows.start, height),
        percent(region.columns.end, width),
        percent(region.rows.end, height),
    );
    DetectedObject {
        class: MOTION.to_owned(),
        confidence_percent: None,
        bounds,
        is_distinct: change == Change::Distinct,
        is_bright: is_bright(region, picture, background),
        vote: None,
    }
}
