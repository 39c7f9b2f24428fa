//! Finds the output tensors of a model, and reads candidates for objects from them.

use resources::video_stream::{CornerOrder, ModelOutput, ModelOutputFormat};

use super::error::InferenceError;
use super::grid;
use super::input::Placement;
use super::metadata::{TensorMetadata, names};
use super::objects::{Candidate, Selection};
use super::tensor::Tensor;
use crate::object::DetectedObject;

const BOXES: &str = "output.boxesName";
const SCORES: &str = "output.scoresName";
const CLASSES: &str = "output.classesName";

/// The output of a model.
#[derive(Clone, Debug)]
pub(super) struct Output {
    format: ModelOutputFormat,
    corners: CornerOrder,
    /// The name of the tensor with the boxes, or with the whole output. The first one when not known.
    boxes: Option<String>,
    scores: Option<String>,
    classes: Option<String>,
    pub(super) selection: Selection,
}

impl Output {
    pub(super) fn new(
        output: ModelOutput,
        selection: Selection,
        outputs: &[TensorMetadata],
    ) -> Result<Output, InferenceError> {
        let ModelOutput { boxes_name, scores_name, classes_name, .. } = output;
        let format = output.format.unwrap_or(ModelOutputFormat::Yolo);
        let is_detr = format == ModelOutputFormat::Detr;
        let usual = |name: &str| is_detr.then(|| name.to_owned());
        let boxes = boxes_name.or_else(|| usual("pred_boxes"));
        let first = || outputs.first().map(|output| output.name.clone());
        let found = Output {
            format,
            corners: output.corner_order.unwrap_or(CornerOrder::Xy),
            boxes: boxes.or_else(first),
            scores: scores_name.or_else(|| usual("logits")),
            classes: classes_name,
            selection,
        };
        let fields = [(BOXES, &found.boxes), (SCORES, &found.scores), (CLASSES, &found.classes)];
        for (field, name) in fields {
            let is_known = |name: &String| outputs.iter().any(|output| output.name == *name);
            if let Some(name) = name.as_ref().filter(|name| !outputs.is_empty() && !is_known(name))
            {
                let what = format!(
                    "{name:?} is not an output of the model; set one of {}",
                    names(outputs)
                );
                return Err(InferenceError::settings(field, what));
            }
        }
        Ok(found)
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.boxes.iter().chain(&self.scores).chain(&self.classes)
    }

    pub(super) fn objects(
        &self,
        placement: &Placement,
        tensors: &[Tensor],
    ) -> Result<Vec<DetectedObject>, InferenceError> {
        let whole = match &self.boxes {
            Some(name) => find(tensors, name)?,
            None => tensors.first().ok_or_else(|| InferenceError::response("it has no output"))?,
        };
        let named = |name: &Option<String>, field| match name {
            Some(name) => find(tensors, name),
            None => {
                Err(InferenceError::settings(field, "the format needs this tensor; set its name"))
            }
        };
        let candidates = match self.format {
            ModelOutputFormat::Classification => return Ok(self.selection.classify(&whole.values)),
            ModelOutputFormat::Yolo => self.read_yolo(whole, placement.size)?,
            ModelOutputFormat::Rows => self.read_rows(whole)?,
            ModelOutputFormat::Detr => self.read_detr(whole, named(&self.scores, SCORES)?)?,
            ModelOutputFormat::BoxesScoresClasses => {
                let (scores, classes) =
                    (named(&self.scores, SCORES)?, named(&self.classes, CLASSES)?);
                self.read_separate(whole, scores, classes)?
            }
        };
        Ok(self.selection.select(placement, candidates))
    }

    /// YOLOv8 and later have a column for each candidate: centre, size, and a score for each class. YOLOv5 and YOLOX have a row
    /// for each, with a score for the box before those of the classes. The number of labels tells whether it is there.
    fn read_yolo(
        &self,
        tensor: &Tensor,
        input: (usize, usize),
    ) -> Result<Vec<Candidate>, InferenceError> {
        let (rows, columns) = matrix(tensor)?;
        let labels = self.selection.label_count();
        let is_exact = |size: usize| labels.is_some_and(|it| size == 4 + it || size == 5 + it);
        let is_column = match (is_exact(rows), is_exact(columns)) {
            (true, false) => true,
            (false, true) => false,
            _ => rows < columns,
        };
        let (fields, count) = if is_column { (rows, columns) } else { (columns, rows) };
        // Models that also find outlines or joints have more fields after the scores.
        let classes = labels.unwrap_or(fields.saturating_sub(4));
        if classes == 0 || fields < 4 + classes {
            let what = format!(
                "output {:?} has the shape {:?}, without scores for {classes} classes; correct format and labels",
                tensor.name, tensor.shape
            );
            return Err(InferenceError::settings("output.format", what));
        }
        let has_box_score = labels.is_some() && fields == 5 + classes;
        let scores_at = if has_box_score { 5 } else { 4 };
        let value = |at: usize, field: usize| match is_column {
            true => tensor.values[field * columns + at],
            false => tensor.values[at * columns + field],
        };
        let mut boxes: Vec<_> = (0..count).map(|at| [0, 1, 2, 3].map(|it| value(at, it))).collect();
        if !is_column {
            grid::decode(&mut boxes, input);
        }
        let candidate = |at: usize| {
            let value = |field: usize| value(at, field);
            let scores = (0..classes).map(|class| (value(scores_at + class), class));
            let (score, class) = scores.max_by(|a, b| a.0.total_cmp(&b.0))?;
            let confidence = if has_box_score { score * value(4) } else { score };
            let candidate = Candidate { class, confidence, edges: from_centre(boxes[at]) };
            self.selection.is_certain(confidence).then_some(candidate)
        };
        Ok((0..count).filter_map(candidate).collect())
    }

