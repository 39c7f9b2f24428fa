//! Writes a picture as the input tensor of a model.

use half::f16;
use pictures::Picture;
use resources::video_stream::{
    ChannelOrder, Fit, ModelInput, TensorLayout, TensorType, TensorValues,
};
use serde_json::Value;

use super::error::InferenceError;
use super::metadata::{TensorMetadata, names};
use crate::geometry::{BoundingBox, Position};

const CHANNELS: usize = 3;
/// The limit for the pixels of a tensor. As JSON, it has about 100 MB.
const PIXELS_MAX: usize = 2048 * 2048;
/// The colour of the bars beside a picture. YOLO models are trained with it.
const GREY: u8 = 114;
/// The mean and the standard deviation of red, green and blue in ImageNet, for values from 0 to 1.
pub(super) const IMAGENET: [(f32, f32); CHANNELS] =
    [(0.485, 0.229), (0.456, 0.224), (0.406, 0.225)];

/// The input of a model.
#[derive(Clone, Debug)]
pub(super) struct Input {
    name: String,
    width: usize,
    height: usize,
    /// True if the tensor has a dimension for the number of pictures.
    has_batch: bool,
    layout: TensorLayout,
    data_type: TensorType,
    values: TensorValues,
    channels: ChannelOrder,
    fit: Fit,
}

/// The place of a picture in the input tensor of a model.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Placement {
    /// The size of the tensor, in pixels.
    pub(super) size: (usize, usize),
    left: usize,
    top: usize,
    width: usize,
    height: usize,
}

impl Placement {
    /// Converts edges in pixels of the tensor to a box of the picture. `None` when it is outside.
    pub(super) fn to_picture(self, [left, top, right, bottom]: [f64; 4]) -> Option<BoundingBox> {
        let (start, end) = (self.position([left, top]), self.position([right, bottom]));
        BoundingBox::from_edges(start.x, start.y, end.x, end.y).within_picture()
    }

    /// The same for a point, which can be outside.
    pub(super) fn position(self, [x, y]: [f64; 2]) -> Position {
        let percent =
            |pixels: f64, start: usize, size: usize| (pixels - start as f64) / size as f64 * 100.0;
        Position { x: percent(x, self.left, self.width), y: percent(y, self.top, self.height) }
    }
}

impl Input {
    /// Combines the settings with the metadata of the model.
    pub(super) fn new(
        settings: Option<&ModelInput>,
        batch_size: usize,
        inputs: &[TensorMetadata],
        is_binary: bool,
    ) -> Result<Input, InferenceError> {
        let settings = settings.cloned().unwrap_or_default();
        let metadata = find_input(&settings, inputs)?;
        let error = |field, what: String| Err(InferenceError::settings(field, what));
        let shape = &metadata.shape;
        let dimensions: [i64; 3] = match shape.as_slice() {
            [] => [-1; 3],
            [a, b, c] | [_, a, b, c] => [*a, *b, *c],
            _ => {
                let what = format!("the shape {shape:?} does not describe an image");
                return error("input.name", what);
            }
        };
        let is_last = dimensions[2] == CHANNELS as i64 && dimensions[0] != CHANNELS as i64;
        let by_shape = if is_last { TensorLayout::Nhwc } else { TensorLayout::Nchw };
        let layout = settings.layout.unwrap_or(by_shape);
        let [channels, height, width] = match layout {
            TensorLayout::Nchw => dimensions,
            TensorLayout::Nhwc => [dimensions[2], dimensions[0], dimensions[1]],
        };
        if 0 < channels && channels != CHANNELS as i64 {
            let what = format!("the model expects the shape {shape:?}; set the other layout");
            return error("input.layout", what);
        }
        let width = size("input.widthPixels", settings.width_pixels, width)?;
        let height = size("input.heightPixels", settings.height_pixels, height)?;
        let pixels = width.saturating_mul(height);
        if PIXELS_MAX < pixels {
            let what = format!("{width} × {height} pixels; use a model with at most {PIXELS_MAX}");
            return error("input", what);
        }
        if PIXELS_MAX < pixels * batch_size {
            let what = format!("{batch_size}; set at most {} for this model", PIXELS_MAX / pixels);
            return error("batchSize", what);
        }
        if 1 < batch_size && !matches!(shape[..], [] | [..0, _, _, _]) {
            let what = format!(
                "the shape {shape:?} has no dynamic batch dimension (-1); remove batchSize"
            );
            return error("batchSize", what);
        }
        let data_type = data_type(settings.data_type, &metadata.datatype)?;
        if data_type == TensorType::Fp16 && !is_binary {
            let what = "the server only reads JSON, which has no FP16; use a model with FP32";
            return error("input.dataType", what.to_owned());
        }
        Ok(Input {
            name: metadata.name,
            width,
            height,
            has_batch: shape.len() != CHANNELS,
            layout,
            data_type,
            values: settings.values.unwrap_or(TensorValues::ZeroToOne),
            channels: settings.channels.unwrap_or(ChannelOrder::Rgb),
            fit: settings.fit.unwrap_or(Fit::Letterbox),
        })
    }

