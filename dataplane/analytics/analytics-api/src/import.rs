//! Converts the description of an application on AWS to a spec, as the request that created it would be converted.

use aws_service::Identity;
use model::{StreamUid, UnixMillis};
use resources::analytics_app::AnalyticsAppSpec;
use serde::Deserialize;
use serde_json::Value;

use crate::ops::CreateRequest;

/// The spec for an `ApplicationDetail` of version 2 of the API. The application is stopped.
///
/// # Errors
/// Leat does not support a part of the application.
pub fn spec_of_description(name: &str, detail: &Value) -> Result<AnalyticsAppSpec, String> {
    let name = name.parse().map_err(|error| format!("ApplicationName: {error}"))?;
    let request = CreateRequest::deserialize(as_request(detail)).map_err(|it| it.to_string())?;
    let identity = Identity::new("", "");
    let convert = || {
        request.check_runtime()?;
        request.application((name, StreamUid(0), UnixMillis(0)), &identity)
    };
    convert().map(|application| application.spec).map_err(|error| error.message.to_string())
}

/// Gives the members of a description the names that they have in CreateApplication.
fn as_request(value: &Value) -> Value {
    let rename = |(member, value): (&String, &Value)| match member.as_str() {
        // The keys of this map are the user's.
        "PropertyMap" | "ApplicationDescription" => (member.clone(), value.clone()),
        "EnvironmentPropertyDescriptions" => ("EnvironmentProperties".into(), as_request(value)),
        "S3ApplicationCodeLocationDescription" => ("S3ContentLocation".into(), value.clone()),
        _ => (member.replace("Description", ""), as_request(value)),
    };
    match value {
        Value::Object(members) => members.iter().map(rename).collect(),
        Value::Array(items) => items.iter().map(as_request).collect(),
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_parts_of_an_sql_application_keep_their_settings() {
        let arn = |end: &str| json!({"ResourceARN": format!("arn:aws:kinesis:eu-west-1:123456789012:{end}")});
        let schema = json!({
            "RecordFormat": {"RecordFormatType": "JSON"}, "RecordColumns": [{"Name": "A", "Mapping": "$.a", "SqlType": "INT"}],
        });
        let detail = json!({"RuntimeEnvironment": "SQL-1_0", "ApplicationConfigurationDescription": {
            "ApplicationCodeConfigurationDescription": {"CodeContentType": "PLAINTEXT", "CodeContentDescription": {"TextContent": "-- code"}},
            "SqlApplicationConfigurationDescription": {
                "InputDescriptions": [{
                    "InputId": "1.1", "NamePrefix": "IN", "InAppStreamNames": ["IN_001"], "InputSchema": schema,
                    "KinesisStreamsInputDescription": arn("stream/clicks"),
                }],
                "OutputDescriptions": [{
                    "OutputId": "1.1", "Name": "O", "DestinationSchema": {"RecordFormatType": "CSV"},
                    "KinesisFirehoseOutputDescription": arn("deliverystream/lake"),
                }],
                "ReferenceDataSourceDescriptions": [{
                    "ReferenceId": "1.1", "TableName": "T", "ReferenceSchema": schema,
                    "S3ReferenceDataSourceDescription": {"BucketARN": "arn:aws:s3:::tables", "FileKey": "t.json"},
                }],
            },
        }});
        let sql = json!(spec_of_description("a", &detail).unwrap().sql);
        for (pointer, want) in [
            ("/code", "-- code"),
            ("/inputs/0/stream/name", "clicks"),
            ("/inputs/0/schema/columns/0/mapping", "$.a"),
            ("/outputs/0/deliveryStream/name", "lake"),
            ("/referenceDataSources/0/s3/bucket", "tables"),
        ] {
            assert_eq!(sql.pointer(pointer), Some(&json!(want)), "{sql}");
        }
        let notebook = json!({"RuntimeEnvironment": "ZEPPELIN-FLINK-3_0"});
        assert!(spec_of_description("a", &notebook).unwrap_err().contains("is not supported"));
    }
}
