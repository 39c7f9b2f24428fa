//! Decides whether a face is good enough to be compared. The vectors of bad faces resemble each other.

use pictures::Picture;

use super::{FoundFace, Landmarks, SIDE};

const WIDTH_PIXELS_MIN: f64 = 32.0;
const CONFIDENCE_PERCENT_MIN: f64 = 75.0;
const DEGREES_MAX: f64 = 45.0;
/// Below these two values, SFace misses enrolled people.
const BRIGHTNESS_MIN: f64 = 8.0;
const SHARPNESS_MIN: f64 = 20.0;
/// How far the tip of the nose is before the eyes, and the mouth below them, in distances between the eyes.
const NOSE_DEPTH: f64 = 0.55;
const MOUTH_BELOW: f64 = 1.15;

/// Why a face is not usable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    Small,
    Uncertain,
    TurnedAway,
    Dark,
    Blurred,
}

/// What can be measured of a face.
#[derive(Clone, Debug, PartialEq)]
pub struct FaceDetails {
    pub(crate) landmarks: Landmarks,
    /// Roll, yaw and pitch, estimated from the landmarks.
    pub(crate) degrees: [f64; 3],
    /// Both from 0 to 100.
    pub(crate) brightness: f64,
    pub(crate) sharpness: f64,
    /// Empty if the face is usable.
    pub flaws: Vec<Flaw>,
}

impl FaceDetails {
    /// `pixels` are the landmarks in pixels.
    pub(super) fn new(
        found: &FoundFace,
        pixels: [[f64; 2]; 5],
        width_pixels: f64,
        aligned: &Picture,
    ) -> FaceDetails {
        let degrees @ [_, yaw, pitch] = pose(pixels);
        let (brightness, sharpness) = light(aligned);
        // A value that is no number fulfils no condition.
        let conditions = [
            (WIDTH_PIXELS_MIN <= width_pixels, Flaw::Small),
            (CONFIDENCE_PERCENT_MIN <= found.confidence_percent, Flaw::Uncertain),
            (yaw.abs() <= DEGREES_MAX && pitch.abs() <= DEGREES_MAX, Flaw::TurnedAway),
            (BRIGHTNESS_MIN <= brightness, Flaw::Dark),
            (SHARPNESS_MIN <= sharpness, Flaw::Blurred),
        ];
        let flaws =
            conditions.into_iter().filter(|(holds, _)| !holds).map(|(_, flaw)| flaw).collect();
        FaceDetails { landmarks: found.landmarks, degrees, brightness, sharpness, flaws }
    }
}

/// Yaw is above 0 if the nose points to the right of the picture, and pitch if it points up.
fn pose([left_eye, right_eye, nose, left_corner, right_corner]: [[f64; 2]; 5]) -> [f64; 3] {
    let [across, down] = [right_eye[0] - left_eye[0], right_eye[1] - left_eye[1]];
    let (roll, eyes) = (down.atan2(across), across.hypot(down));
    // From the middle between the eyes, with the eyes level.
    let level = |[x, y]: [f64; 2]| {
        let [x, y] = [x - left_eye[0] - across / 2.0, y - left_eye[1] - down / 2.0];
        [x * roll.cos() + y * roll.sin(), y * roll.cos() - x * roll.sin()]
    };
    let (nose, mouth) =
        (level(nose), level([0, 1].map(|axis| left_corner[axis].midpoint(right_corner[axis]))));
    let yaw = (nose[0] - mouth[0] / 2.0).atan2(NOSE_DEPTH * eyes);
    let pitch = (mouth[1] / 2.0 - nose[1]).atan2(NOSE_DEPTH / MOUTH_BELOW * mouth[1]);
    [roll, yaw, pitch].map(f64::to_degrees)
}

/// The brightness and the sharpness between the eyebrows and the chin. Sharpness is the size of fine detail in relation to the
/// contrast, so that it depends neither on the light nor on the colour of the skin.
fn light(aligned: &Picture) -> (f64, f64) {
    let inner = || (40..104).flat_map(|row| (28..84).map(move |column| row * SIDE + column));
    let value = |at: usize| f64::from(aligned.y[at]);
    let mean = |of: &dyn Fn(usize) -> f64| inner().map(of).sum::<f64>() / inner().count() as f64;
    let level = mean(&value);
    let contrast = mean(&|at| (value(at) - level).powi(2)).sqrt();
    let around =
        |at: usize| [at - 2, at + 2, at - 2 * SIDE, at + 2 * SIDE].map(value).iter().sum::<f64>();
    let detail = mean(&|at| (4.0 * value(at) - around(at)).powi(2)).sqrt();
    let (black, white) = if aligned.colours.is_full_range { (0.0, 255.0) } else { (16.0, 235.0) };
    let percent = |part: f64| (100.0 * part).clamp(0.0, 100.0);
    (percent((level - black) / (white - black)), percent(detail / contrast.max(1.0) / 2.0))
}
