//! The catalogs on Kubernetes: their entries are custom resources, which gateways and pods watch.
//!
//! ```text
//!  API server ──watch──► ResourceCache: one namespace, or all ──► Namespace: implements Entries
//!                            │                                        │ create, replace, remove
//!                            ▼                                        ▼
//!                        copy on disk                            API server
//! ```
//!
//! Reads are served from memory, so only changes fail while the API server is unreachable. A process that starts
//! during that time reads the copy on disk. A process sees its own changes at once.
//!
//! This is the data plane's only library with a Kubernetes client. The roles have clients of their own, for access
//! keys, authorization, secrets and status.

mod cache;
mod copy;
mod hidden;
mod namespace;
mod pause;

pub use cache::{Cached, ResourceCache, ShardPlacement, WatchError};
pub use hidden::{HiddenStreams, table_streams};
pub use namespace::Namespace;
pub use pause::WatchPause;

pub type Streams = ResourceCache<resources::Stream>;
