//! Small, fast and close objects, and weather. All with the default settings.

use resources::video_stream::MotionDetector;

use super::scene::{Scene, Shape};
use super::{detector, motion, watch};
use crate::EventType;

/// The times at which objects appear.
fn appearances(scene: &Scene) -> Vec<i64> {
    let mut times = Vec::new();
    watch(scene, &motion(MotionDetector::default()), 500, |time_ms, events, _| {
        let appeared = events.iter().filter(|it| it.event_type == EventType::Appeared);
        times.extend(appeared.map(|_| time_ms));
    });
    times
}

/// The only object is a person of 0.3 % of the picture, who comes after 20 seconds.
#[track_caller]
fn check_distant_person(weather: fn(&mut Scene)) {
    let path = &[(20_000, 0.0, 200.0), (30_000, 300.0, 200.0)];
    let mut scene = Scene::new(vec![Shape::rectangle([16.0, 43.0], 30.0, path)], 30_000);
    weather(&mut scene);
    let times = appearances(&scene);
    assert!(matches!(times[..], [20_000..24_000]), "{times:?}");
}

#[test]
fn a_distant_person_is_found() {
    check_distant_person(|_| ());
}

#[test]
fn the_shadow_of_a_cloud_is_no_object() {
    check_distant_person(|scene| scene.shadow = 0.4);
}

#[test]
fn rain_is_no_object() {
    check_distant_person(|scene| scene.streaks = 30);
}

#[test]
fn a_shaking_camera_makes_no_object() {
    check_distant_person(|scene| scene.shake = 6.0);
}

#[test]
fn noisy_colours_make_no_object() {
    check_distant_person(|scene| scene.colour_noise = 20.0);
}

#[test]
fn a_red_coat_that_is_as_bright_as_its_background_is_found() {
    let path = &[(5_000, 100.0, 200.0), (9_000, 300.0, 200.0)];
    let times = appearances(&Scene::new(vec![Shape::red([30.0, 80.0], path)], 9_000));
    assert!(matches!(times[..], [5_000..=6_000]), "{times:?}");
}

#[test]
fn a_visitor_who_fills_the_picture_and_waits_is_found() {
    let path = &[(5_000, 320.0, 200.0), (12_000, 325.0, 200.0)];
    let scene = Scene::new(vec![Shape::disc(560.0, 50.0, path)], 20_000);
    assert_eq!(appearances(&scene), [6_000]);
}

#[test]
fn a_car_that_is_in_two_pictures_is_found() {
    let path = &[(5_100, -80.0, 200.0), (6_400, 720.0, 200.0)];
    let scene = Scene::new(vec![Shape::rectangle([160.0, 70.0], 30.0, path)], 9_000);
    assert_eq!(appearances(&scene), [6_000]);
}

#[test]
fn a_line_that_an_object_crosses_before_it_is_confirmed_is_reported() {
    // It is as bright and thin as rain, and so needs several steps.
    let path = &[(5_000, 300.0, 200.0), (9_000, 620.0, 200.0)];
    let scene = Scene::new(vec![Shape::rectangle([10.0, 44.0], 220.0, path)], 8_000);
    let detector = detector(
        r#"{"name": "m", "motion": {}, "lines": [{"name": "gate",
            "start": {"xPercent": 50, "yPercent": 100}, "end": {"xPercent": 50, "yPercent": 0}}]}"#,
    );
    let mut seen = Vec::new();
    watch(&scene, &detector, 500, |time_ms, events, _| {
        seen.extend(events.iter().map(|event| (time_ms, event.event_type.clone())));
    });
    let is_right =
        matches!(seen[..], [(6_500, EventType::Appeared), (6_500, EventType::Crossed { .. })]);
    assert!(is_right, "{seen:?}");
}
