//! The inputs and outputs of the two models for faces.

use pictures::Picture;
use resources::video_stream::{ChannelOrder, ModelInput, TensorValues};

use super::error::InferenceError;
use super::grid::STRIDES;
use super::input::{Input, Placement};
use super::metadata::{TensorMetadata, names};
use super::onnx::{InputTensor, Signature};
use super::server::{InferRequest, ServedModel};
use super::tensor::Tensor;
use crate::faces::{AlignedFace, FaceVector, FoundFace};

/// The outputs of YuNet for each grid, with the numbers that they have for a cell: two scores, the box, and the landmarks.
const OUTPUTS: [(&str, usize); 4] = [("cls", 1), ("obj", 1), ("bbox", 4), ("kps", 10)];
/// The side of the input, for a detection model that accepts any size.
const DETECTION_PIXELS: usize = 640;
const CONFIDENCE_MIN: f32 = 0.6;
const OVERLAP_MAX: f64 = 0.3;
const CANDIDATES_MAX: usize = 5_000;
const VECTOR_LENGTHS: std::ops::RangeInclusive<usize> = 8..=4_096;

/// A picture in the form of a model's input, and the outputs that are wanted.
pub struct ModelJob<'a> {
    input: &'a Input,
    placement: Placement,
    pixels: Vec<u8>,
    pub outputs: &'a [String],
}

impl<'a> ModelJob<'a> {
    fn new(input: &'a Input, picture: &Picture, outputs: &'a [String]) -> ModelJob<'a> {
        let (placement, pixels) = input.place(picture);
        ModelJob { input, placement, pixels, outputs }
    }

    /// The input for ONNX Runtime.
    #[must_use]
    pub fn tensor(&self) -> InputTensor {
        InputTensor { metadata: self.input.metadata(1), bytes: self.input.to_bytes(&self.pixels) }
    }

    /// The request for a model server.
    #[must_use]
    pub fn request(&self, model: &ServedModel) -> InferRequest {
        model.request(self.input, (vec![self.placement], &self.pixels), self.outputs.iter())
    }
}

fn input(
    settings: Option<&ModelInput>,
    (channels, side): (ChannelOrder, usize),
    inputs: &[TensorMetadata],
    is_binary: bool,
) -> Result<Input, InferenceError> {
    let mut settings = settings.cloned().unwrap_or_default();
    settings.values.get_or_insert(TensorValues::ZeroTo255);
    settings.channels.get_or_insert(channels);
    let has_size = |it: &TensorMetadata| {
        !it.shape.is_empty() && it.shape.iter().rev().take(3).all(|size| 0 < *size)
    };
    if !inputs.iter().any(has_size) {
        settings.width_pixels.get_or_insert(side as u32);
        settings.height_pixels.get_or_insert(side as u32);
    }
    Input::new(Some(&settings), 1, inputs, is_binary)
}

/// Finds faces and their landmarks, with a model that has the outputs of YuNet.
#[derive(Clone, Debug)]
pub struct FaceDetector {
    input: Input,
    outputs: Vec<String>,
}

impl FaceDetector {
    const FIELD: &str = "spec.detection";

    /// # Errors
    /// The settings do not fit the model, or it has other outputs.
    pub fn new(
        settings: Option<&ModelInput>,
        model: &Signature,
        is_binary: bool,
    ) -> Result<FaceDetector, InferenceError> {
        let outputs = STRIDES
            .into_iter()
            .flat_map(|stride| OUTPUTS.map(|(name, _)| format!("{name}_{stride}")));
        let outputs: Vec<_> = outputs.collect();
        // Some servers do not know the outputs of a model.
        let lacks = |name: &&String| {
            !model.outputs.is_empty() && model.outputs.iter().all(|it| it.name != **name)
        };
        if let Some(name) = outputs.iter().find(lacks) {
            let what = format!(
                "the model has no output {name}, but {}; use YuNet of March 2023 or later",
                names(&model.outputs)
            );
            return Err(InferenceError::settings(Self::FIELD, what));
        }
        let input =
            input(settings, (ChannelOrder::Bgr, DETECTION_PIXELS), &model.inputs, is_binary);
        Ok(FaceDetector { input: input.map_err(|error| error.within(Self::FIELD))?, outputs })
    }

