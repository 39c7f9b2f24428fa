//! Splunk, by its HTTP event collector (HEC).

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, Within, shapes};
use resource_rules::delivery::SplunkSettings;
use resources::delivery_stream::BackupMode;

use super::backup::{self, EVENTS};
use super::{Destination, DestinationKind, S3};
use crate::buffering::{BufferingHints, HintLimits};
use crate::draft::{
    CloudWatchLoggingOptions, DescribedStream, Draft, RetryOptions, enum_name, saturating_u32, set,
    set_enum, whole_seconds,
};
use crate::errors::invalid_argument;
use crate::processing::ProcessingConfiguration;
use crate::secrets::{SecretsManagerConfiguration, resolve_secret};
use crate::texts::{HEC_ENDPOINT, HEC_TOKEN};

const BUCKET: &str = "S3Configuration";
const LOGGING: &str = "CloudWatchLoggingOptions";
const TOKEN_KEY: &str = "splunk-hec-token";

shapes! {
    /// AWS's `SplunkDestinationConfiguration`, its update and its description.
    Splunk {
        HECEndpoint: String, OnCreate, HEC_ENDPOINT;
        HECEndpointType: String, OnCreate, OneOf(&["Raw", "Event"]);
        HECToken: String, Never, HEC_TOKEN;
        HECAcknowledgmentTimeoutInSeconds: i64, Never, Within(180..=600);
        RetryOptions: RetryOptions, Never, Nested;
        S3BackupMode: String, Never, OneOf(EVENTS.0);
        S3Configuration / "S3Update" / "S3DestinationDescription": S3, OnCreate, Nested;
        ProcessingConfiguration: ProcessingConfiguration, Never, Nested;
        CloudWatchLoggingOptions: CloudWatchLoggingOptions, Never, Nested;
        BufferingHints: BufferingHints, Never, HintLimits(5, 60);
        SecretsManagerConfiguration: SecretsManagerConfiguration, Never, Nested;
    }
}

impl Destination for Splunk {
    fn kind(&self) -> DestinationKind {
        DestinationKind::Splunk
    }

    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let mut splunk = draft.spec().destination.splunk.take().unwrap_or_default();
        set(&mut splunk.hec_endpoint, self.HECEndpoint.as_ref());
        set_enum(&mut splunk.hec_endpoint_type, self.HECEndpointType.as_ref())?;
        if let Some(seconds) = self.HECAcknowledgmentTimeoutInSeconds {
            splunk.hec_acknowledgment_timeout_seconds = Some(saturating_u32(seconds));
        }
        let manager = self.SecretsManagerConfiguration.as_ref();
        let secret = SecretsManagerConfiguration::apply(manager, draft)?;
        let token = self.HECToken.as_ref().filter(|token| !token.is_empty());
        let token = resolve_secret(secret.as_ref(), "hec_token", token, TOKEN_KEY, draft);
        set(&mut splunk.hec_token_ref, token.as_ref());
        if splunk.hec_token_ref.name.is_empty() {
            return Err(invalid_argument(
                "HECToken is required, or an enabled SecretsManagerConfiguration.",
            ));
        }
        BufferingHints::apply(self.BufferingHints.as_ref(), draft);
        RetryOptions::apply(self.RetryOptions.as_ref(), draft);
        ProcessingConfiguration::apply(self.ProcessingConfiguration.as_ref(), draft)?;
        CloudWatchLoggingOptions::apply(self.CloudWatchLoggingOptions.as_ref(), LOGGING, draft)?;
        backup::apply_bucket(self.S3Configuration.as_ref(), BUCKET, draft)?;
        EVENTS.apply(self.S3BackupMode.as_ref(), BackupMode::FailedOnly, draft)?;
        draft.spec().destination.splunk = Some(splunk);
        Ok(())
    }
}

impl Splunk {
    pub(super) fn describe(described: &DescribedStream<'_>) -> Option<Splunk> {
        let splunk = described.spec().destination.splunk.as_ref()?;
        let settings = SplunkSettings::from(splunk);
        Some(Splunk {
            HECEndpoint: Some(splunk.hec_endpoint.clone()),
            HECEndpointType: enum_name(&settings.endpoint_type),
            HECToken: described.secret(&splunk.hec_token_ref),
            HECAcknowledgmentTimeoutInSeconds: Some(whole_seconds(settings.acknowledgment_timeout)),
            RetryOptions: RetryOptions::describe(described),
            S3BackupMode: EVENTS.describe(described),
            S3Configuration: backup::describe_bucket(described, BUCKET),
            ProcessingConfiguration: ProcessingConfiguration::describe(described),
            CloudWatchLoggingOptions: CloudWatchLoggingOptions::describe(described, LOGGING),
            BufferingHints: BufferingHints::describe(described),
            SecretsManagerConfiguration: SecretsManagerConfiguration::describe(
                described,
                Some(&splunk.hec_token_ref),
            ),
        })
    }
}
