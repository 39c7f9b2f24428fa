//! The parts of an application's spec that concern its run.

use std::time::Duration;

use analytics::Type;
use model::UnixMillis;
use resource_catalog::Application;
use resources::analytics_app::{AnalyticsAppSpec, Checkpointing, SqlApp};
use twox_hash::XxHash64;

use crate::progress::RestoreRequest;

/// What an application does. After a change, it must be started again.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Settings {
    pub(crate) name: String,
    /// A resource that is restored from a backup has a new time.
    pub(crate) created: UnixMillis,
    pub(crate) sql: SqlApp,
    /// When this text changes, the application begins anew.
    pub(crate) reset_time: Option<String>,
    /// When this changes, the application returns to a snapshot.
    pub(crate) restore: Option<RestoreRequest>,
    pub(crate) allows_other_code: bool,
    /// More state is spilled to files.
    pub(crate) memory_bytes_max: usize,
    pub(crate) checkpointing: Checkpointing,
    /// The version of an application with reference tables. Each version reads them again.
    tables_version: Option<u64>,
}

/// The snapshots that an application takes and keeps. They can change while it runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SnapshotSettings {
    pub(crate) take: Option<String>,
    /// The snapshot to return to.
    pub(crate) restore: Option<String>,
    pub(crate) interval: Option<Duration>,
    pub(crate) count_max: usize,
    pub(crate) application_version: u64,
}

impl Settings {
    #[must_use]
    pub(crate) fn new(application: &Application, memory_bytes_max: usize) -> Settings {
        let Application { name, created, spec, application_version: version, .. } = application;
        let mut tables = spec.sql.iter().flat_map(|sql| &sql.reference_data_sources).flatten();
        let restore = spec.snapshots.as_ref().and_then(|snapshots| snapshots.restore.as_ref());
        Settings {
            name: name.to_string(),
            created: *created,
            sql: spec.sql.clone().unwrap_or_default(),
            reset_time: spec.reset_time.clone(),
            restore: restore.and_then(|it| {
                Some(RestoreRequest {
                    name: it.snapshot_name.clone()?,
                    time: it.request_time.clone(),
                })
            }),
            allows_other_code: restore.is_some_and(|it| it.allow_non_restored_state == Some(true)),
            memory_bytes_max,
            checkpointing: spec.checkpointing.clone().unwrap_or_default(),
            tables_version: tables.next().map(|_| *version),
        }
    }

    /// A hash of the settings on which the state of the engine depends. It is stored, so it must not change between versions.
    pub(crate) fn state_hash(&self) -> u64 {
        let SqlApp { code, dialect, inputs, reference_data_sources, outputs: _ } = &self.sql;
        let inputs = inputs.iter().map(|it| {
            (&it.name_prefix, &it.stream, &it.delivery_stream, it.parallelism, &it.schema)
        });
        let tables =
            reference_data_sources.iter().flatten().map(|it| (&it.table_name, &it.schema.columns));
        let text = serde_json::to_vec(&(
            code,
            dialect,
            inputs.collect::<Vec<_>>(),
            tables.collect::<Vec<_>>(),
        ));
        // Earlier versions of Leat stored such a column with one digit.
        let mut columns = self.sql.inputs.iter().flat_map(|input| &input.schema.columns);
        let has_wider_column = columns
            .any(|it| it.sql_type.parse::<Type>().is_ok_and(|kind| kind.is_discovered_decimal()));
        XxHash64::oneshot(has_wider_column.into(), &text.unwrap_or_default())
    }

    pub(crate) fn has_checkpoints(&self) -> bool {
        self.checkpointing.enabled != Some(false)
    }
}

impl SnapshotSettings {
    #[must_use]
    pub(crate) fn new(spec: &AnalyticsAppSpec, application_version: u64) -> SnapshotSettings {
        let snapshots = spec.snapshots.clone().unwrap_or_default();
        let deleted = snapshots.delete.unwrap_or_default();
        SnapshotSettings {
            take: snapshots.take.filter(|name| !deleted.contains(name)),
            restore: snapshots.restore.and_then(|restore| restore.snapshot_name),
            interval: snapshots.interval_seconds.map(|seconds| Duration::from_secs(seconds.into())),
            count_max: snapshots.count_max.unwrap_or(10) as usize,
            application_version,
        }
    }
}
