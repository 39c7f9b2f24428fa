//! The checklist for production works as pasted. The test changes the namespace, the images, the bucket and the upload
//! interval, and upgrades the installation that the tests share to the defaults for TLS and replicas.

use e2e::cluster::{leat, wait};
use e2e::destinations::{ACCESS_KEY, SECRET_KEY, java_home};
use e2e::manual::Page;
use e2e::roots;
use model::{Clock, SystemClock};
use serde_json::{Value, json};

use super::disaster::kcl;
use crate::alone::bindings::ChangedValues;
use crate::deliveries::Site;
use crate::{READY_MAX, manual};

/// What one call of [`kcl`] puts.
const RECORDS: usize = 20;

/// Writes the files of the page, and returns the page with their paths.
fn page(site: &Site) -> Page {
    let mut page = Page::read("docs/production.md")
        .replace("shop", site.fixture.namespace.name())
        .replace("image: {repository: leat.dev/leat, tag: local}\n", "")
        .replace("leat-records", "lake")
        .replace("https://minio.storage:9000", &site.s3.endpoint())
        .replace("$KEY_ID", ACCESS_KEY)
        .replace("$SECRET_KEY", SECRET_KEY)
        .replace(
            "  deletionPolicy: Retain ",
            "  uploadIntervalSeconds: 5\n  deletionPolicy: Retain ",
        )
        .replace("kubectl create namespace leat-system\n", "")
        .replace("helm install", &format!(
            "helm upgrade --reset-then-reuse-values --set defaultReplicas=0,tls.allowPlainText=false,{}",
            site.fixture.extra_names()
        ));
    let [values, data, billing] =
        <[_; 3]>::try_from(Vec::from_iter(page.code("yaml").map(String::from))).unwrap();
    let mut billing: Value = serde_yaml::from_str(&billing).unwrap();
    let java = java_home().unwrap().join("bin/java");
    let classes = "clients/sdk/kcl/target/classes:clients/sdk/kcl/target/lib/*";
    let command = [java.to_str().unwrap(), "-cp", classes, "DefaultWorker", "orders", "Billing"];
    let pod = &mut billing["spec"]["template"]["spec"];
    manual::use_programs_of_this_machine(pod, &command);
    // Without this variable, KCL 3 would look for the metadata service of EC2.
    let variable = json!({"name": "ECS_CONTAINER_METADATA_URI", "value": "unused"});
    pod["containers"][0]["env"].as_array_mut().unwrap().push(variable);
    for (name, text) in [
        ("values.yaml", values),
        ("data.yaml", data),
        ("billing.yaml", billing.to_string()),
        ("leat-keys.yaml", String::new()),
    ] {
        let file = site.directory.path().join(name);
        std::fs::write(&file, text).unwrap();
        page = page.replace(name, file.to_str().unwrap());
    }
    page
}

/// Puts records. The application must process them, and no others, and write its checkpoints.
fn put_and_consume(site: &Site, step: &str) {
    kcl(site, &["put", step]);
    let mut want = Vec::from_iter((0..RECORDS).map(|key| format!("record {key} {step}")));
    want.sort();
    wait("the records in the application", 2 * READY_MAX, || {
        let log = site.fixture.namespace.kubectl(&["logs", "deployment/billing"])?;
        let mut found = Vec::from_iter(log.lines().filter(|line| line.starts_with("record ")));
        found.sort_unstable();
        anyhow::ensure!(found == want, "it has {found:?}");
        Ok(Some(()))
    })
    .unwrap();
    wait("the checkpoints", READY_MAX, || {
        let arguments = ["get", "consumers", "--endpoint", &site.fixture.endpoint];
        let lags = site.fixture.run_client(e2e::program().as_ref(), &arguments);
        let lag = lags.lines().find(|line| line.starts_with("Billing "));
        let unread = lag.and_then(|line| line.split_whitespace().nth(4));
        anyhow::ensure!(unread == Some("0"), "{lags}");
        Ok(Some(()))
    })
    .unwrap();
}

#[test]
fn an_application_without_a_static_key_continues_after_the_loss_of_its_namespace() {
    let mut site = Site::new("production");
    let page = page(&site);
    let create_namespace = format!("kubectl create namespace {}\n", site.fixture.namespace.name());
    let data = page.section("2. Create the stream and the lease table");
    let application = page.section("3. Run the application without a static key");
    let _changed = ChangedValues;
    let steps = [
        &page.section("1. Install"),
        &data.replace(&create_namespace, ""),
        &application,
        &page.section("4. Back up"),
    ];
    manual::run(&site.fixture.namespace, "", &steps);
    site.fixture.use_tls(site.directory.path());
    for stream in ["orders", "billing-lease-table"] {
        site.fixture.wait_for_replicas(stream, 3);
    }
    put_and_consume(&site, "before");
    let consumed = SystemClock.now().0;
    let records = site.fixture.records("orders");
    wait("the copies in the bucket", READY_MAX, || {
        let keys = site.s3.keys("lake")?;
        let has_records = roots::uploaded_records(&keys) == RECORDS as u64;
        Ok((has_records && roots::has_table(&keys, "Billing", consumed)).then_some(()))
    })
    .unwrap();

    let restore = page.section("5. Lose the namespace, and restore it");
    manual::run(&site.fixture.namespace, "", &[&restore, &application]);
    site.fixture.key =
        leat::access_key(&site.fixture.namespace, "app", "ClusterRole/leat-edit").unwrap();
    assert_eq!(site.fixture.records("orders"), records);
    put_and_consume(&site, "after");
}
