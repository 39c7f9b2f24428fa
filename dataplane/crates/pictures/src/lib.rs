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

pub use decode::{DecodeError, Shown, decode};
pub use encode::EncodeError;
pub use images::{ImageFormat, ImageSettings, images_at};
pub use picture::{Picture, Rgb};
