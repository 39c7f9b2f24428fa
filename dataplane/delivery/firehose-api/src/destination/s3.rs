//! `S3DestinationConfiguration`: the older way to configure a bucket, and the bucket of other destinations.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, shapes};
use resources::delivery_stream::S3Destination;

use super::{Destination, DestinationKind};
use crate::buffering::{BufferingHints, HintLimits};
use crate::draft::{
    CloudWatchLoggingOptions, DescribedStream, Draft, enum_name, set_enum, set_text,
};
use crate::errors::invalid_argument;
use crate::texts::{BUCKET_ARN, BUCKET_KEY_ARN, PREFIX, ROLE_ARN};

pub(super) const COMPRESSIONS: OneOf =
    OneOf(&["UNCOMPRESSED", "GZIP", "ZIP", "Snappy", "HADOOP_SNAPPY"]);
pub(super) const HINTS: HintLimits = HintLimits(128, 900);

shapes! {
    /// AWS's `S3DestinationConfiguration`, its update and its description.
    S3 {
        RoleARN: String, OnCreate, ROLE_ARN;
        BucketARN: String, OnCreate, BUCKET_ARN;
        Prefix: String, Never, PREFIX;
        ErrorOutputPrefix: String, Never, PREFIX;
        BufferingHints: BufferingHints, Never, HINTS;
        CompressionFormat: String, Never, COMPRESSIONS;
        EncryptionConfiguration: EncryptionConfiguration, Never, Nested;
        CloudWatchLoggingOptions: CloudWatchLoggingOptions, Never, Nested;
    }

    EncryptionConfiguration {
        NoEncryptionConfig: String, Never, OneOf(&["NoEncryption"]);
        KMSEncryptionConfig: KmsEncryptionConfig, Never, Nested;
    }

    KmsEncryptionConfig {
        AWSKMSKeyARN: String, Always, BUCKET_KEY_ARN;
    }
}

impl Destination for S3 {
    fn kind(&self) -> DestinationKind {
        DestinationKind::S3
    }

    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let mut bucket = draft.spec().destination.s3.take().unwrap_or_default();
        S3::apply(self, "", &mut bucket, draft)?;
        draft.spec().destination.s3 = Some(bucket);
        BufferingHints::apply(self.BufferingHints.as_ref(), draft);
        Ok(())
    }
}

/// The path of a member of a bucket. `bucket` is empty when the bucket is the destination itself.
fn path(bucket: &str, member: &str) -> String {
    if bucket.is_empty() { member.to_owned() } else { format!("{bucket}.{member}") }
}

impl S3 {
    /// Writes the members to `bucket`, except for the buffering hints.
    pub(crate) fn apply(
        &self,
        member: &str,
        bucket: &mut S3Destination,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        if let Some(arn) = &self.BucketARN {
            let name = arn.rsplit_once(":::").map_or(arn.as_str(), |(_, name)| name);
            name.clone_into(&mut bucket.bucket);
        }
        if let Some(prefix) = &self.Prefix {
            bucket.prefix = Some(prefix.clone());
        }
        set_text(&mut bucket.error_output_prefix, self.ErrorOutputPrefix.as_ref());
        set_enum(&mut bucket.compression, self.CompressionFormat.as_ref())?;
        if let Some(encryption) = &self.EncryptionConfiguration {
            bucket.kms_key_arn = encryption.key_arn()?;
        }
        BufferingHints::check_both(self.BufferingHints.as_ref())?;
        draft.set_aws_only(&path(member, "RoleARN"), self.RoleARN.as_ref());
        let logging = path(member, "CloudWatchLoggingOptions");
        CloudWatchLoggingOptions::apply(self.CloudWatchLoggingOptions.as_ref(), &logging, draft)
    }

    /// Describes a bucket, with AWS's default hints when it has none.
    pub(crate) fn describe(
        described: &DescribedStream<'_>,
        member: &str,
        bucket: &S3Destination,
        hints: Option<BufferingHints>,
    ) -> S3 {
        let logging = path(member, "CloudWatchLoggingOptions");
        S3 {
            RoleARN: described.aws_only(&path(member, "RoleARN")),
            BucketARN: Some(format!("arn:aws:s3:::{}", bucket.bucket)),
            Prefix: bucket.prefix.clone(),
            ErrorOutputPrefix: bucket.error_output_prefix.clone(),
            BufferingHints: hints.or_else(|| Some(BufferingHints::bucket_defaults())),
            CompressionFormat: enum_name(&bucket.compression.unwrap_or_default()),
            EncryptionConfiguration: Some(EncryptionConfiguration::describe(bucket)),
            CloudWatchLoggingOptions: CloudWatchLoggingOptions::describe(described, &logging),
        }
    }
}

impl EncryptionConfiguration {
    fn key_arn(&self) -> Result<Option<String>, ApiError> {
        match (&self.NoEncryptionConfig, &self.KMSEncryptionConfig) {
            (Some(_), Some(_)) => Err(invalid_argument(
                "EncryptionConfiguration has NoEncryptionConfig or KMSEncryptionConfig, not both.",
            )),
            (_, Some(kms)) => Ok(kms.AWSKMSKeyARN.clone()),
            (_, None) => Ok(None),
        }
    }

    fn describe(bucket: &S3Destination) -> EncryptionConfiguration {
        let kms = bucket.kms_key_arn.clone();
        EncryptionConfiguration {
            NoEncryptionConfig: kms.is_none().then(|| "NoEncryption".to_owned()),
            KMSEncryptionConfig: kms.map(|arn| KmsEncryptionConfig { AWSKMSKeyARN: Some(arn) }),
        }
    }
}
