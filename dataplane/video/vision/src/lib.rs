//! Finds motion and objects in pictures, follows them, and says what happened.
//!
//! ```text
//!  Picture ─► Motion ───────────────► objects ─► Detection::follow ─► events ─► Detection::record ─► JSON
//!         ├─► Model::request                ▲                └─► objects that are there
//!         │     ─► inference server         │                       └─► Alerts::check ─► alerts
//!         │     ─► Model::read ─────────────┤
//!         └─► MotionGate ─► OnnxModel::inputs
//!               ─► ONNX Runtime             │
//!               ─► OnnxModel::objects ──────┘
//!  objects, Picture ─► faces ─► objects with votes
//!  level of sound ─► Audio::follow ─► events, and objects that are there
//! ```
//!
//! The crate uses no sockets, files, clocks or random numbers: the caller sends requests, and passes the time of each picture.

mod alert;
mod audio;
mod detection;
mod event;
mod faces;
mod gate;
mod geometry;
mod inference;
mod motion;
mod object;
mod record;
pub mod rekognition;
mod track;

#[cfg(test)]
mod tests;

pub use alert::{Alerts, DueAlert, Seen};
pub use audio::Audio;
pub use detection::{Detection, InvalidDetector, Method};
pub use event::{Crossing, Event, EventType};
pub use faces::{
    AlignedFace, EnrolledFace, FaceDetails, FaceMatch, FaceVector, Flaw, FoundFace, Gallery,
    SeenFace, Verdict, Vote, add_votes, face_objects, has_people,
};
pub use gate::MotionGate;
pub use geometry::BoundingBox;
pub use inference::{
    Description, Endpoint, FaceDetector, FaceRecognizer, InferRequest, InferenceError, InputTensor,
    Model, ModelJob, OnnxModel, Placement, RESPONSE_BYTES_MAX, ServedModel, Signature, Tensor,
    TensorMetadata, read_tensors,
};
pub use motion::Motion;
pub use object::{DetectedObject, MOTION, Speed, Stay, TrackedObject};
pub use record::Source;
