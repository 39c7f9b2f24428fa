//! A Snowflake table.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, OneOf, shapes};
use base64_simd::STANDARD;
use resources::delivery_stream::{BackupMode, SnowflakeDestination};
use resources::pods::SecretRef;

use super::backup::{self, DATA};
use super::{Destination, DestinationKind, S3};
use crate::buffering::{BufferingHints, HintLimits};
use crate::draft::{
    CloudWatchLoggingOptions, DescribedStream, Draft, RetryOptions, enum_name, set, set_enum,
};
use crate::errors::invalid_argument;
use crate::processing::ProcessingConfiguration;
use crate::secrets::{SecretsManagerConfiguration, resolve_secret};
use crate::texts::{ACCOUNT_URL, PASSPHRASE, PRIVATE_KEY, ROLE_ARN, SNOWFLAKE_NAME, VPCE_ID};

const BUCKET: &str = "S3Configuration";
const LOGGING: &str = "CloudWatchLoggingOptions";
const URL: &str = "AccountUrl";
const VPC: &str = "SnowflakeVpcConfiguration";
const ROLE: &str = "SnowflakeRoleConfiguration";
const KEY_KEY: &str = "snowflake-private-key";
const PASSPHRASE_KEY: &str = "snowflake-key-passphrase";
/// The length of a base64 line in PEM.
const PEM_LINE_CHARS: usize = 64;

shapes! {
    /// AWS's `SnowflakeDestinationConfiguration`, its update and its description.
    Snowflake {
        AccountUrl: String, OnCreate, ACCOUNT_URL;
        #[serde(skip_serializing)]
        PrivateKey: String, Never, PRIVATE_KEY;
        #[serde(skip_serializing)]
        KeyPassphrase: String, Never, PASSPHRASE;
        User: String, Never, SNOWFLAKE_NAME;
        Database: String, OnCreate, SNOWFLAKE_NAME;
        Schema: String, OnCreate, SNOWFLAKE_NAME;
        Table: String, OnCreate, SNOWFLAKE_NAME;
        SnowflakeRoleConfiguration: RoleConfiguration, Never, Nested;
        DataLoadingOption: String, Never, OneOf(&[
            "JSON_MAPPING", "VARIANT_CONTENT_MAPPING", "VARIANT_CONTENT_AND_METADATA_MAPPING",
        ]);
        MetaDataColumnName: String, Never, SNOWFLAKE_NAME;
        ContentColumnName: String, Never, SNOWFLAKE_NAME;
        SnowflakeVpcConfiguration: SnowflakeVpc, Never, Nested;
        CloudWatchLoggingOptions: CloudWatchLoggingOptions, Never, Nested;
        ProcessingConfiguration: ProcessingConfiguration, Never, Nested;
        RoleARN: String, OnCreate, ROLE_ARN;
        RetryOptions: RetryOptions, Never, Nested;
        S3BackupMode: String, Never, OneOf(DATA.0);
        S3Configuration / "S3Update" / "S3DestinationDescription": S3, OnCreate, Nested;
        SecretsManagerConfiguration: SecretsManagerConfiguration, Never, Nested;
        BufferingHints: BufferingHints, Never, HintLimits(128, 900);
    }

    /// AWS's `SnowflakeRoleConfiguration`.
    RoleConfiguration {
        Enabled: bool, Never, Anything;
        SnowflakeRole: String, Never, SNOWFLAKE_NAME;
    }

    /// AWS's `SnowflakeVpcConfiguration`.
    SnowflakeVpc {
        PrivateLinkVpceId: String, Always, VPCE_ID;
    }
}