    /// Scales a picture to the size of the tensor. Returns it with one byte for each element, in the order of the tensor.
    pub(super) fn place(&self, picture: &Picture) -> (Placement, Vec<u8>) {
        let (mut width, mut height) = (self.width, self.height);
        if self.fit == Fit::Letterbox {
            let (x, y) = (width * picture.height, height * picture.width);
            let part = |whole: usize, part: usize, of: usize| {
                ((whole * part + of / 2) / of.max(1)).clamp(1, whole)
            };
            (width, height) = (part(width, y, x.max(y)), part(height, x, x.max(y)));
        }
        let (left, top) = ((self.width - width) / 2, (self.height - height) / 2);
        let size = (self.width, self.height);
        let placement = Placement { size, left, top, width, height };
        let rgb = picture.resampled(width, height);
        let (step, plane) = match self.layout {
            TensorLayout::Nchw => (1, self.width * self.height),
            TensorLayout::Nhwc => (CHANNELS, 1),
        };
        let mut pixels = vec![GREY; self.width * self.height * CHANNELS];
        for (row, line) in rgb.pixels.chunks_exact(width * CHANNELS).enumerate() {
            for (column, colours) in line.as_chunks::<CHANNELS>().0.iter().enumerate() {
                let at = ((top + row) * self.width + left + column) * step;
                for (channel, colour) in colours.iter().enumerate() {
                    pixels[at + self.position(channel) * plane] = *colour;
                }
            }
        }
        (placement, pixels)
    }

    /// Converts between the order of the colours in a picture and in the tensor.
    fn position(&self, channel: usize) -> usize {
        match self.channels {
            ChannelOrder::Rgb => channel,
            ChannelOrder::Bgr => CHANNELS - 1 - channel,
        }
    }

    /// The values of all possible bytes, for each channel of the tensor.
    fn levels(&self) -> [Vec<f32>; CHANNELS] {
        [0, 1, 2].map(|channel| {
            let (mean, deviation) = IMAGENET[self.position(channel)];
            let level = |byte: u8| match self.values {
                _ if self.data_type == TensorType::Uint8 => f32::from(byte),
                TensorValues::ZeroTo255 => f32::from(byte),
                TensorValues::ZeroToOne => f32::from(byte) / 255.0,
                TensorValues::MinusOneToOne => f32::from(byte) / 127.5 - 1.0,
                TensorValues::ImageNet => (f32::from(byte) / 255.0 - mean) / deviation,
            };
            (0..=u8::MAX).map(level).collect()
        })
    }

    /// The channel of each element, in the order of the tensor.
    fn channel(&self, at: usize) -> usize {
        match self.layout {
            TensorLayout::Nchw => at / (self.width * self.height) % CHANNELS,
            TensorLayout::Nhwc => at % CHANNELS,
        }
    }

    pub(super) fn to_bytes(&self, pixels: &[u8]) -> Vec<u8> {
        match self.data_type {
            TensorType::Uint8 => pixels.to_vec(),
            TensorType::Fp16 => self.encode(pixels, |it| f16::from_f32(it).to_le_bytes()),
            TensorType::Fp32 => self.encode(pixels, f32::to_le_bytes),
        }
    }

    fn encode<const N: usize>(&self, pixels: &[u8], encode: fn(f32) -> [u8; N]) -> Vec<u8> {
        let levels = self.levels().map(|it| std::array::from_fn::<_, 256, _>(|at| encode(it[at])));
        // This many elements in a row have the same channel.
        let run = if self.layout == TensorLayout::Nchw { self.width * self.height } else { 1 };
        let mut elements = Vec::with_capacity(pixels.len());
        for (bytes, levels) in pixels.chunks(run).zip(levels.iter().cycle()) {
            elements.extend(bytes.iter().map(|byte| levels[usize::from(*byte)]));
        }
        elements.into_flattened()
    }

