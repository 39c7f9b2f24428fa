//! Settings that several resources share: pods, volumes, and references to credentials and
//! certificates.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{ResourceRequirements, Toleration};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::schemas;

/// How the pods of a resource run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PodSettings {
    /// The container image. When not set, that of the operator's own release, or for Flink the chart's flink.image.
    #[schemars(length(min = 1, max = 512))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,

    /// CPU and memory of each pod, as requests and limits of a container.
    // With `schema_with`, schemars makes a field optional only if it has a serde default.
    #[schemars(schema_with = "schemas::container_resources")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,

    /// Labels that a node must have to run the pods. Any node when not set.
    #[schemars(extend("maxProperties" = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_selector: Option<BTreeMap<String, String>>,

    /// Node taints that the pods tolerate.
    #[schemars(schema_with = "schemas::tolerations")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tolerations: Option<Vec<Toleration>>,

    /// The Secrets with which nodes pull the image, in the namespace of the resource. Those in the
    /// chart's values when not set.
    #[schemars(length(max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_pull_secrets: Option<Vec<SecretName>>,

    /// The PriorityClass of the pods. That in the chart's values when not set.
    #[schemars(length(min = 1, max = 253))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority_class_name: Option<String>,

    /// The affinity, as in a Pod. That in the chart's values when not set. Without podAntiAffinity,
    /// the pods prefer different nodes.
    // Not in the type of Kubernetes: a mistake in it must not make the whole resource unreadable.
    #[schemars(schema_with = "schemas::any_object")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub affinity: Option<Value>,

    /// How the pods are spread, as in a Pod. A constraint without labelSelector counts the pods of
    /// this resource. Those in the chart's values when not set, or else the pods prefer different zones.
    #[schemars(schema_with = "schemas::any_objects")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topology_spread_constraints: Option<Vec<Value>>,

    /// The seccomp profile: RuntimeDefault, Unconfined, or Localhost/ followed by the path of a
    /// profile in the kubelet's seccomp directory, as in Localhost/profiles/leat.json.
    /// When not set: the chart's profile for pods with logs if it is installed, or else RuntimeDefault.
    #[schemars(
        length(max = 512),
        extend("pattern" = "^(RuntimeDefault|Unconfined|Localhost/[^/].*)$")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seccomp_profile: Option<String>,

    /// Labels for the pods, as in azure.workload.identity/use: "true". They do not replace Leat's
    /// own labels.
    #[schemars(extend("maxProperties" = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<BTreeMap<String, String>>,

    /// Annotations for the pods.
    #[schemars(extend("maxProperties" = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub annotations: Option<BTreeMap<String, String>>,

    /// Annotations for the ServiceAccount of the pods, as in eks.amazonaws.com/role-arn: ARN.
    #[schemars(extend("maxProperties" = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_account_annotations: Option<BTreeMap<String, String>>,
}

/// A Secret in the namespace of the resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SecretName {
    /// The name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
}

/// The persistent volume of each pod.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct VolumeSettings {
    /// The StorageClass. The cluster's default when not set.
    #[schemars(length(min = 1, max = 253))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub class_name: Option<String>,

    /// The size of the volume, as in 20Gi. 10Gi when not set, and 1Gi for an SQL application.
    #[schemars(length(max = 32), extend("pattern" = "^[1-9][0-9]*(Mi|Gi|Ti|Pi|M|G|T|P)$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size: Option<String>,
}

/// An entry of a Secret in the namespace of the resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SecretRef {
    /// The name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,

    /// The key of the entry in the Secret's data.
    #[schemars(length(min = 1, max = 253))]
    pub key: String,

    /// True for a Secret of the administrator's bindings. The field is not read, so no resource can name such a Secret.
    #[serde(skip)]
    pub is_bound: bool,
}

impl SecretRef {
    /// An entry of a Secret in the namespace of the resource.
    #[must_use]
    pub fn new(name: impl Into<String>, key: impl Into<String>) -> SecretRef {
        SecretRef { name: name.into(), key: key.into(), is_bound: false }
    }
}

/// A user name and a password.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct UserCredentials {
    /// The Secret entry with the user name.
    pub username_ref: SecretRef,

    /// The Secret entry with the password.
    pub password_ref: SecretRef,
}

/// An AWS access key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AwsCredentials {
    /// The Secret entry with the access key id.
    pub access_key_id_ref: SecretRef,

    /// The Secret entry with the secret access key.
    pub secret_access_key_ref: SecretRef,

    /// The Secret entry with the session token, for temporary keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session_token_ref: Option<SecretRef>,
}

/// How the certificate of a server is verified.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ClientTls {
    /// The Secret entry with the CA certificates to trust, in PEM. The CA certificates of the
    /// system when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca_ref: Option<SecretRef>,

    /// Accepts any certificate, for tests only. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub insecure_skip_verify: Option<bool>,
}

/// A Stream in the same namespace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct StreamRef {
    /// The name of the Stream.
    #[schemars(length(min = 1, max = 128))]
    pub name: String,
}
