//! `leat apply`, `leat get` and `leat delete`.

use std::os::unix::fs::PermissionsExt;

use e2e::{Leat, Start};

use super::{resource, run};

/// Joins each line of `orders` with the reference table at `location`, and writes the price to `priced`.
pub(crate) fn pricing(location: &str) -> String {
    let application = format!(
        r#"
  runtime: SQL
  sql:
    inputs:
      - namePrefix: ORDERS
        stream: {{name: orders}}
        schema: {{format: {{csv: {{}}}}, columns: [{{name: ITEM, sqlType: VARCHAR(8)}}]}}
    referenceDataSources:
      - tableName: PRICES
        {location}
        schema: {{format: {{csv: {{}}}}, columns: [{{name: ITEM, sqlType: VARCHAR(8)}}, {{name: PRICE, sqlType: INTEGER}}]}}
    code: |
      CREATE STREAM PRICED (PRICE INTEGER);
      CREATE PUMP P AS INSERT INTO PRICED SELECT STREAM p.PRICE FROM ORDERS_001 AS o JOIN PRICES AS p ON o.ITEM = p.ITEM;
    outputs: [{{name: PRICED, stream: {{name: priced}}}}]"#
    );
    [
        ("Stream", "orders", "{}"),
        ("Stream", "priced", "{}"),
        ("AnalyticsApp", "pricing", &application),
    ]
    .map(|(kind, name, spec)| resource(kind, name, spec))
    .concat()
}

#[test]
fn applied_resources_work_at_once_and_after_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let start = Start::on(directory.path());
    let leat = Leat::start(&start).unwrap();
    let prices = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: prices}\ndata: {csv: \"tea,4\\ncake,3\"}\n";
    let manifests = format!("{prices}{}", pricing("configMap: {name: prices, key: csv}"));
    let created = "configmap/prices created\nstream/orders created\nstream/priced created\nanalyticsapp/pricing created\n";
    assert_eq!(run(&leat, "apply -f -", &manifests).unwrap(), created);
    run(&leat, "put orders", "tea").unwrap();
    assert_eq!(run(&leat, "tail priced --from oldest -n 1", "").unwrap(), "{\"PRICE\":4}\n");
    leat.stop().unwrap();

    let leat = Leat::start(&start).unwrap();
    run(&leat, "put orders", "cake").unwrap();
    assert!(run(&leat, "tail priced --from oldest -n 2", "").unwrap().ends_with(":3}\n"));
    assert_eq!(
        run(&leat, "apply -f -", &manifests).unwrap(),
        created.replace("created", "unchanged")
    );
    let stored = directory.path().join("config-objects/objects.json").metadata().unwrap();
    assert_eq!(stored.permissions().mode() & 0o077, 0, "the file can have Secrets");
}

#[test]
fn nothing_is_applied_if_a_resource_is_invalid_or_names_a_foreign_directory() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    let outside = |field: &str| format!("{field}.directory.path: ../x is outside of");
    let delivery = |spec| resource("DeliveryStream", "d", spec);
    for (manifest, want) in [
        (
            resource("Stream", "b", "{shardCount: 0}"),
            "standard input: line 10: stream/b: spec.shardCount".to_owned(),
        ),
        (delivery("{destination: {directory: {path: ../x}}}"), outside("spec.destination")),
        (
            delivery("{destination: {directory: {path: a}}, backup: {directory: {path: ../x}}}"),
            outside("spec.backup"),
        ),
        (
            resource(
                "VideoStream",
                "v",
                "{retentionHours: 1, imageGeneration: {directory: {path: ../x}}}",
            ),
            outside("spec.imageGeneration"),
        ),
        (pricing("directory: {path: ../x, prefix: a}"), outside("referenceDataSources[0]")),
    ] {
        let error =
            run(&leat, "apply -f -", &(resource("Stream", "a", "{}") + &manifest)).unwrap_err();
        assert!(error.contains("nothing was applied") && error.contains(&want), "{error}");
    }
    assert_eq!(run(&leat, "get", "").unwrap(), "");
}

#[test]
fn get_shows_all_kinds_with_their_state() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    // More than a page of the API.
    let deliveries = (10..22).map(|number| {
        let spec = "{source: {stream: {name: orders}}, destination: {directory: {path: lake}}}";
        resource("DeliveryStream", &format!("d{number}"), spec)
    });
    let stopped = pricing("directory: {path: a, prefix: b}")
        .replace("runtime:", "state: Stopped\n  runtime:");
    let camera = resource("VideoStream", "gate", "{retentionHours: 2}");
    run(&leat, "apply -f -", &[deliveries.collect(), stopped, camera].concat()).unwrap();
    let rows = (10..22)
        .map(|number| format!("d{number}        ACTIVE   stream/orders   directory     -\n"));
    let want = format!(
        "STREAM   STATE    SHARDS   MODE          RETENTION   DATA   ON DISK
orders   ACTIVE   1        PROVISIONED   24h         0 B    256.00 KiB
priced   ACTIVE   1        PROVISIONED   24h         0 B    256.00 KiB

DELIVERY   STATE    SOURCE          DESTINATION   ERROR
{}
APPLICATION   STATE   RUNTIME   ERROR
pricing       READY   SQL-1_0   -

CAMERA   STATE    RETENTION   LAST MEDIA
gate     ACTIVE   2h          none for 60s
",
        rows.collect::<String>()
    );
    assert_eq!(run(&leat, "get", "").unwrap(), want);
}

#[test]
fn delete_removes_each_kind_after_a_confirmation() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    let stopped = pricing("directory: {path: a, prefix: b}")
        .replace("runtime:", "state: Stopped\n  runtime:");
    let delivery = resource("DeliveryStream", "d", "{destination: {directory: {path: lake}}}");
    run(&leat, "apply -f -", &[stopped, delivery, resource("VideoStream", "gate", "{}")].concat())
        .unwrap();
    assert!(run(&leat, "delete stream typo --yes", "").unwrap_err().contains("ResourceNotFound"));
    for target in
        ["application pricing", "delivery d", "camera gate", "stream orders", "stream priced"]
    {
        assert!(run(&leat, &format!("delete {target}"), "y\n").unwrap_err().contains("add --yes"));
        let deleted = run(&leat, &format!("delete {target} --yes"), "").unwrap();
        assert_eq!(deleted, target.replace(' ', "/") + " deleted\n");
    }
    let left = run(&leat, "get", "").unwrap();
    assert!(!left.contains("ACTIVE") && !left.contains("READY"), "{left}");
}
