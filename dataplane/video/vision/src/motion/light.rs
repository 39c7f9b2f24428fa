//! Estimates how the light has changed since the previous picture.

use super::plane::{Plane, median};

/// The light is estimated for squares with this side, and interpolated between them.
const CELL: usize = 10;
/// Each round reaches further into a shadow.
const ROUNDS: usize = 3;
/// Added to both sums of brightness in a square, like ten pixels that have not changed.
const DAMPING: f32 = 1_000.0;

/// Returns the background in the light of the picture. A pixel counts if it is within its `tolerance` of the estimate, so
/// the estimate follows the soft border of a cloud's shadow, and stops at the outline of an object.
pub(super) fn relight(background: &Plane, picture: &Plane, tolerances: &[f32]) -> Plane {
    let outliers = |plane: &Plane| {
        let pixels = plane.values.iter().zip(&picture.values).zip(tolerances);
        pixels
            .filter(|((a, b), tolerance)| 0.0 < **tolerance && **tolerance < (*a - *b).abs())
            .count()
    };
    // A large object in one colour can look like another exposure, but then many pixels differ in both cases.
    let exposed = with_exposure(background, picture, tolerances);
    let exposed = exposed.filter(|it| 2 * outliers(it) < outliers(background));
    let start = exposed.unwrap_or_else(|| background.clone());
    (0..ROUNDS).fold(start, |lit, _| with_local_light(&lit, picture, tolerances))
}

/// Estimates a gain and an offset for the whole picture, from dark and bright pixels. Medians ignore objects that cover less
/// than half.
fn with_exposure(background: &Plane, picture: &Plane, tolerances: &[f32]) -> Option<Plane> {
    let pixels = || {
        let counted = (0..tolerances.len()).step_by(7).filter(|at| 0.0 < tolerances[*at]);
        counted.map(|at| (background.values[at], picture.values[at] - background.values[at]))
    };
    let middle = median(pixels().map(|(level, _)| level).collect())?;
    let half = |is_bright: bool| {
        let (levels, steps) = pixels().filter(|(level, _)| (middle < *level) == is_bright).unzip();
        median(levels).zip(median(steps))
    };
    let (dark, dark_step) = half(false)?;
    let (bright, bright_step) = half(true).unwrap_or((dark, dark_step));
    let contrast = bright - dark;
    // Without contrast, nobody can tell a gain from an offset.
    let gain = if contrast < 16.0 { 1.0 } else { 1.0 + (bright_step - dark_step) / contrast };
    let expose = |x, y| (dark + dark_step + gain * (background.get(x, y) - dark)).clamp(0.0, 255.0);
    (0.4..=2.5).contains(&gain).then(|| Plane::from_fn(picture.width, picture.height, expose))
}

fn with_local_light(background: &Plane, picture: &Plane, tolerances: &[f32]) -> Plane {
    let Plane { width, height, .. } = *picture;
    let empty = Plane::from_fn(width.div_ceil(CELL), height.div_ceil(CELL), |_, _| 0.0);
    let (mut before, mut now, mut counts) = (empty.clone(), empty.clone(), empty);
    for y in 0..height {
        for x in 0..width {
            let (at, cell) = (y * width + x, y / CELL * now.width + x / CELL);
            if (picture.values[at] - background.values[at]).abs() < tolerances[at] {
                before.values[cell] += background.values[at];
                now.values[cell] += picture.values[at];
                counts.values[cell] += 1.0;
            }
        }
    }
    // Within an object, a few pixels count by chance. The gain stays near 1 there.
    let [before, now] = [before, now].map(|sums| {
        let weighted = |x, y| sums.get(x, y) * counts.get(x, y) / (CELL * CELL) as f32 + DAMPING;
        Plane::from_fn(sums.width, sums.height, weighted).blurred().blurred()
    });
    let gains = Plane::from_fn(now.width, now.height, |x, y| now.get(x, y) / before.get(x, y));
    // Interpolating along the few rows of cells first leaves little work for each pixel.
    let place = |pixel: usize| ((pixel as f32 + 0.5) / CELL as f32 - 0.5).max(0.0);
    let gains = Plane::from_fn(width, gains.height, |x, y| gains.sample([place(x), y as f32]));
    let mut lit = background.clone();
    for (y, row) in lit.values.chunks_mut(width).enumerate() {
        let (cell, down) = (place(y) as usize, place(y).fract());
        for ((level, above), below) in row.iter_mut().zip(gains.row(cell)).zip(gains.row(cell + 1))
        {
            *level = (*level * (above + down * (below - above))).min(255.0);
        }
    }
    lit
}
