//! The settings of a run of Flink: the part of an application's spec that cannot change while the job runs.

use std::collections::BTreeMap;

use resource_rules::names;
use resources::AnalyticsApp;
use resources::analytics_app::{Checkpointing, FlinkApp, FlinkRun, Restore, S3Location};
use resources::pods::{AwsCredentials, PodSettings, SecretRef};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::manifests::{FlinkStorage, Settings};

/// The entries of the application's Secret with the namespace's key for the chart's bucket.
pub(super) const BUCKET_KEY_ENTRIES: [&str; 2] = ["s3_access_key_id", "s3_secret_access_key"];

/// The property group with the options of a program in Python.
const PYTHON_GROUP: &str = "kinesis.analytics.flink.run.options";
/// A directory of any name, in locations.
pub(super) const ANY: &str = "*";

/// The settings of a run, as in [`FlinkRun::settings`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RunSettings {
    pub flink: FlinkApp,
    #[serde(default)]
    pub checkpointing: Checkpointing,
    #[serde(default)]
    pub pods: PodSettings,
    /// A change of this field starts the application again. Each request in it is carried out once.
    #[serde(default)]
    pub restore: Option<Restore>,
    /// As `restore`, but without a snapshot of the run before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roll_back: Option<String>,
    /// The folder of the namespace, if the bucket is the chart's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
    /// The default of `flink.awsNames` when the run began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aws_names: Option<bool>,
}

impl RunSettings {
    /// The settings in the spec of an application, with the operator's bucket if it names none.
    pub(super) fn of(app: &AnalyticsApp, operator: &Settings) -> RunSettings {
        let spec = &app.spec;
        let mut checkpointing = spec.checkpointing.clone().unwrap_or_default();
        let mut folder = None;
        if let (None, Some(storage)) = (&checkpointing.s3, &operator.flink_storage) {
            let entry = |key: &str| SecretRef::new(names::flink_set(app), key);
            let credentials = storage.secret_name.as_ref().map(|_| AwsCredentials {
                access_key_id_ref: entry(BUCKET_KEY_ENTRIES[0]),
                secret_access_key_ref: entry(BUCKET_KEY_ENTRIES[1]),
                session_token_ref: None,
            });
            checkpointing.s3 = Some(S3Location { credentials, ..storage.location.clone() });
            folder = app.metadata.namespace.as_deref().map(FlinkStorage::folder);
        }
        RunSettings {
            flink: spec.flink_program().unwrap_or_default(),
            checkpointing,
            pods: spec.pods.clone().unwrap_or_default(),
            restore: spec.snapshots.as_ref().and_then(|snapshots| snapshots.restore.clone()),
            roll_back: spec.snapshots.as_ref().and_then(|snapshots| snapshots.roll_back.clone()),
            folder,
            aws_names: Some(true),
        }
    }

    /// The settings with which a run was started. Fields that this version does not know are ignored.
    #[must_use]
    pub fn of_run(run: &FlinkRun) -> RunSettings {
        serde_json::from_value(run.settings.clone()).unwrap_or_default()
    }

    /// The hash of the settings that need a new run when they change. What the operator chooses is not among them, because a
    /// new version of it would then repeat jobs that have finished.
    pub(super) fn digest(&self) -> String {
        let flink = FlinkApp { autoscaling: None, streams: None, ..self.flink.clone() };
        names::hash(
            &json!(RunSettings { flink, folder: None, aws_names: None, ..self.clone() })
                .to_string(),
        )
    }

    pub(super) fn parallelism(&self) -> u32 {
        self.flink.parallelism.unwrap_or(1)
    }

    /// The number of parallel tasks in each TaskManager.
    pub(super) fn slots(&self) -> u32 {
        self.flink.parallelism_per_kpu.unwrap_or(1).min(self.parallelism())
    }

    pub(super) fn task_managers(&self) -> u32 {
        self.parallelism().div_ceil(self.slots())
    }

