//! What detectors and the Rekognition API share: the encrypted faces of a collection, and its two models.

mod models;
mod stored;

pub use models::FaceModels;
pub use stored::{FacesError, StoredFaces};
