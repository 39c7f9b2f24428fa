//! Metrics with CloudWatch's names: `DeliveryToS3.Records` is `aws_firehose_DeliveryToS3_Records_total`, and the
//! dimension `DeliveryStreamName` is a label.

use std::collections::BTreeMap;

use model::StreamName;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use resource_rules::delivery::DestinationSettings;

/// Destinations by their names in the resource and in CloudWatch. Names that CloudWatch does not have follow its
/// style.
const DESTINATIONS: [(&str, &str); 13] = [
    ("s3", "S3"),
    ("gcs", "GoogleCloudStorage"),
    ("azureBlob", "AzureBlobStorage"),
    ("directory", "Directory"),
    ("redshift", "Redshift"),
    ("elasticsearch", "Elasticsearch"),
    ("opensearch", "AmazonOpenSearchService"),
    ("httpEndpoint", "HttpEndpoint"),
    ("splunk", "Splunk"),
    ("iceberg", "Iceberg"),
    ("snowflake", "Snowflake"),
    ("stream", "Stream"),
    ("function", "Function"),
];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
#[expect(non_snake_case, reason = "CloudWatch's dimension, letter for letter")]
struct StreamLabels {
    DeliveryStreamName: String,
}

type ByStream = Family<StreamLabels, Counter>;

/// The metrics of all deliveries. Clones share them.
#[derive(Clone)]
pub struct Metrics {
    delivered: BTreeMap<&'static str, Delivered>,
    backup: Delivered,
    succeed_processing: ByStream,
    failed_processing: ByStream,
    dropped: ByStream,
    succeed_conversion: ByStream,
    failed_conversion: ByStream,
    partitions_exceeded: ByStream,
    lost: ByStream,
    expired: ByStream,
    expired_copies: ByStream,
    compacted: ByStream,
    mirrored: ByStream,
    mirror_gaps: ByStream,
    mirror_lag: Family<StreamLabels, Gauge>,
}

#[derive(Clone)]
struct Delivered {
    bytes: ByStream,
    records: ByStream,
    success: ByStream,
    freshness: Family<StreamLabels, Gauge>,
}

pub(crate) struct StreamMetrics {
    pub(crate) delivery: DeliveryMetrics,
    /// For objects with records. This differs from `delivery` when the objects are then loaded into a table.
    pub(crate) objects: DeliveryMetrics,
    pub(crate) backup: DeliveryMetrics,
    pub(crate) succeed_processing: Counter,
    pub(crate) failed_processing: Counter,
    pub(crate) dropped: Counter,
    pub(crate) succeed_conversion: Counter,
    pub(crate) failed_conversion: Counter,
    pub(crate) partitions_exceeded: Counter,
    pub(crate) lost: Counter,
    pub(crate) expired: Counter,
    pub(crate) compacted: Counter,
}

#[derive(Clone)]
pub(crate) struct DeliveryMetrics {
    pub(crate) bytes: Counter,
    pub(crate) records: Counter,
    pub(crate) success: Counter,
    /// The age of the oldest record that is not delivered, in seconds.
    pub(crate) freshness: Gauge,
}

pub(crate) struct MirrorMetrics {
    pub(crate) records: Counter,
    pub(crate) gaps: Counter,
    pub(crate) lag_millis: Gauge,
}

impl Metrics {
    /// Creates and registers the metrics.
    #[must_use]
    pub fn register(registry: &mut Registry) -> Metrics {
        let registry = registry.sub_registry_with_prefix("aws_firehose");
        let delivered = DESTINATIONS.map(|(name, aws_name)| {
            (name, Delivered::register(&format!("DeliveryTo{aws_name}"), registry))
        });
        let backup = Delivered::register("BackupToS3", registry);
        let mirror_lag = Family::<StreamLabels, Gauge>::default();
        registry.register(
            "KinesisMillisBehindLatest",
            "How far a mirror is behind its source, in milliseconds",
            mirror_lag.clone(),
        );
        let mut add = |name: &str, help: &str| {
            let family = ByStream::default();
            registry.register(name, help, family.clone());
            family
        };
        Metrics {
            delivered: delivered.into(),
            backup,
            succeed_processing: add("SucceedProcessing_Records", "Records processed"),
            failed_processing: add("FailedProcessing_Records", "Records not processed"),
            dropped: add("Dropped_Records", "Records that a transform or a filter left out"),
            succeed_conversion: add("SucceedConversion_Records", "Records converted"),
            failed_conversion: add("FailedConversion_Records", "Records not converted"),
            partitions_exceeded: add(
                "PartitionCountExceeded_Records",
                "Records of more partitions than may be active",
            ),
            lost: add(
                "Lost_Records",
                "Records that could not be delivered while the backup is switched off",
            ),
            expired: add("Expired_Records", "Records that expired before they were delivered"),
            expired_copies: add(
                "ExpiredCopies_Records",
                "Records that expired before they were copied to the backup",
            ),
            compacted: add("Compacted_Objects", "Objects that were merged into larger ones"),
            mirrored: add("DataReadFromKinesisStream_Records", "Records that a mirror copied"),
            mirror_gaps: add(
                "MirrorGaps",
                "Times that the source of a mirror may have lost records before they were copied",
            ),
            mirror_lag,
        }
    }

