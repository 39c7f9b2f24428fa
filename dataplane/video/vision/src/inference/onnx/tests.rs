use pictures::Colours;
use serde_json::{Value, json};

use super::*;

fn tensor(name: &str, datatype: &str, shape: &[i64]) -> TensorMetadata {
    TensorMetadata { name: name.to_owned(), datatype: datatype.to_owned(), shape: shape.to_vec() }
}

fn detr(mask: &[i64]) -> Signature {
    Signature {
        inputs: vec![
            tensor("pixel_values", "FP32", &[-1, -1, -1, -1]),
            tensor(MASK, "INT64", mask),
        ],
        outputs: vec![
            tensor("logits", "FP32", &[-1, 2, 2]),
            tensor("pred_boxes", "FP32", &[-1, 2, 4]),
        ],
        names: None,
    }
}

fn yolo(input: &[i64], names: Option<&str>) -> Signature {
    Signature {
        inputs: vec![tensor("images", "FP32", input)],
        outputs: vec![tensor("output0", "FP32", &[1, 84, 8400])],
        names: names.map(str::to_owned),
    }
}

/// The model has the files `config.json` and `preprocessor_config.json` if `preprocessor` is not null.
fn model(settings: Value, signature: Signature, preprocessor: Value) -> Result<OnnxModel, String> {
    let files = [json!({"id2label": {"0": "person", "1": "car"}}), preprocessor.clone()];
    let files = files.map(|file| (!preprocessor.is_null()).then(|| file.to_string().into_bytes()));
    let settings = serde_json::from_value(settings).unwrap();
    OnnxModel::new(&settings, signature, Description::parse(files)?).map_err(|it| it.to_string())
}

fn white(width: usize, height: usize) -> Picture {
    let (y, none) = (vec![235; width * height], vec![128; width * height / 4]);
    Picture { width, height, y, u: none.clone(), v: none, colours: Colours::default() }
}

/// The shapes of the inputs for a white picture of 16 × 9, and the last element of the picture.
fn inputs(model: Result<OnnxModel, String>) -> (Vec<Vec<i64>>, f32) {
    let (_, inputs) = model.unwrap().inputs(&white(32, 18)).unwrap();
    let last = f32::from_le_bytes(*inputs[0].bytes.last_chunk().unwrap());
    (inputs.into_iter().map(|it| it.metadata.shape).collect(), (last * 100.0).round() / 100.0)
}

#[test]
fn sizes_and_values_come_from_the_files_of_the_model() {
    let imagenet = |size: Value, normalizes: bool| {
        json!({"size": size, "max_size": 100, "do_normalize": normalizes,
            "image_mean": [0.485, 0.456, 0.406], "image_std": [0.229, 0.224, 0.225]})
    };
    let sides = imagenet(json!({"shortest_edge": 80, "longest_edge": 133}), true);
    let found = inputs(model(json!({}), detr(&[-1, -1, -1]), sides));
    assert_eq!(found, (vec![vec![1, 3, 74, 133], vec![1, 74, 133]], 2.64));
    let found = inputs(model(json!({}), detr(&[-1, 64, 64]), imagenet(json!(45), true)));
    assert_eq!(found.0, [vec![1, 3, 45, 80], vec![1, 64, 64]]);
    let exact = imagenet(json!({"height": 64, "width": 64}), false);
    let (shapes, white) = inputs(model(json!({}), detr(&[-1, -1, -1]), exact.clone()));
    assert_eq!((&shapes[0][..], white), (&[1, 3, 64, 64][..], 1.0));
    let settings = json!({"input": {"widthPixels": 32, "heightPixels": 16, "values": "ZeroTo255"}});
    let (shapes, white) = inputs(model(settings, detr(&[-1, -1, -1]), exact));
    assert_eq!((&shapes[0][..], white), (&[1, 3, 16, 32][..], 255.0));
}

#[test]
fn a_preset_describes_a_model_without_files() {
    let settings = json!({"preset": "Yolox", "classes": ["person", "toothbrush"]});
    let grey_bar = 114.0;
    let found = inputs(model(settings, yolo(&[1, 3, 32, 32], None), Value::Null));
    assert_eq!(found, (vec![vec![1, 3, 32, 32]], grey_bar));
    let any_size = yolo(&[-1, 3, -1, -1], Some("{0: 'cat'}"));
    assert_eq!(inputs(model(json!({}), any_size, Value::Null)).0, [[1, 3, 640, 640]]);
    assert_eq!(COCO.split(',').count(), 80);
}

