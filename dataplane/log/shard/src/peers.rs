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
mod proxy;
mod replicas;
mod router;
mod server;

pub use proxy::{remote, replicated};
pub use router::{PodAddress, Router};
pub use server::{Host, ServeOptions, serve};
