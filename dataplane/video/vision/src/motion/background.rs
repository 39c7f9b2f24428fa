//! The picture without moving objects.

use super::light::relight;
use super::plane::{Plane, length, median};
use super::planes::Planes;
use super::regions::Region;

/// The background follows slow changes within about this time.
const LEARNING_MS: f32 = 10_000.0;
/// An object that stands still for this time becomes part of the background.
const STANDING_MS: f32 = 10_000.0;
/// The least such time. A background that was seen only briefly is replaced sooner, because it can be an object of the first
/// picture.
const UNCERTAIN_MS: f32 = 1_500.0;
/// How much more than its usual noise a pixel must change.
const NOISE_FACTOR: f32 = 3.0;
const NOISE_MAX: f32 = 20.0;
/// A region of this part of the picture is absorbed together with all pixels without objects.
const SEAMLESS: f32 = 0.03;
/// Where the background is darker than this level, objects have less contrast.
const BRIGHT: f32 = 140.0;
/// An edge can be off by this many pixels, after compression and stabilisation.
const EDGE_ERROR: f32 = 0.5;
/// The least change of colour, as a part of the least contrast.
const COLOUR_CONTRAST: f32 = 0.8;

#[derive(Clone, Debug, Default)]
struct Pixel {
    /// The usual distance from the background.
    noise: f32,
    /// The brightness in the previous picture.
    previous: f32,
    /// For how long the background was seen.
    seen_ms: f32,
    /// The most frequent brightness under objects, and its lead over the others. On a busy road, no pixel is still for long.
    candidate: f32,
    candidate_ms: f32,
    /// The brightness before a standing object became background. It is there again when the object leaves.
    behind: Option<f32>,
    /// True if an object covered the pixel in the previous picture. Such a pixel tells nothing about the light.
    was_object: bool,
    is_analysed: bool,
}

impl Pixel {
    fn shows_light(&self) -> bool {
        self.is_analysed && !self.was_object
    }

    fn is_still(&self, level: f32, contrast_min: f32) -> bool {
        (level - self.previous).abs() <= contrast_min + self.noise
    }

    /// Counts the brightness of an object. Returns true if it becomes the background.
    fn vote(&mut self, level: f32, contrast_min: f32, elapsed_ms: f32) -> bool {
        if contrast_min + self.noise < (level - self.candidate).abs() {
            self.candidate_ms -= elapsed_ms / 2.0;
            if self.candidate_ms < 0.0 {
                (self.candidate, self.candidate_ms) = (level, 0.0);
            }
            return false;
        }
        (self.candidate, self.candidate_ms) = (level, self.candidate_ms + elapsed_ms);
        (2.0 * self.seen_ms).clamp(UNCERTAIN_MS, STANDING_MS) <= self.candidate_ms
    }
}

#[derive(Debug)]
pub(super) struct Background {
    pub(super) mean: Planes,
    /// The median distance of the last picture from `mean`. It rises at once when rain begins.
    pub(super) noise: f32,
    pixels: Vec<Pixel>,
    /// The number of pictures that were learned.
    pictures: f32,
}

impl Background {
    pub(super) fn new(picture: Planes, is_analysed: Vec<bool>) -> Background {
        let pixel = |(&previous, is_analysed)| Pixel { previous, is_analysed, ..Pixel::default() };
        let pixels = picture.brightness.values.iter().zip(is_analysed).map(pixel).collect();
        Background { mean: picture, noise: 0.0, pixels, pictures: 1.0 }
    }

    pub(super) fn analysed_count(&self) -> usize {
        self.pixels.iter().filter(|pixel| pixel.is_analysed).count()
    }

    /// Follows the light, and returns the pixels that still differ from the background.
    pub(super) fn compare(&mut self, picture: &Planes, contrast_min: f32) -> Vec<bool> {
        self.follow_light(&picture.brightness, contrast_min);
        let colour_noise = self.follow_colours(picture);
        let mut changed = vec![false; self.pixels.len()];
        for (at, pixel) in self.pixels.iter_mut().enumerate().filter(|(_, it)| it.is_analysed) {
            let (level, mean) = (picture.brightness.values[at], self.mean.brightness.values[at]);
            let noise = pixel.noise.max(self.noise);
            let threshold = contrast_min * (mean / BRIGHT).clamp(0.5, 1.0) + NOISE_FACTOR * noise;
            let excess = (level - mean).abs() - threshold;
            let colour_threshold =
                COLOUR_CONTRAST * contrast_min + noise.max(NOISE_FACTOR * colour_noise);
            let colour_excess = picture.colour_change(at, &self.mean) - colour_threshold;
            if excess <= 0.0 && colour_excess <= 0.0 {
                continue;
            }
            if pixel.behind.take_if(|behind| (level - *behind).abs() <= threshold).is_some() {
                self.mean.blend(at, picture, 1.0);
                continue;
            }
            let error = |it: &Plane| EDGE_ERROR * length(it.gradient(at % it.width, at / it.width));
            let [y, u, v] = self.mean.all().map(error);
            changed[at] = y < excess || u + v < colour_excess;
        }
        changed
    }

