//! The picture without moving objects.

use super::regions::Region;

/// The background follows slow changes, such as the sun, within about this time.
const LEARNING_MS: f32 = 10_000.0;
/// An object that stands still for this time becomes part of the background.
const STANDING_MS: f32 = 10_000.0;
/// An uncovered region has not changed for this time.
const UNCOVERED_MS: f32 = 600.0;
/// A change of this part of the picture that has stayed for this time is another scene.
const SCENE_PART: f32 = 0.2;
const SCENE_MS: f32 = 1_000.0;
/// How much more than its usual noise a pixel must change.
const NOISE_FACTOR: f32 = 3.0;
const NOISE_MAX: f32 = 20.0;
/// A change of the light by up to this many levels is always followed at once.
const LIGHT_STEP: f32 = 4.0;

#[derive(Clone, Debug)]
struct Pixel {
    /// The brightness without moving objects, 0 to 255.
    mean: f32,
    /// The usual distance from `mean`.
    noise: f32,
    /// The brightness in the previous picture, and for how long it has not changed.
    previous: f32,
    still_ms: f32,
    /// The brightness before a standing object became background. It is there again when the object leaves.
    behind: Option<f32>,
    is_analysed: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Background {
    width: usize,
    pixels: Vec<Pixel>,
}

/// A change of the light in the whole picture, as by a cloud or by the exposure of the camera.
#[derive(Clone, Copy, Debug)]
struct Light {
    gain: f32,
    offset: f32,
}

impl Background {
    pub(super) fn new(width: usize, grey: &[u8], is_analysed: Vec<bool>) -> Background {
        let pixel = |(grey, is_analysed): (&u8, bool)| {
            let mean = f32::from(*grey);
            Pixel { mean, noise: 1.0, previous: mean, still_ms: 0.0, behind: None, is_analysed }
        };
        Background { width, pixels: grey.iter().zip(is_analysed).map(pixel).collect() }
    }

    pub(super) fn size(&self) -> (usize, usize) {
        (self.width, self.pixels.len() / self.width)
    }

    pub(super) fn analysed_count(&self) -> usize {
        self.pixels.iter().filter(|pixel| pixel.is_analysed).count()
    }

    /// True if a large part of the picture has changed, and then stayed as it is. This is no object: a lamp was switched on, the
    /// camera was turned, or it changed between day and night.
    pub(super) fn is_other_scene(&self, changed: &[bool]) -> bool {
        let pixels = self.pixels.iter().zip(changed).filter(|(_, is_changed)| **is_changed);
        let (mut count, mut still) = (0, 0);
        for (pixel, _) in pixels {
            count += 1;
            still += usize::from(SCENE_MS <= pixel.still_ms);
        }
        SCENE_PART * self.analysed_count() as f32 <= count as f32 && 4 * count <= 5 * still
    }

    /// Takes a picture as the new background, because the light has changed.
    pub(super) fn restart(&mut self, grey: &[u8]) {
        for (pixel, grey) in self.pixels.iter_mut().zip(grey) {
            pixel.mean = f32::from(*grey);
            pixel.previous = pixel.mean;
            pixel.still_ms = 0.0;
            pixel.behind = None;
        }
    }

    /// Returns the pixels that differ from the background. Changes of the light in the whole picture do not count: the
    /// background follows them.
    pub(super) fn compare(&mut self, grey: &[u8], contrast_min: f32) -> Vec<bool> {
        let mut changed = self.follow_light(grey, contrast_min);
        let pixels = self.pixels.iter_mut().zip(grey).zip(&mut changed);
        for ((pixel, grey), is_changed) in pixels.filter(|(_, is_changed)| **is_changed) {
            let grey = f32::from(*grey);
            let threshold = contrast_min + NOISE_FACTOR * pixel.noise;
            if pixel.behind.is_some_and(|behind| (grey - behind).abs() <= threshold) {
                pixel.mean = grey;
                pixel.behind = None;
                *is_changed = false;
            }
        }
        changed
    }

    fn follow_light(&mut self, grey: &[u8], contrast_min: f32) -> Vec<bool> {
        let changed = self.changed(grey, contrast_min);
        let Some(light) = self.light(grey) else { return changed };
        let mut lit = self.clone();
        let follow = |level: f32| (light.gain * level + light.offset).clamp(0.0, 255.0);
        for pixel in &mut lit.pixels {
            pixel.mean = follow(pixel.mean);
            pixel.behind = pixel.behind.map(follow);
        }
        let changed_lit = lit.changed(grey, contrast_min);
        let count = |changed: &[bool]| changed.iter().filter(|it| **it).count();
        let step = |level: f32| ((light.gain - 1.0) * level + light.offset).abs();
        let is_small = step(16.0).max(step(235.0)) <= LIGHT_STEP;
        // A large object in one colour can look like light, but then much of the picture would be changed in both cases.
        if is_small || 2 * count(&changed_lit) <= count(&changed) {
            *self = lit;
            return changed_lit;
        }
        changed
    }

    fn changed(&self, grey: &[u8], contrast_min: f32) -> Vec<bool> {
        let is_changed = |(at, (pixel, grey)): (usize, (&Pixel, &u8))| {
            let grey = f32::from(*grey);
            let threshold = contrast_min + NOISE_FACTOR * pixel.noise;
            if !pixel.is_analysed || (grey - pixel.mean).abs() <= threshold {
                return false;
            }
            // When the camera trembles, or at the edges of compressed blocks, a pixel gets the brightness of its neighbours.
            let (low, high) = self.range_around(at);
            threshold / 4.0 < (low - grey).max(grey - high)
        };
        self.pixels.iter().zip(grey).enumerate().map(is_changed).collect()
    }

