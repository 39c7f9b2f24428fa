//! S3 with processing, format conversion, dynamic partitioning and backup.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, OneOf, shapes};
use resource_rules::delivery::partitions_max;
use resources::delivery_stream::{BackupMode, DeliveryStreamSpec};

use super::backup::{self, BUCKETS};
use super::s3::{COMPRESSIONS, EncryptionConfiguration, HINTS};
use super::{Destination, DestinationKind, S3};
use crate::buffering::BufferingHints;
use crate::conversion::DataFormatConversion;
use crate::draft::{
    CloudWatchLoggingOptions, DescribedStream, Draft, RetryOptions, saturating_u32, set_text,
};
use crate::errors::invalid_argument;
use crate::processing::ProcessingConfiguration;
use crate::texts::{BUCKET_ARN, FILE_EXTENSION, PREFIX, ROLE_ARN, TIME_ZONE};

const BACKUP: &str = "S3BackupConfiguration";
/// AWS's default, for descriptions only: Leat retries objects until the bucket accepts them.
const PARTITION_RETRY_SECONDS: u32 = 300;

shapes! {
    /// AWS's `ExtendedS3DestinationConfiguration`, its update and its description.
    ExtendedS3 {
        RoleARN: String, OnCreate, ROLE_ARN;
        BucketARN: String, OnCreate, BUCKET_ARN;
        Prefix: String, Never, PREFIX;
        ErrorOutputPrefix: String, Never, PREFIX;
        BufferingHints: BufferingHints, Never, HINTS;
        CompressionFormat: String, Never, COMPRESSIONS;
        EncryptionConfiguration: EncryptionConfiguration, Never, Nested;
        CloudWatchLoggingOptions: CloudWatchLoggingOptions, Never, Nested;
        ProcessingConfiguration: ProcessingConfiguration, Never, Nested;
        S3BackupMode: String, Never, OneOf(BUCKETS.0);
        S3BackupConfiguration / "S3BackupUpdate" / "S3BackupDescription": S3, Never, Nested;
        DataFormatConversionConfiguration: DataFormatConversion, Never, Nested;
        DynamicPartitioningConfiguration: DynamicPartitioningConfiguration, Never, Nested;
        FileExtension: String, Never, FILE_EXTENSION;
        CustomTimeZone: String, Never, TIME_ZONE;
    }

    DynamicPartitioningConfiguration {
        RetryOptions: RetryOptions, Never, Nested;
        Enabled: bool, Never, Anything;
    }
}

impl Destination for ExtendedS3 {
    fn kind(&self) -> DestinationKind {
        DestinationKind::S3
    }

    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let mut bucket = draft.spec().destination.s3.take().unwrap_or_default();
        self.as_plain().apply("", &mut bucket, draft)?;
        set_text(&mut bucket.file_extension, self.FileExtension.as_ref());
        set_text(&mut bucket.custom_time_zone, self.CustomTimeZone.as_ref());
        draft.spec().destination.s3 = Some(bucket);
        BufferingHints::apply(self.BufferingHints.as_ref(), draft);
        ProcessingConfiguration::apply(self.ProcessingConfiguration.as_ref(), draft)?;
        backup::apply_bucket(self.S3BackupConfiguration.as_ref(), BACKUP, draft)?;
        BUCKETS.apply(self.S3BackupMode.as_ref(), BackupMode::Disabled, draft)?;
        check_backup(draft)?;
        DataFormatConversion::apply(self.DataFormatConversionConfiguration.as_ref(), draft)?;
        DataFormatConversion::check_batch(draft)?;
        if let Some(given) = &self.DynamicPartitioningConfiguration {
            let partitioning = draft.spec().dynamic_partitioning.get_or_insert_default();
            partitioning.enabled = given.Enabled.or(partitioning.enabled);
            if let Some(seconds) = given.RetryOptions.as_ref().and_then(|it| it.DurationInSeconds) {
                partitioning.retry_duration_seconds = Some(saturating_u32(seconds));
            }
        }
        Ok(())
    }
}

/// Refuses a backup of all records without a bucket. The backup is disabled by default, as on AWS.
fn check_backup(draft: &mut Draft<'_>) -> Result<(), ApiError> {
    let Some(backup) = &mut draft.spec().backup else { return Ok(()) };
    if backup::is_all(Some(backup)) && backup.objects().is_none() {
        return Err(invalid_argument(
            "S3BackupConfiguration is required when S3BackupMode is Enabled.",
        ));
    }
    backup.mode.get_or_insert(BackupMode::Disabled);
    Ok(())
}

impl ExtendedS3 {
    /// The members that the older `S3DestinationConfiguration` has, too.
    pub(super) fn as_plain(&self) -> S3 {
        S3 {
            RoleARN: self.RoleARN.clone(),
            BucketARN: self.BucketARN.clone(),
            Prefix: self.Prefix.clone(),
            ErrorOutputPrefix: self.ErrorOutputPrefix.clone(),
            BufferingHints: self.BufferingHints.clone(),
            CompressionFormat: self.CompressionFormat.clone(),
            EncryptionConfiguration: self.EncryptionConfiguration.clone(),
            CloudWatchLoggingOptions: self.CloudWatchLoggingOptions.clone(),
        }
    }

    pub(super) fn describe(described: &DescribedStream<'_>) -> Option<ExtendedS3> {
        let spec = described.spec();
        let bucket = spec.destination.s3.as_ref()?;
        let plain = S3::describe(described, "", bucket, BufferingHints::describe(described));
        Some(ExtendedS3 {
            RoleARN: plain.RoleARN,
            BucketARN: plain.BucketARN,
            Prefix: plain.Prefix,
            ErrorOutputPrefix: plain.ErrorOutputPrefix,
            BufferingHints: plain.BufferingHints,
            CompressionFormat: plain.CompressionFormat,
            EncryptionConfiguration: plain.EncryptionConfiguration,
            CloudWatchLoggingOptions: plain.CloudWatchLoggingOptions,
            ProcessingConfiguration: ProcessingConfiguration::describe(described),
            S3BackupMode: BUCKETS.describe(described),
            S3BackupConfiguration: backup::describe_bucket(described, BACKUP),
            DataFormatConversionConfiguration: DataFormatConversion::describe(described),
            DynamicPartitioningConfiguration: describe_partitioning(spec),
            FileExtension: bucket.file_extension.clone(),
            CustomTimeZone: bucket.custom_time_zone.clone(),
        })
    }
}

fn describe_partitioning(spec: &DeliveryStreamSpec) -> Option<DynamicPartitioningConfiguration> {
    let partitioning = spec.dynamic_partitioning.as_ref()?;
    let seconds = partitioning.retry_duration_seconds.unwrap_or(PARTITION_RETRY_SECONDS);
    Some(DynamicPartitioningConfiguration {
        RetryOptions: Some(RetryOptions { DurationInSeconds: Some(i64::from(seconds)) }),
        Enabled: Some(partitions_max(spec).is_some()),
    })
}
