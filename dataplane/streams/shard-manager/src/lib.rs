//! Runs the shards of the streams in a catalog.
//!
//! [`ShardManager`] opens, configures and removes the shards of a process. [`Reconciler`] and [`start_scaling`] decide on
//! them in `leat standalone`. On Kubernetes, the operator decides, and [`Node`] follows it.

mod directories;
mod engine;
mod folders;
mod fork;
mod former_shards;
mod former_streams;
mod journal_metrics;
mod keyring;
mod manager;
mod node;
mod on_demand;
mod receipt_metrics;
mod reconciler;
mod restore;
mod restore_source;
mod retention_clock;
mod retry;
mod table_backup;
mod tiers;
mod uploaded_shard;

pub use directories::{shard_directory, stream_directory};
pub use engine::{EngineSettings, log_options, start_engine};
pub use fork::{ForkedUid, fork_streams, fork_tables};
pub use former_streams::keep_former_stream;
pub use manager::ShardManager;
pub use node::{Node, NodeOptions, Placements};
pub use on_demand::{ScalingIntervals, start_scaling};
pub use reconciler::Reconciler;
pub use restore::RestoreErrors;
pub use retention_clock::RetentionClock;
pub use tiers::{OpenBucket, Tiers};
pub use uploaded_shard::UploadedShard;
