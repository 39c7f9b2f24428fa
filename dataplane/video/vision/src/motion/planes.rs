//! A small picture with its colours. A red coat can be as bright as the road behind it.

use pictures::Picture;

use super::plane::{Plane, dot, length};

/// Pictures are reduced to about this size. A person of 0.3 % then has 8 × 22 pixels.
const PIXELS: f32 = 320.0 * 180.0;
/// Light makes a colour paler or stronger, by at most this factor.
const SATURATION_CHANGE_MAX: f32 = 1.5;

/// All planes have the same size.
#[derive(Debug)]
pub(super) struct Planes {
    /// From 0 to 255.
    pub(super) brightness: Plane,
    /// U and V. Grey is 0.
    pub(super) colours: [Plane; 2],
}

impl Planes {
    /// Reducing and blurring remove most noise and rain.
    pub(super) fn of(picture: &Picture) -> Planes {
        // With a whole factor, all pixels cover the same area.
        let factor = ((picture.width * picture.height) as f32 / PIXELS).sqrt().round().max(1.0);
        let [width, height] =
            [picture.width, picture.height].map(|it| it.div_ceil(factor as usize));
        let Picture { y, u, v, .. } = picture.scaled(width, height);
        let brightness = Plane { width, height, values: y.into_iter().map(f32::from).collect() };
        let colours = [u, v].map(|half| {
            let level = |x: usize, y: usize| half[y / 2 * width.div_ceil(2) + x / 2];
            Plane::from_fn(width, height, |x, y| f32::from(level(x, y)) - 128.0).blurred()
        });
        Planes { brightness: brightness.blurred(), colours }
    }

    /// Moves a pixel towards that of `target`. With a `rate` of 1, the pixel is copied.
    pub(super) fn blend(&mut self, at: usize, target: &Planes, rate: f32) {
        let [u, v] = &mut self.colours;
        for (own, target) in [&mut self.brightness, u, v].into_iter().zip(target.all()) {
            own.values[at] += rate * (target.values[at] - own.values[at]);
        }
    }

    pub(super) fn all(&self) -> [&Plane; 3] {
        [&self.brightness, &self.colours[0], &self.colours[1]]
    }

    /// How far the colour of a pixel is from that of the background, beyond what light explains.
    pub(super) fn colour_change(&self, at: usize, background: &Planes) -> f32 {
        let [now, before] = [self, background].map(|it| [0, 1].map(|c| it.colours[c].values[at]));
        let gain = dot(now, before) / dot(before, before).max(f32::EPSILON);
        let gain = gain.clamp(1.0 / SATURATION_CHANGE_MAX, SATURATION_CHANGE_MAX);
        length([now[0] - gain * before[0], now[1] - gain * before[1]])
    }
}
