//! The S3 backup of a destination: its mode and its bucket.

use aws_protocol::ApiError;
use resources::delivery_stream::{Backup, BackupBuffering, BackupMode, S3Destination};

use super::S3;
use crate::buffering::BufferingHints;
use crate::draft::{DescribedStream, Draft, saturating_u32};
use crate::errors::invalid_argument;

/// The two values of `S3BackupMode` of a destination: back up failed records only, or all records.
pub(crate) struct BackupModeNames(pub(crate) &'static [&'static str; 2]);

pub(crate) const DOCUMENTS: BackupModeNames =
    BackupModeNames(&["FailedDocumentsOnly", "AllDocuments"]);
pub(crate) const EVENTS: BackupModeNames = BackupModeNames(&["FailedEventsOnly", "AllEvents"]);
pub(crate) const DATA: BackupModeNames = BackupModeNames(&["FailedDataOnly", "AllData"]);
/// For S3, and for Redshift, which loads records from a bucket.
pub(crate) const BUCKETS: BackupModeNames = BackupModeNames(&["Disabled", "Enabled"]);

pub(crate) fn is_all(backup: Option<&Backup>) -> bool {
    backup.is_some_and(|backup| backup.mode == Some(BackupMode::AllRecords))
}

impl BackupModeNames {
    /// Sets the mode. `rest` is the mode for the first of the two values.
    pub(crate) fn apply(
        &self,
        given: Option<&String>,
        rest: BackupMode,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let [_, all] = self.0;
        let Some(name) = given else { return Ok(()) };
        let backup = draft.spec().backup.get_or_insert_default();
        let was_all = is_all(Some(backup));
        match (was_all, name == all) {
            (true, false) => {
                let what = format!("S3BackupMode cannot be changed from {all} to {name}.");
                return Err(invalid_argument(what));
            }
            (_, true) => backup.mode = Some(BackupMode::AllRecords),
            (false, false) => backup.mode = Some(rest),
        }
        Ok(())
    }

    pub(crate) fn describe(&self, described: &DescribedStream<'_>) -> Option<String> {
        let [failed, all] = self.0;
        let name = if is_all(described.spec().backup.as_ref()) { all } else { failed };
        Some((*name).to_owned())
    }
}

/// Sets the backup bucket.
pub(crate) fn apply_bucket(
    given: Option<&S3>,
    member: &str,
    draft: &mut Draft<'_>,
) -> Result<(), ApiError> {
    let Some(s3) = given else { return Ok(()) };
    let mut bucket = backup_bucket(draft);
    s3.apply(member, &mut bucket, draft)?;
    let stored = draft.take_aws_only::<BufferingHints>(&earlier_hints(member));
    let backup = draft.spec().backup.get_or_insert_default();
    let hints = s3.BufferingHints.clone().or(stored).unwrap_or_default();
    if let (Some(mib), Some(seconds)) = (hints.SizeInMBs, hints.IntervalInSeconds) {
        backup.buffering = Some(BackupBuffering {
            size_mib: saturating_u32(mib),
            interval_seconds: saturating_u32(seconds),
        });
    }
    (backup.s3, backup.directory) = (Some(bucket), None);
    Ok(())
}

/// The member in which earlier versions stored the hints, which had no effect.
fn earlier_hints(member: &str) -> String {
    format!("{member}.BufferingHints")
}

fn backup_bucket(draft: &mut Draft<'_>) -> S3Destination {
    draft.spec().backup.as_mut().and_then(|backup| backup.s3.take()).unwrap_or_default()
}

pub(crate) fn describe_bucket(described: &DescribedStream<'_>, member: &str) -> Option<S3> {
    let backup = described.spec().backup.as_ref()?;
    let bucket = backup.s3.as_ref()?;
    let hints = backup.buffering.as_ref().map(|it| BufferingHints {
        SizeInMBs: Some(it.size_mib.into()),
        IntervalInSeconds: Some(it.interval_seconds.into()),
    });
    let hints = hints.or_else(|| described.aws_only(&earlier_hints(member)));
    Some(S3::describe(described, member, bucket, hints))
}
