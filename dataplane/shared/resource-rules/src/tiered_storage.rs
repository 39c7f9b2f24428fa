//! The tiered storage of a stream, from its own fields and the default of the installation.

use std::time::Duration;

use resources::tiered_storage::TieredStorage;
use resources::{AnalyticsAppSpec, DeletionPolicy, LeaseTableSpec, Stream};
use serde::Deserialize;

use crate::bucket_location::BucketLocation;
use crate::manifest::Manifest;
use crate::validate::{Refusals, SpecError, check_tiered_storage};

/// The environment variable with the default of a cluster, for [`parse_cluster_default`].
pub const VARIABLE: &str = "LEAT_TIERED_STORAGE";
const LOCAL_HOURS: u32 = 6;
const UPLOAD_INTERVAL_SECONDS: u32 = 60;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TierSettings {
    pub location: BucketLocation,
    /// `None` if new records are not uploaded.
    pub upload_interval: Option<Duration>,
    pub local_age: Duration,
    pub local_bytes: Option<u64>,
    /// True if the objects stay when the stream is deleted.
    pub retains_objects: bool,
}

/// The fields of a stream that decide on its tiered storage.
#[derive(Clone, Copy, Debug, Default)]
pub struct StreamFields<'a> {
    pub tiered_storage: Option<&'a TieredStorage>,
    /// True with `storage.retentionBytesPerShard`.
    pub has_size_limit: bool,
    /// True if `storage.deletionPolicy` is `Retain`.
    pub retains_data: bool,
}

impl TierSettings {
    /// Of the streams that store another resource, only those of lease tables get the default.
    #[must_use]
    pub fn of(stream: &Stream, default: Option<&TieredStorage>) -> Option<TierSettings> {
        let storage = stream.spec.storage.as_ref();
        let fields = StreamFields {
            tiered_storage: stream.spec.tiered_storage.as_ref(),
            has_size_limit: storage.is_some_and(|it| it.retention_bytes_per_shard.is_some()),
            retains_data: storage.and_then(|it| it.deletion_policy) == Some(DeletionPolicy::Retain),
        };
        TierSettings::resolve(
            fields,
            default.filter(|_| !stream.has_owner_resource() || stream.stores_table()),
        )
    }

    /// Each of the stream's fields overrides that of the default. Returns `None` if neither names a bucket. A stream with
    /// `retentionBytesPerShard` uploads nothing, because it has asked for its old records to be deleted.
    #[must_use]
    pub fn resolve(
        stream: StreamFields<'_>,
        default: Option<&TieredStorage>,
    ) -> Option<TierSettings> {
        let StreamFields { tiered_storage: own, has_size_limit, retains_data } = stream;
        let both = || own.into_iter().chain(default);
        let location = both().find_map(|it| BucketLocation::of(it.bucket_fields()))?;
        let is_enabled = both().next()?.enabled != Some(false) && !has_size_limit;
        let seconds = both().find_map(|it| it.upload_interval_seconds);
        let seconds = seconds.unwrap_or(UPLOAD_INTERVAL_SECONDS);
        let hours = both().find_map(|it| it.local_hours).unwrap_or(LOCAL_HOURS);
        let policy = both().find_map(|it| it.deletion_policy);
        Some(TierSettings {
            retains_objects: retains_data || policy == Some(DeletionPolicy::Retain),
            location,
            upload_interval: is_enabled.then(|| Duration::from_secs(seconds.into())),
            local_age: Duration::from_hours(hours.into()),
            local_bytes: both().find_map(|it| it.local_bytes_per_shard),
        })
    }
}

/// The part of the installation's default bucket for the state of SQL applications.
#[must_use]
pub fn sql_state_default(default: Option<&TieredStorage>) -> Option<TierSettings> {
    let mut settings = TierSettings::resolve(StreamFields::default(), default)
        .filter(|it| it.upload_interval.is_some())?;
    settings.location.prefix.push_str("analytics/");
    Some(settings)
}

