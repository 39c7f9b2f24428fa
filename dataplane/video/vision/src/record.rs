//! The JSON objects that describe events.

use jiff::Timestamp;
use resources::video_stream::FaceResult;
use serde::Serialize;
use serde_json::json;

use crate::event::{Crossing, Event, EventType};
use crate::faces::Verdict;
use crate::object::TrackedObject;

/// Where a picture comes from.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    pub video_stream: &'a str,
    pub arn: &'a str,
    pub fragment_number: &'a str,
    /// The start of the fragment by both clocks, in milliseconds since 1970.
    pub producer_ms: i64,
    pub server_ms: i64,
    /// The time of the picture after the start of the fragment.
    pub offset_ms: i64,
}

/// The fields that records of events and of alerts share.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SourceRecord<'a> {
    video_stream: &'a str,
    detector: &'a str,
    fragment_number: &'a str,
    producer_time: String,
    server_time: String,
}

impl<'a> SourceRecord<'a> {
    pub(crate) fn new(source: &Source<'a>, detector: &'a str) -> SourceRecord<'a> {
        let time = |start_ms: i64| {
            let time = Timestamp::from_millisecond(start_ms.saturating_add(source.offset_ms));
            format!("{:.3}", time.unwrap_or(Timestamp::MAX))
        };
        SourceRecord {
            video_stream: source.video_stream,
            detector,
            fragment_number: source.fragment_number,
            producer_time: time(source.producer_ms),
            server_time: time(source.server_ms),
        }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ObjectRecord<'a> {
    track_id: u64,
    class: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    confidence_percent: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    decibels: Option<f64>,
    /// `None` for sound.
    #[serde(flatten)]
    place: Option<PlaceRecord<'a>>,
    seconds_seen: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    face: Option<FaceRecord<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct FaceRecord<'a> {
    result: FaceResult,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    similarity_percent: Option<f64>,
}

impl<'a> From<&'a Verdict> for FaceRecord<'a> {
    fn from(verdict: &'a Verdict) -> FaceRecord<'a> {
        let (result, name) = verdict.result();
        let similarity_percent = match verdict {
            Verdict::Known { similarity_percent, .. } => Some(rounded(*similarity_percent)),
            _ => None,
        };
        FaceRecord { result, name, similarity_percent }
    }
}

#[derive(Serialize)]
struct PlaceRecord<'a> {
    r#box: BoxRecord,
    /// `None` when the object does not move.
    #[serde(skip_serializing_if = "Option::is_none")]
    direction: Option<&'static str>,
    speed: SpeedRecord,
    zones: Vec<&'a str>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct BoxRecord {
    left_percent: f64,
    top_percent: f64,
    width_percent: f64,
    height_percent: f64,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct SpeedRecord {
    x_percent_per_second: f64,
    y_percent_per_second: f64,
}

impl<'a> From<&'a TrackedObject> for ObjectRecord<'a> {
    fn from(object: &'a TrackedObject) -> ObjectRecord<'a> {
        let bounds = &object.bounds;
        ObjectRecord {
            track_id: object.id,
            class: &object.class,
            confidence_percent: object.confidence_percent.map(rounded),
            decibels: object.decibels.map(rounded),
            place: object.decibels.is_none().then(|| PlaceRecord {
                r#box: BoxRecord {
                    left_percent: rounded(bounds.left),
                    top_percent: rounded(bounds.top),
                    width_percent: rounded(bounds.width),
                    height_percent: rounded(bounds.height),
                },
                direction: object.speed.direction(),
                speed: SpeedRecord {
                    x_percent_per_second: rounded(object.speed.x),
                    y_percent_per_second: rounded(object.speed.y),
                },
                zones: object.zones.iter().map(|stay| stay.name.as_str()).collect(),
            }),
            seconds_seen: object.seen_ms as f64 / 1000.0,
            face: object.verdict.as_ref().map(FaceRecord::from),
        }
    }
}

/// Two decimals are less than a pixel.
pub(crate) fn rounded(value: f64) -> f64 {
    // Adding 0 turns -0 into 0.
    (value * 100.0).round() / 100.0 + 0.0
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct EventRecord<'a> {
    event: &'static str,
    /// The zone that the object entered or left.
    #[serde(skip_serializing_if = "Option::is_none")]
    zone: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    line_direction: Option<&'static str>,
    #[serde(flatten)]
    source: SourceRecord<'a>,
    #[serde(flatten)]
    object: ObjectRecord<'a>,
}

/// Leat's own format.
pub(crate) fn event_record(source: &Source, detector: &str, event: &Event) -> Vec<u8> {
    let (mut zone, mut line, mut line_direction) = (None, None, None);
    let name = match &event.event_type {
        EventType::Appeared => "Appeared",
        EventType::Entered { zone: name } => {
            zone = Some(name.as_str());
            "Entered"
        }
        EventType::Left { zone: name } => {
            zone = Some(name.as_str());
            "Left"
        }
        EventType::Crossed { line: name, direction } => {
            line = Some(name.as_str());
            line_direction = Some(match direction {
                Crossing::LeftToRight => "LeftToRight",
                Crossing::RightToLeft => "RightToLeft",
            });
            "Crossed"
        }
        EventType::Identified => "Identified",
        EventType::Ended => "Ended",
    };
    let record = EventRecord {
        event: name,
        zone,
        line,
        line_direction,
        source: SourceRecord::new(source, detector),
        object: ObjectRecord::from(&event.object),
    };
    serde_json::to_vec(&record).expect("texts and numbers have a JSON form")
}

/// The record of a measured level of sound.
pub(crate) fn level_record(source: &Source, detector: &str, decibels: f64) -> Vec<u8> {
    let mut record = json!(SourceRecord::new(source, detector));
    record["event"] = json!("Level");
    record["decibels"] = json!(rounded(decibels));
    record.to_string().into_bytes()
}
