//! GetImages: a picture for each step of a time range.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_protocol::shapes::{Anything, Mapping, OneOf, Within, shapes};
use aws_protocol::{ApiError, Encoding, Timestamp};
use aws_service::{MediaReply, Permission, ReplyMemory, invalid_argument};
use resource_catalog::VideoStream;
use serde_json::json;
use video_store::{FragmentRange, FragmentStore, Indexed, SelectorClock};

use super::{check_request, page_token, parse_page_token, reference};
use crate::errors::{no_retention, read_error};
use crate::images::{ImageFormat, ImageMaker, ImageSettings};
use crate::send::respond_with;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME, TOKEN};

const REPLY_BYTES_MAX: usize = 32 << 20;
/// A page ends after this much.
const PAGE_BYTES: usize = 8 << 20;
const IMAGES_MAX: usize = 25;
/// Each can have 25 MB.
const IMAGES_AT_ONCE_MAX: usize = 4;
const RANGE_MS_MAX: u64 = 300_000;
pub(super) const INTERVAL_MS_DEFAULT: u64 = 3_000;
const QUALITY_DEFAULT: u8 = 80;
/// No fragment is longer.
const FRAGMENT_MS_MAX: u64 = 20_000;
/// The last picture of a fragment is shown until the next fragment, but at most this long.
const LAST_SHOWN_MS: u64 = 1_000;
/// More than the range and the fragment before it can have, at five fragments each second.
const FRAGMENTS_MAX: usize = 2_000;

pub(super) const CLOCKS: &[&str] = &["PRODUCER_TIMESTAMP", "SERVER_TIMESTAMP"];

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        ImageSelectorType: String, Always, OneOf(CLOCKS);
        StartTimestamp: Timestamp, Always, Anything;
        EndTimestamp: Timestamp, Always, Anything;
        SamplingInterval: i64, Never, Anything;
        Format: String, Always, OneOf(&["JPEG", "PNG"]);
        FormatConfig: BTreeMap<String, String>, Never, Mapping(1..=256);
        WidthPixels: i64, Never, Within(1..=3840);
        HeightPixels: i64, Never, Within(1..=2160);
        MaxResults: i64, Never, Within(1..=100);
        NextToken: String, Never, TOKEN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("media");

/// A checked request.
pub(crate) struct Images {
    memory: ReplyMemory,
    clock: SelectorClock,
    /// The times of this page and the following ones.
    times_ms: Vec<u64>,
    count: usize,
    settings: ImageSettings,
}

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Images), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    let time = |time: Option<Timestamp>| time.map_or(0, |time| time.0.0);
    let (start, end) = (time(request.StartTimestamp), time(request.EndTimestamp));
    if end < start || RANGE_MS_MAX < end - start {
        let what = "EndTimestamp must be at most 300 seconds after StartTimestamp.";
        return Err(invalid_argument(what));
    }
    let interval = request.SamplingInterval.map_or(Ok(INTERVAL_MS_DEFAULT), u64::try_from);
    let interval = interval.ok().filter(|interval| 200 <= *interval);
    let interval = interval.ok_or_else(|| {
        invalid_argument("SamplingInterval must be at least 200, in milliseconds.")
    })?;
    let pixels = |pixels: Option<i64>| pixels.and_then(|pixels| usize::try_from(pixels).ok());
    let (width, height) = (pixels(request.WidthPixels), pixels(request.HeightPixels));
    if width.is_some() && height.is_none() {
        return Err(invalid_argument(
            "WidthPixels needs HeightPixels. HeightPixels alone keeps the shape of the picture.",
        ));
    }
    let next = parse_page_token::<u64>(request.NextToken.as_ref())?.unwrap_or(start);
    let step = usize::try_from(interval).unwrap_or(usize::MAX);
    Ok((
        target,
        Images {
            memory: call.memory(|it| &it.video),
            clock: match request.ImageSelectorType.as_deref() {
                Some("PRODUCER_TIMESTAMP") => SelectorClock::Producer,
                _ => SelectorClock::Server,
            },
            times_ms: (start..=end).step_by(step).filter(|time| next <= *time).collect(),
            count: pixels(request.MaxResults).unwrap_or(IMAGES_MAX).min(IMAGES_MAX),
            settings: ImageSettings { format: format(&request)?, width, height },
        },
    ))
}

