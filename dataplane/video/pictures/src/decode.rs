//! Decodes selected pictures of footage, and only the frames that they need.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;

use media::annex_b::CodecHeader;
use media::{Sequence, Standard, UnitKind};

use crate::error::{DecodeError, PIXELS_MAX};
use crate::footage::{Footage, PICTURES_MAX, VideoFrame};
use crate::picture::Picture;
pub use codec::Accuracy;
use codec::{Codec, CodedFrame};

mod codec;
mod h264;
mod h265;
#[cfg(test)]
mod tests;

/// Both standards allow no more pictures that are shown later than they are decoded.
const REORDERED_MAX: usize = 16;

/// A picture with its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// In milliseconds, by the clock of the footage.
    pub time_ms: i64,
    pub picture: Picture,
}

/// Decodes pictures. The codecs have unsafe code, so a server uses this type only through the crate `decoder-process`.
#[derive(Default)]
pub struct Decoder {
    paused: Option<Paused>,
}

/// A codec that has decoded the first frames of a group of pictures.
struct Paused {
    codec: Box<dyn Codec>,
    accuracy: Accuracy,
    frames: usize,
    /// Times do not identify the frames, because a producer can send other video with the same times.
    hash: u64,
}

impl Decoder {
    /// Decodes the pictures with these times, and passes them to `each` in the order in which they are shown. Decoding
    /// continues where the previous call ended, if the pictures follow in the same group.
    ///
    /// After a damaged frame, pictures are left out up to the next key frame.
    ///
    /// # Errors
    /// The first reason why a picture was left out.
    pub fn decode(
        &mut self,
        footage: &Footage,
        times: &BTreeSet<i64>,
        accuracy: Accuracy,
        each: impl FnMut(Shown),
    ) -> Result<(), DecodeError> {
        let Some((standard, track)) = footage.track() else { return Ok(()) };
        let header = CodecHeader::of(standard, track);
        let frames: Vec<_> = footage.frames().collect();
        let (runs, times, mut result) = plan(&frames, times);
        let mut selected = Selected { times, decoded: BTreeMap::new(), each };
        let mut parameter_sets: Vec<&[u8]> = header.units.iter().map(Vec::as_slice).collect();
        let mut read = 0;
        for (run, wanted) in runs {
            // Frames that are not decoded can change the parameters.
            let before = frames[read..run.start].iter().flat_map(|(_, it)| header.units_of(it));
            parameter_sets.extend(before.filter(|unit| standard.kind(unit).is_parameter_set()));
            read = run.start;
            let run = &frames[run];
            let paused = self
                .paused
                .take()
                .filter(|it| it.accuracy == accuracy && it.can_continue(run, &wanted));
            let (mut codec, done, mut sets) = match paused {
                Some(paused) => (paused.codec, paused.frames, Vec::new()),
                None => (new_codec(standard, accuracy), 0, parameter_sets.clone()),
            };
            let coded = run[done..].iter().map(|(frame, bytes)| CodedFrame {
                time_ms: frame.time_ms,
                units: sets.drain(..).chain(header.units_of(bytes)).collect(),
                is_selected: wanted.contains(&frame.time_ms),
                is_leading: frame.time_ms < run[0].0.time_ms,
            });
            let decoded = decode_run(&mut *codec, standard, coded, &mut |it| selected.add(it));
            selected.give_up(&wanted);
            if decoded.is_ok() {
                self.paused = Some(Paused { codec, accuracy, frames: run.len(), hash: hash(run) });
            }
            result = result.and(decoded);
        }
        result
    }
}

impl Paused {
    fn can_continue(&self, run: &[(&VideoFrame, &[u8])], wanted: &BTreeSet<i64>) -> bool {
        run.get(..self.frames).is_some_and(|done| {
            !done.iter().any(|(frame, _)| wanted.contains(&frame.time_ms))
                && hash(done) == self.hash
        })
    }
}

fn hash(frames: &[(&VideoFrame, &[u8])]) -> u64 {
    let mut hasher = DefaultHasher::new();
    frames.iter().for_each(|(frame, bytes)| (frame.time_ms, bytes).hash(&mut hasher));
    hasher.finish()
}

