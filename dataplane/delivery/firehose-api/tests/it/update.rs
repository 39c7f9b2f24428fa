//! UpdateDestination: merged members, replaced destinations and refused changes.

use std::sync::atomic::Ordering;

use catalog::Entries;
use resources::delivery_stream::{ParquetTimestampType, RedshiftDataApi};
use serde_json::{Value, json};

use crate::fixture::{Fixture, ROLE, bucket, to_bucket, with};

const ID: &str = "destinationId-000000000001";

fn update(version: &str, members: Value) -> Value {
    let named = json!({
        "DeliveryStreamName": "s", "CurrentDeliveryStreamVersionId": version, "DestinationId": ID,
    });
    with(named, members)
}

fn splunk() -> Value {
    json!({
        "HECEndpoint": "https://splunk:8088", "HECEndpointType": "Raw", "HECToken": "secret-token",
        "S3Configuration": bucket(),
    })
}

fn search() -> Value {
    json!({
        "RoleARN": ROLE, "ClusterEndpoint": "https://search:9200", "IndexName": "logs",
        "S3Configuration": bucket(),
    })
}

#[tokio::test]
async fn members_are_merged_into_the_current_destination() {
    let more = json!({"Prefix": "a/", "CompressionFormat": "GZIP"});
    let to = json!({"ExtendedS3DestinationConfiguration": with(bucket(), more)});
    let fixture = Fixture::with(to).await;
    // Settings that the AWS API does not have stay, too.
    fixture.edit("s", |stream| {
        stream.spec.destination.s3.as_mut().unwrap().endpoint = Some("http://minio:9000".into());
    });
    let change = json!({"ExtendedS3DestinationUpdate": {
        "BucketARN": "arn:aws:s3:::other", "BufferingHints": {"SizeInMBs": 9, "IntervalInSeconds": 99},
    }});
    assert_eq!(fixture.call("UpdateDestination", update("1", change)).await, Ok(json!({})));
    let stream = fixture.stream("s");
    let spec = serde_json::to_value(&stream.spec).unwrap();
    let want = json!({
        "destination": {"s3": {
            "bucket": "other", "endpoint": "http://minio:9000", "prefix": "a/", "compression": "GZIP",
        }},
        "buffering": {"sizeMiB": 9, "intervalSeconds": 99},
    });
    assert_eq!(spec, want);
    let described = fixture.describe("s").await;
    assert_eq!(
        (&described["VersionId"], &described["LastUpdateTimestamp"]),
        (&json!("2"), &json!(1_700_000_001.0))
    );
    assert_eq!(described["Destinations"][0]["ExtendedS3DestinationDescription"]["RoleARN"], ROLE);
    // Older clients use another member for the same bucket.
    let old = json!({"S3DestinationUpdate": {"Prefix": "b/"}});
    fixture.call("UpdateDestination", update("2", old)).await.unwrap();
    let described = fixture.describe("s").await;
    assert_eq!(described["Destinations"][0]["ExtendedS3DestinationDescription"]["Prefix"], "b/");
}

#[tokio::test]
async fn another_kind_of_destination_replaces_all_settings() {
    let tags = json!([{"Key": "team", "Value": "lake"}]);
    let splunk = json!({"SplunkDestinationConfiguration": splunk(), "Tags": tags});
    let fixture = Fixture::with(splunk).await;
    assert_eq!(fixture.stream("s").secrets["splunk-hec-token"], "secret-token");
    fixture.edit("s", |stream| stream.spec.delivery_stream_name = Some("S".to_owned()));
    let missing = json!({"ExtendedS3DestinationUpdate": {"BucketARN": "arn:aws:s3:::other"}});
    let want = "ValidationException: 1 validation error detected: Value null at 'extendedS3DestinationUpdate.roleARN' failed to satisfy constraint: Member must not be null";
    fixture.check_refused("UpdateDestination", update("1", missing), want).await;
    let change = json!({"ExtendedS3DestinationUpdate": bucket()});
    fixture.call("UpdateDestination", update("1", change)).await.unwrap();
    let stream = fixture.stream("s");
    let spec = serde_json::to_value(&stream.spec).unwrap();
    // The name and the tags do not belong to the destination.
    let want = json!({
        "destination": {"s3": {"bucket": "lake"}},
        "deliveryStreamName": "S",
        "tags": {"team": "lake"},
    });
    assert_eq!(spec, want);
    assert!(stream.secrets.is_empty(), "{:?}", stream.secrets);
    let stored: Vec<&String> = stream.aws_only.keys().collect();
    assert_eq!(stored, ["ExtendedS3DestinationConfiguration.RoleARN"]);
}

