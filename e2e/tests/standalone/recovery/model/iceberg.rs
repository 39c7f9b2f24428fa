//! Sequences that also deliver to an Iceberg table, through Apache Iceberg's own catalog and reader.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Lines, Write};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::Mutex;

use e2e::destinations::{ACCESS_KEY, SECRET_KEY, Server, iceberg_reader};
use serde_json::{Value, json};

use super::{THREADS, run_sequences};
use crate::commands::resource;

/// The servers that all sequences share.
pub(super) struct Lakehouse {
    s3: Server,
    catalog: Server,
    /// The process ends with its input.
    reader: Mutex<(Child, Lines<BufReader<ChildStdout>>)>,
}

pub(super) struct Table<'a> {
    lakehouse: &'a Lakehouse,
    name: String,
    /// The rows at the last check, as JSON.
    pub(super) rows: BTreeSet<String>,
}

impl Lakehouse {
    pub(super) fn create_table(&self, seed: u32) -> Table<'_> {
        let name = format!("sequence_{seed}");
        let fields = json!([{"id": 1, "name": "id", "type": "string", "required": false}]);
        let table = json!({"name": name, "schema": {"type": "struct", "fields": fields}});
        self.post("namespaces/model/tables", &table);
        Table { lakehouse: self, name, rows: BTreeSet::new() }
    }

    fn post(&self, path: &str, body: &Value) {
        let mut curl = Command::new("curl");
        curl.args(["--fail-with-body", "--noproxy", "*", "--json", &body.to_string()]);
        let output = curl.arg(format!("{}/v1/{path}", self.catalog.endpoint())).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

impl Table<'_> {
    /// The manifests of the delivery stream `table`.
    pub(super) fn delivery(&self) -> String {
        let (catalog, s3) = (self.lakehouse.catalog.endpoint(), self.lakehouse.s3.endpoint());
        let key = |key: &str| json!({"name": "s3", "key": key});
        let credentials = json!({"accessKeyIdRef": key("id"), "secretAccessKeyRef": key("secret")});
        let spec = json!({
            "source": {"stream": {"name": "clicks", "startingPosition": "TRIM_HORIZON"}},
            "buffering": {"intervalSeconds": 1},
            "backup": {"directory": {"path": "refused"}},
            "destination": {"iceberg": {
                "catalog": {"rest": {"uri": catalog}},
                "s3": {"endpoint": s3, "credentials": credentials},
                "tables": [{"database": "model", "table": self.name}],
            }},
        });
        format!(
            "---\napiVersion: v1\nkind: Secret\nmetadata: {{name: s3}}\nstringData: {{id: {ACCESS_KEY}, secret: {SECRET_KEY}}}\n{}",
            resource("DeliveryStream", "table", &spec.to_string())
        )
    }

    pub(super) fn check_keeps_its_rows(&mut self) {
        let (reader, lines) = &mut *self.lakehouse.reader.lock().unwrap();
        writeln!(reader.stdin.as_ref().unwrap(), "model.{}", self.name).unwrap();
        let rows = BTreeSet::from_iter(lines.map(Result::unwrap).take_while(|it| !it.is_empty()));
        assert!(rows.is_superset(&self.rows), "{} has lost rows", self.name);
        self.rows = rows;
    }
}

#[test]
fn no_sequence_of_actions_keeps_a_record_from_an_iceberg_table() {
    let directory = tempfile::tempdir().unwrap();
    let s3 = Server::s3(&directory.path().join("s3")).unwrap();
    s3.create_bucket("lake");
    let catalog = Server::iceberg(&directory.path().join("iceberg"), &s3).unwrap();
    let command =
        format!("exec {} {} {}", iceberg_reader().unwrap(), catalog.endpoint(), s3.endpoint());
    let mut reader = Command::new("sh");
    // The class path has a star, which is for Java.
    reader.args(["-fc", &command]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut reader = reader.spawn().unwrap();
    let lines = BufReader::new(reader.stdout.take().unwrap()).lines();
    let lakehouse = Lakehouse { s3, catalog, reader: Mutex::new((reader, lines)) };
    lakehouse.post("namespaces", &json!({"namespace": ["model"]}));
    run_sequences(e2e::repetitions(2 * THREADS, 100), Some(&lakehouse));
    lakehouse.reader.lock().unwrap().0.wait().unwrap();
}
