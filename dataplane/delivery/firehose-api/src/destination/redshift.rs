//! A Redshift table. Records are written to a bucket, from which Redshift loads them.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, shapes};
use resources::delivery_stream::{BackupMode, RedshiftDestination, S3Destination};
use resources::pods::SecretRef;

use super::backup::{self, BUCKETS};
use super::{Destination, DestinationKind, S3};
use crate::buffering::BufferingHints;
use crate::draft::{CloudWatchLoggingOptions, DescribedStream, Draft, RetryOptions, set, set_text};
use crate::errors::invalid_argument;
use crate::processing::ProcessingConfiguration;
use crate::secrets::{SecretsManagerConfiguration, resolve_secret};
use crate::texts::{COPY_TEXT, JDBC_URL, PASSWORD, ROLE_ARN, TABLE_NAME, USERNAME};

const BUCKET: &str = "S3Configuration";
const BACKUP: &str = "S3BackupConfiguration";
const LOGGING: &str = "CloudWatchLoggingOptions";
const USERNAME_KEY: &str = "redshift-username";
const PASSWORD_KEY: &str = "redshift-password";

shapes! {
    /// AWS's `RedshiftDestinationConfiguration`, its update and its description.
    Redshift {
        RoleARN: String, OnCreate, ROLE_ARN;
        ClusterJDBCURL: String, OnCreate, JDBC_URL;
        CopyCommand: CopyCommand, OnCreate, Nested;
        Username: String, Never, USERNAME;
        #[serde(skip_serializing)]
        Password: String, Never, PASSWORD;
        RetryOptions: RetryOptions, Never, Nested;
        S3Configuration / "S3Update" / "S3DestinationDescription": S3, OnCreate, Nested;
        ProcessingConfiguration: ProcessingConfiguration, Never, Nested;
        S3BackupMode: String, Never, OneOf(BUCKETS.0);
        S3BackupConfiguration / "S3BackupUpdate" / "S3BackupDescription": S3, Never, Nested;
        CloudWatchLoggingOptions: CloudWatchLoggingOptions, Never, Nested;
        SecretsManagerConfiguration: SecretsManagerConfiguration, Never, Nested;
    }

    CopyCommand {
        DataTableName: String, Always, TABLE_NAME;
        DataTableColumns: String, Never, COPY_TEXT;
        CopyOptions: String, Never, COPY_TEXT;
    }
}

impl Destination for Redshift {
    fn kind(&self) -> DestinationKind {
        DestinationKind::Redshift
    }

    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let mut redshift = draft.spec().destination.redshift.take().unwrap_or_default();
        let before = redshift.s3.clone();
        if let Some(url) = &self.ClusterJDBCURL {
            redshift.cluster_jdbc_url = Some(url.clone());
            // The AWS API cannot express the Data API: a JDBC URL means a direct connection.
            redshift.data_api = None;
        }
        if let Some(copy) = &self.CopyCommand {
            let command = &mut redshift.copy_command;
            set(&mut command.data_table_name, copy.DataTableName.as_ref());
            set_text(&mut command.data_table_columns, copy.DataTableColumns.as_ref());
            set_text(&mut command.copy_options, copy.CopyOptions.as_ref());
        }
        self.apply_credentials(&mut redshift, draft)?;
        if let Some(s3) = &self.S3Configuration {
            s3.apply(BUCKET, &mut redshift.s3, draft)?;
            // A batch is an object in this bucket, so its hints are those of the delivery stream.
            BufferingHints::apply(s3.BufferingHints.as_ref(), draft);
        }
        draft.set_aws_only("RoleARN", self.RoleARN.as_ref());
        RetryOptions::apply(self.RetryOptions.as_ref(), draft);
        ProcessingConfiguration::apply(self.ProcessingConfiguration.as_ref(), draft)?;
        CloudWatchLoggingOptions::apply(self.CloudWatchLoggingOptions.as_ref(), LOGGING, draft)?;
        self.apply_backup(&before, &redshift.s3, draft)?;
        draft.spec().destination.redshift = Some(redshift);
        Ok(())
    }
}