#[tokio::test]
async fn updates_require_the_current_version() {
    let fixture = Fixture::with(to_bucket()).await;
    let change = || json!({"ExtendedS3DestinationUpdate": {"Prefix": "b/"}});
    let other = json!({"ExtendedS3DestinationUpdate": {"Prefix": "c/"}});
    for version in ["2", "0", "99999999999999999999999999"] {
        let want = "ConcurrentModificationException: Cannot update firehose: s since the current version id: 1 and";
        fixture.check_refused("UpdateDestination", update(version, change()), want).await;
    }
    let elsewhere = with(update("1", change()), json!({"DestinationId": "destinationId-2"}));
    let want = "InvalidArgumentException: Destination destinationId-2 of Firehose s not found.";
    fixture.check_refused("UpdateDestination", elsewhere, want).await;
    // Concurrent changes to other settings are retried, up to a limit.
    fixture.catalog.conflicts.store(3, Ordering::Relaxed);
    fixture.call("UpdateDestination", update("1", change())).await.unwrap();
    fixture.catalog.conflicts.store(100, Ordering::Relaxed);
    let want = "ResourceInUseException: Firehose s under account 000000000000 is being changed";
    fixture.check_refused("UpdateDestination", update("2", other), want).await;
}

async fn check_refused(created: Value, change: Value, want: &str) {
    let fixture = Fixture::with(created).await;
    let before = fixture.stream("s");
    fixture.check_refused("UpdateDestination", update("1", change), want).await;
    assert_eq!(before, fixture.stream("s"), "the refused change was stored");
}

#[tokio::test]
async fn changes_that_aws_refuses_are_refused() {
    let want = "InvalidArgumentException: Switching between Amazon OpenSearch Service and other";
    let to_search = || json!({"AmazonopensearchserviceDestinationUpdate": search()});
    check_refused(to_bucket(), to_search(), want).await;
    let elastic = json!({"ElasticsearchDestinationConfiguration": search()});
    check_refused(elastic, to_search(), want).await;

    let all = json!({"S3BackupMode": "Enabled", "S3BackupConfiguration": bucket()});
    let backed_up = json!({"ExtendedS3DestinationConfiguration": with(bucket(), all)});
    let off = json!({"ExtendedS3DestinationUpdate": {"S3BackupMode": "Disabled"}});
    let want = "InvalidArgumentException: S3BackupMode cannot be changed from Enabled to Disabled.";
    check_refused(backed_up, off, want).await;

    let all = with(splunk(), json!({"S3BackupMode": "AllEvents"}));
    let all = json!({"SplunkDestinationConfiguration": all});
    let fewer = json!({"SplunkDestinationUpdate": {"S3BackupMode": "FailedEventsOnly"}});
    let want = "InvalidArgumentException: S3BackupMode cannot be changed from AllEvents to FailedEventsOnly.";
    check_refused(all, fewer, want).await;

    let switch = |on: bool| json!({"DynamicPartitioningConfiguration": {"Enabled": on}});
    let query = json!([
        {"ParameterName": "MetadataExtractionQuery", "ParameterValue": "{a: .a}"},
        {"ParameterName": "JsonParsingEngine", "ParameterValue": "JQ-1.6"},
    ]);
    let keys = json!({
        "Prefix": "!{partitionKeyFromQuery:a}/",
        "ErrorOutputPrefix": "bad/",
        "ProcessingConfiguration": {
            "Enabled": true, "Processors": [{"Type": "MetadataExtraction", "Parameters": query}],
        },
    });
    let partitioned = with(with(bucket(), switch(true)), keys.clone());
    let partitioned = json!({"ExtendedS3DestinationConfiguration": partitioned});
    let want = "InvalidArgumentException: Dynamic partitioning can only be enabled when";
    let on = json!({"ExtendedS3DestinationUpdate": with(keys, switch(true))});
    check_refused(to_bucket(), on, want).await;
    let want = "InvalidArgumentException: Dynamic partitioning cannot be disabled.";
    check_refused(partitioned, json!({"ExtendedS3DestinationUpdate": switch(false)}), want).await;

    let want = "InvalidArgumentException: Exactly one destination configuration is supported";
    check_refused(to_bucket(), json!({}), want).await;
    let want = "InvalidArgumentException: spec.destination.s3.errorOutputPrefix: is required";
    let prefix = json!({"ExtendedS3DestinationUpdate": {"Prefix": "!{timestamp:yyyy}/"}});
    check_refused(to_bucket(), prefix, want).await;
}