fn format(request: &Request) -> Result<ImageFormat, ApiError> {
    if request.Format.as_deref() == Some("PNG") {
        return Ok(ImageFormat::Png);
    }
    Ok(ImageFormat::Jpeg(jpeg_quality(request.FormatConfig.as_ref())?.unwrap_or(QUALITY_DEFAULT)))
}

/// The quality in a `FormatConfig`.
pub(super) fn jpeg_quality(
    config: Option<&BTreeMap<String, String>>,
) -> Result<Option<u8>, ApiError> {
    let mut quality = None;
    for (key, value) in config.into_iter().flatten() {
        let parsed = value.parse().ok().filter(|quality| (1..=100).contains(quality));
        quality = Some(parsed.filter(|_| key == "JPEGQuality").ok_or_else(|| {
            invalid_argument("FormatConfig can have JPEGQuality, with a value from 1 to 100.")
        })?);
    }
    Ok(quality)
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    request: Images,
) -> Result<MediaReply, ApiError> {
    if stream.retention_hours() == 0 {
        return Err(no_retention());
    }
    let store = service.store(&stream)?;
    let _turn = service.options.store.options.image_turns.making_page().await;
    let times = &request.times_ms[..request.count.min(request.times_ms.len())];
    let entries = fragments(&store, request.clock, times).await?;
    let mut images = Vec::with_capacity(times.len());
    let mut maker = ImageMaker::new(service, stream.uid, &store, &request.memory, request.settings);
    let mut bytes = 0;
    while images.len() < times.len() && bytes < PAGE_BYTES {
        let time = times[images.len()];
        let Some(indexed) = shown_at(&entries, request.clock, time) else {
            images.push(json!({"TimeStamp": seconds(time), "Error": "NO_MEDIA"}));
            continue;
        };
        let same = times[images.len()..].iter();
        let same = same.take_while(|time| {
            shown_at(&entries, request.clock, **time).is_some_and(|it| it.offset == indexed.offset)
        });
        let same = same.take(IMAGES_AT_ONCE_MAX);
        let start = indexed.entry.start(request.clock);
        let offsets = same.map(|time| i64::try_from(time.saturating_sub(start)).unwrap_or(0));
        let made = maker.make(indexed, offsets.collect()).await?;
        for (image, time) in made.into_iter().zip(&times[images.len()..]) {
            let content = image.map(|image| base64_simd::STANDARD.encode_to_string(image));
            let content = content.filter(|content| content.len() + PAGE_BYTES <= REPLY_BYTES_MAX);
            bytes += content.as_ref().map_or(0, String::len);
            images.push(match content {
                Some(content) => json!({"TimeStamp": seconds(*time), "ImageContent": content}),
                None => json!({"TimeStamp": seconds(*time), "Error": "MEDIA_ERROR"}),
            });
            if PAGE_BYTES <= bytes {
                break;
            }
        }
    }
    let next = request.times_ms.get(images.len()).map(page_token);
    maker.finish(next.is_some());
    let mut output = json!({"Images": images});
    if let Some(next) = next {
        output["NextToken"] = json!(next);
    }
    // So a client that does not read its images keeps no memory from the responses of other services.
    let body = output.to_string().into_bytes();
    respond_with(&request.memory, Encoding::RestJson.content_type(), body)
}

fn seconds(time_ms: u64) -> f64 {
    time_ms as f64 / 1000.0
}

/// The fragments that can have pictures of these times.
async fn fragments(
    store: &FragmentStore,
    clock: SelectorClock,
    times: &[u64],
) -> Result<Vec<Indexed>, ApiError> {
    let (Some(first), Some(last)) = (times.first(), times.last()) else { return Ok(Vec::new()) };
    let start_ms = first.saturating_sub(FRAGMENT_MS_MAX + LAST_SHOWN_MS);
    let range = FragmentRange { clock, start_ms, end_ms: *last };
    let selected = async {
        let from = store.offset_before(clock, start_ms).await?;
        store.select(&range, from, FRAGMENTS_MAX).await
    };
    let (selected, _) = selected.await.map_err(|error| read_error(&error))?;
    Ok(selected)
}

/// The newest fragment that has a picture of this time.
fn shown_at(entries: &[Indexed], clock: SelectorClock, time: u64) -> Option<&Indexed> {
    let is_shown = |Indexed { entry, .. }: &&Indexed| {
        let start = entry.start(clock);
        (start..start + entry.length_ms + LAST_SHOWN_MS).contains(&time)
    };
    entries.iter().filter(is_shown).max_by_key(|it| (it.entry.start(clock), it.entry.number))
}
