//! The roles of a process.

#[cfg(feature = "kubernetes")]
pub(crate) mod analytics;
pub(crate) mod applications;
mod cameras;
#[cfg(feature = "kubernetes")]
pub(crate) mod delivery;
mod engine;
#[cfg(feature = "kubernetes")]
pub(crate) mod flink;
#[cfg(feature = "kubernetes")]
pub(crate) mod gateway;
pub(crate) mod groups;
mod retention_clock;
#[cfg(feature = "kubernetes")]
mod route;
pub(crate) mod seccomp;
#[cfg(feature = "kubernetes")]
mod secrets;
mod shard_manager;
pub(crate) mod standalone;
#[cfg(feature = "kubernetes")]
mod status_reporter;
#[cfg(feature = "kubernetes")]
pub(crate) mod stream;
#[cfg(feature = "kubernetes")]
pub(crate) mod video;
mod video_tasks;