#[tokio::test]
async fn settings_that_only_the_resource_has_survive_updates() {
    let parameters = [
        ("LambdaArn", "f"),
        ("BufferSizeInMBs", "2"),
        ("BufferIntervalInSeconds", "30"),
        ("NumberOfRetries", "5"),
    ];
    let parameters =
        parameters.map(|(name, value)| json!({"ParameterName": name, "ParameterValue": value}));
    let lambda = json!({"Type": "Lambda", "Parameters": parameters});
    let conversion = json!({
        "SchemaConfiguration": {
            "RoleARN": ROLE, "DatabaseName": "d", "TableName": "t", "VersionId": "LATEST",
        },
        "InputFormatConfiguration": {"Deserializer": {"OpenXJsonSerDe": {}}},
        "OutputFormatConfiguration": {"Serializer": {"ParquetSerDe": {}}},
    });
    let s3 = json!({
        "ProcessingConfiguration": {"Enabled": true, "Processors": [lambda]},
        "DataFormatConversionConfiguration": conversion.clone(),
        "BufferingHints": {"SizeInMBs": 64, "IntervalInSeconds": 60},
    });
    let s3 = json!({"ExtendedS3DestinationConfiguration": with(bucket(), s3)});
    let fixture = Fixture::with(s3).await;
    let mut stream = (*fixture.stream("s")).clone();
    let processing = stream.spec.processing.as_mut().unwrap();
    let lambda = processing.transform.as_mut().unwrap().lambda.as_mut().unwrap();
    lambda.endpoint = Some("http://lambda:3001".into());
    let conversion_spec = stream.spec.format_conversion.as_mut().unwrap();
    conversion_spec.schema.glue.as_mut().unwrap().endpoint = Some("http://glue:5000".into());
    let parquet = conversion_spec.output.as_mut().unwrap().parquet.as_mut().unwrap();
    assert_eq!(parquet.enable_dictionary_compression, Some(false), "AWS's default");
    parquet.timestamp_type = Some(ParquetTimestampType::Int64);
    let before = (stream.spec.processing.clone(), stream.spec.format_conversion.clone());
    fixture.catalog.replace(stream).await.unwrap();
    for (version, is_enabled) in [("1", false), ("2", true)] {
        let switch = json!({"Enabled": is_enabled});
        let change = json!({"ExtendedS3DestinationUpdate": {
            "ProcessingConfiguration": switch.clone(),
            "DataFormatConversionConfiguration": switch,
        }});
        fixture.call("UpdateDestination", update(version, change)).await.unwrap();
        assert_eq!(fixture.stream("s").spec.processing.is_some(), is_enabled);
    }
    let after = fixture.stream("s").spec.clone();
    assert_eq!((after.processing, after.format_conversion), before);
}

