//! Applications on Apache Flink.

mod jar;
mod local;
mod tables;

use std::time::Duration;

use e2e::cluster::{flink, wait};

use crate::deliveries::Site;
use crate::installed;

/// The time limit for a change of an application, which includes a start of Flink.
const CHANGE_MAX: Duration = Duration::from_secs(600);

/// What the AWS API cannot set: small pods, and quick restarts.
const SETTINGS: &str = r#"{"spec": {
    "flink": {"configuration": {
        "jobmanager.memory.process.size": "832m",
        "taskmanager.memory.managed.size": "128m",
        "restart-strategy.fixed-delay.delay": "1s",
        "heartbeat.interval": "2s",
        "heartbeat.timeout": "20s"}},
    "pods": {"resources": {"requests": {"cpu": "50m", "memory": "1152Mi"}, "limits": {"memory": "1152Mi"}}}}}"#;

/// A namespace and a bucket, on a cluster that has the image with Flink.
fn site(name: &str) -> Site {
    let cluster = &installed().cluster;
    cluster.once_per_run("flink-image", || flink::load_image(cluster)).unwrap();
    Site::new(name)
}

/// Changes the application of a site, which has the name `views`.
fn patch(site: &Site, patch: &str) {
    site.fixture.kubectl(&["patch", "aapp", "views", "--type=merge", "-p", patch]);
}

/// The output for a JSON path in the application.
fn field(site: &Site, path: &str) -> String {
    site.fixture.kubectl(&["get", "aapp", "views", "-o", &format!("jsonpath={path}")])
}

fn wait_for(site: &Site, path: &str, wanted: &str) {
    wait_until(site, path, |found| found == wanted);
}

fn wait_until(site: &Site, path: &str, is_wanted: impl Fn(&str) -> bool) {
    let found = wait(path, CHANGE_MAX, || Ok(is_wanted(&field(site, path)).then_some(())));
    if let Err(error) = found {
        let all = site.fixture.kubectl(&["get", "aapp,pods", "-o", "yaml"]);
        panic!("{error:#}\n{all}");
    }
}
