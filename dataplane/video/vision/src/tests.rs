//! Runs detectors on drawn scenes, whose objects are known.

use resources::video_stream::{Detector, MotionDetector, Point, Zone};

use crate::{Detection, Event, Method, TrackedObject};

mod events;
mod outdoors;
mod records;
mod scene;

use scene::{Scene, Shape};

/// The time between the pictures.
const STEP_MS: i64 = 200;

/// Reads a detector from YAML-like JSON.
pub(crate) fn detector(json: &str) -> Detector {
    serde_json::from_str(json).unwrap()
}

fn motion(settings: MotionDetector) -> Detector {
    Detector { name: "motion".to_owned(), motion: Some(settings), ..Default::default() }
}

/// Calls `look` for each picture of a scene, with its time, what happened and what is there.
fn watch(
    scene: &Scene,
    detector: &Detector,
    step_ms: i64,
    mut look: impl FnMut(i64, &[Event], &[TrackedObject]),
) {
    let mut detection = Detection::new(detector).unwrap();
    for time_ms in (0..scene.length_ms).step_by(step_ms as usize) {
        let picture = scene.picture(time_ms);
        let Method::Motion(motion) = &mut detection.method else { panic!("not for motion") };
        let objects = motion.find(time_ms, &picture);
        let events = detection.follow(time_ms, objects);
        let seen: Vec<TrackedObject> =
            detection.objects().iter().filter(|it| it.missed_ms == 0).cloned().collect();
        look(time_ms, &events, &seen);
    }
}

/// Compares what was found with the objects of a scene.
#[derive(Default)]
struct Score {
    expected: usize,
    found: usize,
    matched: usize,
    /// The times and numbers of objects that were not found.
    missed: Vec<(i64, usize)>,
    /// How often each track was at each object.
    pairs: std::collections::BTreeMap<(usize, u64), usize>,
}

impl Score {
    fn add(&mut self, time_ms: i64, scene: &Scene, found: &[TrackedObject]) {
        // An object that is mostly outside the picture need not be found, but finding it is right.
        let mut expected = scene.objects(time_ms, ..0.6);
        expected.retain(|(_, bounds)| found.iter().any(|it| 0.5 <= it.bounds.overlap(bounds)));
        expected.extend(scene.objects(time_ms, 0.6..));
        self.expected += expected.len();
        self.found += found.len();
        let mut open: Vec<&TrackedObject> = found.iter().collect();
        for (shape, bounds) in &expected {
            let overlaps = open.iter().enumerate().map(|(at, it)| (it.bounds.overlap(bounds), at));
            let best = overlaps.max_by(|a, b| a.0.total_cmp(&b.0));
            if let Some((_, at)) = best.filter(|best| 0.5 <= best.0) {
                self.matched += 1;
                *self.pairs.entry((*shape, open.swap_remove(at).id)).or_default() += 1;
            } else {
                self.missed.push((time_ms, *shape));
            }
        }
    }

    /// Prints and checks precision and recall: of boxes, and of tracks, where only one track counts for each object.
    fn check(&self, scene: &str) {
        let mut pairs: Vec<_> = self.pairs.iter().collect();
        pairs.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
        let (mut shapes, mut ids, mut tracked) = (Vec::new(), Vec::new(), 0);
        for ((shape, id), count) in pairs {
            if !shapes.contains(shape) && !ids.contains(id) {
                shapes.push(*shape);
                ids.push(*id);
                tracked += count;
            }
        }
        for (what, right) in [("boxes", self.matched), ("tracks", tracked)] {
            let precision = right as f64 / self.found as f64;
            let recall = right as f64 / self.expected as f64;
            println!("{scene}: {what}: precision {precision:.3}, recall {recall:.3}");
            assert!(
                0.95 <= precision && 0.95 <= recall,
                "{scene}: {what}: missed {:?}",
                self.missed
            );
        }
    }
}

fn check_scene(name: &str, scene: &Scene, detector: &Detector, step_ms: i64) {
    let mut score = Score::default();
    watch(scene, detector, step_ms, |time_ms, _, seen| score.add(time_ms, scene, seen));
    score.check(name);
}

/// People and cars on a street. Two of them cross.
fn street() -> Scene {
    let shapes = vec![
        Shape::rectangle([50.0, 100.0], 205.0, &[(3_000, -40.0, 200.0), (23_000, 680.0, 205.0)]),
        Shape::disc(70.0, 35.0, &[(6_000, 680.0, 215.0), (21_000, -40.0, 210.0)]),
        Shape::rectangle([110.0, 60.0], 30.0, &[(25_000, -60.0, 280.0), (31_000, 700.0, 300.0)]),
        Shape::rectangle([40.0, 80.0], 190.0, &[(27_000, 100.0, -50.0), (45_000, 500.0, 400.0)]),
        Shape::disc(
            60.0,
            220.0,
            &[(33_000, 680.0, 100.0), (42_000, 340.0, 60.0), (50_000, 300.0, -40.0)],
        ),
    ];
    Scene::new(shapes, 52_000)
}

#[test]
fn moving_objects_are_found_and_followed() {
    check_scene("street", &street(), &motion(MotionDetector::default()), STEP_MS);
}

#[test]
fn the_default_sampling_is_enough() {
    check_scene(
        "street, 2 pictures per second",
        &street(),
        &motion(MotionDetector::default()),
        500,
    );
}

