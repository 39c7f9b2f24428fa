//! The rules for video streams that concern several fields.

use resources::VideoStream;
use resources::video_stream::{
    AudioDetector, Detector, ImageFormat, ImageGeneration, Ingest, Line, MotionDetector,
    Notifications, RecordFormat, Sampling, Track, TrackType, Zone,
};

use super::tiered_storage::check_bucket_fields;
use super::{Refusals, SpecError, bounds};

mod alerts;
mod faces;
mod models;
#[cfg(test)]
mod tests;

pub(super) use models::{check_hub, check_input};

/// Validates a video stream.
///
/// # Errors
/// All errors in the spec.
pub fn validate_video_stream(stream: &VideoStream) -> Result<(), Vec<SpecError>> {
    let mut refusals = Refusals::default();
    let name = stream.metadata.name.as_deref().unwrap_or_default();
    refusals.stream_name("metadata.name", name);
    let spec = &stream.spec;
    bounds::check::<VideoStream>(spec, &mut refusals);
    refusals.replicas("spec.replicas", spec.replicas);
    refusals.refuse_if(
        spec.retention_size_mib.is_some() && spec.retention_hours.unwrap_or(0) == 0,
        "spec.retentionSizeMiB",
        "has no effect without retention; set spec.retentionHours too",
    );
    refusals.refuse_if(
        spec.warm_storage.is_some() && spec.retention_size_mib.is_none(),
        "spec.warmStorage",
        "is never read while the disk keeps all fragments; set spec.retentionSizeMiB too",
    );
    if let Some(warm) = &spec.warm_storage {
        check_bucket_fields("spec.warmStorage", warm.bucket_fields(), &mut refusals);
    }
    refusals.refuse_if(
        spec.low_latency.is_some() && spec.ingest.is_some(),
        "spec.lowLatency",
        "is for producers, because the fragments of spec.ingest arrive as a whole; remove it",
    );
    refusals.refuse_if(
        spec.pool.is_some() && spec.storage.as_ref().is_some_and(|it| *it != Default::default()),
        "spec.storage",
        "the volumes belong to the pool; remove storage or pool",
    );
    check_tracks(spec.tracks.as_deref().unwrap_or_default(), &mut refusals);
    spec.ingest.iter().for_each(|ingest| check_ingest(ingest, &mut refusals));
    spec.notifications.iter().for_each(|it| check_notifications(it, &mut refusals));
    let detectors = spec.detectors.as_deref().unwrap_or_default();
    let field = |at| format!("spec.detectors[{at}].name");
    refusals.unique(field, detectors.iter().map(|detector| detector.name.as_str()));
    let has_stream = spec.notifications.as_ref().is_some_and(|it| it.stream.is_some());
    for (at, detector) in detectors.iter().enumerate() {
        let mut alerts = spec.alerts.iter().flatten();
        let has_alert =
            alerts.any(|it| it.detectors.as_ref().is_none_or(|all| all.contains(&detector.name)));
        let path = format!("spec.detectors[{at}]");
        check_detector(&path, detector, has_stream || has_alert, &mut refusals);
    }
    alerts::check(spec.alerts.as_deref().unwrap_or_default(), detectors, &mut refusals);
    spec.image_generation.iter().for_each(|images| check_images(images, &mut refusals));
    refusals.into_result()
}

fn check_tracks(tracks: &[Track], refusals: &mut Refusals) {
    let numbers: Vec<String> = tracks.iter().map(|track| track.number.to_string()).collect();
    let field = |at| format!("spec.tracks[{at}].number");
    refusals.unique(field, numbers.iter().map(String::as_str));
    for (at, track) in tracks.iter().enumerate() {
        let (start, kind) = match track.type_ {
            TrackType::Video => ("V_", "Video"),
            TrackType::Audio => ("A_", "Audio"),
        };
        if let Some(codec) = track.codec_id.as_ref().filter(|codec| !codec.starts_with(start)) {
            let what = format!("{codec:?}; codecs of type {kind} start with {start}");
            refusals.refuse(format!("spec.tracks[{at}].codecId"), what);
        }
    }
}

fn check_ingest(ingest: &Ingest, refusals: &mut Refusals) {
    const URL: &str = "spec.ingest.rtsp.url";
    let rtsp = &ingest.rtsp;
    let authority = rtsp.url.split("://").nth(1).and_then(|rest| rest.split('/').next());
    refusals.refuse_if(
        authority.is_some_and(|authority| authority.contains('@')),
        URL,
        "contains a password in plain text; move it to a Secret, and set credentials",
    );
    refusals.refuse_if(
        rtsp.tls.is_some() && !rtsp.url.starts_with("rtsps:"),
        "spec.ingest.rtsp.tls",
        "the connection is in plain text; remove it",
    );
}

fn check_notifications(notifications: &Notifications, refusals: &mut Refusals) {
    refusals.refuse_if(
        notifications.stream.is_none() && notifications.webhook.is_none(),
        "spec.notifications",
        "nothing is set; set stream, webhook or both",
    );
    if let Some(stream) = &notifications.stream {
        refusals.stream_name("spec.notifications.stream.name", &stream.name);
    }
}

