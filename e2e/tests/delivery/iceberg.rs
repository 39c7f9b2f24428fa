//! Deliveries to Iceberg tables through Apache Iceberg's own REST catalog. Pyiceberg reads the
//! tables; Apache's Java library reads those with deleted rows, because pyiceberg does not read
//! equality deletes.

use std::path::Path;
use std::process::Command;

use e2e::destinations::{Server, iceberg_reader};
use e2e::{Leat, Start};

use crate::{CREDENTIALS, Site, flights, kills};

const KILLS_SHORT: u32 = 5;
const KILLS_LONG: u32 = 10;

/// The spec of a delivery stream with `table` and `more` as further fields of the destination.
pub(crate) fn spec(catalog: &Server, table: &str, more: &str) -> String {
    format!(
        "destination:
    iceberg:
      catalog: {{rest: {{uri: '{}'}}}}
      s3: {{endpoint: S3, {CREDENTIALS}}}
      {table}
      {more}",
        catalog.endpoint()
    )
}

/// Delivers flights to a table with these partitions, and checks its rows.
fn check(table: &str, more: &str, partitions: &[&str]) {
    let site = Site::new();
    let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
    let spec = spec(&catalog, table, more);
    let spec = format!("buffering: {{sizeMiB: 2, intervalSeconds: 5}}\n  {spec}");
    let endpoint = catalog.endpoint();
    site.deliver(&spec, &[&["iceberg", &endpoint, "air.flights"], partitions].concat());
}

#[test]
fn flights_arrive_in_iceberg() {
    check("tables: [{database: air, table: flights}]", "", &[]);
}

#[test]
fn flights_arrive_in_partitioned_iceberg_tables() {
    check(
        "routing: {database: '\"air\"', table: '\"flights\"'}",
        "",
        &["origin", "bucket[2]:tailnum", "month:time_hour"],
    );
}

#[test]
fn flights_arrive_in_a_table_that_leat_creates() {
    let table = "tables: [{database: air, table: flights, partitionBy: [carrier]}]";
    check(table, "tableCreation: true", &["new"]);
}

#[test]
fn values_of_every_column_type_are_read_back_unchanged() {
    let site = Site::new();
    let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
    let spec =
        spec(&catalog, "tables: [{database: all, table: types, errorOutputPrefix: types/}]", "");
    let leat = site.leat(&format!(
        "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: types}}\n\
         spec:\n  buffering: {{intervalSeconds: 1}}\n  \
         backup: {{s3: {{bucket: lake, endpoint: S3, errorOutputPrefix: refused/, {CREDENTIALS}}}}}\n  {spec}\n"
    ));
    site.python(&leat, "delivery/iceberg_types.py", &["types", &catalog.endpoint(), "all.types"]);
    leat.stop().unwrap();
}

/// An Iceberg catalog, and Leat with a delivery stream `flights` to the table `air.flights`.
struct TableChanges {
    site: Site,
    catalog: Server,
    start: Start,
    leat: Leat,
}

impl TableChanges {
    fn new(table: &str, more: &str) -> TableChanges {
        let site = Site::new();
        let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
        let spec = spec(&catalog, table, more);
        let first = site.leat(&format!(
            "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: flights}}\n\
             spec:\n  buffering: {{sizeMiB: 1, intervalSeconds: 1}}\n  \
             backup: {{s3: {{bucket: lake, endpoint: S3, errorOutputPrefix: refused/, {CREDENTIALS}}}}}\n  {spec}\n"
        ));
        first.stop().unwrap();
        let address = format!("127.0.0.1:{}", e2e::free_port().unwrap());
        let start = site.start(&["--listen", &address]);
        let leat = Leat::start(&start).unwrap();
        TableChanges { site, catalog, start, leat }
    }

    /// The command that runs `iceberg_changes.py` with this action.
    fn script(&self, action: &str, partitions: &[&str]) -> Command {
        let (flights, catalog) = (flights(), self.catalog.endpoint());
        let args = [action, flights.to_str().unwrap(), "flights", &catalog, "air.flights"];
        let args = [&args, partitions].concat();
        let mut script =
            self.site.script(&self.leat.endpoint(), "delivery/iceberg_changes.py", &args);
        script.env("ICEBERG_READER", iceberg_reader().unwrap());
        script
    }

    fn run(&self, action: &str, partitions: &[&str]) {
        let status = self.script(action, partitions).status().unwrap();
        assert!(status.success(), "{status}\n{}", self.leat.log());
    }

    /// Runs the script while Leat is killed again and again.
    fn run_under_kills(mut self, action: &str) -> TableChanges {
        let mut script = self.script(action, &[]);
        script.env("SECONDS_BETWEEN_PUTS", "0.2").env("SECONDS_TO_SETTLE", "5");
        let kills = e2e::repetitions(KILLS_SHORT, KILLS_LONG);
        self.leat = kills::run(self.leat, &self.start, script, kills);
        self
    }

    fn stop(self) {
        self.leat.stop().unwrap();
    }
}

#[test]
fn kills_neither_lose_nor_repeat_changes_in_iceberg() {
    let table = "tables: [{database: air, table: flights, uniqueKeys: [number]}]";
    let changes = TableChanges::new(table, "routing: {operation: .op}");
    changes.run("insert", &[]);
    changes.run_under_kills("change").stop();
}

#[test]
fn changes_move_flights_between_partitions_of_iceberg() {
    let table = "tables: [{database: air, table: flights, uniqueKeys: [number]}]";
    let changes = TableChanges::new(table, "routing: {operation: .op}");
    changes.run("insert", &["carrier", "bucket[2]:number"]);
    changes.run("change", &[]);
    changes.stop();
}

#[test]
fn iceberg_tables_get_columns_for_new_fields() {
    let table = "tables: [{database: air, table: flights}]";
    let changes = TableChanges::new(table, "schemaEvolution: true");
    changes.run("grow", &[]);
    changes.stop();
}

#[test]
fn the_example_that_delivers_orders_to_iceberg_works() {
    let site = Site::new();
    let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crds/examples/deliverystream.yaml");
    let examples = std::fs::read_to_string(file).unwrap();
    let example = examples.split("---\n").find(|text| text.contains("name: orders-to-iceberg"));
    // The example with the addresses of this test's servers and a shorter interval.
    let example = example.unwrap().trim_end();
    let replaced = [
        ("http://polaris.lake:8181/api/catalog", catalog.endpoint()),
        ("      tables:\n", format!("      s3: {{endpoint: S3, {CREDENTIALS}}}\n      tables:\n")),
        ("{bucket: refused, ", format!("{{bucket: lake, endpoint: S3, {CREDENTIALS}, ")),
    ];
    let example = replaced.iter().fold(example.to_owned(), |example, (from, to)| {
        assert!(example.contains(from), "{from} is not in {example}");
        example.replace(from, to)
    });
    let leat = site.leat(&format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: polaris}}\nstringData: {{credential: 'id:secret'}}\n---\n\
         apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: orders}}\nspec: {{shardCount: 2}}\n---\n\
         {example}\n  buffering: {{intervalSeconds: 2}}\n"
    ));
    let mut script =
        site.script(&leat.endpoint(), "delivery/iceberg_orders.py", &[&catalog.endpoint()]);
    let status = script.env("ICEBERG_READER", iceberg_reader().unwrap()).status().unwrap();
    assert!(status.success(), "{status}\n{}", leat.log());
    leat.stop().unwrap();
}
