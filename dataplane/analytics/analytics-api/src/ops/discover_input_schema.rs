//! DiscoverInputSchema. It finds a schema that fits the records of a stream, or an object.

use aws_protocol::shapes::{Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{AdditionalPermission, Body, Permission, ResourceTarget, invalid_argument};
use model::StreamName;
use resources::analytics_app::S3Location;
use resources::delivery_stream::Transform;
use serde::Serialize;

use super::check_request;
use crate::configuration::Resource;
use crate::discovery::SampleSource;
use crate::input::{InputProcessing, StartingPosition};
use crate::parts::PartDetails;
use crate::schema::SourceSchema;
use crate::service::AnalyticsService;
use crate::target::{APPLICATIONS, Call};
use crate::texts::{ARN, KEY};

shapes! {
    Request {
        ResourceARN: String, Never, ARN;
        ServiceExecutionRole: String, Never, ARN;
        InputStartingPositionConfiguration: StartingPosition, Never, Nested;
        S3Configuration: S3Configuration, Never, Nested;
        InputProcessingConfiguration: InputProcessing, Never, Nested;
        /// Of version 1.
        RoleARN: String, Never, ARN;
    }

    S3Configuration {
        BucketARN: String, Always, ARN;
        FileKey: String, Always, KEY;
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    input_schema: SourceSchema,
    parsed_input_records: Vec<Vec<String>>,
    processed_input_records: Vec<String>,
    raw_input_records: Vec<String>,
}

/// A valid request.
pub(crate) struct DiscoverInputSchema {
    source: SampleSource,
    source_arn: String,
    transform: Option<Transform>,
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<()>, DiscoverInputSchema), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let source = request.source()?;
    let uses = match &source {
        SampleSource::Stream { name, .. } => {
            vec![AdditionalPermission::read_stream(Some(name.clone()))]
        }
        SampleSource::DeliveryStream { name, .. } => {
            vec![AdditionalPermission::read_delivery_stream(Some(name.clone()))]
        }
        SampleSource::Object(_) => Vec::new(),
    };
    let transform = request.InputProcessingConfiguration.and_then(|it| it.transform());
    let source_arn = request.ResourceARN.unwrap_or_default();
    Ok((APPLICATIONS.all().requiring(uses), DiscoverInputSchema { source, source_arn, transform }))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    (): (),
    DiscoverInputSchema { source, source_arn, transform }: DiscoverInputSchema,
) -> Result<Body<Output>, ApiError> {
    let samples = &service.options.samples;
    let raw = samples.read(source).await.map_err(invalid_argument)?;
    let processed = match transform {
        Some(transform) => {
            samples.process(raw.clone(), transform, source_arn).await.map_err(invalid_argument)?
        }
        None => raw.clone(),
    };
    let records = Vec::from_iter(processed.into_iter().flat_map(String::from_utf8));
    let not_found = || {
        let message = match raw.is_empty() {
            true => "There are no records to find a schema for.",
            false => "No schema fits the records: they are neither JSON nor CSV.",
        };
        ApiError::new(ErrorCode::UnableToDetectSchemaException, message)
    };
    let found = samples.discover(&records).ok_or_else(not_found)?;
    Ok(Body(Output {
        input_schema: SourceSchema {
            RecordEncoding: Some("UTF-8".to_owned()),
            ..SourceSchema::describe(&found.schema, &PartDetails::default())
        },
        parsed_input_records: found.rows,
        processed_input_records: records,
        raw_input_records: raw.iter().map(|it| String::from_utf8_lossy(it).into_owned()).collect(),
    }))
}

impl Request {
    fn source(&self) -> Result<SampleSource, ApiError> {
        match (&self.ResourceARN, &self.S3Configuration) {
            (Some(arn), None) => {
                let position = self.InputStartingPositionConfiguration.as_ref();
                let position = position.and_then(|it| it.InputStartingPosition.as_deref());
                let from_oldest = position == Some("TRIM_HORIZON");
                let resource = Resource { ResourceARN: Some(arn.clone()), RoleARN: None };
                let parse = |name: Option<String>| {
                    name.unwrap_or_default()
                        .parse::<StreamName>()
                        .map_err(|error| invalid_argument(error.to_string()))
                };
                if arn.starts_with("arn:aws:firehose:") {
                    let name = parse(resource.name("deliverystream/")?)?;
                    return Ok(SampleSource::DeliveryStream { name, from_oldest });
                }
                let name = parse(resource.name("stream/")?)?;
                Ok(SampleSource::Stream { name, from_oldest })
            }
            (None, Some(object)) => {
                let arn = object.BucketARN.as_deref().unwrap_or_default();
                let bucket = arn.rsplit_once(":::").map_or(arn, |(_, name)| name).to_owned();
                let prefix = object.FileKey.clone();
                let location = S3Location { bucket, prefix, ..S3Location::default() };
                Ok(SampleSource::Object(Box::new(location)))
            }
            _ => Err(invalid_argument("Set exactly one of ResourceARN and S3Configuration.")),
        }
    }
}
