//! Finds and changes the detectors that are stream processors.

use std::sync::Arc;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{AdditionalPermission, Permission, ResourceTarget, ResourceType};
use model::StreamName;
use resource_catalog::{CatalogResource, VideoStream};
use resources::video_stream::{Detector, StreamProcessor};
use video_api::VIDEO_STREAMS;

use crate::errors::invalid;
use crate::service::{COLLECTIONS, Call, RekognitionService};
use crate::shapes::ProcessorInput;

/// The permissions for a stream processor are those for its video stream.
pub(crate) const PROCESSORS: ResourceType =
    ResourceType::new("Stream processor", VIDEO_STREAMS.rbac, "rekognition", "streamprocessor");

pub(crate) type ProcessorTarget = ResourceTarget<Processor>;

pub(crate) struct Processor {
    pub(crate) stream: Arc<VideoStream>,
    pub(crate) detector: Detector,
    pub(crate) settings: StreamProcessor,
}

impl Processor {
    /// The status, and the error that delays the work. Leat keeps trying, so no stream processor is `FAILED`.
    pub(crate) fn status(&self, service: &RekognitionService) -> (&'static str, Option<String>) {
        let progress = (service.options.progress)(&self.stream).unwrap_or_default();
        match (
            self.detector.enabled != Some(false),
            progress.running_processors.contains(&self.detector.name),
        ) {
            (true, true) => ("RUNNING", progress.last_error),
            (true, false) => ("STARTING", progress.last_error),
            (false, true) => ("STOPPING", None),
            (false, false) => ("STOPPED", None),
        }
    }
}

/// A stream processor reads the video and the faces for its caller, and writes to the stream.
pub(crate) fn data_permissions(
    video: &StreamName,
    detector: &Detector,
) -> [AdditionalPermission; 3] {
    let read = |action, part, resource_type, name| AdditionalPermission {
        action,
        permission: Permission::new("get").on(part),
        resource_type,
        name,
    };
    [
        read("kinesisvideo:GetMedia", "media", VIDEO_STREAMS, Some(video.clone())),
        read(
            "rekognition:SearchFacesByImage",
            "faces",
            COLLECTIONS,
            detector.faces.as_ref().and_then(|it| it.collection.parse().ok()),
        ),
        AdditionalPermission::write_stream(
            detector.stream.as_ref().and_then(|it| it.name.parse().ok()),
        ),
    ]
}

/// The stream processor that a request names.
pub(crate) fn processor_target(call: &Call<'_>) -> Result<ProcessorTarget, ApiError> {
    call.service.processor(&call.checked::<ProcessorInput>()?.Name.unwrap_or_default())
}

impl RekognitionService {
    pub(crate) fn processors(&self) -> Vec<Processor> {
        let mut all = Vec::new();
        for stream in self.videos().list(None, usize::MAX) {
            all.extend(stream.spec.detectors.iter().flatten().filter_map(|detector| {
                let settings = detector.stream_processor.clone()?;
                Some(Processor {
                    stream: Arc::clone(&stream),
                    detector: detector.clone(),
                    settings,
                })
            }));
        }
        all
    }

    pub(crate) fn processor(&self, name: &str) -> Result<ProcessorTarget, ApiError> {
        Ok(match self.processors().into_iter().find(|it| it.settings.name == name) {
            Some(found) => VIDEO_STREAMS.existing(found.stream.name.clone(), Some(found)),
            None => PROCESSORS
                .existing(name.parse().map_err(|error| invalid(format!("Name: {error}")))?, None),
        })
    }

    /// Changes the detectors of the newest version of a video stream.
    pub(crate) async fn change_detectors(
        &self,
        video: &StreamName,
        edit: impl Fn(&mut Vec<Detector>) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let decide = |stream: &mut VideoStream| {
            let before = stream.spec.detectors.take();
            let mut detectors = before.clone().unwrap_or_default();
            edit(&mut detectors)?;
            stream.spec.detectors = Some(detectors).filter(|all| !all.is_empty());
            let checked = resource_rules::validate_video_stream(
                &resources::VideoStream::with_spec_of(video.as_str(), stream),
            );
            checked.map_err(|errors| {
                invalid(format!("Video stream {video} would be invalid: {}", errors[0]))
            })?;
            Ok(before != stream.spec.detectors)
        };
        self.options.video.change_without_version(video, decide).await.map(drop)
    }

    /// A repeated call changes nothing.
    pub(crate) async fn set_started(
        &self,
        processor: &Processor,
        is_started: bool,
    ) -> Result<(), ApiError> {
        let set = |all: &mut Vec<Detector>, at: usize| {
            all[at].enabled = (!is_started).then_some(false);
            Ok(())
        };
        self.change_processor(processor, set).await
    }

    /// `edit` gets the detectors, and the position of the stream processor among them.
    pub(crate) async fn change_processor(
        &self,
        Processor { stream, settings, .. }: &Processor,
        edit: impl Fn(&mut Vec<Detector>, usize) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let is_named =
            |it: &Detector| it.stream_processor.as_ref().is_some_and(|it| it.name == settings.name);
        let gone = || {
            ApiError::new(
                ErrorCode::ResourceNotFoundException,
                format!("Stream processor {} not found.", settings.name),
            )
        };
        // A change that is already there would not show that another gateway has just undone it.
        let _ = self.videos().refresh().await;
        self.change_detectors(&stream.name, |all| {
            all.iter().position(is_named).map_or_else(|| Err(gone()), |at| edit(all, at))
        })
        .await
    }
}
