//! An installation from before format levels keeps its format until its owner raises the level.

use e2e::cluster::leat::{self, NAMESPACE};
use e2e::cluster::wait;
use e2e::manual::Page;

use super::installation::kubectl;
use crate::load::Load;
use crate::{Fixture, READY_MAX, installed, manual};

fn stored_level() -> String {
    kubectl(&["get", "configmap/leat-format", "--ignore-not-found", "-o", "jsonpath={.data.level}"])
}

fn wait_for_packs(fixture: &Fixture, pod: &str) {
    wait(&format!("packs on {pod}"), READY_MAX, || {
        let metrics = fixture.metrics(pod)?;
        let has_packs = !metrics.contains("leat_pack_segments_total 0");
        Ok((metrics.contains("leat_format_level 4") && has_packs).then_some(()))
    })
    .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_level_is_raised_under_load_and_a_new_replica_catches_up_from_packs() {
    // Earlier versions leave no ConfigMap.
    kubectl(&["delete", "configmap/leat-format"]);
    kubectl(&["delete", "pods", "-l", "app.kubernetes.io/component=operator"]);
    wait("level 1", READY_MAX, || Ok((stored_level() == "1").then_some(()))).unwrap();
    let fixture = Fixture::with_clicks("level", 1, "{shardCount: 1, replicas: 3}").await;
    fixture.wait_for_replicas("clicks", 3);
    let load = Load::start(&fixture.client, "clicks", 2);
    fixture.wait_for_condition(
        "stream/clicks",
        "Degraded",
        &["False", "format level 2 would free"],
    );

    let page = Page::read("docs/disk-space.md");
    manual::run(&fixture.namespace, "", &[&page.section("On Kubernetes")]);
    (0..3).for_each(|pod| wait_for_packs(&fixture, &format!("clicks-stream-{pod}")));
    fixture.wait_for_replicas("clicks", 3);
    fixture.replace_volume("clicks-stream-0");
    wait_for_packs(&fixture, "clicks-stream-0");
    fixture.wait_for_replicas("clicks", 3);
    let report = load.finish().await;
    report.check(&fixture.client, "clicks").await;
    assert_eq!(report.refused, 0);

    let chart = leat::chart().display().to_string();
    let lower =
        ["upgrade", "leat", &chart, "-n", NAMESPACE, "--reuse-values", "--set=formatLevel=1"];
    let error = format!("{:#}", installed().cluster.helm(&lower).unwrap_err());
    assert!(error.contains("has level 4, which cannot be lowered"), "{error}");
    super::installation::helm(&["rollback", "leat", "--wait"]);
    assert_eq!(stored_level(), "4");
}