fn check_detector(path: &str, detector: &Detector, has_receiver: bool, refusals: &mut Refusals) {
    let parts = [
        ("motion", detector.motion.is_some()),
        ("model", detector.model.is_some()),
        ("openInference", detector.open_inference.is_some()),
        ("detectLabels", detector.detect_labels.is_some()),
        ("audio", detector.audio.is_some()),
        (
            "faces",
            detector.follows_faces() && detector.motion.is_none() && detector.audio.is_none(),
        ),
    ];
    refusals.exactly_one(path, &parts);
    let stream = format!("{path}.stream");
    match &detector.stream {
        Some(named) => refusals.stream_name(&format!("{stream}.name"), &named.name),
        None => refusals.refuse_if(
            !has_receiver,
            &stream,
            "detections need a Stream; set this field, spec.notifications.stream for all detectors, or an alert",
        ),
    }
    detector.motion.iter().for_each(|motion| check_motion(path, motion, refusals));
    detector.audio.iter().for_each(|audio| check_audio(path, detector, audio, refusals));
    if let Some(model) = &detector.model {
        models::check_local(&format!("{path}.model"), model, refusals);
    }
    if let Some(model) = &detector.open_inference {
        models::check_served(&format!("{path}.openInference"), model, refusals);
    }
    if let Some(labels) = &detector.detect_labels {
        models::check_gate(
            &format!("{path}.detectLabels"),
            labels.motion.as_ref(),
            labels.always,
            refusals,
        );
    }
    faces::check(path, detector, refusals);
    detector.sampling.iter().for_each(|sampling| check_sampling(path, sampling, refusals));
    check_zones(path, detector.zones.as_deref().unwrap_or_default(), refusals);
    check_identities(path, detector, refusals);
    check_lines(path, detector.lines.as_deref().unwrap_or_default(), refusals);
    refusals.refuse_if(
        detector.record_format == Some(RecordFormat::Rekognition) && detector.motion.is_some(),
        &format!("{path}.recordFormat"),
        "Rekognition is for models, because motion has no confidence; remove recordFormat",
    );
}

fn check_identities(path: &str, detector: &Detector, refusals: &mut Refusals) {
    let Some(identities) = &detector.identities else { return };
    refusals.refuse_if(
        detector.record_format != Some(RecordFormat::Rekognition),
        &format!("{path}.identities"),
        "is for recordFormat Rekognition; set that format, or remove identities",
    );
    let (field, labels) = match &detector.model {
        Some(model) => ("model", model.labels.as_ref()),
        None => {
            ("openInference", detector.open_inference.as_ref().and_then(|it| it.labels.as_ref()))
        }
    };
    for (at, class) in identities.iter().enumerate() {
        if labels.is_some_and(|labels| !labels.contains(class)) {
            let what =
                format!("{class:?} is not in {field}.labels; add it there, or remove it here");
            refusals.refuse(format!("{path}.identities[{at}]"), what);
        }
    }
}

fn check_motion(path: &str, motion: &MotionDetector, refusals: &mut Refusals) {
    let (min, max) = motion.area_percents();
    if max < min {
        let what = format!("{min}; set at most areaPercentMax, which is {max}");
        refusals.refuse(format!("{path}.motion.areaPercentMin"), what);
    }
}

fn check_audio(path: &str, detector: &Detector, audio: &AudioDetector, refusals: &mut Refusals) {
    let (silence, loud) = audio.decibels();
    if loud < silence {
        let what = format!("{silence}; set at most loudDecibels, which is {loud}");
        refusals.refuse(format!("{path}.audio.silenceDecibels"), what);
    }
    let key_frames = detector.sampling.as_ref().and_then(|it| it.key_frames_only);
    for (field, is_set) in [
        ("zones", detector.zones.is_some()),
        ("lines", detector.lines.is_some()),
        ("sampling.keyFramesOnly", key_frames.is_some()),
        ("recordFormat", detector.record_format == Some(RecordFormat::Rekognition)),
    ] {
        refusals.refuse_if(
            is_set,
            &format!("{path}.{field}"),
            "does not apply to audio detectors; remove it",
        );
    }
}

fn check_sampling(path: &str, sampling: &Sampling, refusals: &mut Refusals) {
    refusals.refuse_if(
        sampling.interval_milliseconds.is_some() && sampling.key_frames_only == Some(true),
        &format!("{path}.sampling.keyFramesOnly"),
        "set this or intervalMilliseconds, not both",
    );
}

fn check_zones(path: &str, zones: &[Zone], refusals: &mut Refusals) {
    let field = |at| format!("{path}.zones[{at}].name");
    refusals.unique(field, zones.iter().map(|zone| zone.name.as_str()));
    for (at, zone) in zones.iter().enumerate() {
        let is_flat = 3 <= zone.polygon.len() && twice_area(zone) == 0;
        let field = format!("{path}.zones[{at}].polygon");
        refusals.refuse_if(is_flat, &field, "has no area; set corners that are not on a line");
    }
}

fn check_lines(path: &str, lines: &[Line], refusals: &mut Refusals) {
    let field = |at| format!("{path}.lines[{at}].name");
    refusals.unique(field, lines.iter().map(|line| line.name.as_str()));
    for (at, line) in lines.iter().enumerate() {
        let field = format!("{path}.lines[{at}].end");
        refusals.refuse_if(
            line.start == line.end,
            &field,
            "is the same as start; set another point",
        );
    }
}

/// Twice the area of a zone, by the shoelace formula.
fn twice_area(zone: &Zone) -> i64 {
    let corners = &zone.polygon;
    let next = corners.iter().cycle().skip(1);
    let cross = corners.iter().zip(next).map(|(a, b)| {
        i64::from(a.x_percent) * i64::from(b.y_percent)
            - i64::from(b.x_percent) * i64::from(a.y_percent)
    });
    cross.sum()
}

fn check_images(images: &ImageGeneration, refusals: &mut Refusals) {
    let parts = [("s3", images.s3.is_some()), ("directory", images.directory.is_some())];
    refusals.exactly_one("spec.imageGeneration", &parts);
    refusals.refuse_if(
        images.jpeg_quality.is_some() && images.format == Some(ImageFormat::Png),
        "spec.imageGeneration.jpegQuality",
        "is for format JPEG; remove it",
    );
}
