//! Records and alerts.

use expect_test::{Expect, expect};
use pictures::{Colours, Picture};
use resources::video_stream::Detector;
use serde_json::{Value, json};

use super::detector;
use crate::{
    Alerts, BoundingBox, DetectedObject, Detection, DueAlert, Seen, Source, Stay, TrackedObject,
};

/// 2026-03-01, 22:14:05 UTC.
const START_MS: i64 = 1_772_403_245_000;

fn source(offset_ms: i64) -> Source<'static> {
    Source {
        video_stream: "gate",
        arn: "arn:aws:kinesisvideo:us-east-1:000000000000:stream/gate/1772000000000",
        fragment_number: "91343852333181432392682062622220590765191907586",
        producer_ms: START_MS,
        server_ms: START_MS + 400,
        offset_ms,
    }
}

fn check_record(format: &str, want: &Expect) {
    want.assert_eq(&serde_json::to_string_pretty(&record_of_person(format, "null")).unwrap());
}

fn record_of_person(format: &str, identities: &str) -> Value {
    let json = format!(
        r#"{{"name": "people", "recordFormat": "{format}", "openInference": {{"url": "http://t", "model": "m"}},
            "identities": {identities},
            "zones": [{{"name": "yard", "polygon": [{{"xPercent": 0, "yPercent": 0}},
                {{"xPercent": 100, "yPercent": 0}}, {{"xPercent": 100, "yPercent": 100}}]}}]}}"#
    );
    let mut detection = Detection::new(&detector(&json)).unwrap();
    let mut records = Vec::new();
    for at in 0..4 {
        let left = 50.0 - 3.0 * at as f64;
        let bounds = BoundingBox { left, top: 20.0, width: 10.0, height: 25.0 };
        let objects = vec![DetectedObject::new("person".to_owned(), 87.123, bounds)];
        let offset_ms = 500 * at;
        for event in detection.follow(START_MS + offset_ms, objects) {
            records.extend(detection.record(&source(offset_ms), &event));
        }
    }
    serde_json::from_slice(records.last().unwrap()).unwrap()
}

