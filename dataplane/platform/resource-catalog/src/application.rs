//! Analytics applications in a catalog.

use std::collections::BTreeMap;

use catalog::{Entries, Store};
use kube_core::ResourceExt;
use model::{StreamName, StreamUid, UnixMillis};
use resource_rules::identity::Identified;
use resource_rules::{application_version, application_version_hash, names, requested_version};
use resources::AnalyticsApp;
use resources::analytics_app::{AnalyticsAppSpec, AppState, ApplicationStatus};
use serde::{Deserialize, Serialize};

use crate::aws_only;
use crate::file::stored;
use crate::kind::{CatalogResource, Header, LocalResource, millis};

/// An application: its spec and its state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Application {
    /// The name, unique among applications.
    pub name: StreamName,
    pub uid: StreamUid,
    /// Increases with each stored change.
    pub version: u64,
    #[serde(rename = "created_ms")]
    pub created: UnixMillis,
    /// The time of the last change, if there was one.
    #[serde(rename = "updated_ms")]
    pub updated: Option<UnixMillis>,
    /// A single process removes the file at once.
    #[serde(skip)]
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

    /// The state that the operator has reported in the resource, corrected for changes that it has not seen yet.
    #[must_use]
    pub fn status_in_cluster(&self, resource: Option<&AnalyticsApp>) -> ApplicationStatus {
        use ApplicationStatus::*;
        let status = resource.and_then(|app| app.status.as_ref());
        let has_new_version =
            status.and_then(|it| it.application_version) < resource.and_then(requested_version);
        // The job on Apache Flink has ended by itself, and the spec has not changed since.
        let has_ended = resource.zip(status).is_some_and(|(app, status)| {
            status.observed_generation == app.metadata.generation
                && status.flink.as_ref().is_some_and(|flink| flink.run.is_some())
        });
        match (self.should_run(), status.and_then(|status| status.application_status())) {
            _ if self.is_deleting => Deleting,
            (true, Some(Running)) if has_new_version => Updating,
            (true, Some(reported @ (Running | Updating | RollingBack | Autoscaling))) => reported,
            (true, Some(Ready)) if has_ended => Ready,
            (true, _) => Starting,
            (false, Some(ForceStopping)) => ForceStopping,
            (false, Some(Ready) | None) => Ready,
            (false, _) => Stopping,
        }
    }
}

/// A catalog of applications, by name.
pub type ApplicationCatalog = dyn Entries<Application>;

/// The catalog of a single process.
pub type LocalApplicationCatalog = Store<Application>;

stored!(Application);

impl CatalogResource for AnalyticsApp {
    type Entry = Application;
    const STORE: &'static str = "applications";

    fn id(&self) -> Option<u64> {
        self.first_id()
    }

    fn to_entry(&self, header: Header) -> Result<Application, String> {
        let changed = self.status.as_ref().and_then(|status| status.application_changed.as_ref());
        Ok(Application {
            updated: changed.map(millis),
            is_deleting: self.metadata.deletion_timestamp.is_some(),
            spec: self.spec.clone(),
            application_version: application_version(self),
            aws_only: aws_only::read(self),
            ..self.new_entry(header)
        })
    }

    fn with_spec_of(name: &str, entry: &Application) -> AnalyticsApp {
        AnalyticsApp::new(name, entry.spec.clone())
    }

    fn write(&mut self, entry: &Application) {
        if application_version(self) != entry.application_version {
            let version = entry.application_version.to_string();
            self.annotations_mut().insert(names::APPLICATION_VERSION.to_owned(), version);
        }
        self.spec.clone_from(&entry.spec);
        aws_only::write(self, &entry.aws_only);
    }

    fn aws_name(&self) -> String {
        self.application_name().to_owned()
    }

    fn set_aws_name(&mut self, name: String) {
        self.spec.application_name = Some(name);
    }

    fn is_deleting(entry: &Application) -> bool {
        entry.is_deleting
    }

    fn is_erased_by_operator(&self, installation: &resource_rules::Installation) -> bool {
        resource_rules::tiered_storage::has_state_to_erase(
            &self.spec,
            installation.tiered_storage.as_ref(),
        )
    }

    fn set_deleting(entry: &mut Application) {
        entry.is_deleting = true;
    }

    fn is_hidden(&self) -> bool {
        false
    }
}

impl LocalResource for AnalyticsApp {
    fn local_name(&self) -> String {
        self.aws_name()
    }

    fn new_entry(&self, Header { name, uid, version, created }: Header) -> Application {
        Application {
            name,
            uid,
            version,
            created,
            updated: None,
            is_deleting: false,
            spec: AnalyticsAppSpec { application_name: None, ..self.spec.clone() },
            application_version: 1,
            aws_only: BTreeMap::new(),
        }
    }

    fn configure(&self, entry: &mut Application, now: UnixMillis) -> Result<(), String> {
        let mut wanted = AnalyticsAppSpec { application_name: None, ..self.spec.clone() };
        if wanted.tags.is_empty() {
            wanted.tags.clone_from(&entry.spec.tags);
        }
        wanted.reset_time = wanted.reset_time.or_else(|| entry.spec.reset_time.clone());
        if application_version_hash(&entry.spec) != application_version_hash(&wanted) {
            entry.application_version += 1;
        }
        if entry.spec != wanted {
            (entry.spec, entry.updated) = (wanted, Some(now));
        }
        Ok(())
    }
}
