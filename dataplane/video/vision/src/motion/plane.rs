//! The brightness of a small picture, or one of its colours.

/// A value for each pixel, row by row from the upper left corner.
#[derive(Clone, Debug)]
pub(super) struct Plane {
    pub(super) width: usize,
    pub(super) height: usize,
    pub(super) values: Vec<f32>,
}

impl Plane {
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