fn new_codec(standard: Standard, accuracy: Accuracy) -> Box<dyn Codec> {
    match standard {
        Standard::H264 => Box::new(h264::H264::new(accuracy)),
        Standard::H265 => Box::<h265::H265>::default(),
    }
}

/// Frames from a key frame on, and the times of the selected ones among them.
type Run = (Range<usize>, BTreeSet<i64>);

/// Finds the frames that the selected pictures need. Returns also the times that can be decoded, and why others cannot.
fn plan(
    frames: &[(&VideoFrame, &[u8])],
    times: &BTreeSet<i64>,
) -> (Vec<Run>, BTreeSet<i64>, Result<(), DecodeError>) {
    let (mut runs, mut result) = (BTreeMap::<usize, Run>::new(), Ok(()));
    let (mut starts, mut found) = (Vec::new(), BTreeSet::new());
    for (at, (frame, _)) in frames.iter().enumerate() {
        starts.extend(frame.is_start.then_some(at));
        if !times.contains(&frame.time_ms) || found.contains(&frame.time_ms) {
            continue;
        }
        // In an open group, the pictures before the key frame follow it, and refer to the group before.
        let start = starts.iter().rev().take(2).find(|it| frames[**it].0.time_ms <= frame.time_ms);
        let Some(start) = start.filter(|start| at - **start < PICTURES_MAX) else {
            result = Err(DecodeError::NoKeyFrame);
            continue;
        };
        let (run, wanted) = runs.entry(*start).or_default();
        *run = *start..at + 1;
        wanted.insert(frame.time_ms);
        found.insert(frame.time_ms);
    }
    (runs.into_values().collect(), found, result)
}

/// Decodes frames up to the first damaged one.
fn decode_run<'a>(
    codec: &mut dyn Codec,
    standard: Standard,
    mut frames: impl Iterator<Item = CodedFrame<'a>>,
    each: &mut dyn FnMut(Shown),
) -> Result<(), DecodeError> {
    let mut emit = |time_ms, picture| each(Shown { time_ms, picture });
    let run = || {
        let decoded = frames.try_for_each(|frame| {
            check_sizes(standard, &frame.units)?;
            codec.push(&frame, &mut emit)
        });
        codec.flush(&mut emit);
        decoded
    };
    // Producers can send any bytes to a decoder.
    let decoded = std::panic::catch_unwind(std::panic::AssertUnwindSafe(run));
    decoded.unwrap_or_else(|_| Err(DecodeError::damaged("the decoder has failed")))
}

/// Decoders trust the sizes in sequence parameter sets.
fn check_sizes(standard: Standard, units: &[&[u8]]) -> Result<(), DecodeError> {
    let sets = units.iter().filter(|unit| standard.kind(unit) == UnitKind::SequenceParameters);
    let mut sequences = sets.map(|unit| Sequence::parse(standard, unit));
    match sequences.all(|it| it.is_some_and(|it| it.coded_pixels <= PIXELS_MAX)) {
        true => Ok(()),
        false => Err(DecodeError::TooLarge),
    }
}

/// Passes on the selected pictures. B-frames are decoded after frames that are shown later.
struct Selected<F> {
    /// The selected times that are not yet passed on.
    times: BTreeSet<i64>,
    /// Pictures that wait for an earlier one.
    decoded: BTreeMap<i64, Picture>,
    each: F,
}

impl<F: FnMut(Shown)> Selected<F> {
    fn add(&mut self, Shown { time_ms, picture }: Shown) {
        if self.times.contains(&time_ms) {
            self.decoded.insert(time_ms, picture);
        }
        if REORDERED_MAX < self.decoded.len()
            && let Some(first) = self.decoded.keys().next()
        {
            // Earlier ones will not come.
            self.times = self.times.split_off(first);
        }
        self.pass_on();
    }

    /// Stops waiting for those of these pictures that are not decoded.
    fn give_up(&mut self, times: &BTreeSet<i64>) {
        for time in times.iter().filter(|time| !self.decoded.contains_key(time)) {
            self.times.remove(time);
        }
        self.pass_on();
    }

    fn pass_on(&mut self) {
        while let Some(time_ms) = self.times.first().copied()
            && let Some(picture) = self.decoded.remove(&time_ms)
        {
            self.times.pop_first();
            (self.each)(Shown { time_ms, picture });
        }
    }
}
