//! Connections between nodes: calls and replies of the protocol `wire` over a socket.
//!
//! ```text
//!  caller ─► Peer ══ connection ══► shard::peers::serve
//!  pod ────► Link ══ connection ══► shard::peers::LinkServer
//! ```
//!
//! Both reconnect when the connection is lost. The caller provides the connections ([`Connect`]): this crate handles frames and sockets, not
//! certificates. It does not depend on the storage of shards, so the operator can use it.

mod client;
mod connection;
mod dial;
mod greeting;
mod link;
mod listener;

pub use client::{CALL_TIMEOUT, Peer, PeerError, PendingCall};
pub use connection::{
    Connect, Connection, Pending, READ_BYTES, WRITE_BYTES, invalid_data, next_frame, set_up_socket,
};
pub use dial::dial;
pub use greeting::OpenConnection;
pub use link::{Link, LinkBudget};
pub use listener::listen;
