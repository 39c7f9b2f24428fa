//! Fetches the media of cameras with RTSP, and cuts it into fragments.
//!
//! ```text
//!  camera ─► rtsp       requests, and the packets of RTP
//!         ─► reorder    their order, with UDP ─► rtcp   reports to the camera
//!         ─► rtp        their losses and times
//!         ─► video      pictures of H.264 or H.265 ─► parameters   the track, and key frames
//!         ─► sound      frames of AAC or G.711
//!         ─► clock      the time of each frame since 1970 ─► pace   the speed of the camera's clock
//!         ─► fragments  one Matroska document for each fragment
//! ```
//!
//! Cameras bend the standards in many ways, so the crate accepts all that it can understand. It has its own client, because
//! that of the crate `retina` ends the session at a new nonce, a redirect, another SSRC or a damaged packet of sound.

mod bits;
mod clock;
mod connection;
mod description;
mod error;
mod fragments;
#[cfg(feature = "fuzz")]
pub mod fuzz;
mod latm;
mod limits;
mod omission;
mod pace;
mod parameters;
mod recorder;
mod reorder;
mod rtcp;
mod rtp;
mod rtsp;
mod settings;
mod sound;
mod video;

pub use connection::{Camera, CameraEvent};
pub use error::CameraError;
pub use omission::Omission;
pub use settings::{CameraSettings, Credentials, Transport};
