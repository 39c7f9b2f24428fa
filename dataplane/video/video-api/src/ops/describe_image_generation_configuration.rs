//! DescribeImageGenerationConfiguration. It returns `imageGeneration` of the resource.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use resources::video_stream::{ImageFormat, ImageSelectorType};
use serde_json::{Value, json};

use super::describe_stream;
use super::get_images::INTERVAL_MS_DEFAULT;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, ()), ApiError> {
    describe_stream::check(call)
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let Some(images) = &stream.spec.image_generation else { return Ok(Body(json!({}))) };
    let s3 = images.s3.as_ref().map(|it| (format!("s3://{}", it.bucket), &it.prefix));
    let directory = images.directory.as_ref().map(|it| (format!("file:{}", it.path), &it.prefix));
    let uri = s3.or(directory).map(|(uri, prefix)| match prefix {
        Some(prefix) => format!("{uri}/{prefix}"),
        None => uri,
    });
    let region = images.s3.as_ref().and_then(|s3| s3.region.as_ref());
    let mut configuration = json!({
        "Status": if images.enabled == Some(false) { "DISABLED" } else { "ENABLED" },
        "ImageSelectorType": images.image_selector_type.unwrap_or(ImageSelectorType::ProducerTimestamp),
        "DestinationConfig": {
            "Uri": uri,
            "DestinationRegion": region.unwrap_or(&service.identity().region),
        },
        "SamplingInterval": images.sampling_interval_milliseconds.map_or(INTERVAL_MS_DEFAULT, u64::from),
        "Format": images.format.unwrap_or(ImageFormat::Jpeg),
        "FormatConfig": images.jpeg_quality.map(|quality| json!({"JPEGQuality": quality.to_string()})),
        "WidthPixels": images.width_pixels,
        "HeightPixels": images.height_pixels,
    });
    if let Some(members) = configuration.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    Ok(Body(json!({"ImageGenerationConfiguration": configuration})))
}
