//! Access to shards in other processes, with the node-to-node protocol over any connection.
//!
//! ```text
//!  remote(..) ─► ShardHandle ─► proxy ─┐
//!  remote(..) ─► ShardHandle ─► proxy ─┼─► Peer ══ connection ══► serve ─► Host ─► ShardHandle
//!  operator ───────────────────────────┘
//! ```
//!
//! Connections and the calling side, [`Peer`](peer::Peer), are in the crate `peer`.

mod convert;
#[cfg(feature = "replication")]
mod links;
mod proxy;
mod replicas;
mod resends;
mod router;
mod server;

#[cfg(feature = "replication")]
pub use links::{LinkServer, Links};
pub use proxy::remote;
pub use router::{PodAddress, Router, ShardPods};
pub use server::{Host, ServeOptions, serve};
