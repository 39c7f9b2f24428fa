//! The parts of a process that applications use.

use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
use catalog::Catalog;
use connectors::{Environment, Streams};
use model::StreamName;
use resources::analytics_app::ReferenceDataSource;
use shard::Shards;

use crate::bucket::{ReadKeys, StateBuckets};
use crate::metrics::Metrics;
use crate::source::InputSource;

/// The parts of the process that all applications use.
pub struct Context {
    pub catalog: Arc<dyn Catalog>,
    /// The streams with the records of producers of delivery streams, by the names of these.
    pub sources: Arc<dyn Catalog>,
    pub shards: Shards,
    /// The clock, and the services that outputs and functions need.
    pub environment: Environment,
    /// Writes to the producers' streams of delivery streams.
    pub delivery_streams: Arc<dyn Streams>,
    pub tables: Arc<dyn ReferenceTables>,
    /// The keys for the state of applications with encrypted inputs.
    pub keys: ReadKeys,
    /// `None` where `spec.checkpointing.s3` has no effect.
    pub buckets: Option<StateBuckets>,
    pub metrics: Metrics,
    /// The region and the account in ARNs.
    pub region: String,
    pub account: String,
}

impl Context {
    /// The catalog with the stream of an input, and its name there.
    pub(crate) fn stream_of<'a>(
        &'a self,
        input: &'a InputSource,
    ) -> (&'a Arc<dyn Catalog>, &'a StreamName) {
        match input {
            InputSource::Stream(name) => (&self.catalog, name),
            InputSource::DeliveryStream(name) => (&self.sources, name),
        }
    }

    /// The master key of an input that has, or has had, encrypted records.
    pub(crate) fn key_of(&self, input: &InputSource) -> Option<String> {
        let (catalog, name) = self.stream_of(input);
        let stream = catalog.get(name)?;
        let current =
            stream.data_keys.iter().find(|key| Some(key.number) == stream.settings.encryption);
        let own = current.or(stream.data_keys.last()).map(|key| &key.key_id);
        let mut restored =
            stream.origins.iter().flat_map(|origin| &origin.data_keys).map(|key| &key.key_id);
        own.or(restored.next_back()).cloned()
    }

    pub(crate) fn arn(&self, service: &str, resource: &str) -> String {
        format!("arn:aws:{service}:{}:{}:{resource}", self.region, self.account)
    }
}

/// The future of the data of a reference table.
pub type TableData<'a> = Pin<Box<dyn Future<Output = Result<Bytes, String>> + Send + 'a>>;

/// Reads the data of reference tables.
pub trait ReferenceTables: Send + Sync {
    /// Reads a table. The error is a message for people.
    fn read<'a>(&'a self, source: &'a ReferenceDataSource) -> TableData<'a>;
}
