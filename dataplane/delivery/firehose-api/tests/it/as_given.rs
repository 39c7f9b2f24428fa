//! Descriptions return what the caller gave: nothing is sorted, rounded, completed or missing. Terraform plans a change
//! for each difference.

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value, json};

use crate::fixture::{Fixture, ROLE, bucket, with};

const LAMBDA: &str = "arn:aws:lambda:eu-west-1:000000000000:function:f";
/// Descriptions do not have these members, as on AWS.
const SECRETS: [&str; 4] = ["Password", "PrivateKey", "KeyPassphrase", "AccessKey"];

type Values = BoxedStrategy<Value>;

fn one_of(values: Vec<Value>) -> Values {
    select(values).boxed()
}

fn numbers(range: std::ops::RangeInclusive<i64>) -> Values {
    range.prop_map(Value::from).boxed()
}

/// `fixed` with any selection of the optional members.
fn object(fixed: Value, optional: Vec<(&'static str, Values)>) -> Values {
    let (names, values): (Vec<&str>, Vec<Values>) = optional.into_iter().unzip();
    let values: Vec<_> = values.into_iter().map(prop::option::of).collect();
    let build = move |values: Vec<Option<Value>>| {
        let mut object = fixed.clone();
        for (name, value) in names.iter().zip(values) {
            if let Some(value) = value {
                object[name] = value;
            }
        }
        object
    };
    values.prop_map(build).boxed()
}

fn hints(mib: std::ops::RangeInclusive<i64>, seconds: std::ops::RangeInclusive<i64>) -> Values {
    let hints = |(mib, seconds)| json!({"SizeInMBs": mib, "IntervalInSeconds": seconds});
    (mib, seconds).prop_map(hints).boxed()
}

fn logging() -> Values {
    let on = json!({"Enabled": true, "LogGroupName": "/aws/g", "LogStreamName": "s"});
    one_of(vec![json!({"Enabled": false}), on])
}

fn parameters(parameters: &[(&str, &str)]) -> Value {
    let parameter =
        |(name, value): &(&str, &str)| json!({"ParameterName": name, "ParameterValue": value});
    parameters.iter().map(parameter).collect()
}

/// Any selection of the processors, in any order.
fn processing() -> Values {
    let lambda = [
        ("BufferSizeInMBs", "1.5"),
        ("RoleArn", ROLE),
        ("LambdaArn", LAMBDA),
        ("BufferIntervalInSeconds", "60"),
        ("NumberOfRetries", "3"),
    ];
    let all = vec![
        json!({"Type": "Lambda", "Parameters": parameters(&lambda)}),
        json!({"Type": "AppendDelimiterToRecord", "Parameters": []}),
        json!({"Type": "Decompression", "Parameters": parameters(&[("CompressionFormat", "GZIP")])}),
        json!({"Type": "CloudWatchLogProcessing",
               "Parameters": parameters(&[("DataMessageExtraction", "true")])}),
        json!({"Type": "RecordDeAggregation", "Parameters": parameters(&[("SubRecordType", "JSON")])}),
    ];
    let count = all.len();
    let processors = subsequence(all, 0..=count).prop_shuffle();
    let configuration = |(on, processors)| json!({"Enabled": on, "Processors": processors});
    (any::<bool>(), processors).prop_map(configuration).boxed()
}

fn backup_bucket() -> Values {
    let key = "arn:aws:kms:eu-west-1:000000000000:key/k";
    object(
        bucket(),
        vec![
            ("Prefix", one_of(vec!["".into(), "a/b/".into()])),
            ("ErrorOutputPrefix", one_of(vec!["".into(), "bad/".into()])),
            ("BufferingHints", hints(1..=128, 0..=900)),
            ("CompressionFormat", one_of(vec!["GZIP".into(), "Snappy".into(), "ZIP".into()])),
            ("CloudWatchLoggingOptions", logging()),
            (
                "EncryptionConfiguration",
                one_of(vec![
                    json!({"NoEncryptionConfig": "NoEncryption"}),
                    json!({"KMSEncryptionConfig": {"AWSKMSKeyARN": key}}),
                ]),
            ),
        ],
    )
}

/// The members that most destinations have.
fn common(mib_max: i64, seconds_max: i64) -> Vec<(&'static str, Values)> {
    vec![
        ("BufferingHints", hints(1..=mib_max, 1..=seconds_max)),
        ("RetryOptions", numbers(0..=7200).prop_map(|s| json!({"DurationInSeconds": s})).boxed()),
        ("ProcessingConfiguration", processing()),
        ("CloudWatchLoggingOptions", logging()),
    ]
}

fn serializer() -> Values {
    let parquet = object(
        json!({}),
        vec![
            ("BlockSizeBytes", numbers(67_108_864..=1 << 30)),
            ("PageSizeBytes", numbers(65_536..=1 << 26)),
            ("Compression", one_of(vec!["GZIP".into(), "SNAPPY".into(), "UNCOMPRESSED".into()])),
            ("EnableDictionaryCompression", any::<bool>().prop_map(Value::from).boxed()),
            ("MaxPaddingBytes", numbers(0..=1 << 30)),
            ("WriterVersion", one_of(vec!["V1".into(), "V2".into()])),
        ],
    );
    let orc = object(
        json!({}),
        vec![
            ("StripeSizeBytes", numbers(8_388_608..=1 << 30)),
            ("BlockSizeBytes", numbers(67_108_864..=1 << 30)),
            ("RowIndexStride", numbers(1000..=1_000_000)),
            ("PaddingTolerance", one_of(vec![0.05.into(), 1.0.into()])),
        ],
    );
    prop_oneof![
        parquet.prop_map(|it| json!({"ParquetSerDe": it})),
        orc.prop_map(|it| json!({"OrcSerDe": it}))
    ]
    .boxed()
}

fn conversion() -> Values {
    let schema = object(
        json!({"RoleARN": ROLE, "DatabaseName": "d", "TableName": "t"}),
        vec![
            ("Region", one_of(vec!["eu-west-1".into()])),
            ("VersionId", one_of(vec!["LATEST".into(), "3".into()])),
        ],
    );
    let inputs = vec![
        json!({"OpenXJsonSerDe": {}}),
        json!({"OpenXJsonSerDe": {"CaseInsensitive": false, "ColumnToJsonKeyMappings": {"a": "b/c"}}}),
        json!({"HiveJsonSerDe": {"TimestampFormats": ["yyyy", "millis"]}}),
    ];
    let conversion = |(on, schema, input, output)| {
        json!({
            "Enabled": on,
            "SchemaConfiguration": schema,
            "InputFormatConfiguration": {"Deserializer": input},
            "OutputFormatConfiguration": {"Serializer": output},
        })
    };
    (any::<bool>(), schema, one_of(inputs), serializer()).prop_map(conversion).boxed()
}

fn configuration() -> Values {
    let named = |member: &'static str, values: Values| {
        values.prop_map(move |value| json!({ member: value })).boxed()
    };
    let with_bucket = |fixed: Value, mut optional: Vec<(&'static str, Values)>, common| {
        optional.extend::<Vec<(&'static str, Values)>>(common);
        let destination = (object(fixed, optional), backup_bucket());
        destination.prop_map(|(it, bucket)| with(it, json!({"S3Configuration": bucket}))).boxed()
    };
    let mut s3 = common(128, 900);
    s3.retain(|(name, _)| !matches!(*name, "RetryOptions" | "BufferingHints"));
    s3.extend([
        ("BufferingHints", hints(64..=128, 0..=900)),
        ("DataFormatConversionConfiguration", conversion()),
        ("FileExtension", one_of(vec![".json".into(), "".into()])),
        ("CustomTimeZone", one_of(vec!["Europe/Berlin".into()])),
        ("S3BackupConfiguration", backup_bucket()),
    ]);
    // AWS wants a large buffer with a format conversion.
    let large = json!({"BufferingHints": {"SizeInMBs": 64, "IntervalInSeconds": 60}});
    let redshift = json!({
        "RoleARN": ROLE, "ClusterJDBCURL": "jdbc:redshift://db:5439/x", "Username": "u",
        "Password": "hunter2!",
        "CopyCommand": {"DataTableName": "t", "DataTableColumns": "", "CopyOptions": "JSON 'auto'"},
    });
    let mut to_redshift = common(128, 900);
    to_redshift.retain(|(name, _)| *name != "BufferingHints");
    let search =
        json!({"RoleARN": ROLE, "ClusterEndpoint": "https://search:9200", "IndexName": "i"});
    let rotations = || one_of(vec!["NoRotation".into(), "OneDay".into()]);
    let more_of_search = || {
        vec![
            ("IndexRotationPeriod", rotations()),
            ("TypeName", one_of(vec!["".into()])),
            ("S3BackupMode", one_of(vec!["AllDocuments".into(), "FailedDocumentsOnly".into()])),
            (
                "DocumentIdOptions",
                one_of(vec![json!({"DefaultDocumentIdFormat": "NO_DOCUMENT_ID"})]),
            ),
        ]
    };
    let attribute = ("[a-z]{1,5}", "[a-z]{0,3}");
    let attributes = prop::collection::btree_map(attribute.0, attribute.1, 0..5);
    let attributes = attributes.prop_map(|map| map.into_iter().collect::<Vec<_>>()).prop_shuffle();
    let attributes = attributes.prop_map(|all| {
        let one = |(name, value)| json!({"AttributeName": name, "AttributeValue": value});
        json!({"ContentEncoding": "GZIP", "CommonAttributes": all.into_iter().map(one).collect::<Value>()})
    });
    let http = json!({
        "EndpointConfiguration": {"Url": "https://x/", "Name": "n", "AccessKey": "k"}, "RoleARN": ROLE,
    });
    let splunk = json!({
        "HECEndpoint": "https://splunk:8088", "HECEndpointType": "Event", "HECToken": "a-token",
    });
    let snowflake = json!({
        "AccountUrl": "x.snowflakecomputing.com", "User": "u", "Database": "d", "Schema": "s",
        "Table": "t", "RoleARN": ROLE, "PrivateKey": private_key(),
    });
    let roles = vec![
        json!({"Enabled": false}),
        json!({"Enabled": false, "SnowflakeRole": "r"}),
        json!({"Enabled": true, "SnowflakeRole": "r"}),
    ];
    let catalog = json!({"CatalogARN": "arn:aws:glue:eu-west-1:000000000000:catalog"});
    let table = json!({
        "DestinationDatabaseName": "d", "DestinationTableName": "t", "S3ErrorOutputPrefix": "",
        "UniqueKeys": ["b", "a"],
    });
    let iceberg = json!({
        "RoleARN": ROLE, "CatalogConfiguration": catalog,
        "DestinationTableConfigurationList": [table],
    });
    prop_oneof![
        named("ExtendedS3DestinationConfiguration", object(with(bucket(), large), s3)),
        named(
            "RedshiftDestinationConfiguration",
            with_bucket(redshift, vec![], to_redshift).prop_map(with_gzip).boxed()
        ),
        named(
            "ElasticsearchDestinationConfiguration",
            with_bucket(search.clone(), more_of_search(), common(100, 900))
        ),
        named(
            "AmazonopensearchserviceDestinationConfiguration",
            with_bucket(search, more_of_search(), common(100, 900))
        ),
        named(
            "HttpEndpointDestinationConfiguration",
            with_bucket(http, vec![("RequestConfiguration", attributes.boxed())], common(64, 900))
        ),
        named("SplunkDestinationConfiguration", with_bucket(splunk, vec![], common(5, 60))),
        named(
            "SnowflakeDestinationConfiguration",
            with_bucket(
                snowflake,
                vec![("SnowflakeRoleConfiguration", one_of(roles))],
                common(128, 900)
            )
        ),
        named("IcebergDestinationConfiguration", with_bucket(iceberg, vec![], common(128, 900))),
    ]
    .boxed()
}

/// Redshift cannot load all compressions.
fn with_gzip(mut redshift: Value) -> Value {
    if let Some(compression) = redshift["S3Configuration"].get_mut("CompressionFormat") {
        *compression = "GZIP".into();
    }
    redshift
}

/// The base64 of bytes that begin like a PKCS #8 key.
fn private_key() -> String {
    format!("MIIB{}", "AAAA".repeat(99))
}

/// The first member of `given` that the description has not, or has with another value.
fn difference(described: &Value, given: &Value, path: &str) -> Option<String> {
    let Some(members) = given.as_object() else {
        return (described != given).then(|| format!("{path}: gave {given}, got {described}"));
    };
    members.iter().filter(|(name, _)| !SECRETS.contains(&name.as_str())).find_map(
        |(name, value)| {
            let name = match name.as_str() {
                "S3Configuration" => "S3DestinationDescription",
                "S3BackupConfiguration" => "S3BackupDescription",
                name => name,
            };
            difference(&described[name], value, &format!("{path}.{name}"))
        },
    )
}

proptest! {
    #[test]
    fn descriptions_return_what_the_caller_gave(configuration in configuration()) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        runtime.block_on(async {
            let fixture = Fixture::with(configuration.clone()).await;
            let described = fixture.describe("s").await;
            let (member, given) = configuration.as_object().unwrap().iter().next().unwrap();
            let member = member.replace("Configuration", "Description");
            let destination = &described["Destinations"][0][&member];
            prop_assert_eq!(difference(destination, given, &member), None);
            // The same configuration as an update changes nothing.
            let update = member.replace("Description", "Update");
            let renamed = given.to_string().replace("\"S3Configuration\"", "\"S3Update\"");
            let renamed = renamed.replace("\"S3BackupConfiguration\"", "\"S3BackupUpdate\"");
            let renamed: Value = serde_json::from_str(&renamed).unwrap();
            let same = json!({
                "DeliveryStreamName": "s", "CurrentDeliveryStreamVersionId": "1",
                "DestinationId": "destinationId-000000000001", update: renamed,
            });
            fixture.call("UpdateDestination", same).await.unwrap();
            prop_assert_eq!(&fixture.describe("s").await, &described);
            Ok(())
        })?;
    }
}

