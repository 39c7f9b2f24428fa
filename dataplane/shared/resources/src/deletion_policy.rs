//! The policy for the volumes and the objects of a deleted stream.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What happens to the records when the stream is deleted. Delete: they are deleted, after
/// the installation's keepDeletedHours if Kubernetes deletes the stream. Retain: volumes
/// stay until their PersistentVolumeClaims are deleted, and objects until you delete them. Delete
/// when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeletionPolicy {
    /// The records are deleted.
    Delete,
    /// Volumes stay until their PersistentVolumeClaims are deleted, and objects until you delete them.
    Retain,
}
