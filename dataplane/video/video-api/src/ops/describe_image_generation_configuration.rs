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
    let prefix = images.s3.prefix.as_ref().map(|prefix| format!("/{prefix}")).unwrap_or_default();
    let mut configuration = json!({
        "Status": if images.enabled == Some(false) { "DISABLED" } else { "ENABLED" },
        "ImageSelectorType": images.image_selector_type.unwrap_or(ImageSelectorType::ProducerTimestamp),
        "DestinationConfig": {
            "Uri": format!("s3://{}{prefix}", images.s3.bucket),
            "DestinationRegion": images.s3.region.as_ref().unwrap_or(&service.identity().region),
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