impl Destination for Snowflake {
    fn kind(&self) -> DestinationKind {
        DestinationKind::Snowflake
    }

    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let mut snowflake = draft.spec().destination.snowflake.take().unwrap_or_default();
        if let Some(url) = &self.AccountUrl {
            let has_scheme = url.contains("://");
            let scheme = if has_scheme { "" } else { "https://" };
            snowflake.account_url = format!("{scheme}{url}");
            draft.set_aws_only(URL, Some(url));
        }
        self.apply_key(&mut snowflake, draft)?;
        set(&mut snowflake.database, self.Database.as_ref());
        set(&mut snowflake.schema, self.Schema.as_ref());
        set(&mut snowflake.table, self.Table.as_ref());
        if let Some(given) = &self.SnowflakeRoleConfiguration {
            let before: RoleConfiguration = draft.before(ROLE).unwrap_or_default();
            let merged = RoleConfiguration {
                Enabled: given.Enabled.or(before.Enabled),
                SnowflakeRole: given.SnowflakeRole.clone().or(before.SnowflakeRole),
            };
            draft.set_merged(ROLE, &merged);
            snowflake.role = merged.SnowflakeRole.filter(|_| merged.Enabled == Some(true));
        }
        set_enum(&mut snowflake.data_loading_option, self.DataLoadingOption.as_ref())?;
        set(
            &mut snowflake.metadata_column_name,
            self.MetaDataColumnName.clone().map(Some).as_ref(),
        );
        set(&mut snowflake.content_column_name, self.ContentColumnName.clone().map(Some).as_ref());
        draft.set_aws_only("RoleARN", self.RoleARN.as_ref());
        draft.set_aws_only(VPC, self.SnowflakeVpcConfiguration.as_ref());
        BufferingHints::apply(self.BufferingHints.as_ref(), draft);
        RetryOptions::apply(self.RetryOptions.as_ref(), draft);
        ProcessingConfiguration::apply(self.ProcessingConfiguration.as_ref(), draft)?;
        CloudWatchLoggingOptions::apply(self.CloudWatchLoggingOptions.as_ref(), LOGGING, draft)?;
        backup::apply_bucket(self.S3Configuration.as_ref(), BUCKET, draft)?;
        DATA.apply(self.S3BackupMode.as_ref(), BackupMode::FailedOnly, draft)?;
        draft.spec().destination.snowflake = Some(snowflake);
        Ok(())
    }
}

