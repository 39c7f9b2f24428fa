//! Tells known people from strangers.
//!
//! ```text
//!  Picture ─► FaceDetector ─► Landmarks ─► AlignedFace ─► FaceRecognizer ─► FaceVector ─► Gallery::search ─► SeenFace
//!                                             └─► flaws: no search
//!  SeenFace ─► add_votes, face_objects ─► a vote for a track ─► Verdict
//! ```

mod align;
mod gallery;
mod objects;
mod quality;
mod votes;

#[cfg(test)]
mod tests;

use crate::geometry::{BoundingBox, Position};

pub use align::AlignedFace;
pub use gallery::{EnrolledFace, FaceMatch, FaceVector, Gallery};
pub(crate) use objects::has_face;
pub use objects::{add_votes, face_objects, has_people};
pub use quality::{FaceDetails, Flaw};
pub(crate) use votes::Votes;
pub use votes::{Verdict, Vote};

/// The side of an aligned face, in pixels.
const SIDE: usize = 112;

/// The eyes, the tip of the nose and the corners of the mouth. In each pair, the left one in the picture comes first.
pub(crate) type Landmarks = [Position; 5];

/// A face that the detection model has found.
#[derive(Clone, Debug, PartialEq)]
pub struct FoundFace {
    pub bounds: BoundingBox,
    pub confidence_percent: f64,
    pub(crate) landmarks: Landmarks,
}

/// A face in a picture, after the search in a collection.
#[derive(Clone, Debug, PartialEq)]
pub struct SeenFace {
    pub bounds: BoundingBox,
    pub confidence_percent: f64,
    /// `None` if Amazon Rekognition has searched.
    pub details: Option<FaceDetails>,
    /// The most similar one comes first. `None` if the face is not usable.
    pub matches: Option<Vec<FaceMatch>>,
}
