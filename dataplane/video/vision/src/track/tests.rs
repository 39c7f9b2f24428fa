//! Follows boxes whose objects are known.

use super::*;

fn found(left: f64, top: f64, width: f64, height: f64) -> DetectedObject {
    let bounds = BoundingBox { left, top, width, height };
    DetectedObject::new("person".to_owned(), 90.0, bounds)
}

/// The ids of the tracks that are seen, from left to right.
fn ids(tracker: &Tracker) -> Vec<u64> {
    let mut seen: Vec<&Track> = tracker.tracks.iter().filter(|it| it.missed_ms == 0).collect();
    seen.sort_by(|a, b| a.object.bounds.left.total_cmp(&b.object.bounds.left));
    seen.into_iter().map(|track| track.id).collect()
}

#[test]
fn objects_that_cross_keep_their_ids() {
    for has_blobs in [false, true] {
        let mut tracker = Tracker::new(has_blobs);
        for step in 0..30 {
            let (a, b) = (10.0 + 2.0 * f64::from(step), 70.0 - 2.0 * f64::from(step));
            let both = [found(a, 40.0, 8.0, 20.0), found(b, 41.0, 8.0, 20.0)];
            // Motion detection finds touching objects as one, and models only the one in front.
            let is_one = (a - b).abs() < 8.0;
            let objects = match (is_one, has_blobs) {
                (false, _) => both.to_vec(),
                (true, false) => both[..1].to_vec(),
                (true, true) => {
                    let bounds = both[0].bounds.around(&both[1].bounds);
                    vec![DetectedObject { bounds, ..both[0].clone() }]
                }
            };
            tracker.follow(200 * i64::from(step), 200, objects);
            if step == 5 {
                assert_eq!(ids(&tracker), [1, 2]);
            }
        }
        assert_eq!(ids(&tracker), [2, 1], "blobs: {has_blobs}");
    }
}

#[test]
fn an_object_in_pieces_is_one_object() {
    let mut tracker = Tracker::new(true);
    for step in 0..20 {
        let left = 10.0 + 2.0 * f64::from(step);
        let objects = match step {
            5 | 6 | 12 => vec![found(left, 40.0, 8.0, 8.0), found(left, 51.0, 8.0, 9.0)],
            _ => vec![found(left, 40.0, 8.0, 20.0)],
        };
        tracker.follow(200 * step as i64, 200, objects);
        assert_eq!(ids(&tracker).len(), 1, "step {step}");
    }
    assert_eq!(ids(&tracker), [1]);
}

#[test]
fn a_group_that_disperses_becomes_several_objects() {
    let mut tracker = Tracker::new(true);
    for step in 0..20 {
        let (left, gap) = (10.0 + 2.0 * f64::from(step), f64::from(step - 8));
        let objects = match step {
            0..=8 => vec![found(left, 40.0, 16.0, 20.0)],
            _ => vec![found(left, 40.0, 8.0, 20.0), found(left + 8.0 + gap, 40.0, 8.0, 20.0)],
        };
        tracker.follow(500 * i64::from(step), 500, objects);
    }
    assert_eq!(ids(&tracker).len(), 2);
}

#[test]
fn a_faint_object_that_sways_is_confirmed_only_if_it_advances() {
    for (speed, is_confirmed) in [(0.0, false), (0.5, true)] {
        let mut tracker = Tracker::new(true);
        for step in 0..14 {
            let (left, top) = (10.0 + speed * f64::from(step), 40.0 + 4.0 * f64::from(step % 2));
            let object = DetectedObject { is_distinct: false, ..found(left, top, 10.0, 20.0) };
            tracker.follow(500 * i64::from(step), 500, vec![object]);
        }
        assert_eq!(tracker.tracks[0].is_confirmed, is_confirmed);
    }
}

#[test]
fn a_track_survives_missed_pictures() {
    let mut tracker = Tracker::new(false);
    let mut ended = Vec::new();
    for step in 0..30 {
        let is_seen = !(8..11).contains(&step) && step < 20;
        let object = found(10.0 + 2.0 * f64::from(step), 40.0, 8.0, 20.0);
        let objects = if is_seen { vec![object] } else { Vec::new() };
        ended.extend(tracker.follow(200 * i64::from(step), 200, objects));
        if is_seen {
            assert_eq!(ids(&tracker), [1], "step {step}");
        }
    }
    assert!(tracker.tracks.is_empty());
    let [track] = &ended[..] else { panic!("{} tracks ended", ended.len()) };
    assert_eq!(track.seen_ms, 3_800);
    let speed = track.speed();
    assert!((speed.x - 10.0).abs() < 0.5 && speed.y.abs() < 0.5, "{speed:?}");
}

#[test]
fn ids_increase_after_a_restart() {
    let mut tracker = Tracker::new(false);
    tracker.follow(
        1_772_403_245_000,
        0,
        vec![found(1.0, 1.0, 9.0, 9.0), found(50.0, 1.0, 9.0, 9.0)],
    );
    assert_eq!(ids(&tracker), [1_772_403_245_000, 1_772_403_245_001]);
}
