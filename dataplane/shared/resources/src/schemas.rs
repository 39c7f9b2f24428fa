//! Schemas of Kubernetes' own types, for `schemars(schema_with)`.
//!
//! `k8s-openapi` has schemas too, but only for all of Kubernetes' types at once, which would add much to each build.

use schemars::{Schema, SchemaGenerator, json_schema};

/// The schema of `Vec<Condition>`.
pub(crate) fn conditions(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "maxItems": 16,
        "items": {
            "type": "object",
            "required": ["lastTransitionTime", "message", "reason", "status", "type"],
            "properties": {
                "type": {
                    "type": "string",
                    "description": "What the condition is about, as in Ready.",
                },
                "status": { "type": "string", "description": "True, False or Unknown." },
                "reason": {
                    "type": "string",
                    "description": "The cause of the status, in one word for programs.",
                },
                "message": { "type": "string", "description": "The cause of the status, for people." },
                "lastTransitionTime": {
                    "type": "string",
                    "format": "date-time",
                    "description": "When the status last changed.",
                },
                "observedGeneration": {
                    "type": "integer",
                    "format": "int64",
                    "description": "The generation of the resource that the condition is about.",
                },
            },
        },
    })
}

/// The schema of `Option<Vec<Toleration>>`.
pub(crate) fn tolerations(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "nullable": true,
        "maxItems": 64,
        "items": {
            "type": "object",
            "properties": {
                "key": {
                    "type": "string",
                    "description": "The key of the taint. Without a key, operator Exists matches all taints.",
                },
                "operator": {
                    "type": "string",
                    "description": "Equal, the default, compares the value. Exists accepts any value.",
                },
                "value": { "type": "string", "description": "The value of the taint, for Equal." },
                "effect": {
                    "type": "string",
                    "description": "NoSchedule, PreferNoSchedule or NoExecute. Without an effect, the toleration matches all effects.",
                },
                "tolerationSeconds": {
                    "type": "integer",
                    "format": "int64",
                    "description": "How long pods stay on a node with a NoExecute taint. Without a limit, they stay.",
                },
            },
        },
    })
}

/// The schema of an object with any fields.
pub(crate) fn any_object(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
}

/// The schema of a short list of objects with any fields.
pub(crate) fn any_objects(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "array", "maxItems": 16, "items": any_object(generator) })
}

/// The schema of `Option<Time>`.
pub(crate) fn time(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "format": "date-time", "nullable": true })
}

/// The schema of `Option<ResourceRequirements>`. It also checks quantities.
pub(crate) fn container_resources(_: &mut SchemaGenerator) -> Schema {
    let quantities = |description: &str| {
        json_schema!({
            "description": description,
            "type": "object",
            "maxProperties": 16,
            "nullable": true,
            "additionalProperties": {
                "x-kubernetes-int-or-string": true,
                "maxLength": 32,
                "pattern": r"^[0-9]+(\.[0-9]+)?([KMGTPE]i|[numkMGTPE]|[eE][0-9]+)?$",
            },
        })
    };
    json_schema!({
        "type": "object",
        "nullable": true,
        "properties": {
            "requests": quantities("CPU and memory reserved for each pod, as in cpu: 500m, memory: 1Gi."),
            "limits": quantities("The most CPU and memory that each pod may use, as in memory: 2Gi."),
        },
    })
}
