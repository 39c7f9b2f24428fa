//! The configuration of applications on Apache Flink: its shapes, and the fields of the resource that they set.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Each, Mapping, Nested, OneOf, Within, shapes};
use aws_service::invalid_argument;
use resource_catalog::Application;
use resource_rules::pending_restore;
use resources::analytics_app::{
    AnalyticsAppSpec, Autoscaling, FlinkApp, FlinkJar, FlinkStatus, LogLevel, MetricsLevel,
    Restore, RestoreType, Snapshots,
};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::configuration::{Described, Draft};
use crate::enhanced_snapshot::{MODE, arn_of, url_of};
use crate::service::AnalyticsService;
use crate::texts::{ARN, BUCKET, ID, KEY, SNAPSHOT};

/// The start of the names of Flink's runtimes, as in `FLINK-1_20`.
const RUNTIME: &str = "FLINK-";
const DEFAULT: &str = "DEFAULT";
/// The start of the ARN of a bucket.
const TYPES: OneOf = OneOf(&["DEFAULT", "CUSTOM"]);

shapes! {
    /// AWS's `FlinkApplicationConfiguration`, its update and its description.
    FlinkConfiguration {
        CheckpointConfiguration / "CheckpointConfigurationUpdate" / "CheckpointConfigurationDescription":
            Checkpoints, Never, Nested;
        MonitoringConfiguration / "MonitoringConfigurationUpdate" / "MonitoringConfigurationDescription":
            Monitoring, Never, Nested;
        ParallelismConfiguration / "ParallelismConfigurationUpdate" / "ParallelismConfigurationDescription":
            Parallelism, Never, Nested;
    }

    Checkpoints {
        ConfigurationType / "ConfigurationTypeUpdate" / "ConfigurationType": String, OnCreate, TYPES;
        CheckpointingEnabled / "CheckpointingEnabledUpdate" / "CheckpointingEnabled": bool, Never, Anything;
        /// In milliseconds.
        CheckpointInterval / "CheckpointIntervalUpdate" / "CheckpointInterval": i64, Never, Within(1..=86_400_000);
        /// In milliseconds.
        MinPauseBetweenCheckpoints / "MinPauseBetweenCheckpointsUpdate" / "MinPauseBetweenCheckpoints":
            i64, Never, Within(0..=86_400_000);
    }

    Monitoring {
        ConfigurationType / "ConfigurationTypeUpdate" / "ConfigurationType": String, OnCreate, TYPES;
        MetricsLevel / "MetricsLevelUpdate" / "MetricsLevel":
            String, Never, OneOf(&["APPLICATION", "TASK", "OPERATOR", "PARALLELISM"]);
        LogLevel / "LogLevelUpdate" / "LogLevel": String, Never, OneOf(&["INFO", "WARN", "ERROR", "DEBUG"]);
    }

    Parallelism {
        ConfigurationType / "ConfigurationTypeUpdate" / "ConfigurationType": String, OnCreate, TYPES;
        Parallelism / "ParallelismUpdate" / "Parallelism": i64, Never, Within(1..=4096);
        ParallelismPerKPU / "ParallelismPerKPUUpdate" / "ParallelismPerKPU": i64, Never, Within(1..=8);
        /// Only in descriptions.
        CurrentParallelism: i64, Never, Anything;
        AutoScalingEnabled / "AutoScalingEnabledUpdate" / "AutoScalingEnabled": bool, Never, Anything;
    }

    /// AWS's `EnvironmentProperties`, `EnvironmentPropertyUpdates` and `EnvironmentPropertyDescriptions`.
    Properties {
        PropertyGroups / "PropertyGroups" / "PropertyGroupDescriptions": Vec<PropertyGroup>, Always, Each(Nested);
    }

    PropertyGroup {
        PropertyGroupId: String, Always, ID;
        PropertyMap: BTreeMap<String, String>, Always, Mapping(1..=2048);
    }

    /// AWS's `ApplicationSnapshotConfiguration`.
    SnapshotSettings {
        SnapshotsEnabled / "SnapshotsEnabledUpdate" / "SnapshotsEnabled": bool, OnCreate, Anything;
        SnapshotMode / "SnapshotModeUpdate" / "SnapshotMode": String, Never,
            OneOf(&["APPLICATION_SNAPSHOTS_LEGACY", "ENHANCED_SNAPSHOTS"]);
    }

    /// AWS's `S3ContentLocation`.
    CodeLocation {
        BucketARN / "BucketARNUpdate" / "BucketARN": String, OnCreate, ARN;
        FileKey / "FileKeyUpdate" / "FileKey": String, OnCreate, KEY;
        ObjectVersion / "ObjectVersionUpdate" / "ObjectVersion": String, Never, KEY;
    }

    /// AWS's `RunConfiguration`, `RunConfigurationUpdate` and `RunConfigurationDescription`, as far as it concerns Flink.
    Run {
        FlinkRunConfiguration / "FlinkRunConfiguration" / "FlinkRunConfigurationDescription": FlinkRun, Never, Nested;
        ApplicationRestoreConfiguration / "ApplicationRestoreConfiguration" / "ApplicationRestoreConfigurationDescription":
            RestoreSettings, Never, Nested;
    }

    FlinkRun {
        AllowNonRestoredState: bool, Never, Anything;
    }

    RestoreSettings {
        ApplicationRestoreType: String, Always,
            OneOf(&["SKIP_RESTORE_FROM_SNAPSHOT", "RESTORE_FROM_LATEST_SNAPSHOT", "RESTORE_FROM_CUSTOM_SNAPSHOT"]);
        SnapshotName: String, Never, SNAPSHOT;
        /// An enhanced snapshot, or the directory of a savepoint in a bucket.
        SnapshotArn: String, Never, ARN;
    }
}

