//! Kinesis Video Streams.
//!
//! ```text
//!  PutMedia ─► media::Splitter ─► parts of a fragment ─► media shard
//!                                 entry of the fragment ─► index shard ─► acks RECEIVED and PERSISTED
//!  GetMedia, ListFragments, GetClip, HLS ◄─ index shard ◄─ media shard
//! ```
//!
//! Each video stream has a hidden stream with two shards. The media shard has the bytes of fragments in records of a limited
//! size. The index shard has one small record for each complete fragment. It is written after the media is durable, so a
//! fragment exists completely or not at all, also after a crash. For low-latency HLS, each write to the media shard also has the
//! entry so far. With warm storage, the index outlives the media, which is then read from a bucket.
//!
//! The crate uses no sockets: the server passes the pieces of a request body to [`PutMedia`], and URLs to
//! [`VideoService::play`].

mod ack;
mod bucket;
mod documents;
mod entry;
mod errors;
mod fragment_number;
mod hold;
mod images;
mod memory;
mod ops;
mod playback;
mod put_media;
mod reader;
mod send;
mod service;
mod signaling;
mod start;
mod store;
mod stream_state;
mod target;
mod texts;

pub use bucket::{Buckets, ObjectKeys};
pub use memory::VideoMemory;
pub use ops::{DECLARATION, OPERATIONS};
pub use playback::{PlayError, session_account};
pub use put_media::{Progress, PutMedia, StorageError};
pub use reader::{FragmentReader, FragmentReaderError, StoredFragment};
pub use service::{VideoOptions, VideoService};
pub use signaling::{
    ChannelAccess, ChannelConnector, Dismissal, ReceivedTexts, Role, RoomError, SignalingClient,
    SignalingOptions, SignalingRooms, TurnServer, channel_arn,
};
pub use store::MediaReadError;
