//! The controllers: one for each kind.

pub(crate) mod analytics_app;
pub(crate) mod analytics_snapshot;
pub(crate) mod deleted;
pub(crate) mod delivery_stream;
mod erase_objects;
pub(crate) mod face_collection;
mod flink;
pub(crate) mod lease_table;
pub(crate) mod shared;
pub(crate) mod stream;
pub(crate) mod video_stream;
pub(crate) mod volume_claim;
mod way_back;
mod workload;