/// The version of Flink in the name of a runtime. `None` for other runtimes.
pub(crate) fn version(runtime: &str) -> Option<String> {
    Some(runtime.strip_prefix(RUNTIME)?.replace('_', "."))
}

pub(crate) fn runtime(flink: &FlinkApp) -> String {
    let version = flink.version.as_deref().unwrap_or("1.20");
    let minor: Vec<&str> = version.split('.').take(2).collect();
    format!("{RUNTIME}{}", minor.join("_"))
}

/// A value of an enumeration of the resource, which has the same names as AWS.
fn parse<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_value(json!(text)).ok()
}

/// A number that the request's rules have checked.
fn small(number: i64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

/// The settings of a program in a request that creates or changes its application.
pub(crate) struct FlinkSettings<'a> {
    pub(crate) code: Option<&'a CodeLocation>,
    pub(crate) properties: Option<&'a Properties>,
    pub(crate) configuration: Option<&'a FlinkConfiguration>,
    pub(crate) snapshots: Option<&'a SnapshotSettings>,
}

impl FlinkSettings<'_> {
    /// Writes the settings to an application. What the request omits stays as it is.
    pub(crate) fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        draft.set_aws_only(MODE, self.snapshots.and_then(|it| it.SnapshotMode.as_ref()));
        let spec = &mut draft.application.spec;
        let flink = spec.flink.get_or_insert_default();
        if let Some(code) = self.code {
            code.apply(flink)?;
        }
        if let Some(properties) = self.properties {
            properties.apply(flink);
        }
        if let Some(configuration) = self.configuration {
            configuration.apply(spec);
        }
        if let Some(snapshots) = self.snapshots {
            snapshots.apply(spec);
        }
        Ok(())
    }
}

