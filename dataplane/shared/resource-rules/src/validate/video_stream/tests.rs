//! The error messages for invalid video streams.

use crate::{Manifest, parse_manifests};

fn check(spec: &str, want: &str) {
    let yaml = format!(
        "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: gate}}\n\
         spec: {{{spec}}}"
    );
    let manifest = parse_manifests(&yaml).unwrap().remove(0);
    assert!(matches!(manifest, Manifest::VideoStream(_)));
    let got = match manifest.validate() {
        Ok(()) => "valid".to_owned(),
        Err(errors) => errors.iter().map(ToString::to_string).collect::<Vec<_>>().join(" | "),
    };
    assert_eq!(got, want);
}

/// Checks a video stream with one detector and a Stream for its detections.
fn check_detector(detector: &str, want: &str) {
    check(
        &format!("notifications: {{stream: {{name: e}}}}, detectors: [{{name: d, {detector}}}]"),
        want,
    );
}

#[test]
fn no_setting_is_required() {
    check("", "valid");
}

#[test]
fn settings_that_exclude_each_other_are_refused() {
    check(
        "warmStorage: {s3: {bucket: lake}, gcs: {bucket: lake}}, lowLatency: {}, ingest: {rtsp: {url: 'rtsp://a'}}",
        "spec.warmStorage: is never read while the disk keeps all fragments; set spec.retentionSizeMiB too | \
         spec.warmStorage: s3, gcs are set; set one of s3, gcs, azureBlob or directory | \
         spec.lowLatency: is for producers, because the fragments of spec.ingest arrive as a whole; remove it",
    );
    check(
        "pool: all, storage: {size: 1Gi}",
        "spec.storage: the volumes belong to the pool; remove storage or pool",
    );
    check_detector(
        "audio: {loudDecibels: -70}, sampling: {keyFramesOnly: true}",
        "spec.detectors[0].audio.silenceDecibels: -60; set at most loudDecibels, which is -70 | \
         spec.detectors[0].sampling.keyFramesOnly: does not apply to audio detectors; remove it",
    );
}

#[test]
fn values_must_be_within_their_bounds() {
    check(
        "retentionHours: 87601, mediaType: video, \
         imageGeneration: {s3: {bucket: b}, samplingIntervalMilliseconds: 199, widthPixels: 3841}",
        "spec.imageGeneration.s3.bucket: 1 characters; use 3 to 63 | \
         spec.imageGeneration.samplingIntervalMilliseconds: 199; set 200 to 20000 | \
         spec.imageGeneration.widthPixels: 3841; set 1 to 3840 | \
         spec.mediaType: \"video\"; write it as \
         ^[\\w.+-]+/[\\w.+-]+(,[\\w.+-]+/[\\w.+-]+)*$ | \
         spec.retentionHours: 87601; set 0 to 87600",
    );
    check("pods: {resources: {requests: {cpu: 500m, memory: 1Gi}}}", "valid");
    check(
        "pods: {resources: {limits: {memory: 1GB}}}",
        "spec.pods.resources.limits.memory: \"1GB\"; write it as \
         ^[0-9]+(\\.[0-9]+)?([KMGTPE]i|[numkMGTPE]|[eE][0-9]+)?$",
    );
    check(
        "retentionSizeMiB: 64",
        "spec.retentionSizeMiB: has no effect without retention; set spec.retentionHours too",
    );
    check(
        "pods: {seccompProfile: Localhost}, storage: {size: '10'}",
        "spec.pods.seccompProfile: \"Localhost\"; write it as \
         ^(RuntimeDefault|Unconfined|Localhost/[^/].*)$ | \
         spec.storage.size: \"10\"; write it as ^[1-9][0-9]*(Mi|Gi|Ti|Pi|M|G|T|P)$",
    );
}

#[test]
fn tracks_require_unique_numbers_and_matching_codecs() {
    check(
        "tracks: [{number: 1, type: Video, codecId: A_AAC}, {number: 1, type: Audio}]",
        "spec.tracks[1].number: \"1\" is also spec.tracks[0].number; use another value | \
         spec.tracks[0].codecId: \"A_AAC\"; codecs of type Video start with V_",
    );
}

#[test]
fn a_camera_url_must_not_contain_a_password() {
    check("ingest: {rtsp: {url: 'rtsps://c/1', tls: {}}}", "valid");
    check(
        "ingest: {rtsp: {url: 'rtsp://admin:secret@c/1', tls: {}}}",
        "spec.ingest.rtsp.url: contains a password in plain text; move it to a Secret, and set \
         credentials | spec.ingest.rtsp.tls: the connection is in plain text; remove it",
    );
    check(
        "ingest: {rtsp: {url: 'http://c/1'}}",
        "spec.ingest.rtsp.url: \"http://c/1\"; write it as ^rtsps?://",
    );
}

