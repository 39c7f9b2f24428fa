//! The chart's bucket for applications on Flink. Programs can read the key with which they reach it, so each namespace has its
//! own folder and its own key.

use resources::analytics_app::S3Location;
use resources::analytics_snapshot::BucketDirectory;

/// A bucket for the state of applications on Flink.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FlinkStorage {
    /// Without credentials.
    pub location: S3Location,
    /// The name of the Secret with the key, in each namespace. Without it, pods and the operator use their identities.
    pub secret_name: Option<String>,
}

impl FlinkStorage {
    /// The entries of that Secret.
    pub const KEY_ENTRIES: [&str; 2] = ["access_key_id", "secret_access_key"];

    /// The folder of a namespace, below the prefix.
    pub(crate) fn folder(namespace: &str) -> String {
        format!("namespaces/{namespace}")
    }

    pub(crate) fn directory(&self, namespace: &str) -> BucketDirectory {
        let S3Location { bucket, prefix, .. } = self.location.clone();
        BucketDirectory { bucket, prefix: prefix.unwrap_or_default() }
            .join(&Self::folder(namespace))
    }

    /// Why the operator does not copy a snapshot of the namespace from or to this directory. Its own identity is the same for all
    /// namespaces, so the name of the folder has to keep them apart.
    pub(crate) fn refusal(&self, namespace: &str, directory: &BucketDirectory) -> Option<String> {
        let own = self.directory(namespace).join("").prefix;
        let is_allowed = self.secret_name.is_some() || directory.join("").prefix.starts_with(&own);
        (!is_allowed).then(|| {
            format!(
                "{directory} is not in the folder of this namespace: use a prefix that begins with {own}, or give each \
                 namespace a key with flink.storage.namespaceSecret of the chart"
            )
        })
    }

    /// The message for a namespace without its Secret.
    #[must_use]
    pub fn missing_key(&self) -> String {
        let ([id, key], name) =
            (Self::KEY_ENTRIES, self.secret_name.as_deref().unwrap_or_default());
        format!(
            "the namespace has no key for the bucket {}: create the Secret {name} in it, with the entries {id} and {key}",
            self.location.bucket
        )
    }
}
