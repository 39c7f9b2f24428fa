use connectors::testing::{
    Act, Received, Server, StoppedClock, TestSecrets, json_reply, record, reply,
};
use connectors::{ObjectMetadata, Opening, Putting, Store, Stores, object_path};
use model::Offset;
use object_store::memory::InMemory;
use object_store::{ObjectStore, ObjectStoreExt};
use resource_rules::delivery::{Bucket, iceberg_snapshots_hash};
use resources::delivery_stream::IcebergDestination;
use serde_json::{Value as Json, json};

use super::commit::COMMITS_MAX;
use super::*;
use crate::sinks::stream::testing::TestStreams;
use crate::testing::{batch, outline};

mod changes;

/// A single bucket in memory.
#[derive(Clone, Default)]
struct TestBucket(Arc<InMemory>);

impl Stores for TestBucket {
    fn open(&self, bucket: &Bucket) -> Arc<dyn Store> {
        assert_eq!(bucket.name(), "lake");
        Arc::new(self.clone())
    }
}

impl Store for TestBucket {
    fn put<'a>(&'a self, key: &'a str, bytes: Bytes, _: ObjectMetadata<'a>) -> Putting<'a> {
        Box::pin(async move {
            if let Ok(before) = self.0.get(&object_path(key)).await {
                assert_eq!(before.bytes().await.unwrap(), bytes, "{key} was another");
            }
            self.0.put(&object_path(key), bytes.into()).await.unwrap();
            Ok(())
        })
    }

    fn objects(&self) -> Opening<'_> {
        Box::pin(async { Ok(Arc::clone(&self.0) as Arc<dyn ObjectStore>) })
    }
}

/// A failure of the next commit.
#[derive(Clone, Copy, PartialEq)]
enum CommitFault {
    /// The commit is made, but its response is lost.
    ResponseLost,
    /// The commit is not made, and the response does not report that.
    NotCommitted,
    /// Another writer commits first.
    Conflict,
}

/// A catalog with one table. It enforces the requirements of commits.
struct TestCatalog {
    metadata: Json,
    faults: Vec<CommitFault>,
    commits: Vec<String>,
}

impl TestCatalog {
    fn new(spec: Json) -> TestCatalog {
        let field = |id, name, required, type_| json!({"id": id, "name": name, "required": required, "type": type_});
        let fields = [
            field(1, "n", true, "long"),
            field(2, "s", false, "string"),
            field(3, "t", false, "timestamptz"),
        ];
        let metadata = json!({
            "format-version": 2,
            "table-uuid": "6f2d5e4a-0000-4000-8000-000000000001",
            "location": "s3://lake/air/flights",
            "last-sequence-number": 0,
            "last-updated-ms": 0,
            "last-column-id": 3,
            "schemas": [{"type": "struct", "schema-id": 0, "fields": fields}],
            "current-schema-id": 0,
            "partition-specs": [{"spec-id": 0, "fields": spec}],
            "default-spec-id": 0,
            "properties": {},
            "snapshots": [],
            "refs": {},
        });
        TestCatalog { metadata, faults: Vec::new(), commits: Vec::new() }
    }

    fn act(&mut self, request: &Received) -> Act {
        let (path, query) = request.target.split_once('?').unwrap_or((&request.target, ""));
        let is_commit = path.ends_with("/tables/flights") && !request.body.is_empty();
        let token = if is_commit { "Bearer of-the-table" } else { "Bearer hush" };
        assert_eq!(request.header("authorization"), Some(token), "{path}");
        if path == "/base/v1/config" {
            assert_eq!(query, "warehouse=w");
            return json_reply(200, &json!({"overrides": {"prefix": "a/b"}}));
        }
        if path != "/base/v1/a/b/namespaces/air%1Fport/tables/flights" {
            let error = json!({"error": {"message": "none", "type": "NoSuchTableException"}});
            return json_reply(404, &error);
        }
        if request.body.is_empty() {
            assert_eq!(query, "snapshots=refs");
            return json_reply(
                200,
                &json!({
                    "metadata": self.metadata, "config": {"token": "of-the-table"},
                }),
            );
        }
        match self.faults.pop() {
            None => self.commit(&request.json()),
            Some(CommitFault::NotCommitted) => reply(504, &[], ""),
            Some(CommitFault::ResponseLost) => {
                self.commit(&request.json());
                reply(500, &[], "")
            }
            Some(CommitFault::Conflict)
                if request.json()["updates"][0]["action"] != "add-snapshot" =>
            {
                // Another writer has added a column.
                self.metadata["last-column-id"] = json!(9);
                self.commit(&request.json())
            }
            Some(CommitFault::Conflict) => {
                let mut other = request.json();
                other["updates"][0]["snapshot"]["snapshot-id"] = json!(self.commits.len() + 1);
                other["updates"][1]["snapshot-id"] = json!(self.commits.len() + 1);
                other["updates"][2]["updates"] = json!({});
                other["updates"][0]["snapshot"]["summary"]["added-records"] = json!("0");
                self.commit(&other);
                self.commit(&request.json())
            }
        }
    }

