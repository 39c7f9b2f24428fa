//! The custom resources of API version `leat.dev/v1alpha1`: types and their schemas, without I/O.
//!
//! The doc comments of fields become the descriptions that `kubectl explain` shows. For an optional
//! enum, that is the comment of the enum and not the one of the field. Rules that a schema cannot
//! express are in `resource-rules`.

#![warn(missing_docs)]

pub mod analytics_app;
pub mod analytics_snapshot;
pub mod conditions;
mod deletion_policy;
pub mod delivery_stream;
pub mod face_collection;
pub mod lease_table;
pub mod pods;
mod schemas;
mod signaling_channel;
mod stream;
pub mod tiered_storage;
pub mod video_stream;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    CustomResourceDefinition, JSON, JSONSchemaProps, ValidationRule,
};
use kube_core::CustomResourceExt;

pub use analytics_app::{AnalyticsApp, AnalyticsAppSpec, AnalyticsAppStatus};
pub use analytics_snapshot::{AnalyticsSnapshot, AnalyticsSnapshotSpec, AnalyticsSnapshotStatus};
pub use deletion_policy::DeletionPolicy;
pub use delivery_stream::{DeliveryStream, DeliveryStreamSpec, DeliveryStreamStatus};
pub use face_collection::FaceCollection;
pub use lease_table::{LeaseTable, LeaseTableSpec, LeaseTableStatus};
pub use signaling_channel::{SignalingChannel, SignalingChannelSpec};
pub use stream::{
    DistributionStrategy, Encryption, Limits, Mode, ShardLevelMetric, Storage, Stream,
    StreamConsumer, StreamDataKey, StreamOrigin, StreamShard, StreamShardPlacement,
    StreamShardState, StreamSpec, StreamStatus,
};
pub use video_stream::{VideoStream, VideoStreamSpec, VideoStreamStatus};

/// The API group and version of all resources.
pub const API_VERSION: &str = "leat.dev/v1alpha1";

type BuildDefinition = fn() -> CustomResourceDefinition;

/// Each kind, with the function that builds its definition.
pub const KINDS: [(&str, BuildDefinition); 8] = [
    ("Stream", || with_default_status(with_retention_rule(Stream::crd()))),
    ("DeliveryStream", || with_default_status(DeliveryStream::crd())),
    ("AnalyticsApp", || with_default_status(AnalyticsApp::crd())),
    ("AnalyticsSnapshot", || with_default_status(AnalyticsSnapshot::crd())),
    ("VideoStream", || with_default_status(VideoStream::crd())),
    ("SignalingChannel", || with_default_status(SignalingChannel::crd())),
    ("LeaseTable", || with_default_status(LeaseTable::crd())),
    // The operator writes no status for a face collection, so nobody must wait for it.
    ("FaceCollection", FaceCollection::crd),
];

/// All custom resource definitions.
#[must_use]
pub fn definitions() -> Vec<CustomResourceDefinition> {
    KINDS.map(|(_, build)| build()).into()
}

/// Only a rule at the root can see the name of a resource, and no rule can see its owner.
fn with_retention_rule(mut definition: CustomResourceDefinition) -> CustomResourceDefinition {
    let rule = "self.metadata.name.endsWith('-video') || !has(self.spec.retentionPeriodHours) || \
        24 <= self.spec.retentionPeriodHours && self.spec.retentionPeriodHours <= 8760";
    let message = Some("spec.retentionPeriodHours: set 24 to 8760".to_owned());
    let rule = ValidationRule { rule: rule.to_owned(), message, ..ValidationRule::default() };
    let versions = definition.spec.versions.iter_mut();
    for schema in versions.filter_map(|it| it.schema.as_mut()?.open_api_v3_schema.as_mut()) {
        schema.x_kubernetes_validations = Some(vec![rule.clone()]);
        let metadata =
            JSONSchemaProps { type_: Some("object".to_owned()), ..JSONSchemaProps::default() };
        schema.properties.get_or_insert_default().insert("metadata".to_owned(), metadata);
    }
    definition
}

/// Helm and Flux take a resource without a status for ready. With this default, they wait for the operator.
fn with_default_status(mut definition: CustomResourceDefinition) -> CustomResourceDefinition {
    let statuses = definition.spec.versions.iter_mut().filter_map(|version| {
        let schema = version.schema.as_mut()?.open_api_v3_schema.as_mut()?;
        schema.properties.as_mut()?.get_mut("status")
    });
    for status in statuses {
        status.default = Some(JSON(serde_json::json!({"observedGeneration": 0})));
    }
    definition
}

/// The custom resource definitions as YAML, each with the name of its file in `crds/`.
#[must_use]
pub fn crds() -> Vec<(String, String)> {
    let file = |definition: &CustomResourceDefinition| {
        let yaml = serde_yaml::to_string(definition).expect("a definition has a YAML form");
        let name = definition.metadata.name.as_deref().expect("a definition has a name");
        (format!("{name}.yaml"), yaml)
    };
    definitions().iter().map(file).collect()
}

#[cfg(test)]
mod tests;