impl FlinkConfiguration {
    /// Writes the members to a spec. Members that the request omits stay as they are.
    pub(crate) fn apply(&self, spec: &mut AnalyticsAppSpec) {
        if let Some(given) = &self.CheckpointConfiguration {
            let checkpointing = spec.checkpointing.get_or_insert_default();
            if given.ConfigurationType.as_deref() == Some(DEFAULT) {
                checkpointing.enabled = None;
                checkpointing.interval_seconds = None;
                checkpointing.min_pause_seconds = None;
            } else {
                let seconds = |ms: i64| small(ms).div_ceil(1000);
                checkpointing.enabled = given.CheckpointingEnabled.or(checkpointing.enabled);
                let interval = given.CheckpointInterval.map(seconds);
                checkpointing.interval_seconds = interval.or(checkpointing.interval_seconds);
                let pause = given.MinPauseBetweenCheckpoints.map(seconds);
                checkpointing.min_pause_seconds = pause.or(checkpointing.min_pause_seconds);
            }
            if checkpointing.enabled == Some(false) {
                checkpointing.interval_seconds = None;
                checkpointing.min_pause_seconds = None;
            }
        }
        let flink = spec.flink.get_or_insert_default();
        if let Some(given) = &self.MonitoringConfiguration {
            let is_default = given.ConfigurationType.as_deref() == Some(DEFAULT);
            let metrics: Option<MetricsLevel> = given.MetricsLevel.as_deref().and_then(parse);
            let log: Option<LogLevel> = given.LogLevel.as_deref().and_then(parse);
            flink.metrics_level = metrics.or(flink.metrics_level).filter(|_| !is_default);
            flink.log_level = log.or(flink.log_level).filter(|_| !is_default);
        }
        if let Some(given) = &self.ParallelismConfiguration {
            let is_default = given.ConfigurationType.as_deref() == Some(DEFAULT);
            let parallelism = given.Parallelism.map(small).or(flink.parallelism);
            flink.parallelism = parallelism.filter(|_| !is_default);
            let per_kpu = given.ParallelismPerKPU.map(small).or(flink.parallelism_per_kpu);
            flink.parallelism_per_kpu = per_kpu.filter(|_| !is_default);
            if let Some(enabled) = given.AutoScalingEnabled {
                flink.autoscaling.get_or_insert_with(Autoscaling::default).enabled = Some(enabled);
            }
        }
    }

    pub(crate) fn describe(spec: &AnalyticsAppSpec, status: &FlinkStatus) -> FlinkConfiguration {
        let flink = spec.flink.clone().unwrap_or_default();
        let checkpointing = spec.checkpointing.clone().unwrap_or_default();
        let type_of = |is_custom: bool| Some(if is_custom { "CUSTOM" } else { DEFAULT }.to_owned());
        let text = |level| json!(level).as_str().map(str::to_owned);
        let parallelism = i64::from(flink.parallelism.unwrap_or(1));
        let ms = |seconds: Option<u32>, default| Some(1000 * i64::from(seconds.unwrap_or(default)));
        FlinkConfiguration {
            CheckpointConfiguration: Some(Checkpoints {
                ConfigurationType: type_of(
                    checkpointing.enabled.is_some()
                        || checkpointing.interval_seconds.is_some()
                        || checkpointing.min_pause_seconds.is_some(),
                ),
                CheckpointingEnabled: Some(checkpointing.enabled != Some(false)),
                CheckpointInterval: ms(checkpointing.interval_seconds, 60),
                MinPauseBetweenCheckpoints: ms(checkpointing.min_pause_seconds, 5),
            }),
            MonitoringConfiguration: Some(Monitoring {
                ConfigurationType: type_of(
                    flink.metrics_level.is_some() || flink.log_level.is_some(),
                ),
                MetricsLevel: text(json!(flink.metrics_level.unwrap_or(MetricsLevel::Application))),
                LogLevel: text(json!(flink.log_level.unwrap_or(LogLevel::Info))),
            }),
            ParallelismConfiguration: Some(Parallelism {
                ConfigurationType: type_of(
                    flink.parallelism.is_some() || flink.parallelism_per_kpu.is_some(),
                ),
                Parallelism: Some(parallelism),
                ParallelismPerKPU: Some(i64::from(flink.parallelism_per_kpu.unwrap_or(1))),
                CurrentParallelism: status.run.as_ref().map(|run| {
                    run.settings["flink"]["parallelism"].as_i64().unwrap_or(parallelism)
                }),
                AutoScalingEnabled: Some(
                    flink.autoscaling.is_some_and(|autoscaling| autoscaling.enabled == Some(true)),
                ),
            }),
        }
    }
}

