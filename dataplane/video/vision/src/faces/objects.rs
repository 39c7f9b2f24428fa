//! Finds the objects to which faces belong.

use resources::video_stream::Detector;

use super::SeenFace;
use super::votes::Vote;
use crate::geometry::BoundingBox;
use crate::object::DetectedObject;

/// True for the classes whose objects get a verdict.
pub(crate) fn has_face(class: &str) -> bool {
    class.eq_ignore_ascii_case(Detector::PERSON) || class == Detector::FACE
}

/// True if a search for faces can tell something about these objects.
#[must_use]
pub fn has_people(objects: &[DetectedObject]) -> bool {
    objects.iter().any(|object| has_face(&object.class))
}

/// The faces themselves as objects.
#[must_use]
pub fn face_objects(faces: &[SeenFace]) -> Vec<DetectedObject> {
    let object = |face: &SeenFace| DetectedObject {
        vote: face.matches.as_deref().and_then(Vote::of),
        ..DetectedObject::new(Detector::FACE.to_owned(), face.confidence_percent, face.bounds)
    };
    faces.iter().map(object).collect()
}

/// Gives each person the vote of their face. Where people overlap, a name could go to the wrong one. So a face counts only if
/// it fits one person, and no other face does.
pub fn add_votes(objects: &mut [DetectedObject], faces: &[SeenFace]) {
    let fits = |object: &DetectedObject, face: &SeenFace| {
        has_face(&object.class) && is_head(&face.bounds, &object.bounds)
    };
    for at in 0..objects.len() {
        let own: Vec<_> = faces.iter().filter(|face| fits(&objects[at], face)).collect();
        if let [face] = own[..]
            && objects.iter().filter(|object| fits(object, face)).count() == 1
        {
            objects[at].vote = face.matches.as_deref().and_then(Vote::of);
        }
    }
}

/// True if the face is in the box of the person, and begins near its top.
fn is_head(face: &BoundingBox, person: &BoundingBox) -> bool {
    0.7 * face.area() <= face.common_area(person)
        && face.top - person.top <= face.height.max(person.height / 4.0)
}
