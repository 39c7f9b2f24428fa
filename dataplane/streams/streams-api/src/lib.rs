//! The API of Kinesis Data Streams, by AWS's service model 2013-12-02. Each operation has its own file.
//!
//! An operation decodes the request, checks all constraints of the model at once and then the rules of the service one
//! by one. Finally it changes the catalog, or uses a shard through its handle. [`routing`] sends records to shards,
//! [`token`] has the shard iterators and page tokens, and [`feed`] and [`subscription`] implement enhanced fan-out.
//!
//! This crate does not handle sockets, signatures or the storage of records.

mod account;
mod ancestors;
mod consumers;
mod data_keys;
mod distribution;
mod encryption_ops;
mod errors;
mod feed;
mod inherited_marks;
mod inspection;
mod load_counters;
mod mark_cache;
mod metrics;
mod mode;
mod monitoring;
mod ops;
mod policies;
mod position;
mod record_page;
mod resource;
mod routing;
mod search;
mod service;
mod shapes;
mod stream_ref;
mod subscriber_positions;
mod subscription;
mod subscriptions;
mod tags_and_policy;
mod target;
mod token;

pub use data_keys::set_master_key;
pub use inspection::{INSPECTION, InspectionService, visit_replies};
pub use load_counters::LoadCounters;
pub use metrics::Metrics;
pub use ops::{OPERATIONS, UNSUPPORTED};
pub use routing::{NewRecord, StoredRecord};
pub use search::{Conditions, Found, Search};
pub use service::{DECLARATION, StreamsOptions, StreamsService};
pub use subscriber_positions::{SubscriberKey, SubscriberPosition, SubscriberPositions};
pub use token::{ShardIterator, TokenError};

/// For the fuzz targets: decodes any text without a panic, and returns true if it is a valid shard iterator.
#[must_use]
pub fn decode_shard_iterator(text: &str) -> bool {
    token::ShardIterator::decode(text).is_ok()
}
