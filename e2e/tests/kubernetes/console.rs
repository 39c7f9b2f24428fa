//! The console at a gateway. `dataplane/console/tests/gateway.ts` has the steps in the browser.

use std::path::Path;
use std::process::{Command, Stdio};

use e2e::cluster::leat::{AccessKey, access_key};

use crate::deliveries::succeeds;
use crate::{Fixture, installed};

const OBSERVER: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: observer}
rules:
- {apiGroups: [leat.dev], resources: [streams], verbs: [get], resourceNames: [clicks]}
- {apiGroups: [leat.dev], resources: [deliverystreams], verbs: [get]}
";

/// The records of `clicks` are not JSON, so it refuses them.
const DELIVERY: &str = "
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: copies}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: copy, labels: {team: web}}
spec:
  source: {stream: {name: clicks, startingPosition: TRIM_HORIZON}}
  processing: {transform: {jq: {program: .}}}
  buffering: {intervalSeconds: 1}
  destination: {stream: {name: copies}}
";

#[tokio::test(flavor = "multi_thread")]
async fn roles_decide_what_the_console_shows() {
    let fixture = Fixture::with_clicks("console", 2, "{shardCount: 2}").await;
    fixture.namespace.apply(OBSERVER).unwrap();
    fixture.namespace.apply(DELIVERY).unwrap();
    // As on AWS, a stream that is being created accepts no records.
    fixture.wait_for_condition("streams.leat.dev/copies", "Ready", &["True"]);
    let observer = access_key(&fixture.namespace, "observer", "Role/observer").unwrap();
    let pair = |key: &AccessKey| format!("{}:{}", key.id, key.secret);
    let mut browser = Command::new("npx");
    browser.args(["playwright", "test", "--project", "gateway"]);
    browser.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../dataplane/console"));
    browser.env("LEAT_ENDPOINT", &installed().endpoint);
    browser.env("LEAT_EDITOR_KEY", pair(&fixture.key)).env("LEAT_OBSERVER_KEY", pair(&observer));
    fixture.kubectl(&[
        "create",
        "rolebinding",
        "analysts",
        "--clusterrole=leat-view",
        "--group=analysts",
    ]);
    browser.env("LEAT_NAMESPACE", fixture.namespace.name());
    browser.env("LEAT_PERSON_TOKEN", installed().cluster.token_of_person().unwrap());
    succeeds(browser.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap());
}
