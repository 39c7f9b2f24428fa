//! The fields of video streams that this version does not implement, or whose results can mislead.

use resources::video_stream::{RecordFormat, VideoStreamSpec};

use crate::validate::SpecError;

/// Returns the fields that have no effect, each with what to do.
#[must_use]
pub fn unsupported_video_fields(spec: &VideoStreamSpec) -> Vec<SpecError> {
    let url = spec.ingest.as_ref().map(|ingest| ingest.rtsp.url.as_str());
    let fields = [
        ("spec.tracks", spec.tracks.is_some(), "this version does not implement it; remove it"),
        (
            "spec.ingest.rtsp.url",
            url.is_some_and(|url| url.starts_with("rtsps:")),
            "this version has no TLS for cameras; write it as rtsp://",
        ),
    ];
    let set = fields.into_iter().filter(|(_, is_set, _)| *is_set);
    set.map(|(field, _, what)| SpecError { field: field.into(), what: what.to_owned() }).collect()
}

/// Returns a warning about the first detector that reports strangers as known faces.
#[must_use]
pub fn missing_identities(spec: &VideoStreamSpec) -> Option<SpecError> {
    let mut detectors = spec.detectors.iter().flatten();
    let at = detectors.position(|it| {
        it.record_format == Some(RecordFormat::Rekognition)
            && it.identities.is_none()
            && it.faces.is_none()
    })?;
    let what = "is not set, so MatchedFaces reports every object as a known face, also a stranger; list the classes \
        that stand for known people, or set [] for none";
    Some(SpecError {
        field: format!("spec.detectors[{at}].identities").into(),
        what: what.to_owned(),
    })
}
