//! Destinations. Each one converts between its AWS shape and its part of a delivery stream's spec.

mod backup;
mod extended_s3;
mod http;
mod iceberg;
mod redshift;
mod s3;
mod search;
mod serverless;
mod snowflake;
mod splunk;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, Shape, shapes};
use aws_service::Identity;
use resource_catalog::DeliveryStream;
use resources::delivery_stream::DeliveryStreamSpec;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::as_given::SettingsAsGiven;
use crate::draft::{DescribedStream, Draft};
use crate::errors::invalid_argument;
use crate::processing::complete_lambda;
use crate::source::STREAM_MEMBER;
use extended_s3::ExtendedS3;
use http::HttpEndpoint;
use iceberg::Iceberg;
use redshift::Redshift;
use search::Search;
use serverless::Serverless;
use snowflake::Snowflake;
use splunk::Splunk;

use s3::S3;
use search::is_serverless;

/// The id of the only destination of a delivery stream.
pub(crate) const ID: &str = "destinationId-000000000001";
/// The key under which the settings as given are stored.
const AS_GIVEN: &str = "AsGiven";
/// A secret that descriptions have, as on AWS. It is stored only in the delivery stream's Secret.
const DESCRIBED_SECRET: &str = "HECToken";
/// AWS accepts dynamic partitioning only with batches of at least this size.
const PARTITIONED_MIB_MIN: u32 = 64;

/// A destination that the AWS API has, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DestinationKind {
    S3,
    Redshift,
    Elasticsearch,
    OpenSearch,
    Serverless,
    Splunk,
    HttpEndpoint,
    Snowflake,
    Iceberg,
}

impl DestinationKind {
    /// The kind in a spec, or `None` for destinations that only Leat has.
    pub(crate) fn of(spec: &DeliveryStreamSpec) -> Option<DestinationKind> {
        let search = spec.destination.opensearch.as_ref();
        match *spec.destination.names().first()? {
            "s3" => Some(DestinationKind::S3),
            "redshift" => Some(DestinationKind::Redshift),
            "elasticsearch" => Some(DestinationKind::Elasticsearch),
            "opensearch" if search.is_some_and(is_serverless) => Some(DestinationKind::Serverless),
            "opensearch" => Some(DestinationKind::OpenSearch),
            "splunk" => Some(DestinationKind::Splunk),
            "httpEndpoint" => Some(DestinationKind::HttpEndpoint),
            "snowflake" => Some(DestinationKind::Snowflake),
            "iceberg" => Some(DestinationKind::Iceberg),
            // gcs, azureBlob, directory, stream, function, kafka.
            _ => None,
        }
    }

    /// The member of CreateDeliveryStream that configures this destination.
    fn member(self) -> &'static str {
        match self {
            DestinationKind::S3 => "ExtendedS3DestinationConfiguration",
            DestinationKind::Redshift => "RedshiftDestinationConfiguration",
            DestinationKind::Elasticsearch => "ElasticsearchDestinationConfiguration",
            DestinationKind::OpenSearch => "AmazonopensearchserviceDestinationConfiguration",
            DestinationKind::Serverless => "AmazonOpenSearchServerlessDestinationConfiguration",
            DestinationKind::Splunk => "SplunkDestinationConfiguration",
            DestinationKind::HttpEndpoint => "HttpEndpointDestinationConfiguration",
            DestinationKind::Snowflake => "SnowflakeDestinationConfiguration",
            DestinationKind::Iceberg => "IcebergDestinationConfiguration",
        }
    }

    /// The member of a description.
    fn described_member(self) -> String {
        self.member().replace("Configuration", "Description")
    }

    /// AWS refuses to change a search engine into any other destination, and the reverse.
    fn is_search(self) -> bool {
        matches!(
            self,
            DestinationKind::Elasticsearch
                | DestinationKind::OpenSearch
                | DestinationKind::Serverless
        )
    }
}

/// The configuration of a destination in a request.
pub(crate) trait Destination: Shape + Send + Sync {
    fn kind(&self) -> DestinationKind;

    /// Writes the members of the request to the draft. The draft has a destination of this kind or none.
    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError>;
}

/// A destination in a request.
pub(crate) struct GivenDestination {
    destination: Box<dyn Destination>,
    /// Its members, without secrets.
    members: Value,
}

impl GivenDestination {
    fn new<T: Destination + Serialize + 'static>(destination: Box<T>) -> GivenDestination {
        let mut members = json!(destination);
        if let Some(members) = members.as_object_mut() {
            members.remove(DESCRIBED_SECRET);
        }
        GivenDestination { destination, members }
    }

    pub(crate) fn kind(&self) -> DestinationKind {
        self.destination.kind()
    }
}

