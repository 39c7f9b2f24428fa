//! Follows people whose faces have known matches.

use serde_json::{Value, json};

use super::*;
use crate::{Alerts, DetectedObject, Detection, Method, Seen, Source};

const SOURCE: Source = Source {
    video_stream: "door",
    arn: "arn",
    fragment_number: "1",
    producer_ms: 0,
    server_ms: 0,
    offset_ms: 0,
};

fn person(left: f64) -> DetectedObject {
    DetectedObject::new(
        "person".to_owned(),
        90.0,
        BoundingBox { left, top: 20.0, width: 20.0, height: 60.0 },
    )
}

/// The face of [`person`], with the similarities of names.
fn face(left: f64, similarities: Option<&[(&str, f64)]>) -> SeenFace {
    let bounds = BoundingBox { left: left + 6.0, top: 22.0, width: 8.0, height: 10.0 };
    let found = |(name, similarity_percent): &(&str, f64)| FaceMatch {
        face: EnrolledFace {
            id: "1".into(),
            image_id: "2".into(),
            name: Some((*name).into()),
            bounds,
            confidence_percent: 90.0,
        },
        similarity_percent: *similarity_percent,
    };
    SeenFace {
        bounds,
        confidence_percent: 90.0,
        details: None,
        matches: similarities.map(|all| all.iter().map(found).collect()),
    }
}

/// Each character is half a second: `A` and `B` match a name, `?` matches both, `s` matches nobody, `u` is a person without a usable
/// face, and `.` is an empty picture. `|` is the end of the video. Returns the results and the alerts, each with the number of its picture.
fn follow(pictures: &str, alert: &Value) -> (String, String) {
    let spec = json!({"detectors": [{"name": "d", "model": {}, "faces": {"collection": "c"}}], "alerts": [alert]});
    let spec = serde_json::from_value(spec).unwrap();
    let (mut alerts, detector) = (Alerts::new(&spec, None), &spec.detectors.as_ref().unwrap()[0]);
    let (mut detection, mut results, mut messages) =
        (Detection::new(detector).unwrap(), Vec::new(), Vec::new());
    for (at, shown) in pictures.chars().enumerate() {
        let similarities: Option<&[_]> = match shown {
            'A' => Some(&[("Ada", 95.0), ("Ada", 94.0), ("Bob", 81.0)]),
            'B' => Some(&[("Bob", 90.0)]),
            '?' => Some(&[("Ada", 90.0), ("Bob", 87.0)]),
            's' => Some(&[]),
            _ => None,
        };
        let mut objects = Vec::from_iter((shown != '.').then(|| person(40.0)));
        add_votes(&mut objects, &[face(40.0, similarities)]);
        let events = if shown == '|' {
            detection.end_people()
        } else {
            detection.follow(500 * at as i64, objects)
        };
        for event in events {
            let record: Value =
                serde_json::from_slice(&detection.record(&SOURCE, &event).unwrap()).unwrap();
            let result = record["face"]["name"].as_str().or(record["face"]["result"].as_str());
            results.extend(
                result.filter(|_| record["event"] == "Identified").map(|it| format!("{at} {it}")),
            );
        }
        let due =
            alerts.check(&SOURCE, Seen { detector, objects: detection.objects(), picture: None });
        messages.extend(due.iter().map(|it| format!("{at} {}", it.message)));
    }
    (results.join(", "), messages.join(", "))
}

#[test]
fn the_pictures_of_a_track_vote() {
    let check =
        |pictures, want| assert_eq!(follow(pictures, &json!({"name": "a"})).0, want, "{pictures}");
    check("AAAAuuuuuuuuuuuu", "1 Ada");
    check("AsAAsAAA", "2 Ada");
    check("sssssssss", "2 Stranger");
    check("uuuuuuuuAA", "6 NoUsableFace, 9 Ada");
    // A track that passes to a stranger loses its name.
    check("AAAAAAAAAAAAsssA", "1 Ada, 13 NoUsableFace, 14 Stranger");
    check("AAAAAAAAsAAsAAA", "1 Ada");
}

#[test]
fn doubt_is_never_a_match() {
    let check =
        |pictures, want| assert_eq!(follow(pictures, &json!({"name": "a"})).0, want, "{pictures}");
    check("uAuuuuuu", "6 NoUsableFace");
    check("????????", "6 NoUsableFace");
    check("ABABABAB", "6 NoUsableFace");
    check("sAsAsAsA", "4 Stranger");
}

#[test]
fn alerts_select_results_and_names() {
    let check = |pictures, mut alert: Value, want| {
        alert["name"] = json!("a");
        assert_eq!(follow(pictures, &alert).1, want, "{pictures}");
    };
    let unknown = || json!({"faces": ["Stranger", "NoUsableFace"]});
    check("uAAAAAAAA....", unknown(), "");
    check("ssssss", unknown(), "2 a: 1 stranger");
    check("uuuuuuuu", unknown(), "6 a: 1 person without a usable face");
    // These people leave before the search has a result.
    check("us.....", unknown(), "5 a: 1 stranger");
    check("ss|", unknown(), "2 a: 1 stranger");
    check("uA.....", unknown(), "5 a: 1 person without a usable face");
    check("AAA", json!({"faces": ["Known"], "names": ["Ada"]}), "1 a: Ada");
    check("BBB", json!({"faces": ["Known"], "names": ["Ada"]}), "");
    check("uuu", json!({}), "1 a: 1 person");
}

#[test]
fn a_face_between_two_people_counts_for_neither() {
    let votes = |people: &[f64], faces: &[f64]| {
        let mut objects: Vec<_> = people.iter().copied().map(person).collect();
        add_votes(&mut objects, &Vec::from_iter(faces.iter().map(|left| face(*left, Some(&[])))));
        Vec::from_iter(objects.iter().map(|it| it.vote.is_some()))
    };
    assert_eq!(votes(&[10.0, 40.0, 70.0], &[40.0, 70.0]), [false, true, true]);
    assert_eq!(votes(&[40.0, 44.0], &[40.0]), [false, false]);
    assert_eq!(votes(&[40.0], &[36.0, 44.0]), [false]);
}

#[test]
fn a_still_picture_is_analysed_until_there_is_a_result_and_votes_once() {
    let detector =
        serde_json::from_value(json!({"name": "d", "faces": {"collection": "c"}})).unwrap();
    let (mut detection, mut analysed) = (Detection::new(&detector).unwrap(), 0);
    for at in 0..8 {
        let Method::Gated(gate) = &mut detection.method else { unreachable!() };
        (at == 0).then(|| gate.open());
        let objects =
            gate.known(500 * at, &pictures::Picture::blank(64, 36)).unwrap_or_else(|| {
                let objects = face_objects(&[face(40.0, Some(&[]))]);
                gate.analysed(500 * at, &objects);
                analysed += 1;
                objects
            });
        assert!(at < 3 || objects[0].vote.is_none());
        detection.follow(500 * at, objects);
    }
    assert_eq!((analysed, &detection.objects()[0].verdict), (3, &Some(Verdict::Stranger)));
}
