//! `Output`: a destination of results.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, shapes};
use aws_service::{AdditionalPermission, invalid_argument};
use resources::analytics_app::{DeliveryStreamRef, OutputFormat, SqlApp, SqlOutput};
use resources::delivery_stream::LambdaTransform;
use resources::pods::StreamRef;

use crate::configuration::{Described, Resource, part_id, stream_names};
use crate::parts::{Part, PartDetails};
use crate::schema::FORMATS;
use crate::texts::{ID, SQL_NAME};
use crate::uses;

shapes! {
    /// AWS's `Output`, `OutputUpdate` and `OutputDescription`.
    Output {
        OutputId: String, Never, ID;
        Name / "NameUpdate" / "Name": String, OnCreate, SQL_NAME;
        KinesisStreamsOutput / "KinesisStreamsOutputUpdate" / "KinesisStreamsOutputDescription": Resource, Never, Nested;
        KinesisFirehoseOutput / "KinesisFirehoseOutputUpdate" / "KinesisFirehoseOutputDescription": Resource, Never, Nested;
        LambdaOutput / "LambdaOutputUpdate" / "LambdaOutputDescription": Resource, Never, Nested;
        DestinationSchema / "DestinationSchemaUpdate" / "DestinationSchema": DestinationSchema, OnCreate, Nested;
    }

    DestinationSchema {
        RecordFormatType: String, Always, OneOf(FORMATS);
    }
}

impl Part for SqlOutput {
    const KIND: &str = "output";

    fn all(sql: &SqlApp) -> &[SqlOutput] {
        sql.outputs.as_deref().unwrap_or_default()
    }

    fn all_mut(sql: &mut SqlApp) -> &mut Vec<SqlOutput> {
        sql.outputs.get_or_insert_default()
    }

    fn hash(&self) -> String {
        let SqlOutput { name, stream, delivery_stream, lambda, format: _ } = self;
        part_id(&(name, stream, delivery_stream, lambda.as_ref().map(|it| &it.function_arn)))
    }
}

impl Output {
    /// Writes the members to an output. Members that the request omits stay as they are.
    pub(crate) fn apply(
        &self,
        output: &mut SqlOutput,
        details: &mut PartDetails,
    ) -> Result<(), ApiError> {
        if let Some(name) = &self.Name {
            output.name.clone_from(name);
        }
        let given = [&self.KinesisStreamsOutput, &self.KinesisFirehoseOutput, &self.LambdaOutput];
        if 1 < given.iter().filter(|given| given.is_some()).count() {
            return Err(invalid_argument("An output has only one destination."));
        }
        given.into_iter().flatten().for_each(|given| details.resource.update(given));
        match (self.streams()?, self.LambdaOutput.as_ref().and_then(|it| it.ResourceARN.clone())) {
            ((None, None), None) => {}
            ((stream, delivery_stream), function) => {
                output.stream = stream.map(|name| StreamRef { name });
                output.delivery_stream = delivery_stream.map(|name| DeliveryStreamRef { name });
                output.lambda = function.map(|function_arn| LambdaTransform {
                    function_arn,
                    ..LambdaTransform::default()
                });
            }
        }
        if let Some(schema) = &self.DestinationSchema {
            output.format = Some(match schema.RecordFormatType.as_deref() {
                Some("CSV") => OutputFormat::Csv,
                _ => OutputFormat::Json,
            });
        }
        Ok(())
    }

    fn streams(&self) -> Result<(Option<String>, Option<String>), ApiError> {
        stream_names(self.KinesisStreamsOutput.as_ref(), self.KinesisFirehoseOutput.as_ref())
    }

    pub(crate) fn describe_all(described: Described<'_>) -> Vec<Output> {
        let describe = |(output, id, details): (&SqlOutput, String, PartDetails)| {
            let format = if output.format == Some(OutputFormat::Csv) { "CSV" } else { "JSON" };
            let (SqlOutput { name, stream, delivery_stream, lambda, .. }, given) =
                (output, &details.resource);
            Output {
                OutputId: Some(id),
                Name: Some(name.clone()),
                KinesisStreamsOutput: stream.as_ref().map(|it| described.stream(&it.name, given)),
                KinesisFirehoseOutput: delivery_stream
                    .as_ref()
                    .map(|it| described.delivery_stream(&it.name, given)),
                LambdaOutput: lambda
                    .as_ref()
                    .map(|it| described.resource(it.function_arn.clone(), given)),
                DestinationSchema: Some(DestinationSchema {
                    RecordFormatType: Some(format.to_owned()),
                }),
            }
        };
        described.each_part().map(describe).collect()
    }

    /// The permission that writing the results requires.
    pub(crate) fn uses(&self) -> Result<Option<AdditionalPermission>, ApiError> {
        Ok(match self.streams()? {
            (Some(name), _) => {
                Some(AdditionalPermission::write_stream(Some(uses::stream_name(&name)?)))
            }
            (_, Some(name)) => {
                Some(AdditionalPermission::write_delivery_stream(Some(uses::stream_name(&name)?)))
            }
            _ => None,
        })
    }
}