    #[must_use]
    pub fn job(&self, picture: &Picture) -> ModelJob<'_> {
        ModelJob::new(&self.input, picture, &self.outputs)
    }

    /// Returns the faces, the largest one first.
    ///
    /// # Errors
    /// The outputs do not fit the size of the input.
    pub fn faces(job: &ModelJob<'_>, outputs: &[Tensor]) -> Result<Vec<FoundFace>, InferenceError> {
        let mut candidates = Vec::new();
        for stride in STRIDES {
            candidates.extend(grid_faces(job.placement, stride, outputs)?);
        }
        candidates.sort_by(|a, b| b.confidence_percent.total_cmp(&a.confidence_percent));
        let mut faces: Vec<FoundFace> = Vec::new();
        for candidate in candidates.into_iter().take(CANDIDATES_MAX) {
            if faces.iter().all(|face| face.bounds.overlap(&candidate.bounds) <= OVERLAP_MAX) {
                faces.push(candidate);
            }
        }
        faces.sort_by(|a, b| b.bounds.area().total_cmp(&a.bounds.area()));
        Ok(faces)
    }
}

/// The faces in one grid. Places are in cells from the corner of their cell, and sizes are logarithms.
fn grid_faces(
    placement: Placement,
    stride: usize,
    outputs: &[Tensor],
) -> Result<Vec<FoundFace>, InferenceError> {
    let columns = placement.size.0 / stride;
    let cells = columns * (placement.size.1 / stride);
    let [class, object, boxes, points] = OUTPUTS.map(|(name, numbers)| {
        let (name, count) = (format!("{name}_{stride}"), cells * numbers);
        let found = outputs.iter().find(|it| it.name == name && it.values.len() == count);
        let what = || format!("the output {name} must have {count} numbers; use YuNet with sizes that are multiples of 32");
        found.map(|it| &it.values[..]).ok_or_else(|| InferenceError::settings(FaceDetector::FIELD, what()))
    });
    let (class, object, boxes, points) = (class?, object?, boxes?, points?);
    let face = |at: usize| {
        let confidence = (class[at].clamp(0.0, 1.0) * object[at].clamp(0.0, 1.0)).sqrt();
        let pixels = |cells: f32| f64::from(cells) * stride as f64;
        let place = |offset: &[f32]| {
            [pixels(offset[0] + (at % columns) as f32), pixels(offset[1] + (at / columns) as f32)]
        };
        let points = &points[10 * at..][..10];
        (CONFIDENCE_MIN <= confidence && points.iter().all(|it| it.is_finite())).then_some(())?;
        let ([x, y], [width, height]) =
            (place(&boxes[4 * at..]), [2, 3].map(|size| pixels(boxes[4 * at + size].exp())));
        Some(FoundFace {
            bounds: placement.to_picture([
                x - width / 2.0,
                y - height / 2.0,
                x + width / 2.0,
                y + height / 2.0,
            ])?,
            confidence_percent: f64::from(confidence) * 100.0,
            landmarks: std::array::from_fn(|point| placement.position(place(&points[2 * point..]))),
        })
    };
    Ok((0..cells).filter_map(face).collect())
}

/// Turns aligned faces into vectors, with a model such as SFace or ArcFace.
#[derive(Clone, Debug)]
pub struct FaceRecognizer {
    input: Input,
    /// The first output of the model, if it is known.
    outputs: Vec<String>,
}

impl FaceRecognizer {
    const FIELD: &str = "spec.recognition";

    /// # Errors
    /// The settings do not fit the model.
    pub fn new(
        settings: Option<&ModelInput>,
        model: &Signature,
        is_binary: bool,
    ) -> Result<FaceRecognizer, InferenceError> {
        let input =
            input(settings, (ChannelOrder::Rgb, AlignedFace::SIDE), &model.inputs, is_binary);
        let outputs = model.outputs.iter().take(1).map(|it| it.name.clone()).collect();
        Ok(FaceRecognizer { input: input.map_err(|error| error.within(Self::FIELD))?, outputs })
    }

    #[must_use]
    pub fn job(&self, aligned: &Picture) -> ModelJob<'_> {
        ModelJob::new(&self.input, aligned, &self.outputs)
    }

    /// # Errors
    /// The output is no vector.
    pub fn vector(outputs: &[Tensor]) -> Result<FaceVector, InferenceError> {
        let values = outputs.first().map_or(&[][..], |it| &it.values);
        let vector =
            VECTOR_LENGTHS.contains(&values.len()).then(|| FaceVector::new(values)).flatten();
        vector.ok_or_else(|| {
            let (least, most) = VECTOR_LENGTHS.into_inner();
            let what = format!(
                "the first output has {} values; use a model that returns {least} to {most} finite numbers, not all 0",
                values.len()
            );
            InferenceError::settings(Self::FIELD, what)
        })
    }
}
