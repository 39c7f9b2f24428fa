//! Reads the tracks and frames of a stored fragment.

use std::ops::Range;

use crate::ebml::{Elements, NotEbml, read_head, read_number, unsigned};
use crate::event::FRAMES_MAX;
use crate::time::{SCALE_DEFAULT, to_ms};
use crate::tracks::Track;
use crate::{ids, tags, tracks};

/// The frames of a fragment, in the order in which they are decoded.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Fragment {
    pub tracks: Vec<Track>,
    pub frames: Vec<Frame>,
    /// The groups of tags that the producer sent with the fragment, each with names and values.
    pub tags: Vec<Vec<(String, String)>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The number of the track.
    pub track: u64,
    /// When the frame is shown, in milliseconds after the timecode of the fragment.
    pub time_ms: i64,
    pub is_key: bool,
    /// Where the frame is in the fragment.
    pub bytes: Range<usize>,
}

/// The fragment cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    #[error("the fragment is damaged")]
    Damaged,
    #[error("the fragment has several frames in one block, which only GetMedia supports")]
    Laced,
}

impl From<NotEbml> for FrameError {
    fn from(_: NotEbml) -> FrameError {
        FrameError::Damaged
    }
}

impl Fragment {
    /// Parses a fragment as the [`Splitter`](crate::Splitter) wrote it.
    ///
    /// # Errors
    /// See [`FrameError`].
    pub fn parse(bytes: &[u8]) -> Result<Fragment, FrameError> {
        let mut fragment = Fragment::default();
        let mut scale = SCALE_DEFAULT;
        // The end of the current BlockGroup. Its frame is a key frame unless it refers to others.
        let mut group_end = 0;
        let mut at = 0;
        while at < bytes.len() {
            let head = read_head(&bytes[at..])?.ok_or(FrameError::Damaged)?;
            let start = at + head.length;
            let size = head.size.and_then(|size| usize::try_from(size).ok());
            if matches!(head.id, ids::SEGMENT | ids::CLUSTER | ids::BLOCK_GROUP) {
                if head.id == ids::BLOCK_GROUP {
                    group_end = start.saturating_add(size.unwrap_or(0));
                }
                at = start;
                continue;
            }
            let end = start.checked_add(size.ok_or(FrameError::Damaged)?);
            let end = end.filter(|end| *end <= bytes.len()).ok_or(FrameError::Damaged)?;
            let value = &bytes[start..end];
            match head.id {
                ids::INFO => {
                    for setting in Elements(value) {
                        if let (ids::TIMECODE_SCALE, value) = setting? {
                            scale = unsigned(value)?.max(1);
                        }
                    }
                }
                ids::TAGS => fragment.tags.extend(tags::read(value)?),
                ids::TRACKS => fragment.tracks = tracks::parse(value)?,
                ids::SIMPLE_BLOCK | ids::BLOCK => {
                    let mut frame = read_block(value, start, scale)?;
                    frame.is_key |= head.id == ids::BLOCK;
                    fragment.frames.push(frame);
                }
                ids::REFERENCE_BLOCK if at < group_end => {
                    // It can be before or after the block. Producers write it after.
                    if let Some(frame) = fragment.frames.last_mut() {
                        frame.is_key = false;
                    }
                }
                _ => {}
            }
            if FRAMES_MAX < fragment.frames.len() {
                return Err(FrameError::Damaged);
            }
            at = end;
        }
        Ok(fragment)
    }

    /// The frames of a track.
    pub fn frames_of(&self, track: u64) -> impl Iterator<Item = &Frame> {
        self.frames.iter().filter(move |frame| frame.track == track)
    }
}

/// Reads the header of a fragment, which is its first part.
///
/// # Errors
/// The header is damaged.
pub fn read_tracks(header: &[u8]) -> Result<Vec<Track>, FrameError> {
    Ok(Fragment::parse(header)?.tracks)
}

fn read_block(value: &[u8], start: usize, scale: u64) -> Result<Frame, FrameError> {
    let Some((Some(track), length)) = read_number(value)? else {
        return Err(FrameError::Damaged);
    };
    let Some(&[high, low, flags]) = value.get(length..length + 3) else {
        return Err(FrameError::Damaged);
    };
    if flags & 0x06 != 0 {
        return Err(FrameError::Laced);
    }
    Ok(Frame {
        track,
        time_ms: to_ms(i128::from(i16::from_be_bytes([high, low])), scale),
        is_key: flags & 0x80 != 0,
        bytes: start + length + 3..start + value.len(),
    })
}
