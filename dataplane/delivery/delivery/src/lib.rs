//! Delivers the records of streams to destinations, and loses none, also after a crash.
//!
//! ```text
//!  assemble ───┬─► engine ────────┬─► destination   the traits
//!              │     └─► columns, transformer
//!              └─► sinks ─────────┘                 a module for each destination
//!                    └─► http, aws, catalogs        clients
//! ```
//!
//! `assemble` alone reads all settings of a delivery stream. `engine` and `sinks` do not know each other.
//! [`open`] gives other programs a destination without the engine, [`Preprocessor`] and [`OutputFunction`] the processing of
//! records and the calls of functions.
//!
//! The stored position in a shard advances when all records before it are delivered, or in the backup. While
//! neither the destination nor the backup accepts records, the engine reads no more. `delivery-core` holds the
//! rules for processing records and naming objects.

mod assemble;
mod aws;
mod catalogs;
mod columns;
mod context;
pub mod destination;
mod engine;
mod environment;
mod function;
mod http;
mod http_service;
mod output_function;
mod preprocessor;
mod quick_retry;
mod result_id;
mod secrets;
mod setup_error;
mod sinks;
#[cfg(test)]
mod testing;
mod text;
mod transformer;

pub use assemble::{consumer_names, start, validate};
pub use consumer::Share;
pub use context::Context;
pub use destination::{ObjectMetadata, Opening, Putting, Store, StoreError, path as object_path};
pub use engine::group::{FindShard, Group, Sharing, Source, missing_source};
pub use engine::memory::Memory;
pub use engine::metrics::Metrics;
pub use engine::status::{DeliveryFailure, Status, Statuses};
pub use environment::Environment;
pub use http_service::{HttpFailure, HttpReply, HttpService};
pub use output_function::OutputFunction;
pub use preprocessor::{Preprocessed, Preprocessor};
pub use result_id::result_id;
pub use secrets::{MissingSecret, Secrets};
pub use setup_error::SetupError;
pub use sinks::buckets::{ObjectStores, Stores};
pub use sinks::open;
pub use sinks::stream::{StreamError, StreamPuts, StreamRecord, Streams, records_per_request};