#[test]
fn labels_are_read_from_the_metadata_of_ultralytics() {
    let names = parse_names("{0: 'cat, wild', 1: \"dog's: toy\", 3: 'a\u{1b}'}");
    assert_eq!(names.unwrap(), ["cat, wild", "dog's: toy", "2", "a"]);
    for wrong in ["", "{}", "{0: cat}", "{0: 'cat}", "{a: 'b'}", "{99999999999: 'a'}", "{0: é}"] {
        assert_eq!(parse_names(wrong), None, "{wrong}");
    }
}

#[test]
fn detr_keeps_boxes_that_overlap() {
    let preprocessor = json!({"size": {"height": 10, "width": 10}});
    let model = model(json!({"classes": ["person"]}), detr(&[1, 1, 1]), preprocessor).unwrap();
    assert_eq!(["person", "car", "people"].map(|it| model.reports(it)), [true, false, false]);
    let (placement, _) = model.inputs(&white(4, 2)).unwrap();
    let output = |name: &str, columns, values: &[f32]| Tensor {
        name: name.to_owned(),
        shape: vec![1, 2, columns],
        values: values.to_vec(),
    };
    let logits = output("logits", 2, &[2.0, -5.0, 1.0, -5.0]);
    let boxes = output("pred_boxes", 4, &[0.5, 0.5, 0.5, 0.5, 0.5, 0.5, 0.5, 0.625]);
    let objects = model.objects(&placement, &[logits.clone(), boxes]).unwrap();
    let found: Vec<_> = objects.iter().map(|it| (it.class.as_str(), it.bounds.height)).collect();
    assert_eq!(found, [("person", 50.0), ("person", 62.5)]);
    let error = model.objects(&placement, &[logits]).unwrap_err();
    assert_eq!(error.to_string(), r#"model.output: it has no output "pred_boxes""#);
}

#[test]
fn the_format_follows_from_the_shape() {
    for (shape, want) in [
        (&[1, 84, 8400][..], ModelOutputFormat::Yolo),
        (&[1, 25200, 6], ModelOutputFormat::Yolo),
        (&[1, 300, 6], ModelOutputFormat::Rows),
        (&[-1, 1000], ModelOutputFormat::Classification),
    ] {
        assert_eq!(format(&[tensor("output", "FP32", shape)]), want, "{shape:?}");
    }
}

#[test]
fn errors_name_the_field_and_the_fix() {
    let check = |model: Result<OnnxModel, String>, want: &str| {
        let inputs = model.and_then(|it| it.inputs(&white(4, 2)).map_err(|it| it.to_string()));
        let error = inputs.unwrap_err();
        assert!(error.starts_with(want), "{error}");
    };
    let (people, fixed) = (json!({"classes": ["people"]}), || yolo(&[1, 3, 8, 8], None));
    check(
        model(people.clone(), fixed(), json!({})),
        r#"model.classes: the model has no class "people"; it has person, car"#,
    );
    check(model(people, fixed(), Value::Null), "model.classes: the model's files have no labels");
    check(
        model(json!({}), detr(&[1]), Value::Null),
        "model.input.widthPixels: the model accepts any",
    );
    check(model(json!({}), fixed(), json!([1])), "preprocessor_config.json cannot be read");
    let unusual = json!({"image_mean": [0.1, 0.2, 0.3], "image_std": [1, 1, 1]});
    check(
        model(json!({}), fixed(), unusual),
        "model.input.values: the model's files name the mean",
    );
    check(
        model(json!({}), detr(&[1 << 40, 1 << 40]), json!({"size": 4})),
        "model.input: pixel_mask has",
    );
    check(
        model(json!({}), detr(&[1]), json!({"size": 100_000})),
        "model.input: 200000 × 100000 pixels",
    );
    check(model(json!({}), fixed(), Value::Null), "model.preset: the model's files have no labels");
    check(
        model(json!({}), fixed(), json!({})),
        "model.labels: 2 labels do not fit the output's shape [1, 84, 8400]",
    );
    let text = Signature { inputs: vec![tensor("a", "INT64", &[]); 2], ..Signature::default() };
    check(model(json!({}), text, Value::Null), "model.input: the model has the inputs a, a");
}
