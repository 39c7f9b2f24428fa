//! Reads the Matroska of video producers, and writes what players and consumers read.
//!
//! ```text
//!  bytes of a producer, in any pieces ─► Splitter ─► fragments, each a complete document of its own
//!  a stored fragment                  ─► Fragment ─► tracks and frames
//!                                                    ─► mp4: fragments for HLS, and whole files
//!                                                    ─► mpeg_ts: fragments for older HLS players
//!                                     ─► document: the fragment with the tags of GetMedia
//! ```
//!
//! The crate uses no sockets, files or clocks. A [`Splitter`] needs a constant amount of memory, whatever sizes the
//! producer announces.

pub mod annex_b;
mod bits;
mod codec;
pub mod document;
mod ebml;
mod event;
mod fragment;
mod ids;
pub mod mp4;
pub mod mpeg_ts;
pub mod nal;
pub mod recording;
mod sequence;
mod splitter;
mod tags;
mod time;
mod tracks;
mod video_track;

pub use bits::unescape;
pub use codec::{Codec, CodecError};
pub use event::{Event, FragmentSummary, Limits, MediaError, Refusal};
pub use fragment::{Fragment, Frame, FrameError, read_tracks};
pub use nal::{Standard, UnitKind};
pub use sequence::Sequence;
pub use splitter::Splitter;
pub use tracks::{Track, TrackKind};