    pub(super) fn takes_checkpoints(&self) -> bool {
        self.checkpointing.enabled != Some(false)
    }

    /// True if the bucket is the chart's, with the key of the namespace.
    pub(super) fn has_key_of_namespace(&self, app: &AnalyticsApp) -> bool {
        let credentials = self.checkpointing.s3.as_ref().and_then(|s3| s3.credentials.as_ref());
        credentials.is_some_and(|it| it.access_key_id_ref.name == names::flink_set(app))
    }

    /// True if the run cannot work without that key.
    pub(super) fn needs_key_of_namespace(&self, app: &AnalyticsApp) -> bool {
        let mut files = self.flink.jar.iter().chain(self.flink.libraries.iter().flatten());
        let has_object =
            files.any(|it| it.url.as_ref().is_some_and(|url| url.starts_with("s3://")));
        self.has_key_of_namespace(app) && (self.takes_checkpoints() || has_object)
    }

    /// The options of a program in Python, as on AWS. `None` for other programs.
    pub(super) fn python(&self) -> Option<&BTreeMap<String, String>> {
        let groups = self.flink.property_groups.as_ref().filter(|_| self.flink.jar.is_some())?;
        groups.get(PYTHON_GROUP).filter(|options| options.contains_key("python"))
    }

    /// True if the pods use the connectors in Leat's image. They would conflict with other versions in `libraries`.
    pub(super) fn uses_own_connectors(&self) -> bool {
        self.flink.sql.is_some() && self.flink.libraries.is_none()
    }

    /// The directory of an application in the bucket for its state. `None` if the run stores none.
    pub(super) fn directory(&self, app: &AnalyticsApp) -> Option<String> {
        let s3 = self.checkpointing.s3.as_ref().filter(|_| self.takes_checkpoints())?;
        let prefix = s3.prefix.as_deref().unwrap_or_default().trim_matches('/');
        let uid = names::hash(app.metadata.uid.as_deref().unwrap_or_default());
        let name = format!("{}-{uid}", names::flink_set(app));
        let parts = [&s3.bucket, prefix, self.folder.as_deref().unwrap_or_default(), &name];
        let parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        Some(format!("s3a://{}", parts.join("/")))
    }
}

/// The directory for the snapshots of a run.
pub(super) fn snapshot_directory(app: &AnalyticsApp, run: &FlinkRun) -> Option<String> {
    let directory = RunSettings::of_run(run).directory(app)?;
    Some(format!("{directory}/savepoints/{}", job_id_of(app, run)))
}

/// The newest of all checkpoints and snapshots of a run. The pods of the next run find its directory when this run has
/// certainly ended, because Flink deletes older checkpoints until then, and forgets snapshots if the JobManager is lost.
pub(super) fn newest_state(app: &AnalyticsApp, run: &FlinkRun) -> Option<String> {
    let settings = RunSettings::of_run(run);
    // The pods search with the settings of the bucket in the spec.
    let is_of_s3 = |key: &String| key.starts_with("s3.") || key.starts_with("fs.s3a.");
    if settings.flink.configuration.iter().flatten().any(|(key, _)| is_of_s3(key)) {
        return None;
    }
    let directory = settings.directory(app)?;
    Some(format!("{directory}/{ANY}/{}/{ANY}", job_id_of(app, run)))
}

/// True if the directory is one of those that [`newest_state`] names.
pub(super) fn is_of_pattern(pattern: &str, directory: &str) -> bool {
    let (pattern, directory) = (pattern.split('/'), directory.trim_end_matches('/').split('/'));
    pattern.clone().count() == directory.clone().count()
        && pattern.zip(directory).all(|(wanted, found)| wanted == ANY || wanted == found)
}

pub(super) fn job_id(uid: &str, number: u32) -> String {
    let hash = names::hash(uid);
    format!("{hash}{hash}{number:016x}")
}

fn job_id_of(app: &AnalyticsApp, run: &FlinkRun) -> String {
    job_id(app.metadata.uid.as_deref().unwrap_or_default(), run.number)
}
