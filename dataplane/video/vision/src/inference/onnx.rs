//! Fits pictures to an ONNX model. The settings come first, then the model's files, then the preset.

use pictures::Picture;
use resources::video_stream::{
    ChannelOrder, ModelDetector, ModelInput, ModelOutputFormat, ModelPreset, TensorValues,
};

use super::description::{COCO, Description, Preprocessor, parse_names};
use super::error::InferenceError;
use super::input::{Input, Placement};
use super::metadata::{TensorMetadata, names};
use super::objects::Selection;
use super::output::Output;
use super::tensor::Tensor;
use crate::object::DetectedObject;

/// The field of the detector that has the settings.
const FIELD: &str = "model";
/// The second input of DETR. It says which pixels belong to the picture.
const MASK: &str = "pixel_mask";
const MASK_ELEMENTS_MAX: i64 = 2048 * 2048;
/// The side of YOLO's input, for a model that accepts any size.
const YOLO_PIXELS: u32 = 640;
/// An error lists no more labels.
const LISTED_MAX: usize = 100;

/// What an ONNX file says about its model.
#[derive(Clone, Debug, Default)]
pub struct Signature {
    pub inputs: Vec<TensorMetadata>,
    pub outputs: Vec<TensorMetadata>,
    /// The metadata with the key `names`.
    pub names: Option<String>,
}

/// An input of a model, with its elements in little-endian order.
#[derive(Clone, Debug)]
pub struct InputTensor {
    pub metadata: TensorMetadata,
    pub bytes: Vec<u8>,
}

/// A model that is ready to analyse pictures.
#[derive(Clone, Debug)]
pub struct OnnxModel {
    input: ModelInput,
    picture: TensorMetadata,
    mask: Option<TensorMetadata>,
    preprocessor: Option<Preprocessor>,
    is_yolo: bool,
    output: Output,
}

impl OnnxModel {
    /// # Errors
    /// The settings do not fit the model.
    pub fn new(
        settings: &ModelDetector,
        signature: Signature,
        description: Description,
    ) -> Result<OnnxModel, InferenceError> {
        OnnxModel::combine(settings, signature, description).map_err(|error| error.within(FIELD))
    }

    fn combine(
        settings: &ModelDetector,
        Signature { inputs, outputs, names: own_labels }: Signature,
        Description { labels, preprocessor }: Description,
    ) -> Result<OnnxModel, InferenceError> {
        let (masks, others): (Vec<_>, Vec<_>) = inputs.into_iter().partition(|it| it.name == MASK);
        let [picture] = others.as_slice() else {
            let what = format!(
                "the model has the inputs {}; use a model whose only input is a picture",
                names(&others)
            );
            return Err(InferenceError::settings("input", what));
        };
        let mut input = settings.input.clone().unwrap_or_default();
        if let (None, Some(preprocessor)) = (input.values, &preprocessor) {
            input.values = Some(preprocessor.values()?);
        }
        input.fit = input.fit.or(preprocessor.as_ref().map(Preprocessor::fit));
        if settings.preset == Some(ModelPreset::Yolox) {
            input.values.get_or_insert(TensorValues::ZeroTo255);
            input.channels.get_or_insert(ChannelOrder::Bgr);
        }
        let own_labels = own_labels.as_deref().and_then(parse_names);
        let is_yolo = settings.preset.is_some() || own_labels.is_some();
        let coco = settings.preset.map(|_| COCO.split(',').map(str::to_owned).collect());
        let has_own_labels = own_labels.is_some() && settings.labels.is_none();
        let labels = settings.labels.clone().or(own_labels).or(labels).or(coco);
        check_classes(settings.classes.as_deref().unwrap_or_default(), labels.as_deref())?;
        let mut output = settings.output.clone().unwrap_or_default();
        let format = *output.format.get_or_insert_with(|| format(&outputs));
        // A model that also finds outlines or joints has more numbers, and names its labels itself.
        if format == ModelOutputFormat::Yolo && !has_own_labels {
            let is_named = |it: &&TensorMetadata| {
                output.boxes_name.as_ref().is_none_or(|name| it.name == *name)
            };
            check_yolo_labels(labels.as_deref(), outputs.iter().find(is_named))?;
        }
        let has_duplicates = !matches!(format, ModelOutputFormat::Detr | ModelOutputFormat::Rows);
        let overlap = settings.overlap_percent_max.or((!has_duplicates).then_some(100));
        let classes = settings.classes.clone();
        let selection = Selection::new(labels, classes, settings.confidence_percent_min, overlap);
        Ok(OnnxModel {
            input,
            picture: picture.clone(),
            mask: masks.into_iter().next(),
            preprocessor,
            is_yolo,
            output: Output::new(output, selection, &outputs)?,
        })
    }

    /// False for a class that the model lacks, or that the settings leave out.
    #[must_use]
    pub fn reports(&self, class: &str) -> bool {
        self.output.selection.reports(class)
    }

    /// False if no class of the model gets a search for faces.
    #[must_use]
    pub fn reports_people(&self) -> bool {
        self.output.selection.reports_people()
    }

