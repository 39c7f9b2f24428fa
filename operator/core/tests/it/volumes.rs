//! Changes of the size of volumes.

use operator_core::BoundClaim;
use serde_json::json;

use super::replicas::settled;
use super::*;

/// The size that the operator requests for a volume of 10Gi, and the condition Degraded.
fn resize(size: &str, is_expandable: bool) -> (Option<Value>, String) {
    let mut cluster = settled(shards(1));
    cluster.edit(|spec| spec.storage.get_or_insert_default().size = Some(size.into()));
    let object = json!({
        "metadata": {"name": "data"},
        "spec": {"storageClassName": "fast", "resources": {"requests": {"storage": "10Gi"}}},
        "status": {"capacity": {"storage": "10Gi"}},
    });
    let observed =
        Observed { bound_claims: vec![BoundClaim { object, is_expandable }], ..cluster.observed() };
    let decision = decide(&cluster.stream, &settings(), &observed, cluster.now);
    cluster.stream.status = Some(decision.status);
    let requested = decision
        .changes
        .iter()
        .find_map(|it| it.object.pointer("/spec/resources/requests/storage"));
    (requested.cloned(), cluster.condition("Degraded"))
}

#[test]
fn volumes_grow_or_a_condition_tells_why_not() {
    for (size, is_expandable, requested, part) in [
        ("10240Mi", true, None, "False Healthy"),
        (
            "1Ti",
            true,
            Some("1Ti"),
            "True VolumeTooSmall: spec.storage.size is 1Ti, but volume data has 10Gi",
        ),
        ("1Ti", false, None, "StorageClass \"fast\" does not set allowVolumeExpansion"),
        ("5Gi", true, None, "False VolumeCannotShrink"),
    ] {
        let (found, degraded) = resize(size, is_expandable);
        assert_eq!(found, requested.map(Value::from));
        assert!(degraded.contains(part), "{degraded}");
    }
}
