//! The lag of consumers outside Leat. It is measured in the shards, so it also grows while a consumer is stopped.
//!
//! ```text
//!  lease table ─► lease ─► identify: finds the stream ─┐
//!                                                      ├─► positions ─► meter ─► report ─► console, `leat get`, metrics
//!  subscriptions of enhanced fan-out ──────────────────┘
//! ```
//!
//! [`seek`] goes the other way: from a time to positions, and from positions to leases.

mod account;
mod identify;
mod lease;
mod meter;
mod metrics;
mod positions;
mod report;
mod seek;

pub use account::{AccountConsumers, ConsumerType, KnownConsumer};
pub use metrics::start_monitor;
pub use report::{ConsumerLag, Lag, ShardLag, StreamLag};
pub use seek::SeekPlan;
