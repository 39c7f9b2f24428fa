//! The parts of a process that applications use.

use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
use catalog::Catalog;
use connectors::{Environment, Streams};
use resources::analytics_app::ReferenceDataSource;
use shard::Shards;

use crate::metrics::Metrics;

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
    pub metrics: Metrics,
    /// The region and the account in ARNs.
    pub region: String,
    pub account: String,
}

impl Context {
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
