//! The service, which every operation receives.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, Declaration};
use aws_service::{Authorizer, Changes, Identity};
use model::{Clock, StreamName, UnixMillis};
use resource_catalog::{Application, ApplicationCatalog, EnhancedSnapshot, SnapshotCatalog};
use resource_rules::{SpecError, validate_analytics_app};
use resources::AnalyticsApp;
use resources::analytics_app::{
    AnalyticsAppSpec, ApplicationStatus, FlinkStatus, Runtime, SqlSnapshot,
};
use serde_json::json;

use crate::configuration::Draft;
use crate::discovery::Samples;
use crate::errors::{APPLICATION, SNAPSHOT, invalid_application, unsupported, version_mismatch};

/// The protocol of Kinesis Data Analytics, version 2.
pub static DECLARATION: Declaration =
    Declaration::json("kinesisanalytics", "KinesisAnalytics_20180523");
/// The protocol of version 1.
pub static DECLARATION_V1: Declaration =
    Declaration::json("kinesisanalytics", "KinesisAnalytics_20150814");

/// The member in which [`AnalyticsService::assign_operation`] stores an id.
pub(crate) const OPERATION_ID: &str = "OperationId";

/// Checks that Leat can run an application. For a change, the second argument is the spec before.
pub type ApplicationCheck =
    fn(&AnalyticsAppSpec, Option<&AnalyticsAppSpec>, UnixMillis) -> Result<(), Vec<SpecError>>;

/// Returns the state of an application.
pub type FindStatus = Arc<dyn Fn(&Application) -> ApplicationStatus + Send + Sync>;

/// Returns why an SQL application does not go on.
pub type ApplicationError = Arc<dyn Fn(&Application) -> Option<String> + Send + Sync>;

/// Returns the snapshots of an SQL application, oldest first.
pub type SqlSnapshots = Arc<dyn Fn(&Application) -> Vec<SqlSnapshot> + Send + Sync>;

/// Returns the state of an application on Apache Flink.
pub type FlinkState = Arc<dyn Fn(&Application) -> FlinkStatus + Send + Sync>;

/// Returns the URL of an application's dashboard, for a session of this duration.
pub type DashboardLink = Arc<dyn Fn(&Application, Duration) -> String + Send + Sync>;

/// The parts of an [`AnalyticsService`].
pub struct AnalyticsOptions {
    /// [`DECLARATION`] or [`DECLARATION_V1`].
    pub declaration: &'static Declaration,
    /// The applications of the account.
    pub catalog: Arc<ApplicationCatalog>,
    pub clock: Arc<dyn Clock>,
    /// The owner of the applications.
    pub identity: Identity,
    /// Generates the uids of new applications.
    pub random: fn() -> u64,
    /// Runs after the checks of `resource_rules`.
    pub check: ApplicationCheck,
    pub status: FindStatus,
    pub error: ApplicationError,
    pub snapshots: SqlSnapshots,
    /// `None` where Leat does not start Apache Flink.
    pub flink: Option<FlinkState>,
    /// `None` where Leat does not start Apache Flink.
    pub enhanced_snapshots: Option<Arc<SnapshotCatalog>>,
    /// `None` where nobody can open Flink's dashboard.
    pub dashboard: Option<DashboardLink>,
    /// For DiscoverInputSchema.
    pub samples: Arc<dyn Samples>,
    /// Checks the permissions of the account's users. `None` permits everything.
    pub authorizer: Option<Arc<dyn Authorizer>>,
}

/// Kinesis Data Analytics with the applications of one account. Cheap to clone.
#[derive(Clone)]
pub struct AnalyticsService {
    pub(crate) options: Arc<AnalyticsOptions>,
    changes: Arc<Changes>,
    snapshot_changes: Arc<Changes>,
}

/// The version of an application that a request expects.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExpectedVersion(pub(crate) Option<u64>);

impl AnalyticsService {
    #[must_use]
    pub fn new(options: AnalyticsOptions) -> AnalyticsService {
        let changes = Arc::new(Changes::new(APPLICATION));
        let snapshot_changes = Arc::new(Changes::new(SNAPSHOT));
        AnalyticsService { options: Arc::new(options), changes, snapshot_changes }
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.options.clock.now()
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.options.identity
    }

