//! Chooses the parallelism of an application by its load.
//!
//! An application that falls behind gets twice the parallelism after a minute or two. It gets half of it again when that would have
//! done for a quarter of an hour. Each change restarts the job, which then has a backlog: so what counts is not how long the
//! backlog is, but whether it will be gone soon.

use std::collections::VecDeque;

use model::UnixMillis;
use resources::AnalyticsApp;
use resources::analytics_app::{ChosenParallelism, FlinkApp, FlinkStatus};

use super::run::RunSettings;
use super::time::{seconds_since, text};

const PARALLELISM_MAX: u32 = 32;
/// A shorter delay is no backlog.
const BEHIND_MS_MIN: u64 = 30_000;
/// The time in which a backlog must be gone at the current speed.
const CATCH_UP_MS_MAX: u64 = 600_000;
/// The time for which an application must fall behind.
const SLOW_MS: u64 = 60_000;
/// The time for which less parallelism must have been enough, or tasks overloaded: longer than they need for the backlog of a
/// restart.
const QUIET_MS: u64 = 900_000;
/// The share of busy time above which tasks are overloaded.
const BUSY_MIN: f64 = 0.95;
/// The largest share of their capacity that fewer tasks may need.
const USE_MAX: f64 = 0.6;
/// The time after which a parallelism that could not start is tried again.
const FAILED_SECONDS: i64 = 6 * 3600;

/// The load of a job.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FlinkLoad {
    /// The age of the oldest record that waits in a stream. `None` if the source does not report it.
    pub behind_ms: Option<u64>,
    /// The number of open shards that the job reads, if it is known.
    pub shards: Option<u32>,
    /// The records that the sources read per second.
    pub records: f64,
    /// The largest share of time for which a task is busy. Sources do not count, because they are busy when they wait.
    pub busy: Option<f64>,
}

/// The recent load of a run.
#[derive(Clone, Debug, Default)]
pub struct LoadHistory {
    run: u32,
    /// Those of the last minute, and one before.
    loads: VecDeque<(UnixMillis, FlinkLoad)>,
    /// Since when less parallelism would have been enough.
    quiet_since: Option<UnixMillis>,
    /// Since when tasks are overloaded, if it is not known whether the application is behind.
    busy_since: Option<UnixMillis>,
}

/// The bounds of the parallelism, and its current value.
#[derive(Clone, Debug)]
struct Scale {
    current: u32,
    min: u32,
    max: u32,
    records_per_task: Option<u64>,
}

/// True if autoscaling is on and the current run works.
#[must_use]
pub fn autoscales(app: &AnalyticsApp) -> bool {
    let status = app.status.as_ref().and_then(|status| status.flink.as_ref());
    let run = status.and_then(|flink| flink.run.as_ref());
    let flink = app.spec.flink.as_ref();
    // After a change that failed, another parallelism would try its settings again.
    let has_failed = status.is_some_and(|flink| flink.failed_digest.is_some());
    flink.is_some_and(is_enabled) && run.is_some_and(|run| run.has_worked) && !has_failed
}

/// Decides on another parallelism after a look at the load. To be called every few seconds for an application that
/// [`autoscales`].
#[must_use]
pub fn choose_parallelism(
    app: &AnalyticsApp,
    history: &mut LoadHistory,
    load: &FlinkLoad,
    now: UnixMillis,
) -> Option<ChosenParallelism> {
    let flink = app.status.as_ref()?.flink.as_ref()?;
    let run = flink.run.as_ref()?;
    if history.run != run.number {
        *history = LoadHistory { run: run.number, ..LoadHistory::default() };
    }
    let spec = app.spec.flink.clone().unwrap_or_default();
    let configured = spec.parallelism.unwrap_or(1);
    let max = spec.autoscaling.and_then(|autoscaling| autoscaling.parallelism_max);
    let before = chosen(app, flink).cloned().unwrap_or_default();
    let failed =
        before.failed.filter(|_| seconds_since(Some(&before.changed), now) < FAILED_SECONDS);
    let scale = Scale {
        current: RunSettings::of_run(run).parallelism(),
        min: configured,
        max: max
            .unwrap_or(PARALLELISM_MAX)
            .min(failed.map_or(u32::MAX, |failed| failed.div_ceil(2))),
        records_per_task: before.records_per_task,
    };
    let (parallelism, records_per_task) = history.decide(&scale, load, now)?;
    Some(ChosenParallelism {
        parallelism,
        configured,
        changed: text(now),
        records_per_task,
        failed,
    })
}