#[test]
fn detectors_require_a_stream() {
    check_detector("motion: {}", "valid");
    check("detectors: [{name: d, motion: {}, stream: {name: e}}]", "valid");
    check(
        "detectors: [{name: d, motion: {}}]",
        "spec.detectors[0].stream: detections need a Stream; set this field, \
         spec.notifications.stream for all detectors, or an alert",
    );
    check("detectors: [{name: d, motion: {}}], alerts: [{name: a, event: true}]", "valid");
    check("notifications: {}", "spec.notifications: nothing is set; set stream, webhook or both");
    check(
        "notifications: {stream: {name: e}}, \
         detectors: [{name: d, motion: {}}, {name: d, motion: {}}]",
        "spec.detectors[1].name: \"d\" is also spec.detectors[0].name; use another value",
    );
}

#[test]
fn a_detector_has_exactly_one_kind() {
    let model = "openInference: {url: 'http://t', model: m}";
    check_detector(model, "valid");
    check_detector(
        &format!("motion: {{}}, {model}"),
        "spec.detectors[0]: motion, openInference are set; set one of motion, model, openInference, detectLabels, audio or faces",
    );
    check_detector(
        "motion: {areaPercentMin: 95}",
        "spec.detectors[0].motion.areaPercentMin: 95; set at most areaPercentMax, which is 90",
    );
    check_detector(
        "motion: {areaPercentMin: .nan}",
        "spec.detectors[0].motion.areaPercentMin: is not a finite number; set one",
    );
    check_detector(
        "motion: {}, sampling: {intervalMilliseconds: 5, keyFramesOnly: true}",
        "spec.detectors[0].sampling.keyFramesOnly: set this or intervalMilliseconds, not both",
    );
}

#[test]
fn the_labels_and_outputs_of_a_model_must_match() {
    check_detector(
        "openInference: {url: 'http://t', model: m, labels: [cat], classes: [cat, dog], \
         output: {format: BoxesScoresClasses, scoresName: s}}",
        "spec.detectors[0].openInference.classes[1]: \"dog\" is not in labels; add it to labels, \
         or remove it from classes | spec.detectors[0].openInference.output.classesName: goes with \
         format BoxesScoresClasses; set both or neither",
    );
}

#[test]
fn zones_have_an_area() {
    let zone = |name: &str, third: &str| {
        format!(
            "{{name: {name}, polygon: [{{xPercent: 0, yPercent: 0}}, {{xPercent: 9, yPercent: 9}}, \
             {{{third}}}]}}"
        )
    };
    let right = zone("a", "xPercent: 9, yPercent: 0");
    check_detector(&format!("motion: {{}}, zones: [{right}]"), "valid");
    let line = zone("a", "xPercent: 50, yPercent: 50");
    check_detector(
        &format!("motion: {{}}, zones: [{right}, {line}]"),
        "spec.detectors[0].zones[1].name: \"a\" is also spec.detectors[0].zones[0].name; use \
         another value | spec.detectors[0].zones[1].polygon: has no area; set corners that are not \
         on a line",
    );
}

#[test]
fn only_a_jpeg_has_a_quality() {
    check(
        "imageGeneration: {s3: {bucket: images}, format: PNG, jpegQuality: 9}",
        "spec.imageGeneration.jpegQuality: is for format JPEG; remove it",
    );
}

#[test]
fn the_formats_of_models_have_their_own_fields() {
    let model = |fields: &str| format!("openInference: {{url: 'http://t', model: m, {fields}}}");
    check_detector(&model("output: {format: Detr}"), "valid");
    check_detector(&model("output: {format: Detr, scoresName: class_logits}"), "valid");
    check_detector(&model("output: {format: Rows, cornerOrder: YX}"), "valid");
    check_detector(
        &model("input: {dataType: UINT8, values: ImageNet}, output: {cornerOrder: YX}"),
        "spec.detectors[0].openInference.input.values: is for FP16 and FP32, UINT8 always has \
         values from 0 to 255; remove it | spec.detectors[0].openInference.output.cornerOrder: is \
         for formats BoxesScoresClasses and Rows; remove it",
    );
    check_detector(
        "motion: {}, recordFormat: Rekognition",
        "spec.detectors[0].recordFormat: Rekognition is for models, because motion has no \
         confidence; remove recordFormat",
    );
}

#[test]
fn lines_have_a_length() {
    let line = |end: u32| {
        format!(
            "{{name: l, start: {{xPercent: 0, yPercent: 50}}, end: {{xPercent: {end}, yPercent: 50}}}}"
        )
    };
    check_detector(&format!("motion: {{}}, lines: [{}]", line(100)), "valid");
    check_detector(
        &format!("motion: {{}}, lines: [{}, {}]", line(100), line(0)),
        "spec.detectors[0].lines[1].name: \"l\" is also spec.detectors[0].lines[0].name; use \
         another value | spec.detectors[0].lines[1].end: is the same as start; set another point",
    );
}

