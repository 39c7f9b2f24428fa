//! Decides which pictures a model analyses: those with motion, and those that open tracks need.

use pictures::Picture;
use resources::video_stream::MotionDetector;

use crate::geometry::Polygon;
use crate::motion::Motion;
use crate::object::DetectedObject;

/// Objects that stand still, such as a parked car, are confirmed after this time.
const CONFIRM_MS: i64 = 5_000;

/// Keeps still pictures from a model.
#[derive(Debug)]
pub struct MotionGate {
    /// `None` if the model analyses all pictures.
    motion: Option<Motion>,
    /// True if something has moved, and the model has not analysed a still picture since.
    has_changed: bool,
    is_moving: bool,
    /// The time of the last analysed picture, and its objects.
    analysed_ms: i64,
    objects: Vec<DetectedObject>,
}

impl MotionGate {
    pub(crate) fn new(
        motion: Option<&MotionDetector>,
        always: Option<bool>,
        excluded: Vec<Polygon>,
    ) -> MotionGate {
        let motion = Motion::new(&motion.cloned().unwrap_or_default(), excluded);
        MotionGate {
            motion: (always != Some(true)).then_some(motion),
            has_changed: false,
            is_moving: false,
            analysed_ms: 0,
            objects: Vec::new(),
        }
    }

    /// Returns the objects of a picture that the model need not analyse. Call it for each sampled picture.
    pub fn known(&mut self, time_ms: i64, picture: &Picture) -> Option<Vec<DetectedObject>> {
        let is_moving = !self.motion.as_mut()?.find(time_ms, picture).is_empty();
        self.known_by_motion(time_ms, is_moving)
    }

    fn known_by_motion(&mut self, time_ms: i64, is_moving: bool) -> Option<Vec<DetectedObject>> {
        self.is_moving = is_moving;
        self.has_changed |= is_moving;
        let is_recent = (0..CONFIRM_MS).contains(&time_ms.saturating_sub(self.analysed_ms));
        (!self.has_changed && (is_recent || self.objects.is_empty())).then(|| self.objects.clone())
    }

    /// Notes what the model has found in the picture of the last call of [`MotionGate::known`].
    pub fn analysed(&mut self, time_ms: i64, objects: &[DetectedObject]) {
        // Repeating an object that the model saw only once would confirm its track. An object that it missed once can be there.
        self.has_changed = self.is_moving || objects.len() != self.objects.len();
        (self.analysed_ms, self.objects) = (time_ms, objects.to_vec());
        // A picture has only one vote.
        self.objects.iter_mut().for_each(|object| object.vote = None);
    }

    /// Makes the model analyse the next picture.
    pub(crate) fn open(&mut self) {
        self.has_changed = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::geometry::BoundingBox;

    /// Each character is a second. In `scene`, `.` is empty, `r` rain, `W` a person who walks and `S` one who stands. In the
    /// result, `A` is an analysed picture, `-` a skipped one, and a digit the number of objects that are repeated.
    fn decisions(scene: &str, skipped: &[usize]) -> String {
        let mut gate = MotionGate::new(None, None, Vec::new());
        let person = DetectedObject::new("person".to_owned(), 90.0, BoundingBox::PICTURE);
        let decide = |(at, shown): (usize, char)| {
            let time_ms = 1000 * at as i64;
            match gate.known_by_motion(time_ms, "rW".contains(shown)) {
                Some(objects) => objects.len().to_string(),
                None if skipped.contains(&at) => "-".to_owned(),
                None => {
                    gate.analysed(
                        time_ms,
                        &vec![person.clone(); usize::from(shown.is_uppercase())],
                    );
                    "A".to_owned()
                }
            }
        };
        scene.chars().enumerate().map(decide).collect()
    }

    #[test]
    fn only_motion_and_objects_cause_inference() {
        assert_eq!(decisions("..........", &[]), "0000000000");
        assert_eq!(decisions("..rr......", &[]), "00AAA00000");
        assert_eq!(decisions(".WW.......", &[]), "0AAAA00000");
        assert_eq!(decisions(".WWSSSSSSSSSSS", &[]), "0AAA1111A1111A");
    }

    #[test]
    fn motion_in_a_skipped_picture_is_not_forgotten() {
        assert_eq!(decisions(".WSSSSS", &[1, 2]), "0--AA11");
    }
}
