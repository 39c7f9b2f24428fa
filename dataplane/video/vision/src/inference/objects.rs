//! Selects the objects to report from the candidates of a model.

use super::input::Placement;
use crate::faces::has_face;
use crate::geometry::BoundingBox;
use crate::object::DetectedObject;

/// Only the best candidates are compared with each other. More are never real objects.
const CANDIDATES_MAX: usize = 1000;
const OBJECTS_MAX: usize = 300;

/// What a model takes for an object.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    pub(super) class: usize,
    /// From 0 to 1.
    pub(super) confidence: f32,
    /// Left, top, right and bottom: in pixels of the input tensor, or as a part of its size.
    pub(super) edges: [f32; 4],
}

/// The settings that decide which candidates are reported.
#[derive(Clone, Debug)]
pub(super) struct Selection {
    labels: Option<Vec<String>>,
    classes: Option<Vec<String>>,
    confidence_min: f32,
    overlap_max: f64,
}

impl Selection {
    pub(super) fn new(
        labels: Option<Vec<String>>,
        classes: Option<Vec<String>>,
        confidence_percent_min: Option<u32>,
        overlap_percent_max: Option<u32>,
    ) -> Selection {
        let part = |percent: u32| f64::from(percent) / 100.0;
        Selection {
            labels,
            classes,
            confidence_min: part(confidence_percent_min.unwrap_or(50)) as f32,
            overlap_max: part(overlap_percent_max.unwrap_or(45)),
        }
    }

    pub(super) fn label_count(&self) -> Option<usize> {
        self.labels.as_ref().map(Vec::len)
    }

    /// False also if the value is no number.
    pub(super) fn is_certain(&self, confidence: f32) -> bool {
        self.confidence_min <= confidence
    }

    pub(super) fn reports(&self, class: &str) -> bool {
        let has = |names: &Option<Vec<String>>| {
            names.as_ref().is_none_or(|all| all.iter().any(|it| it == class))
        };
        has(&self.classes) && has(&self.labels)
    }

    pub(super) fn reports_people(&self) -> bool {
        self.labels.iter().flatten().any(|label| has_face(label) && self.reports(label))
    }

    /// The name of a class, if it is reported.
    fn class(&self, class: usize) -> Option<String> {
        let label = self.labels.as_ref().and_then(|labels| labels.get(class)).cloned();
        let name = label.unwrap_or_else(|| class.to_string());
        self.classes.as_ref().is_none_or(|classes| classes.contains(&name)).then_some(name)
    }

    /// Returns the objects without duplicates, the most certain ones first.
    pub(super) fn select(
        &self,
        placement: &Placement,
        mut candidates: Vec<Candidate>,
    ) -> Vec<DetectedObject> {
        candidates.retain(|it| self.is_certain(it.confidence));
        candidates.sort_by(|a, b| b.confidence.total_cmp(&a.confidence));
        // In pixels, a box that ends within the first two of them would be no object.
        let is_part = candidates.iter().all(|it| it.edges.iter().all(|edge| edge.abs() <= 2.0));
        let (width, height) = if is_part { placement.size } else { (1, 1) };
        let mut objects: Vec<DetectedObject> = Vec::new();
        for candidate in candidates.into_iter().take(CANDIDATES_MAX) {
            let [left, top, right, bottom] = candidate.edges.map(f64::from);
            let (width, height) = (width as f64, height as f64);
            let edges = [left * width, top * height, right * width, bottom * height];
            let object = placement.to_picture(edges).zip(self.class(candidate.class));
            let Some((bounds, class)) = object else { continue };
            let is_duplicate = objects.iter().any(|other| {
                other.class == class && self.overlap_max < other.bounds.overlap(&bounds)
            });
            if !is_duplicate && objects.len() < OBJECTS_MAX {
                objects.push(DetectedObject::new(class, percent(candidate.confidence), bounds));
            }
        }
        objects
    }

    /// Returns the classes of the whole picture.
    pub(super) fn classify(&self, scores: &[f32]) -> Vec<DetectedObject> {
        let highest = scores.iter().copied().fold(f32::NEG_INFINITY, f32::max);
        let total: f32 = scores.iter().map(|score| (score - highest).exp()).sum();
        // Many models return logits instead of probabilities.
        let is_probability = scores.iter().all(|score| (0.0..=1.0).contains(score));
        let probability = |score: f32| match is_probability {
            true => score,
            false => (score - highest).exp() / total,
        };
        let object = |(class, score): (usize, &f32)| {
            let confidence = probability(*score);
            let class = self.class(class).filter(|_| self.is_certain(confidence))?;
            Some(DetectedObject::new(class, percent(confidence), BoundingBox::PICTURE))
        };
        scores.iter().enumerate().filter_map(object).take(OBJECTS_MAX).collect()
    }
}

fn percent(part: f32) -> f64 {
    (f64::from(part) * 100.0).min(100.0)
}
