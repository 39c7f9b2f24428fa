//! Decodes the pictures of a fragment.

use std::collections::{BTreeMap, BTreeSet};

use media::annex_b::{CodecHeader, join};
use media::{Codec, CodecError, Fragment, Frame, Track};

use crate::header::{PIXELS_MAX, is_small_h264, is_small_h265};
use crate::picture::Picture;

#[cfg(test)]
mod tests;

/// More pictures than 20 seconds of video have.
const PICTURES_MAX: usize = 2_400;
/// Both standards allow no more pictures that are shown later than they are decoded.
const REORDERED_MAX: usize = 16;

/// A picture with its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// In milliseconds after the start of the fragment.
    pub time_ms: i64,
    pub picture: Picture,
}

/// The pictures of a fragment cannot be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("the fragment has no video")]
    NoVideo,
    #[error("the video track cannot be decoded: {0}")]
    Codec(#[from] CodecError),
    #[error("the pictures have more than {PIXELS_MAX} pixels, or their size is damaged")]
    TooLarge,
    #[error("the video cannot be decoded: {0}")]
    Damaged(String),
}

/// Selects the times of pictures. The selection sees all times of the video in ascending order, each with true for a key
/// frame. No decoder runs.
pub fn select_times(
    fragment: &Fragment,
    mut is_selected: impl FnMut(i64, bool) -> bool,
) -> BTreeSet<i64> {
    let frames =
        video_track(fragment).into_iter().flat_map(|track| fragment.frames_of(track.number));
    let mut times: Vec<(i64, bool)> = frames.map(|frame| (frame.time_ms, frame.is_key)).collect();
    times.sort_unstable();
    times.retain(|(time, is_key)| is_selected(*time, *is_key));
    times.into_iter().map(|(time, _)| time).collect()
}

fn video_track(fragment: &Fragment) -> Option<&Track> {
    fragment.tracks.iter().find(|track| track.kind == media::TrackKind::Video)
}

/// Decodes those pictures of a fragment whose time is selected, and passes them to `each` in the order in which they are
/// shown. `is_selected` is as in [`select_times`]. The decoders have unsafe code, so a server calls this function only
/// through the crate `decoder-process`.
///
/// Damaged frames are left out if others can be decoded.
///
/// # Errors
/// See [`DecodeError`].
pub fn decode(
    fragment: &Fragment,
    bytes: &[u8],
    is_selected: impl FnMut(i64, bool) -> bool,
    each: impl FnMut(Shown),
) -> Result<(), DecodeError> {
    let track = video_track(fragment).ok_or(DecodeError::NoVideo)?;
    let frames: Vec<&Frame> = fragment.frames_of(track.number).collect();
    let times = select_times(fragment, is_selected);
    let Some(last) = frames.iter().rposition(|frame| times.contains(&frame.time_ms)) else {
        return Ok(());
    };
    let needed = &frames[..=last];
    if PICTURES_MAX < needed.len() {
        return Err(DecodeError::Damaged("it has too many pictures".to_owned()));
    }
    let mut selected = Selected { times, decoded: BTreeMap::new(), shown: 0, failure: None, each };
    match Codec::of(track) {
        Ok(Codec::H264(_)) => decode_h264(track, needed, bytes, &mut selected)?,
        Ok(Codec::H265(_)) => decode_h265(track, needed, bytes, &mut selected)?,
        Ok(_) => return Err(DecodeError::NoVideo),
        Err(error) => return Err(error.into()),
    }
    match selected.failure {
        Some(failure) if selected.shown == 0 => Err(DecodeError::Damaged(failure)),
        _ => Ok(()),
    }
}

/// Passes on the selected pictures. B-frames are decoded after frames that are shown later.
struct Selected<F> {
    /// The selected times that are not yet passed on.
    times: BTreeSet<i64>,
    /// Pictures that wait for an earlier one. `None` stands for a damaged one.
    decoded: BTreeMap<i64, Option<Picture>>,
    shown: usize,
    failure: Option<String>,
    each: F,
}

impl<F: FnMut(Shown)> Selected<F> {
    fn has(&self, time_ms: i64) -> bool {
        self.times.contains(&time_ms)
    }

    fn add(&mut self, time_ms: i64, picture: Option<Picture>) {
        self.decoded.insert(time_ms, picture);
        if REORDERED_MAX < self.decoded.len()
            && let Some(first) = self.decoded.keys().next().copied()
        {
            // Earlier ones will not come.
            self.times = self.times.split_off(&first);
        }
        while let Some(first) = self.times.first().copied()
            && let Some(picture) = self.decoded.remove(&first)
        {
            self.times.pop_first();
            if let Some(picture) = picture {
                self.shown += 1;
                (self.each)(Shown { time_ms: first, picture });
            }
        }
    }
}

/// Producers can send any bytes to a decoder. After a panic its state is unknown, so the rest of the fragment is left out.
fn catch_panic<T>(decode: impl FnOnce() -> T) -> Result<T, DecodeError> {
    let decoded = std::panic::catch_unwind(std::panic::AssertUnwindSafe(decode));
    decoded.map_err(|_| DecodeError::Damaged("the decoder has failed".to_owned()))
}

