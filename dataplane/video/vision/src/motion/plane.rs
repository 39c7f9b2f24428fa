//! A small picture in shades of grey.

use pictures::Picture;

/// Pictures are reduced to about this size. A person of 0.3 % then has 8 × 22 pixels.
const PIXELS: f32 = 320.0 * 180.0;

/// A value for each pixel, row by row from the upper left corner.
#[derive(Clone, Debug)]
pub(super) struct Plane {
    pub(super) width: usize,
    pub(super) height: usize,
    pub(super) values: Vec<f32>,
}

impl Plane {
    /// The brightness, from 0 to 255. Reducing and blurring remove most noise and rain.
    pub(super) fn of(picture: &Picture) -> Plane {
        // With a whole factor, all pixels cover the same area.
        let factor = ((picture.width * picture.height) as f32 / PIXELS).sqrt().round().max(1.0);
        let [width, height] =
            [picture.width, picture.height].map(|it| it.div_ceil(factor as usize));
        let values = picture.scaled(width, height).y.into_iter().map(f32::from).collect();
        Plane { width, height, values }.blurred()
    }

    pub(super) fn from_fn(
        width: usize,
        height: usize,
        value: impl Fn(usize, usize) -> f32,
    ) -> Plane {
        let mut values = Vec::with_capacity(width * height);
        (0..height).for_each(|y| values.extend((0..width).map(|x| value(x, y))));
        Plane { width, height, values }
    }

    /// Pixels beyond the edge repeat those at the edge.
    pub(super) fn get(&self, x: usize, y: usize) -> f32 {
        self.values[y.min(self.height - 1) * self.width + x.min(self.width - 1)]
    }

    pub(super) fn contains(&self, [x, y]: [f32; 2]) -> bool {
        (-0.5..self.width as f32 - 0.5).contains(&x)
            && (-0.5..self.height as f32 - 0.5).contains(&y)
    }

    /// The value between pixels, by bilinear interpolation.
    pub(super) fn sample(&self, place: [f32; 2]) -> f32 {
        let [(x, right), (y, down)] = place.map(|it| {
            let whole = it as u32;
            (whole as usize, (it - whole as f32).max(0.0))
        });
        let row = |y| (1.0 - right) * self.get(x, y) + right * self.get(x + 1, y);
        (1.0 - down) * row(y) + down * row(y + 1)
    }

    /// The change from one pixel to the next, to the right and downwards.
    pub(super) fn gradient(&self, x: usize, y: usize) -> [f32; 2] {
        [
            (self.get(x + 1, y) - self.get(x.saturating_sub(1), y)) / 2.0,
            (self.get(x, y + 1) - self.get(x, y.saturating_sub(1))) / 2.0,
        ]
    }

    pub(super) fn row(&self, y: usize) -> &[f32] {
        &self.values[y.min(self.height - 1) * self.width..][..self.width]
    }

    /// Blurs with the weights 1, 2, 1 in both directions.
    pub(super) fn blurred(&self) -> Plane {
        let mut values = Vec::with_capacity(self.values.len());
        let mut sums = vec![0.0; self.width + 2];
        for y in 0..self.height {
            let rows = self.row(y.saturating_sub(1)).iter().zip(self.row(y)).zip(self.row(y + 1));
            for (sum, ((above, own), below)) in sums[1..].iter_mut().zip(rows) {
                *sum = above + 2.0 * own + below;
            }
            (sums[0], sums[self.width + 1]) = (sums[1], sums[self.width]);
            values.extend(sums.windows(3).map(|it| (it[0] + 2.0 * it[1] + it[2]) / 16.0));
        }
        Plane { values, ..*self }
    }
}

pub(super) fn dot(a: [f32; 2], b: [f32; 2]) -> f32 {
    a[0] * b[0] + a[1] * b[1]
}

pub(super) fn length(vector: [f32; 2]) -> f32 {
    dot(vector, vector).sqrt()
}

pub(super) fn median(mut values: Vec<f32>) -> Option<f32> {
    let middle = values.len() / 2;
    (!values.is_empty()).then(|| *values.select_nth_unstable_by(middle, f32::total_cmp).1)
}
