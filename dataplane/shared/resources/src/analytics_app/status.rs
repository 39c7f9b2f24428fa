//! The states of an application.

use std::fmt;

use serde::{Serialize, Serializer};

use super::AnalyticsAppStatus;

/// `ApplicationStatus` in the AWS API, and `status.phase` of the resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names are those of AWS")]
pub enum ApplicationStatus {
    /// Stopped.
    Ready,
    Starting,
    Running,
    Updating,
    Autoscaling,
    RollingBack,
    /// Only for an earlier version.
    RolledBack,
    Stopping,
    ForceStopping,
    Deleting,
}

/// In the order of the variants.
const NAMES: [(ApplicationStatus, &str); 10] = [
    (ApplicationStatus::Ready, "READY"),
    (ApplicationStatus::Starting, "STARTING"),
    (ApplicationStatus::Running, "RUNNING"),
    (ApplicationStatus::Updating, "UPDATING"),
    (ApplicationStatus::Autoscaling, "AUTOSCALING"),
    (ApplicationStatus::RollingBack, "ROLLING_BACK"),
    (ApplicationStatus::RolledBack, "ROLLED_BACK"),
    (ApplicationStatus::Stopping, "STOPPING"),
    (ApplicationStatus::ForceStopping, "FORCE_STOPPING"),
    (ApplicationStatus::Deleting, "DELETING"),
];

impl ApplicationStatus {
    /// The state of an SQL application.
    #[must_use]
    pub fn of_sql(should_run: bool, is_running: bool, is_updating: bool) -> ApplicationStatus {
        match (should_run, is_running) {
            (true, _) if is_updating => ApplicationStatus::Updating,
            (true, true) => ApplicationStatus::Running,
            (true, false) => ApplicationStatus::Starting,
            (false, true) => ApplicationStatus::Stopping,
            (false, false) => ApplicationStatus::Ready,
        }
    }
}

impl AnalyticsAppStatus {
    /// The field `phase`. It is a text, so that a state of a newer operator does not make the resource unreadable.
    #[must_use]
    pub fn application_status(&self) -> Option<ApplicationStatus> {
        let found = NAMES.iter().find(|(_, name)| Some(*name) == self.phase.as_deref());
        found.map(|(status, _)| *status)
    }
}

impl fmt::Display for ApplicationStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(NAMES[*self as usize].1)
    }
}

impl Serialize for ApplicationStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_state_is_read_as_it_was_written() {
        for (status, _) in NAMES {
            let written =
                AnalyticsAppStatus { phase: Some(status.to_string()), ..Default::default() };
            assert_eq!(written.application_status(), Some(status));
        }
    }
}
