//! Tests with catalogs that respond, fail and change, over real sockets and in virtual time.

use auth::{RequestParts, SignedRequest, body_sha256};
use bytes::Bytes;
use connectors::Secrets;
use connectors::testing::{Act, NOW, Server, SlowMotion, TestSecrets, json_reply, record, reply};
use connectors::text::one_line;
use expect_test::{Expect, expect};
use model::{Offset, ShardId};
use prometheus_client::registry::Registry;
use serde_json::{Value as Json, json};

use super::*;
use crate::assemble;
use crate::engine::pipeline::Pipeline;
use crate::engine::retry;
use crate::engine::status::{DeliveryFailure, ShardStatus, Statuses};
use crate::engine::window::Window;
use crate::testing::{TestBucket, context, delivery_stream};

/// The description of a Glue table with these columns, given as in `a int; b string`.
fn table(version: &str, columns: &str) -> Json {
    let columns = columns.split("; ").map(|column| {
        let (name, type_) = column.split_once(' ').unwrap();
        json!({"Name": name, "Type": type_, "Comment": "any"})
    });
    let columns: Vec<Json> = columns.collect();
    let partitions = json!([{"Name": "day", "Type": "date"}]);
    json!({"Name": "clicks", "DatabaseName": "web", "VersionId": version, "CreateTime": 1.5e9,
        "PartitionKeys": partitions, "StorageDescriptor": {"Columns": columns, "Location": "s3://lake"}})
}

fn described(columns: &str) -> Act {
    json_reply(200, &json!({"Table": table("3", columns)}))
}

fn unknown() -> Act {
    let message = "Table clicks not found.";
    json_reply(400, &json!({"__type": "EntityNotFoundException", "Message": message}))
}

fn in_glue(more: &str) -> String {
    format!(
        r#"{{"glue": {{"database": "web", "table": "clicks", "region": "eu-west-1", "endpoint": "URL",
            "credentials": {{"accessKeyIdRef": {{"name": "s", "key": "id"}},
            "secretAccessKeyRef": {{"name": "s", "key": "secret"}}}} {more}}}}}"#
    )
}

fn in_iceberg() -> String {
    r#"{"iceberg": {"catalog": {"rest": {"uri": "URL"}}, "database": "web.eu", "table": "clicks"}}"#
        .to_owned()
}

/// A delivery stream whose columns come from a catalog server.
struct Fixture {
    server: Server,
    pipeline: Arc<Pipeline>,
    bucket: TestBucket,
    status: Arc<ShardStatus>,
    statuses: Statuses,
}

impl Fixture {
    async fn new(schema: &str, acts: Vec<Act>) -> Fixture {
        let server = Server::scripted(acts).await;
        let schema = schema.replace("URL", &server.url);
        let (bucket, statuses) = (TestBucket::default(), Statuses::default());
        let pipeline = pipeline(&schema, &bucket, &statuses).unwrap();
        let status = pipeline.shard_status(ShardId(0));
        let pipeline = Arc::new(pipeline);
        Fixture { server, pipeline, bucket, status, statuses }
    }

    async fn converter(&self) -> Arc<ColumnConverter> {
        let _motion = SlowMotion::start();
        let columns = self.pipeline.output.columns().unwrap();
        retry::converter(&self.pipeline.context, &self.status, columns).await
    }

    /// The columns of a new window, as text.
    async fn columns(&self) -> String {
        let converter = self.converter().await;
        let fields = converter.converter.schema().fields().iter();
        let fields = fields.map(|field| format!("{} {}", field.name(), field.data_type()));
        fields.collect::<Vec<_>>().join("; ")
    }

    fn failure(&self) -> Option<DeliveryFailure> {
        self.statuses.of(&self.pipeline.name).failure()
    }

    fn calls(&self) -> usize {
        self.server.received().len()
    }
}

fn pipeline(
    schema: &str,
    bucket: &TestBucket,
    statuses: &Statuses,
) -> Result<Pipeline, SetupError> {
    let secrets = TestSecrets::default();
    secrets.set("id", "AKIDEXAMPLE");
    secrets.set("secret", "hush\n");
    let secrets: Arc<dyn Secrets> = Arc::new(secrets);
    let context = context(bucket, secrets, &mut Registry::default(), statuses);
    let spec = format!(
        r#"{{"formatConversion": {{"schema": {schema}}},
            "destination": {{"s3": {{"bucket": "lake", "prefix": "in/", "errorOutputPrefix": "e/"}}}}}}"#
    );
    assemble::pipeline(Arc::new(context), &delivery_stream(&spec))
}

