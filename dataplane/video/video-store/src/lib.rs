//! The fragments of video streams.
//!
//! ```text
//!  Recording ─► media::Splitter ─► parts of a fragment ─► media shard
//!                                  entry of the fragment ─► index shard
//!  FragmentStore, FragmentReader ◄─ index shard ◄─ media shard, or the bucket of warm storage
//! ```
//!
//! Each video stream has a hidden stream with two shards. The media shard has the bytes of fragments in records of a limited
//! size. The index shard has one small record for each complete fragment. It is written after the media is durable, so a
//! fragment exists completely or not at all, also after a crash. For low-latency HLS, each write to the media shard also has the
//! entry so far. With warm storage, the index outlives the media, which is then read from a bucket.

mod buckets;
mod camera_lease;
mod entry;
mod fragment_number;
mod hold;
mod image_turns;
mod metrics;
mod reader;
mod recording;
mod store;
mod stream_state;
mod time_blocks;
mod video_store;
mod warm_bucket;

pub use buckets::{Buckets, OpenBucket};
pub use camera_lease::CameraLease;
pub use entry::{FragmentEntry, PartialSegment, SelectorClock, StoredFragment};
pub use fragment_number::{FragmentNumber, NotFragmentNumber};
pub use image_turns::ImageTurns;
pub use metrics::{ByStream, Metrics};
pub use reader::{FragmentReader, FragmentReaderError};
pub use recording::{PART_BYTES, Recording, RecordingStep, StorageError};
pub use store::{FragmentRange, FragmentStore, Indexed, MediaReadError};
pub use video_store::{NotReady, VideoStore, VideoStoreOptions};
pub use warm_bucket::{WarmBucket, WarmFolder};
