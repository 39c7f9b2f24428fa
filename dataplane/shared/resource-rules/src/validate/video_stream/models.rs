//! The rules for the models of detectors.

use resources::video_stream::{
    ModelDetector, ModelInput, ModelOutput, ModelOutputFormat, OpenInferenceDetector, TensorType,
};

use crate::validate::Refusals;

pub(super) fn check_local(path: &str, model: &ModelDetector, refusals: &mut Refusals) {
    refusals.refuse_if(
        model.path.is_some() && model.hugging_face.is_some(),
        &format!("{path}.path"),
        "set this or huggingFace, not both",
    );
    refusals.refuse_if(
        model.motion.is_some() && model.always == Some(true),
        &format!("{path}.motion"),
        "has no effect with always: true; remove one of both",
    );
    let endpoint = model.hugging_face.as_ref().and_then(|it| it.endpoint.as_ref());
    refusals.refuse_if(
        endpoint.is_some_and(|url| url.contains(['@', '?', '#'])),
        &format!("{path}.huggingFace.endpoint"),
        "has a password, a query or a fragment; write it as https://HOST/PATH",
    );
    model.motion.iter().for_each(|motion| super::check_motion(path, motion, refusals));
    check_classes(path, model.classes.as_deref(), model.labels.as_deref(), refusals);
    model.input.iter().for_each(|input| check_input(path, input, refusals));
    model.output.iter().for_each(|output| check_output(path, output, refusals));
}

pub(super) fn check_served(path: &str, model: &OpenInferenceDetector, refusals: &mut Refusals) {
    check_classes(path, model.classes.as_deref(), model.labels.as_deref(), refusals);
    model.input.iter().for_each(|input| check_input(path, input, refusals));
    model.output.iter().for_each(|output| check_output(path, output, refusals));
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

fn check_input(path: &str, input: &ModelInput, refusals: &mut Refusals) {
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