impl Properties {
    /// Replaces all groups, as on AWS.
    pub(crate) fn apply(&self, flink: &mut FlinkApp) {
        let groups = self.PropertyGroups.iter().flatten().map(|group| {
            let id = group.PropertyGroupId.clone().unwrap_or_default();
            (id, group.PropertyMap.clone().unwrap_or_default())
        });
        flink.property_groups = Some(groups.collect());
    }

    pub(crate) fn describe(flink: &FlinkApp) -> Properties {
        let groups = flink.property_groups.iter().flatten().map(|(id, map)| PropertyGroup {
            PropertyGroupId: Some(id.clone()),
            PropertyMap: Some(map.clone()),
        });
        Properties { PropertyGroups: Some(groups.collect()) }
    }
}

impl SnapshotSettings {
    pub(crate) fn apply(&self, spec: &mut AnalyticsAppSpec) {
        let snapshots = spec.snapshots.get_or_insert_default();
        snapshots.enabled = self.SnapshotsEnabled.or(snapshots.enabled);
    }

    pub(crate) fn describe(snapshots: &Snapshots, described: Described<'_>) -> SnapshotSettings {
        SnapshotSettings {
            SnapshotsEnabled: Some(snapshots.enabled != Some(false)),
            SnapshotMode: described.aws_only(MODE),
        }
    }
}

impl CodeLocation {
    /// Names another file for the program. Members that the request omits stay as they are, except the version.
    pub(crate) fn apply(&self, flink: &mut FlinkApp) -> Result<(), ApiError> {
        let before = CodeLocation::describe(flink).unwrap_or_default();
        let bucket = self.BucketARN.clone().or(before.BucketARN).unwrap_or_default();
        let Some(bucket) = bucket.strip_prefix(BUCKET).filter(|it| !it.contains('/')) else {
            return Err(invalid_argument(format!("{bucket} is not the ARN of a bucket.")));
        };
        let key = self.FileKey.clone().or(before.FileKey).unwrap_or_default();
        let version = self.ObjectVersion.as_ref().map(|version| format!("?versionId={version}"));
        let url = format!("s3://{bucket}/{key}{}", version.unwrap_or_default());
        flink.jar = Some(FlinkJar { url: Some(url), ..FlinkJar::default() });
        Ok(())
    }

    /// The file of the program, if it is in a bucket.
    pub(crate) fn describe(flink: &FlinkApp) -> Option<CodeLocation> {
        let url = flink.jar.as_ref()?.url.as_ref()?;
        let (bucket, key) = url.strip_prefix("s3://")?.split_once('/')?;
        let (key, version) = match key.split_once("?versionId=") {
            Some((key, version)) => (key, Some(version.to_owned())),
            None => (key, None),
        };
        Some(CodeLocation {
            BucketARN: Some(format!("{BUCKET}{bucket}")),
            FileKey: Some(key.to_owned()),
            ObjectVersion: version,
        })
    }
}

impl RestoreSettings {
    /// True if the state can be that of another application, with values of its records.
    pub(crate) fn has_foreign_state(given: Option<&RestoreSettings>) -> bool {
        given.is_some_and(|given| given.SnapshotArn.is_some())
    }
}

impl Run {
    pub(crate) fn apply(
        &self,
        service: &AnalyticsService,
        spec: &mut AnalyticsAppSpec,
    ) -> Result<(), ApiError> {
        let snapshots = spec.snapshots.get_or_insert_default();
        let mut restore = snapshots.restore.take().unwrap_or_default();
        if let Some(given) = &self.ApplicationRestoreConfiguration {
            restore.type_ = given.ApplicationRestoreType.as_deref().and_then(parse);
            let url = given.SnapshotArn.as_ref().map(|arn| url_of(service, arn)).transpose()?;
            restore.snapshot_name = url.or_else(|| given.SnapshotName.clone());
        }
        if let Some(given) = &self.FlinkRunConfiguration {
            restore.allow_non_restored_state = given.AllowNonRestoredState;
        }
        snapshots.restore = Some(restore).filter(|restore| *restore != Restore::default());
        Ok(())
    }

