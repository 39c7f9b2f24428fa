//! `Input`: a stream that an application reads.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, OneOf, Within, shapes};
use aws_service::{AdditionalPermission, invalid_argument};
use resources::analytics_app::{DeliveryStreamRef, InputStartingPosition, SqlApp, SqlInput};
use resources::delivery_stream::{LambdaTransform, Transform};
use resources::pods::StreamRef;
use serde_json::Value;

use crate::configuration::{Described, Resource, part_id, stream_names};
use crate::parts::{Part, PartDetails};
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

impl Part for SqlInput {
    const KIND: &str = "input";

    fn all(sql: &SqlApp) -> &[SqlInput] {
        &sql.inputs
    }

    fn all_mut(sql: &mut SqlApp) -> &mut Vec<SqlInput> {
        &mut sql.inputs
    }

    fn hash(&self) -> String {
        part_id(&self.name_prefix)
    }

    /// Scripts start applications with the id `1.1` without asking for it. The API cannot remove an input.
    fn id_at(at: usize) -> Option<String> {
        Some(format!("1.{}", at + 1))
    }
}

impl Input {
    /// Writes the members to an input. Members that the request omits stay as they are.
    pub(crate) fn apply(
        &self,
        input: &mut SqlInput,
        details: &mut PartDetails,
    ) -> Result<(), ApiError> {
        if let Some(prefix) = &self.NamePrefix {
            input.name_prefix.clone_from(prefix);
        }
        let given = [&self.KinesisStreamsInput, &self.KinesisFirehoseInput];
        if given.iter().all(|given| given.is_some()) {
            return Err(invalid_argument(
                "An input has KinesisStreamsInput or KinesisFirehoseInput, not both.",
            ));
        }
        given.into_iter().flatten().for_each(|given| details.resource.update(given));
        match self.source()? {
            (None, None) => {}
            (stream, delivery_stream) => {
                input.stream = stream.map(|name| StreamRef { name });
                input.delivery_stream = delivery_stream.map(|name| DeliveryStreamRef { name });
            }
        }
        if let Some(processing) = &self.InputProcessingConfiguration {
            processing.apply(input, details);
        }
        if let Some(count) = self.InputParallelism.as_ref().and_then(|it| it.Count) {
            input.parallelism = u32::try_from(count).ok();
        }
        if let Some(schema) = &self.InputSchema {
            schema.apply(&mut input.schema, details);
        }
        Ok(())
    }

    fn source(&self) -> Result<(Option<String>, Option<String>), ApiError> {
        stream_names(self.KinesisStreamsInput.as_ref(), self.KinesisFirehoseInput.as_ref())
    }

    pub(crate) fn describe_all(described: Described<'_>) -> Vec<Input> {
        let describe = |(input, id, details): (&SqlInput, String, PartDetails)| {
            let count = input.parallelism.unwrap_or(1);
            let names = (1..=count).map(|number| format!("{}_{number:03}", input.name_prefix));
            let lambda =
                input.processing.as_ref().and_then(|processing| processing.lambda.as_ref());
            let position = serde_json::to_value(input.starting_position).ok().and_then(text);
            Input {
                InputId: Some(id),
                NamePrefix: Some(input.name_prefix.clone()),
                InAppStreamNames: Some(names.collect()),
                InputProcessingConfiguration: lambda.map(|lambda| InputProcessing {
                    InputLambdaProcessor: Some(
                        described.resource(lambda.function_arn.clone(), &details.function),
                    ),
                }),
                KinesisStreamsInput: input
                    .stream
                    .as_ref()
                    .map(|it| described.stream(&it.name, &details.resource)),
                KinesisFirehoseInput: input
                    .delivery_stream
                    .as_ref()
                    .map(|it| described.delivery_stream(&it.name, &details.resource)),
                InputParallelism: Some(InputParallelism { Count: Some(count.into()) }),
                InputSchema: Some(SourceSchema::describe(&input.schema, &details)),
                InputStartingPositionConfiguration: Some(StartingPosition {
                    InputStartingPosition: position,
                }),
            }
        };
        described.each_part().map(describe).collect()
    }

    /// The permission that reading the input requires.
    pub(crate) fn uses(&self) -> Result<Option<AdditionalPermission>, ApiError> {
        Ok(match self.source()? {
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
    pub(crate) fn apply(&self, input: &mut SqlInput, details: &mut PartDetails) {
        let function = self.InputLambdaProcessor.clone().unwrap_or_default();
        details.function.update(&function);
        input.processing = self.transform().or(input.processing.take());
    }

    pub(crate) fn transform(&self) -> Option<Transform> {
        let function_arn = self.InputLambdaProcessor.as_ref()?.ResourceARN.clone()?;
        let lambda = LambdaTransform { function_arn, ..LambdaTransform::default() };
        Some(Transform { lambda: Some(lambda), ..Transform::default() })
    }
}

impl StartingPosition {
    pub(crate) fn to_spec(&self) -> Option<InputStartingPosition> {
        let name = self.InputStartingPosition.as_deref()?;
        serde_json::from_value(name.into()).ok()
    }
}
