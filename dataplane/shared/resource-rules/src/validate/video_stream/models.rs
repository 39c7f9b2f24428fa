//! The rules for the models of detectors.

use resources::video_stream::{
    HuggingFaceModel, ModelDetector, ModelInput, ModelOutput, ModelOutputFormat, MotionDetector,
    OpenInferenceDetector, TensorType,
};

use crate::validate::Refusals;

pub(super) fn check_local(path: &str, model: &ModelDetector, refusals: &mut Refusals) {
    refusals.refuse_if(
        model.path.is_some() && model.hugging_face.is_some(),
        &format!("{path}.path"),
        "set this or huggingFace, not both",
    );
    check_gate(path, model.motion.as_ref(), model.always, refusals);
    model.hugging_face.iter().for_each(|hub| check_hub(path, hub, refusals));
    check_classes(path, model.classes.as_deref(), model.labels.as_deref(), refusals);
    model.input.iter().for_each(|input| check_input(path, input, refusals));
    model.output.iter().for_each(|output| check_output(path, output, refusals));
}

pub(super) fn check_served(path: &str, model: &OpenInferenceDetector, refusals: &mut Refusals) {
    check_classes(path, model.classes.as_deref(), model.labels.as_deref(), refusals);
    model.input.iter().for_each(|input| check_input(path, input, refusals));
    model.output.iter().for_each(|output| check_output(path, output, refusals));
}

/// Checks the fields that decide which pictures are analysed.
pub(super) fn check_gate(
    path: &str,
    motion: Option<&MotionDetector>,
    always: Option<bool>,
    refusals: &mut Refusals,
) {
    refusals.refuse_if(
        motion.is_some() && always == Some(true),
        &format!("{path}.motion"),
        "has no effect with always: true; remove one of both",
    );
    motion.iter().for_each(|motion| super::check_motion(path, motion, refusals));
}

pub(crate) fn check_hub(path: &str, hub: &HuggingFaceModel, refusals: &mut Refusals) {
    refusals.refuse_if(
        hub.endpoint.as_ref().is_some_and(|url| url.contains(['@', '?', '#'])),
        &format!("{path}.huggingFace.endpoint"),
        "has a password, a query or a fragment; write it as https://HOST/PATH",
    );
}

fn check_classes(
    path: &str,
    classes: Option<&[String]>,
    labels: Option<&[String]>,
    refusals: &mut Refusals,
) {
    let labels = labels.unwrap_or_default();
    for (at, class) in classes.unwrap_or_default().iter().enumerate() {
        if !labels.is_empty() && !labels.contains(class) {
            let what =
                format!("{class:?} is not in labels; add it to labels, or remove it from classes");
            refusals.refuse(format!("{path}.classes[{at}]"), what);
        }
    }
}

pub(crate) fn check_input(path: &str, input: &ModelInput, refusals: &mut Refusals) {
    refusals.refuse_if(
        input.values.is_some() && input.data_type == Some(TensorType::Uint8),
        &format!("{path}.input.values"),
        "is for FP16 and FP32, UINT8 always has values from 0 to 255; remove it",
    );
}

fn check_output(path: &str, output: &ModelOutput, refusals: &mut Refusals) {
    let format = output.format.unwrap_or(ModelOutputFormat::Yolo);
    let is_three = format == ModelOutputFormat::BoxesScoresClasses;
    let is_detr = format == ModelOutputFormat::Detr;
    for (name, value) in
        [("scoresName", &output.scores_name), ("classesName", &output.classes_name)]
    {
        refusals.refuse_if(
            is_three != value.is_some() && !(is_detr && name == "scoresName"),
            &format!("{path}.output.{name}"),
            "goes with format BoxesScoresClasses; set both or neither",
        );
    }
    refusals.refuse_if(
        output.corner_order.is_some() && !is_three && format != ModelOutputFormat::Rows,
        &format!("{path}.output.cornerOrder"),
        "is for formats BoxesScoresClasses and Rows; remove it",
    );
}
