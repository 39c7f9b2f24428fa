//! An OpenSearch Serverless collection.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, shapes};

use super::backup::DOCUMENTS;
use super::search::{self, HINTS, Search, VpcConfiguration, region_of, signed};
use super::{Destination, DestinationKind, S3};
use crate::buffering::BufferingHints;
use crate::draft::{CloudWatchLoggingOptions, DescribedStream, Draft, RetryOptions};
use crate::processing::ProcessingConfiguration;
use crate::texts::{ENDPOINT, INDEX_NAME, ROLE_ARN};

shapes! {
    /// AWS's `AmazonOpenSearchServerlessDestinationConfiguration`, its update and its description.
    Serverless {
        RoleARN: String, OnCreate, ROLE_ARN;
        CollectionEndpoint: String, Never, ENDPOINT;
        IndexName: String, OnCreate, INDEX_NAME;
        BufferingHints: BufferingHints, Never, HINTS;
        RetryOptions: RetryOptions, Never, Nested;
        S3BackupMode: String, Never, OneOf(DOCUMENTS.0);
        S3Configuration / "S3Update" / "S3DestinationDescription": S3, OnCreate, Nested;
        ProcessingConfiguration: ProcessingConfiguration, Never, Nested;
        CloudWatchLoggingOptions: CloudWatchLoggingOptions, Never, Nested;
        #[serde(rename(serialize = "VpcConfigurationDescription"))]
        VpcConfiguration: VpcConfiguration, Never, Nested;
    }
}

impl Destination for Serverless {
    fn kind(&self) -> DestinationKind {
        DestinationKind::Serverless
    }

    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let known = draft.spec().destination.opensearch.take();
        let is_new = known.is_none();
        let mut search = known.unwrap_or_default();
        let given = Search {
            RoleARN: self.RoleARN.clone(),
            ClusterEndpoint: self.CollectionEndpoint.clone(),
            IndexName: self.IndexName.clone(),
            // OpenSearch Serverless does not support index rotation.
            IndexRotationPeriod: is_new.then(|| "NoRotation".to_owned()),
            BufferingHints: self.BufferingHints.clone(),
            RetryOptions: self.RetryOptions.clone(),
            S3BackupMode: self.S3BackupMode.clone(),
            S3Configuration: self.S3Configuration.clone(),
            ProcessingConfiguration: self.ProcessingConfiguration.clone(),
            CloudWatchLoggingOptions: self.CloudWatchLoggingOptions.clone(),
            VpcConfiguration: self.VpcConfiguration.clone(),
            ..Search::default()
        };
        given.apply(&mut search, draft)?;
        if !search::is_serverless(&search) {
            let region = region_of(&search.endpoint);
            let region = region.unwrap_or_else(|| draft.identity.region.clone());
            search.credentials = Some(signed(region, Some(true)));
        }
        draft.spec().destination.opensearch = Some(search);
        Ok(())
    }
}

impl Serverless {
    pub(super) fn describe(described: &DescribedStream<'_>) -> Option<Serverless> {
        let search = described.spec().destination.opensearch.as_ref()?;
        let search = Search::describe(described, search);
        Some(Serverless {
            RoleARN: search.RoleARN,
            CollectionEndpoint: search.ClusterEndpoint,
            IndexName: search.IndexName,
            BufferingHints: search.BufferingHints,
            RetryOptions: search.RetryOptions,
            S3BackupMode: search.S3BackupMode,
            S3Configuration: search.S3Configuration,
            ProcessingConfiguration: search.ProcessingConfiguration,
            CloudWatchLoggingOptions: search.CloudWatchLoggingOptions,
            VpcConfiguration: search.VpcConfiguration,
        })
    }
}