#[tokio::test]
async fn secrets_change_with_the_destination() {
    let fixture = Fixture::with(json!({"SplunkDestinationConfiguration": splunk()})).await;
    let token = |stream: &str| {
        let secret = fixture.stream(stream).spec.destination.splunk.clone().unwrap().hec_token_ref;
        (secret.name, secret.key)
    };
    let pair = |name: &str, key: &str| (name.to_owned(), key.to_owned());
    assert_eq!(token("s"), pair("s-delivery", "splunk-hec-token"));
    let arn = "arn:aws:secretsmanager:eu-west-1:000000000000:secret:theirs";
    let manager = json!({"Enabled": true, "SecretARN": arn, "RoleARN": ROLE});
    let change = json!({"SplunkDestinationUpdate": {"SecretsManagerConfiguration": manager}});
    fixture.call("UpdateDestination", update("1", change)).await.unwrap();
    assert_eq!(token("s"), pair("theirs", "hec_token"));
    assert!(fixture.stream("s").secrets.is_empty());
    let back = json!({"SplunkDestinationUpdate": {
        "SecretsManagerConfiguration": {"Enabled": false}, "HECToken": "another",
    }});
    fixture.call("UpdateDestination", update("2", back)).await.unwrap();
    assert_eq!(token("s"), pair("s-delivery", "splunk-hec-token"));
    assert_eq!(fixture.stream("s").secrets["splunk-hec-token"], "another");
    let described = fixture.describe("s").await;
    let splunk = &described["Destinations"][0]["SplunkDestinationDescription"];
    assert_eq!(splunk["HECToken"], "another", "as on AWS");
}

#[tokio::test]
async fn the_backup_bucket_of_redshift_defaults_to_the_bucket_it_loads_from() {
    let redshift = json!({"RedshiftDestinationConfiguration": {
        "RoleARN": ROLE, "ClusterJDBCURL": "jdbc:postgresql://db:5432/x",
        "CopyCommand": {"DataTableName": "t"}, "Username": "u", "Password": "hunter2!",
        "S3Configuration": bucket(),
    }});
    let fixture = Fixture::with(redshift).await;
    let buckets = || {
        let spec = fixture.stream("s").spec.clone();
        let backup = spec.backup.unwrap().s3.unwrap().bucket;
        (spec.destination.redshift.unwrap().s3.bucket, backup)
    };
    assert_eq!(buckets(), ("lake".to_owned(), "lake".to_owned()));
    let change =
        json!({"RedshiftDestinationUpdate": {"S3Update": {"BucketARN": "arn:aws:s3:::way"}}});
    fixture.call("UpdateDestination", update("1", change)).await.unwrap();
    assert_eq!(buckets(), ("way".to_owned(), "way".to_owned()));
    let on = || json!({"S3BackupMode": "Enabled"});
    let want = "InvalidArgumentException: S3BackupConfiguration is required";
    let change = json!({"RedshiftDestinationUpdate": on()});
    fixture.check_refused("UpdateDestination", update("2", change), want).await;
    let backup = json!({"S3BackupUpdate": {"BucketARN": "arn:aws:s3:::back"}});
    let change = json!({"RedshiftDestinationUpdate": with(on(), backup)});
    fixture.call("UpdateDestination", update("2", change)).await.unwrap();
    assert_eq!(buckets(), ("way".to_owned(), "back".to_owned()));
    let change =
        json!({"RedshiftDestinationUpdate": {"S3Update": {"BucketARN": "arn:aws:s3:::new"}}});
    fixture.call("UpdateDestination", update("3", change)).await.unwrap();
    assert_eq!(buckets(), ("new".to_owned(), "back".to_owned()));
}

#[tokio::test]
async fn setting_a_jdbc_url_replaces_the_data_api() {
    let redshift = || {
        json!({"RedshiftDestinationConfiguration": {
            "RoleARN": ROLE, "ClusterJDBCURL": "jdbc:redshift://db:5439/x",
            "CopyCommand": {"DataTableName": "t"}, "Username": "u", "Password": "hunter2!",
            "S3Configuration": bucket(),
        }})
    };
    let fixture = Fixture::with(redshift()).await;
    fixture.edit("s", |stream| {
        let redshift = stream.spec.destination.redshift.as_mut().unwrap();
        (redshift.cluster_jdbc_url, redshift.credentials) = (None, None);
        redshift.data_api = Some(RedshiftDataApi {
            workgroup_name: Some("group".to_owned()),
            database: "x".to_owned(),
            region: "eu-west-1".to_owned(),
            ..RedshiftDataApi::default()
        });
    });
    let change = |members: Value| json!({"RedshiftDestinationUpdate": members});
    let table = change(json!({"CopyCommand": {"DataTableName": "other"}}));
    fixture.call("UpdateDestination", update("1", table)).await.unwrap();
    let now = || fixture.stream("s").spec.destination.redshift.clone().unwrap();
    assert!(now().data_api.is_some() && now().credentials.is_none());
    let user = || json!({"Username": "u", "Password": "hunter2!"});
    let want = "InvalidArgumentException: ClusterJDBCURL is required with credentials";
    fixture.check_refused("UpdateDestination", update("2", change(user())), want).await;
    let address = json!({"ClusterJDBCURL": "jdbc:redshift://db:5439/x"});
    let both = change(with(user(), address));
    fixture.call("UpdateDestination", update("2", both)).await.unwrap();
    assert!(now().data_api.is_none() && now().credentials.is_some());
}

