//! Finds out why a pod does not run, in the words of Kubernetes.

use std::collections::BTreeMap;

use serde_json::Value;

/// Why pods do not run, by their names.
pub type Obstacles = BTreeMap<String, String>;

/// The longest text that is quoted.
const QUOTE_CHARS_MAX: usize = 500;
/// The reasons of a waiting container that name no cause.
const STARTING: [&str; 2] = ["ContainerCreating", "PodInitializing"];

/// The objects that tell about a pod that is not ready.
#[derive(Clone, Copy, Debug)]
pub struct UnreadyPod<'a> {
    pub name: &'a str,
    pub set: &'a Value,
    /// `None` if it does not exist.
    pub pod: Option<&'a Value>,
    pub claim: Option<&'a Value>,
    /// The events of type Warning in the namespace.
    pub warnings: &'a [Value],
}

impl UnreadyPod<'_> {
    /// What keeps the pod from being created, scheduled, given its volume or started. `None` if it only needs time.
    #[must_use]
    pub fn obstacle(&self) -> Option<String> {
        let cause = match self.pod {
            None => format!("cannot be created: {}", self.warning(self.set)?),
            Some(pod) => self.of_volume().or_else(|| self.of_pod(pod))?,
        };
        let cause: String = cause.chars().take(QUOTE_CHARS_MAX).collect();
        Some(format!("pod {} {cause}", self.name))
    }

    fn of_volume(&self) -> Option<String> {
        let claim = self.claim.filter(|claim| claim["status"]["phase"] != "Bound")?;
        Some(format!("has no volume: {}", self.warning(claim)?))
    }

    fn of_pod(&self, pod: &Value) -> Option<String> {
        let status = &pod["status"];
        if let Some(condition) = unscheduled(pod) {
            return Some(format!("cannot be scheduled: {}", text(&condition["message"])));
        }
        if status["reason"].is_string() {
            return Some(format!("has failed: {}", explanation(status)));
        }
        let containers = items(&status["initContainerStatuses"]);
        let mut containers = containers.chain(items(&status["containerStatuses"]));
        let container = containers.find(|container| container["ready"] != true);
        if let Some(cause) = container.and_then(|container| self.of_container(container)) {
            return Some(cause);
        }
        // The probes of a process that has just begun fail, too.
        let is_running = container.is_some_and(|it| it["state"]["running"].is_object());
        Some(format!("does not run: {}", self.warning(pod).filter(|_| !is_running)?))
    }

    fn of_container(&self, container: &Value) -> Option<String> {
        let (name, waiting) = (text(&container["name"]), &container["state"]["waiting"]);
        let reason = text(&waiting["reason"]);
        if !reason.is_empty() && reason != "CrashLoopBackOff" && !STARTING.contains(&reason) {
            return Some(format!("cannot start: {}", explanation(waiting)));
        }
        let ends = [&container["state"]["terminated"], &container["lastState"]["terminated"]];
        let end = ends.into_iter().find(|end| end.is_object() && end["exitCode"] != 0)?;
        if end["reason"] == "OOMKilled" {
            let pod = &self.set["spec"]["template"]["spec"];
            let mut specs = items(&pod["containers"]).chain(items(&pod["initContainers"]));
            let spec = specs.find(|spec| spec["name"] == name);
            let limit = spec.and_then(|spec| spec["resources"]["limits"]["memory"].as_str());
            let setting =
                match self.set["metadata"]["labels"]["app.kubernetes.io/component"].as_str() {
                    Some("flink-jobmanager") => {
                        "jobmanager.memory.process.size in spec.flink.configuration"
                    }
                    _ => "spec.pods.resources.limits.memory",
                };
            return Some(format!(
                "was killed for lack of memory (OOMKilled, limit {}): raise {setting}",
                limit.unwrap_or("none")
            ));
        }
        // The message is the end of the log. An error has its causes on the following lines, in Java between stack frames.
        let is_frame = |line: &&str| line.starts_with("\tat ") || line.starts_with("\t... ");
        let log = text(&end["message"])
            .lines()
            .filter(|line| !is_frame(line))
            .collect::<Vec<_>>()
            .join("\n");
        let log = log.trim();
        let last = log.rfind("Error: ").or_else(|| log.rfind('\n')).map_or(log, |at| &log[at..]);
        let last = last.split_whitespace().collect::<Vec<_>>().join(" ");
        let last = if last.is_empty() { format!("see the log of container {name}") } else { last };
        Some(format!("ends with exit code {}: {last}", end["exitCode"]))
    }

    /// The newest warning about an object.
    fn warning(&self, object: &Value) -> Option<String> {
        let uid = object["metadata"]["uid"].as_str()?;
        let about = self.warnings.iter().filter(|event| event["involvedObject"]["uid"] == uid);
        let version = |it: &&Value| text(&it["metadata"]["resourceVersion"]).parse::<u64>().ok();
        about.max_by_key(version).map(explanation)
    }
}