#[tokio::test]
async fn a_lambda_function_is_described_with_the_defaults_of_aws() {
    let processor = json!({"Type": "Lambda", "Parameters": parameters(&[("LambdaArn", LAMBDA)])});
    let processing = json!({"Enabled": true, "Processors": [processor]});
    let s3 = with(bucket(), json!({"ProcessingConfiguration": processing}));
    let fixture = Fixture::with(json!({"ExtendedS3DestinationConfiguration": s3})).await;
    let described = fixture.describe("s").await;
    let processing = &described["Destinations"][0]["ExtendedS3DestinationDescription"]["ProcessingConfiguration"];
    let want = parameters(&[
        ("LambdaArn", LAMBDA),
        ("NumberOfRetries", "3"),
        ("RoleArn", ROLE),
        ("BufferSizeInMBs", "1"),
        ("BufferIntervalInSeconds", "60"),
    ]);
    assert_eq!(processing["Processors"][0]["Parameters"], want);
}

#[tokio::test]
async fn updates_merge_the_members_of_a_format_conversion() {
    let conversion = json!({
        "SchemaConfiguration": {"RoleARN": ROLE, "DatabaseName": "d", "TableName": "t"},
        "InputFormatConfiguration": {"Deserializer": {"HiveJsonSerDe": {}}},
        "OutputFormatConfiguration": {"Serializer": {"ParquetSerDe": {"BlockSizeBytes": 67_108_865}}},
    });
    let large = json!({
        "BufferingHints": {"SizeInMBs": 64, "IntervalInSeconds": 60},
        "DataFormatConversionConfiguration": conversion.clone(),
    });
    let to = json!({"ExtendedS3DestinationConfiguration": with(bucket(), large)});
    let fixture = Fixture::with(to).await;
    let changes = [
        json!({"SchemaConfiguration": {"TableName": "other"}}),
        json!({"Enabled": false}),
        json!({"Enabled": true}),
    ];
    for (version, change) in changes.into_iter().enumerate() {
        let update = json!({
            "DeliveryStreamName": "s", "DestinationId": "destinationId-000000000001",
            "CurrentDeliveryStreamVersionId": (version + 1).to_string(),
            "ExtendedS3DestinationUpdate": {"DataFormatConversionConfiguration": change},
        });
        fixture.call("UpdateDestination", update).await.unwrap();
    }
    let described = fixture.describe("s").await;
    let mut want = conversion;
    want["SchemaConfiguration"]["TableName"] = "other".into();
    want["Enabled"] = true.into();
    let extended = &described["Destinations"][0]["ExtendedS3DestinationDescription"];
    let got = &extended["DataFormatConversionConfiguration"];
    assert_eq!(difference(got, &want, "conversion"), None);
    assert!(fixture.stream("s").spec.format_conversion.is_some());
}
