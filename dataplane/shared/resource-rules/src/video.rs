//! The fields of video streams that this version does not implement.

use resources::video_stream::VideoStreamSpec;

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
