//! The settings of motion detection.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Finds objects that move in front of a fixed camera.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.areaPercentMin) || !has(self.areaPercentMax) || \
        self.areaPercentMin <= self.areaPercentMax",
    "message": "areaPercentMin is more than areaPercentMax: lower areaPercentMin"
}]))]
pub struct MotionDetector {
    /// The sensitivity to changes of a pixel, 1 to 100: with 100, the smallest changes count. 50
    /// when not set.
    #[schemars(range(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sensitivity_percent: Option<u32>,

    /// The area that the smallest object covers, in percent of the picture without masks. A person
    /// covers about half of the bounding box. 0.1 when not set.
    #[schemars(range(min = 0, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub area_percent_min: Option<f64>,

    /// The maximum part of the area that can change, in percent. A larger change is a change of
    /// light, not motion. 90 when not set.
    #[schemars(range(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub area_percent_max: Option<f64>,
}

impl MotionDetector {
    /// The smallest and the largest area, in percent.
    #[must_use]
    pub fn area_percents(&self) -> (f64, f64) {
        (self.area_percent_min.unwrap_or(0.1), self.area_percent_max.unwrap_or(90.0))
    }
}
