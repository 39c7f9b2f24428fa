//! Requests and responses with small tensors.

use pictures::Picture;
use serde_json::{Value, json};

use super::*;
use crate::{BoundingBox, DetectedObject};

const TRITON: &str =
    r#"{"name": "triton", "extensions": ["classification", "binary_tensor_data"]}"#;

fn endpoint(settings: Value) -> Endpoint {
    let mut all = json!({"url": "http://triton:8000", "model": "yolo"});
    all.as_object_mut().unwrap().extend(settings.as_object().unwrap().clone());
    Endpoint::new(&serde_json::from_value(all).unwrap())
}

/// Metadata of a model with one input.
fn metadata(datatype: &str, shape: &[i64], outputs: &[&str]) -> String {
    let output = |name: &&str| json!({"name": name, "datatype": "FP32", "shape": [-1]});
    let outputs: Vec<Value> = outputs.iter().map(output).collect();
    let input = json!({"name": "images", "datatype": datatype, "shape": shape});
    json!({"name": "yolo", "platform": "onnx", "inputs": [input], "outputs": outputs}).to_string()
}

fn connect(settings: Value, server: &str, metadata: &str) -> Result<Model, InferenceError> {
    let endpoint = endpoint(settings);
    endpoint.connect(endpoint.describe(server.as_bytes(), metadata.as_bytes())?)
}

impl Model {
    fn read_body(
        &self,
        placements: &[Placement],
        json_length: Option<usize>,
        body: &[u8],
    ) -> Result<Vec<Vec<DetectedObject>>, InferenceError> {
        self.read(placements, &read_tensors(json_length, body)?)
    }
}

/// A picture of 4 × 2 pixels with a black left and a white right half.
fn picture() -> Picture {
    Picture {
        width: 4,
        height: 2,
        y: [16, 16, 235, 235].repeat(2),
        u: vec![128; 2],
        v: vec![128; 2],
        colours: Default::default(),
    }
}

#[test]
fn names_are_encoded_in_paths() {
    let endpoint = endpoint(json!({"model": "a/b c", "modelVersion": "2"}));
    assert_eq!(endpoint.model_path(), "v2/models/a%2Fb%20c/versions/2");
}

#[test]
fn a_json_request_has_the_picture_between_bars() {
    let model = connect(json!({}), "", &metadata("FP32", &[-1, 3, 4, 4], &["out"])).unwrap();
    let request = model.request(&[picture()]);
    assert_eq!((request.path.as_str(), request.json_length), ("v2/models/yolo/infer", None));
    let body: Value = serde_json::from_slice(&request.body).unwrap();
    let bar = vec![json!(0.4471); 4];
    let row = [0, 0, 1, 1].map(Value::from).to_vec();
    let channel = [bar.clone(), row.clone(), row, bar].concat();
    let data = [channel.clone(), channel.clone(), channel].concat();
    assert_eq!(
        body,
        json!({
            "inputs": [{"name": "images", "shape": [1, 3, 4, 4], "datatype": "FP32", "data": data}],
            "outputs": [{"name": "out"}],
        })
    );
}

#[test]
fn a_binary_request_has_the_tensor_after_the_json() {
    let check = |settings: Value, datatype: &str, shape: &[i64], want: &[u8]| {
        let model = connect(settings, TRITON, &metadata(datatype, shape, &["out"])).unwrap();
        // It has the size of the tensor, because scaling would mix black and white.
        let request = model.request(&[picture().scaled(2, 1)]);
        let (json, tensor) = request.body.split_at(request.json_length.unwrap());
        let json: Value = serde_json::from_slice(json).unwrap();
        assert_eq!(json["inputs"][0]["parameters"]["binary_data_size"], tensor.len());
        assert_eq!(json["outputs"][0]["parameters"]["binary_data"], true);
        assert_eq!(tensor, want);
    };
    // Rows, then channels, without a dimension for the number of pictures.
    check(json!({"input": {"fit": "Stretch"}}), "UINT8", &[1, 2, 3], &[0, 0, 0, 255, 255, 255]);
    let one = half::f16::ONE.to_le_bytes();
    let fp16 = [[0, 0], one].concat().repeat(3);
    check(json!({"input": {"fit": "Stretch"}}), "FP16", &[1, 3, 1, 2], &fp16);
    // ImageNet's white in the order blue, green, red.
    let values = json!({"input": {"fit": "Stretch", "values": "ImageNet", "channels": "BGR"}});
    let white = [(1.0 - 0.406) / 0.225, (1.0 - 0.456) / 0.224, (1.0 - 0.485) / 0.229_f32];
    let black = [-0.406 / 0.225, -0.456 / 0.224, -0.485 / 0.229_f32];
    let all = black.into_iter().chain(white).flat_map(f32::to_le_bytes).collect::<Vec<u8>>();
    check(values, "FP32", &[1, 1, 2, 3], &all);
}

