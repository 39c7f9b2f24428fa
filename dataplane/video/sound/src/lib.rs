//! Decodes the sound of stored fragments, and measures its level.
//!
//! ```text
//!  media::Fragment ─► decode ─► Power of each frame ─► LevelMeter ─► decibels of each interval
//! ```
//!
//! The crate uses no sockets, files or clocks.

mod decode;
mod level;

pub use decode::{DecodeError, decode};
pub use level::{Level, LevelMeter, Power};
