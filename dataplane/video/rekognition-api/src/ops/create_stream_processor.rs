//! CreateStreamProcessor. It adds a detector that is not enabled to the video stream.

use std::sync::Arc;

use aws_protocol::shapes::{Anything, Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, ResourceTarget, ResourceType};
use resource_catalog::VideoStream;
use resource_rules::names;
use resources::pods::StreamRef;
use resources::video_stream::{Detector, FaceSearch, RecordFormat, StreamProcessor};
use serde_json::{Value, json};
use video_api::VIDEO_STREAMS;

use crate::errors::{invalid, unsupported};
use crate::processors::{PROCESSORS, data_permissions};
use crate::service::{COLLECTIONS, Call, RekognitionService, collection_name};
use crate::shapes::{ARN, COLLECTION_ID, PERCENT, PROCESSOR_NAME, Tags};
use crate::tags::add_tags;

pub(super) const PERMISSION: Permission = Permission::new("update");

shapes! {
    Request {
        Name: String, Always, PROCESSOR_NAME;
        Input: Input, Always, Nested;
        Output: Output, Always, Nested;
        Settings: Settings, Always, Nested;
        RoleArn: String, Always, ARN;
        Tags: Tags, Never, Anything;
        NotificationChannel: Value, Never, Anything;
        KmsKeyId: String, Never, Anything;
        RegionsOfInterest: Vec<Value>, Never, Anything;
        DataSharingPreference: DataSharing, Never, Nested;
    }

    DataSharing {
        OptIn: bool, Always, Anything;
    }

    Input {
        KinesisVideoStream: Resource, Always, Nested;
    }

    Output {
        KinesisDataStream: Resource, Never, Nested;
        S3Destination: Value, Never, Anything;
    }

    Resource {
        Arn: String, Always, ARN;
    }

    Settings {
        FaceSearch: SearchSettings, Never, Nested;
        ConnectedHome: Value, Never, Anything;
    }

    SearchSettings {
        CollectionId: String, Always, COLLECTION_ID;
        FaceMatchThreshold: f64, Never, PERCENT;
    }
}

/// The part of an ARN of this account after the type.
fn own(
    call: &Call<'_>,
    member: &str,
    resource: Option<Resource>,
    of: ResourceType,
) -> Result<String, ApiError> {
    let (prefix, arn) =
        (of.arn(call.service.identity(), ""), resource.and_then(|it| it.Arn).unwrap_or_default());
    let rest = arn.strip_prefix(&prefix).map(str::to_owned);
    rest.ok_or_else(|| invalid(format!("{member}.Arn must begin with {prefix}")))
}

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<Arc<VideoStream>>, Detector), ApiError> {
    let request: Request = call.checked()?;
    let (output, settings) =
        (request.Output.unwrap_or_default(), request.Settings.unwrap_or_default());
    let only_faces = "it has only stream processors with Settings.FaceSearch; for labels, give the VideoStream a detector with a model";
    unsupported(&[
        ("Settings.ConnectedHome", settings.ConnectedHome.is_some(), only_faces),
        ("Output.S3Destination", output.S3Destination.is_some(), only_faces),
        ("NotificationChannel", request.NotificationChannel.is_some(), only_faces),
        ("KmsKeyId", request.KmsKeyId.is_some(), only_faces),
        (
            "RegionsOfInterest",
            request.RegionsOfInterest.is_some_and(|all| !all.is_empty()),
            only_faces,
        ),
    ])?;
    let search = settings.FaceSearch.ok_or_else(|| invalid("Settings.FaceSearch is required."))?;
    let name = request.Name.unwrap_or_default();
    let mut processor = StreamProcessor {
        name: name.clone(),
        role_arn: request.RoleArn,
        data_sharing_opt_in: request.DataSharingPreference.and_then(|it| it.OptIn),
        created_milliseconds: Some(call.service.options.clock.now().0),
        tags: Tags::new(),
    };
    add_tags(&mut processor.tags, request.Tags.as_ref())?;
    let detector = Detector {
        name: names::resource_name(&name),
        enabled: Some(false),
        faces: Some(FaceSearch {
            collection: collection_name(search.CollectionId.as_deref())?.to_string(),
            similarity_percent_min: search
                .FaceMatchThreshold
                .map(|it| it.max(FaceSearch::SIMILARITY_PERCENT)),
            always: Some(true),
            ..FaceSearch::default()
        }),
        stream: Some(StreamRef {
            name: own(
                call,
                "Output.KinesisDataStream",
                output.KinesisDataStream,
                ResourceType::STREAM,
            )?,
        }),
        record_format: Some(RecordFormat::Rekognition),
        stream_processor: Some(processor),
        ..Detector::default()
    };
    let video = own(
        call,
        "Input.KinesisVideoStream",
        request.Input.and_then(|it| it.KinesisVideoStream),
        VIDEO_STREAMS,
    )?;
    let parsed = video
        .split_once('/')
        .and_then(|(name, created)| Some((name.parse().ok()?, created.parse().ok()?)));
    let (video, created) = parsed.ok_or_else(|| {
        invalid("Input.KinesisVideoStream.Arn must be the StreamARN of DescribeStream.")
    })?;
    let (permissions, found) =
        (data_permissions(&video, &detector), call.service.videos().get(&video));
    let target = VIDEO_STREAMS
        .existing(video, found)
        .created(|it| it.created, Some(model::UnixMillis(created)));
    Ok((target.requiring(permissions), detector))
}

pub(super) async fn run(
    service: &RekognitionService,
    video: Arc<VideoStream>,
    detector: Detector,
) -> Result<Body<Value>, ApiError> {
    let (_creating, identity) = (service.creating_processor.lock().await, service.identity());
    let _ = service.videos().refresh().await;
    let collection = collection_name(detector.faces.as_ref().map(|it| &*it.collection))?;
    service
        .options
        .collections
        .get(&collection)
        .ok_or_else(|| COLLECTIONS.kind.not_found(&collection, identity))?;
    let name = detector.stream_processor.as_ref().map_or("", |it| &it.name);
    if service.processors().iter().any(|it| it.settings.name == name) {
        return Err(ApiError::new(
            ErrorCode::ResourceInUseException,
            format!("Stream processor {name} already exists."),
        ));
    }
    let add = |all: &mut Vec<Detector>| {
        all.push(detector.clone());
        Ok(())
    };
    service.change_detectors(&video.name, add).await?;
    Ok(Body(json!({"StreamProcessorArn": PROCESSORS.arn(identity, name)})))
}
