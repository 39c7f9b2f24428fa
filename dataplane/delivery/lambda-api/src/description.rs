//! AWS's `EventSourceMappingConfiguration`, which all five operations return.

use aws_protocol::Timestamp;
use resource_catalog::{DeliveryPhase, DeliveryStream};
use resource_rules::delivery::{SourceSettings, StartingPoint};
use resources::delivery_stream::StartingPosition;
use serde::Serialize;

use crate::service::LambdaService;
use crate::settings::Settings;
use crate::tags::ARN_PREFIX;

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct MappingDescription {
    #[serde(rename = "UUID")]
    uuid: String,
    event_source_mapping_arn: String,
    event_source_arn: String,
    function_arn: String,
    starting_position: StartingPosition,
    #[serde(skip_serializing_if = "Option::is_none")]
    starting_position_timestamp: Option<Timestamp>,
    last_modified: Timestamp,
    last_processing_result: String,
    state: &'static str,
    state_transition_reason: &'static str,
    #[serde(flatten)]
    settings: Settings,
}

impl MappingDescription {
    pub(crate) fn of(mapping: &DeliveryStream, service: &LambdaService) -> MappingDescription {
        let (identity, uuid) = (&service.options.identity, mapping.mapping_uuid());
        let function = mapping.spec.destination.function.clone().unwrap_or_default();
        let [event_source_arn, function_arn] = service.route(mapping);
        let position =
            mapping.spec.source.as_ref().and_then(|it| it.stream.as_ref()?.starting_position);
        let error = (service.options.delivery_error)(mapping);
        MappingDescription {
            event_source_mapping_arn: identity.arn("lambda", format_args!("{ARN_PREFIX}{uuid}")),
            uuid,
            event_source_arn,
            function_arn,
            starting_position: position.unwrap_or_default(),
            starting_position_timestamp: match SourceSettings::of(&mapping.spec) {
                SourceSettings::Stream { start: StartingPoint::At(time), .. } => {
                    Some(Timestamp(time))
                }
                _ => None,
            },
            last_modified: Timestamp(mapping.updated.unwrap_or(mapping.created)),
            last_processing_result: error
                .map_or_else(|| "OK".to_owned(), |error| format!("PROBLEM: {error}")),
            state: match mapping.phase {
                DeliveryPhase::Creating => "Creating",
                DeliveryPhase::Active if mapping.is_disabled() => "Disabled",
                DeliveryPhase::Active => "Enabled",
                DeliveryPhase::Deleting => "Deleting",
            },
            state_transition_reason: "User action",
            settings: Settings::of(mapping, &function, identity),
        }
    }
}
