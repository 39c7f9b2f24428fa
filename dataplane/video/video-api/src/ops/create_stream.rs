//! CreateStream. It returns once the stream accepts media, because producers send it at once.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, Within, shapes};
use aws_service::{Body, Permission, ResourceTarget, invalid_argument};
use model::{StreamName, StreamUid};
use resource_catalog::{SessionKey, VideoStream};
use resources::Encryption;
use resources::video_stream::VideoStreamSpec;
use serde_json::{Value, json};

use super::tags::{self, Tags};
use super::update_stream_storage_configuration::{Configuration, no_bucket};
use super::{RETENTION_HOURS_MAX, check_request};
use crate::errors::VIDEO_STREAM;
use crate::service::VideoService;
use crate::target::{Call, VIDEO_STREAMS, arn};
use crate::texts::{DEVICE_NAME, KEY_ID, MEDIA_TYPE, NAME};

shapes! {
    Request {
        StreamName: String, Always, NAME;
        DeviceName: String, Never, DEVICE_NAME;
        MediaType: String, Never, MEDIA_TYPE;
        KmsKeyId: String, Never, KEY_ID;
        DataRetentionInHours: i64, Never, Within(0..=RETENTION_HOURS_MAX);
        Tags: Tags, Never, Anything;
        StreamStorageConfiguration: Configuration, Never, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<StreamName>, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    tags::check(request.Tags.as_ref().unwrap_or(&Tags::new()))?;
    let name = request.StreamName.as_ref().and_then(|name| name.parse().ok());
    let name = name.ok_or_else(|| invalid_argument("StreamName is not valid."))?;
    Ok((VIDEO_STREAMS.creating(name), request))
}

pub(crate) async fn run(
    service: &VideoService,
    name: StreamName,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    if request.StreamStorageConfiguration.is_some_and(|it| it.is_warm()) {
        return Err(no_bucket());
    }
    let key_id = request.KmsKeyId;
    if let Some(key_id) = key_id.as_ref().filter(|key_id| !(service.options.has_key)(key_id)) {
        return Err(invalid_argument(format!("KmsKeyId: there is no master key {key_id}.")));
    }
    let random = service.options.store.options.random;
    let retention = request.DataRetentionInHours.and_then(|hours| u32::try_from(hours).ok());
    let stream = VideoStream {
        name,
        uid: StreamUid(random()),
        version: 0,
        revision: 1,
        created: service.now(),
        spec: VideoStreamSpec {
            retention_hours: retention,
            media_type: request.MediaType,
            encryption: key_id.map(|key_id| Encryption { key_id }),
            ..VideoStreamSpec::default()
        },
        tags: request.Tags.unwrap_or_default(),
        device_name: request.DeviceName,
        copy_id: None,
        session_key: SessionKey([random(), random(), random(), random()]),
    };
    let created = service.catalog().create(stream).await;
    let created = created.map_err(|error| VIDEO_STREAM.not_changed(&error, service.identity()))?;
    service.options.store.wait_until_ready(&created).await;
    Ok(Body(json!({"StreamARN": arn(service.identity(), &created)})))
}
