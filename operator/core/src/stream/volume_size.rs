//! Grows the volumes of a stream to `storage.size`. The claim template of a StatefulSet cannot change, so each claim is
//! expanded once it is bound.

use resources::Stream;
use resources::conditions::{ConditionState, reasons, types};
use serde_json::{Value, json};

use super::Observed;
use crate::changes::ObjectChange;
use crate::difference::quantity;
use crate::obstacles::{items, text};
use crate::status::{degraded, state};

pub(super) const DEFAULT_SIZE: &str = "10Gi";

/// A PersistentVolumeClaim that has a volume.
#[derive(Clone, Debug)]
pub struct BoundClaim {
    pub object: Value,
    /// True if its StorageClass allows that.
    pub is_expandable: bool,
}

impl BoundClaim {
    fn name(&self) -> &str {
        text(&self.object["metadata"]["name"])
    }

    fn requested(&self) -> &str {
        text(&self.object["spec"]["resources"]["requests"]["storage"])
    }

    fn capacity(&self) -> &str {
        text(&self.object["status"]["capacity"]["storage"])
    }
}

/// `None` in a pool, whose volumes belong to no stream.
fn wanted_size(stream: &Stream) -> Option<&str> {
    let size = stream.spec.storage.as_ref().and_then(|storage| storage.size.as_deref());
    stream.spec.pool.is_none().then(|| size.unwrap_or(DEFAULT_SIZE))
}

fn is_less(size: &str, other: &str) -> bool {
    quantity(size).zip(quantity(other)).is_some_and(|(size, other)| size < other)
}

pub(super) fn expansions(stream: &Stream, observed: &Observed) -> Vec<ObjectChange> {
    const KIND: &str = "PersistentVolumeClaim";
    let Some(size) = wanted_size(stream) else { return Vec::new() };
    let expand = |claim: &BoundClaim| {
        // With the uid, a claim that was just deleted is not created again.
        let (name, uid) = (claim.name(), &claim.object["metadata"]["uid"]);
        let object = json!({
            "apiVersion": "v1",
            "kind": KIND,
            "metadata": {"name": name, "namespace": stream.metadata.namespace, "uid": uid},
            "spec": {"resources": {"requests": {"storage": size}}},
        });
        ObjectChange { kind: KIND, object, reason: format!("{KIND} {name} grows to {size}") }
    };
    let claims = observed.bound_claims.iter();
    claims.filter(|it| it.is_expandable && is_less(it.requested(), size)).map(expand).collect()
}

/// The state of Degraded while a volume is smaller than the spec demands.
pub(super) fn too_small(stream: &Stream, observed: &Observed) -> Option<ConditionState> {
    let size = wanted_size(stream)?;
    let claim = observed.bound_claims.iter().find(|claim| is_less(claim.capacity(), size))?;
    let mut conditions = items(&claim.object["status"]["conditions"]);
    let why = match claim.is_expandable {
        true => conditions
            .find_map(|it| it["message"].as_str())
            .unwrap_or("its storage driver has not expanded it yet")
            .to_owned(),
        false => format!(
            "its StorageClass {:?} does not set allowVolumeExpansion; allow it, or return to the former size",
            text(&claim.object["spec"]["storageClassName"])
        ),
    };
    let (name, capacity) = (claim.name(), claim.capacity());
    let message = format!("spec.storage.size is {size}, but volume {name} has {capacity}: {why}");
    Some(degraded(reasons::VOLUME_TOO_SMALL, message))
}

/// A note if a volume is larger than the spec demands.
pub(super) fn too_large(stream: &Stream, observed: &Observed) -> Option<ConditionState> {
    let size = wanted_size(stream)?;
    let claim = observed.bound_claims.iter().find(|claim| is_less(size, claim.requested()))?;
    let (name, requested) = (claim.name(), claim.requested());
    let message = format!("spec.storage.size is {size}, but volume {name} keeps its {requested}");
    Some(state(types::DEGRADED, false, reasons::VOLUME_CANNOT_SHRINK, message))
}