shapes! {
    /// The members of CreateDeliveryStream and UpdateDestination.
    Destinations {
        S3DestinationConfiguration
            / "S3DestinationUpdate" / "S3DestinationDescription":
            Box<S3>, Never, Nested;
        ExtendedS3DestinationConfiguration
            / "ExtendedS3DestinationUpdate" / "ExtendedS3DestinationDescription":
            Box<ExtendedS3>, Never, Nested;
        RedshiftDestinationConfiguration
            / "RedshiftDestinationUpdate" / "RedshiftDestinationDescription":
            Box<Redshift>, Never, Nested;
        ElasticsearchDestinationConfiguration
            / "ElasticsearchDestinationUpdate" / "ElasticsearchDestinationDescription":
            Box<Search>, Never, Nested;
        AmazonopensearchserviceDestinationConfiguration
            / "AmazonopensearchserviceDestinationUpdate"
            / "AmazonopensearchserviceDestinationDescription":
            Box<Search>, Never, Nested;
        AmazonOpenSearchServerlessDestinationConfiguration
            / "AmazonOpenSearchServerlessDestinationUpdate"
            / "AmazonOpenSearchServerlessDestinationDescription":
            Box<Serverless>, Never, Nested;
        SplunkDestinationConfiguration
            / "SplunkDestinationUpdate" / "SplunkDestinationDescription":
            Box<Splunk>, Never, Nested;
        HttpEndpointDestinationConfiguration
            / "HttpEndpointDestinationUpdate" / "HttpEndpointDestinationDescription":
            Box<HttpEndpoint>, Never, Nested;
        SnowflakeDestinationConfiguration
            / "SnowflakeDestinationUpdate" / "SnowflakeDestinationDescription":
            Box<Snowflake>, Never, Nested;
        IcebergDestinationConfiguration
            / "IcebergDestinationUpdate" / "IcebergDestinationDescription":
            Box<Iceberg>, Never, Nested;
    }
}

impl Destinations {
    /// Returns the destination in the request, which must have exactly one.
    pub(crate) fn only_one(self) -> Result<GivenDestination, ApiError> {
        let elasticsearch = self.ElasticsearchDestinationConfiguration;
        let open_search = self.AmazonopensearchserviceDestinationConfiguration;
        let given = [
            self.S3DestinationConfiguration.map(GivenDestination::new),
            self.ExtendedS3DestinationConfiguration.map(GivenDestination::new),
            self.RedshiftDestinationConfiguration.map(GivenDestination::new),
            elasticsearch.map(|it| GivenDestination::new(Box::new(search::Elasticsearch(it)))),
            open_search.map(|it| GivenDestination::new(Box::new(search::OpenSearch(it)))),
            self.AmazonOpenSearchServerlessDestinationConfiguration.map(GivenDestination::new),
            self.SplunkDestinationConfiguration.map(GivenDestination::new),
            self.HttpEndpointDestinationConfiguration.map(GivenDestination::new),
            self.SnowflakeDestinationConfiguration.map(GivenDestination::new),
            self.IcebergDestinationConfiguration.map(GivenDestination::new),
        ];
        let mut given = given.into_iter().flatten();
        match (given.next(), given.next()) {
            (Some(one), None) => Ok(one),
            _ => Err(invalid_argument(
                "Exactly one destination configuration is supported for a Firehose",
            )),
        }
    }
}

/// Sets the destination of a delivery stream that has none yet.
pub(crate) fn create(
    given: &GivenDestination,
    stream: &mut DeliveryStream,
    identity: &Identity,
) -> Result<(), ApiError> {
    apply(given, Value::Null, stream, identity).map(drop)
}

/// Writes the members of a request to the delivery stream. `before` is the description of its destination. Returns
/// the keys of the secrets in the request.
fn apply(
    given: &GivenDestination,
    before: Value,
    stream: &mut DeliveryStream,
    identity: &Identity,
) -> Result<Vec<String>, ApiError> {
    let base = given.kind().member();
    let mut draft = Draft {
        stream,
        identity,
        base,
        before,
        given: given.members.clone(),
        given_secrets: Vec::new(),
    };
    given.destination.apply(&mut draft)?;
    check_batch(&draft)?;
    let described = DescribedStream { stream: &*draft.stream, identity, base };
    let mut settings: SettingsAsGiven = described.aws_only(AS_GIVEN).unwrap_or_default();
    let description = describe_spec(given.kind(), &described);
    let mut members = draft.given.take();
    complete_lambda(&mut members, &description);
    settings.record(&description, &members);
    draft.remove_aws_only(AS_GIVEN);
    draft.set_aws_only(AS_GIVEN, Some(&settings).filter(|settings| !settings.is_empty()));
    Ok(draft.given_secrets)
}

