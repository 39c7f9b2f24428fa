//! Signaling channels: WebRTC clients exchange offers, answers and candidates over them, and then send their media directly to
//! each other.
//!
//! ```text
//!  viewer ─► SignalingClient ─► room of the channel ─► master     with the viewer's id
//!  master ─► SignalingClient ─► room of the channel ─► viewer     that the master names
//! ```
//!
//! [`VideoService::channel_access`](crate::VideoService::channel_access) checks what a client may do, and
//! [`SignalingRooms::connect`] lets it in. The server passes the texts of its WebSocket connection to the [`SignalingClient`], and
//! sends what it returns.

mod access;
mod client;
mod connector;
mod message;
mod permit;
mod room;
pub(crate) mod state;
pub(crate) mod target;
pub(crate) mod turn;

pub use access::Role;
pub use client::SignalingClient;
pub use connector::{ChannelConnector, ReceivedTexts};
pub use permit::ChannelAccess;
pub use room::{Dismissal, RoomError, SignalingRooms};
pub use state::SignalingOptions;
pub use target::arn as channel_arn;
pub use turn::TurnServer;