    /// Checks the rules of the resource, which also apply to `kubectl apply`, and that Leat can run the application.
    pub(crate) fn validate(
        &self,
        application: &Application,
        before: Option<&AnalyticsAppSpec>,
    ) -> Result<(), ApiError> {
        let resource = AnalyticsApp::new(application.name.as_str(), application.spec.clone());
        let is_sql = application.spec.runtime == Runtime::Sql;
        if !is_sql && self.options.flink.is_none() {
            let what =
                "Leat starts Apache Flink only on Kubernetes; here, use the runtime SQL-1_0.";
            return Err(unsupported(what));
        }
        validate_analytics_app(&resource)
            .and_then(|()| match is_sql {
                true => (self.options.check)(&application.spec, before, self.now()),
                false => Ok(()),
            })
            .map_err(|errors| invalid_application(&errors))
    }

    /// The state of an application on Apache Flink; empty for others.
    pub(crate) fn flink_state(&self, application: &Application) -> FlinkStatus {
        self.options.flink.as_ref().map(|state| state(application)).unwrap_or_default()
    }

    /// True if the job of an application on Apache Flink has ended by itself. The application then counts as stopped.
    pub(crate) fn has_ended(&self, application: &Application) -> bool {
        application.spec.runtime == Runtime::Flink
            && application.should_run()
            && (self.options.status)(application) == ApplicationStatus::Ready
    }

    /// The time as in `requestTime`.
    pub(crate) fn now_as_text(&self) -> String {
        let now = i64::try_from(self.now().0).unwrap_or(i64::MAX);
        jiff::Timestamp::from_millisecond(now).unwrap_or(jiff::Timestamp::MAX).to_string()
    }

    /// Gives the next operation of an application on Apache Flink an id. The operator finds it in the resource.
    pub(crate) fn assign_operation(&self, application: &mut Application) {
        if application.spec.runtime == Runtime::Flink {
            let id = json!(format!("{:016x}", (self.options.random)()));
            application.aws_only.insert(OPERATION_ID.to_owned(), id.to_string());
        }
    }

    /// Changes the state of an application, which keeps its version.
    pub(crate) async fn change_state(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut Application) -> Result<bool, ApiError>,
    ) -> Result<Arc<Application>, ApiError> {
        let catalog = &*self.options.catalog;
        self.changes.change(catalog, self.identity(), name, decide).await
    }

    pub(crate) fn snapshot_catalog(&self) -> Result<&SnapshotCatalog, ApiError> {
        self.options.enhanced_snapshots.as_deref().ok_or_else(|| {
            unsupported(
                "Enhanced snapshots are for Apache Flink, which Leat starts only on Kubernetes. Use CreateApplicationSnapshot.",
            )
        })
    }

    pub(crate) async fn change_snapshot(
        &self,
        name: &StreamName,
        change: impl Fn(&mut EnhancedSnapshot) -> Result<(), ApiError>,
    ) -> Result<Arc<EnhancedSnapshot>, ApiError> {
        let catalog = self.snapshot_catalog()?;
        let decide = |snapshot: &mut EnhancedSnapshot| change(snapshot).map(|()| true);
        self.snapshot_changes.change(catalog, self.identity(), name, decide).await
    }

    /// Changes what an application does, if its version is the expected one. As on AWS, each request makes a version.
    pub(crate) async fn change(
        &self,
        name: &StreamName,
        expected: &ExpectedVersion,
        decide: impl Fn(&mut Draft<'_>) -> Result<(), ApiError>,
    ) -> Result<Arc<Application>, ApiError> {
        let decide = |application: &mut Application| {
            if expected.0.is_some_and(|version| version != application.application_version) {
                return Err(version_mismatch(application));
            }
            let before = application.spec.clone();
            decide(&mut Draft { application, identity: self.identity() })?;
            self.validate(application, Some(&before))?;
            application.application_version += 1;
            application.updated = Some(self.now());
            // Other changes are complete at once.
            if application.spec != before {
                self.assign_operation(application);
            }
            Ok(true)
        };
        self.change_state(name, decide).await
    }
}