    /// Writes a JSON list.
    pub(super) fn to_json(&self, pixels: &[u8]) -> String {
        // Four decimals tell all bytes apart.
        let text = |value: f32| ((f64::from(value) * 10_000.0).round() / 10_000.0).to_string();
        let levels = self.levels().map(|levels| levels.into_iter().map(text).collect::<Vec<_>>());
        let mut list = String::with_capacity(pixels.len() * 7);
        for (at, byte) in pixels.iter().enumerate() {
            list.push(if at == 0 { '[' } else { ',' });
            list.push_str(&levels[self.channel(at)][usize::from(*byte)]);
        }
        list + "]"
    }

    /// The name, the type and the shape of the tensor with this number of pictures.
    pub(super) fn metadata(&self, pictures: usize) -> TensorMetadata {
        let picture = match self.layout {
            TensorLayout::Nchw => [CHANNELS, self.height, self.width],
            TensorLayout::Nhwc => [self.height, self.width, CHANNELS],
        };
        let shape = self.has_batch.then_some(pictures).into_iter().chain(picture);
        TensorMetadata {
            name: self.name.clone(),
            datatype: type_name(self.data_type).to_owned(),
            shape: shape.map(|size| size as i64).collect(),
        }
    }

    /// Writes the JSON object of the tensor. `data` is the field that has or announces its elements.
    pub(super) fn describe(&self, pictures: usize, data: &str) -> String {
        let TensorMetadata { name, datatype, shape } = self.metadata(pictures);
        let (name, shape) = (Value::from(name), Value::from(shape));
        format!("{{\"name\":{name},\"shape\":{shape},\"datatype\":\"{datatype}\",{data}}}")
    }
}

fn find_input(
    settings: &ModelInput,
    inputs: &[TensorMetadata],
) -> Result<TensorMetadata, InferenceError> {
    let error = |what: String| Err(InferenceError::settings("input.name", what));
    match (&settings.name, inputs) {
        // Some servers do not know the inputs of a model.
        (Some(name), []) => {
            Ok(TensorMetadata { name: name.clone(), datatype: String::new(), shape: Vec::new() })
        }
        (None, []) => error("the server does not know the model's inputs; set the name".to_owned()),
        (None, [only]) => Ok(only.clone()),
        (None, _) => error(format!("the model has several inputs; set one of {}", names(inputs))),
        (Some(name), _) => match inputs.iter().find(|input| input.name == *name) {
            Some(input) => Ok(input.clone()),
            None => error(format!("{name:?} is not an input of the model; set {}", names(inputs))),
        },
    }
}

/// A size by the settings or by the model. The model accepts any if its own is below 0.
fn size(field: &'static str, set: Option<u32>, expected: i64) -> Result<usize, InferenceError> {
    let what = match (set.map(i64::from), usize::try_from(expected).ok().filter(|it| 0 < *it)) {
        (Some(set), Some(expected)) if set != expected as i64 => {
            format!("{set}; the model expects {expected}, so remove the field")
        }
        (_, Some(expected)) => return Ok(expected),
        (Some(set), None) if 0 < set => return Ok(set as usize),
        _ => "the model accepts any size; set the size in pixels".to_owned(),
    };
    Err(InferenceError::settings(field, what))
}

fn type_name(data_type: TensorType) -> &'static str {
    match data_type {
        TensorType::Uint8 => "UINT8",
        TensorType::Fp16 => "FP16",
        TensorType::Fp32 => "FP32",
    }
}

fn data_type(set: Option<TensorType>, expected: &str) -> Result<TensorType, InferenceError> {
    let all = [TensorType::Uint8, TensorType::Fp16, TensorType::Fp32];
    let known = all.into_iter().find(|it| type_name(*it) == expected);
    let what = match (set, known) {
        (set, _) if expected.is_empty() => return Ok(set.unwrap_or(TensorType::Fp32)),
        (_, None) => format!("the model expects {expected}; use a model with UINT8, FP16 or FP32"),
        (Some(set), Some(known)) if set != known => {
            format!("{}; the model expects {expected}, so remove the field", type_name(set))
        }
        (_, Some(known)) => return Ok(known),
    };
    Err(InferenceError::settings("input.dataType", what))
}