    fn follow_light(&mut self, picture: &Plane, contrast_min: f32) {
        let tolerance = |pixel: &Pixel| match pixel.shows_light() {
            true => contrast_min + pixel.noise,
            false => 0.0,
        };
        let tolerances: Vec<f32> = self.pixels.iter().map(tolerance).collect();
        let lit = relight(&self.mean.brightness, picture, &tolerances);
        for ((pixel, lit), mean) in
            self.pixels.iter_mut().zip(&lit.values).zip(&self.mean.brightness.values)
        {
            pixel.behind = pixel.behind.map(|behind| behind * (lit + 1.0) / (mean + 1.0));
        }
        let distances = (0..tolerances.len()).step_by(7).filter_map(|at| {
            Some((picture.values[at] - lit.values[at]).abs()).filter(|it| *it < tolerances[at])
        });
        self.noise = median(distances.collect()).unwrap_or(0.0);
        self.mean.brightness = lit;
    }

    /// Follows the white balance of the camera. Returns the noise of the colours, which is high in poor light.
    fn follow_colours(&mut self, picture: &Planes) -> f32 {
        let counted =
            (0..self.pixels.len()).step_by(31).filter(|at| self.pixels[*at].shows_light());
        for (mean, now) in self.mean.colours.iter_mut().zip(&picture.colours) {
            let steps = counted.clone().map(|at| now.values[at] - mean.values[at]);
            let step = median(steps.collect()).unwrap_or(0.0);
            mean.values.iter_mut().for_each(|mean| *mean += step);
        }
        median(counted.map(|at| picture.colour_change(at, &self.mean)).collect()).unwrap_or(0.0)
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
    pub(super) fn absorb(&mut self, region: &Region, picture: &Planes) {
        for &at in &region.pixels {
            self.mean.blend(at, picture, 1.0);
            self.pixels[at].seen_ms = 0.0;
        }
        // Light goes on beyond its region, where it would leave a seam that looks like texture.
        if SEAMLESS * self.pixels.len() as f32 <= region.pixels.len() as f32 {
            let free = (0..self.pixels.len()).filter(|at| !self.pixels[*at].was_object);
            free.for_each(|at| self.mean.blend(at, picture, 1.0));
        }
    }

    /// Learns the picture, except where objects are. They become background when they stand still.
    pub(super) fn learn(
        &mut self,
        picture: &Planes,
        objects: &[Region],
        contrast_min: f32,
        elapsed_ms: f32,
    ) {
        self.pictures += 1.0;
        // The first pictures have equal weights.
        let rate = (1.0 - (-elapsed_ms / LEARNING_MS).exp()).max(1.0 / self.pictures);
        self.pixels.iter_mut().for_each(|pixel| pixel.was_object = false);
        objects.iter().flat_map(|it| &it.pixels).for_each(|at| self.pixels[*at].was_object = true);
        for (at, pixel) in self.pixels.iter_mut().enumerate() {
            let (level, mean) = (picture.brightness.values[at], self.mean.brightness.values[at]);
            let is_still = pixel.is_still(level, contrast_min);
            pixel.previous = level;
            // Passing objects hardly raise the noise. Leaves and water, which change most of the time, do.
            let distance = (level - mean).abs().min(NOISE_MAX);
            if !pixel.was_object || !is_still {
                pixel.noise += rate * (distance.min(2.0 * pixel.noise + 2.0) - pixel.noise);
            }
            if !pixel.was_object {
                pixel.seen_ms += elapsed_ms;
                pixel.candidate_ms = 0.0;
                self.mean.blend(at, picture, rate);
            } else if pixel.vote(level, contrast_min, elapsed_ms) {
                if UNCERTAIN_MS < pixel.seen_ms {
                    pixel.behind.get_or_insert(mean);
                }
                self.mean.blend(at, picture, 1.0);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The time until a road, on which each fourth picture has a car, replaces a background.
    fn replaced_after_ms(seen_ms: f32) -> Option<usize> {
        let mut pixel = Pixel { seen_ms, ..Pixel::default() };
        let mut levels = [100.0, 102.0, 99.0, 220.0].into_iter().cycle().take(100);
        levels.position(|level| pixel.vote(level, 13.0, 500.0)).map(|pictures| 500 * pictures)
    }

    #[test]
    fn a_busy_road_replaces_a_car_that_has_left() {
        assert_eq!(replaced_after_ms(0.0), Some(2_500));
        assert_eq!(replaced_after_ms(60_000.0), Some(16_000));
    }
}
