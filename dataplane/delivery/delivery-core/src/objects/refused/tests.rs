use expect_test::{Expect, expect};
use model::{Offset, SequenceNumber, ShardId};
use resource_rules::delivery::{GlueTableSettings, IcebergCatalogSettings};
use resources::delivery_stream::{GlueCatalog, GlueTable};

use super::*;

fn origin() -> Origin {
    let (shard, offset, arrival) = (ShardId(0), Offset(7), UnixMillis(1_770_091_506_789));
    let created = UnixMillis(1_770_000_000_000);
    let sequence_number = SequenceNumber::of_record(shard, created, offset, arrival);
    Origin { shard, offset, sub: 3, sequence_number, arrival }
}

fn line(refusal: Refusal<'_>) -> (ErrorOutputType, String) {
    let origin = origin();
    let refused = RefusedRecord {
        data: b"{\"a\": \"\xff\"}",
        origin: &origin,
        error_code: "Some.Code",
        error_message: "said \"no\"\n",
        attempts: 4,
        ended: UnixMillis(1_770_091_600_000),
        refusal,
    };
    (refused.output_type(), String::from_utf8(refused.line()).unwrap())
}

#[test]
fn a_document_is_a_line_of_json() {
    let (_, line) = line(Refusal::Snowflake);
    let fields = [
        r#"{"rawData":"eyJhIjogIv8ifQ==""#,
        r#""errorCode":"Some.Code""#,
        r#""errorMessage":"said \"no\"\n""#,
        r#""attemptsMade":4"#,
        r#""arrivalTimestamp":1770091506789"#,
        r#""attemptEndingTimestamp":1770091600000}"#,
    ];
    assert_eq!(line, fields.join(",") + "\n");
}

#[test]
fn documents_contain_the_fields_of_their_destination() {
    // Compares the fields after the common ones.
    let check = |refusal, want_type: &str, want: Expect| {
        let (output, line) = line(refusal);
        assert_eq!(output.name(), want_type);
        let (_, own) = line.split_once("\"attemptEndingTimestamp\":1770091600000").unwrap();
        want.assert_eq(&own.replace(",\"", "\n\""));
    };
    let lambda_arn = Some("arn:aws:lambda:eu-west-1:1:function:f");
    check(
        Refusal::Processing { lambda_arn },
        "processing-failed",
        expect![[r#"

        "lambdaARN":"arn:aws:lambda:eu-west-1:1:function:f"}
    "#]],
    );
    check(
        Refusal::Processing { lambda_arn: None },
        "processing-failed",
        expect![[r#"
        }
    "#]],
    );
    let search = |engine, is_serverless, type_name| Refusal::Search {
        engine,
        is_serverless,
        document_id: Some("1.2"),
        index: "clicks-2026-02-03",
        type_name,
    };
    let opensearch = search(SearchEngine::OpenSearch, false, None);
    check(
        opensearch,
        "AmazonOpenSearchService-failed",
        expect![[r#"

        "esDocumentId":"1.2"
        "esIndexName":"clicks-2026-02-03"}
    "#]],
    );
    check(
        search(SearchEngine::OpenSearch, true, None),
        "AmazonOpenSearchService-failed",
        expect![[r#"

        "osDocumentId":"1.2"
        "osIndexName":"clicks-2026-02-03"}
    "#]],
    );
    let elasticsearch = search(SearchEngine::Elasticsearch, false, Some("_doc"));
    check(
        elasticsearch,
        "elasticsearch-failed",
        expect![[r#"

        "esDocumentId":"1.2"
        "esIndexName":"clicks-2026-02-03"
        "esTypeName":"_doc"}
    "#]],
    );
    check(
        Refusal::Splunk,
        "splunk-failed",
        expect![[r#"

        "EventId":"49671414411730830714835396410300967001845696391551123458.3"}
    "#]],
    );
    check(
        Refusal::HttpEndpoint,
        "http-endpoint-failed",
        expect![[r#"

        "subsequenceNumber":3
        "dataId":"49671414411730830714835396410300967001845696391551123458.3"}
    "#]],
    );
    check(
        Refusal::Snowflake,
        "snowflake-failed",
        expect![[r#"
        }
    "#]],
    );
    let iceberg = Refusal::Iceberg { database: Some("lake"), table: Some("clicks") };
    check(
        iceberg,
        "iceberg-failed",
        expect![[r#"

        "EventId":"49671414411730830714835396410300967001845696391551123458.3"
        "destinationDatabaseName":"lake"
        "destinationTableName":"clicks"}
    "#]],
    );
}

#[test]
fn a_document_about_a_conversion_names_the_table() {
    let check = |schema: SchemaSettings, want: Expect| {
        let table = CatalogTable::of(&schema);
        let (output, line) = line(Refusal::FormatConversion { table });
        assert_eq!(output.name(), "format-conversion-failed");
        let document: serde_json::Value = serde_json::from_str(&line).unwrap();
        assert_eq!(document["lastErrorCode"], "Some.Code");
        assert_eq!(document["lastErrorMessage"], "said \"no\"\n");
        assert_eq!(document["errorCode"], serde_json::Value::Null);
        assert_eq!(document["sequenceNumber"], origin().sequence_number.to_string());
        assert_eq!(document["subSequenceNumber"], 3);
        want.assert_eq(&format!("{:#}", document["dataCatalogTable"]));
    };
    let (database, table) = ("lake".to_owned(), "clicks".to_owned());
    let glue = GlueTable {
        database: database.clone(),
        table: table.clone(),
        region: "eu-west-1".to_owned(),
        ..GlueTable::default()
    };
    check(
        SchemaSettings::Glue(GlueTableSettings::from(&glue)),
        expect![[r#"
        {
          "databaseName": "lake",
          "region": "eu-west-1",
          "tableName": "clicks",
          "versionId": "LATEST"
        }"#]],
    );
    check(
        SchemaSettings::Iceberg {
            catalog: IcebergCatalogSettings::Glue { glue: GlueCatalog::default(), endpoint: None },
            database,
            table,
        },
        expect![[r#"
        {
          "databaseName": "lake",
          "tableName": "clicks"
        }"#]],
    );
    check(SchemaSettings::Columns(Vec::new()), expect!["null"]);
}

#[test]
fn long_messages_are_cut_at_a_character() {
    let origin = origin();
    let refused = RefusedRecord {
        data: b"",
        origin: &origin,
        error_code: "",
        error_message: &"€".repeat(10_000),
        attempts: 0,
        ended: UnixMillis(0),
        refusal: Refusal::Snowflake,
    };
    let document: serde_json::Value = serde_json::from_slice(&refused.line()).unwrap();
    assert_eq!(document["errorMessage"].as_str().unwrap(), "€".repeat(8_192 / 3));
}

#[test]
fn each_type_has_its_own_name() {
    let mut names: Vec<&str> = ErrorOutputType::ALL.iter().map(|it| it.name()).collect();
    names.sort_unstable();
    names.dedup();
    assert_eq!(names.len(), ErrorOutputType::ALL.len());
}

#[test]
fn each_step_of_processing_has_its_prefix() {
    for (code, want) in [
        (FailureCode::Decompression, "decompression-failed"),
        (FailureCode::ConversionParse, "format-conversion-failed"),
        (FailureCode::Jq, "processing-failed"),
    ] {
        assert_eq!(ErrorOutputType::from(code).name(), want);
    }
}