    /// Writes the members of a start or an update on Apache Flink. As on AWS, they apply to this request alone.
    pub(crate) fn apply_to_flink(
        &self,
        service: &AnalyticsService,
        application: &mut Application,
    ) -> Result<(), ApiError> {
        let state = service.flink_state(application);
        let spec = &mut application.spec;
        reset_restore(spec, &state);
        if self.ApplicationRestoreConfiguration.is_none() && self.FlinkRunConfiguration.is_none() {
            return Ok(());
        }
        self.apply(service, spec)?;
        let restore = spec.snapshots.as_mut().and_then(|it| it.restore.as_mut());
        if let Some(restore) =
            restore.filter(|it| self.ApplicationRestoreConfiguration.is_some() && !continues(it))
        {
            restore.request_time = Some(service.now_as_text());
        }
        Ok(())
    }

    pub(crate) fn describe(service: &AnalyticsService, snapshots: &Snapshots) -> Run {
        let restore = snapshots.restore.clone().unwrap_or_default();
        let type_ = restore.type_.and_then(|type_| json!(type_).as_str().map(str::to_owned));
        let newest = || "RESTORE_FROM_LATEST_SNAPSHOT".to_owned();
        let arn = restore.snapshot_name.as_ref().and_then(|name| arn_of(service, name));
        Run {
            FlinkRunConfiguration: Some(FlinkRun {
                AllowNonRestoredState: Some(restore.allow_non_restored_state == Some(true)),
            }),
            ApplicationRestoreConfiguration: Some(RestoreSettings {
                ApplicationRestoreType: Some(type_.unwrap_or_else(newest)),
                SnapshotName: restore.snapshot_name.filter(|_| arn.is_none()),
                SnapshotArn: arn,
            }),
        }
    }
}

/// True if a restore means the newest snapshot.
fn continues(restore: &Restore) -> bool {
    matches!(restore.type_, None | Some(RestoreType::RestoreFromLatestSnapshot))
}

/// Removes what an earlier request has set. A restore stays until its run has worked or was rolled back: no snapshot has its
/// state before.
fn reset_restore(spec: &mut AnalyticsAppSpec, state: &FlinkStatus) {
    let is_pending =
        state.failed_digest.is_none() && pending_restore(spec, state.last_working_run()).is_some();
    let Some(snapshots) = &mut spec.snapshots else { return };
    let kept = snapshots.restore.take().filter(|restore| is_pending || continues(restore));
    let kept = kept.map(|restore| Restore { allow_non_restored_state: None, ..restore });
    snapshots.restore = kept.filter(|restore| *restore != Restore::default());
}

#[cfg(test)]
mod tests {
    use resources::analytics_app::FlinkRun;
    use serde_json::Value;

    use super::*;

    #[test]
    fn a_restore_is_removed_only_when_it_is_over() {
        let skip = json!({"type": "SKIP_RESTORE_FROM_SNAPSHOT"});
        let both = json!({"type": "SKIP_RESTORE_FROM_SNAPSHOT", "allowNonRestoredState": true});
        let after = |has_worked, failed_digest: Option<&str>| {
            let spec = json!({"runtime": "Flink", "snapshots": {"restore": both}});
            let mut spec: AnalyticsAppSpec = serde_json::from_value(spec).unwrap();
            let run =
                FlinkRun { has_worked, settings: json!({"restore": both}), ..FlinkRun::default() };
            let failed_digest = failed_digest.map(str::to_owned);
            reset_restore(
                &mut spec,
                &FlinkStatus { run: Some(run), failed_digest, ..FlinkStatus::default() },
            );
            json!(spec.snapshots.unwrap().restore)
        };
        assert_eq!(
            [after(false, None), after(true, None), after(false, Some("x"))],
            [skip, Value::Null, Value::Null]
        );
    }
}
