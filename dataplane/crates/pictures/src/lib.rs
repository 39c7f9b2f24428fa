//! Decodes the pictures of stored fragments, and writes them as JPEG and PNG.
//!
//! ```text
//!  media::Fragment ─► decode ─► Picture ─► scaled ─► Rgb ─► jpeg, png
//! ```
//!
//! The crate uses no sockets, files or clocks. Before a decoder receives a header, its sizes are checked, because producers
//! can announce any.

mod bits;
mod decode;
mod encode;
mod header;
mod images;
mod picture;

pub use decode::{DecodeError, Shown, decode, select_times};
pub use encode::EncodeError;
pub use header::PIXELS_MAX;
pub use images::{ImageFormat, ImageSettings};
pub use picture::{Picture, Rgb};
