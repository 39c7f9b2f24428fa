//! Converts the description of a delivery stream on AWS to a spec, as the request that created it would be converted.

use std::sync::Arc;

use aws_service::Identity;
use model::{StreamUid, UnixMillis};
use resource_catalog::DeliveryStream;
use resources::delivery_stream::DeliveryStreamSpec;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::destination::Destinations;
use crate::ops::CreateRequest;
use crate::service::HasKey;

/// Replaces the secrets that a request must have. It is the start of a private key in DER, as Snowflake needs it.
const PLACEHOLDER: &str = "MAEC";

/// The spec for a `DeliveryStreamDescription`. It refers to secrets, and contains none.
///
/// # Errors
/// Leat does not support a part of the delivery stream.
pub fn spec_of_description(description: &Value) -> Result<DeliveryStreamSpec, String> {
    let name = description["DeliveryStreamName"].as_str().unwrap_or_default();
    let name = name.parse().map_err(|error| format!("DeliveryStreamName: {error}"))?;
    let members = request_of(description);
    let request = CreateRequest::deserialize(&members).map_err(|error| error.to_string())?;
    let destinations = Destinations::deserialize(&members).map_err(|error| error.to_string())?;
    let destination = destinations.only_one().map_err(|_| "the destination is not supported")?;
    let identity = Identity::new("", "");
    let has_key: HasKey = Arc::new(|_| true);
    let new = DeliveryStream::new(name, StreamUid(0), UnixMillis(0));
    let stream = request.configure(new, &destination, &identity, &has_key);
    stream.map(|stream| stream.spec).map_err(|error| error.message.to_string())
}

fn request_of(description: &Value) -> Value {
    let (source, encryption) =
        (&description["Source"], &description["DeliveryStreamEncryptionConfiguration"]);
    let is_encrypted = encryption["Status"] == "ENABLED" || encryption["Status"] == "ENABLING";
    let mut request = json!({
        "DeliveryStreamType": description["DeliveryStreamType"],
        "DirectPutSourceConfiguration": source["DirectPutSourceDescription"],
        "KinesisStreamSourceConfiguration": source["KinesisStreamSourceDescription"],
        "DeliveryStreamEncryptionConfigurationInput": is_encrypted.then_some(encryption),
    });
    let destinations = &description["Destinations"][0];
    for (member, settings) in destinations.as_object().into_iter().flatten() {
        let Some(kind) = member.strip_suffix("DestinationDescription") else { continue };
        // AWS also describes the bucket of other destinations in the form of its first API.
        let has_other =
            |(other, _): (&String, _)| other != member && other.ends_with("Description");
        if kind != "S3" || !destinations.as_object().into_iter().flatten().any(has_other) {
            request[format!("{kind}DestinationConfiguration")] = destination_of(kind, settings);
        }
    }
    request
}

fn destination_of(kind: &str, settings: &Value) -> Value {
    let rename = |(member, value): (&String, &Value)| {
        let member = match member.as_str() {
            "S3DestinationDescription" => "S3Configuration",
            "S3BackupDescription" => "S3BackupConfiguration",
            other => other,
        };
        (member.to_owned(), value.clone())
    };
    let mut members: Map<_, _> = settings.as_object().into_iter().flatten().map(rename).collect();
    let secrets: &[&str] = match kind {
        "Redshift" => &["Username", "Password"],
        "Splunk" => &["HECToken"],
        "Snowflake" => &["PrivateKey"],
        _ => &[],
    };
    members.extend(secrets.iter().map(|member| ((*member).to_owned(), PLACEHOLDER.into())));
    members.into()
}
