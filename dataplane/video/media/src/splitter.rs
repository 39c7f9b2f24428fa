//! Splits the Matroska of a producer into fragments.
//!
//! A fragment is a Cluster. It ends at the next Cluster, at an end-of-fragment tag, at a new EBML header, or at the end
//! of the body. The splitter writes each fragment as a complete document:
//!
//! ```text
//!  EBML header ─ Segment ─ Info, Tracks ─ Cluster ─ tags of the producer
//!  └───────────── header ─────────────┘
//! ```
//!
//! Tags before a Cluster belong to its fragment. Tags before an end-of-fragment tag, or at the end of the body, belong to
//! the fragment before them.

mod open;

use std::collections::VecDeque;

use crate::ebml::{Elements, Head, NotEbml, read_head, read_number, unsigned};
use crate::event::{Event, FragmentSummary, Limits, MediaError, Refusal, TAGS_MAX, TRACKS_MAX};
use crate::time::{SCALE_DEFAULT, to_ms};
use crate::tracks::Track;
use crate::{ids, tags, tracks};
use open::OpenFragment;

/// A Segment of unknown size.
const SEGMENT: [u8; 12] = [0x18, 0x53, 0x80, 0x67, 0x01, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF];
/// The bytes of a block before its frame: track, timecode and flags.
const BLOCK_HEAD_BYTES_MAX: usize = 11;

/// The element in which the next element is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Level {
    Start,
    Document,
    Segment,
    Cluster,
}

/// See the [module documentation](self).
#[derive(Debug)]
pub struct Splitter {
    limits: Limits,
    level: Level,
    /// The number of bytes read so far.
    position: u64,
    /// The head of the current element, and its value if that is needed as a whole.
    collected: Vec<u8>,
    /// The number of bytes to collect before the next step.
    wanted: usize,
    /// The rest of the current element, which is copied or skipped without being collected.
    passing: u64,
    is_kept: bool,
    header: Vec<u8>,
    tracks: Vec<Track>,
    scale: u64,
    fragment: Option<OpenFragment>,
    /// That of the fragment before, since the last EBML header.
    last_timecode: Option<u64>,
    /// Tags whose fragment is not known yet.
    tags: Vec<u8>,
    tag_count: usize,
    events: VecDeque<Event>,
    is_over: bool,
    partial_segment_ms: Option<u32>,
}

type SplitResult<T = ()> = Result<T, MediaError>;

impl Splitter {
    #[must_use]
    pub fn new(limits: Limits) -> Splitter {
        Splitter {
            limits,
            level: Level::Start,
            position: 0,
            collected: Vec::new(),
            wanted: 1,
            passing: 0,
            is_kept: false,
            header: Vec::new(),
            tracks: Vec::new(),
            scale: SCALE_DEFAULT,
            fragment: None,
            last_timecode: None,
            tags: Vec::new(),
            tag_count: 0,
            events: VecDeque::new(),
            is_over: false,
            partial_segment_ms: None,
        }
    }

    /// Divides fragments into partial segments of at most this duration from now on, or no longer.
    pub fn set_partial_segment_ms(&mut self, duration_ms: Option<u32>) {
        self.partial_segment_ms = duration_ms;
    }

    /// Reads the next bytes of the producer. Take all events before the next call: the splitter stores them.
    pub fn push(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() && !self.is_over {
            let length = match self.passing {
                0 => bytes.len().min(self.wanted - self.collected.len()),
                passing => usize::try_from(passing).unwrap_or(usize::MAX).min(bytes.len()),
            };
            let (next, rest) = bytes.split_at(length);
            bytes = rest;
            self.position += length as u64;
            if 0 < self.passing {
                self.passing -= length as u64;
                if self.is_kept {
                    self.keep(next);
                }
                continue;
            }
            self.collected.extend_from_slice(next);
            if self.collected.len() == self.wanted
                && let Err(error) = self.step()
            {
                self.refuse(error);
            }
        }
    }