#[test]
fn settings_must_fit_the_model() {
    let check = |settings: Value, datatype: &str, shape: &[i64], want: &str| {
        let error = connect(settings, "", &metadata(datatype, shape, &["a", "b"])).unwrap_err();
        assert_eq!(error.to_string(), want);
    };
    let any = [-1, 3, -1, -1];
    check(
        json!({}),
        "FP32",
        &any,
        "openInference.input.widthPixels: the model accepts any size; set the size in pixels",
    );
    check(
        json!({"input": {"widthPixels": 640}}),
        "FP32",
        &[1, 3, 416, 416],
        "openInference.input.widthPixels: 640; the model expects 416, so remove the field",
    );
    check(
        json!({}),
        "FP32",
        &[1, 3, 100_000, 100_000],
        "openInference.input: 100000 × 100000 pixels; use a model with at most 4194304",
    );
    check(
        json!({"input": {"dataType": "UINT8"}}),
        "FP32",
        &[1, 3, 4, 4],
        "openInference.input.dataType: UINT8; the model expects FP32, so remove the field",
    );
    check(
        json!({}),
        "FP16",
        &[1, 3, 4, 4],
        "openInference.input.dataType: the server only reads JSON, which has no FP16; use a model with FP32",
    );
    check(
        json!({"output": {"boxesName": "c"}}),
        "FP32",
        &[1, 3, 4, 4],
        "openInference.output.boxesName: \"c\" is not an output of the model; set one of a, b",
    );
    let error = connect(json!({}), "", r#"{"error": "unknown model"}"#).unwrap_err();
    assert_eq!(error.to_string(), "the inference server reports: unknown model");
}

/// Reads a response to a picture of 4 × 2 pixels in a tensor of 100 × 100. The picture is between 25 and 75 of the height.
fn read(settings: Value, outputs: Value) -> Result<Vec<DetectedObject>, InferenceError> {
    let model = connect(settings, "", &metadata("FP32", &[1, 3, 100, 100], &[]))?;
    let placements = model.request(&[picture()]).placements;
    model
        .read_body(&placements, None, json!({"outputs": outputs}).to_string().as_bytes())
        .map(|found| found.concat())
}

fn output(name: &str, shape: &[usize], data: Value) -> Value {
    json!({"name": name, "datatype": "FP32", "shape": shape, "data": data})
}

/// Checks objects with their boxes in whole percent.
fn check(settings: Value, outputs: Value, want: &[(&str, f64, [f64; 4])]) {
    let objects = read(settings, outputs).unwrap();
    let got: Vec<_> = objects
        .iter()
        .map(|object| {
            let BoundingBox { left, top, width, height } = object.bounds;
            let edges = [left, top, width, height].map(f64::round);
            (object.class.as_str(), object.confidence_percent.unwrap().round(), edges)
        })
        .collect();
    assert_eq!(got, want);
}

/// The left upper quarter of the picture.
const QUARTER: [f64; 4] = [0.0, 0.0, 50.0, 50.0];

#[test]
fn yolo_has_columns_or_rows() {
    // Columns: x, y, width, height, cat, dog. The second candidate is a duplicate, the third has no certain class.
    let columns = json!([
        [25.0, 26.0, 25.0],
        [37.5, 37.5, 60.0],
        [50.0, 50.0, 10.0],
        [25.0, 25.0, 10.0],
        [0.1, 0.0, 0.4],
        [0.9, 0.8, 0.3]
    ]);
    let labels = json!({"labels": ["cat", "dog"]});
    check(labels.clone(), json!([output("o", &[1, 6, 3], columns)]), &[("dog", 90.0, QUARTER)]);
    // Rows with a score for the box, as the number of labels tells.
    let rows =
        json!([25.0, 37.5, 50.0, 25.0, 0.9, 0.1, 0.8, 25.0, 37.5, 50.0, 25.0, 0.5, 0.9, 0.0]);
    check(labels, json!([output("o", &[1, 2, 7], rows)]), &[("dog", 72.0, QUARTER)]);
    // Without labels, classes are numbers. Coordinates can be parts of the tensor's size.
    let parts = json!([[0.25], [0.375], [0.5], [0.25], [0.1], [0.6], [0.2]]);
    let outputs = json!([output("o", &[1, 7, 1], parts)]);
    check(json!({"labels": ["a", "b", "c"]}), outputs.clone(), &[("b", 60.0, QUARTER)]);
    check(json!({"labels": ["a", "b", "c"], "classes": ["a"]}), outputs, &[]);
}

#[test]
fn yolox_has_boxes_relative_to_its_cells() {
    // The grids have 13, 7 and 4 cells in a row. The object is in the first cell of the second row of the last grid.
    let mut rows = vec![[0.0; 7]; 13 * 13 + 7 * 7 + 4 * 4];
    let (width, height) = (f64::ln(50.0 / 32.0), f64::ln(25.0 / 32.0));
    rows[13 * 13 + 7 * 7 + 4] = [25.0 / 32.0, 5.5 / 32.0, width, height, 0.9, 0.1, 0.8];
    let outputs = json!([output("o", &[1, rows.len(), 7], json!(rows))]);
    check(json!({"labels": ["cat", "dog"]}), outputs, &[("dog", 72.0, QUARTER)]);
}

#[test]
fn members_can_be_null() {
    let mut tensor = output("o", &[1, 6, 1], json!([25.0, 37.5, 50.0, 25.0, 0.1, 0.9]));
    tensor["parameters"] = Value::Null;
    check(json!({"labels": ["cat", "dog"]}), json!([tensor]), &[("dog", 90.0, QUARTER)]);
}

#[test]
fn boxes_scores_and_classes_are_separate() {
    let names = json!({"format": "BoxesScoresClasses", "boxesName": "b", "scoresName": "s", "classesName": "c", "cornerOrder": "YX"});
    let outputs = json!([
        output("s", &[1, 2], json!([0.75, 0.2])),
        output("b", &[1, 2, 4], json!([0.25, 0.0, 0.5, 0.5, 0.0, 0.0, 1.0, 1.0])),
        output("c", &[1, 2], json!([17, 1])),
    ]);
    check(json!({"output": names}), outputs, &[("17", 75.0, QUARTER)]);
}

#[test]
fn rows_have_corners_score_and_class() {
    let settings = json!({"output": {"format": "Rows"}, "labels": ["cat", "dog"]});
    let rows = json!([[0.0, 25.0, 50.0, 50.0, 0.8, 1.0], [0.0, 0.0, 0.0, 0.0, 0.0, 0.0]]);
    check(settings.clone(), json!([output("o", &[1, 2, 6], rows)]), &[("dog", 80.0, QUARTER)]);
    check(settings.clone(), json!([output("o", &[1, 0, 6], json!([]))]), &[]);
    let error = read(settings, json!([output("o", &[1, 1, 5], json!([1, 2, 3, 4, 5]))]));
    assert_eq!(
        error.unwrap_err().to_string(),
        "openInference.output.format: output \"o\" has 5 numbers for each object; this format has 6"
    );
}

#[test]
fn the_last_class_of_detr_is_nothing() {
    let settings = json!({"output": {"format": "Detr"}, "labels": ["cat", "dog"]});
    let boxes =
        output("pred_boxes", &[1, 2, 4], json!([0.25, 0.375, 0.5, 0.25, 0.5, 0.5, 1.0, 1.0]));
    let logits = output("logits", &[1, 2, 3], json!([0.0, 4.0, 0.0, 0.0, 1.0, 9.0]));
    // e⁴ / (e⁴ + 2) = 0.965.
    check(settings.clone(), json!([logits, boxes]), &[("dog", 96.0, QUARTER)]);
    // With as many logits as labels, each class has its own probability: 1 / (1 + e⁻²) = 0.881.
    let logits = output("logits", &[1, 2, 2], json!([0.0, 2.0, -5.0, -5.0]));
    check(settings, json!([logits, boxes]), &[("dog", 88.0, QUARTER)]);
}

#[test]
fn a_classification_is_about_the_whole_picture() {
    let settings =
        json!({"output": {"format": "Classification"}, "labels": ["fire", "fog", "sun"]});
    let whole = [0.0, 0.0, 100.0, 100.0];
    check(
        settings.clone(),
        json!([output("o", &[1, 3], json!([0.1, 0.7, 0.2]))]),
        &[("fog", 70.0, whole)],
    );
    // Logits: e³ / (e³ + 2) = 0.909.
    check(
        settings,
        json!([output("o", &[1, 3], json!([3.0, 0.0, 0.0]))]),
        &[("fire", 91.0, whole)],
    );
}

#[test]
fn a_binary_response_is_read_in_the_order_of_its_outputs() {
    let settings = json!({"output": {"format": "BoxesScoresClasses", "boxesName": "b", "scoresName": "s", "classesName": "c"}});
    let model = connect(settings, TRITON, &metadata("FP32", &[1, 3, 100, 100], &[])).unwrap();
    let placements = model.request(&[picture()]).placements;
    let output = |name: &str, datatype: &str, shape: &[usize], size: usize| json!({"name": name, "datatype": datatype, "shape": shape, "parameters": {"binary_data_size": size}});
    let header = json!({"outputs": [
        output("c", "INT64", &[1, 1], 8),
        output("s", "FP16", &[1, 1], 2),
        output("b", "FP32", &[1, 1, 4], 16),
    ]})
    .to_string();
    let mut body = header.clone().into_bytes();
    body.extend(3_i64.to_le_bytes());
    body.extend(half::f16::from_f32(0.75).to_le_bytes());
    body.extend([0.0_f32, 0.25, 0.5, 0.5].into_iter().flat_map(f32::to_le_bytes));
    let objects = model.read_body(&placements, Some(header.len()), &body).unwrap().concat();
    assert_eq!((objects.len(), objects[0].class.as_str()), (1, "3"));
    let cut =
        model.read_body(&placements, Some(header.len()), &body[..body.len() - 1]).unwrap_err();
    assert_eq!(
        cut.to_string(),
        "the response of the inference server cannot be read: output \"b\" is incomplete"
    );
    assert!(model.read_body(&placements, Some(body.len() + 1), &body).is_err());
}

#[test]
fn damaged_responses_are_errors() {
    let error = |outputs: Value| read(json!({}), outputs).unwrap_err().to_string();
    let prefix = "the response of the inference server cannot be read: ";
    assert_eq!(
        error(json!([output("o", &[1, 6, usize::MAX], json!([1]))])),
        format!("{prefix}output \"o\" has an impossible shape")
    );
    assert_eq!(
        error(json!([output("o", &[1, 6, 1 << 40], json!([1]))])),
        format!("{prefix}output \"o\" has 1 elements; its shape needs 6597069766656")
    );
    assert_eq!(error(json!([])), format!("{prefix}it has no output"));
    assert!(error(json!([output("o", &[1], json!(["cat"]))])).starts_with(prefix));
}

#[test]
fn each_picture_of_a_batch_has_its_own_objects() {
    let settings =
        json!({"batchSize": 4, "input": {"fit": "Stretch"}, "output": {"format": "Rows"}});
    let connect = |shape: &[i64]| connect(settings.clone(), "", &metadata("FP32", shape, &["out"]));
    assert!(connect(&[1, 3, 2, 4]).unwrap_err().to_string().contains("batchSize"));
    let model = connect(&[-1, 3, 2, 4]).unwrap();
    let request = model.request(&[picture(), Picture { y: vec![235; 8], ..picture() }]);
    let input = &serde_json::from_slice::<Value>(&request.body).unwrap()["inputs"][0];
    assert_eq!(input["shape"], json!([2, 3, 2, 4]));
    assert_eq!(input["data"], json!([[0, 0, 1, 1].repeat(6), vec![1; 24]].concat()));
    let read = |shape: [usize; 3]| {
        let rows = json!([[0, 0, 2, 2, 0.9, 5], [2, 0, 4, 2, 0.9, 7]]);
        let output = json!({"name": "out", "datatype": "FP32", "shape": shape, "data": rows});
        model.read_body(
            &request.placements,
            None,
            json!({"outputs": [output]}).to_string().as_bytes(),
        )
    };
    let found = read([2, 1, 6]).unwrap();
    assert_eq!(found.iter().map(|objects| &objects[0].class).collect::<Vec<_>>(), ["5", "7"]);
    assert!(read([1, 2, 6]).unwrap_err().to_string().contains("for 2 pictures"));
}
