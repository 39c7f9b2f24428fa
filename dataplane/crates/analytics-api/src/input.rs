//! `Input`: a stream that an application reads.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, OneOf, Within, shapes};
use aws_service::{AdditionalPermission, invalid_argument};
use resources::analytics_app::{DeliveryStreamRef, InputStartingPosition, SqlInput};
use resources::delivery_stream::{LambdaTransform, Transform};
use resources::pods::StreamRef;
use serde_json::Value;

use crate::configuration::{Described, Draft, ENCODING, Resource, part_id, resource_name};
use crate::schema::SourceSchema;
use crate::texts::{ID, SQL_NAME};
use crate::uses;

shapes! {
    /// AWS's `Input`, `InputUpdate` and `InputDescription`.
    Input {
        InputId: String, Never, ID;
        NamePrefix / "NamePrefixUpdate" / "NamePrefix": String, OnCreate, SQL_NAME;
        /// Only in descriptions.
        InAppStreamNames: Vec<String>, Never, Anything;
        InputProcessingConfiguration / "InputProcessingConfigurationUpdate" / "InputProcessingConfigurationDescription":
            InputProcessing, Never, Nested;
        KinesisStreamsInput / "KinesisStreamsInputUpdate" / "KinesisStreamsInputDescription": Resource, Never, Nested;
        KinesisFirehoseInput / "KinesisFirehoseInputUpdate" / "KinesisFirehoseInputDescription": Resource, Never, Nested;
        InputParallelism / "InputParallelismUpdate" / "InputParallelism": InputParallelism, Never, Nested;
        InputSchema / "InputSchemaUpdate" / "InputSchema": SourceSchema, OnCreate, Nested;
        InputStartingPositionConfiguration: StartingPosition, Never, Nested;
    }

    /// AWS's `InputProcessingConfiguration`: a function that transforms records.
    InputProcessing {
        InputLambdaProcessor / "InputLambdaProcessorUpdate" / "InputLambdaProcessorDescription": Resource, Always, Nested;
    }

    InputParallelism {
        Count / "CountUpdate" / "Count": i64, Never, Within(1..=64);
    }

    /// AWS's `InputStartingPositionConfiguration`.
    StartingPosition {
        InputStartingPosition: String, Never, OneOf(&["NOW", "TRIM_HORIZON", "LAST_STOPPED_POINT"]);
    }
}

pub(crate) fn id(input: &SqlInput) -> String {
    part_id(&input.name_prefix)
}

impl Input {
    /// Writes the members to an input. Members that the request omits stay as they are.
    pub(crate) fn apply(
        &self,
        input: &mut SqlInput,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        if let Some(prefix) = &self.NamePrefix {
            input.name_prefix.clone_from(prefix);
        }
        match (&self.KinesisStreamsInput, &self.KinesisFirehoseInput) {
            (Some(_), Some(_)) => {
                return Err(invalid_argument(
                    "An input has KinesisStreamsInput or KinesisFirehoseInput, not both.",
                ));
            }
            (Some(stream), None) => {
                let name = draft.name_of(stream, "stream/")?;
                (input.stream, input.delivery_stream) = (Some(StreamRef { name }), None);
            }
            (None, Some(stream)) => {
                let name = draft.name_of(stream, "deliverystream/")?;
                (input.stream, input.delivery_stream) = (None, Some(DeliveryStreamRef { name }));
            }
            (None, None) => {}
        }
        if let Some(processing) = &self.InputProcessingConfiguration {
            input.processing = Some(processing.transform(draft));
        }
        if let Some(count) = self.InputParallelism.as_ref().and_then(|it| it.Count) {
            input.parallelism = u32::try_from(count).ok();
        }
        if let Some(schema) = &self.InputSchema {
            draft.set_aws_only(ENCODING, schema.RecordEncoding.as_ref());
            schema.apply(&mut input.schema);
        }
        Ok(())
    }

    pub(crate) fn describe(described: Described<'_>, input: &SqlInput) -> Input {
        let count = input.parallelism.unwrap_or(1);
        let names = (1..=count).map(|number| format!("{}_{number:03}", input.name_prefix));
        let lambda = input.processing.as_ref().and_then(|processing| processing.lambda.as_ref());
        let position = input.starting_position.as_ref().map(|position| StartingPosition {
            InputStartingPosition: serde_json::to_value(position).ok().and_then(text),
        });
        Input {
            InputId: Some(id(input)),
            NamePrefix: Some(input.name_prefix.clone()),
            InAppStreamNames: Some(names.collect()),
            InputProcessingConfiguration: lambda.map(|lambda| InputProcessing {
                InputLambdaProcessor: Some(described.resource(lambda.function_arn.clone())),
            }),
            KinesisStreamsInput: input.stream.as_ref().map(|it| described.stream(&it.name)),
            KinesisFirehoseInput: input
                .delivery_stream
                .as_ref()
                .map(|it| described.delivery_stream(&it.name)),
            InputParallelism: Some(InputParallelism { Count: Some(count.into()) }),
            InputSchema: Some(SourceSchema::describe(&input.schema, described.aws_only(ENCODING))),
            InputStartingPositionConfiguration: position,
        }
    }

    /// The permission that reading the input requires.
    pub(crate) fn uses(&self) -> Result<Option<AdditionalPermission>, ApiError> {
        let stream = self.KinesisStreamsInput.as_ref().map(|it| resource_name(it, "stream/"));
        let delivery = self.KinesisFirehoseInput.as_ref();
        let delivery = delivery.map(|it| resource_name(it, "deliverystream/"));
        Ok(match (stream.transpose()?, delivery.transpose()?) {
            (Some(name), _) => {
                Some(AdditionalPermission::read_stream(Some(uses::stream_name(&name)?)))
            }
            (_, Some(name)) => {
                Some(AdditionalPermission::read_delivery_stream(Some(uses::stream_name(&name)?)))
            }
            _ => None,
        })
    }
}

fn text(value: Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}

impl InputProcessing {
    pub(crate) fn transform(&self, draft: &mut Draft<'_>) -> Transform {
        let function = self.InputLambdaProcessor.clone().unwrap_or_default();
        draft.keep_role(&function);
        let function_arn = function.ResourceARN.unwrap_or_default();
        let lambda = LambdaTransform { function_arn, ..LambdaTransform::default() };
        Transform { lambda: Some(lambda), ..Transform::default() }
    }
}

impl StartingPosition {
    pub(crate) fn to_spec(&self) -> Option<InputStartingPosition> {
        let name = self.InputStartingPosition.as_deref()?;
        serde_json::from_value(name.into()).ok()
    }
}