/// Checks a video stream with an alert about one detector, which has a zone and a line.
fn check_alert(alert: &str, want: &str) {
    let detector = "motion: {}, \
        zones: [{name: yard, polygon: [{xPercent: 0, yPercent: 0}, {xPercent: 9, yPercent: 0}, \
        {xPercent: 9, yPercent: 9}]}], \
        lines: [{name: gate, start: {xPercent: 0, yPercent: 0}, end: {xPercent: 9, yPercent: 0}}]";
    check(
        &format!(
            "notifications: {{stream: {{name: e}}}}, detectors: [{{name: d, {detector}}}], \
             alerts: [{{name: a, {alert}}}]"
        ),
        want,
    );
}

#[test]
fn alerts_have_a_receiver_and_name_existing_things() {
    check_alert("event: true, detectors: [d], zones: [yard], lines: [gate]", "valid");
    check_alert("webhook: {url: 'http://w'}", "valid");
    check_alert(
        "event: false",
        "spec.alerts[0]: has no receiver; set stream, webhook or event: true",
    );
    check_alert(
        "event: true, detectors: [x], zones: [yard]",
        "spec.alerts[0].detectors[0]: \"x\" is not a detector of this video stream; use d",
    );
    check_alert(
        "event: true, zones: [gate], lines: [gate, yard]",
        "spec.alerts[0].zones[0]: \"gate\" is not a zone of these detectors; use yard | \
         spec.alerts[0].lines[1]: \"yard\" is not a line of these detectors; use gate",
    );
    check(
        "alerts: [{name: a, event: true}]",
        "spec.alerts: need at least one detector; set spec.detectors too",
    );
}

#[test]
fn schedules_of_alerts_have_a_length_and_a_time_zone() {
    check_alert(
        "event: true, schedule: {from: '22:00', to: '06:00', timeZone: Europe/Berlin}",
        "valid",
    );
    check_alert(
        "event: true, schedule: {from: '22:00', to: '22:00', timeZone: Berlin}",
        "spec.alerts[0].schedule.to: is the same as schedule.from; set another time, or remove both | \
         spec.alerts[0].schedule.timeZone: \"Berlin\" is not a time zone; write it as Europe/Berlin",
    );
    check_alert(
        "event: true, schedule: {from: '24:00'}",
        "spec.alerts[0].schedule.from: \"24:00\"; write it as ^([01][0-9]|2[0-3]):[0-5][0-9]$",
    );
}

#[test]
fn a_model_has_one_source_and_only_settings_with_an_effect() {
    check_detector("model: {}", "valid");
    check_detector(
        "model: {path: a.onnx, huggingFace: {repository: a/b, endpoint: 'http://c:d@e'}, always: true, motion: {}}",
        "spec.detectors[0].model.path: set this or huggingFace, not both | spec.detectors[0].model.motion: has no effect \
         with always: true; remove one of both | spec.detectors[0].model.huggingFace.endpoint: has a password, a query or a \
         fragment; write it as https://HOST/PATH",
    );
    check(
        "detectors: [{name: d, audio: {}}], alerts: [{name: a, event: true, picture: true}]",
        "spec.alerts[0].picture: an event has no picture; set stream or webhook too | spec.alerts[0].picture: no detector \
         of this alert analyses pictures; remove it",
    );
}

#[test]
fn settings_for_faces_have_an_effect_or_are_refused() {
    let faces = "faces: {collection: staff}";
    for others in [
        "recordFormat: Rekognition",
        "model: {}",
        "detectLabels: {rekognition: {region: a}, classes: [Person]}",
    ] {
        check_detector(&format!("{faces}, {others}"), "valid");
    }
    let no_people = "faces: is for objects of the class person, which this detector does not report; add it to classes and labels";
    for (others, want) in [
        ("motion: {}", "faces: does not go with motion or audio; use a detector of its own"),
        ("model: {classes: [car]}", no_people),
        ("openInference: {url: 'http://a', model: b}", no_people),
        (
            "model: {}, recordFormat: Rekognition",
            "recordFormat: Rekognition has only faces; remove recordFormat, or use a detector with only faces",
        ),
        (
            "streamProcessor: {name: a}",
            "streamProcessor: is for a detector with only faces of a FaceCollection, recordFormat Rekognition and stream; remove it",
        ),
    ] {
        check_detector(&format!("{faces}, {others}"), &format!("spec.detectors[0].{want}"));
    }
    for (detector, alert, want) in [
        (
            "model: {}",
            "faces: [Stranger]",
            "faces: no detector of this alert searches faces; set faces of a detector",
        ),
        (faces, "names: [Ada]", "names: is for known people; add Known to faces"),
        (
            faces,
            "classes: [person]",
            "classes: the detectors of this alert report only the class face; remove classes",
        ),
    ] {
        check(
            &format!(
                "detectors: [{{name: d, {detector}}}], alerts: [{{name: a, event: true, {alert}}}]"
            ),
            &format!("spec.alerts[0].{want}"),
        );
    }
}
