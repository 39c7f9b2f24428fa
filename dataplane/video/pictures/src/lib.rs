//! Decodes the pictures of stored fragments, and writes them as JPEG and PNG.
//!
//! ```text
//!  Footage ─► Decoder ─► Picture ─► scaled ─► jpeg, png, Rgb
//!  JPEG, PNG ─► from_photo ─┘  └─► resampled or cut, for models
//! ```
//!
//! The crate uses no sockets, files or clocks. Before a decoder receives a header, its sizes are checked, because producers
//! can announce any.

mod decode;
mod draw;
mod error;
mod footage;
mod images;
mod jpeg;
mod photo;
mod picture;
mod png;
mod resample;
mod warp;

pub use decode::{Accuracy, Decoder, Shown};
pub use error::{DecodeError, EncodeError, PIXELS_MAX};
pub use footage::{Footage, VideoFragment};
pub use images::{ImageFormat, ImageSettings};
pub use photo::{PHOTO_PIXELS_MAX, PhotoError};
pub use picture::{Colours, Picture, Rgb};
pub use warp::Square;
