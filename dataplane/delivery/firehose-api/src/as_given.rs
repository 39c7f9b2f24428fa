//! Settings as the caller wrote them.
//!
//! A delivery stream is stored as the spec of a resource, which sorts, rounds and completes some settings. AWS returns
//! what the caller gave, and Terraform compares the two. So a setting that the spec holds in another form is stored
//! twice: as the spec describes it, and as the caller gave it. The second form is returned as long as the first one is
//! true, which ends when somebody edits the resource by other means.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The settings of a destination that its description would otherwise change.
#[derive(Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct SettingsAsGiven(Vec<Setting>);

#[derive(Serialize, Deserialize)]
struct Setting {
    /// The names of the members that lead to the setting.
    path: Vec<String>,
    /// The value in a description of the spec; null when it has none.
    described: Value,
    given: Value,
}

impl SettingsAsGiven {
    /// Adds the settings of a request, which replace those of earlier ones. `described` is a description of the new spec.
    pub(crate) fn record(&mut self, described: &Value, given: &Value) {
        self.0.retain(|setting| {
            let is_given = setting.path.iter().try_fold(given, |value, name| value.get(name));
            is_given.is_none() && setting.is_current(described)
        });
        add_differences(described, given, &mut Vec::new(), &mut self.0);
    }

    /// Replaces settings in a description of the spec.
    pub(crate) fn restore(&self, description: &mut Value) {
        for setting in &self.0 {
            let Some((last, parents)) = setting.path.split_last() else { continue };
            if !setting.is_current(description) {
                continue;
            }
            let parent =
                parents.iter().try_fold(&mut *description, |value, name| value.get_mut(name));
            if let Some(parent) = parent.and_then(Value::as_object_mut) {
                parent.insert(last.clone(), setting.given.clone());
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Setting {
    /// True while the spec has the value that it had when the caller gave this setting.
    fn is_current(&self, description: &Value) -> bool {
        let Some((last, parents)) = self.path.split_last() else { return false };
        let parent = parents.iter().try_fold(description, |value, name| value.get(name));
        parent.is_some_and(|parent| parent.get(last).unwrap_or(&Value::Null) == &self.described)
    }
}

fn add_differences(
    described: &Value,
    given: &Value,
    path: &mut Vec<String>,
    settings: &mut Vec<Setting>,
) {
    let (Some(members), Some(given)) = (described.as_object(), given.as_object()) else {
        if described != given {
            let (described, given) = (described.clone(), given.clone());
            settings.push(Setting { path: path.clone(), described, given });
        }
        return;
    };
    for (name, given) in given {
        path.push(name.clone());
        add_differences(members.get(name).unwrap_or(&Value::Null), given, path, settings);
        path.pop();
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn settings_are_returned_as_given_until_the_spec_changes() {
        let mut settings = SettingsAsGiven::default();
        let described = json!({"Size": 65, "List": ["a", "b"], "Inner": {"Same": 1}, "Default": 5});
        let given = json!({"Size": 64.5, "List": ["b", "a"], "Inner": {"Same": 1, "Empty": ""}});
        settings.record(&described, &given);
        let restored = |settings: &SettingsAsGiven, description: &Value| {
            let mut description = description.clone();
            settings.restore(&mut description);
            description
        };
        let want = json!({
            "Size": 64.5, "List": ["b", "a"], "Inner": {"Same": 1, "Empty": ""}, "Default": 5,
        });
        assert_eq!(restored(&settings, &described), want);
        let edited = json!({"Size": 70, "List": ["a", "b"]});
        assert_eq!(restored(&settings, &edited), json!({"Size": 70, "List": ["b", "a"]}));

        // A later request gives the size as the spec has it, and keeps the list.
        settings.record(&described, &json!({"Size": 65}));
        let want = json!({"Size": 65, "List": ["b", "a"], "Inner": {"Same": 1, "Empty": ""}, "Default": 5});
        assert_eq!(restored(&settings, &described), want);
    }
}
