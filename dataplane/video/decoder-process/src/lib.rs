//! Runs the decoders of video, sound and photos in a child process.
//!
//! The decoders have unsafe code, and producers can send any bytes. So a process decodes the media of only one video stream.
//! It has no credentials, cannot open files or sockets, and has limits on memory and time. The server trusts none of its output.
//!
//! ```text
//!  server: Decoder, sound ── job, fragment ──► `leat decode`: serve
//!                         ◄── pictures or levels, end ──
//! ```
//!
//! All functions block their thread.

mod child;
mod decode;
mod message;
mod process;

pub use child::serve;
pub use child_process::check_sandbox;
pub use decode::{Decoder, photo, sound};
pub use process::{COMMAND, DecodeError};
