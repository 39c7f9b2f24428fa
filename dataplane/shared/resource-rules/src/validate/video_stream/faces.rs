//! The rules for the search for faces.

use resources::video_stream::{Detector, RecordFormat};

use super::models::check_gate;
use crate::validate::Refusals;

pub(super) fn check(path: &str, detector: &Detector, refusals: &mut Refusals) {
    let is_processor = detector.follows_faces()
        && detector.faces.as_ref().is_some_and(|faces| faces.rekognition.is_none())
        && detector.record_format == Some(RecordFormat::Rekognition)
        && detector.stream.is_some();
    refusals.refuse_if(
        detector.stream_processor.is_some() && !is_processor,
        &format!("{path}.streamProcessor"),
        "is for a detector with only faces of a FaceCollection, recordFormat Rekognition and stream; remove it",
    );
    let Some(faces) = &detector.faces else { return };
    let field = format!("{path}.faces");
    if faces.rekognition.is_none() {
        refusals.stream_name(&format!("{field}.collection"), &faces.collection);
    }
    check_gate(&field, faces.motion.as_ref(), faces.always, refusals);
    refusals.refuse_if(
        detector.motion.is_some() || detector.audio.is_some(),
        &field,
        "does not go with motion or audio; use a detector of its own",
    );
    refusals.refuse_if(
        !detector.follows_faces() && (faces.motion.is_some() || faces.always.is_some()),
        &field,
        "faces are searched in each analysed picture with a person; remove motion and always",
    );
    refusals.refuse_if(
        !can_find_people(detector),
        &field,
        "is for objects of the class person, which this detector does not report; add it to classes and labels",
    );
    if detector.record_format == Some(RecordFormat::Rekognition) {
        refusals.refuse_if(
            !detector.follows_faces(),
            &format!("{path}.recordFormat"),
            "Rekognition has only faces; remove recordFormat, or use a detector with only faces",
        );
        refusals.refuse_if(
            detector.cooldown_seconds.is_some(),
            &format!("{path}.cooldownSeconds"),
            "recordFormat Rekognition has a record for each picture; remove cooldownSeconds",
        );
    }
    refusals.refuse_if(
        detector.identities.is_some(),
        &format!("{path}.identities"),
        "the collection of faces says who is known; remove identities",
    );
}

fn can_find_people(detector: &Detector) -> bool {
    let has_person =
        |names: &Vec<String>| names.iter().any(|it| it.eq_ignore_ascii_case(Detector::PERSON));
    let local = detector.model.iter().flat_map(|it| it.classes.iter().chain(&it.labels));
    let served = detector.open_inference.iter().flat_map(|it| it.classes.iter().chain(&it.labels));
    let amazon = detector.detect_labels.iter().map(|it| &it.classes);
    // The classes of a server are numbers without labels.
    detector.open_inference.as_ref().is_none_or(|it| it.labels.is_some())
        && local.chain(served).chain(amazon).all(has_person)
}
