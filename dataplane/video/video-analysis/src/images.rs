//! Writes images of fragments to a bucket.

use std::sync::Arc;

use bytes::Bytes;
use connectors::{Environment, Store};
use object_store::path::Path;
use object_store::{Attribute, Attributes, PutOptions};
use pictures::{DecodeError, Footage, ImageFormat, ImageSettings, VideoFragment};
use resource_rules::delivery::Bucket;
use resources::video_stream::{ImageFormat as FormatName, ImageGeneration, ImageSelectorType};
use video_store::StoredFragment;

use crate::decoding::Decoding;
use crate::sampling::Sampler;

const INTERVAL_MS: u32 = 3_000;
const QUALITY: u32 = 80;
/// The tags of a fragment that an image can have as metadata.
const TAGS_MAX: usize = 10;
/// S3 accepts 2 KB of metadata in all.
const TAG_BYTES_MAX: usize = 1_600;

/// The images of one video stream.
pub(crate) struct Images {
    prefix: String,
    /// The account and the name of the video stream.
    owner: String,
    settings: ImageSettings,
    by_server_clock: bool,
    sampler: Sampler,
    decoding: Decoding,
    /// The video from the last key frame on, by the clock of the producer.
    footage: Result<Footage, DecodeError>,
}

/// Opens the bucket for images.
pub(crate) fn open(environment: &Environment, images: &ImageGeneration) -> Option<Arc<dyn Store>> {
    Some(environment.stores.open(&location(images)?.0))
}

fn location(images: &ImageGeneration) -> Option<(Bucket, &str)> {
    Bucket::of_location(images.s3.as_ref(), images.directory.as_ref())
}

/// An image that must be written.
pub(crate) struct Image {
    key: String,
    content: Bytes,
    attributes: Attributes,
}

impl Images {
    pub(crate) fn new(account: &str, stream: &str, images: &ImageGeneration) -> Images {
        let quality = images.jpeg_quality.unwrap_or(QUALITY).clamp(1, 100) as u8;
        let interval = images.sampling_interval_milliseconds.unwrap_or(INTERVAL_MS);
        let pixels = |pixels: Option<u32>| pixels.map(|pixels| pixels as usize);
        Images {
            prefix: location(images).map(|(_, prefix)| prefix.to_owned()).unwrap_or_default(),
            owner: format!("{account}_{stream}"),
            settings: ImageSettings {
                format: match images.format {
                    Some(FormatName::Png) => ImageFormat::Png,
                    _ => ImageFormat::Jpeg(quality),
                },
                width: pixels(images.width_pixels),
                height: pixels(images.height_pixels),
            },
            by_server_clock: images.image_selector_type == Some(ImageSelectorType::ServerTimestamp),
            sampler: Sampler::each(interval),
            decoding: Decoding::default(),
            footage: Err(DecodeError::NoVideo),
        }
    }

    /// Receives each fragment, because a tagged one can need those before it.
    pub(crate) fn advance(&mut self, fragment: &StoredFragment) {
        let video = VideoFragment::parse(fragment.bytes.clone(), signed(fragment.producer_ms));
        let before = std::mem::replace(&mut self.footage, Err(DecodeError::NoVideo));
        self.footage = video.map(|video| {
            let mut footage = before.unwrap_or_default();
            footage.advance(video);
            footage
        });
    }

    /// Frees the memory of the decoder, while no fragments ask for images.
    pub(crate) fn end_decoder(&mut self) {
        self.decoding = Decoding::default();
    }

    /// Makes the images of the last fragment. It decodes, which takes long.
    pub(crate) fn make<'a>(
        &mut self,
        fragment: &StoredFragment,
        prefix: &str,
        tags: impl Iterator<Item = &'a (String, String)>,
    ) -> Vec<Image> {
        let warn = |error: &dyn std::fmt::Display| {
            tracing::warn!(fragment = fragment.number, "an image cannot be made: {error}");
        };
        let Ok(footage) = self.footage.as_ref().inspect_err(|error| warn(error)) else {
            return Vec::new();
        };
        let start = if self.by_server_clock { fragment.server_ms } else { fragment.producer_ms };
        let ahead = signed(start).saturating_sub(signed(fragment.producer_ms));
        let mut times: Vec<i64> = footage.newest_times().iter().map(|(time, _)| *time).collect();
        if times.is_empty() {
            warn(&DecodeError::NoKeyFrame);
        }
        times.retain(|time| self.sampler.take(time.saturating_add(ahead), true));
        let (made, decoded) =
            self.decoding.run(footage, |it| it.images_at(footage, &times, &self.settings));
        if let Err(error) = decoded {
            warn(&error);
        }
        let (extension, content_type) = match self.settings.format {
            ImageFormat::Jpeg(_) => ("jpg", "image/jpeg"),
            ImageFormat::Png => ("png", "image/png"),
        };
        let mut attributes = Attributes::new();
        attributes.insert(Attribute::ContentType, content_type.into());
        let mut set = |name: String, value: String| {
            attributes.insert(Attribute::Metadata(name.into()), value.into());
        };
        set("aws_kinesisvideo_fragment_number".to_owned(), fragment.number.clone());
        set("aws_kinesisvideo_producer_timestamp".to_owned(), fragment.producer_ms.to_string());
        set("aws_kinesisvideo_server_timestamp".to_owned(), fragment.server_ms.to_string());
        // Headers have only these characters.
        let is_header = |text: &str| text.chars().all(|it| it.is_ascii_graphic() || it == ' ');
        let is_name = |text: &str| {
            text.chars().all(|it| it.is_ascii_alphanumeric() || it == '-' || it == '_')
        };
        let tags = tags.filter(|(name, value)| is_name(name) && is_header(value));
        let mut bytes = 0;
        for (name, value) in tags.take(TAGS_MAX) {
            bytes += name.len() + value.len();
            if TAG_BYTES_MAX < bytes {
                break;
            }
            set(name.to_lowercase(), value.clone());
        }

        let (number, owner) = (&fragment.number, &self.owner);
        // The end of the number is random. The same fragment has the same names when it is analysed again.
        let id = &number[number.len().saturating_sub(12)..];
        // Other characters would make keys longer than S3 allows.
        let is_in_key = |it: char| it.is_ascii_alphanumeric() || "/-_.".contains(it);
        let prefix: String =
            prefix.chars().map(|it| if is_in_key(it) { it } else { '_' }).collect();
        let separator = if prefix.is_empty() { "" } else { "_" };
        let image = |(time, content): (&i64, Option<Vec<u8>>)| {
            let time = time.saturating_add(ahead);
            let key = format!("{}{prefix}{separator}{owner}_{time}_{id}.{extension}", self.prefix);
            Some(Image { key, content: content?.into(), attributes: attributes.clone() })
        };
        times.iter().zip(made).filter_map(image).collect()
    }
}

fn signed(time_ms: u64) -> i64 {
    i64::try_from(time_ms).unwrap_or(i64::MAX)
}

impl Image {
    /// Writes the image. The error is a message for people.
    pub(crate) async fn write(&self, bucket: &dyn Store) -> Result<(), String> {
        let objects = bucket.objects().await.map_err(|error| error.to_string())?;
        let options = PutOptions::from(self.attributes.clone());
        let key = Path::from(&*self.key);
        let put = objects.put_opts(&key, self.content.clone().into(), options);
        put.await.map(drop).map_err(|error| error.to_string())
    }
}