    /// Ends the last fragment, after the body ended in order. Do not call this if the connection broke: then the last
    /// fragment may be incomplete.
    pub fn finish(&mut self) {
        if self.is_over {
            return;
        }
        let is_cut = !self.collected.is_empty() || 0 < self.passing || self.level == Level::Start;
        let done = match is_cut {
            true => Err(self.invalid("the media ends within an element")),
            false => self.end_fragment(true),
        };
        match done {
            Ok(()) => self.is_over = true,
            Err(error) => self.refuse(error),
        }
    }

    /// The next event, if there is one.
    pub fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    fn refuse(&mut self, error: MediaError) {
        let is_matroska = !matches!(error, MediaError::InvalidMatroska { .. });
        let timecode = self.fragment.take().and_then(|fragment| fragment.timecode);
        let timecode = timecode.filter(|_| is_matroska);
        self.events.push_back(Event::Refused(Refusal { error, timecode }));
        self.is_over = true;
    }

    fn invalid(&self, what: &'static str) -> MediaError {
        MediaError::InvalidMatroska { at: self.position, what }
    }

    fn not_ebml(&self) -> impl Fn(NotEbml) -> MediaError + use<> {
        let error = self.invalid("an element has an invalid id or size");
        move |_| error.clone()
    }

    /// Handles an element once enough of it was collected.
    fn step(&mut self) -> SplitResult {
        let Some(head) = read_head(&self.collected).map_err(self.not_ebml())? else {
            self.wanted += 1;
            return Ok(());
        };
        let value_bytes = self.collected_bytes(head)?;
        self.wanted = head.length + value_bytes;
        if self.collected.len() < self.wanted {
            return Ok(());
        }
        let element = std::mem::take(&mut self.collected);
        self.handle(head, &element)?;
        // The allocation is used again.
        self.collected = element;
        self.collected.clear();
        self.wanted = 1;
        Ok(())
    }

    /// The number of bytes of an element's value that must be collected. The rest is copied or skipped.
    fn collected_bytes(&self, head: Head) -> SplitResult<usize> {
        let is_document = matches!(self.level, Level::Start | Level::Document);
        let most = match head.id {
            ids::EBML => 4096,
            ids::CLUSTER | ids::SIMPLE_BLOCK | ids::TAGS if self.level == Level::Start => {
                return Err(MediaError::NoHeader);
            }
            _ if self.level == Level::Start => {
                return Err(self.invalid("it does not begin with an EBML header"));
            }
            ids::SEGMENT | ids::CLUSTER => return Ok(0),
            ids::VOID | ids::CRC32 => return Ok(0),
            _ if is_document => return Err(self.invalid("no Segment follows the EBML header")),
            ids::INFO | ids::TRACKS | ids::TAGS => self.limits.header_bytes_max,
            ids::TIMECODE => 8,
            ids::SIMPLE_BLOCK | ids::BLOCK => {
                let size = head.size.ok_or_else(|| self.invalid("a block has no size"))?;
                return Ok(size.min(BLOCK_HEAD_BYTES_MAX as u64) as usize);
            }
            _ => return Ok(0),
        };
        let size = head.size.and_then(|size| usize::try_from(size).ok());
        let size = size.filter(|size| *size <= most);
        size.ok_or_else(|| self.invalid("an element of the header is too large"))
    }

    /// Handles an element. `element` is what was collected of it.
    fn handle(&mut self, head: Head, element: &[u8]) -> SplitResult {
        let value = &element[head.length..];
        match head.id {
            ids::EBML => {
                self.end_fragment(false)?;
                self.header = element.to_vec();
                (self.level, self.last_timecode, self.scale) =
                    (Level::Document, None, SCALE_DEFAULT);
                self.tracks.clear();
            }
            ids::SEGMENT if self.level == Level::Document => {
                self.header.extend_from_slice(&SEGMENT);
                self.level = Level::Segment;
            }
            ids::SEGMENT => return Err(self.invalid("a Segment begins within another")),
            ids::VOID | ids::CRC32 if self.level != Level::Cluster => {
                self.pass(head, value, false)?
            }
            ids::INFO | ids::TRACKS => self.add_to_header(head.id, value, element)?,
            ids::TAGS => self.add_tags(value, element)?,
            ids::SEEK_HEAD | ids::CUES | ids::CHAPTERS | ids::ATTACHMENTS => {
                // Their positions are those of the producer's file.
                self.leave_cluster();
                self.pass(head, value, false)?;
            }
            ids::CLUSTER => {
                self.end_fragment(false)?;
                self.start_fragment(element)?;
            }
            _ if self.level == Level::Cluster => self.add_to_cluster(head, element)?,
            // Before the first Cluster, later versions of Matroska can have others.
            _ if self.level == Level::Segment && self.last_timecode.is_none() => {
                self.pass(head, value, false)?;
            }
            _ => return Err(self.invalid("an element is unknown or at a wrong place")),
        }
        Ok(())
    }