impl Snowflake {
    /// Sets the user and the private key.
    fn apply_key(
        &self,
        snowflake: &mut SnowflakeDestination,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let manager = self.SecretsManagerConfiguration.as_ref();
        let secret = SecretsManagerConfiguration::apply(manager, draft)?;
        if secret.as_ref().is_some_and(|name| *name != snowflake.private_key_ref.name) {
            snowflake.user.clear();
        }
        set(&mut snowflake.user, self.User.as_ref());
        let in_secret = secret.as_ref().map(|name| SecretRef::new(name, "user"));
        snowflake.user_ref =
            in_secret.or(snowflake.user_ref.take()).filter(|_| snowflake.user.is_empty());
        if snowflake.user.is_empty() && snowflake.user_ref.is_none() {
            return Err(invalid_argument(
                "User is required, or an enabled SecretsManagerConfiguration.",
            ));
        }
        let pem = self.PrivateKey.as_deref().map(pem).transpose()?;
        let key = resolve_secret(secret.as_ref(), "private_key", pem.as_ref(), KEY_KEY, draft);
        let is_new_key = key.is_some();
        set(&mut snowflake.private_key_ref, key.as_ref());
        if snowflake.private_key_ref.name.is_empty() {
            return Err(invalid_argument(
                "PrivateKey is required, or an enabled SecretsManagerConfiguration.",
            ));
        }
        match &self.KeyPassphrase {
            // An existing Secret has the passphrase of its key.
            Some(passphrase) if secret.is_none() => {
                snowflake.key_passphrase_ref = Some(draft.set_secret(PASSPHRASE_KEY, passphrase));
            }
            _ if is_new_key => {
                draft.stream.secrets.remove(PASSPHRASE_KEY);
                snowflake.key_passphrase_ref = None;
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn describe(described: &DescribedStream<'_>) -> Option<Snowflake> {
        let snowflake = described.spec().destination.snowflake.as_ref()?;
        let is_same = |given: &String| snowflake.account_url.ends_with(given.as_str());
        let url = described.aws_only(URL).filter(is_same);
        let role = snowflake.role.as_ref();
        Some(Snowflake {
            AccountUrl: url.or_else(|| Some(snowflake.account_url.clone())),
            PrivateKey: None,
            KeyPassphrase: None,
            User: Some(snowflake.user.clone()).filter(|user| !user.is_empty()),
            Database: Some(snowflake.database.clone()),
            Schema: Some(snowflake.schema.clone()),
            Table: Some(snowflake.table.clone()),
            SnowflakeRoleConfiguration: Some(RoleConfiguration {
                Enabled: Some(role.is_some()),
                SnowflakeRole: role.cloned(),
            }),
            DataLoadingOption: enum_name(&snowflake.data_loading_option.unwrap_or_default()),
            MetaDataColumnName: snowflake.metadata_column_name.clone(),
            ContentColumnName: snowflake.content_column_name.clone(),
            SnowflakeVpcConfiguration: described.aws_only(VPC),
            CloudWatchLoggingOptions: CloudWatchLoggingOptions::describe(described, LOGGING),
            ProcessingConfiguration: ProcessingConfiguration::describe(described),
            RoleARN: described.aws_only("RoleARN"),
            RetryOptions: RetryOptions::describe(described),
            S3BackupMode: DATA.describe(described),
            S3Configuration: backup::describe_bucket(described, BUCKET),
            SecretsManagerConfiguration: SecretsManagerConfiguration::describe(
                described,
                Some(&snowflake.private_key_ref),
            ),
            BufferingHints: BufferingHints::describe(described),
        })
    }
}

/// Converts a private key to PEM. AWS takes the base64 without the BEGIN and END lines, so the label is derived from
/// the key: unencrypted PKCS #8 starts with a version number, encrypted PKCS #8 with an algorithm.
fn pem(base64: &str) -> Result<String, ApiError> {
    const SEQUENCE: u8 = 0x30;
    let not_a_key = || invalid_argument("PrivateKey is not the base64 of a PKCS #8 key.");
    let der = STANDARD.decode_to_vec(base64.as_bytes()).map_err(|_| not_a_key())?;
    let [SEQUENCE, length, rest @ ..] = der.as_slice() else { return Err(not_a_key()) };
    // In DER, a length from 128 on is preceded by its number of bytes.
    let length_bytes = if *length < 0x80 { 0 } else { usize::from(length & 0x7f) };
    let first = *rest.get(length_bytes).ok_or_else(not_a_key)?;
    let label = if first == SEQUENCE { "ENCRYPTED PRIVATE KEY" } else { "PRIVATE KEY" };
    let mut text = format!("-----BEGIN {label}-----\n");
    for line in base64.as_bytes().chunks(PEM_LINE_CHARS) {
        text.extend(line.iter().map(|byte| char::from(*byte)));
        text.push('\n');
    }
    text.push_str(&format!("-----END {label}-----\n"));
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pem_label_tells_encrypted_keys_apart() {
        let check = |der: &[u8], want: &str| {
            let got = pem(&STANDARD.encode_to_string(der));
            let first = got.as_deref().map(|text| text.lines().next().unwrap_or_default());
            assert_eq!(first.unwrap_or("refused"), want);
        };
        check(&[0x30, 0x03, 0x02, 0x01, 0x00], "-----BEGIN PRIVATE KEY-----");
        check(&[0x30, 0x82, 0x04, 0xbe, 0x02, 0x01, 0x00], "-----BEGIN PRIVATE KEY-----");
        check(&[0x30, 0x81, 0x90, 0x30, 0x40], "-----BEGIN ENCRYPTED PRIVATE KEY-----");
        check(&[0x30, 0x82, 0x04], "refused");
        check(&[0x02, 0x01, 0x00], "refused");
        check(&[], "refused");
    }
}
