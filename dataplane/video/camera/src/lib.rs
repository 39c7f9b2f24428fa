//! Fetches the media of cameras with RTSP, and cuts it into fragments.
//!
//! ```text
//!  camera ─► rtsp       requests, and the packets of RTP
//!         ─► rtp        their order and times
//!         ─► video      pictures of H.264 or H.265 ─► parameters   the track, and key frames
//!         ─► sound      frames of AAC or G.711
//!         ─► clock      the time of each frame since 1970
//!         ─► fragments  one Matroska document for each fragment
//! ```
//!
//! Cameras bend the standards in many ways, so the crate accepts all that it can understand. It has its own client, because
//! that of the crate `retina` ends the session at a new nonce, a redirect, another SSRC or a damaged packet of sound.

mod clock;
mod connection;
mod description;
mod error;
mod fragments;
mod limits;
mod omission;
mod parameters;
mod recorder;
mod rtp;
mod rtsp;
mod settings;
mod sound;
mod video;

pub use connection::Camera;
pub use error::CameraError;
pub use omission::Omission;
pub use settings::{CameraSettings, Credentials, Transport};
