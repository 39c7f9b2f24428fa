//! Undoes the shaking of a camera: moves a picture until its edges lie on those of the background.

use super::plane::{Plane, length};
use super::planes::Planes;

/// The strongest edge of each square with this side is compared.
const CELL: usize = 10;
/// Weaker edges can be noise. In levels for each pixel.
const GRADIENT_MIN: f32 = 3.0;
/// The largest shift that is searched, in pixels.
const SHIFT_MAX: i8 = 8;
/// With less mismatch for each edge, the camera has not moved.
const MISMATCH_OF_NOISE: f32 = 0.12;
/// A movement must reduce the mismatch to this part. Otherwise it may be that of an object.
const MISMATCH_LEFT: f32 = 0.85;

/// An affine map, in pixels. For both axes: the shift at the centre, and what is added at the right and at the lower edge.
type Movement = [[f32; 3]; 2];

/// Two points on both sides of an edge in the background, and the difference between them.
struct Edge {
    sides: [[f32; 2]; 2],
    step: f32,
}

/// Parts that the camera does not see are filled with the background.
pub(super) fn stabilise(picture: Planes, background: &Planes) -> Planes {
    let Some(movement) = find_movement(&picture.brightness, &background.brightness) else {
        return picture;
    };
    let [brightness, u, v] = [0, 1, 2].map(|plane| {
        let (picture, background) = (picture.all()[plane], background.all()[plane]);
        Plane::from_fn(picture.width, picture.height, |x, y| {
            let from = moved(picture, &movement, [x as f32, y as f32]);
            if picture.contains(from) { picture.sample(from) } else { background.get(x, y) }
        })
    });
    Planes { brightness, colours: [u, v] }
}

fn find_movement(picture: &Plane, background: &Plane) -> Option<Movement> {
    let edges = find_edges(background);
    // Few edges can all belong to one object.
    if 5 * edges.len() * CELL * CELL < background.values.len() {
        return None;
    }
    let rate = |movement: Movement| (mismatch(picture, &edges, &movement), movement);
    let better = |a: (f32, Movement), b: (f32, Movement)| if b.0 < a.0 { b } else { a };
    let unmoved = rate(Movement::default());
    if unmoved.0 < MISMATCH_OF_NOISE * edges.len() as f32 {
        return None;
    }
    let shifts = || (-SHIFT_MAX..=SHIFT_MAX).step_by(2).map(f32::from);
    let coarse = shifts().flat_map(|x| shifts().map(move |y| [[x, 0.0, 0.0], [y, 0.0, 0.0]]));
    let mut best = coarse.map(rate).fold(unmoved, better);
    for step in [1.0, 1.0, 0.5, 0.5, 0.25, 0.125] {
        for (term, axis) in (0..3).flat_map(|term| [(term, 0), (term, 1)]) {
            let changed = [-step, step].map(|step| {
                let mut movement = best.1;
                movement[axis][term] += step;
                rate(movement)
            });
            best = changed.into_iter().fold(best, better);
        }
    }
    (best.0 < MISMATCH_LEFT * unmoved.0).then_some(best.1)
}

fn find_edges(background: &Plane) -> Vec<Edge> {
    let strongest = |left: usize, top: usize| {
        let pixels = (top..top + CELL).step_by(2);
        let pixels = pixels.flat_map(|y| (left..left + CELL).step_by(2).map(move |x| (x, y)));
        let strengths = pixels.map(|(x, y)| (length(background.gradient(x, y)), x, y));
        let (strength, x, y) = strengths.max_by(|a, b| a.0.total_cmp(&b.0))?;
        (GRADIENT_MIN <= strength).then(|| {
            // One point is on the edge, where a small shift changes most.
            let [right, down] = background.gradient(x, y).map(|it| 2.0 * it / strength);
            let sides = [[x as f32, y as f32], [x as f32 + right, y as f32 + down]];
            Edge { sides, step: background.sample(sides[1]) - background.sample(sides[0]) }
        })
    };
    let starts = |size: usize| (0..size / CELL).map(|cell| cell * CELL);
    let rows = starts(background.height);
    rows.flat_map(|top| starts(background.width).filter_map(move |left| strongest(left, top)))
        .collect()
}

/// Each edge adds at most 1, so that edges behind an object do not decide.
fn mismatch(picture: &Plane, edges: &[Edge], movement: &Movement) -> f32 {
    let of_edge = |edge: &Edge| {
        let [from, to] = edge.sides.map(|side| picture.sample(moved(picture, movement, side)));
        ((to - from - edge.step).abs() / (edge.step.abs() + GRADIENT_MIN)).min(1.0)
    };
    edges.iter().map(of_edge).sum()
}

fn moved(picture: &Plane, movement: &Movement, [x, y]: [f32; 2]) -> [f32; 2] {
    let right = 2.0 * x / picture.width as f32 - 1.0;
    let down = 2.0 * y / picture.height as f32 - 1.0;
    let shift = movement.map(|terms| terms[0] + terms[1] * right + terms[2] * down);
    [x + shift[0], y + shift[1]]
}
