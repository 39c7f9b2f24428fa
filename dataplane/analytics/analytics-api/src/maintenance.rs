//! The maintenance window: stored and returned, and without effect. Leat restarts no application for maintenance.

use jiff::SignedDuration;
use jiff::civil::Time;
use serde_json::{Value, json};

use crate::configuration::Described;

/// The member with the start of the window, as in `06:00`.
pub(crate) const START: &str = "ApplicationMaintenanceWindowStartTime";
/// As on AWS.
const LENGTH: SignedDuration = SignedDuration::from_hours(8);

/// `ApplicationMaintenanceConfigurationDescription`, if a window was set.
pub(crate) fn describe(described: Described<'_>) -> Option<Value> {
    let start: String = described.aws_only(START)?;
    let end = start.parse::<Time>().ok()?.wrapping_add(LENGTH).strftime("%H:%M").to_string();
    Some(json!({START: start, "ApplicationMaintenanceWindowEndTime": end}))
}