/// The condition of a pod that cannot be scheduled.
pub(crate) fn unscheduled(pod: &Value) -> Option<&Value> {
    let is_unscheduled = |it: &&Value| it["type"] == "PodScheduled" && it["status"] == "False";
    items(&pod["status"]["conditions"]).find(is_unscheduled)
}

pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn explanation(object: &Value) -> String {
    format!("{}: {}", text(&object["reason"]), text(&object["message"]))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The obstacle of a pod with this status, if there are warnings about the objects with these uids.
    fn obstacle(status: Option<Value>, claim_phase: &str, about: &[&str]) -> String {
        let container = json!({"name": "leat", "resources": {"limits": {"memory": "8Mi"}}});
        let template = json!({"spec": {"containers": [container]}});
        let set = json!({"metadata": {"uid": "set"}, "spec": {"template": template}});
        let pod = status.map(|status| json!({"metadata": {"uid": "pod"}, "status": status}));
        let claim = json!({"metadata": {"uid": "claim"}, "status": {"phase": claim_phase}});
        let warnings = about.iter().flat_map(|uid| {
            [("10", "new"), ("9", "old")].map(|(version, age)| {
                json!({"metadata": {"resourceVersion": version}, "involvedObject": {"uid": uid},
                    "reason": "Failed", "message": format!("{age} about {uid}")})
            })
        });
        let (pod, warnings) = (pod.as_ref(), &warnings.collect::<Vec<_>>());
        let unready = UnreadyPod { name: "p", set: &set, pod, claim: Some(&claim), warnings };
        unready.obstacle().unwrap_or_default()
    }

    fn container(state: Value, last: Value) -> Option<Value> {
        let container = json!({"name": "leat", "ready": false, "state": state, "lastState": last});
        Some(json!({"containerStatuses": [container]}))
    }

    #[test]
    fn each_step_before_the_start_of_a_pod_has_its_cause() {
        let all = ["set", "claim", "pod"];
        assert_eq!(obstacle(None, "Bound", &all), "pod p cannot be created: Failed: new about set");
        let condition = json!({"type": "PodScheduled", "status": "False", "message": "no cpu"});
        let pending = || Some(json!({"conditions": [condition]}));
        assert_eq!(
            obstacle(pending(), "Pending", &all),
            "pod p has no volume: Failed: new about claim"
        );
        assert_eq!(obstacle(pending(), "Bound", &all), "pod p cannot be scheduled: no cpu");
        let evicted = Some(json!({"reason": "Evicted", "message": "no disk"}));
        assert_eq!(obstacle(evicted, "Bound", &[]), "pod p has failed: Evicted: no disk");
        let waiting =
            |reason| container(json!({"waiting": {"reason": reason, "message": "m"}}), json!({}));
        assert_eq!(
            obstacle(waiting("ContainerCreating"), "Bound", &all),
            "pod p does not run: Failed: new about pod"
        );
        assert_eq!(
            obstacle(waiting("ErrImagePull"), "Bound", &all),
            "pod p cannot start: ErrImagePull: m"
        );
    }

    #[test]
    fn a_container_that_ends_has_its_last_error_or_its_memory_limit() {
        let ended = |end: Value| {
            let waiting = json!({"waiting": {"reason": "CrashLoopBackOff"}});
            obstacle(container(waiting, json!({"terminated": end})), "Bound", &["pod"])
        };
        let log = "INFO starting\nError: read keys\n\nCaused by:\n    denied\n";
        assert_eq!(
            ended(json!({"exitCode": 1, "message": log})),
            "pod p ends with exit code 1: Error: read keys Caused by: denied"
        );
        let trace = "a.B: one\n\tat c\nCaused by: d.NotFound: Main\n\tat e\n\t... 4 more\n";
        assert_eq!(
            ended(json!({"exitCode": 1, "message": trace})),
            "pod p ends with exit code 1: Caused by: d.NotFound: Main"
        );
        assert_eq!(
            ended(json!({"exitCode": 2})),
            "pod p ends with exit code 2: see the log of container leat"
        );
        let killed = ended(json!({"exitCode": 137, "reason": "OOMKilled"}));
        assert!(killed.contains("(OOMKilled, limit 8Mi): raise spec.pods.resources"), "{killed}");
    }

    #[test]
    fn a_pod_that_only_needs_time_has_no_obstacle() {
        assert_eq!(obstacle(None, "Pending", &["other"]), "");
        assert_eq!(obstacle(Some(json!({})), "Pending", &["set"]), "");
        assert_eq!(obstacle(container(json!({"running": {}}), json!({})), "Bound", &["pod"]), "");
    }
}
