//! Simulates an application whose tasks process a limited number of records per second.

use super::*;

/// The records per second that a task can process.
const CAPACITY: f64 = 1000.0;
const LOOK_SECONDS: u64 = 10;
/// The time without progress at each change.
const RESTART_SECONDS: u64 = 60;

struct Simulation {
    scale: Scale,
    shards: u32,
    /// Whether the source reports how far it is behind.
    has_lag: bool,
    history: LoadHistory,
    now: u64,
    /// All records that have arrived until the end of each second.
    arrived: Vec<f64>,
    processed: f64,
    starts_at: u64,
    /// The time and the value of each change.
    changes: Vec<(u64, u32)>,
}

fn simulation(max: u32, shards: u32) -> Simulation {
    Simulation {
        scale: Scale { current: 1, min: 1, max, records_per_task: None },
        shards,
        has_lag: true,
        history: LoadHistory::default(),
        now: 0,
        arrived: vec![0.0],
        processed: 0.0,
        starts_at: 0,
        changes: Vec::new(),
    }
}

impl Simulation {
    /// Lets the application run for a time, with this number of records per second.
    fn run(&mut self, minutes: u64, load: impl Fn(u64) -> f64) {
        for _ in 0..minutes * 60 {
            self.now += 1;
            // Real load is never even.
            let noise = [1.0, 0.8, 1.1, 0.9, 1.2][(self.now / 7 % 5) as usize];
            let total = self.arrived[self.arrived.len() - 1] + load(self.now) * noise;
            self.arrived.push(total);
            let tasks = f64::from(self.scale.current);
            let before = self.processed;
            if self.starts_at <= self.now {
                self.processed = total.min(before + tasks * CAPACITY);
                if self.now.is_multiple_of(LOOK_SECONDS) {
                    self.look((self.processed - before) / tasks / CAPACITY);
                }
            }
        }
    }

    fn look(&mut self, busy: f64) {
        let second = self.arrived.partition_point(|total| *total <= self.processed) as u64;
        let load = FlinkLoad {
            behind_ms: self.has_lag.then_some(1000 * self.now.saturating_sub(second)),
            shards: Some(self.shards),
            records: busy * CAPACITY * f64::from(self.scale.current),
            busy: (!self.has_lag).then_some(busy),
        };
        let now = UnixMillis(1000 * self.now);
        if let Some((parallelism, per_task)) = self.history.decide(&self.scale, &load, now) {
            self.scale.current = parallelism;
            self.scale.records_per_task = per_task;
            self.starts_at = self.now + RESTART_SECONDS;
            self.history = LoadHistory::default();
            self.changes.push((self.now / 60, parallelism));
        }
    }

    fn parallelisms(&self) -> Vec<u32> {
        self.changes.iter().map(|(_, parallelism)| *parallelism).collect()
    }
}

#[test]
fn a_load_that_doubles_gets_more_parallelism_once() {
    for has_lag in [true, false] {
        let mut app = simulation(32, 16);
        app.has_lag = has_lag;
        app.run(120, |_| 700.0);
        assert_eq!(app.changes, [], "{has_lag}");
        app.run(24 * 60, |_| 1400.0);
        assert_eq!(app.parallelisms(), [2], "{has_lag}");
        let latest = if has_lag { 125 } else { 137 };
        assert!(app.changes[0].0 < latest, "{:?}", app.changes);
    }
}

#[test]
fn a_short_burst_changes_nothing() {
    let mut app = simulation(32, 16);
    app.run(60, |_| 500.0);
    app.run(1, |_| 1500.0);
    app.run(600, |_| 500.0);
    assert_eq!(app.changes, []);
}

#[test]
fn a_long_burst_and_a_load_that_stops_end_at_the_configured_parallelism() {
    let mut app = simulation(32, 16);
    app.run(30, |_| 500.0);
    app.run(30, |_| 5000.0);
    let most = app.scale.current;
    assert!((5..=16).contains(&most), "{:?}", app.changes);
    app.run(600, |_| 500.0);
    assert_eq!(app.scale.current, 1, "{:?}", app.changes);
    let mut sorted = app.parallelisms();
    sorted.dedup();
    assert_eq!(sorted.len(), app.changes.len());
    let turns =
        app.parallelisms().windows(3).filter(|it| (it[0] < it[1]) != (it[1] < it[2])).count();
    assert_eq!(turns, 1, "it grows, and then shrinks: {:?}", app.changes);

    let mut app = simulation(32, 16);
    app.run(30, |_| 3000.0);
    app.run(600, |_| 0.0);
    assert_eq!(app.scale.current, 1, "{:?}", app.changes);
}

#[test]
fn the_parallelism_is_at_most_the_number_of_shards_and_the_maximum() {
    for (max, shards, most) in [(32, 3, 3), (6, 16, 6), (32, 0, 1)] {
        let mut app = simulation(max, shards);
        app.run(24 * 60, |_| 50_000.0);
        assert_eq!(app.scale.current, most, "{:?}", app.changes);
        assert!(app.changes.len() <= 3, "{:?}", app.changes);
    }
}

#[test]
fn a_load_with_the_rhythm_of_days_causes_few_changes() {
    let mut app = simulation(32, 16);
    let day = 86_400.0;
    app.run(3 * 24 * 60, |second| {
        2100.0 - 1900.0 * (second as f64 / day * std::f64::consts::TAU).cos()
    });
    assert!((9..=15).contains(&app.changes.len()), "{:?}", app.changes);
    let least_pause = app.changes.windows(2).map(|it| it[1].0 - it[0].0).min();
    assert!(Some(15) <= least_pause, "{:?}", app.changes);
}
