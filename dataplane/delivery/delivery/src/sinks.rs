//! The destinations: a module for each.
//!
//! They implement the traits of [`destination`](crate::destination) and know nothing of who writes.

mod changelog;
mod http_endpoint;
mod iceberg;
mod position;
pub(crate) mod redshift;
mod search;
mod snowflake;
mod splunk;
pub(crate) mod stream;

use std::sync::Arc;

use connectors::Environment;
use delivery_core::objects::redshift::grants_access;
use resource_rules::delivery::{Bucket, DestinationSettings};

use crate::destination::{Destination, Sink, StreamIdentity};
use crate::setup_error::SetupError;
use http_endpoint::HttpEndpointSink;
use iceberg::IcebergSink;
use redshift::Redshift;
use search::SearchSink;
use snowflake::SnowflakeSink;
use splunk::SplunkSink;
use stream::StreamSink;

/// Opens a destination for the writer that `identity` names. Connections are made when there is something to
/// write.
///
/// # Errors
/// The settings are invalid, or this version does not support them.
pub(crate) fn open(
    settings: &DestinationSettings,
    identity: &StreamIdentity,
    environment: &Environment,
) -> Result<Destination, SetupError> {
    let Environment { clock, secrets, bindings, stores, streams, .. } = environment;
    let (clock, secrets) = (Arc::clone(clock), Arc::clone(secrets));
    let sink: Arc<dyn Sink> = match settings {
        DestinationSettings::ObjectStore(it) => {
            return Ok(Destination::Objects(stores.open(&it.bucket)));
        }
        DestinationSettings::Redshift(it) => {
            // Without a role, COPY carries the credentials to a database that the caller has chosen.
            if bindings.provides_access(&it.bucket) && !grants_access(&it.copy.options) {
                return Err(SetupError::Wrong {
                    field: "spec.destination.redshift.copyCommand.copyOptions",
                    what: "needs IAM_ROLE, because the database does not get the credentials of bindings",
                });
            }
            let bucket = stores.open(&Bucket::S3(it.bucket.clone()));
            let loader = Redshift::new((**it).clone(), secrets, clock)?;
            return Ok(Destination::Tables(bucket, Arc::new(loader)));
        }
        DestinationSettings::HttpEndpoint(it) => {
            Arc::new(HttpEndpointSink::new((**it).clone(), &identity.arn, secrets, clock))
        }
        DestinationSettings::Splunk(it) => {
            Arc::new(SplunkSink::new((**it).clone(), secrets, clock))
        }
        DestinationSettings::Snowflake(it) => {
            Arc::new(SnowflakeSink::new((**it).clone(), identity.clone(), secrets, clock))
        }
        DestinationSettings::Search(it) => {
            Arc::new(SearchSink::new((**it).clone(), &identity.arn, secrets, clock))
        }
        DestinationSettings::Iceberg(it) => Arc::new(IcebergSink::new(it, identity, environment)?),
        DestinationSettings::Stream(it) => {
            Arc::new(StreamSink::new(it, identity, Arc::clone(streams)))
        }
        DestinationSettings::Function(_) => unreachable!("the engine calls functions itself"),
        DestinationSettings::Kafka => {
            return Err(SetupError::Unsupported {
                field: "spec.destination.kafka",
                instead: "use s3, gcs, azureBlob, directory, redshift, elasticsearch, opensearch, \
                    httpEndpoint, splunk, snowflake, iceberg, stream or function",
            });
        }
    };
    Ok(Destination::Records(sink))
}