/// True if the deletion of an application has to erase a folder in the default bucket.
#[must_use]
pub fn has_state_to_erase(app: &AnalyticsAppSpec, default: Option<&TieredStorage>) -> bool {
    app.sql.is_some() && sql_state_default(default).is_some_and(|it| !it.retains_objects)
}

/// Refuses the tiered storage of a stream that would have no effect, because no bucket is named.
///
/// # Errors
/// The error of the field.
pub fn require_bucket(
    own: Option<&TieredStorage>,
    is_restored: bool,
    default: Option<&TieredStorage>,
) -> Result<(), SpecError> {
    let is_wanted = is_restored || own.is_some_and(|it| it.enabled != Some(false));
    let names_bucket = |it: &TieredStorage| BucketLocation::of(it.bucket_fields()).is_some();
    if is_wanted && !own.into_iter().chain(default).any(names_bucket) {
        return Err(no_bucket("spec.tieredStorage"));
    }
    Ok(())
}

/// Refuses the restore of a lease table in an installation without a default.
///
/// # Errors
/// The error of the field.
pub fn require_table_bucket(
    table: &LeaseTableSpec,
    default: Option<&TieredStorage>,
) -> Result<(), SpecError> {
    if table.restore_from.is_some() && default.is_none() {
        let what = "the installation has no default bucket; set the chart's tieredStorage, or --tiered-storage";
        return Err(SpecError { field: "spec.restoreFrom".into(), what: what.to_owned() });
    }
    Ok(())
}

pub(crate) fn no_bucket(field: &'static str) -> SpecError {
    let what = "names no bucket, and the installation has no default; set s3, gcs or azureBlob";
    SpecError { field: field.into(), what: what.to_owned() }
}

/// Parses the default of an installation: the key `tieredStorage` of a YAML file, as in the values of the chart.
///
/// # Errors
/// The file has no valid default.
pub fn parse_default(file: &[u8]) -> Result<TieredStorage, String> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase", expecting = "a mapping with the key `tieredStorage`")]
    struct Values {
        tiered_storage: TieredStorage,
    }
    let yaml = Manifest::decode(file).map_err(|error| error.to_string())?;
    let Values { tiered_storage } = serde_yaml::from_str(&yaml).map_err(|it| it.to_string())?;
    checked_default(tiered_storage)
}

/// Parses the value `tieredStorage` of the chart, as JSON.
///
/// # Errors
/// The value is invalid.
pub fn parse_cluster_default(json: &str) -> Result<TieredStorage, String> {
    let default: TieredStorage =
        serde_json::from_str(json).map_err(|it| format!("tieredStorage: {it}"))?;
    match default.directory {
        Some(_) => Err("tieredStorage.directory is for leat standalone; use a bucket".to_owned()),
        None => checked_default(default),
    }
}

/// Gives a namespace its own folder in the default bucket, to which its credentials can be limited.
#[must_use]
pub fn for_namespace(mut default: TieredStorage, namespace: &str) -> TieredStorage {
    let TieredStorage { s3, gcs, azure_blob, .. } = &mut default;
    let prefixes = [
        s3.as_mut().map(|it| &mut it.prefix),
        gcs.as_mut().map(|it| &mut it.prefix),
        azure_blob.as_mut().map(|it| &mut it.prefix),
    ];
    for prefix in prefixes.into_iter().flatten() {
        *prefix = Some(format!("{}{namespace}/", prefix.as_deref().unwrap_or_default()));
    }
    default
}