    /// Copies or skips the rest of an element whose value begins with `value`.
    fn pass(&mut self, head: Head, value: &[u8], is_kept: bool) -> SplitResult {
        let size = head.size.ok_or_else(|| self.invalid("an element has no size"))?;
        (self.passing, self.is_kept) = (size - value.len() as u64, is_kept);
        Ok(())
    }

    fn leave_cluster(&mut self) {
        self.level = Level::Segment;
    }

    fn add_to_header(&mut self, id: u32, value: &[u8], element: &[u8]) -> SplitResult {
        if self.fragment.is_some() || self.level == Level::Cluster {
            return Err(self.invalid("Info or Tracks follow a Cluster"));
        }
        if id == ids::TRACKS {
            self.tracks = tracks::parse(value).map_err(self.not_ebml())?;
            if TRACKS_MAX < self.tracks.len() {
                return Err(MediaError::TooManyTracks);
            }
        } else {
            for setting in Elements(value) {
                let (id, value) = setting.map_err(self.not_ebml())?;
                if id == ids::TIMECODE_SCALE {
                    self.scale = unsigned(value).map_err(self.not_ebml())?.max(1);
                }
            }
        }
        self.extend_header(element)
    }

    fn extend_header(&mut self, element: &[u8]) -> SplitResult {
        if self.limits.header_bytes_max < self.header.len() + element.len() {
            return Err(self.invalid("the header is too large"));
        }
        self.header.extend_from_slice(element);
        Ok(())
    }

    fn add_tags(&mut self, value: &[u8], element: &[u8]) -> SplitResult {
        self.leave_cluster();
        let summary = tags::summarize(value).map_err(self.not_ebml())?;
        if summary.is_of_file {
            let is_header = self.fragment.is_none() && self.last_timecode.is_none();
            return if is_header { self.extend_header(element) } else { Ok(()) };
        }
        self.tag_count += summary.count;
        let is_too_large = self.limits.header_bytes_max < self.tags.len() + element.len();
        if TAGS_MAX < self.tag_count || summary.is_too_long || is_too_large {
            return Err(MediaError::TooManyTags);
        }
        self.tags.extend_from_slice(element);
        if summary.ends_fragment {
            self.end_fragment(true)?;
            // Without a fragment before it, an end marker has no meaning.
            self.tags.clear();
            self.tag_count = 0;
        }
        Ok(())
    }

    fn start_fragment(&mut self, element: &[u8]) -> SplitResult {
        if self.tracks.is_empty() {
            return Err(self.invalid("a Cluster comes before the Tracks"));
        }
        self.level = Level::Cluster;
        let tags = std::mem::take(&mut self.tags);
        self.tag_count = 0;
        self.fragment = Some(OpenFragment::new(&self.header, tags, &self.tracks));
        self.keep(element);
        Ok(())
    }

    /// Ends the current fragment, if there is one. `has_tags` is true if the pending tags belong to it.
    fn end_fragment(&mut self, has_tags: bool) -> SplitResult {
        let Some(fragment) = &mut self.fragment else { return Ok(()) };
        if has_tags {
            fragment.own_tags.append(&mut self.tags);
            self.tag_count = 0;
        }
        let tags = std::mem::take(&mut fragment.own_tags);
        self.keep(&tags);
        let Some(mut fragment) = self.fragment.take() else { return Ok(()) };
        match fragment.summarize(tracks::hash(&self.tracks)) {
            Ok(summary) => {
                let last = std::mem::take(&mut fragment.part);
                self.events.extend((!last.is_empty()).then_some(Event::Part(last)));
                self.events.push_back(Event::Ended(summary));
                Ok(())
            }
            Err(error) => {
                self.fragment = Some(fragment);
                Err(error.unwrap_or_else(|| self.invalid("a Cluster has no timecode")))
            }
        }
    }