    /// The names of the outputs that [`OnnxModel::objects`] needs.
    #[must_use]
    pub fn output_names(&self) -> Vec<String> {
        self.output.names().cloned().collect()
    }

    /// # Errors
    /// The settings do not fit the model.
    pub fn inputs(
        &self,
        picture: &Picture,
    ) -> Result<(Placement, Vec<InputTensor>), InferenceError> {
        let mut settings = self.input.clone();
        if self.picture.shape.iter().rev().take(3).any(|size| *size <= 0) {
            let of_picture = (picture.width, picture.height);
            let size = self.preprocessor.as_ref().and_then(|it| it.size(of_picture));
            let (width, height) =
                size.or(self.is_yolo.then_some((YOLO_PIXELS, YOLO_PIXELS))).unzip();
            settings.width_pixels = settings.width_pixels.or(width);
            settings.height_pixels = settings.height_pixels.or(height);
        }
        let input = Input::new(Some(&settings), 1, std::slice::from_ref(&self.picture), true);
        let input = input.map_err(|error| error.within(FIELD))?;
        let (placement, pixels) = input.place(picture);
        let tensor = InputTensor { metadata: input.metadata(1), bytes: input.to_bytes(&pixels) };
        let mask = self.mask.as_ref().map(|mask| full_mask(mask, placement.size)).transpose()?;
        Ok((placement, [tensor].into_iter().chain(mask).collect()))
    }

    /// # Errors
    /// The output does not have the format in the settings.
    pub fn objects(
        &self,
        placement: &Placement,
        outputs: &[Tensor],
    ) -> Result<Vec<DetectedObject>, InferenceError> {
        self.output.objects(placement, outputs).map_err(|error| match error {
            InferenceError::Response(what) => {
                InferenceError::settings("output", what).within(FIELD)
            }
            error => error.within(FIELD),
        })
    }
}

/// A class that the model does not have would never be reported.
fn check_classes(classes: &[String], labels: Option<&[String]>) -> Result<(), InferenceError> {
    let is_known =
        |class: &String| labels.map_or(class.parse::<usize>().is_ok(), |it| it.contains(class));
    let Some(class) = classes.iter().find(|class| !is_known(class)) else { return Ok(()) };
    let what = match labels {
        None => format!(
            "the model's files have no labels, so {class:?} is unknown; set preset or labels"
        ),
        Some(labels) => {
            let listed = labels[..labels.len().min(LISTED_MAX)].join(", ");
            format!("the model has no class {class:?}; it has {listed}")
        }
    };
    Err(InferenceError::settings("classes", what))
}

/// The number of labels tells which numbers of a candidate are scores.
fn check_yolo_labels(
    labels: Option<&[String]>,
    output: Option<&TensorMetadata>,
) -> Result<(), InferenceError> {
    let Some(count) = labels.map(|labels| labels.len() as i64) else {
        return Err(InferenceError::settings(
            "preset",
            "the model's files have no labels; set preset or labels",
        ));
    };
    let fits = |size: &i64| (4..=5).contains(&size.saturating_sub(count));
    match output.map(|output| &output.shape) {
        Some(shape)
            if shape.iter().skip(1).all(|size| 0 < *size)
                && 1 < shape.len()
                && !shape.iter().any(fits) =>
        {
            let what = format!(
                "{count} labels do not fit the output's shape {shape:?}; set all labels of the model"
            );
            Err(InferenceError::settings("labels", what))
        }
        _ => Ok(()),
    }
}

fn format(outputs: &[TensorMetadata]) -> ModelOutputFormat {
    match outputs.first().map(|output| output.shape.as_slice()) {
        _ if outputs.iter().any(|output| output.name == "pred_boxes") => ModelOutputFormat::Detr,
        // A model with one class also has six numbers in a row, but thousands of rows.
        Some([_, ..=1000, 6] | [..0, 6]) => ModelOutputFormat::Rows,
        Some([_, _]) => ModelOutputFormat::Classification,
        _ => ModelOutputFormat::Yolo,
    }
}

/// A mask with all pixels. Some exports have a fixed size for it.
fn full_mask(mask: &TensorMetadata, size: (usize, usize)) -> Result<InputTensor, InferenceError> {
    let usual = [1, size.1 as i64, size.0 as i64];
    let sizes = mask.shape.iter().zip(usual);
    let shape: Vec<i64> = sizes.map(|(own, usual)| if 0 < *own { *own } else { usual }).collect();
    let count = shape.iter().fold(1_i64, |count, size| count.saturating_mul(*size));
    let one = match mask.datatype.as_str() {
        "INT64" if count <= MASK_ELEMENTS_MAX => 1_i64.to_le_bytes().to_vec(),
        "FP32" if count <= MASK_ELEMENTS_MAX => 1_f32.to_le_bytes().to_vec(),
        other => {
            let what =
                format!("{MASK} has the type {other} and the shape {shape:?}; use another model");
            return Err(InferenceError::settings("input", what).within(FIELD));
        }
    };
    let metadata = TensorMetadata { shape, ..mask.clone() };
    Ok(InputTensor { metadata, bytes: one.repeat(count as usize) })
}

#[cfg(test)]
mod tests;
