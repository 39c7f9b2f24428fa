//! Turns and scales a face, so that its landmarks are where models for recognition expect them.

use pictures::{Picture, Square};

use super::quality::FaceDetails;
use super::{FoundFace, SIDE};

/// The places of the landmarks in the training data of ArcFace and SFace. The middle of the first pixel is 0.
const TEMPLATE: [[f64; 2]; 5] = [
    [38.2946, 51.6963],
    [73.5318, 51.5014],
    [56.0252, 71.7366],
    [41.5493, 92.3655],
    [70.7299, 92.2041],
];

/// A face that is ready for recognition.
#[derive(Clone, Debug)]
pub struct AlignedFace {
    pub found: FoundFace,
    pub details: FaceDetails,
    pub picture: Picture,
}

impl AlignedFace {
    pub const SIDE: usize = SIDE;

    #[must_use]
    pub fn new(picture: &Picture, found: FoundFace) -> AlignedFace {
        let size = [picture.width as f64, picture.height as f64];
        let pixels = found.landmarks.map(|it| [it.x / 100.0 * size[0], it.y / 100.0 * size[1]]);
        let aligned = picture.cut(square(pixels), SIDE);
        let width_pixels = found.bounds.width / 100.0 * size[0];
        AlignedFace {
            details: FaceDetails::new(&found, pixels, width_pixels, &aligned),
            found,
            picture: aligned,
        }
    }
}

impl FoundFace {
    /// The surroundings of the face, turned by 0, 90, 180 and 270 degrees.
    #[must_use]
    pub fn turned(&self, picture: &Picture) -> [Picture; 4] {
        let (centre, [across, down]) =
            (self.bounds.centre(), [picture.width, picture.height].map(|it| it as f64 / 100.0));
        let half = (self.bounds.width * across).max(self.bounds.height * down);
        [[half, 0.0], [0.0, half], [-half, 0.0], [0.0, -half]].map(|[x, y]| {
            let corner = [centre.x * across - x + y, centre.y * down - y - x].map(|it| it as f32);
            picture.cut(Square { corner, side: [x, y].map(|it| 2.0 * it as f32) }, 2 * SIDE)
        })
    }
}

/// Fits the landmarks to the template by least squares, and returns where the template then is in the picture.
fn square(landmarks: [[f64; 2]; 5]) -> Square {
    let mean = |points: &[[f64; 2]; 5]| {
        [0, 1].map(|axis| points.iter().map(|it| it[axis]).sum::<f64>() / 5.0)
    };
    let ([from_x, from_y], [to_x, to_y]) = (mean(&landmarks), mean(&TEMPLATE));
    let (mut dot, mut cross, mut spread) = (0.0, 0.0, 0.0);
    for ([x, y], [u, v]) in landmarks.into_iter().zip(TEMPLATE) {
        let ([x, y], [u, v]) = ([x - from_x, y - from_y], [u - to_x, v - to_y]);
        (dot, cross, spread) = (dot + x * u + y * v, cross + x * v - y * u, spread + x * x + y * y);
    }
    // As a complex number, the fit is (dot + i·cross) / spread. Its inverse is one pixel of the template in the picture.
    let [x, y] = [dot, -cross].map(|part| part * spread / (dot * dot + cross * cross));
    let corner = [from_x - to_x * x + to_y * y, from_y - to_x * y - to_y * x];
    // Models count from the middle of the first pixel, and a square from its corner.
    let corner = [corner[0] + 0.5 - (x - y) / 2.0, corner[1] + 0.5 - (x + y) / 2.0];
    Square { corner: corner.map(|it| it as f32), side: [x, y].map(|it| (it * SIDE as f64) as f32) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_square_follows_a_moved_turned_and_scaled_face() {
        let check = |moved: fn([f64; 2]) -> [f64; 2], want: [f32; 4]| {
            let Square { corner, side } = square(TEMPLATE.map(moved));
            let got = [corner, side].concat();
            assert!(got.iter().zip(want).all(|(got, want)| (got - want).abs() < 0.01), "{got:?}");
        };
        check(|[x, y]| [x + 10.0, y + 20.0], [10.0, 20.0, 112.0, 0.0]);
        check(|[x, y]| [3.0 * x + 1.0, 3.0 * y + 1.0], [0.0, 0.0, 336.0, 0.0]);
        check(|[x, y]| [111.0 - y, x], [112.0, 0.0, 0.0, 112.0]);
    }
}