#[tokio::test]
async fn an_http_endpoint_can_end_its_backup_of_all_records() {
    let http = json!({"EndpointConfiguration": {"Url": "https://a"}, "S3Configuration": bucket(), "S3BackupMode": "AllData"});
    let fixture = Fixture::with(json!({"HttpEndpointDestinationConfiguration": http})).await;
    let fewer = json!({"HttpEndpointDestinationUpdate": {"S3BackupMode": "FailedDataOnly"}});
    fixture.call("UpdateDestination", update("1", fewer)).await.unwrap();
    assert_eq!(json!(fixture.stream("s").spec.backup)["mode"], "FailedOnly");
}

#[tokio::test]
async fn a_secret_goes_only_to_the_address_for_which_it_was_given() {
    let fixture = Fixture::with(json!({"SplunkDestinationConfiguration": splunk()})).await;
    let change = async |members: Value| {
        let version = fixture.stream("s").destination_version.to_string();
        let members = json!({"SplunkDestinationUpdate": members});
        fixture.call("UpdateDestination", update(&version, members)).await.err().unwrap_or_default()
    };
    let other = json!({"HECEndpoint": "https://other:8088"});
    assert!(change(other.clone()).await.contains("splunk-hec-token was given for another address"));
    assert_eq!(change(with(other, json!({"HECToken": "secret-token"}))).await, "");

    let named = |name: &str| {
        let arn = format!("arn:aws:secretsmanager:eu-west-1:000000000000:secret:{name}");
        json!({"SecretsManagerConfiguration": {"Enabled": true, "SecretARN": arn}})
    };
    assert!(
        change(named("private"))
            .await
            .contains("secret private is not offered for https://other:8088")
    );
    let new = json!({"DeliveryStreamName": "t", "SplunkDestinationConfiguration": with(splunk(), named("s-delivery"))});
    fixture
        .check_refused(
            "CreateDeliveryStream",
            new,
            "InvalidArgumentException: The secret s-delivery",
        )
        .await;

    // As by a manifest.
    fixture.edit("s", |it| {
        it.spec.destination.splunk.as_mut().unwrap().hec_token_ref.name = "private".into()
    });
    assert_eq!(
        change(json!({"HECEndpoint": "https://other:8088/", "HECEndpointType": "Event"})).await,
        ""
    );
    assert!(
        change(json!({"HECEndpoint": "https://third"}))
            .await
            .contains("secret private is not offered")
    );
}

#[tokio::test]
async fn the_key_of_a_bucket_goes_to_no_other_database() {
    let user = json!({"Username": "u", "Password": "hunter2!"});
    let redshift = json!({
        "RoleARN": ROLE, "ClusterJDBCURL": "jdbc:redshift://db:5439/x", "CopyCommand": {"DataTableName": "t"},
        "S3Configuration": bucket(),
    });
    let fixture =
        Fixture::with(json!({"RedshiftDestinationConfiguration": with(redshift, user.clone())}))
            .await;
    let entry = json!({"name": "lake", "key": "key"});
    let key = serde_json::from_value(json!({"accessKeyIdRef": entry, "secretAccessKeyRef": entry}))
        .unwrap();
    fixture.edit("s", |it| it.spec.destination.redshift.as_mut().unwrap().s3.credentials = key);
    let other = with(user, json!({"ClusterJDBCURL": "jdbc:redshift://other:5439/x"}));
    let change = update("1", json!({"RedshiftDestinationUpdate": other}));
    fixture
        .check_refused("UpdateDestination", change, "InvalidArgumentException: The secret lake")
        .await;
}
