//! The API of Kinesis Video Streams: its operations, PutMedia, playback and signaling. `video-store` has the fragments.
//!
//! The crate uses no sockets: the server passes the pieces of a request body to [`PutMedia`], and URLs to
//! [`VideoService::play`].

mod ack;
mod documents;
mod errors;
mod images;
mod ops;
mod playback;
mod put_media;
mod send;
mod service;
mod signaling;
mod start;
mod target;
mod texts;

pub use ops::{DECLARATION, OPERATIONS};
pub use playback::{PlayError, session_account};
pub use put_media::{Progress, PutMedia};
pub use service::{VideoOptions, VideoService};
pub use signaling::{
    ChannelAccess, ChannelConnector, Dismissal, ReceivedTexts, Role, RoomError, SignalingClient,
    SignalingOptions, SignalingRooms, TurnServer, channel_arn,
};
pub use target::VIDEO_STREAMS;
