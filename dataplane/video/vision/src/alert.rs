//! Decides when an alert is due.

mod message;
mod schedule;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use percent_encoding::utf8_percent_encode;
use pictures::{ImageFormat, ImageSettings, Picture};
use resources::video_stream::{Alert, Detector, FaceResult, VideoStreamSpec};
use serde::Serialize;

use crate::faces::Verdict;
use crate::geometry::BoundingBox;
use crate::inference::IN_PATH;
use crate::object::{Stay, TrackedObject};
use crate::record::{ObjectRecord, Source, SourceRecord};
use message::message;
use schedule::Schedule;

/// The pause after an alert when `cooldownSeconds` is not set.
const COOLDOWN_SECONDS: u32 = 60;
/// With these values, the picture of an alert has about 50 KB, and even one of noise fits into a record.
const PICTURE_SIDE_MAX: usize = 640;
const PICTURE_QUALITY: u8 = 75;
/// The link of an alert leads to this time before its picture.
const LEAD_MS: i64 = 2_000;

/// The alerts of a video stream.
#[derive(Debug)]
pub struct Alerts {
    rules: Vec<Rule>,
    is_encrypted: bool,
}

/// What a detector sees at one moment.
#[derive(Clone, Copy, Debug)]
pub struct Seen<'a> {
    pub detector: &'a Detector,
    pub objects: &'a [TrackedObject],
    /// `None` for sound.
    pub picture: Option<&'a Picture>,
}

/// An alert that must be sent to its receivers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DueAlert {
    /// The position of the alert in `spec.alerts`.
    pub index: usize,
    /// One line for people.
    pub message: String,
    /// The address of the recording in the console.
    pub link: Option<String>,
    /// The JSON object for receivers.
    pub record: Vec<u8>,
}

#[derive(Debug)]
struct Rule {
    settings: Alert,
    schedule: Schedule,
    /// `None` if there is no recording to link to.
    console_url: Option<String>,
    last_ms: Option<i64>,
    /// The objects of each detector that were part of an alert, while they are there.
    reported: BTreeMap<String, BTreeSet<u64>>,
}

#[derive(Serialize)]
struct AlertRecord<'a> {
    alert: &'a str,
    message: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<&'a str>,
    #[serde(flatten)]
    source: SourceRecord<'a>,
    objects: Vec<ObjectRecord<'a>>,
    /// A JPEG file in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    picture: Option<String>,
}

impl Alerts {
    /// `console_url` is for alerts without their own. A time zone that does not exist counts as UTC; `resource-rules`
    /// refuses it.
    #[must_use]
    pub fn new(spec: &VideoStreamSpec, console_url: Option<&str>) -> Alerts {
        let is_recorded = 0 < spec.retention_hours.unwrap_or(0);
        let rule = |settings: &Alert| {
            let console_url = settings.console_url.as_deref().or(console_url);
            Rule {
                settings: settings.clone(),
                schedule: Schedule::new(settings.schedule.as_ref()),
                console_url: console_url.filter(|_| is_recorded).map(str::to_owned),
                last_ms: None,
                reported: BTreeMap::new(),
            }
        };
        let rules = spec.alerts.iter().flatten().map(rule).collect();
        Alerts { rules, is_encrypted: spec.encryption.is_some() }
    }

    /// Returns the alerts that are due after a picture.
    ///
    /// An alert needs enough objects that fulfil its rule, and one of them must be new: a person who stays in a zone causes
    /// one alert.
    pub fn check(&mut self, source: &Source, seen: Seen) -> Vec<DueAlert> {
        let now_ms = source.server_ms.saturating_add(source.offset_ms);
        let Detector { model, detect_labels, faces, .. } = seen.detector;
        let usually_has_picture =
            (model.is_some() || detect_labels.is_some() || faces.is_some()) && !self.is_encrypted;
        let due = self.rules.iter_mut().enumerate().filter_map(|(index, rule)| {
            let objects = rule.check(now_ms, &seen.detector.name, seen.objects)?;
            let message = message(&rule.settings, &objects);
            let link = rule.console_url.as_ref().map(|url| link(url, source.video_stream, now_ms));
            let has_picture = rule.settings.picture.unwrap_or(usually_has_picture);
            let picture = seen.picture.filter(|_| has_picture);
            let record = AlertRecord {
                alert: &rule.settings.name,
                message: &message,
                link: link.as_deref(),
                source: SourceRecord::new(source, &seen.detector.name),
                picture: picture.and_then(|picture| with_boxes(picture, &objects)),
                objects: objects.into_iter().map(ObjectRecord::from).collect(),
            };
            let record = serde_json::to_vec(&record).expect("texts and numbers have a JSON form");
            Some(DueAlert { index, message, link, record })
        });
        due.collect()
    }
}

fn link(console_url: &str, video_stream: &str, time_ms: i64) -> String {
    let start = Timestamp::from_millisecond(time_ms.saturating_sub(LEAD_MS)).unwrap_or_default();
    let name = utf8_percent_encode(video_stream, IN_PATH);
    format!("{}/#/video/{name}?at={start:.3}", console_url.trim_end_matches('/'))
}

/// A JPEG file in base64.
fn with_boxes(picture: &Picture, objects: &[&TrackedObject]) -> Option<String> {
    // The box of an object that this picture lacks would show nothing.
    let edges = objects.iter().filter(|object| object.missed_ms == 0).map(|object| {
        let BoundingBox { left, top, width, height } = object.bounds;
        [left, top, left + width, top + height].map(|percent| percent / 100.0)
    });
    let settings =
        ImageSettings::within(ImageFormat::Jpeg(PICTURE_QUALITY), picture, PICTURE_SIDE_MAX);
    let file = settings.write_with_rectangles(picture, &edges.collect::<Vec<_>>()).ok()?;
    Some(base64_simd::STANDARD.encode_to_string(file))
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
        let cooldown_ms = 1000 * u64::from(settings.cooldown_seconds.unwrap_or(COOLDOWN_SECONDS));
        // Times also go back: detectors have their own pace, and video can arrive faster than it was filmed.
        let is_paused = self.last_ms.is_some_and(|last| now_ms.abs_diff(last) < cooldown_ms);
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
    let is_selected = |results: &Vec<FaceResult>| {
        object.verdict.as_ref().map(Verdict::result).is_some_and(|(result, name)| {
            let is_named = |(names, name): (&Vec<String>, &str)| names.iter().any(|it| it == name);
            results.contains(&result) && alert.names.as_ref().zip(name).is_none_or(is_named)
        })
    };
    is_there
        && alert.faces.as_ref().is_none_or(is_selected)
        && alert.classes.as_ref().is_none_or(|classes| classes.contains(&object.class))
        && (alert.moving != Some(true) || object.speed.direction().is_some())
}