#[test]
fn only_identities_are_matched_faces() {
    for (identities, matches) in [("[]", 0), (r#"["alice"]"#, 0), (r#"["alice", "person"]"#, 1)] {
        let face = &record_of_person("Rekognition", identities)["FaceSearchResponse"][0];
        assert_eq!(face["MatchedFaces"].as_array().unwrap().len(), matches, "{identities}");
        assert_eq!(face["DetectedFace"]["Confidence"], 87.12);
    }
}

#[test]
fn a_record_describes_an_event() {
    check_record(
        "Leat",
        &expect![[r#"
        {
          "box": {
            "heightPercent": 25.0,
            "leftPercent": 47.0,
            "topPercent": 20.0,
            "widthPercent": 10.0
          },
          "class": "person",
          "confidencePercent": 87.12,
          "detector": "people",
          "direction": "Left",
          "event": "Entered",
          "fragmentNumber": "91343852333181432392682062622220590765191907586",
          "producerTime": "2026-03-01T22:14:05.500Z",
          "secondsSeen": 0.5,
          "serverTime": "2026-03-01T22:14:05.900Z",
          "speed": {
            "xPercentPerSecond": -5.95,
            "yPercentPerSecond": 0.0
          },
          "trackId": 1772403245000,
          "videoStream": "gate",
          "zone": "yard",
          "zones": [
            "yard"
          ]
        }"#]],
    );
}

#[test]
fn a_record_can_have_the_format_of_rekognition() {
    check_record(
        "Rekognition",
        &expect![[r#"
        {
          "FaceSearchResponse": [
            {
              "DetectedFace": {
                "BoundingBox": {
                  "Height": 0.25,
                  "Left": 0.47,
                  "Top": 0.2,
                  "Width": 0.1
                },
                "Confidence": 87.12,
                "Landmarks": []
              },
              "MatchedFaces": [
                {
                  "Face": {
                    "BoundingBox": {
                      "Height": 0.25,
                      "Left": 0.47,
                      "Top": 0.2,
                      "Width": 0.1
                    },
                    "Confidence": 87.12,
                    "ExternalImageId": "person",
                    "FaceId": "person",
                    "ImageId": "person"
                  },
                  "Similarity": 87.12
                }
              ]
            }
          ],
          "InputInformation": {
            "KinesisVideo": {
              "FragmentNumber": "91343852333181432392682062622220590765191907586",
              "FrameOffsetInSeconds": 0.5,
              "ProducerTimestamp": 1772403245.0,
              "ServerTimestamp": 1772403245.4,
              "StreamArn": "arn:aws:kinesisvideo:us-east-1:000000000000:stream/gate/1772000000000"
            }
          },
          "StreamProcessorInformation": {
            "Status": "RUNNING"
          }
        }"#]],
    );
}

fn person(id: u64, seconds_in_yard: i64, x_speed: f64) -> TrackedObject {
    let stay = Stay { name: "yard".to_owned(), duration_ms: 1000 * seconds_in_yard };
    TrackedObject {
        decibels: None,
        id,
        class: "person".to_owned(),
        confidence_percent: Some(80.0),
        bounds: BoundingBox { left: 40.0, top: 20.0, width: 10.0, height: 25.0 },
        speed: crate::Speed { x: x_speed, y: 0.0 },
        seen_ms: 60_000,
        missed_ms: 0,
        zones: vec![stay],
        lines: Vec::new(),
        verdict: None,
    }
}

fn alerts(json: &str) -> Alerts {
    Alerts::new(&serde_json::from_str(&format!(r#"{{"alerts": [{json}]}}"#)).unwrap(), None)
}

fn check(
    alerts: &mut Alerts,
    offset_ms: i64,
    name: &str,
    objects: &[TrackedObject],
) -> Vec<DueAlert> {
    let detector = &Detector { name: name.to_owned(), ..Detector::default() };
    alerts.check(&source(offset_ms), Seen { detector, objects, picture: None })
}

#[test]
fn an_alert_has_a_picture_and_a_link_where_the_settings_allow_them() {
    let (y, u, v) = (vec![0; 64], vec![0; 16], vec![0; 16]);
    let picture = Picture { width: 8, height: 8, y, u, v, colours: Colours::default() };
    let record = |method: &str, alert: Value, mut spec: Value| {
        spec["alerts"] = json!([alert]);
        let mut alerts =
            Alerts::new(&serde_json::from_value(spec).unwrap(), Some("http://own/console/"));
        let detector = &serde_json::from_value(json!({"name": "people", method: {}})).unwrap();
        let seen = Seen { detector, objects: &[person(1, 0, 0.0)], picture: Some(&picture) };
        let record: Value =
            serde_json::from_slice(&alerts.check(&source(0), seen)[0].record).unwrap();
        // The first bytes of a JPEG file.
        (
            record["picture"].as_str().is_some_and(|it| it.starts_with("/9j/")),
            record["link"].clone(),
        )
    };
    let link = |host: &str| {
        json!(format!("http://{host}/console/#/video/gate?at=2026-03-01T22:14:03.400Z"))
    };
    let (plain, recorded) = (json!({"name": "a"}), json!({"retentionHours": 1}));
    assert_eq!(record("model", plain.clone(), recorded.clone()), (true, link("own")));
    assert_eq!(record("motion", plain.clone(), json!({})), (false, Value::Null));
    assert!(!record("model", plain, json!({"encryption": {"keyId": "a"}})).0);
    assert!(!record("model", json!({"name": "a", "picture": false}), json!({})).0);
    let set = json!({"name": "a", "picture": true, "consoleUrl": "http://other/console"});
    assert_eq!(record("motion", set, recorded), (true, link("other")));
}

#[test]
fn a_person_who_stays_in_the_yard_at_night_causes_one_alert() {
    let mut alerts = alerts(
        r#"{"name": "night-visitor", "classes": ["person"], "zones": ["yard"], "secondsMin": 5,
            "schedule": {"from": "22:00", "to": "06:00", "timeZone": "UTC"}, "event": true}"#,
    );
    let mut due = |seconds: i64, objects: &[TrackedObject]| {
        check(&mut alerts, 1000 * seconds, "people", objects)
    };
    assert_eq!(due(0, &[person(1, 4, 0.0)]), []);
    let alert = due(2, &[person(1, 6, 0.0)]).remove(0);
    assert_eq!(alert.message, "night-visitor: 1 person in yard, for 5 seconds or more");
    let record: Value = serde_json::from_slice(&alert.record).unwrap();
    assert_eq!(record["alert"], "night-visitor");
    assert_eq!(record["serverTime"], "2026-03-01T22:14:07.400Z");
    assert_eq!(record["objects"][0]["trackId"], 1);
    // The same person causes no other alert. Another one does, after the cooldown of a minute.
    let both = [person(1, 6, 0.0), person(2, 6, 0.0)];
    assert_eq!(due(10, &both), []);
    assert_eq!(due(1, &both), []);
    assert_eq!(due(70, &both[..1]), []);
    assert_eq!(due(70, &both).len(), 1);
    // By day: ten hours later.
    assert_eq!(due(36_000, &[person(3, 6, 0.0)]), []);
}

#[test]
fn a_crowd_that_moves_causes_an_alert() {
    let mut alerts = alerts(
        r#"{"name": "crowd", "detectors": ["people"], "zones": ["yard"], "objectsMin": 11, "moving": true, "event": true}"#,
    );
    let crowd =
        |count: u64, speed: f64| (0..count).map(|id| person(id, 0, speed)).collect::<Vec<_>>();
    let mut count =
        |detector: &str, objects: &[TrackedObject]| check(&mut alerts, 0, detector, objects).len();
    assert_eq!(count("people", &crowd(10, 5.0)), 0);
    assert_eq!(count("people", &crowd(11, 0.1)), 0);
    assert_eq!(count("cars", &crowd(11, 5.0)), 0);
    assert_eq!(count("people", &crowd(11, 5.0)), 1);
}