fn checked_default(tiered_storage: TieredStorage) -> Result<TieredStorage, String> {
    let mut refusals = Refusals::default();
    check_tiered_storage("tieredStorage", &tiered_storage, &mut refusals);
    let lacks_bucket = BucketLocation::of(tiered_storage.bucket_fields()).is_none();
    refusals.refuse_if(lacks_bucket, "tieredStorage", "names no bucket; set s3, gcs or azureBlob");
    let errors = Vec::from_iter(refusals.into_errors().iter().map(ToString::to_string));
    if errors.is_empty() { Ok(tiered_storage) } else { Err(errors.join("; ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(yaml: &str) -> TieredStorage {
        serde_yaml::from_str(yaml).unwrap()
    }

    #[test]
    fn the_fields_of_a_stream_override_the_default() {
        let default =
            parse("{s3: {bucket: all, prefix: leat/}, localHours: 2, localBytesPerShard: 5000000}");
        let resolve = |own: Option<&str>, has_size_limit| {
            let own = own.map(parse);
            let stream =
                StreamFields { tiered_storage: own.as_ref(), has_size_limit, retains_data: false };
            let it = TierSettings::resolve(stream, Some(&default)).unwrap();
            let seconds = it.upload_interval.map(|it| it.as_secs());
            (it.location.folder("s", 1), seconds, it.local_age.as_secs() / 3600, it.local_bytes)
        };
        let (folder, bytes) = ("leat/s-0000000000000001".to_owned(), Some(5_000_000));
        assert_eq!(resolve(None, false), (folder.clone(), Some(60), 2, bytes));
        assert_eq!(resolve(None, true), (folder.clone(), None, 2, bytes));
        assert_eq!(resolve(Some("{enabled: false}"), false), (folder, None, 2, bytes));
        let own = "{gcs: {bucket: own}, localHours: 0, uploadIntervalSeconds: 5}";
        assert_eq!(resolve(Some(own), false), ("s-0000000000000001".to_owned(), Some(5), 0, bytes));
    }

    #[test]
    fn a_default_that_is_not_enabled_serves_only_the_streams_that_ask() {
        let default = parse("{enabled: false, s3: {bucket: all}}");
        let uploads = |own: Option<&TieredStorage>| {
            let stream = StreamFields { tiered_storage: own, ..StreamFields::default() };
            TierSettings::resolve(stream, Some(&default)).unwrap().upload_interval.is_some()
        };
        assert_eq!([uploads(None), uploads(Some(&parse("{}")))], [false, true]);
    }

    #[test]
    fn the_most_specific_deletion_policy_counts() {
        let retains = |own: &str, retains_data, default: &str| {
            let (own, default) =
                (parse(own), parse(&format!("{{s3: {{bucket: all}}, {default}}}")));
            let stream =
                StreamFields { tiered_storage: Some(&own), retains_data, has_size_limit: false };
            TierSettings::resolve(stream, Some(&default)).unwrap().retains_objects
        };
        assert!(!retains("{}", false, ""));
        assert!(
            retains("{}", true, "deletionPolicy: Delete")
                && retains("{}", false, "deletionPolicy: Retain")
        );
        assert!(!retains("{deletionPolicy: Delete}", false, "deletionPolicy: Retain"));
    }

    #[test]
    fn a_url_or_a_folder_is_no_name_of_a_bucket() {
        for name in ["s3://recs", "recs/sub", "My Recs"] {
            let yaml = format!("tieredStorage: {{s3: {{bucket: '{name}'}}}}");
            let error = parse_default(yaml.as_bytes()).unwrap_err();
            assert!(error.starts_with("tieredStorage.s3.bucket: write only its name"), "{error}");
        }
        assert!(parse_default(b"tieredStorage: {directory: {path: /mnt/old records}}").is_ok());
    }

    #[test]
    fn settings_without_any_bucket_are_refused() {
        let error = require_bucket(Some(&parse("{localHours: 1}")), false, None).unwrap_err();
        assert_eq!(error.field, "spec.tieredStorage");
        assert_eq!(require_bucket(Some(&parse("{enabled: false}")), false, None), Ok(()));
        assert!(require_bucket(None, true, None).is_err());
        let error = parse_default(b"tieredStorage: {uploadIntervalSeconds: 1}").unwrap_err();
        assert!(
            error.contains("tieredStorage.uploadIntervalSeconds") && error.contains("no bucket"),
            "{error}"
        );
    }
}