    fn add_to_cluster(&mut self, head: Head, element: &[u8]) -> SplitResult {
        let value = &element[head.length..];
        match head.id {
            ids::TIMECODE => self.set_timecode(value)?,
            // Its blocks are read like those of the Cluster.
            ids::BLOCK_GROUP if head.size.is_some() => {}
            ids::SIMPLE_BLOCK | ids::BLOCK => self.count_frame(head.id, value)?,
            ids::VOID | ids::CRC32 => {}
            id if ids::OTHERS_IN_CLUSTER.contains(&id) => {}
            _ => return Err(self.invalid("a Cluster has an element that is unknown")),
        }
        let is_group = head.id == ids::BLOCK_GROUP;
        let rest = head.size.unwrap_or(0).saturating_sub(value.len() as u64);
        let rest = if is_group { 0 } else { rest };
        if let Some(fragment) = &self.fragment {
            let bytes = fragment.bytes.saturating_add(element.len() as u64).saturating_add(rest);
            if self.limits.fragment_bytes_max < bytes {
                return Err(MediaError::FragmentTooLarge);
            }
            let header_bytes_max = 2 * self.limits.header_bytes_max as u64;
            if fragment.timecode.is_none() && header_bytes_max < bytes {
                return Err(self.invalid("the timecode is not at the start of its Cluster"));
            }
        }
        self.keep(element);
        match is_group {
            true => Ok(()),
            false => self.pass(head, value, true),
        }
    }

    fn set_timecode(&mut self, value: &[u8]) -> SplitResult {
        let timecode = unsigned(value).map_err(self.not_ebml())?;
        let timecode = to_ms(i128::from(timecode), self.scale).unsigned_abs();
        let Some(fragment) = &mut self.fragment else { return Ok(()) };
        fragment.timecode = Some(timecode);
        if self.last_timecode.is_some_and(|last| timecode < last) {
            return Err(MediaError::TimecodeWentBack);
        }
        self.last_timecode = Some(timecode);
        self.events.push_back(Event::Started { timecode });
        Ok(())
    }

    fn count_frame(&mut self, id: u32, value: &[u8]) -> SplitResult {
        let number = read_number(value).map_err(self.not_ebml())?;
        let Some((Some(track), length)) = number else {
            return Err(self.invalid("a block is too short"));
        };
        let Some(&[high, low, _]) = value.get(length..length + 3) else {
            return Err(self.invalid("a block is too short"));
        };
        let after = to_ms(i128::from(i16::from_be_bytes([high, low])), self.scale);
        if self.limits.fragment_ms_max < after {
            return Err(MediaError::FragmentTooLong);
        }
        let no_timecode = self.invalid("a block comes before the timecode of its Cluster");
        let Some(fragment) = &mut self.fragment else { return Ok(()) };
        if fragment.timecode.is_none() {
            return Err(no_timecode);
        }
        // The head of a BlockGroup is in the fragment already.
        if let Some(duration_ms) = self.partial_segment_ms.filter(|_| id == ids::SIMPLE_BLOCK)
            && let Some(length_ms) = fragment.end_partial_segment(track, after, duration_ms)
            && let Ok(summary) = fragment.summarize(tracks::hash(&self.tracks))
        {
            let bytes = std::mem::take(&mut fragment.part);
            let summary = FragmentSummary { length_ms, ..summary };
            self.events.push_back(Event::PartialSegment(bytes, summary));
        }
        fragment.count_frame(track, after)
    }

    /// Adds bytes to the current fragment.
    fn keep(&mut self, bytes: &[u8]) {
        let Some(fragment) = &mut self.fragment else { return };
        fragment.part.extend_from_slice(bytes);
        fragment.bytes += bytes.len() as u64;
        // The caller gets the first part after the timecode.
        if self.limits.part_bytes <= fragment.part.len() && fragment.timecode.is_some() {
            let part = std::mem::take(&mut fragment.part);
            self.events.push_back(Event::Part(part));
        }
    }
}

#[cfg(test)]
mod tests;
