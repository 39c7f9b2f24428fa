//! Scales pictures for models, with the bilinear filter of Pillow and torchvision. Models are trained with it.

use crate::picture::{Picture, Rgb};

impl Picture {
    /// Scales the picture, and converts it to RGB.
    ///
    /// # Panics
    /// When a size is 0.
    #[must_use]
    pub fn resampled(&self, width: usize, height: usize) -> Rgb {
        if (width, height) == (self.width, self.height) {
            return self.to_rgb();
        }
        let filter = |step: usize| Filter {
            columns: Weights::new(self.width, width, step),
            rows: Weights::new(self.height, height, step),
            width: self.width.div_ceil(step),
        };
        let (fine, coarse) = (filter(1), filter(2));
        let (black, factors) = self.colours.factors();
        let [of_y, r_v, g_u, g_v, b_u] = factors.map(|factor| factor as f32 / 65_536.0);
        let mut pixels = vec![[0; 3]; width * height];
        let [mut y, mut u, mut v] = [(); 3].map(|()| vec![0.0; width]);
        let mut line = Vec::new();
        for (row, pixels) in pixels.chunks_exact_mut(width).enumerate() {
            fine.apply(&self.y, row, &mut line, &mut y);
            coarse.apply(&self.u, row, &mut line, &mut u);
            coarse.apply(&self.v, row, &mut line, &mut v);
            for (pixel, ((y, u), v)) in pixels.iter_mut().zip(y.iter().zip(&u).zip(&v)) {
                let (grey, u, v) = ((y - black as f32) * of_y + 0.5, u - 128.0, v - 128.0);
                *pixel = [r_v * v, -g_u * u - g_v * v, b_u * u].map(|added| (grey + added) as u8);
            }
        }
        Rgb { width, height, pixels: pixels.into_flattened() }
    }
}

/// Scales a plane.
struct Filter {
    columns: Weights,
    rows: Weights,
    /// The width of the plane.
    width: usize,
}

impl Filter {
    /// Computes a row of the result. `line` is memory to work in.
    fn apply(&self, plane: &[u8], row: usize, line: &mut Vec<f32>, result: &mut [f32]) {
        line.clear();
        line.resize(self.width + self.columns.count, 0.0);
        let (first, weights) = self.rows.of(row);
        for (values, weight) in plane.chunks_exact(self.width).skip(first).zip(weights) {
            line.iter_mut().zip(values).for_each(|(sum, value)| *sum += weight * f32::from(*value));
        }
        for (column, result) in result.iter_mut().enumerate() {
            let (first, weights) = self.columns.of(column);
            *result = line[first..].iter().zip(weights).map(|(value, weight)| value * weight).sum();
        }
    }
}

/// For each new pixel along a side: the first old value that it covers, and the weights of `count` values from there.
struct Weights {
    firsts: Vec<usize>,
    count: usize,
    weights: Vec<f32>,
}

impl Weights {
    /// Each value of the plane stands for `step` pixels.
    fn new(from: usize, to: usize, step: usize) -> Weights {
        let scale = from as f64 / to as f64;
        let reach = scale.max(1.0);
        let covered = |at: usize| {
            let centre = (at as f64 + 0.5) * scale;
            let [start, end] = [-reach, reach].map(|way| (centre + way + 0.5) as usize);
            (centre, start..end.min(from))
        };
        let values =
            (0..to).map(|at| covered(at).1).map(|it| (it.end - 1) / step - it.start / step);
        let count = values.max().unwrap_or(0) + 1;
        let mut all = Weights { firsts: Vec::new(), count, weights: vec![0.0; to * count] };
        for (at, weights) in all.weights.chunks_exact_mut(count).enumerate() {
            let (centre, pixels) = covered(at);
            let weight =
                |pixel: usize| (1.0 - (pixel as f64 + 0.5 - centre).abs() / reach).max(0.0);
            let (first, total) = (pixels.start / step, pixels.clone().map(weight).sum::<f64>());
            pixels.for_each(|it| weights[it / step - first] += (weight(it) / total) as f32);
            all.firsts.push(first);
        }
        all
    }

    fn of(&self, at: usize) -> (usize, &[f32]) {
        (self.firsts[at], &self.weights[at * self.count..][..self.count])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::picture::Colours;

    fn grey(width: usize, y: &[u8]) -> Picture {
        let height = y.len() / width;
        let none = vec![128; width.div_ceil(2) * height.div_ceil(2)];
        let colours = Colours { matrix: 6, is_full_range: true };
        Picture { width, height, y: y.to_vec(), u: none.clone(), v: none, colours }
    }

    #[test]
    fn the_values_are_those_of_pillow() {
        let y = [0, 100, 200, 40, 250];
        let red = |rgb: Rgb| rgb.pixels.into_iter().step_by(3).collect::<Vec<_>>();
        for want in [&[122][..], &[88, 146], &[0, 44, 106, 169, 150, 50, 158, 250]] {
            assert_eq!(red(grey(5, &y).resampled(want.len(), 1)), want);
            assert_eq!(red(grey(1, &y).resampled(1, want.len())), want);
        }
    }

    #[test]
    fn colours_keep_their_places() {
        let mut picture = grey(8, &[128; 16]);
        picture.v = vec![128, 128, 200, 200];
        let (whole, half) = (picture.to_rgb().pixels, picture.resampled(4, 1).pixels);
        assert_eq!((&half[..3], &half[9..]), (&whole[..3], &whole[21..24]));
    }
}
