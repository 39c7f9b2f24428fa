//! UpdateImageGenerationConfiguration. It sets `imageGeneration` of the resource.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Mapping, Nested, OneOf, TextRule, Within, shapes};
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::VideoStream;
use resources::analytics_app::S3Location;
use resources::video_stream::{ImageFormat, ImageGeneration, ImageSelectorType};
use serde_json::{Value, json};

use super::get_images::{CLOCKS, jpeg_quality};
use super::{check_request, reference};
use crate::errors::no_retention;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget, redirected};
use crate::texts::{ARN, NAME};

static URI: TextRule = TextRule::like(1, 255, "s3://[a-z0-9][a-z0-9.-]{2,62}(/.*)?");
static REGION: TextRule = TextRule::like(1, 64, "[a-z0-9-]+");

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        /// Without it, the configuration is removed.
        ImageGenerationConfiguration: Configuration, Never, Nested;
    }

    Configuration {
        Status: String, Always, OneOf(&["ENABLED", "DISABLED"]);
        ImageSelectorType: String, Always, OneOf(CLOCKS);
        DestinationConfig: Destination, Always, Nested;
        SamplingInterval: i64, Always, Within(200..=20_000);
        Format: String, Always, OneOf(&["JPEG", "PNG"]);
        FormatConfig: BTreeMap<String, String>, Never, Mapping(1..=256);
        WidthPixels: i64, Never, Within(1..=3840);
        HeightPixels: i64, Never, Within(1..=2160);
    }

    Destination {
        Uri: String, Always, URI;
        DestinationRegion: String, Always, REGION;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Option<ImageGeneration>), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let mut target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    if request.ImageGenerationConfiguration.is_some() {
        target = redirected(target);
    }
    Ok((target, request.ImageGenerationConfiguration.map(Configuration::into_spec).transpose()?))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    wanted: Option<ImageGeneration>,
) -> Result<Body<Value>, ApiError> {
    let update = |stream: &mut VideoStream| {
        if wanted.is_some() && stream.retention_hours() == 0 {
            return Err(no_retention());
        }
        let before = std::mem::replace(&mut stream.spec.image_generation, wanted.clone());
        // The API has no members for these.
        let now = stream.spec.image_generation.as_mut().and_then(|now| now.s3.as_mut());
        if let Some((now, before)) = now.zip(before.and_then(|before| before.s3)) {
            (now.endpoint, now.credentials) = (before.endpoint, before.credentials);
        }
        Ok(true)
    };
    service.change(&stream.name, update).await?;
    Ok(Body(json!({})))
}

impl Configuration {
    fn into_spec(self) -> Result<ImageGeneration, ApiError> {
        let Destination { Uri: uri, DestinationRegion: region } =
            self.DestinationConfig.unwrap_or_default();
        let path = uri.as_deref().and_then(|uri| uri.strip_prefix("s3://"));
        let path = path.ok_or_else(|| invalid_argument("Uri must be s3://BUCKET/PREFIX."))?;
        let (bucket, prefix) = path.split_once('/').unwrap_or((path, ""));
        let prefix = Some(prefix.to_owned()).filter(|prefix| !prefix.is_empty());
        let number = |number: Option<i64>| number.and_then(|it| u32::try_from(it).ok());
        let is_jpeg = self.Format.as_deref() == Some("JPEG");
        Ok(ImageGeneration {
            enabled: Some(self.Status.as_deref() == Some("ENABLED")),
            s3: Some(S3Location {
                bucket: bucket.to_owned(),
                prefix,
                region,
                ..S3Location::default()
            }),
            directory: None,
            format: Some(if is_jpeg { ImageFormat::Jpeg } else { ImageFormat::Png }),
            jpeg_quality: jpeg_quality(self.FormatConfig.as_ref().filter(|_| is_jpeg))?
                .map(u32::from),
            sampling_interval_milliseconds: number(self.SamplingInterval),
            image_selector_type: Some(match self.ImageSelectorType.as_deref() {
                Some("SERVER_TIMESTAMP") => ImageSelectorType::ServerTimestamp,
                _ => ImageSelectorType::ProducerTimestamp,
            }),
            width_pixels: number(self.WidthPixels),
            height_pixels: number(self.HeightPixels),
        })
    }
}
