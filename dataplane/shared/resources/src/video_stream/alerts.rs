//! Alerts about the objects that detectors see.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::faces::FaceResult;
use super::notifications::Webhook;
use crate::pods::StreamRef;

/// Notifies receivers when detectors see enough objects that match all fields of the alert.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "has(self.stream) || has(self.webhook) || (has(self.event) && self.event)",
    "message": "an alert needs a receiver: set stream, webhook or event"
}]))]
pub struct Alert {
    /// The name of the alert. Its notifications contain this name.
    #[schemars(length(min = 1, max = 63), extend("pattern" = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,

    /// The names of the detectors. All detectors when not set.
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 63)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detectors: Option<Vec<String>>,

    /// The classes of the objects, as in person. Motion detection has the class motion. All classes
    /// when not set.
    #[schemars(length(min = 1, max = 100), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub classes: Option<Vec<String>>,

    /// For detectors with faces: the results that count, of Known, Stranger and NoUsableFace. When
    /// not set, an alert does not wait for the result.
    #[schemars(length(min = 1, max = 3))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub faces: Option<Vec<FaceResult>>,

    /// The known people that count, by the ExternalImageId of their faces. All when not set.
    #[schemars(length(min = 1, max = 100), inner(length(min = 1, max = 255)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub names: Option<Vec<String>>,

    /// The names of zones. An object must be in one of them. The whole picture when neither zones
    /// nor lines are set.
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 63)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zones: Option<Vec<String>>,

    /// The names of lines. An object must have crossed one of them, or be in one of the zones.
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 63)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lines: Option<Vec<String>>,

    /// The hours and days at which the alert is active. Always when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schedule: Option<AlertSchedule>,

    /// The minimum time that an object stays, in seconds. 0 when not set.
    #[schemars(range(min = 0, max = 86400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seconds_min: Option<u32>,

    /// The minimum number of objects that a detector sees at the same time. 1 when not set.
    #[schemars(range(min = 1, max = 300))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objects_min: Option<u32>,

    /// True to count only objects that move. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub moving: Option<bool>,

    /// The pause after an alert, before the next one of the same name, in seconds. 60 when not set.
    #[schemars(range(min = 0, max = 86400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cooldown_seconds: Option<u32>,

    /// A Stream in the same namespace. It gets a record for each alert.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamRef>,

    /// A service. It gets a POST request for each alert.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub webhook: Option<Webhook>,

    /// True to create a Kubernetes event for each alert. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<bool>,

    /// True to add a JPEG picture with the boxes of the objects, which all readers of the receivers
    /// can see. When not set: true for detectors with model, detectLabels or faces, unless the video
    /// stream is encrypted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub picture: Option<bool>,

    /// The URL at which people open Leat's console, for the link to the recording, as in
    /// https://leat.example.com/console/. When not set, only leat standalone adds a link.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://[^#]*$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub console_url: Option<String>,
}

/// The hours and days at which an alert is active.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AlertSchedule {
    /// The time of day at which the alert becomes active, as in 22:00. 00:00 when not set.
    #[schemars(length(max = 5), extend("pattern" = "^([01][0-9]|2[0-3]):[0-5][0-9]$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,

    /// The time of day at which the alert becomes inactive, as in 06:00. When it is before from, the
    /// alert is active over midnight. Midnight when not set.
    #[schemars(length(max = 5), extend("pattern" = "^([01][0-9]|2[0-3]):[0-5][0-9]$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,

    /// The time zone, as in Europe/Berlin. UTC when not set.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,

    /// The days on which the alert becomes active. Each day when not set.
    #[schemars(length(min = 1, max = 7))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub days: Option<Vec<Weekday>>,
}

/// A day of the week.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[allow(missing_docs)]
pub enum Weekday {
    Monday,
    Tuesday,
    Wednesday,
    Thursday,
    Friday,
    Saturday,
    Sunday,
}
