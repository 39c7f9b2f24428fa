//! Finds motion and objects in pictures, follows them, and says what happened.
//!
//! ```text
//!  Picture ─► Motion ───────────────► objects ─► Detection::follow ─► events ─► Detection::record ─► JSON
//!         └─► Model::request                ▲                └─► objects that are there
//!               ─► inference server         │                       └─► Alerts::check ─► alerts
//!               ─► Model::read ─────────────┘
//!  level of sound ─► Audio::follow ─► events, and objects that are there
//! ```
//!
//! The crate uses no sockets, files, clocks or random numbers: the caller sends requests, and passes the time of each picture.

mod alert;
mod audio;
mod detection;
mod event;
mod geometry;
mod inference;
mod motion;
mod object;
mod record;
mod track;

#[cfg(test)]
mod tests;

pub use alert::{Alerts, DueAlert};
pub use audio::Audio;
pub use detection::{Detection, InvalidDetector, Method};
pub use event::{Crossing, Event, EventType};
pub use geometry::BoundingBox;
pub use inference::{Endpoint, InferRequest, InferenceError, Model, Placement, RESPONSE_BYTES_MAX};
pub use motion::Motion;
pub use object::{DetectedObject, MOTION, Speed, Stay, TrackedObject};
pub use record::Source;