#[tokio::test(start_paused = true)]
async fn columns_are_those_of_the_table_in_glue() {
    let fixture = Fixture::new(&in_glue(""), vec![described("a int; b array<string>")]).await;
    assert_eq!(fixture.columns().await, "a Int32; b List(Utf8, field: 'element')");
    let received = fixture.server.received().remove(0);
    assert_eq!(received.header("x-amz-target"), Some("AWSGlue.GetTable"));
    assert_eq!(received.json(), json!({"DatabaseName": "web", "Name": "clicks"}));
    let headers: Vec<(&str, &str)> =
        received.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let parts = RequestParts { method: "POST", path: "/", query: "", headers: &headers };
    let signed = SignedRequest::parse(parts).unwrap();
    assert_eq!(signed.service(), "glue");
    assert_eq!(signed.verify("hush", body_sha256(&received.body), NOW), Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_fixed_version_is_looked_up_once() {
    let version = json!({"TableVersion": {"Table": table("3", "a int"), "VersionId": "3"}});
    let more = r#", "versionId": "3", "catalogId": "123456789012""#;
    let fixture = Fixture::new(&in_glue(more), vec![json_reply(200, &version)]).await;
    assert_eq!(fixture.columns().await, "a Int32");
    tokio::time::sleep(10 * AGE_MAX).await;
    assert_eq!(fixture.columns().await, "a Int32");
    let received = fixture.server.received();
    let [request] = &received[..] else { panic!("{} calls", received.len()) };
    assert_eq!(request.header("x-amz-target"), Some("AWSGlue.GetTableVersion"));
    let want = json!({"CatalogId": "123456789012", "DatabaseName": "web", "TableName": "clicks",
        "VersionId": "3"});
    assert_eq!(request.json(), want);
}

#[tokio::test(start_paused = true)]
async fn the_latest_version_is_looked_up_again_when_it_is_old() {
    let acts = vec![described("a int"), described("a int; b string")];
    let fixture = Fixture::new(&in_glue(r#", "versionId": "LATEST""#), acts).await;
    assert_eq!(fixture.columns().await, "a Int32");
    tokio::time::sleep(AGE_MAX - Duration::from_secs(2)).await;
    assert_eq!((fixture.columns().await.as_str(), fixture.calls()), ("a Int32", 1));
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!((fixture.columns().await.as_str(), fixture.calls()), ("a Int32; b Utf8", 2));
}

#[tokio::test(start_paused = true)]
async fn the_earlier_columns_stay_while_the_catalog_fails_or_returns_invalid_ones() {
    let acts = vec![
        described("a int"),
        reply(503, &[], "busy"),
        described("a int; b text"),
        Act::Silence,
        described("a bigint"),
    ];
    let fixture = Fixture::new(&in_glue(""), acts).await;
    for calls in 1..5 {
        assert_eq!((fixture.columns().await.as_str(), fixture.calls()), ("a Int32", calls));
        // The catalog is not called again for a while, and no window waits.
        assert_eq!((fixture.columns().await.as_str(), fixture.calls()), ("a Int32", calls));
        assert_eq!(fixture.failure(), None);
        tokio::time::sleep(AGE_MAX).await;
    }
    assert_eq!(fixture.columns().await, "a Int64");
}

#[tokio::test(start_paused = true)]
async fn the_status_shows_why_columns_are_unknown() {
    let long = reply(200, &[], vec![b' '; (8 << 20) + 1]);
    let empty = json_reply(200, &json!({"Table": {"Name": "clicks"}}));
    let acts = vec![unknown(), described("a int; b array<text>"), empty, long, described("a int")];
    let fixture = Fixture::new(&in_glue(""), acts).await;
    let (waiting, watching) = (fixture.columns(), async {
        let mut messages: Vec<String> = Vec::new();
        loop {
            tokio::time::sleep(Duration::from_millis(100)).await;
            match fixture.failure() {
                Some(failing) if messages.last() == Some(&failing.message) => {}
                Some(failing) => messages.push(failing.message),
                None if messages.is_empty() => {}
                None => return messages,
            }
        }
    });
    let started = Instant::now();
    let (columns, messages) = tokio::join!(waiting, watching);
    assert_eq!(columns, "a Int32");
    let messages: String = messages.iter().map(|line| format!("{line}\n")).collect();
    expect![[r#"
        spec.formatConversion.schema.glue: request to AWS Glue failed: 400 EntityNotFoundException: Table clicks not found.
        spec.formatConversion.schema.glue: cannot convert records to the table's columns: column b: type at character 7: unknown type text
        spec.formatConversion.schema.glue: cannot convert records to the table's columns: schema.columns: no columns
        spec.formatConversion.schema.glue: request to AWS Glue failed: invalid response: longer than 8388608 bytes
    "#]]
    .assert_eq(&messages);
    // The pauses are 1, 2, 4 and 8 seconds, each 15 % shorter because the random number is 0.
    let took = started.elapsed().as_secs_f64();
    assert!((12.7..16.0).contains(&took), "{took}");
}

#[tokio::test(start_paused = true)]
async fn waiting_shards_share_one_lookup() {
    let acts = vec![unknown(), unknown(), described("a int")];
    let fixture = Fixture::new(&in_glue(""), acts).await;
    let waiting = futures_util::future::join_all((0..20).map(|_| fixture.columns())).await;
    assert!(waiting.iter().all(|columns| columns == "a Int32"), "{waiting:?}");
    assert_eq!(fixture.calls(), 3);
}

#[tokio::test(start_paused = true)]
async fn one_window_looks_up_columns_while_others_continue() {
    let acts = vec![described("a int"), Act::Silence];
    let fixture = Fixture::new(&in_glue(""), acts).await;
    fixture.columns().await;
    tokio::time::sleep(AGE_MAX).await;
    let started = Instant::now();
    let looking_up = async {
        fixture.columns().await;
        started.elapsed()
    };
    let continuing = async {
        tokio::task::yield_now().await;
        fixture.columns().await;
        started.elapsed()
    };
    let (calls, continued) = tokio::join!(looking_up, continuing);
    assert!(LOOK_UP_MAX <= calls && continued < Duration::from_secs(1), "{calls:?} {continued:?}");
}

#[tokio::test(start_paused = true)]
async fn columns_are_those_of_the_table_in_an_iceberg_catalog() {
    let field = |id: i32, name: &str, type_: Json| json!({"id": id, "name": name, "required": id == 1, "type": type_});
    let list =
        json!({"type": "list", "element-id": 8, "element-required": true, "element": "uuid"});
    let fields = [
        field(1, "N", json!("long")),
        field(2, "at", json!("timestamptz")),
        field(3, "time", json!("time")),
        field(4, "bytes", json!("fixed[4]")),
        field(5, "price", json!("decimal(9, 2)")),
        field(6, "ids", list),
    ];
    let metadata = |version: i32, fields: &[Json]| {
        json!({"metadata": {
            "format-version": version, "table-uuid": "u", "location": "s3://lake/clicks",
            "current-schema-id": 1, "schemas": [
                {"type": "struct", "schema-id": 0, "fields": []},
                {"type": "struct", "schema-id": 1, "fields": fields},
            ],
        }})
    };
    let newer = [field(1, "N", json!("variant"))];
    let acts = vec![
        json_reply(200, &json!({})),
        json_reply(404, &json!({"error": {"message": "none", "type": "NoSuchTableException"}})),
        // Any format version is accepted, because no rows are added to the table.
        json_reply(200, &metadata(3, &fields)),
        json_reply(200, &metadata(3, &newer)),
    ];
    let fixture = Fixture::new(&in_iceberg(), acts).await;
    let want = "N Int64; at FixedSizeBinary(12); time Utf8; bytes Binary; price Decimal128(9, 2); \
        ids List(Utf8, field: 'element')";
    assert_eq!(fixture.columns().await, want);
    let targets: Vec<String> = fixture.server.received().into_iter().map(|it| it.target).collect();
    let table = "/v1/namespaces/web%1Feu/tables/clicks?snapshots=refs";
    assert_eq!(targets, ["/v1/config", table, table]);
    tokio::time::sleep(AGE_MAX).await;
    assert_eq!((fixture.columns().await.as_str(), fixture.calls()), (want, 4));
}

fn text(objects: &[(String, Bytes)]) -> String {
    let line = |(key, bytes): &(String, Bytes)| {
        let folder = key.split('/').next().unwrap_or_default();
        let rows = bytes.starts_with(b"PAR1").then(|| {
            let names: Vec<_> = ["alpha", "beta"]
                .into_iter()
                .filter(|name| bytes.windows(name.len()).any(|window| window == name.as_bytes()))
                .collect();
            names.join(" ")
        });
        let document = serde_json::from_slice::<Json>(bytes).ok();
        let document =
            document.map(|it| format!("{} {}", it["dataCatalogTable"], it["lastErrorMessage"]));
        format!("{folder}: {}\n", rows.or(document).unwrap_or_default())
    };
    objects.iter().map(line).collect()
}

async fn deliver(fixture: &Fixture, start: u64, data: &[&[&str]]) {
    let mut offset = start;
    let id = fixture.pipeline.window_id(1, ShardId(0), Offset(start));
    let mut window = Window::new(&fixture.pipeline, Arc::clone(&fixture.status), id);
    for records in data {
        let records = records.iter().map(|data| {
            offset += 1;
            record(offset - 1, data)
        });
        let motion = SlowMotion::start();
        window.add_records(records.collect()).await.unwrap();
        drop(motion);
        tokio::time::sleep(2 * AGE_MAX).await;
    }
    window.finish().await.unwrap();
}

fn check(fixture: &Fixture, want: Expect) {
    let objects = std::mem::take(&mut *fixture.bucket.0.lock().unwrap());
    want.assert_eq(&text(&objects.into_iter().collect::<Vec<_>>()));
}

#[tokio::test(start_paused = true)]
async fn a_change_takes_effect_with_the_next_window() {
    let acts = vec![described("alpha int"), described("alpha int; beta int")];
    let fixture = Fixture::new(&in_glue(""), acts).await;
    // The first window keeps its columns, however long it takes.
    deliver(&fixture, 0, &[&[r#"{"alpha":1,"beta":1}"#], &[r#"{"alpha":2}"#, r#"{"alpha":"x"}"#]])
        .await;
    check(
        &fixture,
        expect![[r#"
            e: {"databaseName":"web","region":"eu-west-1","tableName":"clicks","versionId":"3"} "column alpha: \"x\" is not int"
            in: alpha
        "#]],
    );
    assert_eq!(fixture.calls(), 1);
    deliver(&fixture, 3, &[&[r#"{"alpha":1,"beta":1}"#]]).await;
    check(
        &fixture,
        expect![[r#"
        in: alpha beta
    "#]],
    );
}

#[test]
fn invalid_schema_settings_are_refused_at_start() {
    let check = |schema: &str, want: &str| {
        let schema = schema.replace("URL", "http://127.0.0.1:1");
        let made = pipeline(&schema, &TestBucket::default(), &Statuses::default());
        let error = made.err().expect(want);
        assert_eq!(one_line(&error), format!("spec.formatConversion.{want}"));
    };
    let glue = in_glue("");
    check("{}", "schema: nothing is set; set one of columns, glue or iceberg");
    check(&glue.replace("eu-west-1", "evil.example/"), "schema.glue.region is not a region");
    check(&glue.replace("URL", "http://"), "schema.glue.endpoint is not a valid address");
    let rest = r#""rest": {"uri": "URL"}"#;
    let iceberg = in_iceberg().replace(rest, r#""glue": {"region": "evil.example/"}"#);
    check(&iceberg, "schema.iceberg.catalog.glue.region is not a region");
}

#[test]
fn unsupported_file_options_are_refused_before_columns_are_known() {
    let (bucket, statuses) = (TestBucket::default(), Statuses::default());
    let filters = r#""output": {"orc": {"bloomFilterColumns": ["a"]}}, "schema": "#;
    let schema = in_glue("").replace("URL", "http://127.0.0.1:1");
    let context =
        context(&bucket, Arc::new(TestSecrets::default()), &mut Registry::default(), &statuses);
    let spec = format!(
        r#"{{"formatConversion": {{{filters} {schema}}}, "destination": {{"s3": {{"bucket": "lake"}}}}}}"#
    );
    let error = assemble::pipeline(Arc::new(context), &delivery_stream(&spec)).err().unwrap();
    let want = "spec.formatConversion: output.orc.bloomFilterColumns: Bloom filters are not written, as for column a";
    assert_eq!(one_line(&error), want);
}
