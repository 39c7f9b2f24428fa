//! Builds specs from the descriptions of the AWS API, and names what has no place in them.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::anyhow;
use kinesis_client::{CallError, Client};
use model::Boundaries;
use resources::StreamSpec;
use serde::Deserialize;
use serde_json::{Value, json};

use super::super::get::ResourceKind;
use super::manifest::{DEFAULT_KEY, Exported};

/// Shards count as equal if no boundary is further than this part of their width from its place.
const UNEQUAL_DIVISOR: u128 = 1_000;

pub(super) async fn export(
    client: &Client,
    kind: ResourceKind,
    name: &str,
) -> anyhow::Result<Exported> {
    let mut export = Export { client, decisions: Vec::new() };
    let spec = match kind {
        ResourceKind::Streams => export.stream(name).await,
        ResourceKind::Deliveries => export.delivery_stream(name).await,
        ResourceKind::Applications => export.application(name).await,
        ResourceKind::Cameras => export.video_stream(name).await,
    };
    Ok(Exported { spec: spec?, decisions: export.decisions })
}

struct Export<'a> {
    client: &'a Client,
    decisions: Vec<String>,
}

impl Export<'_> {
    async fn call(&self, operation: &str, request: Value) -> Result<Value, CallError> {
        self.client.call(operation, &request).await
    }

    /// Calls an operation without which the manifest is still useful. Its failure becomes a comment, and the reply null.
    async fn call_optional(&mut self, operation: &str, request: Value) -> Value {
        match self.client.call_unless_refused(operation, &request).await {
            Ok(reply) => reply,
            // The resource has no such setting.
            Err(error) if error.is("ResourceNotFoundException") => Value::Null,
            Err(error) => {
                self.decide(format!(
                    "Settings can be missing, because {operation} failed: {error}"
                ));
                Value::Null
            }
        }
    }

    fn decide(&mut self, decision: impl Into<String>) {
        self.decisions.push(decision.into());
    }

    async fn stream(&mut self, name: &str) -> anyhow::Result<Value> {
        let by_name = json!({"StreamName": name});
        let summary = self.call("DescribeStreamSummary", by_name.clone()).await?;
        let summary = &summary["StreamDescriptionSummary"];
        let metrics =
            items(&summary["EnhancedMonitoring"]).flat_map(|it| items(&it["ShardLevelMetrics"]));
        let mut spec = json!({
            "retentionPeriodHours": summary["RetentionPeriodHours"],
            "maxRecordSizeKiB": summary["MaxRecordSizeInKiB"].as_u64().unwrap_or(1_024),
            "shardLevelMetrics": Vec::from_iter(metrics),
            "tags": self.tags("ListTagsForStream", by_name).await,
        });
        if summary["StreamModeDetails"]["StreamMode"] == "ON_DEMAND" {
            spec["mode"] = "OnDemand".into();
            spec["warmThroughputMiBps"] =
                json!(summary["WarmThroughput"]["TargetMiBps"].as_u64().filter(|it| 0 < *it));
        } else {
            let starts = self.starting_hash_keys(name).await?;
            spec["shardCount"] = starts.len().into();
            if !are_equal(&starts) {
                spec["shardBoundaries"] = starts.iter().map(ToString::to_string).collect();
            }
        }
        if summary["RecordDistributionStrategy"] == "AUTO" {
            spec["recordDistributionStrategy"] = "Auto".into();
        }
        if summary["EncryptionType"] == "KMS" {
            spec["encryption"] = self.encryption(&summary["KeyId"]);
        }
        let arn = &summary["StreamARN"];
        let policy = self.call_optional("GetResourcePolicy", json!({"ResourceARN": arn})).await;
        if policy["Policy"].as_str().is_some_and(|it| !["", "{}"].contains(&it)) {
            spec["resourcePolicy"] = policy["Policy"].clone();
            self.decide("spec.resourcePolicy: replace AWS's accounts and ARNs by those of Leat.");
        }
        let consumers = self.call_optional("ListStreamConsumers", json!({"StreamARN": arn})).await;
        for consumer in items(&consumers["Consumers"]).filter_map(|it| it["ConsumerName"].as_str())
        {
            self.decide(format!(
                "Register the fan-out consumer {consumer} again, unless the KCL does that."
            ));
        }
        let mut spec = StreamSpec::deserialize(spec)?;
        spec.shard_level_metrics.sort_by_key(|metric| *metric as usize);
        Ok(json!(spec))
    }

    /// The sorted starts of the open shards.
    async fn starting_hash_keys(&self, stream: &str) -> anyhow::Result<Vec<u128>> {
        let (mut starts, mut request) = (BTreeSet::new(), json!({"StreamName": stream}));
        loop {
            let page = self.call("ListShards", request).await?;
            let is_open = |it: &&Value| it["SequenceNumberRange"]["EndingSequenceNumber"].is_null();
            for shard in items(&page["Shards"]).filter(is_open) {
                starts.insert(
                    shard["HashKeyRange"]["StartingHashKey"]
                        .as_str()
                        .unwrap_or_default()
                        .parse()?,
                );
            }
            match page["NextToken"].as_str() {
                Some(token) => request = json!({"NextToken": token}),
                None => return Ok(Vec::from_iter(starts)),
            }
        }
    }

    async fn delivery_stream(&mut self, name: &str) -> anyhow::Result<Value> {
        let by_name = json!({"DeliveryStreamName": name});
        let reply = self.call("DescribeDeliveryStream", by_name.clone()).await?;
        let description = &reply["DeliveryStreamDescription"];
        let mut spec =
            firehose_api::spec_of_description(description).map_err(|why| anyhow!(why))?;
        spec.tags = self.tags("ListTagsForDeliveryStream", by_name).await;
        if spec.source.as_ref().is_some_and(|source| source.stream.is_some()) {
            self.decide("spec.source.stream: the delivery begins with new records, unless you set startingPosition.");
        }
        if spec.destination.http_endpoint.as_ref().is_some_and(|it| it.access_key_ref.is_none()) {
            self.decide("spec.destination.httpEndpoint: AWS does not tell the access key. If there is one, set accessKeyRef.");
        }
        if spec.destination.snowflake.as_ref().is_some_and(|it| it.key_passphrase_ref.is_none()) {
            self.decide("spec.destination.snowflake: if the private key has a passphrase, set keyPassphraseRef.");
        }
        self.describe_unused(description);
        let mut spec = json!(spec);
        if let Some(encryption) = spec.get_mut("encryption") {
            *encryption = self.encryption(&encryption["keyId"]);
        }
        Ok(spec)
    }

    async fn application(&mut self, name: &str) -> anyhow::Result<Value> {
        let reply = self.call("DescribeApplication", json!({"ApplicationName": name})).await?;
        let detail = &reply["ApplicationDetail"];
        let mut spec =
            analytics_api::spec_of_description(name, detail).map_err(|why| anyhow!(why))?;
        spec.tags = self
            .tags("ListTagsForResource", json!({"ResourceARN": detail["ApplicationARN"]}))
            .await;
        self.decide("spec.state: set Running to start the application. Its state stays on AWS.");
        if spec.flink.is_some() {
            self.decide("Apache Flink needs Kubernetes, and a bucket for checkpoints.");
        }
        self.describe_unused(detail);
        Ok(json!(spec))
    }

    async fn video_stream(&mut self, name: &str) -> anyhow::Result<Value> {
        let by_name = json!({"StreamName": name});
        let reply = self.call("DescribeStream", by_name.clone()).await?;
        let info = &reply["StreamInfo"];
        let mut spec =
            json!({"retentionHours": info["DataRetentionInHours"], "mediaType": info["MediaType"]});
        if info["KmsKeyId"].is_string() {
            spec["encryption"] = self.encryption(&info["KmsKeyId"]);
        }
        for (operation, pointer, value, decision) in [
            (
                "DescribeImageGenerationConfiguration",
                "/ImageGenerationConfiguration/Status",
                "ENABLED",
                "AWS generates images: set spec.imageGeneration.",
            ),
            (
                "DescribeNotificationConfiguration",
                "/NotificationConfiguration/Status",
                "ENABLED",
                "AWS notifies SNS: set spec.notifications to a stream or a webhook.",
            ),
            (
                "DescribeStreamStorageConfiguration",
                "/StreamStorageConfiguration/DefaultStorageTier",
                "WARM",
                "AWS uses warm storage: set spec.warmStorage.",
            ),
        ] {
            if self
                .call_optional(operation, by_name.clone())
                .await
                .pointer(pointer)
                .is_some_and(|it| it == value)
            {
                self.decide(decision);
            }
        }
        let tags = self.call_optional("ListTagsForStream", by_name).await;
        if let Some(tags) =
            tags.get("Tags").filter(|it| it.as_object().is_some_and(|it| !it.is_empty()))
        {
            self.decide(format!("Add these tags with TagStream: {tags}"));
        }
        Ok(json!(resources::video_stream::VideoStreamSpec::deserialize(spec)?))
    }

    /// Reads all pages. Keys that begin with `aws:` are AWS's own, such as those of CloudFormation.
    async fn tags(&mut self, operation: &str, mut request: Value) -> BTreeMap<String, String> {
        let mut tags = BTreeMap::new();
        loop {
            let page = self.call_optional(operation, request.clone()).await;
            let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
            let before = tags.len();
            tags.extend(items(&page["Tags"]).map(|tag| (text(&tag["Key"]), text(&tag["Value"]))));
            match items(&page["Tags"]).last() {
                Some(last) if page["HasMoreTags"] == true && before < tags.len() => {
                    request["ExclusiveStartTagKey"] = last["Key"].clone();
                }
                _ => return tags.into_iter().filter(|(key, _)| !key.starts_with("aws:")).collect(),
            }
        }
    }

    fn encryption(&mut self, key: &Value) -> Value {
        if let Some(key) = key.as_str().filter(|key| !key.contains("alias/aws/")) {
            self.decide(format!(
                "spec.encryption.keyId: Leat's default master key replaces {key}."
            ));
        }
        json!({"keyId": DEFAULT_KEY})
    }

    /// Names the settings that Leat accepts and does not use.
    fn describe_unused(&mut self, description: &Value) {
        let (mut found, mut open) = (BTreeSet::new(), vec![("", description)]);
        while let Some((member, value)) = open.pop() {
            let is_set = value["Enabled"] == true || items(value).next().is_some();
            if member.ends_with("RoleARN") || member == "ServiceExecutionRole" {
                found.extend(value.as_str().map(|role| {
                    format!(
                        "Leat does not assume {role}: give Leat access with bindings or credentials."
                    )
                }));
            } else if member.starts_with("CloudWatchLoggingOption") && is_set {
                found.insert("Leat writes errors to its own log, not to CloudWatch.".to_owned());
            } else if member.contains("VpcConfiguration") && (value.is_object() || is_set) {
                found.insert(
                    "Leat joins no VPC: it needs its own route to the hosts there.".to_owned(),
                );
            }
            let members = value.as_object().into_iter().flatten();
            open.extend(members.map(|(member, value)| (member.as_str(), value)));
            open.extend(items(value).map(|item| ("", item)));
        }
        self.decisions.extend(found);
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// AWS rounds the boundaries of equal shards differently after a reshard.
fn are_equal(starts: &[u128]) -> bool {
    let Ok(equal) = Boundaries::uniform(u32::try_from(starts.len()).unwrap_or(0)) else {
        return true;
    };
    let tolerance = u128::MAX / starts.len() as u128 / UNEQUAL_DIVISOR;
    equal.starting().iter().zip(starts).all(|(equal, start)| equal.0.abs_diff(*start) <= tolerance)
}