fn decode_h264(
    track: &Track,
    frames: &[&Frame],
    bytes: &[u8],
    selected: &mut Selected<impl FnMut(Shown)>,
) -> Result<(), DecodeError> {
    let header = CodecHeader::of_h264(track);
    let mut decoder = rusty_h264_decoder::Decoder::new();
    let mut before: Vec<&[u8]> = header.units.iter().map(Vec::as_slice).collect();
    for frame in frames {
        let is_selected = selected.has(frame.time_ms);
        let units: Vec<&[u8]> = header.units_of(&bytes[frame.bytes.clone()]).collect();
        // No other frame refers to one whose units have the priority 0.
        let is_needed =
            is_selected || units.iter().any(|unit| unit.first().is_some_and(|it| it & 0x60 != 0));
        if !is_needed {
            continue;
        }
        let joined = join(before.drain(..).chain(units));
        if !has_small_sequences(&joined) {
            return Err(DecodeError::TooLarge);
        }
        let picture = match catch_panic(|| decoder.decode(&joined))? {
            Ok(picture) => picture.filter(|_| is_selected).map(|it| {
                let (width, height) = (it.width, it.height);
                Picture { width, height, y: it.y, u: it.u, v: it.v }
            }),
            Err(error) => {
                selected.failure = Some(error.to_string());
                None
            }
        };
        if is_selected {
            selected.add(frame.time_ms, picture);
        }
    }
    Ok(())
}

/// Checks the sequence parameter sets. The decoder finds units by their start codes, so those within other units count too.
fn has_small_sequences(joined: &[u8]) -> bool {
    const SEQUENCE: u8 = 7;
    /// The sizes are in the first bytes.
    const HEADER_BYTES: usize = 1 << 10;
    let starts = joined.windows(4).enumerate();
    let mut sequences = starts.filter(|(_, it)| it[..3] == [0, 0, 1] && it[3] & 0x1F == SEQUENCE);
    sequences.all(|(at, _)| {
        let unit = &joined[at + 3..];
        is_small_h264(&unit[..unit.len().min(HEADER_BYTES)])
    })
}

fn decode_h265(
    track: &Track,
    frames: &[&Frame],
    bytes: &[u8],
    selected: &mut Selected<impl FnMut(Shown)>,
) -> Result<(), DecodeError> {
    /// The type of a sequence parameter set.
    const SEQUENCE: u8 = 33;
    let header = CodecHeader::of_h265(track);
    let mut decoder = rusty_h265::Decoder::new();
    let mut before: Vec<&[u8]> = header.units.iter().map(Vec::as_slice).collect();
    for frame in frames {
        let units = header.units_of(&bytes[frame.bytes.clone()]);
        let units: Vec<&[u8]> = before.drain(..).chain(units).collect();
        let is_sequence = |unit: &&&[u8]| unit.first().is_some_and(|it| it >> 1 & 0x3F == SEQUENCE);
        if !units.iter().filter(is_sequence).all(|unit| is_small_h265(unit)) {
            return Err(DecodeError::TooLarge);
        }
        for unit in units {
            if let Err(error) = catch_panic(|| decoder.push_nal(unit, Some(frame.time_ms)))? {
                selected.failure = Some(error.to_string());
            }
        }
        take_h265(&mut decoder, selected);
    }
    catch_panic(|| decoder.flush())?;
    take_h265(&mut decoder, selected);
    Ok(())
}

/// Passes on what the decoder returns, which is in the order in which it is shown.
fn take_h265(decoder: &mut rusty_h265::Decoder, selected: &mut Selected<impl FnMut(Shown)>) {
    while let Ok(frame) = decoder.next_frame() {
        let Some(time_ms) = frame.pts.filter(|time| selected.has(*time)) else { continue };
        // Earlier ones are damaged.
        selected.times = selected.times.split_off(&time_ms);
        selected.add(time_ms, Some(picture_of(&frame)));
    }
}

/// Cuts the edges that are not shown, and reduces values to 8 bits.
fn picture_of(frame: &rusty_h265::Frame) -> Picture {
    let source = &frame.picture;
    let (left, top, width, height) = source.crop;
    let cut = |plane: &rusty_h265::Plane, depth: u8, [left, top, width, height]: [usize; 4]| {
        let rows = (top..top + height).flat_map(|row| &plane.row(row)[left..left + width]);
        rows.map(|value| (value >> (depth - 8)) as u8).collect::<Vec<u8>>()
    };
    let half = [left / 2, top / 2, width.div_ceil(2), height.div_ceil(2)];
    let [y, u, v] = &source.planes;
    let (luma, chroma) = (source.bit_depth_luma, source.bit_depth_chroma);
    // Video in shades of grey has no colours.
    let colours = |plane| match source.chroma_format_idc {
        0 => vec![128; half[2] * half[3]],
        _ => cut(plane, chroma, half),
    };
    Picture {
        width,
        height,
        y: cut(y, luma, [left, top, width, height]),
        u: colours(u),
        v: colours(v),
    }
}
