//! Finds what moves, by comparing pictures with the background that it learns from them.
//!
//! ```text
//!  picture ─► small grey picture ─► compared with the background ─► changed pixels ─► regions ─► objects
//!                                        ▲                                                 │
//!                                        └───────── learns all pixels without objects ◄────┘
//! ```

mod background;
mod regions;

use pictures::Picture;
use resources::video_stream::MotionDetector;

use crate::geometry::{BoundingBox, Polygon, Position};
use crate::object::{DetectedObject, MOTION};
use background::Background;
use regions::{Region, find_regions, without_specks};

/// The width of the pictures that are compared. In larger ones, noise and compression change more pixels.
const WIDTH: usize = 160;
/// Fewer pixels are noise, whatever the settings.
const PIXELS_MIN: usize = 6;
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
        let part = |percent: u32| f64::from(percent) / 100.0;
        Motion {
            contrast_min: contrast_min(settings.sensitivity_percent.unwrap_or(50)),
            area_min: part(settings.area_percent_min.unwrap_or(1)),
            area_max: part(settings.area_percent_max.unwrap_or(90)),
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
        let width = picture.width.min(WIDTH);
        let height = ((picture.height * width + picture.width / 2) / picture.width).max(1);
        let grey = picture.scaled(width, height).y;
        let elapsed_ms = (time_ms - self.time_ms).clamp(0, PAUSE_MS_MAX);
        self.time_ms = time_ms;
        let known = self.background.take().filter(|it| it.size() == (width, height));
        let Some(mut background) = known else {
            let is_analysed = self.analysed_pixels(width, height);
            self.background = Some(Background::new(width, &grey, is_analysed));
            return Vec::new();
        };
        let changed = background.compare(&grey, self.contrast_min);
        let changed = without_specks(&changed, width);
        let total = background.analysed_count().max(1) as f64;
        let part = |pixels: usize| pixels as f64 / total;
        let mut found = Vec::new();
        let changed_part = part(changed.iter().filter(|it| **it).count());
        if self.area_max < changed_part || background.is_other_scene(&changed) {
            background.restart(&grey);
        } else {
            let mut regions = find_regions(&changed, width);
            regions.retain(|region| PIXELS_MIN <= region.pixels.len());
            regions.retain(|region| self.area_min <= part(region.pixels.len()));
            regions.retain(|region| !background.absorb_if_uncovered(region, &changed, &grey));
            background.learn(&grey, &regions, self.contrast_min, elapsed_ms);
            found = regions.iter().map(|region| object(region, width, height)).collect();
        }
        self.background = Some(background);
        found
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

fn object(region: &Region, width: usize, height: usize) -> DetectedObject {
    let percent = |at: usize, of: usize| at as f64 / of as f64 * 100.0;
    let bounds = BoundingBox::from_edges(
        percent(region.columns.start, width),
        percent(region.rows.start, height),
        percent(region.columns.end, width),
        percent(region.rows.end, height),
    );
    DetectedObject { class: MOTION.to_owned(), confidence_percent: None, bounds }
}
