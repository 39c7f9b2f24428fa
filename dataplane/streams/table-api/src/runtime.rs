//! The parts that the tables of all accounts of a server share.

use std::time::Duration;

use aws_protocol::ApiError;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use shard::Shards;
use table_store::TableStore;

use crate::expiry::ItemExpiry;

type Label = (&'static str, &'static str);

#[derive(Clone)]
pub struct TableRuntime {
    pub(crate) store: TableStore,
    pub(crate) expiry: ItemExpiry,
    pub(crate) random: fn() -> u64,
    seconds: Family<[Label; 1], Histogram>,
    errors: Family<[Label; 2], Counter>,
}

impl TableRuntime {
    #[must_use]
    pub fn new(
        shards: Shards,
        memory_bytes: usize,
        random: fn() -> u64,
        registry: &mut Registry,
    ) -> TableRuntime {
        let runtime = TableRuntime {
            store: TableStore::new(shards, memory_bytes, random),
            expiry: ItemExpiry::default(),
            random,
            seconds: Family::new_with_constructor(|| {
                Histogram::new(exponential_buckets(0.000_25, 4.0, 9))
            }),
            errors: Family::default(),
        };
        registry.register(
            "leat_table_operation_seconds",
            "Duration of operations on lease tables",
            runtime.seconds.clone(),
        );
        registry.register(
            "leat_table_errors",
            "Operations on lease tables that returned an error, by AWS error code",
            runtime.errors.clone(),
        );
        runtime
    }

    pub(crate) fn count(&self, operation: &'static str, took: Duration, error: Option<&ApiError>) {
        self.seconds.get_or_create(&[("operation", operation)]).observe(took.as_secs_f64());
        if let Some(error) = error {
            self.errors
                .get_or_create(&[("operation", operation), ("code", error.code.name())])
                .inc();
        }
    }
}
