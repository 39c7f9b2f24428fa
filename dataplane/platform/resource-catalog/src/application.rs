//! Analytics applications in a catalog. Their spec is the same as that of the resource, so that `kubectl apply` and a
//! call of the AWS API have the same effect.

mod file;

use std::collections::BTreeMap;

use catalog::{Entries, Store};
use model::{StreamName, StreamUid, UnixMillis};
use resources::analytics_app::{AnalyticsAppSpec, AppState};

/// An application: its spec and its state.
#[derive(Clone, Debug, PartialEq)]
pub struct Application {
    /// The name, unique among applications.
    pub name: StreamName,
    pub uid: StreamUid,
    /// Increases with each stored change.
    pub version: u64,
    pub created: UnixMillis,
    /// The time of the last change, if there was one.
    pub updated: Option<UnixMillis>,
    pub is_deleting: bool,
    /// The desired configuration, which `resource-rules` has validated.
    pub spec: AnalyticsAppSpec,
    /// AWS's ApplicationVersionId: 1 at first, and incremented by each change of the application.
    pub application_version: u64,
    /// Settings that callers of the AWS API passed and that have no effect in Leat (roles, CloudWatch log streams). They
    /// are stored as JSON by their name, so that the API can return them.
    pub aws_only: BTreeMap<String, String>,
}

impl Application {
    /// True if the application is meant to run.
    #[must_use]
    pub fn should_run(&self) -> bool {
        !self.is_deleting && self.spec.state != Some(AppState::Stopped)
    }
}

/// A catalog of applications, by name.
pub type ApplicationCatalog = dyn Entries<Application>;

/// The catalog of a single process.
pub type LocalApplicationCatalog = Store<Application>;

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn applications_are_read_as_they_were_stored() {
        let directory = tempfile::tempdir().unwrap();
        let catalog = LocalApplicationCatalog::open(directory.path()).unwrap();
        let created = Application {
            name: "count-views".parse().unwrap(),
            uid: StreamUid(7),
            version: 0,
            created: UnixMillis(1_700_000_000_000),
            updated: Some(UnixMillis(1_700_000_000_001)),
            is_deleting: false,
            spec: serde_json::from_str(r#"{"runtime": "SQL", "sql": {"code": "x", "inputs": []}}"#)
                .unwrap(),
            application_version: 3,
            aws_only: BTreeMap::from([("RoleARN".to_owned(), "\"arn\"".to_owned())]),
        };
        let stored = catalog.create(created).await.unwrap();
        let again = LocalApplicationCatalog::open(directory.path()).unwrap();
        assert_eq!(again.get(&stored.name), Some(stored));
    }
}
