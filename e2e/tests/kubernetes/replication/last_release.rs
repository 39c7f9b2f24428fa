//! An installation of version 0.2 follows the steps of the changelog while clients write, and then the way back.

use e2e::cluster::{leat, wait};
use e2e::manual::Page;

use crate::alone::installation::{
    Endpoint, image_tag, install_released, load_released_image, reconnect, upgrade, wait_for_image,
};
use crate::deliveries::{Site, succeeds};
use crate::load::{Load, read_all};
use crate::{READY_MAX, installed, manual};

const RELEASED: &str = "afea42ca";
const COPY: &str = "
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: copy}
spec:
  runtime: SQL
  sql:
    dialect: Flink
    code: |
      CREATE TABLE clicks (line STRING)
        WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'scan.stream.initpos' = 'TRIM_HORIZON', 'format' = 'raw');
      CREATE TABLE copies (line STRING) WITH ('connector' = 'kinesis', 'stream' = 'copies', 'format' = 'raw');
      INSERT INTO copies SELECT line FROM clicks;";

#[tokio::test(flavor = "multi_thread")]
async fn the_steps_of_the_changelog_cut_off_no_client() {
    let (new, _endpoint) = (image_tag(), Endpoint::keep());
    let old = load_released_image(RELEASED);
    let values = format!("image.repository=leat.dev/leat,image.tag={old},image.pullPolicy=Never");
    install_released(RELEASED, &leat::helm().unwrap(), &values);
    let mut site = Site::new("released");
    reconnect(&mut site.fixture);
    let fixture = &site.fixture;
    fixture.apply("clicks", "{shardCount: 2, replicas: 3, encryption: {keyId: alias/aws/kinesis}}");
    fixture.apply("copies", "{}");
    fixture.namespace.apply(COPY).unwrap();
    let destination = site.destination("flights/");
    let direct = "source: {directPut: {replicas: 3}}, buffering: {intervalSeconds: 1}";
    site.apply("flights", &format!("{{{direct}, destination: {destination}}}"));
    fixture.kubectl(&["wait", "--for=condition=Ready", "leat", "--all", "--timeout=300s"]);
    wait_for_image(fixture, &old);
    // Each gateway has to know the access key.
    for _ in 0..10 {
        fixture.wait_for_put("copies").await;
    }
    let load = Load::start(&fixture.client, "clicks", 4);
    let flights = site.deliver_within("flights", "flights/", 90);

    let steps = Page::read("CHANGELOG.md").section("Upgrade a cluster");
    manual::run(&fixture.namespace, "", &[&steps.replace("NEW", &new)]);
    wait_for_image(fixture, &new);
    fixture.wait_for_replicas("clicks", 3);
    fixture.wait_for_replicas("copies", 1);
    succeeds(flights);
    let report = load.finish().await;
    println!("{} put, slowest {:?}", report.total(), report.percentile(100));
    report.check(&fixture.client, "clicks").await;
    assert_eq!(report.refused, 0);
    let clicks = fixture.records("clicks");
    wait("each click once among the copies", READY_MAX, || {
        let copies = fixture.records("copies").iter().filter(|it| !it.contains("probe")).count();
        anyhow::ensure!(copies == clicks.len(), "{copies} of {}", clicks.len());
        Ok(Some(()))
    })
    .unwrap();

    upgrade(&[&fixture.extra_names()]);
    site.fixture.use_tls(site.directory.path());
    let fixture = &site.fixture;
    assert_eq!(fixture.records("clicks"), clicks);
    upgrade(&["tls.allowPlainText=false", "rbac.viewReadsData=false"]);
    wait("the old gateways to stop", READY_MAX, || {
        let curl = ["--silent", "--show-error", &leat::endpoint(&installed().cluster)?];
        let answer = fixture.run_client("curl".as_ref(), &curl);
        Ok(answer.contains("needs TLS").then_some(()))
    })
    .unwrap();
    assert_eq!(fixture.records("clicks"), clicks);

    let back = Page::read("docs/upgrades.md").section("Go back to an earlier version");
    manual::run(&fixture.namespace, "", &[&back.replace("rollback leat", "rollback leat 1")]);
    wait_for_image(fixture, &old);
    fixture.wait_for_put("copies").await;
    assert_eq!(read_all(&fixture.client, "clicks").await.len(), clicks.len());
    fixture.kubectl(&["delete", "aapp,dstream,streams", "--all", "--timeout=120s"]);
    fixture.kubectl(&["wait", "--for=delete", "pvc", "--all", "--timeout=120s"]);
}
