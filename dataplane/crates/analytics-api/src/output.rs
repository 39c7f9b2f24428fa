//! `Output`: a destination of results.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, shapes};
use aws_service::{AdditionalPermission, invalid_argument};
use resources::analytics_app::{DeliveryStreamRef, OutputFormat, SqlOutput};
use resources::delivery_stream::LambdaTransform;
use resources::pods::StreamRef;

use crate::configuration::{Described, Draft, Resource, part_id, resource_name};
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

pub(crate) fn id(output: &SqlOutput) -> String {
    let SqlOutput { name, stream, delivery_stream, lambda, format: _ } = output;
    part_id(&(name, stream, delivery_stream, lambda.as_ref().map(|it| &it.function_arn)))
}

impl Output {
    /// Writes the members to an output. Members that the request omits stay as they are.
    pub(crate) fn apply(
        &self,
        output: &mut SqlOutput,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        if let Some(name) = &self.Name {
            output.name.clone_from(name);
        }
        let given = [&self.KinesisStreamsOutput, &self.KinesisFirehoseOutput, &self.LambdaOutput];
        if 1 < given.iter().filter(|given| given.is_some()).count() {
            return Err(invalid_argument("An output has only one destination."));
        }
        if given.iter().any(|given| given.is_some()) {
            (output.stream, output.delivery_stream, output.lambda) = (None, None, None);
        }
        if let Some(stream) = &self.KinesisStreamsOutput {
            output.stream = Some(StreamRef { name: draft.name_of(stream, "stream/")? });
        }
        if let Some(stream) = &self.KinesisFirehoseOutput {
            let name = draft.name_of(stream, "deliverystream/")?;
            output.delivery_stream = Some(DeliveryStreamRef { name });
        }
        if let Some(function) = &self.LambdaOutput {
            draft.keep_role(function);
            let function_arn = function.ResourceARN.clone().unwrap_or_default();
            output.lambda = Some(LambdaTransform { function_arn, ..LambdaTransform::default() });
        }
        if let Some(schema) = &self.DestinationSchema {
            output.format = Some(match schema.RecordFormatType.as_deref() {
                Some("CSV") => OutputFormat::Csv,
                _ => OutputFormat::Json,
            });
        }
        Ok(())
    }

    pub(crate) fn describe(described: Described<'_>, output: &SqlOutput) -> Output {
        let format = if output.format == Some(OutputFormat::Csv) { "CSV" } else { "JSON" };
        let lambda = output.lambda.as_ref();
        let delivery_stream = output.delivery_stream.as_ref();
        Output {
            OutputId: Some(id(output)),
            Name: Some(output.name.clone()),
            KinesisStreamsOutput: output.stream.as_ref().map(|it| described.stream(&it.name)),
            KinesisFirehoseOutput: delivery_stream.map(|it| described.delivery_stream(&it.name)),
            LambdaOutput: lambda.map(|it| described.resource(it.function_arn.clone())),
            DestinationSchema: Some(DestinationSchema {
                RecordFormatType: Some(format.to_owned()),
            }),
        }
    }

    /// The permission that writing the results requires.
    pub(crate) fn uses(&self) -> Result<Option<AdditionalPermission>, ApiError> {
        let stream = self.KinesisStreamsOutput.as_ref().map(|it| resource_name(it, "stream/"));
        let delivery = self.KinesisFirehoseOutput.as_ref();
        let delivery = delivery.map(|it| resource_name(it, "deliverystream/"));
        Ok(match (stream.transpose()?, delivery.transpose()?) {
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
