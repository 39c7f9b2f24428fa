//! What the files of a model say about its labels and its input.

use std::collections::BTreeMap;

use resources::video_stream::{Fit, TensorValues};
use serde::Deserialize;

use super::error::InferenceError;
use super::input::IMAGENET;

/// ImageNet has about 22,000 classes.
const LABELS_MAX: usize = 30_000;
const LABEL_CHARACTERS_MAX: usize = 128;

/// The labels of the data set COCO, in the order of YOLO models.
pub(super) const COCO: &str = "person,bicycle,car,motorcycle,airplane,bus,train,truck,boat,traffic light,fire hydrant,\
    stop sign,parking meter,bench,bird,cat,dog,horse,sheep,cow,elephant,bear,zebra,giraffe,backpack,umbrella,handbag,tie,\
    suitcase,frisbee,skis,snowboard,sports ball,kite,baseball bat,baseball glove,skateboard,surfboard,tennis racket,bottle,\
    wine glass,cup,fork,knife,spoon,bowl,banana,apple,sandwich,orange,broccoli,carrot,hot dog,pizza,donut,cake,chair,couch,\
    potted plant,bed,dining table,toilet,tv,laptop,mouse,remote,keyboard,cell phone,microwave,oven,toaster,sink,\
    refrigerator,book,clock,vase,scissors,teddy bear,hair drier,toothbrush";

/// The files of Hugging Face's libraries beside an ONNX file.
#[derive(Clone, Debug, Default)]
pub struct Description {
    pub(super) labels: Option<Vec<String>>,
    pub(super) preprocessor: Option<Preprocessor>,
}

#[derive(Deserialize)]
#[serde(expecting = "a JSON object")]
struct Config {
    id2label: Option<BTreeMap<usize, String>>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(expecting = "a JSON object")]
pub(super) struct Preprocessor {
    size: Option<Size>,
    /// The longest side, in older files.
    max_size: Option<u32>,
    do_rescale: Option<bool>,
    do_normalize: Option<bool>,
    image_mean: Option<[f32; 3]>,
    image_std: Option<[f32; 3]>,
    do_pad: Option<bool>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(untagged)]
enum Size {
    Exact { width: u32, height: u32 },
    Sides { shortest_edge: Option<u32>, longest_edge: Option<u32> },
    ShortestSide(u32),
}

impl Description {
    /// The names of the files, in the order of [`Description::parse`].
    pub const FILES: [&str; 2] = ["config.json", "preprocessor_config.json"];
    /// The limit for each file.
    pub const BYTES_MAX: u64 = 4 << 20;

    /// Reads those of the files that exist.
    ///
    /// # Errors
    /// A file is damaged.
    pub fn parse([config, preprocessor]: [Option<Vec<u8>>; 2]) -> Result<Description, String> {
        let damaged = |at: usize| move |why| format!("{} cannot be read: {why}", Self::FILES[at]);
        let config = config.map(|it| serde_json::from_slice::<Config>(&it).map_err(damaged(0)));
        let preprocessor = preprocessor.map(|it| serde_json::from_slice(&it).map_err(damaged(1)));
        let labels = config.transpose()?.and_then(|config| in_order(&config.id2label?));
        Ok(Description { labels, preprocessor: preprocessor.transpose()? })
    }
}

/// Reads the metadata `names` that Ultralytics writes into ONNX files: a dictionary of Python, as in `{0: 'cat', 1: "dog's"}`.
pub(super) fn parse_names(text: &str) -> Option<Vec<String>> {
    let mut rest = text.trim().strip_prefix('{')?.strip_suffix('}')?;
    let mut labels = BTreeMap::new();
    while let Some((key, value)) = rest.split_once(':') {
        let value = value.trim_start();
        let quote = value.chars().next().filter(|it| ['\'', '"'].contains(it))?;
        let (label, after) = value[1..].split_once(quote)?;
        labels.insert(key.trim_matches([' ', ',', '\'', '"']).parse().ok()?, label.to_owned());
        rest = after;
    }
    in_order(&labels)
}

/// A class without a label gets its number. Labels go into logs, so they lose their control characters.
fn in_order(labels: &BTreeMap<usize, String>) -> Option<Vec<String>> {
    let last = labels.keys().next_back().filter(|last| **last < LABELS_MAX)?;
    let label = |class: usize| match labels.get(&class) {
        Some(label) => {
            label.chars().filter(|it| !it.is_control()).take(LABEL_CHARACTERS_MAX).collect()
        }
        None => class.to_string(),
    };
    Some((0..=*last).map(label).collect())
}

impl Preprocessor {
    /// The width and the height to which a picture of this size is scaled.
    pub(super) fn size(&self, (width, height): (usize, usize)) -> Option<(u32, u32)> {
        let (shortest, longest) = match self.size? {
            Size::Exact { width, height } => return Some((width, height)),
            Size::Sides { shortest_edge, longest_edge } => (shortest_edge, longest_edge),
            Size::ShortestSide(side) => (Some(side), self.max_size),
        };
        let factor = |side: Option<u32>, of: usize| side.map(|side| f64::from(side) / of as f64);
        let factors = [factor(shortest, width.min(height)), factor(longest, width.max(height))];
        let factor = factors.into_iter().flatten().reduce(f64::min)?;
        // Fractions are cut off, but not the error of a division.
        let scaled = |side: usize| ((side as f64 * factor + 1e-6) as u32).max(1);
        Some((scaled(width), scaled(height)))
    }

    pub(super) fn fit(&self) -> Fit {
        let has_bars = matches!(self.size, Some(Size::Sides { shortest_edge: None, .. }));
        if has_bars && self.do_pad == Some(true) { Fit::Letterbox } else { Fit::Stretch }
    }

    pub(super) fn values(&self) -> Result<TensorValues, InferenceError> {
        let is_rescaled = self.do_rescale != Some(false);
        let statistics = self.image_mean.zip(self.image_std);
        let Some((mean, deviation)) = statistics.filter(|_| self.do_normalize != Some(false))
        else {
            return Ok(if is_rescaled { TensorValues::ZeroToOne } else { TensorValues::ZeroTo255 });
        };
        let is_near = |known: &[(f32, f32); 3]| {
            let pairs = known.iter().zip(mean.iter().zip(&deviation));
            pairs.into_iter().all(|(a, b)| (a.0 - b.0).abs() + (a.1 - b.1).abs() < 0.001)
        };
        let known = [
            (IMAGENET, TensorValues::ImageNet),
            ([(0.5, 0.5); 3], TensorValues::MinusOneToOne),
            ([(0.0, 1.0); 3], TensorValues::ZeroToOne),
        ];
        let found = known.into_iter().find(|(known, _)| is_rescaled && is_near(known));
        found.map(|(_, values)| values).ok_or_else(|| {
            let what = format!(
                "the model's files name the mean {mean:?} and the deviation {deviation:?}, which Leat does not have; \
                 set the nearest values"
            );
            InferenceError::settings("input.values", what)
        })
    }
}
