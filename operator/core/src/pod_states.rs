//! The conditions that follow from the pods of a resource, and from the Stream that it depends on.

use resources::Stream;
use resources::conditions::{ConditionState, reasons, types};
use resources::pods::PodSettings;

use crate::difference::quantity;
use crate::labels::PodRole;
use crate::obstacles::Obstacles;
use crate::pod_owners::Children;
use crate::status::{degraded, find, healthy, not_ready, state};

/// The pods of a StatefulSet.
#[derive(Clone, Copy)]
pub(crate) struct Pods<'a> {
    pub(crate) ready: u32,
    pub(crate) wanted: u32,
    /// Why one of them does not run.
    pub(crate) obstacle: Option<&'a String>,
}

impl<'a> Pods<'a> {
    /// The pods of the existing StatefulSet.
    pub(crate) fn of(children: &Children, obstacles: &'a Obstacles) -> Pods<'a> {
        let number = |path: &str| {
            let number = children.get("StatefulSet").and_then(|set| set.pointer(path)?.as_u64());
            u32::try_from(number.unwrap_or_default()).unwrap_or(u32::MAX)
        };
        let (ready, wanted) = (number("/status/readyReplicas"), number("/spec/replicas"));
        Pods { ready, wanted, obstacle: obstacles.values().next() }
    }

    pub(crate) fn message(self) -> String {
        let count = format!("{} of {} pods are ready", self.ready, self.wanted);
        self.obstacle.map_or(count.clone(), |obstacle| format!("{count}; {obstacle}"))
    }

    /// The state of Ready if there should be pods, but none is ready.
    pub(crate) fn outage(self) -> Option<ConditionState> {
        let is_down = self.ready == 0 && 0 < self.wanted;
        is_down.then(|| not_ready(reasons::PODS_NOT_READY, self.message()))
    }

    pub(crate) fn progressing(self, is_applying: bool) -> ConditionState {
        match is_applying || self.ready != self.wanted {
            true => state(types::PROGRESSING, true, reasons::ROLLING_OUT, self.message()),
            false => state(types::PROGRESSING, false, reasons::UP_TO_DATE, String::new()),
        }
    }

    /// The state of Degraded if the pods report no error.
    pub(crate) fn health(self, role: PodRole, settings: &PodSettings) -> ConditionState {
        match self.obstacle {
            Some(_) => degraded(reasons::PODS_MISSING, self.message()),
            None => low_memory(role, settings).filter(|_| 0 < self.wanted).unwrap_or_else(healthy),
        }
    }
}

/// A warning and no refusal, because pods with little load work with less.
pub(crate) fn low_memory(role: PodRole, settings: &PodSettings) -> Option<ConditionState> {
    let limit = &settings.resources.as_ref()?.limits.as_ref()?.get("memory")?.0;
    let least = role.memory_mib_min();
    (quantity(limit)? < f64::from(least << 20)).then(|| {
        let message = format!(
            "spec.pods.resources.limits.memory: {limit}; pods can be killed under load: set at least {least}Mi"
        );
        degraded(reasons::MEMORY_LOW, message)
    })
}

/// True if the report of a pod is about this generation. Pods of earlier versions name none.
pub(crate) fn is_current(reported: Option<i64>, generation: i64) -> bool {
    reported.is_none_or(|reported| generation <= reported)
}

/// The state of Ready for a resource whose Stream is not ready. It has `reason`, unless the Stream has a better one.
pub(crate) fn stream_outage(stream: &Stream, reason: &'static str) -> Option<ConditionState> {
    let ready = find(&stream.status.as_ref()?.conditions, types::READY);
    let ready = ready.filter(|ready| ready.status != "True")?;
    if ready.reason == reasons::DATA_KEY_MISSING {
        return Some(not_ready(reasons::DATA_KEY_MISSING, ready.message.clone()));
    }
    // The Stream of another resource has its spec from there.
    let is_internal = stream.metadata.owner_references.iter().flatten().next().is_some();
    let is_refused = [reasons::INVALID, reasons::REFUSED].contains(&ready.reason.as_str());
    let name = stream.metadata.name.as_deref().unwrap_or_default();
    let message = format!("Stream {name} is not ready: {}", ready.message);
    Some(not_ready(if is_internal && is_refused { reasons::REFUSED } else { reason }, message))
}

/// The state of Degraded for a resource whose own Stream has a volume that does not grow.
pub(crate) fn storage_too_small(stream: &Stream) -> Option<ConditionState> {
    let condition = find(&stream.status.as_ref()?.conditions, types::DEGRADED)?;
    let reason = reasons::VOLUME_TOO_SMALL;
    (condition.reason == reason).then(|| degraded(reason, condition.message.clone()))
}
