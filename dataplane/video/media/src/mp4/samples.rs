//! The samples of MP4: frames with decoding times.

use std::ops::Range;

use crate::fragment::Frame;

/// A frame of an MP4 track.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample {
    /// In milliseconds, until the next sample is decoded.
    pub duration: u32,
    /// The time from decoding to showing, in milliseconds.
    pub offset: i32,
    pub is_key: bool,
    /// Where the frame is in the fragment.
    pub bytes: Range<usize>,
}

/// Finds the decoding times for the frames of one track, which are in decoding order. Returns the time of the first sample,
/// in milliseconds after the timecode of the fragment, and the samples.
///
/// The times at which frames are shown, in their order, are the times at which they are decoded. So a fragment begins at its
/// own time, and follows the one before without a gap. `next_ms` is the time at which the frames after this fragment begin.
#[must_use]
pub fn samples(frames: &[&Frame], next_ms: Option<i64>) -> (i64, Vec<Sample>) {
    let mut times: Vec<i64> = frames.iter().map(|frame| frame.time_ms).collect();
    times.sort_unstable();
    let (Some(first), Some(last)) = (times.first().copied(), times.last().copied()) else {
        return (0, Vec::new());
    };
    let others = i64::try_from(times.len() - 1).unwrap_or(i64::MAX);
    let average = if others == 0 { None } else { Some((last - first + others / 2) / others) };
    let end = match (next_ms.filter(|next| last < *next), average) {
        (Some(next), Some(average)) if next <= last + 4 * average.max(10) => next,
        (_, Some(average)) => last + average,
        (Some(next), None) => next,
        (None, None) => last + SINGLE_FRAME_MS,
    };
    let ends = times.iter().skip(1).copied().chain([end]);
    let samples = frames.iter().zip(times.iter().zip(ends)).map(|(frame, (time, end))| Sample {
        duration: u32::try_from(end - time).unwrap_or(0),
        offset: i32::try_from(frame.time_ms - time).unwrap_or(0),
        is_key: frame.is_key,
        bytes: frame.bytes.clone(),
    });
    (first, samples.collect())
}

/// The duration of a single frame, when nothing else is known.
const SINGLE_FRAME_MS: i64 = 40;

#[cfg(test)]
mod tests {
    use super::*;

    fn check(times: &[i64], next: Option<i64>, want: &[(u32, i32)]) {
        let frame =
            |time_ms: &i64| Frame { track: 1, time_ms: *time_ms, is_key: true, bytes: 0..1 };
        let frames: Vec<_> = times.iter().map(frame).collect();
        let (_, samples) = samples(&frames.iter().collect::<Vec<_>>(), next);
        let got: Vec<_> = samples.iter().map(|it| (it.duration, it.offset)).collect();
        assert_eq!(got, want);
    }

    #[test]
    fn decoding_times_follow_the_order_of_the_frames() {
        check(&[0, 40, 80], None, &[(40, 0), (40, 0), (40, 0)]);
        check(&[0, 120, 40, 80], Some(160), &[(40, 0), (40, 80), (40, -40), (40, -40)]);
        check(&[0], Some(1000), &[(1000, 0)]);
        check(&[0], None, &[(40, 0)]);
        // A gap after the fragment does not make its last frame longer.
        check(&[0, 40], Some(9000), &[(40, 0), (40, 0)]);
    }
}
