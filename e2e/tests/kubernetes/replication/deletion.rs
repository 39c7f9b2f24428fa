//! The way back after the deletion of a namespace.

use super::restores::{start_camera, wait_for_all, wait_for_rows};
use crate::deliveries::{python, succeeds};
use crate::{Fixture, analytics};

const PRODUCTS: &str = r"
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {name: camera}
spec: {retentionHours: 24, pool: results, encryption: {keyId: alias/aws/kinesis}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: relay}
spec: {source: {stream: {name: clicks}}, buffering: {intervalSeconds: 0}, destination: {stream: {name: relayed}}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: direct}
spec: {pool: results, buffering: {intervalSeconds: 0}, destination: {stream: {name: late}}}
---
apiVersion: leat.dev/v1alpha1
kind: FaceCollection
metadata: {name: staff}
spec: {}
";

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_namespace_comes_back_with_all_products() {
    let spec = "{replicas: 3, encryption: {keyId: alias/aws/kinesis}}";
    let fixture = Fixture::with_clicks("gone", 1, spec).await;
    let table =
        |step| succeeds(python(&fixture, "tables/boto3_tables.py").arg(step).spawn().unwrap());
    fixture.apply("relayed", "{pool: results}");
    fixture.namespace.apply(PRODUCTS).unwrap();
    let faces = r#"{"status": {"faces": {"count": 7, "keyId": "k", "data": "AAAA"}}}"#;
    fixture.kubectl(&[
        "patch",
        "facecollection/staff",
        "--subresource=status",
        "--type=merge",
        "-p",
        faces,
    ]);
    analytics::start(&fixture, "counts");
    table("before");
    fixture.wait_for_condition("videostream/camera", "Ready", &["True"]);
    fixture.wait_for_condition("dstream/relay", "Ready", &["True"]);
    // Its destination does not exist yet.
    fixture.aws("firehose put-record --delivery-stream-name=direct --record=Data=undelivered");
    fixture.put_text("clicks", "once:1").await;
    let directory = tempfile::tempdir().unwrap();
    let mut camera = start_camera(&fixture, &directory);
    camera.wait_for_progress().unwrap();
    camera.stop().unwrap();
    wait_for_rows(&fixture, "relayed", |rows| rows.contains("once:1")).await;
    let before = fixture.records("clicks");
    let access = fixture.kubectl(&[
        "get",
        "secret/app",
        "serviceaccount/app",
        "rolebinding/app",
        "-o",
        "yaml",
    ]);

    fixture.replace_namespace();
    let is_new = |line: &&str| !line.contains(" resourceVersion:") && !line.contains(" uid:");
    fixture.namespace.apply(&Vec::from_iter(access.lines().filter(is_new)).join("\n")).unwrap();
    assert!(fixture.deleted("list", &[]).unwrap().contains("may be undelivered"));
    fixture.deleted("restore", &[]).unwrap();
    fixture.apply("late", "{pool: results}");
    wait_for_all(&fixture);
    assert!(fixture.records("clicks") == before);
    table("after");
    camera.check().unwrap();
    wait_for_rows(&fixture, "late", |rows| rows.contains("undelivered")).await;
    fixture.put_text("clicks", "again:1").await;
    wait_for_rows(&fixture, "relayed", |rows| rows.contains("again:1")).await;
    assert_eq!(
        fixture.texts("relayed").await.iter().filter(|it| it.starts_with("once")).count(),
        1
    );
    assert!(
        fixture.kubectl(&["logs", "counts-analytics-0"]).contains("continues from its checkpoint")
    );
    assert_eq!(
        fixture.kubectl(&["get", "facecollection/staff", "-o", "jsonpath={.status.faces.count}"]),
        "7"
    );
    assert!(
        fixture.volumes().iter().all(|it| it["spec"]["persistentVolumeReclaimPolicy"] == "Delete")
    );
}
