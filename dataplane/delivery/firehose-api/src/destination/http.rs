//! An HTTP endpoint.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, Nested, OneOf, shapes};
use resources::delivery_stream::{BackupMode, HttpDestination};

use super::backup::{self, DATA};
use super::{Destination, DestinationKind, S3};
use crate::buffering::{BufferingHints, HintLimits};
use crate::draft::{
    CloudWatchLoggingOptions, DescribedStream, Draft, RetryOptions, enum_name, set, set_enum,
    set_text,
};
use crate::errors::invalid_argument;
use crate::processing::ProcessingConfiguration;
use crate::secrets::{SecretsManagerConfiguration, resolve_secret};
use crate::texts::{ACCESS_KEY, ATTRIBUTE_NAME, ATTRIBUTE_VALUE, HTTP_NAME, HTTP_URL, ROLE_ARN};

const BUCKET: &str = "S3Configuration";
const LOGGING: &str = "CloudWatchLoggingOptions";
const ACCESS_KEY_KEY: &str = "http-access-key";

shapes! {
    /// AWS's `HttpEndpointDestinationConfiguration`, its update and its description.
    HttpEndpoint {
        EndpointConfiguration: EndpointConfiguration, OnCreate, Nested;
        BufferingHints: BufferingHints, Never, HintLimits(64, 900);
        CloudWatchLoggingOptions: CloudWatchLoggingOptions, Never, Nested;
        RequestConfiguration: RequestConfiguration, Never, Nested;
        ProcessingConfiguration: ProcessingConfiguration, Never, Nested;
        RoleARN: String, Never, ROLE_ARN;
        RetryOptions: RetryOptions, Never, Nested;
        S3BackupMode: String, Never, OneOf(DATA.0);
        S3Configuration / "S3Update" / "S3DestinationDescription": S3, OnCreate, Nested;
        SecretsManagerConfiguration: SecretsManagerConfiguration, Never, Nested;
    }

    /// AWS's `HttpEndpointConfiguration`.
    EndpointConfiguration {
        Url: String, Always, HTTP_URL;
        Name: String, Never, HTTP_NAME;
        #[serde(skip_serializing)]
        AccessKey: String, Never, ACCESS_KEY;
    }

    /// AWS's `HttpEndpointRequestConfiguration`.
    RequestConfiguration {
        ContentEncoding: String, Never, OneOf(&["NONE", "GZIP"]);
        CommonAttributes: Vec<CommonAttribute>, Never, Counted(0..=50, Nested);
    }

    /// AWS's `HttpEndpointCommonAttribute`.
    CommonAttribute {
        AttributeName: String, Always, ATTRIBUTE_NAME;
        AttributeValue: String, Always, ATTRIBUTE_VALUE;
    }
}

impl Destination for HttpEndpoint {
    fn kind(&self) -> DestinationKind {
        DestinationKind::HttpEndpoint
    }

    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let mut http = draft.spec().destination.http_endpoint.take().unwrap_or_default();
        self.apply_endpoint(&mut http, draft)?;
        if let Some(request) = &self.RequestConfiguration {
            request.apply(&mut http)?;
        }
        draft.set_aws_only("RoleARN", self.RoleARN.as_ref());
        BufferingHints::check_both(self.BufferingHints.as_ref())?;
        BufferingHints::apply(self.BufferingHints.as_ref(), draft);
        RetryOptions::apply(self.RetryOptions.as_ref(), draft);
        ProcessingConfiguration::apply(self.ProcessingConfiguration.as_ref(), draft)?;
        CloudWatchLoggingOptions::apply(self.CloudWatchLoggingOptions.as_ref(), LOGGING, draft)?;
        backup::apply_bucket(self.S3Configuration.as_ref(), BUCKET, draft)?;
        // Unlike other destinations, this one may return to a backup of failed records only.
        if let (Some(_), Some(backup)) = (&self.S3BackupMode, &mut draft.spec().backup) {
            backup.mode = None;
        }
        DATA.apply(self.S3BackupMode.as_ref(), BackupMode::FailedOnly, draft)?;
        draft.spec().destination.http_endpoint = Some(http);
        Ok(())
    }
}

impl RequestConfiguration {
    fn apply(&self, http: &mut HttpDestination) -> Result<(), ApiError> {
        set_enum(&mut http.content_encoding, self.ContentEncoding.as_ref())?;
        let Some(given) = &self.CommonAttributes else { return Ok(()) };
        let mut attributes = BTreeMap::new();
        for CommonAttribute { AttributeName: name, AttributeValue: value } in given {
            let name = name.clone().unwrap_or_default();
            if attributes.insert(name.clone(), value.clone().unwrap_or_default()).is_some() {
                return Err(invalid_argument(format!("Common attribute {name} is given twice.")));
            }
        }
        http.common_attributes = Some(attributes);
        Ok(())
    }

    fn describe(http: &HttpDestination) -> RequestConfiguration {
        let attributes = http.common_attributes.iter().flatten();
        let attributes = attributes.map(|(name, value)| CommonAttribute {
            AttributeName: Some(name.clone()),
            AttributeValue: Some(value.clone()),
        });
        RequestConfiguration {
            ContentEncoding: enum_name(&http.content_encoding.unwrap_or_default()),
            CommonAttributes: Some(attributes.collect()),
        }
    }
}

impl HttpEndpoint {
    fn apply_endpoint(
        &self,
        http: &mut HttpDestination,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let endpoint = self.EndpointConfiguration.as_ref();
        if let Some(endpoint) = endpoint {
            set(&mut http.url, endpoint.Url.as_ref());
            set_text(&mut http.name, endpoint.Name.as_ref());
        }
        let key = endpoint.and_then(|endpoint| endpoint.AccessKey.as_ref());
        let manager = self.SecretsManagerConfiguration.as_ref();
        let secret = SecretsManagerConfiguration::apply(manager, draft)?;
        if key.is_some_and(String::is_empty) && secret.is_none() {
            draft.stream.secrets.remove(ACCESS_KEY_KEY);
            http.access_key_ref = None;
            return Ok(());
        }
        let found = resolve_secret(secret.as_ref(), "api_key", key, ACCESS_KEY_KEY, draft);
        http.access_key_ref = found.or(http.access_key_ref.take());
        Ok(())
    }

    pub(super) fn describe(described: &DescribedStream<'_>) -> Option<HttpEndpoint> {
        let http = described.spec().destination.http_endpoint.as_ref()?;
        Some(HttpEndpoint {
            EndpointConfiguration: Some(EndpointConfiguration {
                Url: Some(http.url.clone()),
                Name: http.name.clone(),
                AccessKey: None,
            }),
            BufferingHints: BufferingHints::describe(described),
            CloudWatchLoggingOptions: CloudWatchLoggingOptions::describe(described, LOGGING),
            RequestConfiguration: Some(RequestConfiguration::describe(http)),
            ProcessingConfiguration: ProcessingConfiguration::describe(described),
            RoleARN: described.aws_only("RoleARN"),
            RetryOptions: RetryOptions::describe(described),
            S3BackupMode: DATA.describe(described),
            S3Configuration: backup::describe_bucket(described, BUCKET),
            SecretsManagerConfiguration: SecretsManagerConfiguration::describe(
                described,
                http.access_key_ref.as_ref(),
            ),
        })
    }
}
