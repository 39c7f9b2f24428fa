//! The configuration file of a data-plane pod: `operator-core` writes it, the roles of `leat` read it.
//!
//! The file has only settings that are constant while the pod runs. The pod reads streams, shards and their settings
//! from the catalog.

use serde::{Deserialize, Serialize};

/// The version of the file format. A pod refuses any other.
pub const FORMAT: u32 = 1;
/// The name of the file, in the ConfigMap and in the pod.
pub const FILE: &str = "node.json";
/// The entry of the pods' Secret with the credentials of their bindings: Base64 in JSON, by the names of the
/// administrator's Secrets and of their entries.
pub const BOUND_SECRETS_FILE: &str = "bound-secrets.json";
/// The file with the resource whose objects a Job erases.
pub const ERASED_RESOURCE_FILE: &str = "resource.json";
/// The file with the Secrets that this resource names, in the form of [`BOUND_SECRETS_FILE`].
pub const OWN_SECRETS_FILE: &str = "secrets.json";
/// The entry of the video pods' Secret with the key file for the face collections of their namespace.
pub const FACE_KEYS_FILE: &str = "face.keys";
/// The entry of the analytics pods' Secret with the key file for their state in buckets.
pub const STATE_KEYS_FILE: &str = "state.keys";
/// The entries of the Secret of an application on Flink with the certificate that its ports demand, and with its key.
pub const FLINK_CERTIFICATE_FILE: &str = "tls.crt";
pub const FLINK_KEY_FILE: &str = "tls.key";
/// The port on which Flink serves its REST API within the pod of a JobManager.
pub const FLINK_LOCAL_PORT: u16 = 8081;
/// The port on which that pod serves the API to the operator and the gateways.
pub const FLINK_API_PORT: u16 = 8443;
/// The port of the node-to-node protocol.
pub const WIRE_PORT: u16 = 7400;
/// The port on which gateways accept signaling clients from other gateways.
pub const SIGNALING_PORT: u16 = 7401;
/// The port of metrics and health.
pub const ADMIN_PORT: u16 = 8080;
/// The port of the AWS endpoint.
pub const AWS_PORT: u16 = 4567;

/// The host name in the certificates of the operator and of gateways. Pods accept every call from it.
pub const CONTROL_HOST: &str = "control.leat.dev";

/// The host name in the certificates of a namespace's delivery pods. Stream pods of the namespace accept
/// reads and writes from it.
#[must_use]
pub fn delivery_host(namespace: &str) -> String {
    format!("delivery.{namespace}.svc")
}

/// The host name of a stream pod. The certificate of its StatefulSet is valid for all these names.
#[must_use]
pub fn pod_host(pod: &str, stateful_set: &str, namespace: &str) -> String {
    format!("{pod}.{stateful_set}.{namespace}.svc")
}

/// The configuration of a data-plane pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NodeConfig {
    /// [`FORMAT`].
    pub format: u32,
    /// The StatefulSet that the pod belongs to. The pod serves shards of streams whose status names this StatefulSet.
    pub stateful_set: String,
    /// The directory of the shards' logs.
    pub data_dir: String,
    /// Certificate, key and authorities of the node-to-node protocol: `tls.crt`, `tls.key`, `ca.crt`.
    pub tls_dir: String,
    /// The file with the master keys that encrypt data keys.
    pub encryption_key_file: String,
    /// For pods of earlier versions, which require it. The budgets follow the limit of the container.
    pub memory: Memory,
}

/// Memory budgets in MiB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Memory {
    /// Recent records of all shards, for consumers that read the newest records.
    pub tail: usize,
    /// Concurrent reads of older records.
    pub reads: usize,
}

#[derive(Debug, thiserror::Error)]
pub enum NodeConfigError {
    #[error("parse the node configuration")]
    Malformed(#[from] serde_json::Error),
    #[error(
        "the node configuration has format {0}, but this version reads format {FORMAT}: the operator and its pods have different versions"
    )]
    Format(u32),
}

impl NodeConfig {
    /// Reads the file's text.
    ///
    /// # Errors
    /// See [`NodeConfigError`].
    pub fn parse(text: &str) -> Result<NodeConfig, NodeConfigError> {
        let config: NodeConfig = serde_json::from_str(text)?;
        match config.format {
            FORMAT => Ok(config),
            other => Err(NodeConfigError::Format(other)),
        }
    }

    #[must_use]
    pub fn render(&self) -> String {
        serde_json::to_string_pretty(self).expect("plain data has a JSON form")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configuration_survives_writing_and_reading() {
        let config = NodeConfig {
            format: FORMAT,
            stateful_set: "clicks-stream".into(),
            data_dir: "/data".into(),
            tls_dir: "/tls".into(),
            encryption_key_file: "/tls/encryption.keys".into(),
            memory: Memory { tail: 64, reads: 64 },
        };
        assert_eq!(NodeConfig::parse(&config.render()).unwrap(), config);
        let newer = NodeConfig { format: 2, ..config.clone() }.render();
        assert!(NodeConfig::parse(&newer).unwrap_err().to_string().contains("format 2"));
        let misspelt = config.render().replace("dataDir", "datadir");
        assert!(NodeConfig::parse(&misspelt).is_err());
    }
}
