//! The analytics applications of the cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use kube::ResourceExt;
use model::{StreamName, StreamUid, UnixMillis};
use resource_catalog::Application;
use resource_rules::{application_version, names, requested_version};
use resources::AnalyticsApp;
use resources::analytics_app::{AppProgress, FlinkStatus};

use crate::aws_only;
use crate::cache::{CatalogResource, ResourceCache, ResourceEdit};

impl CatalogResource for AnalyticsApp {
    type Value = Application;

    fn to_catalog(&self) -> Result<Application, String> {
        let metadata = &self.metadata;
        let status = self.status.as_ref();
        let millis = |time: i64| UnixMillis(u64::try_from(time).unwrap_or_default());
        let created = metadata.creation_timestamp.as_ref();
        let changed = status.and_then(|status| status.application_changed.as_ref());
        let version = self.resource_version().unwrap_or_default();
        Ok(Application {
            name: self.application_name().parse().map_err(|error| format!("name: {error}"))?,
            uid: StreamUid(resource_rules::uid(metadata).ok_or("metadata.uid is no UUID")?),
            version: version.parse().unwrap_or_default(),
            created: created.map_or(UnixMillis(0), |time| millis(time.0.as_millisecond())),
            updated: changed.map(|time| millis(time.0.as_millisecond())),
            is_deleting: metadata.deletion_timestamp.is_some(),
            spec: self.spec.clone(),
            application_version: application_version(self),
            aws_only: aws_only::read(self),
        })
    }

    fn new_in(namespace: &str, value: &Application) -> AnalyticsApp {
        let name = names::resource_name(value.name.as_str());
        let mut resource = AnalyticsApp::new(&name, value.spec.clone());
        if name != value.name.as_str() {
            resource.spec.application_name = Some(value.name.to_string());
        }
        resource.metadata.namespace = Some(namespace.to_owned());
        aws_only::write(&mut resource, &value.aws_only);
        resource
    }

    fn edit(&self, current: &Application, wanted: &Application) -> ResourceEdit<AnalyticsApp> {
        let is_new_version = current.application_version != wanted.application_version;
        let is_changed = is_new_version
            || (&current.spec, &current.aws_only) != (&wanted.spec, &wanted.aws_only);
        let rest = is_changed.then(|| {
            let mut changed = AnalyticsApp { spec: wanted.spec.clone(), ..self.clone() };
            aws_only::write(&mut changed, &wanted.aws_only);
            if is_new_version {
                let version = wanted.application_version.to_string();
                changed.annotations_mut().insert(names::APPLICATION_VERSION.to_owned(), version);
            }
            changed
        });
        ResourceEdit { status: None, rest }
    }

    fn is_deleting(value: &Application) -> bool {
        value.is_deleting
    }

    fn into_deleting(value: Application) -> Application {
        Application { is_deleting: true, ..value }
    }

    fn is_internal(&self) -> bool {
        false
    }
}

impl ResourceCache<AnalyticsApp> {
    /// The applications that the pod of `stateful_set` runs, with the names of their resources.
    #[must_use]
    pub fn of_set(&self, stateful_set: &str) -> Vec<(String, Arc<Application>)> {
        let read = self.read();
        let entries = read.values().flat_map(BTreeMap::values);
        let ours = entries.filter(|entry| {
            entry.resource.spec.sql.is_some()
                && names::analytics_set(&entry.resource) == stateful_set
        });
        ours.map(|entry| (entry.resource.name_any(), Arc::clone(&entry.value))).collect()
    }

    /// The phase that the operator reported for an application.
    #[must_use]
    pub fn phase(&self, namespace: &str, name: &StreamName) -> Option<String> {
        let read = self.read();
        read.get(namespace)?.get(name)?.resource.status.as_ref()?.phase.clone()
    }

    /// True if the AWS API has made a version of an application that the operator has not seen yet.
    #[must_use]
    pub fn has_new_version(&self, namespace: &str, name: &StreamName) -> bool {
        let read = self.read();
        let Some(found) = read.get(namespace).and_then(|all| all.get(name)) else { return false };
        found.resource.status.as_ref().and_then(|status| status.application_version)
            < requested_version(&found.resource)
    }

    /// True if the job of an application on Apache Flink has ended by itself, and the spec has not changed since.
    #[must_use]
    pub fn has_ended(&self, namespace: &str, name: &StreamName) -> bool {
        let read = self.read();
        let Some(found) = read.get(namespace).and_then(|all| all.get(name)) else { return false };
        found.resource.status.as_ref().is_some_and(|status| {
            status.phase.as_deref() == Some("READY")
                && status.observed_generation == found.resource.metadata.generation
                && status.flink.as_ref().is_some_and(|flink| flink.run.is_some())
        })
    }

    /// The progress that the pod of an SQL application has reported.
    #[must_use]
    pub fn sql_progress(&self, namespace: &str, name: &StreamName) -> Option<AppProgress> {
        let read = self.read();
        read.get(namespace)?.get(name)?.resource.status.as_ref()?.progress.clone()
    }

    /// The state of an application on Apache Flink.
    #[must_use]
    pub fn flink_state(&self, namespace: &str, name: &StreamName) -> Option<FlinkStatus> {
        let read = self.read();
        read.get(namespace)?.get(name)?.resource.status.as_ref()?.flink.clone()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_application_survives_the_conversion_to_a_resource_and_back() {
        let spec =
            json!({"runtime": "SQL", "state": "Stopped", "sql": {"code": "x", "inputs": []}});
        let value = Application {
            name: "Count_Views".parse().unwrap(),
            uid: StreamUid(0x6f96_19ff_8b86_d011),
            version: 7,
            created: UnixMillis(0),
            updated: None,
            is_deleting: false,
            spec: serde_json::from_value(spec).unwrap(),
            application_version: 1,
            aws_only: BTreeMap::from([("RoleARN".to_owned(), "\"arn\"".to_owned())]),
        };
        let mut resource = AnalyticsApp::new_in("shop", &value);
        assert_eq!(resource.metadata.name, Some(names::resource_name("Count_Views")));
        resource.metadata.uid = Some("6f9619ff-8b86-d011-b42d-00cf4fc964ff".to_owned());
        resource.metadata.resource_version = Some("7".to_owned());
        let read = resource.to_catalog().unwrap();
        assert_eq!((&read.name, &read.aws_only), (&value.name, &value.aws_only));
        assert!(resource.edit(&read, &read).rest.is_none());
        let changed =
            Application { aws_only: BTreeMap::new(), application_version: 3, ..read.clone() };
        let edited = resource.edit(&read, &changed).rest.unwrap();
        assert_eq!(edited.to_catalog().unwrap(), changed);
    }
}
