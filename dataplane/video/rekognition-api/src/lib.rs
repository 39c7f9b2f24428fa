//! The part of Amazon Rekognition that goes with video streams: collections of faces, and stream processors for face search.
//!
//! A collection is a `FaceCollection`. A stream processor is a detector in the spec of its `VideoStream`.

mod errors;
mod ops;
mod pages;
mod photos;
mod processors;
mod service;
mod shapes;
mod tags;
mod writes;

pub use ops::{DECLARATION, OPERATIONS};
pub use photos::PhotoQueue;
pub use service::{RekognitionOptions, RekognitionService};
pub use writes::WriteLimit;
