//! Enhanced snapshots: savepoints that belong to an account. The operator does the work, and reports it in the resource
//! `AnalyticsSnapshot`.

pub(crate) mod description;
pub(crate) mod operation;
pub(crate) mod target;

use std::sync::Arc;

use aws_protocol::shapes::{OneOf, TextRule, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Identity, invalid_argument};
use model::StreamName;
use resource_catalog::EnhancedSnapshot;
use resources::analytics_snapshot::{BucketDirectory, SnapshotPhase};
use resources::{AnalyticsSnapshot, AnalyticsSnapshotSpec, AnalyticsSnapshotStatus};

use crate::errors::{SNAPSHOT, unsupported};
use crate::service::AnalyticsService;
use crate::texts::{ARN, BUCKET};

pub(crate) static SNAPSHOT_NAME: TextRule =
    TextRule::tested(1, 100, "[a-zA-Z0-9_.-]+", |text| text.parse::<StreamName>().is_ok());
/// AWS allows 200 characters, but the prefix of an export can be longer here.
static PREFIX: TextRule = TextRule::any(1, 1024);
pub(crate) const S3: OneOf = OneOf(&["S3"]);
/// The member in which an application stores whether it uses enhanced snapshots.
pub(crate) const MODE: &str = "SnapshotMode";

shapes! {
    /// AWS's `S3PrefixLocation`.
    Location {
        BucketARN: String, Always, ARN;
        KeyPrefix: String, Always, PREFIX;
    }

    /// AWS's `SnapshotEncryptionConfiguration`.
    Encryption {
        KeyType: String, Always, OneOf(&["AWS_OWNED_KEY", "CUSTOMER_MANAGED_KEY"]);
    }
}

impl Location {
    pub(crate) fn directory(given: Option<&Location>) -> Result<BucketDirectory, ApiError> {
        let Location { BucketARN: arn, KeyPrefix: prefix } = given.cloned().unwrap_or_default();
        let arn = arn.unwrap_or_default();
        let bucket = arn.strip_prefix(BUCKET).filter(|bucket| !bucket.contains('/'));
        let wrong = || invalid_argument(format!("BucketARN: {arn} is not the ARN of a bucket."));
        let bucket = bucket.ok_or_else(wrong)?.to_owned();
        Ok(BucketDirectory { bucket, prefix: prefix.unwrap_or_default() })
    }
}

impl Encryption {
    /// Whoever names a key must not believe that it protects the files.
    pub(crate) fn check_destination(given: Option<&Encryption>) -> Result<(), ApiError> {
        match given.and_then(|given| given.KeyType.as_deref()) {
            Some("CUSTOMER_MANAGED_KEY") => Err(unsupported(
                "DestinationEncryptionConfiguration: Leat uses no KMS keys. Remove this parameter, and let the bucket encrypt its objects.",
            )),
            _ => Ok(()),
        }
    }
}

pub(crate) fn arn(identity: &Identity, name: &StreamName) -> String {
    identity.arn("kinesisanalytics", format_args!("snapshot/{name}"))
}

/// The name in the ARN of an enhanced snapshot.
pub(crate) fn name_in(arn: &str) -> Option<StreamName> {
    arn.split_once(":kinesisanalytics:")?.1.split_once(":snapshot/")?.1.parse().ok()
}

pub(crate) fn all(service: &AnalyticsService) -> Vec<Arc<EnhancedSnapshot>> {
    service.snapshot_catalog().map(|catalog| catalog.list(None, usize::MAX)).unwrap_or_default()
}

/// The status, also before the operator has seen the snapshot or its deletion.
pub(crate) fn status(snapshot: &EnhancedSnapshot) -> AnalyticsSnapshotStatus {
    let mut status = snapshot.resource.status.clone().unwrap_or_default();
    if snapshot.resource.metadata.deletion_timestamp.is_some() {
        status.phase = SnapshotPhase::Deleting;
    }
    status
}

pub(crate) fn check_phase(
    snapshot: &EnhancedSnapshot,
    wanted: &[SnapshotPhase],
) -> Result<(), ApiError> {
    let phase = status(snapshot).phase;
    if wanted.contains(&phase) {
        return Ok(());
    }
    let phase = format!("{phase:?}").to_uppercase();
    let message = format!("Snapshot {} is {phase}.", snapshot.name);
    Err(ApiError::new(ErrorCode::ResourceInUseException, message))
}

pub(crate) async fn create(
    service: &AnalyticsService,
    name: StreamName,
    spec: AnalyticsSnapshotSpec,
) -> Result<Arc<EnhancedSnapshot>, ApiError> {
    if name.as_str().starts_with("SYSTEMSNAPSHOT") {
        return Err(invalid_argument("SnapshotName must not begin with SYSTEMSNAPSHOT."));
    }
    let resource = AnalyticsSnapshot::new(name.as_str(), spec);
    let created = service.snapshot_catalog()?.create(EnhancedSnapshot { name, resource }).await;
    created.map_err(|error| SNAPSHOT.not_changed(&error, service.identity()))
}

/// The URL of the savepoint that a `SnapshotArn` names: that of an enhanced snapshot, or a directory in a bucket.
pub(crate) fn url_of(service: &AnalyticsService, given: &str) -> Result<String, ApiError> {
    if let Some(path) = given.strip_prefix(BUCKET).filter(|path| path.contains('/')) {
        return Ok(format!("s3://{path}"));
    }
    let name = name_in(given).filter(|name| arn(service.identity(), name) == given);
    let name = name.ok_or_else(|| {
        invalid_argument(format!(
            "SnapshotArn: {given} is neither a snapshot of this account nor {BUCKET}BUCKET/PREFIX."
        ))
    })?;
    let found = service.snapshot_catalog()?.get(&name);
    let found = found.ok_or_else(|| SNAPSHOT.not_found(&name, service.identity()))?;
    check_phase(&found, &[SnapshotPhase::Ready])?;
    Ok(status(&found).location.unwrap_or_default())
}

/// The inverse of [`url_of`]. `None` for the name of an application's snapshot.
pub(crate) fn arn_of(service: &AnalyticsService, url: &str) -> Option<String> {
    let (_, path) = url.split_once("://")?;
    let found = all(service).into_iter().find(|it| status(it).location.as_deref() == Some(url));
    Some(found.map_or_else(|| format!("{BUCKET}{path}"), |it| arn(service.identity(), &it.name)))
}