/// Merges the request into the current destination, or replaces a destination of another kind. Returns the keys of the
/// secrets in the request.
pub(crate) fn update(
    given: &GivenDestination,
    stream: &mut DeliveryStream,
    identity: &Identity,
) -> Result<Vec<String>, ApiError> {
    let (before, after) = (DestinationKind::of(&stream.spec), given.kind());
    let was_partitioned = is_partitioned(&stream.spec);
    let mut description = describe_kind(after, stream, identity);
    if before != Some(after) {
        if before.is_some_and(DestinationKind::is_search) || after.is_search() {
            return Err(invalid_argument(
                "Switching between Amazon OpenSearch Service and other services is not supported.",
            ));
        }
        clear(stream);
        description = Value::Null;
    }
    let given_secrets = apply(given, description, stream, identity)?;
    let is_same = before == Some(after);
    let is_partitioned = is_partitioned(&stream.spec);
    if is_partitioned && !was_partitioned {
        return Err(invalid_argument(
            "Dynamic partitioning can only be enabled when a delivery stream is created.",
        ));
    }
    if is_same && was_partitioned && !is_partitioned {
        return Err(invalid_argument("Dynamic partitioning cannot be disabled."));
    }
    Ok(given_secrets)
}

/// Removes the settings, secrets and AWS-only members of the current destination.
fn clear(stream: &mut DeliveryStream) {
    let spec = &mut stream.spec;
    stream.spec = DeliveryStreamSpec {
        source: spec.source.take(),
        encryption: spec.encryption.take(),
        pool: spec.pool.take(),
        replicas: spec.replicas.take(),
        pods: spec.pods.take(),
        storage: spec.storage.take(),
        tags: std::mem::take(&mut spec.tags),
        delivery_stream_name: spec.delivery_stream_name.take(),
        ..DeliveryStreamSpec::default()
    };
    stream.secrets.clear();
    stream.aws_only.retain(|path, _| path.starts_with(STREAM_MEMBER));
}

fn is_partitioned(spec: &DeliveryStreamSpec) -> bool {
    spec.dynamic_partitioning.as_ref().is_some_and(|it| it.enabled == Some(true))
}

/// Refuses dynamic partitioning with batches that are smaller than AWS allows.
fn check_batch(draft: &Draft<'_>) -> Result<(), ApiError> {
    let spec = &draft.stream.spec;
    let mib = spec.buffering.as_ref().and_then(|buffering| buffering.size_mib);
    match mib {
        Some(mib) if is_partitioned(spec) && mib < PARTITIONED_MIB_MIN => {
            Err(invalid_argument(format!(
                "BufferingHints.SizeInMBs must be at least {PARTITIONED_MIB_MIN} when Dynamic Partitioning is enabled."
            )))
        }
        _ => Ok(()),
    }
}

/// Describes the destination, as a member of `Destinations`. One that the AWS API does not have has only its id, and
/// its name in a member that AWS's clients ignore.
pub(crate) fn describe(stream: &DeliveryStream, identity: &Identity) -> Value {
    let mut description = Map::from_iter([("DestinationId".to_owned(), ID.into())]);
    if let Some(kind) = DestinationKind::of(&stream.spec) {
        let members = describe_kind(kind, stream, identity);
        if kind == DestinationKind::S3 {
            // AWS returns both the old and the new description of a bucket.
            let plain = S3::deserialize(&members).unwrap_or_default();
            description.insert("S3DestinationDescription".to_owned(), json!(plain));
        }
        description.insert(kind.described_member(), members);
    } else {
        description
            .insert("DestinationType".to_owned(), json!(stream.spec.destination.names().first()));
    }
    description.into()
}

/// Describes a destination of this kind, with the settings as the caller gave them.
fn describe_kind(kind: DestinationKind, stream: &DeliveryStream, identity: &Identity) -> Value {
    let described = DescribedStream { stream, identity, base: kind.member() };
    let mut description = describe_spec(kind, &described);
    let settings: Option<SettingsAsGiven> = described.aws_only(AS_GIVEN);
    settings.unwrap_or_default().restore(&mut description);
    description
}

/// Describes the spec of a destination of this kind; null if the delivery stream has another one.
fn describe_spec(kind: DestinationKind, described: &DescribedStream<'_>) -> Value {
    let destination = &described.spec().destination;
    let search = |search: &Option<_>| {
        json!(search.as_ref().map(|search| Search::describe(described, search)))
    };
    match kind {
        DestinationKind::S3 => json!(ExtendedS3::describe(described)),
        DestinationKind::Redshift => json!(Redshift::describe(described)),
        DestinationKind::Elasticsearch => search(&destination.elasticsearch),
        DestinationKind::OpenSearch => search(&destination.opensearch),
        DestinationKind::Serverless => json!(Serverless::describe(described)),
        DestinationKind::Splunk => json!(Splunk::describe(described)),
        DestinationKind::HttpEndpoint => json!(HttpEndpoint::describe(described)),
        DestinationKind::Snowflake => json!(Snowflake::describe(described)),
        DestinationKind::Iceberg => json!(Iceberg::describe(described)),
    }
}
