//! Compares a face with those of a collection.

use resources::video_stream::FaceSearch;

use crate::geometry::BoundingBox;

/// The cosine that counts as a match of SFace. OpenCV recommends 0.363 for two faces, but each enrolled face is another chance
/// for a stranger. Among a hundred people, two reached 0.57.
const MATCH_COSINE_PERCENT: u32 = 60;

/// The numbers that stand for a face. Only their direction counts, for which one byte each is enough.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaceVector(pub Vec<i8>);

impl FaceVector {
    /// `None` if the values have no direction.
    #[must_use]
    pub fn new(values: &[f32]) -> Option<FaceVector> {
        let largest = values.iter().fold(0.0, |largest, value| value.abs().max(largest));
        let is_valid = 0.0 < largest && values.iter().all(|value| value.is_finite());
        is_valid.then(|| {
            FaceVector(values.iter().map(|value| (value / largest * 127.0).round() as i8).collect())
        })
    }

    /// 0 if the lengths differ.
    #[must_use]
    pub fn cosine(&self, other: &FaceVector) -> f64 {
        let dot = |a: &[i8], b: &[i8]| {
            f64::from(a.iter().zip(b).map(|(a, b)| i32::from(*a) * i32::from(*b)).sum::<i32>())
        };
        let lengths = (dot(&self.0, &self.0) * dot(&other.0, &other.0)).sqrt();
        if self.0.len() == other.0.len() && 0.0 < lengths {
            dot(&self.0, &other.0) / lengths
        } else {
            0.0
        }
    }
}

/// A face of a collection, without its vector.
#[derive(Clone, Debug, PartialEq)]
pub struct EnrolledFace {
    pub id: String,
    /// The same for all faces of one photo.
    pub image_id: String,
    /// The `ExternalImageId`.
    pub name: Option<String>,
    /// The place in its photo.
    pub bounds: BoundingBox,
    pub confidence_percent: f64,
}

/// An enrolled face that resembles a searched one.
#[derive(Clone, Debug, PartialEq)]
pub struct FaceMatch {
    pub face: EnrolledFace,
    pub similarity_percent: f64,
}

/// The faces of a collection.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Gallery {
    pub faces: Vec<(EnrolledFace, FaceVector)>,
    pub match_cosine_percent: Option<u32>,
}

impl Gallery {
    /// Returns the faces with at least this similarity, the most similar one first.
    #[must_use]
    pub fn search(&self, vector: &FaceVector, similarity_percent_min: f64) -> Vec<FaceMatch> {
        let matching = f64::from(self.match_cosine_percent.unwrap_or(MATCH_COSINE_PERCENT)) / 100.0;
        let compare = |(face, own): &(EnrolledFace, FaceVector)| {
            let similarity_percent = similarity(own.cosine(vector), matching);
            (similarity_percent_min <= similarity_percent)
                .then(|| FaceMatch { face: face.clone(), similarity_percent })
        };
        let mut matches: Vec<_> = self.faces.iter().filter_map(compare).collect();
        matches.sort_by(|a, b| b.similarity_percent.total_cmp(&a.similarity_percent));
        matches
    }
}

/// Programs for Rekognition use thresholds from 80 to 99. So the cosine of a match is 80, and 99 is half way from there to 1.
fn similarity(cosine: f64, matching: f64) -> f64 {
    let points = [
        (0.0, 0.0),
        (matching, FaceSearch::SIMILARITY_PERCENT),
        (matching.midpoint(1.0), 99.0),
        (1.0, 100.0),
    ];
    let cosine = cosine.clamp(0.0, 1.0);
    let above = points.iter().position(|(at, _)| cosine <= *at).unwrap_or(3).max(1);
    let ((from, low), (to, high)) = (points[above - 1], points[above]);
    low + (high - low) * (cosine - from) / (to - from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cosines_become_the_similarities_of_rekognition() {
        let percents = [-0.3, 0.25, 0.5, 0.625, 0.75, 1.0].map(|cosine| similarity(cosine, 0.5));
        assert_eq!(percents, [0.0, 40.0, 80.0, 89.5, 99.0, 100.0]);
    }

    #[test]
    fn only_vectors_of_one_length_with_a_direction_resemble_each_other() {
        let vector = |values: &[f32]| FaceVector::new(values).unwrap();
        assert!((vector(&[3.0, 4.0]).cosine(&vector(&[0.004, 0.003])) - 0.96).abs() < 0.002);
        assert_eq!(vector(&[1.0, 1.0]).cosine(&vector(&[1.0, 1.0, 0.0])), 0.0);
        for values in [&[][..], &[0.0, 0.0], &[1.0, f32::NAN], &[f32::INFINITY]] {
            assert_eq!(FaceVector::new(values), None);
        }
    }
}
