//! The loss of a namespace, in an installation with a default bucket.

use e2e::cluster::{leat, wait};
use e2e::roots;

use crate::READY_MAX;
use crate::alone::bindings::ChangedValues;
use crate::deliveries::{Site, python};

const ENCRYPTED: &str = "replicas: 3, encryption: {keyId: alias/aws/kinesis}";

pub(super) fn kcl(site: &Site, args: &[&str]) -> String {
    let mut script = python(&site.fixture, "streams/kcl_restore.py");
    let output = script.env("LEAT_PROGRAM", e2e::program()).args(args).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn apply_table(site: &Site, more: &str) {
    let spec = format!(
        "{{partitionKey: {{name: leaseKey, type: String}}, {ENCRYPTED}, pool: all, {more}}}"
    );
    let table = format!(
        "{{apiVersion: leat.dev/v1alpha1, kind: LeaseTable, metadata: {{name: fast}}, spec: {spec}}}"
    );
    site.fixture.namespace.apply(&table).unwrap();
}

/// Returns the records of the stream.
fn wait_until_ready(site: &Site) -> Vec<String> {
    for resource in ["stream/orders", "leasetable/fast"] {
        site.fixture.wait_for_condition(resource, "Ready", &["True"]);
    }
    site.fixture.records("orders")
}

#[test]
fn a_kcl_application_continues_from_the_bucket_alone() {
    let mut site = Site::new("disaster");
    let values = format!(
        "tieredStorage: {{uploadIntervalSeconds: 5, deletionPolicy: Retain, s3: {{bucket: lake, endpoint: '{}', credentials: \
         {{accessKeyIdRef: {{name: s3, key: id}}, secretAccessKeyRef: {{name: s3, key: secret}}}}}}}}",
        site.s3.endpoint()
    );
    let file = site.directory.path().join("values.yaml");
    std::fs::write(&file, values).unwrap();
    let _changed = ChangedValues::upgrade(file.to_str().unwrap());
    site.fixture.apply("orders", &format!("{{{ENCRYPTED}, pool: all}}"));
    apply_table(&site, "");
    wait_until_ready(&site);
    kcl(&site, &["put", "0"]);
    let consumed = kcl(&site, &["consume", "0", "fast"]).trim().parse().unwrap();
    kcl(&site, &["put", "1"]);
    let want = site.fixture.records("orders");
    let are_uploaded = || {
        let keys = site.s3.keys("lake")?;
        Ok((roots::uploaded_records(&keys) == 40 && roots::has_table(&keys, "fast", consumed))
            .then_some(()))
    };
    wait("the roots", READY_MAX, are_uploaded).unwrap();

    site.fixture.replace_namespace();
    site.create_secret();
    site.fixture.key =
        leat::access_key(&site.fixture.namespace, "app", "ClusterRole/leat-edit").unwrap();
    site.fixture.apply("orders", &format!("{{{ENCRYPTED}, pool: all, restoreFrom: orders}}"));
    apply_table(&site, "restoreFrom: slow");
    site.fixture.wait_for_condition(
        "leasetable/fast",
        "Ready",
        &["False", "lease-tables/slow-ID/", "fast-"],
    );
    apply_table(&site, "restoreFrom: fast");
    assert!(wait_until_ready(&site) == want);
    site.fixture.wait_for_replicas("fast-lease-table", 3);
    // Each replica has the imported items.
    super::faults::pods_of("all-pool").for_each(|pod| site.fixture.replace_volume(&pod));
    kcl(&site, &["put", "2"]);
    kcl(&site, &["consume", "1,2", "fast"]);
}
