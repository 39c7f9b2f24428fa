//! Decides when an alert is due.

mod schedule;

use std::collections::{BTreeMap, BTreeSet};

use resources::video_stream::Alert;
use serde::Serialize;

use crate::object::{Stay, TrackedObject};
use crate::record::{ObjectRecord, Source, SourceRecord};
use schedule::Schedule;

/// The pause after an alert when `cooldownSeconds` is not set.
const COOLDOWN_SECONDS: u32 = 60;

/// The alerts of a video stream.
#[derive(Debug)]
pub struct Alerts {
    rules: Vec<Rule>,
}

/// An alert that must be sent to its receivers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DueAlert {
    /// The position of the alert in `spec.alerts`.
    pub index: usize,
    /// One line for people.
    pub message: String,
    /// The JSON object for receivers.
    pub record: Vec<u8>,
}

#[derive(Debug)]
struct Rule {
    settings: Alert,
    schedule: Schedule,
    last_ms: Option<i64>,
    /// The objects of each detector that were part of an alert, while they are there.
    reported: BTreeMap<String, BTreeSet<u64>>,
}

#[derive(Serialize)]
struct AlertRecord<'a> {
    alert: &'a str,
    message: &'a str,
    #[serde(flatten)]
    source: SourceRecord<'a>,
    objects: Vec<ObjectRecord<'a>>,
}

impl Alerts {
    /// A time zone that does not exist counts as UTC; `resource-rules` refuses it.
    #[must_use]
    pub fn new(alerts: &[Alert]) -> Alerts {
        let rule = |settings: &Alert| Rule {
            settings: settings.clone(),
            schedule: Schedule::new(settings.schedule.as_ref()),
            last_ms: None,
            reported: BTreeMap::new(),
        };
        Alerts { rules: alerts.iter().map(rule).collect() }
    }

    /// Returns the alerts that are due after a picture. `objects` are all objects that `detector` sees.
    ///
    /// An alert needs enough objects that fulfil its rule, and one of them must be new: a person who stays in a zone causes
    /// one alert.
    pub fn check(
        &mut self,
        source: &Source,
        detector: &str,
        objects: &[TrackedObject],
    ) -> Vec<DueAlert> {
        let now_ms = source.server_ms.saturating_add(source.offset_ms);
        let due = self.rules.iter_mut().enumerate().filter_map(|(index, rule)| {
            let objects = rule.check(now_ms, detector, objects)?;
            let message = message(&rule.settings, &objects);
            let record = AlertRecord {
                alert: &rule.settings.name,
                message: &message,
                source: SourceRecord::new(source, detector),
                objects: objects.into_iter().map(ObjectRecord::from).collect(),
            };
            let record = serde_json::to_vec(&record).expect("texts and numbers have a JSON form");
            Some(DueAlert { index, message, record })
        });
        due.collect()
    }
}

impl Rule {
    /// Returns the objects of the alert if it is due.
    fn check<'a>(
        &mut self,
        now_ms: i64,
        detector: &str,
        objects: &'a [TrackedObject],
    ) -> Option<Vec<&'a TrackedObject>> {
        let settings = &self.settings;
        if settings.detectors.as_ref().is_some_and(|all| !all.iter().any(|it| it == detector)) {
            return None;
        }
        let reported = self.reported.entry(detector.to_owned()).or_default();
        reported.retain(|id| objects.iter().any(|object| object.id == *id));
        let matching: Vec<&TrackedObject> =
            objects.iter().filter(|object| fulfils(settings, object)).collect();
        let cooldown_ms = 1000 * i64::from(settings.cooldown_seconds.unwrap_or(COOLDOWN_SECONDS));
        // After the clock was set back, the cooldown is over.
        let is_paused =
            self.last_ms.is_some_and(|last| (last..last + cooldown_ms).contains(&now_ms));
        let is_due = settings.objects_min.unwrap_or(1) as usize <= matching.len()
            && matching.iter().any(|object| !reported.contains(&object.id))
            && !is_paused
            && self.schedule.contains(now_ms);
        if !is_due {
            return None;
        }
        reported.extend(matching.iter().map(|object| object.id));
        self.last_ms = Some(now_ms);
        Some(matching)
    }
}

fn fulfils(alert: &Alert, object: &TrackedObject) -> bool {
    let min_ms = 1000 * i64::from(alert.seconds_min.unwrap_or(0));
    let is_long_in = |names: &Option<Vec<String>>, stays: &[Stay]| {
        let names = names.as_deref().unwrap_or_default();
        stays.iter().any(|stay| names.contains(&stay.name) && min_ms <= stay.duration_ms)
    };
    let is_there = if alert.zones.is_none() && alert.lines.is_none() {
        min_ms <= object.seen_ms
    } else {
        is_long_in(&alert.zones, &object.zones) || is_long_in(&alert.lines, &object.lines)
    };
    is_there
        && alert.classes.as_ref().is_none_or(|classes| classes.contains(&object.class))
        && (alert.moving != Some(true) || object.speed.direction().is_some())
}

/// For example: `night-visitor: 1 × person, 2 × car in yard, for 5 seconds or more`.
fn message(alert: &Alert, objects: &[&TrackedObject]) -> String {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    objects.iter().for_each(|object| *counts.entry(&object.class).or_default() += 1);
    let counts: Vec<String> =
        counts.into_iter().map(|(class, count)| format!("{count} × {class}")).collect();
    let mut message = format!("{}: {}", alert.name, counts.join(", "));
    if let Some(zones) = &alert.zones {
        message += &format!(" in {}", zones.join(" or "));
    }
    if let Some(lines) = &alert.lines {
        let word = if alert.zones.is_some() { ", or" } else { "" };
        message += &format!("{word} beyond {}", lines.join(" or "));
    }
    if let Some(seconds) = alert.seconds_min.filter(|seconds| 0 < *seconds) {
        message += &format!(", for {seconds} seconds or more");
    }
    message
}