    fn commit(&mut self, request: &Json) -> Act {
        let conflict = || {
            json_reply(409, &json!({"error": {"message": "x", "type": "CommitFailedException"}}))
        };
        if request["updates"][0]["action"] != "add-snapshot" {
            return self.change(request);
        }
        let main = self.metadata["refs"]["main"]["snapshot-id"].clone();
        if request["requirements"][0]["uuid"] != self.metadata["table-uuid"]
            || request["requirements"][1]["snapshot-id"] != main
        {
            return conflict();
        }
        let snapshot = request["updates"][0]["snapshot"].clone();
        assert_eq!(snapshot["snapshot-id"], request["updates"][1]["snapshot-id"]);
        assert_eq!(snapshot.get("parent-snapshot-id").cloned().unwrap_or_default(), main);
        let id = snapshot["snapshot-id"].as_i64().unwrap();
        self.metadata["last-sequence-number"] = snapshot["sequence-number"].clone();
        let summary = &snapshot["summary"];
        let text = |name: &str| summary[name].as_str().unwrap_or("0").to_owned();
        let less = match text("added-equality-deletes").as_str() {
            "0" => String::new(),
            deletes => format!(" less {deletes}"),
        };
        self.commits.push(format!("{} of {}{less}", text("added-records"), text("total-records")));
        // Older snapshots have expired.
        self.metadata["snapshots"] = json!([snapshot]);
        self.metadata["refs"] = json!({"main": {"snapshot-id": id, "type": "branch"}});
        for (name, value) in request["updates"][2]["updates"].as_object().unwrap() {
            self.metadata["properties"][name] = value.clone();
        }
        json_reply(200, &json!({"metadata": self.metadata, "metadata-location": "s3://lake/x"}))
    }
}

impl TestCatalog {
    /// Applies a new schema or partition spec.
    fn change(&mut self, request: &Json) -> Act {
        let required = |name: &str| {
            let of = request["requirements"].as_array().unwrap().iter();
            of.map(|of| of[name].clone()).find(|of| !of.is_null())
        };
        let holds = |name: &str, is: &Json| required(name).is_none_or(|wanted| wanted == *is);
        if !holds("uuid", &self.metadata["table-uuid"])
            || !holds("current-schema-id", &self.metadata["current-schema-id"])
            || !holds("last-assigned-field-id", &self.metadata["last-column-id"])
        {
            return json_reply(409, &json!({"error": {"message": "x", "type": "CommitFailed"}}));
        }
        let update = &request["updates"][0];
        if update["action"] == "add-spec" {
            self.metadata["partition-specs"].as_array_mut().unwrap().push(update["spec"].clone());
            self.commits.push(format!("spec {}", update["spec"]["spec-id"]));
        } else {
            assert_eq!(request["updates"][1]["schema-id"], -1);
            let mut schema = update["schema"].clone();
            let id = self.metadata["schemas"].as_array().unwrap().len();
            schema["schema-id"] = json!(id);
            let fields = schema["fields"].as_array().unwrap().iter();
            let shown: Vec<String> = fields
                .map(|field| format!("{}:{}", field["name"].as_str().unwrap(), field["type"]))
                .collect();
            self.commits.push(format!("schema {}", shown.join(" ").replace('"', "")));
            self.metadata["schemas"].as_array_mut().unwrap().push(schema);
            self.metadata["current-schema-id"] = json!(id);
            self.metadata["last-column-id"] = update["last-column-id"].clone();
        }
        json_reply(200, &json!({"metadata": self.metadata, "metadata-location": "s3://lake/x"}))
    }
}

struct Fixture {
    catalog: Arc<Mutex<TestCatalog>>,
    _server: Server,
    bucket: TestBucket,
    secrets: Arc<TestSecrets>,
    of: Json,
    processing: u128,
}

