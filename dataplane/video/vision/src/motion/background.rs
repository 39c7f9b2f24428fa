//! The picture without moving objects.

use super::light::relight;
use super::plane::{Plane, length, median};
use super::regions::Region;

/// The background follows slow changes within about this time.
const LEARNING_MS: f32 = 10_000.0;
/// An object that stands still for this time becomes part of the background.
const STANDING_MS: f32 = 10_000.0;
/// How much more than its usual noise a pixel must change.
const NOISE_FACTOR: f32 = 3.0;
const NOISE_MAX: f32 = 20.0;
/// A region of this part of the picture is absorbed together with all pixels without objects.
const SEAMLESS: f32 = 0.03;
/// Where the background is darker than this level, objects have less contrast.
const BRIGHT: f32 = 140.0;
/// An edge can be off by this many pixels, after compression and stabilisation.
const EDGE_ERROR: f32 = 0.5;

#[derive(Clone, Debug, Default)]
struct Pixel {
    /// The usual distance from the background.
    noise: f32,
    /// The brightness in the previous picture, and for how long it has not changed.
    previous: f32,
    still_ms: f32,
    /// The brightness before a standing object became background. It is there again when the object leaves.
    behind: Option<f32>,
    /// True if an object covered the pixel in the previous picture. Such a pixel tells nothing about the light.
    was_object: bool,
    is_analysed: bool,
}

impl Pixel {
    fn is_still(&self, level: f32, contrast_min: f32) -> bool {
        (level - self.previous).abs() <= contrast_min + self.noise
    }
}

#[derive(Debug)]
pub(super) struct Background {
    pub(super) mean: Plane,
    /// The median distance of the last picture from `mean`. It rises at once when rain begins.
    pub(super) noise: f32,
    pixels: Vec<Pixel>,
    /// The number of pictures that were learned.
    pictures: f32,
}

impl Background {
    pub(super) fn new(picture: Plane, is_analysed: Vec<bool>) -> Background {
        let pixel = |(&previous, is_analysed)| Pixel { previous, is_analysed, ..Pixel::default() };
        let pixels = picture.values.iter().zip(is_analysed).map(pixel).collect();
        Background { mean: picture, noise: 0.0, pixels, pictures: 1.0 }
    }

    pub(super) fn analysed_count(&self) -> usize {
        self.pixels.iter().filter(|pixel| pixel.is_analysed).count()
    }

    /// Follows the light, and returns the pixels that still differ from the background.
    pub(super) fn compare(&mut self, picture: &Plane, contrast_min: f32) -> Vec<bool> {
        self.follow_light(picture, contrast_min);
        let mut changed = vec![false; self.pixels.len()];
        for (at, pixel) in self.pixels.iter_mut().enumerate().filter(|(_, it)| it.is_analysed) {
            let level = picture.values[at];
            let contrast = contrast_min * (self.mean.values[at] / BRIGHT).clamp(0.5, 1.0);
            let threshold = contrast + NOISE_FACTOR * pixel.noise.max(self.noise);
            let excess = (level - self.mean.values[at]).abs() - threshold;
            if excess <= 0.0 {
                continue;
            }
            if pixel.behind.take_if(|behind| (level - *behind).abs() <= threshold).is_some() {
                self.mean.values[at] = level;
                continue;
            }
            let gradient = self.mean.gradient(at % picture.width, at / picture.width);
            changed[at] = EDGE_ERROR * length(gradient) < excess;
        }
        changed
    }

    fn follow_light(&mut self, picture: &Plane, contrast_min: f32) {
        let tolerance = |pixel: &Pixel| match pixel.is_analysed && !pixel.was_object {
            true => contrast_min + pixel.noise,
            false => 0.0,
        };
        let tolerances: Vec<f32> = self.pixels.iter().map(tolerance).collect();
        let lit = relight(&self.mean, picture, &tolerances);
        for ((pixel, lit), mean) in self.pixels.iter_mut().zip(&lit.values).zip(&self.mean.values) {
            pixel.behind = pixel.behind.map(|behind| behind * (lit + 1.0) / (mean + 1.0));
        }
        let distances = (0..tolerances.len()).step_by(7).filter_map(|at| {
            Some((picture.values[at] - lit.values[at]).abs()).filter(|it| *it < tolerances[at])
        });
        self.noise = median(distances.collect()).unwrap_or(0.0);
        self.mean = lit;
    }

    pub(super) fn noise_of(&self, region: &Region) -> f32 {
        let sum: f32 = region.pixels.iter().map(|at| self.pixels[*at].noise).sum();
        self.noise.max(sum / region.pixels.len() as f32)
    }

    /// True if nearly all of a region is as it was in the previous picture.
    pub(super) fn is_still(&self, region: &Region, picture: &Plane, contrast_min: f32) -> bool {
        let is_still = |at: &&usize| self.pixels[**at].is_still(picture.values[**at], contrast_min);
        9 * region.pixels.len() <= 10 * region.pixels.iter().filter(is_still).count()
    }

    /// Takes a region into the background at once, because it is no object.
    pub(super) fn absorb(&mut self, region: &Region, picture: &Plane) {
        region.pixels.iter().for_each(|at| self.mean.values[*at] = picture.values[*at]);
        // Light goes on beyond its region, where it would leave a seam that looks like texture.
        if SEAMLESS * self.pixels.len() as f32 <= region.pixels.len() as f32 {
            let free = (0..self.pixels.len()).filter(|at| !self.pixels[*at].was_object);
            free.for_each(|at| self.mean.values[at] = picture.values[at]);
        }
    }

    /// Learns the picture, except where objects are. They become background when they stand still.
    pub(super) fn learn(
        &mut self,
        picture: &Plane,
        objects: &[Region],
        contrast_min: f32,
        elapsed_ms: f32,
    ) {
        self.pictures += 1.0;
        // The first pictures have equal weights.
        let rate = (1.0 - (-elapsed_ms / LEARNING_MS).exp()).max(1.0 / self.pictures);
        self.pixels.iter_mut().for_each(|pixel| pixel.was_object = false);
        objects.iter().flat_map(|it| &it.pixels).for_each(|at| self.pixels[*at].was_object = true);
        let pixels = self.pixels.iter_mut().zip(&mut self.mean.values);
        for ((pixel, mean), &level) in pixels.zip(&picture.values) {
            let is_still = pixel.is_still(level, contrast_min);
            pixel.still_ms = if is_still { pixel.still_ms + elapsed_ms } else { 0.0 };
            pixel.previous = level;
            // Passing objects hardly raise the noise. Leaves and water, which change most of the time, do.
            let distance = (level - *mean).abs().min(NOISE_MAX);
            if !pixel.was_object || !is_still {
                pixel.noise += rate * (distance.min(2.0 * pixel.noise + 2.0) - pixel.noise);
            }
            if !pixel.was_object {
                *mean += rate * (level - *mean);
            } else if STANDING_MS <= pixel.still_ms {
                pixel.behind.get_or_insert(*mean);
                *mean = level;
            }
        }
    }
}
