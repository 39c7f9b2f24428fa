//! An application that version 0.2 has started with the chart's bucket keeps its state.

use e2e::cluster::{NAMESPACE, flink, leat};
use e2e::destinations::{ACCESS_KEY, SECRET_KEY};
use e2e::manual::Page;
use serde_json::json;

use super::migration::{
    COUNT, RESULTS, put_view, wait_for_results, wait_until_results_are_in_checkpoint,
};
use super::{SETTINGS, patch, site, wait_for};
use crate::alone::installation::{
    Endpoint, image_tag, install_released, kubectl, load_released_image, reconnect,
};
use crate::{installed, manual};

const RELEASED: &str = "afea42ca";

#[tokio::test(flavor = "multi_thread")]
async fn a_job_continues_with_the_key_of_its_namespace() {
    let (new, _endpoint) = (image_tag(), Endpoint::keep());
    let (mut site, old) = (site("flink-upgrade"), load_released_image(RELEASED));
    let key = [("access_key_id", ACCESS_KEY), ("secret_access_key", SECRET_KEY)];
    let [id, secret] = key.map(|(name, value)| format!("--from-literal={name}={value}"));
    let create_secret = ["create", "secret", "generic", "flink-storage", &id, &secret];
    kubectl(&create_secret);
    let values = format!(
        "image.repository=leat.dev/leat,image.tag={old},image.pullPolicy=Never,flink.image={},\
         flink.storage.bucket=lake,flink.storage.secretName=flink-storage,flink.storage.endpoint={}",
        flink::IMAGE,
        site.s3.endpoint()
    );
    install_released(RELEASED, &leat::helm().unwrap(), &values);
    reconnect(&mut site.fixture);
    for stream in ["views", "results"] {
        site.fixture.apply(stream, "{shardCount: 1, pool: small}");
    }
    let spec = json!({
        "runtime": "Flink", "state": "Stopped", "checkpointing": {"intervalSeconds": 3},
        "flink": {"sql": format!("{RESULTS}{COUNT}")},
    });
    let app = json!({"apiVersion": "leat.dev/v1alpha1", "kind": "AnalyticsApp", "metadata": {"name": "views"}, "spec": spec});
    site.fixture.namespace.apply(&app.to_string()).unwrap();
    patch(&site, SETTINGS);
    patch(&site, r#"{"spec": {"state": "Running"}}"#);
    let count_one_more = async |run: u32, wanted: &[u32]| {
        wait_for(
            &site,
            "{.status.flink.run.number} {.status.flink.run.hasWorked}",
            &format!("{run} true"),
        );
        site.fixture.wait_for_condition("stream/views", "Ready", &["True"]);
        put_view(&site).await;
        wait_for_results(&site, wanted).await;
        wait_until_results_are_in_checkpoint(&site)
    };
    count_one_more(1, &[1]).await;

    let chart = leat::chart().display().to_string();
    let choices = "--set=tls.allowPlainText=true,rbac.viewReadsData=true";
    let upgrade =
        ["upgrade", "leat", &chart, "-n", NAMESPACE, "--reset-then-reuse-values", choices];
    let refusal = format!("{:#}", installed().cluster.helm(&upgrade).unwrap_err());
    assert!(refusal.contains("flink.storage.namespaceSecret=flink-storage"), "{refusal}");
    site.fixture.kubectl(&create_secret);
    let values = "flink.storage.namespaceSecret=flink-storage,flink.storage.secretName=";
    let steps = Page::read("CHANGELOG.md").section("Upgrade a cluster");
    manual::run(
        &site.fixture.namespace,
        "",
        &[&steps.replace("NEW", &format!("{new},{values} --wait"))],
    );
    for pod in ["pod/views-flink-jobmanager-0", "pod/views-flink-taskmanager-0"] {
        let image = format!("--for=jsonpath={{.spec.initContainers[0].image}}=leat.dev/leat:{new}");
        let replaced = || site.fixture.namespace.kubectl(&["wait", pod, &image]).map(Some);
        e2e::cluster::wait(pod, super::CHANGE_MAX, replaced).unwrap();
    }
    assert!(count_one_more(1, &[1, 2]).await.starts_with("s3a://lake/views-flink-"));

    patch(&site, r#"{"spec": {"flink": {"logLevel": "WARN"}}}"#);
    let folder = format!("s3a://lake/namespaces/{}/", site.fixture.namespace.name());
    assert!(count_one_more(2, &[1, 2, 3]).await.starts_with(&folder));
}