impl Fixture {
    async fn new(spec: Json, more: Json) -> Fixture {
        let catalog = Arc::new(Mutex::new(TestCatalog::new(spec)));
        let acting = Arc::clone(&catalog);
        let server = Server::start(move |request| acting.lock().unwrap().act(request)).await;
        let secrets = Arc::<TestSecrets>::default();
        let secret = secrets.set("token", "hush\n");
        let mut of = json!({
            "catalog": {"rest": {
                "uri": format!("{}/base/", server.url),
                "warehouse": "w",
                "credentialRef": {"name": secret.name, "key": secret.key},
            }},
            "s3": {},
            "tables": [{"database": "air.port", "table": "flights", "errorOutputPrefix": "f/"}],
        });
        of.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        Fixture {
            catalog,
            _server: server,
            bucket: TestBucket::default(),
            secrets,
            of,
            processing: 0,
        }
    }

    fn sink(&self) -> IcebergSink {
        let of: IcebergDestination = serde_json::from_value(self.of.clone()).unwrap();
        let settings = IcebergSettings::of(&of).unwrap();
        IcebergSink::new(&settings, &self.identity(&of), &self.environment()).unwrap()
    }

    fn identity(&self, of: &IcebergDestination) -> StreamIdentity {
        StreamIdentity {
            arn: String::new(),
            name: "to-air".into(),
            uid: 7,
            source: None,
            iceberg_snapshots: iceberg_snapshots_hash(of, self.processing),
            snowflake_channels: 0,
            is_repeatable: true,
        }
    }

    fn environment(&self) -> Environment {
        Environment {
            secrets: Arc::clone(&self.secrets) as Arc<dyn connectors::Secrets>,
            bindings: Arc::default(),
            stores: Arc::new(self.bucket.clone()),
            streams: Arc::new(TestStreams::scripted(Vec::new())),
            clock: Arc::new(StoppedClock),
            random: || 0.0,
        }
    }

    fn inject_faults(&self, faults: &[CommitFault]) {
        self.catalog.lock().unwrap().faults = faults.to_vec();
    }

    /// The commits so far. Each shows the number of added rows and the total.
    fn commits(&self) -> String {
        self.catalog.lock().unwrap().commits.join(", ")
    }
}