    /// A row has the corners, the score and the class of an object.
    fn read_rows(&self, tensor: &Tensor) -> Result<Vec<Candidate>, InferenceError> {
        let rows = rows::<6>(tensor)?;
        let candidate = |[a, b, c, d, confidence, class]: &[f32; 6]| {
            let edges = self.edges([*a, *b, *c, *d]);
            Candidate { class: class.max(0.0) as usize, confidence: *confidence, edges }
        };
        Ok(rows.iter().map(candidate).collect())
    }

    fn read_separate(
        &self,
        boxes: &Tensor,
        scores: &Tensor,
        classes: &Tensor,
    ) -> Result<Vec<Candidate>, InferenceError> {
        let rows = rows::<4>(boxes)?;
        if rows.len() != scores.values.len() || rows.len() != classes.values.len() {
            let (scores, classes) = (scores.values.len(), classes.values.len());
            let what = format!("{} boxes, {scores} scores and {classes} classes", rows.len());
            return Err(InferenceError::response(what));
        }
        let numbers = scores.values.iter().zip(&classes.values);
        let candidate = |(corners, (confidence, class)): (&[f32; 4], (&f32, &f32))| Candidate {
            class: class.max(0.0) as usize,
            confidence: *confidence,
            edges: self.edges(*corners),
        };
        Ok(rows.iter().zip(numbers).map(candidate).collect())
    }

    /// The last class of DETR is "nothing". Its relatives have none, and a separate probability for each class.
    fn read_detr(&self, boxes: &Tensor, logits: &Tensor) -> Result<Vec<Candidate>, InferenceError> {
        let rows = rows::<4>(boxes)?;
        let (count, classes) = matrix(logits)?;
        if rows.len() != count || classes < 2 {
            let what = format!("{} boxes, and logits of the shape {:?}", rows.len(), logits.shape);
            return Err(InferenceError::response(what));
        }
        let has_nothing = self.selection.label_count() != Some(classes);
        let candidate = |(row, logits): (&[f32; 4], &[f32])| {
            let objects = if has_nothing { &logits[..classes - 1] } else { logits };
            let scores = objects.iter().enumerate();
            let (class, best) = scores.max_by(|a, b| a.1.total_cmp(b.1))?;
            let others: f32 = match has_nothing {
                true => logits.iter().map(|logit| (logit - best).exp()).sum(),
                false => 1.0 + (-best).exp(),
            };
            Some(Candidate { class, confidence: 1.0 / others, edges: from_centre(*row) })
        };
        Ok(rows.iter().zip(logits.values.chunks_exact(classes)).filter_map(candidate).collect())
    }

    fn edges(&self, [a, b, c, d]: [f32; 4]) -> [f32; 4] {
        match self.corners {
            CornerOrder::Xy => [a, b, c, d],
            CornerOrder::Yx => [b, a, d, c],
        }
    }
}

fn find<'a>(tensors: &'a [Tensor], name: &str) -> Result<&'a Tensor, InferenceError> {
    let found = tensors.iter().find(|tensor| tensor.name == name);
    found.ok_or_else(|| InferenceError::response(format!("it has no output {name:?}")))
}

/// The edges left, top, right and bottom.
fn from_centre([x, y, width, height]: [f32; 4]) -> [f32; 4] {
    [x - width / 2.0, y - height / 2.0, x + width / 2.0, y + height / 2.0]
}

/// The last two dimensions of a tensor. The others must be 1, because a request has one picture.
fn matrix(tensor: &Tensor) -> Result<(usize, usize), InferenceError> {
    match tensor.shape.as_slice() {
        [others @ .., rows, columns] if others.iter().all(|it| *it == 1) => Ok((*rows, *columns)),
        shape => {
            let what = format!(
                "output {:?} has the shape {shape:?}, which does not match output.format",
                tensor.name
            );
            Err(InferenceError::settings("output.format", what))
        }
    }
}

/// The rows of a tensor with `N` columns.
fn rows<const N: usize>(tensor: &Tensor) -> Result<&[[f32; N]], InferenceError> {
    let (_, columns) = matrix(tensor)?;
    if columns != N && !tensor.values.is_empty() {
        let what = format!(
            "output {:?} has {columns} numbers for each object; this format has {N}",
            tensor.name
        );
        return Err(InferenceError::settings("output.format", what));
    }
    Ok(tensor.values.as_chunks().0)
}
