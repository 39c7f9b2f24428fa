//! The commands that are no role of a server.

pub(crate) mod apply;
pub(crate) mod backup;
pub(crate) mod completions;
mod consumers;
pub(crate) mod delete;
pub(crate) mod demo;
#[cfg(feature = "kubernetes")]
pub(crate) mod erase_objects;
pub(crate) mod export;
#[cfg(feature = "kubernetes")]
pub(crate) mod flink;
pub(crate) mod get;
pub(crate) mod inspect;
pub(crate) mod mirror;
pub(crate) mod output;
pub(crate) mod pull;
pub(crate) mod put;
pub(crate) mod repair;
pub(crate) mod seccomp;
pub(crate) mod seek;
pub(crate) mod sql;
mod start;
mod stored_shards;
pub(crate) mod tail;