    /// The lowest and the highest brightness of a pixel and those beside it.
    fn range_around(&self, at: usize) -> (f32, f32) {
        let column = at % self.width;
        let beside = [
            Some(at),
            at.checked_sub(self.width),
            Some(at + self.width),
            (0 < column).then(|| at - 1),
            (column + 1 < self.width).then_some(at + 1),
        ];
        let pixels = beside.into_iter().flatten().filter_map(|at| self.pixels.get(at));
        let range = (f32::INFINITY, f32::NEG_INFINITY);
        pixels.fold(range, |(low, high), pixel| (low.min(pixel.mean), high.max(pixel.mean)))
    }

    /// Estimates the change of the light from dark and bright pixels. Medians ignore objects that cover less than half.
    fn light(&self, grey: &[u8]) -> Option<Light> {
        let analysed = || self.pixels.iter().zip(grey).filter(|(pixel, _)| pixel.is_analysed);
        let count = analysed().count() as f32;
        let middle = analysed().map(|(pixel, _)| pixel.mean).sum::<f32>() / count;
        let half = |is_bright: bool| {
            let pixels = analysed().filter(move |(pixel, _)| (middle < pixel.mean) == is_bright);
            let mut steps = Vec::new();
            let mut sum = 0.0;
            for (pixel, grey) in pixels {
                steps.push(f32::from(*grey) - pixel.mean);
                sum += pixel.mean;
            }
            let mean = sum / steps.len() as f32;
            let at = steps.len() / 2;
            (!steps.is_empty()).then(|| (mean, *steps.select_nth_unstable_by(at, f32::total_cmp).1))
        };
        let (dark, dark_step) = half(false)?;
        let (bright, bright_step) = half(true).unwrap_or((dark, dark_step));
        let contrast = bright - dark;
        // Without contrast, nobody can tell a gain from an offset.
        let gain = if contrast < 16.0 { 1.0 } else { 1.0 + (bright_step - dark_step) / contrast };
        let offset = dark + dark_step - gain * dark;
        (0.5..=2.0).contains(&gain).then_some(Light { gain, offset })
    }

    /// An object that was part of the background has left: the region shows what was behind it. Then the region becomes
    /// background, and the result is true.
    ///
    /// The border of an object is in the picture. That of an uncovered region is in the background.
    pub(super) fn absorb_if_uncovered(
        &mut self,
        region: &Region,
        changed: &[bool],
        grey: &[u8],
    ) -> bool {
        let pixel = |at: usize| &self.pixels[at];
        let is_still = |at: &&usize| UNCOVERED_MS <= pixel(**at).still_ms;
        let still = region.pixels.iter().filter(is_still).count();
        if 2 * still < region.pixels.len() {
            return false;
        }
        let height = changed.len() / self.width;
        let (mut in_picture, mut in_background) = (0.0, 0.0);
        for at in &region.pixels {
            let (column, row) = (at % self.width, at / self.width);
            let outside = [
                (2 <= column).then(|| (at - 1, at - 2)),
                (column + 2 < self.width).then_some((at + 1, at + 2)),
                (2 <= row).then(|| (at - self.width, at - 2 * self.width)),
                (row + 2 < height).then_some((at + self.width, at + 2 * self.width)),
            ];
            // Borders are soft, so the second pixel outside is compared.
            for (_, other) in outside.into_iter().flatten().filter(|(next, _)| !changed[*next]) {
                in_picture += (f32::from(grey[*at]) - f32::from(grey[other])).abs();
                in_background += (pixel(*at).mean - pixel(other).mean).abs();
            }
        }
        // Beside an object that begins to move, both are about the same.
        let is_uncovered = 1.5 * in_picture < in_background;
        if is_uncovered {
            region.pixels.iter().for_each(|at| self.pixels[*at].mean = f32::from(grey[*at]));
        }
        is_uncovered
    }

    /// Learns the picture, except where objects are. They become background when they stand still.
    pub(super) fn learn(
        &mut self,
        grey: &[u8],
        objects: &[Region],
        contrast_min: f32,
        elapsed_ms: i64,
    ) {
        let elapsed_ms = elapsed_ms as f32;
        let rate = 1.0 - (-elapsed_ms / LEARNING_MS).exp();
        let mut is_object = vec![false; grey.len()];
        objects.iter().flat_map(|it| &it.pixels).for_each(|at| is_object[*at] = true);
        for ((pixel, grey), is_object) in self.pixels.iter_mut().zip(grey).zip(is_object) {
            let grey = f32::from(*grey);
            let is_still = (grey - pixel.previous).abs() <= contrast_min + pixel.noise;
            pixel.still_ms = if is_still { pixel.still_ms + elapsed_ms } else { 0.0 };
            pixel.previous = grey;
            if !is_object {
                let distance = (grey - pixel.mean).abs().min(NOISE_MAX);
                pixel.noise += rate * (distance - pixel.noise);
                pixel.mean += rate * (grey - pixel.mean);
            } else if STANDING_MS <= pixel.still_ms {
                pixel.behind = Some(pixel.mean);
                pixel.mean = grey;
            }
        }
    }
}
