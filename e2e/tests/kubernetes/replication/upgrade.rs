//! An upgrade from the programs of a released version, a change to three replicas, and the reverse.

use e2e::cluster::leat;
use e2e::manual::Page;

use crate::alone::installation::{
    Endpoint, image_tag, install_released, load_released_image, reconnect, wait_for_image,
};
use crate::alone::master_keys::wait_for_isolation;
use crate::load::{Load, read_all};
use crate::{Fixture, installed, manual};

const RELEASED: &str = "2d267fc8";

#[tokio::test(flavor = "multi_thread")]
async fn no_request_fails_from_the_released_programs_to_replicas_and_back() {
    let (cluster, new, _endpoint) = (&installed().cluster, image_tag(), Endpoint::keep());
    let old = load_released_image(RELEASED);
    let values = format!("image.repository=leat.dev/leat,image.tag={old},image.pullPolicy=Never");
    install_released(RELEASED, &leat::helm().unwrap(), &values);
    let mut fixture = Fixture::new("released");
    reconnect(&mut fixture);
    for stream in ["clicks", "single"] {
        fixture.apply(stream, "{shardCount: 4, encryption: {keyId: alias/aws/kinesis}}");
        fixture.wait_for_condition(&format!("stream/{stream}"), "Ready", &["True"]);
        // Each gateway has to know the access key.
        for _ in 0..10 {
            fixture.wait_for_put(stream).await;
        }
    }
    wait_for_image(&fixture, &old);
    let mut pinned = Fixture::new("pinned");
    reconnect(&mut pinned);
    let spec = format!(
        "{{encryption: {{keyId: alias/aws/kinesis}}, pods: {{image: 'leat.dev/leat:{old}'}}}}"
    );
    pinned.apply("clicks", &spec);
    pinned.wait_for_put("clicks").await;
    let [load, single_load] = ["clicks", "single"].map(|it| Load::start(&fixture.client, it, 4));

    let upgrades = Page::read("docs/upgrades.md");
    let upgrade = Page::read("CHANGELOG.md").section("Upgrade a cluster");
    manual::run(&fixture.namespace, "", &[&upgrade.replace("NEW", &new)]);
    wait_for_image(&fixture, &new);
    wait_for_isolation(&fixture, "single");
    wait_for_isolation(&pinned, "clicks");
    // The released program starts with the keys of its namespace.
    pinned.kubectl(&["delete", "pod", "clicks-stream-0"]);
    pinned.wait_for_put("clicks").await;
    assert_eq!(read_all(&pinned.client, "clicks").await, ["probe:0"; 2]);
    pinned.kubectl(&["delete", "stream/clicks", "--timeout=300s"]);
    // A drain stops a stream with one replica, because its volume stays on the node.
    let upgraded = single_load.finish().await;
    manual::run(&fixture.namespace, "", &[&Page::read("docs/replicas.md").section("Turn it on")]);
    for node in ["node-1", "node-2", "node-3"] {
        cluster.kubectl(&["drain", node, "--delete-emptydir-data", "--timeout=300s"]).unwrap();
        cluster.kubectl(&["uncordon", node]).unwrap();
        wait_for_image(&fixture, &new);
        fixture.wait_for_replicas("clicks", 3);
    }
    fixture.kubectl(&["patch", "stream/clicks", "--type=merge", r#"-p={"spec": {"replicas": 1}}"#]);
    fixture.wait_for_replicas("clicks", 1);
    let report = load.finish().await;
    println!("{} put, slowest {:?}", report.total(), report.percentile(100));
    report.check(&fixture.client, "clicks").await;
    assert_eq!((report.refused, upgraded.refused), (0, 0));

    fixture.kubectl(&["delete", "stream/clicks", "--timeout=300s"]);
    let single_load = Load::start_writers(&fixture.client, "single", 4..8);
    manual::run(&fixture.namespace, "", &[&upgrades.section("Go back to an earlier version")]);
    wait_for_image(&fixture, &old);
    fixture.wait_for_put("single").await;
    single_load.finish().await.check(&fixture.client, "single").await;
    upgraded.check(&fixture.client, "single").await;
}
