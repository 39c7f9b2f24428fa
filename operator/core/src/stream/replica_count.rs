//! The number of replicas of a stream whose spec has none.
//!
//! The operator writes a number above one into the spec, so that backups and earlier versions keep it. It leaves out a one,
//! which therefore shows that nobody has chosen it.

use resource_rules::Topology;
use resources::Stream;
use resources::conditions::{ConditionState, reasons, types};
use serde_json::{Value, json};

use super::Observed;
use super::volume_restore::is_searching;
use crate::manifests::{Settings, scheduling};
use crate::nodes::can_take_pod;
use crate::status::state;

/// True if the number depends on the nodes of the cluster.
#[must_use]
pub fn needs_nodes(stream: &Stream) -> bool {
    stream.spec.replicas.is_none() && stream.status.as_ref().is_none_or(|it| it.shards.is_empty())
}

/// The number to write into the spec: the default for a new stream, and the current number if a user has removed it.
pub(super) fn missing(
    stream: &Stream,
    topology: Option<&Topology>,
    observed: &Observed,
    settings: &Settings,
) -> Option<u32> {
    if stream.spec.replicas.is_some() {
        return None;
    }
    let count = match topology {
        Some(topology) => {
            let most = topology.placements.values().map(|it| it.wanted.len()).max()?;
            // A majority needs an odd number.
            u32::try_from(most).ok()? | 1
        }
        // The copy of a stream with one replica needs no more room than the original.
        None if is_searching(stream) && (1..3).contains(&observed.claims.pods) => 1,
        None => (settings.default_replicas)
            .unwrap_or_else(|| for_nodes(stream, &observed.cluster_nodes, settings)),
    };
    (count != 1).then_some(count)
}

fn for_nodes(stream: &Stream, nodes: &[Value], settings: &Settings) -> u32 {
    let own = stream.spec.pods.clone().unwrap_or_default();
    let pod = scheduling::placed_pod(&own, settings, [].into(), 0);
    let set = json!({"spec": {"template": {"spec": pod}}});
    if nodes.iter().filter(|node| can_take_pod(node, &set)).count() < 3 { 1 } else { 3 }
}

/// A note for a stream with one replica, unless its user or the administrator has chosen that.
pub(super) fn note(stream: &Stream, settings: &Settings) -> Option<ConditionState> {
    let message = "the stream has one replica, so its records are lost with a volume; set replicas to 3 once three nodes \
                   can run its pods, or to 1 to accept this";
    (stream.spec.replicas.is_none() && settings.default_replicas != Some(1))
        .then(|| state(types::DEGRADED, false, reasons::SINGLE_REPLICA, message.to_owned()))
}
