//! The events of objects whose places are known.

use std::fmt::Write as _;

use super::detector;
use crate::{BoundingBox, Crossing, DetectedObject, Detection, Event, EventType};

/// An object of 10 × 20 % that stands at a point.
fn person(x: f64, y: f64) -> DetectedObject {
    let bounds = BoundingBox::from_edges(x - 5.0, y - 20.0, x + 5.0, y);
    DetectedObject::new("person".to_owned(), 90.0, bounds)
}

fn name(event: &Event) -> String {
    match &event.event_type {
        EventType::Appeared => "appeared".to_owned(),
        EventType::Entered { zone } => format!("entered {zone}"),
        EventType::Left { zone } => format!("left {zone}"),
        EventType::Crossed { line, direction: Crossing::LeftToRight } => {
            format!("crossed {line} to the right")
        }
        EventType::Crossed { line, direction: Crossing::RightToLeft } => {
            format!("crossed {line} to the left")
        }
        EventType::Identified => "identified".to_owned(),
        EventType::Ended => "ended".to_owned(),
    }
}

/// Shows pictures of each half second to a detector with a model, and lists the events with the time in seconds.
fn check(settings: &str, pictures: &[Vec<DetectedObject>], want: &str) {
    let model = r#""name": "d", "openInference": {"url": "http://t", "model": "m"}"#;
    let mut detection = Detection::new(&detector(&format!("{{{model}, {settings}}}"))).unwrap();
    let mut got = String::new();
    for (at, objects) in pictures.iter().enumerate() {
        for event in detection.follow(500 * at as i64, objects.clone()) {
            let _ = write!(got, "{} {}, ", at as f64 / 2.0, name(&event));
        }
    }
    assert_eq!(got.trim_end_matches(", "), want);
}

/// A walk at 12 % for each second, then pictures without anyone.
fn walk(from: f64, to: f64, y: f64) -> Vec<Vec<DetectedObject>> {
    let steps = ((to - from).abs() / 6.0) as usize;
    let place = |step: usize| from + (to - from) * step as f64 / steps as f64;
    let seen = (0..=steps).map(|step| vec![person(place(step), y)]);
    seen.chain(vec![Vec::new(); 6]).collect()
}

const YARD: &str = r#""zones": [{"name": "yard", "polygon": [{"xPercent": 40, "yPercent": 0},
    {"xPercent": 60, "yPercent": 0}, {"xPercent": 60, "yPercent": 100}, {"xPercent": 40, "yPercent": 100}]}]"#;

#[test]
fn an_object_appears_and_ends() {
    check(r#""cooldownSeconds": 0"#, &walk(20.0, 50.0, 80.0), "0.5 appeared, 4.5 ended");
}

#[test]
fn an_object_enters_and_leaves_a_zone() {
    // It is tracked outside the zone too, but not reported.
    check(YARD, &walk(20.0, 80.0, 80.0), "2 appeared, 2 entered yard, 3.5 left yard, 7 ended");
}

#[test]
fn an_object_crosses_a_line_in_a_direction() {
    let line = r#""lines": [{"name": "gate", "start": {"xPercent": 50, "yPercent": 100}, "end": {"xPercent": 50, "yPercent": 50}}]"#;
    check(line, &walk(32.0, 62.0, 80.0), "0.5 appeared, 2 crossed gate to the right, 4.5 ended");
    check(line, &walk(62.0, 32.0, 80.0), "0.5 appeared, 1.5 crossed gate to the left, 4.5 ended");
    // Above the end of the line.
    check(line, &walk(32.0, 62.0, 40.0), "0.5 appeared, 4.5 ended");
}

#[test]
fn an_object_on_a_border_does_not_enter_again_and_again() {
    let trembling: Vec<_> =
        (0..20).map(|at| vec![person(59.6 + f64::from(at % 2), 80.0)]).collect();
    check(YARD, &trembling, "0.5 appeared, 0.5 entered yard");
}

#[test]
fn the_cooldown_delays_the_next_object_of_the_class() {
    let mut pictures = vec![vec![person(10.0, 80.0)]; 6];
    pictures.extend(vec![vec![person(10.0, 80.0), person(80.0, 80.0)]; 10]);
    check(r#""cooldownSeconds": 5"#, &pictures, "0.5 appeared, 5.5 appeared");
    check(r#""cooldownSeconds": 0"#, &pictures, "0.5 appeared, 3.5 appeared");
}

#[test]
fn objects_in_excluded_zones_do_not_count() {
    let street = YARD.replace(r#""name""#, r#""exclude": true, "name""#);
    check(&street, &vec![vec![person(50.0, 80.0)]; 4], "");
    check(&street, &vec![vec![person(80.0, 80.0)]; 4], "0.5 appeared");
}

#[test]
fn single_pictures_count_when_they_are_rare() {
    let model = r#"{"name": "d", "openInference": {"url": "http://t", "model": "m"}}"#;
    let mut detection = Detection::new(&detector(model)).unwrap();
    let mut count = |time_s: i64, objects| detection.follow(1000 * time_s, objects).len();
    assert_eq!(count(0, Vec::new()), 0);
    assert_eq!(count(60, vec![person(50.0, 80.0)]), 1);
    // The same place: still there. Elsewhere: another person.
    assert_eq!(count(120, vec![person(50.5, 80.0)]), 0);
    assert_eq!(count(180, vec![person(20.0, 80.0)]), 2);
}