impl Redshift {
    /// Failed records go to the bucket that Redshift loads from, unless a backup bucket is configured.
    fn apply_backup(
        &self,
        before: &S3Destination,
        bucket: &S3Destination,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let was_all = backup::is_all(draft.spec().backup.as_ref());
        backup::apply_bucket(self.S3BackupConfiguration.as_ref(), BACKUP, draft)?;
        BUCKETS.apply(self.S3BackupMode.as_ref(), BackupMode::FailedOnly, draft)?;
        let backup = draft.spec().backup.get_or_insert_default();
        let is_given = self.S3BackupConfiguration.is_some();
        let uses_load_bucket = !is_given
            && backup.directory.is_none()
            && backup.s3.as_ref().is_none_or(|it| it == before);
        match (backup::is_all(Some(backup)), uses_load_bucket) {
            (true, true) if !was_all => Err(invalid_argument(
                "S3BackupConfiguration is required when S3BackupMode is Enabled.",
            )),
            (false, true) => {
                backup.s3 = Some(bucket.clone());
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn apply_credentials(
        &self,
        redshift: &mut RedshiftDestination,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let manager = self.SecretsManagerConfiguration.as_ref();
        if redshift.data_api.is_some() {
            let is_given = self.Username.is_some() || self.Password.is_some() || manager.is_some();
            return match is_given {
                false => Ok(()),
                true => Err(invalid_argument(
                    "ClusterJDBCURL is required with credentials: this delivery stream loads by the Redshift Data API.",
                )),
            };
        }
        let secret = SecretsManagerConfiguration::apply(manager, draft)?;
        let credentials = redshift.credentials.get_or_insert_default();
        let secret = secret.as_ref();
        let username =
            resolve_secret(secret, "username", self.Username.as_ref(), USERNAME_KEY, draft);
        set(&mut credentials.username_ref, username.as_ref());
        let password =
            resolve_secret(secret, "password", self.Password.as_ref(), PASSWORD_KEY, draft);
        set(&mut credentials.password_ref, password.as_ref());
        let is_missing = |secret: &SecretRef| secret.name.is_empty();
        if is_missing(&credentials.username_ref) || is_missing(&credentials.password_ref) {
            return Err(invalid_argument(
                "Username and Password are required, or an enabled SecretsManagerConfiguration.",
            ));
        }
        Ok(())
    }

    pub(super) fn describe(described: &DescribedStream<'_>) -> Option<Redshift> {
        let redshift = described.spec().destination.redshift.as_ref()?;
        let copy = &redshift.copy_command;
        let user = redshift.credentials.as_ref().map(|it| &it.username_ref);
        let manager = SecretsManagerConfiguration::describe(described, user);
        let hints = BufferingHints::describe(described);
        let is_all = backup::is_all(described.spec().backup.as_ref());
        Some(Redshift {
            RoleARN: described.aws_only("RoleARN"),
            ClusterJDBCURL: redshift.cluster_jdbc_url.clone(),
            CopyCommand: Some(CopyCommand {
                DataTableName: Some(copy.data_table_name.clone()),
                DataTableColumns: copy.data_table_columns.clone(),
                CopyOptions: copy.copy_options.clone(),
            }),
            Username: user.and_then(|user| described.secret(user)),
            Password: None,
            RetryOptions: RetryOptions::describe(described),
            S3Configuration: Some(S3::describe(described, BUCKET, &redshift.s3, hints)),
            ProcessingConfiguration: ProcessingConfiguration::describe(described),
            S3BackupMode: BUCKETS.describe(described),
            S3BackupConfiguration: backup::describe_bucket(described, BACKUP).filter(|_| is_all),
            CloudWatchLoggingOptions: CloudWatchLoggingOptions::describe(described, LOGGING),
            SecretsManagerConfiguration: manager,
        })
    }
}
