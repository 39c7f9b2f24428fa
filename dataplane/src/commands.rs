//! The commands that are no role of a server.

#[cfg(feature = "kubernetes")]
pub(crate) mod flink;
pub(crate) mod seccomp;
pub(crate) mod sql;
