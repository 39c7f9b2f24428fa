//! The controllers: one for each kind.

pub(crate) mod analytics_app;
pub(crate) mod analytics_snapshot;
pub(crate) mod delivery_stream;
mod flink;
pub(crate) mod lease_table;
pub(crate) mod shared;
pub(crate) mod stream;
pub(crate) mod video_stream;
mod workload;
