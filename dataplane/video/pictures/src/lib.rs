//! Decodes the pictures of stored fragments, and writes them as JPEG and PNG.
//!
//! ```text
//!  Footage ─► Decoder ─► Picture ─► scaled ─► Rgb ─► jpeg, png
//! ```
//!
//! The crate uses no sockets, files or clocks. Before a decoder receives a header, its sizes are checked, because producers
//! can announce any.

mod decode;
mod encode;
mod error;
mod footage;
mod images;
mod picture;

pub use decode::{Decoder, Shown};
pub use encode::EncodeError;
pub use error::{DecodeError, PIXELS_MAX};
pub use footage::{Footage, VideoFragment};
pub use images::{ImageFormat, ImageSettings};
pub use picture::{Colours, Picture, Rgb};