    pub(crate) fn of_mirror(&self, name: &StreamName) -> MirrorMetrics {
        let labels = StreamLabels { DeliveryStreamName: name.as_str().to_owned() };
        MirrorMetrics {
            records: self.mirrored.get_or_create(&labels).clone(),
            gaps: self.mirror_gaps.get_or_create(&labels).clone(),
            lag_millis: self.mirror_lag.get_or_create(&labels).clone(),
        }
    }

    /// The metrics of the pipeline that copies all records to the backup.
    pub(crate) fn of_copies(
        &self,
        name: &StreamName,
        destination: &DestinationSettings,
    ) -> StreamMetrics {
        let labels = StreamLabels { DeliveryStreamName: name.as_str().to_owned() };
        let expired = self.expired_copies.get_or_create(&labels).clone();
        StreamMetrics { delivery: self.backup.of(&labels), expired, ..self.of(name, destination) }
    }

    pub(crate) fn of(&self, name: &StreamName, destination: &DestinationSettings) -> StreamMetrics {
        let labels = StreamLabels { DeliveryStreamName: name.as_str().to_owned() };
        let delivered = |name: &str| {
            // A destination that is not in the list above counts as the backup.
            self.delivered.get(name).unwrap_or(&self.backup).of(&labels)
        };
        let objects = match destination {
            DestinationSettings::Redshift(_) => "s3",
            other => other.name(),
        };
        let counter = |family: &ByStream| family.get_or_create(&labels).clone();
        StreamMetrics {
            delivery: delivered(destination.name()),
            objects: delivered(objects),
            backup: self.backup.of(&labels),
            succeed_processing: counter(&self.succeed_processing),
            failed_processing: counter(&self.failed_processing),
            dropped: counter(&self.dropped),
            succeed_conversion: counter(&self.succeed_conversion),
            failed_conversion: counter(&self.failed_conversion),
            partitions_exceeded: counter(&self.partitions_exceeded),
            lost: counter(&self.lost),
            expired: counter(&self.expired),
            compacted: counter(&self.compacted),
        }
    }
}

impl Delivered {
    fn register(name: &str, registry: &mut Registry) -> Delivered {
        let mut add = |part: &str, help: &str| {
            let family = ByStream::default();
            registry.register(format!("{name}_{part}"), help, family.clone());
            family
        };
        let bytes = add("Bytes", "Bytes delivered");
        let records = add("Records", "Records delivered");
        let success = add("Success", "Objects and requests that were taken");
        let freshness = Family::<StreamLabels, Gauge>::default();
        registry.register(
            format!("{name}_DataFreshness"),
            "Age of the oldest record that is not delivered, in seconds",
            freshness.clone(),
        );
        Delivered { bytes, records, success, freshness }
    }

    fn of(&self, labels: &StreamLabels) -> DeliveryMetrics {
        DeliveryMetrics {
            bytes: self.bytes.get_or_create(labels).clone(),
            records: self.records.get_or_create(labels).clone(),
            success: self.success.get_or_create(labels).clone(),
            freshness: self.freshness.get_or_create(labels).clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use resources::delivery_stream::Destination;
    use serde_json::Value;

    use super::*;

    #[test]
    fn each_destination_counts_for_itself() {
        let schema = schemars::schema_for!(Destination);
        let members = schema.get("properties").and_then(Value::as_object).unwrap();
        for name in members.keys() {
            // No sink exists for Kafka, so it has no metrics.
            let is_known = DESTINATIONS.iter().any(|(known, _)| known == name);
            assert!(is_known || name == "kafka", "{name}");
        }
    }
}
