//! Cuts a turned and scaled square out of a picture.

use crate::picture::Picture;

/// A pixel is the mean of at most this many samples in each direction.
const SAMPLES_MAX: usize = 6;

/// A square in a picture, in pixels. The upper left corner of the picture is 0.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Square {
    pub corner: [f32; 2],
    /// From the corner to the other end of the upper side. The left side is at a right angle to it.
    pub side: [f32; 2],
}

impl Picture {
    /// Returns the square with an even number of pixels in each direction. The edges of the picture continue beyond it.
    #[must_use]
    pub fn cut(&self, square: Square, size: usize) -> Picture {
        let half = Square {
            corner: square.corner.map(|it| it / 2.0),
            side: square.side.map(|it| it / 2.0),
        };
        let colours = |plane| cut(plane, self.width.div_ceil(2), half, size / 2);
        Picture {
            width: size,
            height: size,
            y: cut(&self.y, self.width, square, size),
            u: colours(&self.u),
            v: colours(&self.v),
            colours: self.colours,
        }
    }
}

fn cut(
    plane: &[u8],
    width: usize,
    Square { corner: [left, top], side: [x, y] }: Square,
    size: usize,
) -> Vec<u8> {
    let samples = ((x.hypot(y) / size as f32).round() as usize).clamp(1, SAMPLES_MAX);
    let part = |pixel: usize, sample: usize| {
        (pixel as f32 + (sample as f32 + 0.5) / samples as f32) / size as f32
    };
    let pixel = |at: usize| {
        let sample = |sample: usize| {
            let (right, down) =
                (part(at % size, sample % samples), part(at / size, sample / samples));
            interpolate(plane, width, [left + right * x - down * y, top + right * y + down * x])
        };
        let count = samples * samples;
        ((0..count).map(sample).sum::<f32>() / count as f32).round() as u8
    };
    (0..size * size).map(pixel).collect()
}

fn interpolate(plane: &[u8], width: usize, [x, y]: [f32; 2]) -> f32 {
    let around = |place: f32, size: usize| {
        let place = (place - 0.5).clamp(0.0, (size - 1) as f32);
        (place as usize, (place as usize + 1).min(size - 1), place.fract())
    };
    let ((left, right, across), (upper, lower, down)) =
        (around(x, width), around(y, plane.len() / width));
    let mix = |first: f32, second: f32, part: f32| first + (second - first) * part;
    let row = |row: usize| {
        mix(plane[row * width + left].into(), plane[row * width + right].into(), across)
    };
    mix(row(upper), row(lower), down)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_square_can_be_turned_scaled_and_partly_outside() {
        let plane: Vec<u8> = (0..16).map(|it| 10 * it).collect();
        let check = |corner, side, want: [u8; 4]| {
            assert_eq!(cut(&plane, 4, Square { corner, side }, 2), want)
        };
        check([1.0, 1.0], [2.0, 0.0], [50, 60, 90, 100]);
        check([3.0, 1.0], [0.0, 2.0], [60, 100, 50, 90]);
        check([0.0, 0.0], [4.0, 0.0], [25, 45, 105, 125]);
        check([3.0, -1.0], [2.0, 0.0], [30; 4]);
        check([f32::NAN, 0.0], [f32::INFINITY, 0.0], [0; 4]);
    }
}