#[test]
fn the_light_can_change_slowly_and_suddenly() {
    let mut scene = street();
    scene.clouds = 0.25;
    scene.lamp_ms = Some(24_000);
    check_scene("street under clouds", &scene, &motion(MotionDetector::default()), STEP_MS);
}

#[test]
fn an_object_that_stops_becomes_background() {
    let path = &[
        (1_000, -40.0, 200.0),
        (6_000, 300.0, 200.0),
        (30_000, 300.0, 200.0),
        (36_000, 690.0, 200.0),
    ];
    let scene = Scene::new(vec![Shape::rectangle([50.0, 100.0], 205.0, path)], 40_000);
    let mut score = Score::default();
    let mut standing_ms = Vec::new();
    watch(&scene, &motion(MotionDetector::default()), STEP_MS, |time_ms, _, seen| match time_ms {
        12_000..30_000 if !seen.is_empty() => standing_ms.push(time_ms),
        12_000..30_000 => {}
        _ => score.add(time_ms, &scene, seen),
    });
    // It is still seen long enough for an alert about people who stay.
    let last_ms = *standing_ms.last().unwrap();
    assert!((14_000..20_000).contains(&last_ms), "seen until {last_ms}");
    // The place that it leaves is no object. It has another id when it moves on.
    assert_eq!(score.pairs.len(), 2, "{:?}", score.pairs);
    let (precision, recall) =
        (score.matched as f64 / score.found as f64, score.matched as f64 / score.expected as f64);
    println!("an object that stops: boxes: precision {precision:.3}, recall {recall:.3}");
    assert!(0.9 <= precision && 0.9 <= recall, "missed {:?}", score.missed);
}

/// The number of pictures in which something moves.
fn moving_pictures(scene: &Scene, detector: &Detector) -> usize {
    let mut count = 0;
    watch(scene, detector, STEP_MS, |_, _, seen| count += usize::from(!seen.is_empty()));
    count
}

fn check_moves(scene: &Scene, settings: MotionDetector, want: bool) {
    let text = format!("{settings:?}");
    let count = moving_pictures(scene, &motion(settings));
    assert_eq!(10 < count, want, "{text}: {count} pictures");
    assert!(want || count == 0, "{text}: {count} pictures");
}

#[test]
fn sensitivity_decides_about_contrast() {
    // 12 levels darker than the background.
    let shape =
        Shape::shadow([80.0, 120.0], -12.0, &[(2_000, -50.0, 200.0), (9_000, 700.0, 200.0)]);
    let scene = Scene::new(vec![shape], 10_000);
    let with =
        |percent| MotionDetector { sensitivity_percent: Some(percent), ..Default::default() };
    check_moves(&scene, with(85), true);
    check_moves(&scene, with(40), false);
}

#[test]
fn the_area_decides_about_size() {
    let path = &[(2_000, -50.0, 200.0), (9_000, 700.0, 200.0)];
    // 1.7 % of the picture.
    let scene = Scene::new(vec![Shape::rectangle([50.0, 80.0], 210.0, path)], 10_000);
    let with = |min| MotionDetector { area_percent_min: Some(min), ..Default::default() };
    check_moves(&scene, with(1.5), true);
    check_moves(&scene, with(2.5), false);
}

#[test]
fn larger_changes_than_the_maximum_are_light() {
    // A lorry that covers 40 % of the picture.
    let path = &[(2_000, -250.0, 180.0), (9_000, 900.0, 180.0)];
    let scene = Scene::new(vec![Shape::rectangle([400.0, 230.0], 215.0, path)], 10_000);
    let with = |max| MotionDetector {
        area_percent_max: Some(max),
        area_percent_min: Some(15.0),
        ..Default::default()
    };
    check_moves(&scene, with(90.0), true);
    check_moves(&scene, with(10.0), false);
}

#[test]
fn excluded_zones_are_masks() {
    let path = &[(2_000, -50.0, 60.0), (9_000, 700.0, 60.0)];
    let scene = Scene::new(vec![Shape::rectangle([50.0, 80.0], 210.0, path)], 10_000);
    let point = |x_percent, y_percent| Point { x_percent, y_percent };
    let polygon = vec![point(0, 0), point(100, 0), point(100, 35), point(0, 35)];
    let mut detector = motion(MotionDetector::default());
    assert!(10 < moving_pictures(&scene, &detector));
    detector.zones = Some(vec![Zone { name: "trees".to_owned(), polygon, exclude: Some(true) }]);
    assert_eq!(moving_pictures(&scene, &detector), 0);
}

#[test]
fn what_does_not_leave_its_place_is_no_object() {
    // A lamp that lights a part of the picture, and a tree in the wind.
    let lamp =
        Shape::shadow([200.0, 150.0], 50.0, &[(3_000, 200.0, 200.0), (12_000, 200.0, 200.0)]);
    let wind = |at: i64| (500 * at, 500.0 + 8.0 * (at as f64 * 2.5).sin(), 120.0);
    let path: Vec<_> = (0..30).map(wind).collect();
    let tree = Shape::disc(120.0, 60.0, &path);
    let scene = Scene::new(vec![lamp, tree], 15_000);
    assert_eq!(moving_pictures(&scene, &motion(MotionDetector::default())), 0);
}

#[test]
fn noise_is_no_motion() {
    let mut scene = Scene::new(Vec::new(), 20_000);
    scene.clouds = 0.4;
    let settings = MotionDetector { area_percent_min: Some(0.0), ..Default::default() };
    assert_eq!(moving_pictures(&scene, &motion(settings)), 0);
}