fn rows(offsets: std::ops::Range<u64>) -> Batch {
    let records = offsets.map(|offset| record(offset, format!(r#"{{"n":{offset}}}"#))).collect();
    Batch { records, ..batch(&[]) }
}

#[tokio::test]
async fn repeated_records_are_added_once() {
    let fixture = Fixture::new(json!([]), json!({})).await;
    assert_eq!(outline(&fixture.sink().attempt(&rows(0..5)).await), "delivered");
    // After a crash, batches have other boundaries.
    assert_eq!(outline(&fixture.sink().attempt(&rows(0..3)).await), "delivered");
    assert_eq!(outline(&fixture.sink().attempt(&rows(3..8)).await), "delivered");
    assert_eq!(outline(&fixture.sink().attempt(&rows(0..8)).await), "delivered");
    assert_eq!(fixture.commits(), "5 of 5, 3 of 8");
}

#[tokio::test]
async fn records_are_added_again_after_the_routing_changes() {
    let records = [r#"{"n":1,"s":"flights"}"#, r#"{"n":2,"s":"x"}"#, r#"{"n":3,"s":"flights"}"#];
    let mut fixture = Fixture::new(json!([]), json!({"routing": {"table": ".s"}})).await;
    let attempt = fixture.sink().attempt(&batch(&records)).await;
    assert_eq!(outline(&attempt), "again 1 Iceberg.NoSuchTable");
    assert_eq!(fixture.commits(), "2 of 2");
    // After the routing was corrected, the second record is also for this table. It lies between two records
    // that are in the table.
    fixture.of["routing"]["table"] = json!(r#"if .s == "x" then "flights" else .s end"#);
    assert_eq!(outline(&fixture.sink().attempt(&batch(&records)).await), "delivered");
    assert_eq!(outline(&fixture.sink().attempt(&batch(&records)).await), "delivered");
    assert_eq!(fixture.commits(), "2 of 2, 3 of 5");
    // Changed processing settings also make the earlier ranges irrelevant.
    fixture.processing = 1;
    assert_eq!(outline(&fixture.sink().attempt(&batch(&records)).await), "delivered");
    assert_eq!(fixture.commits(), "2 of 2, 3 of 5, 3 of 8");
}

#[tokio::test]
async fn a_lost_response_is_resolved_by_loading_the_table() {
    let fixture = Fixture::new(json!([]), json!({})).await;
    let sink = fixture.sink();
    fixture.inject_faults(&[CommitFault::ResponseLost]);
    assert_eq!(outline(&sink.attempt(&rows(0..5)).await), "delivered");
    assert_eq!(fixture.commits(), "5 of 5");
    fixture.inject_faults(&[CommitFault::NotCommitted, CommitFault::NotCommitted]);
    assert_eq!(outline(&sink.attempt(&rows(5..6)).await), "delivered");
    assert_eq!(fixture.commits(), "5 of 5, 1 of 6");
}

#[tokio::test]
async fn a_commit_is_rebuilt_after_a_conflict() {
    let fixture = Fixture::new(json!([]), json!({})).await;
    let sink = fixture.sink();
    fixture.inject_faults(&[CommitFault::Conflict, CommitFault::Conflict]);
    assert_eq!(outline(&sink.attempt(&rows(0..5)).await), "delivered");
    assert_eq!(fixture.commits(), "0 of 5, 0 of 10, 5 of 15");
}

#[tokio::test(start_paused = true)]
async fn a_batch_is_retried_when_its_commits_keep_failing() {
    let fixture = Fixture::new(json!([]), json!({})).await;
    fixture.inject_faults(&[CommitFault::NotCommitted; COMMITS_MAX as usize]);
    let attempt = fixture.sink().attempt(&rows(0..2)).await;
    assert_eq!(outline(&attempt), "again 0 1 Iceberg.CommitConflict");
    assert_eq!(fixture.commits(), "");
}

#[tokio::test]
async fn repeated_records_are_refused_by_the_schema_that_refused_them_first() {
    let fixture = Fixture::new(json!([]), json!({})).await;
    let records =
        batch(&[r#"{"n":1}"#, r#"{"n":"x"}"#, "{", r#"{"n":2,"s":{"a":1}}"#, r#"{"s":"y"}"#]);
    let want = "refused 1 4 Iceberg.MalformedData; refused 2 Iceberg.ParseError";
    let first = fixture.sink().attempt(&records).await;
    assert_eq!(outline(&first), want);
    let sink = fixture.sink();
    let (_, failure) = &first.refused[0];
    assert_eq!(failure.table.as_ref().unwrap().table, "flights");
    assert_eq!(sink.error_prefix(failure), Some(&TableErrorPrefix::Appended("f/".into())));
    {
        let mut catalog = fixture.catalog.lock().unwrap();
        let mut wider = catalog.metadata["schemas"][0].clone();
        wider["schema-id"] = json!(1);
        wider["fields"][0] = json!({"id": 1, "name": "n", "required": false, "type": "string"});
        catalog.metadata["schemas"].as_array_mut().unwrap().push(wider);
        catalog.metadata["current-schema-id"] = json!(1);
    }
    assert_eq!(outline(&sink.attempt(&records).await), want);
    assert_eq!(fixture.commits(), "2 of 2");
}

#[tokio::test]
async fn each_partition_has_its_own_file() {
    let part = |id, source, transform| json!({"source-id": source, "field-id": id, "name": format!("p{id}"), "transform": transform});
    let fixture =
        Fixture::new(json!([part(1000, 2, "identity"), part(1001, 3, "day")]), json!({})).await;
    let records = batch(&[
        r#"{"n":1,"s":"a","t":"2013-01-01T00:00:00Z"}"#,
        r#"{"n":2,"s":"b","t":"2013-01-01T00:00:00Z"}"#,
        r#"{"n":3,"s":"a","t":"2013-01-01T23:00:00Z"}"#,
        r#"{"n":4,"s":"a","t":"2013-01-02T00:00:00Z"}"#,
        r#"{"n":5}"#,
        r#"{"n":6,"t":"x"}"#,
    ]);
    let attempt = fixture.sink().attempt(&records).await;
    assert_eq!(outline(&attempt), "refused 5 Iceberg.MalformedData");
    assert_eq!(fixture.commits(), "5 of 5");
    let keys: Vec<String> = fixture
        .bucket
        .0
        .list(None)
        .map_ok(|object| object.location.to_string())
        .try_collect()
        .await
        .unwrap();
    let of = |folder: &str| {
        let prefix = format!("air/flights/{folder}/");
        keys.iter().filter(|key| key.starts_with(&prefix)).count()
    };
    assert_eq!((of("data"), of("metadata")), (4, 2));
    assert!(
        keys.iter().any(|key| key.starts_with("air/flights/data/to-air-shardId-000000000000-"))
    );
}

#[tokio::test]
async fn a_batch_for_too_many_partitions_is_not_written() {
    let part = json!({"source-id": 1, "field-id": 1000, "name": "p", "transform": "identity"});
    let fixture = Fixture::new(json!([part]), json!({})).await;
    let attempt = fixture.sink().attempt(&rows(0..1_001)).await;
    assert_eq!((attempt.refused.len(), attempt.retry.len()), (0, 1_001));
    assert_eq!(attempt.retry[0].1.code, "Iceberg.TooManyPartitions");
    assert_eq!(fixture.commits(), "");
}

#[tokio::test]
async fn records_are_routed_by_queries_and_functions() {
    let more = json!({"routing": {"table": ".s"}});
    let fixture = Fixture::new(json!([]), more).await;
    let mut records = batch(&[
        r#"{"n":1,"s":"flights"}"#,
        r#"{"n":2,"s":"planes"}"#,
        r#"{"n":3}"#,
        r#"{"n":4,"s":"x"}"#,
        r#"{"n":5}"#,
    ]);
    let chosen = |table: &str, operation| {
        let table = Some(table.to_owned());
        TableMetadata { database: None, table, operation }
    };
    // The table that a function chose has priority over the routing query.
    records.tables.insert((Offset(3), 0), chosen("flights", None));
    records.tables.insert((Offset(4), 0), chosen("flights", Some(TableOperation::Delete)));
    let attempt = fixture.sink().attempt(&records).await;
    let want = "refused 2 Iceberg.InvalidRoute; refused 4 Iceberg.InvalidUniqueKeys; \
                again 1 Iceberg.NoSuchTable";
    assert_eq!(outline(&attempt), want);
    assert_eq!(fixture.commits(), "2 of 2");
}

#[tokio::test]
async fn the_database_is_optional_if_all_tables_share_it() {
    let check = async |other: &str, want: &str, commits: &str| {
        let tables = json!([
            {"database": "air.port", "table": "flights"},
            {"database": other, "table": "planes"},
        ]);
        let fixture =
            Fixture::new(json!([]), json!({"tables": tables, "routing": {"table": ".s"}})).await;
        let attempt = fixture.sink().attempt(&batch(&[r#"{"n":1,"s":"flights"}"#])).await;
        assert_eq!(outline(&attempt), want);
        assert_eq!(fixture.commits(), commits);
    };
    check("air.port", "delivered", "1 of 1").await;
    check("sea.port", "refused 0 Iceberg.InvalidRoute", "").await;
}

#[tokio::test]
async fn unsupported_tables_are_reported() {
    let check = async |change: fn(&mut Json), want: &str| {
        let fixture = Fixture::new(json!([]), json!({})).await;
        change(&mut fixture.catalog.lock().unwrap().metadata);
        let attempt = fixture.sink().attempt(&rows(0..1)).await;
        let (_, failure) = &attempt.retry[0];
        assert_eq!(format!("{}: {}", failure.code, failure.message), want);
        assert_eq!(fixture.commits(), "");
    };
    check(
        |table| table["format-version"] = json!(3),
        "Iceberg.InvalidTable: cannot append to the table: it is of version 3 of the format; \
         this version appends to tables of version 2",
    )
    .await;
    check(
        |table| {
            let part =
                json!({"source-id": 2, "field-id": 1000, "name": "p", "transform": "zorder"});
            table["partition-specs"][0]["fields"] = json!([part]);
        },
        "Iceberg.InvalidTable: cannot append to the table: partition field p has the transform \
         zorder, which is not supported",
    )
    .await;
    check(
        |table| table["schemas"][0]["fields"][1]["type"] = json!("variant"),
        "Iceberg.InvalidTable: cannot append to the table: column s is of type variant, which \
         this version does not write",
    )
    .await;
    check(
        |table| table["location"] = json!("file:///tmp/x"),
        "Iceberg.InvalidTable: file:///tmp/x is not in S3: tables have to be in S3",
    )
    .await;
    check(
        |table| {
            let name = "leat.delivered.0000000000000007.shardId-000000000000";
            table["properties"][name] = json!("mine");
        },
        "Iceberg.InvalidTable: the table's property leat.delivered.0000000000000007.shardId-000000000000 \
         is invalid; remove it",
    )
    .await;
}

#[tokio::test]
async fn invalid_settings_are_refused_at_start() {
    let check = async |more: Json, want: &str| {
        let fixture = Fixture::new(json!([]), more).await;
        let of: IcebergDestination = serde_json::from_value(fixture.of.clone()).unwrap();
        let error = IcebergSink::new(
            &IcebergSettings::of(&of).unwrap(),
            &fixture.identity(&of),
            &fixture.environment(),
        )
        .err()
        .unwrap();
        assert_eq!(error.to_string(), want);
    };
    check(
        json!({"catalog": {"glue": {"region": "evil.example/"}}}),
        "spec.destination.iceberg.catalog.glue.region is not a region",
    )
    .await;
    check(
        json!({"routing": {"table": "nope"}}),
        "destination.iceberg.routing.table: undefined filter: nope",
    )
    .await;
}
