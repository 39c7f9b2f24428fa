//! The version of an analytics application in the AWS API, and the requests in its spec that are carried out once.

use std::collections::BTreeMap;

use resources::AnalyticsApp;
use resources::analytics_app::{AnalyticsAppSpec, FlinkRun, Restore, Snapshots};

use crate::names;

/// The part of a spec that makes a version of the application: what it does, but neither its state nor
/// its pods.
#[must_use]
pub fn versioned_spec(spec: &AnalyticsAppSpec) -> AnalyticsAppSpec {
    let mut versioned = AnalyticsAppSpec {
        application_name: None,
        state: None,
        reset_time: None,
        pool: None,
        pods: None,
        storage: None,
        tags: BTreeMap::new(),
        ..spec.clone()
    };
    // Starting an application sets this field, and does not change its version.
    for input in versioned.sql.iter_mut().flat_map(|sql| &mut sql.inputs) {
        input.starting_position = None;
    }
    // Nor does taking, deleting or restoring a snapshot.
    if let Some(snapshots) = &mut versioned.snapshots {
        *snapshots = without_requests(snapshots);
    }
    versioned.snapshots = versioned.snapshots.filter(|it| *it != Snapshots::default());
    versioned
}

/// The settings of snapshots, without requests that are carried out once.
fn without_requests(snapshots: &Snapshots) -> Snapshots {
    Snapshots {
        take: None,
        delete: None,
        restore: None,
        skip: None,
        roll_back: None,
        ..snapshots.clone()
    }
}

/// The field `snapshots.restore` with which a run was started.
#[must_use]
pub fn restore_of_run(run: &FlinkRun) -> Option<Restore> {
    serde_json::from_value(run.settings["restore"].clone()).ok()
}

/// The restore in the spec of an application on Flink, unless `worked`, the last run that has worked, was started with it.
/// `allowNonRestoredState` does not make another request.
#[must_use]
pub fn pending_restore<'a>(
    spec: &'a AnalyticsAppSpec,
    worked: Option<&FlinkRun>,
) -> Option<&'a Restore> {
    let request = |restore: Restore| Restore { allow_non_restored_state: None, ..restore };
    let done = worked.and_then(restore_of_run).map(request);
    let wanted = spec.snapshots.as_ref()?.restore.as_ref()?;
    (done != Some(request(wanted.clone()))).then_some(wanted)
}

/// The spec of an application that returns to an earlier version, which [`versioned_spec`] made.
#[must_use]
pub fn with_version(current: &AnalyticsAppSpec, version: AnalyticsAppSpec) -> AnalyticsAppSpec {
    let requests = current.snapshots.clone().unwrap_or_default();
    let earlier = version.snapshots.unwrap_or_default();
    let snapshots = Snapshots {
        enabled: earlier.enabled,
        interval_seconds: earlier.interval_seconds,
        count_max: earlier.count_max,
        ..requests
    };
    AnalyticsAppSpec {
        sql: version.sql,
        flink: version.flink,
        checkpointing: version.checkpointing,
        snapshots: Some(snapshots).filter(|it| *it != Snapshots::default()),
        ..current.clone()
    }
}

/// The hash in `status.applicationDigest`. When it changes, AWS's ApplicationVersionId increases.
#[must_use]
pub fn application_version_hash(spec: &AnalyticsAppSpec) -> String {
    names::hash(&serde_json::to_string(&versioned_spec(spec)).unwrap_or_default())
}

/// AWS's ApplicationVersionId. It includes a change of the spec that the operator has not processed
/// yet.
#[must_use]
pub fn application_version(app: &AnalyticsApp) -> u64 {
    let status = app.status.as_ref();
    let of_spec = match status
        .and_then(|status| Some((status.application_version?, &status.application_digest)))
    {
        Some((version, Some(hash))) if *hash == application_version_hash(&app.spec) => version,
        Some((version, _)) => version + 1,
        None => 1,
    };
    of_spec.max(requested_version(app).unwrap_or(0))
}

/// The version that the AWS API has made last. Each request makes one, also if the spec stays the same, or changes several
/// times before the operator sees it.
#[must_use]
pub fn requested_version(app: &AnalyticsApp) -> Option<u64> {
    let text = app.metadata.annotations.as_ref()?.get(names::APPLICATION_VERSION)?;
    text.parse::<u32>().ok().map(u64::from)
}