impl LoadHistory {
    /// The next parallelism, with the records per second that a task can process.
    fn decide(
        &mut self,
        scale: &Scale,
        load: &FlinkLoad,
        now: UnixMillis,
    ) -> Option<(u32, Option<u64>)> {
        self.loads.push_back((now, load.clone()));
        while self.loads.get(1).is_some_and(|(at, _)| SLOW_MS <= now.0 - at.0) {
            self.loads.pop_front();
        }
        let is_busy = load.behind_ms.is_none() && load.busy.is_some_and(|busy| BUSY_MIN <= busy);
        self.busy_since = is_busy.then(|| self.busy_since.unwrap_or(now));
        let is_overloaded = self.busy_since.is_some_and(|since| QUIET_MS <= now.0 - since.0);
        let limit = scale.max.min(load.shards.unwrap_or(u32::MAX)).max(scale.min);
        if scale.current < limit && (is_overloaded || self.falls_behind()) {
            let most = self.loads.iter().map(|(_, load)| load.records).fold(0.0, f64::max);
            let per_task = most / f64::from(scale.current);
            let next = scale.current.saturating_mul(2).min(limit);
            return Some((next, (1.0 <= per_task).then_some(per_task as u64)));
        }
        let next = scale.current.div_ceil(2).max(scale.min);
        if scale.current <= next || !would_do(next, scale, load) {
            self.quiet_since = None;
            return None;
        }
        let quiet_since = *self.quiet_since.get_or_insert(now);
        (QUIET_MS <= now.0 - quiet_since.0).then_some((next, scale.records_per_task))
    }

    /// True if the application has been behind for a minute, and will be for long.
    fn falls_behind(&self) -> bool {
        let (Some((first_at, first)), Some((last_at, last))) =
            (self.loads.front(), self.loads.back())
        else {
            return false;
        };
        let elapsed = last_at.0 - first_at.0;
        let (Some(before), Some(behind)) = (first.behind_ms, last.behind_ms) else { return false };
        let progress = before.saturating_sub(behind);
        let needed = behind.saturating_mul(elapsed) / CATCH_UP_MS_MAX;
        SLOW_MS <= elapsed && BEHIND_MS_MIN <= before.min(behind) && progress < needed
    }
}

/// True if fewer tasks could process the current load.
fn would_do(tasks: u32, scale: &Scale, load: &FlinkLoad) -> bool {
    let busy = load.busy.map(|busy| busy * f64::from(scale.current) / f64::from(tasks));
    let capacity = scale.records_per_task.map(|records| records as f64 * f64::from(tasks));
    let uses = [busy, capacity.map(|capacity| load.records / capacity)];
    let needed = uses.into_iter().flatten().reduce(f64::max);
    needed.is_some_and(|needed| needed <= USE_MAX)
        && load.behind_ms.is_none_or(|behind| behind < BEHIND_MS_MIN)
}

fn is_enabled(flink: &FlinkApp) -> bool {
    flink.autoscaling.as_ref().is_some_and(|autoscaling| autoscaling.enabled == Some(true))
}

/// The choice that applies to the current spec.
pub(super) fn chosen<'a>(
    app: &AnalyticsApp,
    flink: &'a FlinkStatus,
) -> Option<&'a ChosenParallelism> {
    let spec = app.spec.flink.as_ref().filter(|spec| is_enabled(spec))?;
    flink.autoscaling.as_ref().filter(|it| it.configured == spec.parallelism.unwrap_or(1))
}

/// The settings of the next run, with the parallelism that was chosen.
pub(super) fn scaled(
    mut settings: RunSettings,
    app: &AnalyticsApp,
    flink: &FlinkStatus,
) -> RunSettings {
    if let Some(chosen) = chosen(app, flink) {
        let max = settings.flink.autoscaling.as_ref().and_then(|it| it.parallelism_max);
        let parallelism = chosen.parallelism.min(max.unwrap_or(PARALLELISM_MAX));
        settings.flink.parallelism = Some(parallelism.max(chosen.configured));
    }
    settings
}

/// True if there is no difference but the parallelism.
pub(super) fn differ_only_in_parallelism(one: &RunSettings, other: &RunSettings) -> bool {
    let mut same = one.clone();
    same.flink.parallelism = other.flink.parallelism;
    same.digest() == other.digest()
}

#[cfg(test)]
mod tests;
