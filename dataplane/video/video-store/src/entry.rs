//! The entry of a fragment in the index shard.

use crc_fast::{CrcAlgorithm, Digest};
use encryption::FileKey;
use media::FragmentSummary;
use model::{Offset, UnixMillis};
use serde::{Deserialize, Serialize};

use crate::fragment_number::FragmentNumber;

/// A longer time between two fragments is a gap.
const GAP_MS_MIN: u64 = 50;
/// A fragment lasts from its earliest track to its latest, so it overlaps the next one if they are not in step.
const OVERLAP_MS_MAX: u64 = 500;

/// A fragment. It is stored as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FragmentEntry {
    pub number: FragmentNumber,
    /// When the first byte arrived.
    pub server_ms: u64,
    pub producer_ms: u64,
    pub length_ms: u64,
    pub bytes: u64,
    /// The size of the header at the start of the media.
    pub header_bytes: usize,
    /// Where the media is: ranges of records in the media shard, each with its first offset and its length.
    pub records: Vec<(u64, u64)>,
    /// Changes when players need a new initialization. It is the offset of the first entry with these tracks.
    pub initialization: u64,
    pub tracks_hash: u64,
    /// The number of gaps and changes of the tracks in the stream, up to the start of this fragment.
    pub breaks: u64,
    /// Empty if the fragment was not divided for low-latency HLS.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub partial_segments: Vec<PartialSegment>,
    /// The CRC-32 of the media, if the fragment is copied to warm storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warm_checksum: Option<u32>,
    /// The key of the copy, if the video stream is encrypted. So is this entry then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warm_key: Option<FileKey>,
}

/// A fragment with its media.
#[derive(Clone, Debug, Default)]
pub struct StoredFragment {
    pub number: String,
    /// When its first byte arrived, in milliseconds since 1970.
    pub server_ms: u64,
    /// When it begins by the clock of the producer.
    pub producer_ms: u64,
    pub length_ms: u64,
    /// The media, for [`media::Fragment::parse`].
    pub bytes: Vec<u8>,
    pub(crate) header_bytes: usize,
    pub(crate) warm_key: Option<FileKey>,
    pub(crate) next: Offset,
}

/// The end of a partial segment, which begins at the end of the one before.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartialSegment {
    /// The number of the fragment's records until there.
    pub records: usize,
    /// After the start of the fragment.
    pub end_ms: u64,
}

/// The clock by which fragments are selected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SelectorClock {
    #[default]
    Server,
    Producer,
}

impl FragmentEntry {
    /// When the fragment begins.
    pub fn start(&self, clock: SelectorClock) -> u64 {
        match clock {
            SelectorClock::Server => self.server_ms,
            SelectorClock::Producer => self.producer_ms,
        }
    }

    /// The offsets of its records in the media shard.
    pub fn offsets(&self) -> impl Iterator<Item = Offset> + use<> {
        self.records
            .clone()
            .into_iter()
            .flat_map(|(first, count)| (first..first + count).map(Offset))
    }

    /// Sets `initialization` and `breaks` for the place after another fragment. Returns false if that has other tracks.
    pub fn follow(&mut self, before: &FragmentEntry) -> bool {
        let is_same = before.tracks_hash == self.tracks_hash;
        let end = before.producer_ms + before.length_ms;
        let overlap_max = (before.length_ms / 2).clamp(GAP_MS_MIN, OVERLAP_MS_MAX);
        let is_gap =
            !(end.saturating_sub(overlap_max)..=end + GAP_MS_MIN).contains(&self.producer_ms);
        self.initialization = before.initialization;
        self.breaks = before.breaks + u64::from(is_gap || !is_same);
        is_same
    }
}

/// The part of an entry that is known when the fragment begins.
#[derive(Debug)]
pub(crate) struct OpenEntry {
    pub(crate) number: FragmentNumber,
    pub(crate) server: UnixMillis,
    pub(crate) producer_ms: u64,
    records: Vec<(u64, u64)>,
    partial_segments: Vec<PartialSegment>,
    /// The fragment until the end of its last partial segment.
    playable: Option<FragmentSummary>,
    warm_checksum: Option<Digest>,
}

impl OpenEntry {
    pub(crate) fn new(
        number: FragmentNumber,
        server: UnixMillis,
        producer_ms: u64,
        is_warm: bool,
    ) -> OpenEntry {
        OpenEntry {
            number,
            server,
            producer_ms,
            records: Vec::new(),
            partial_segments: Vec::new(),
            playable: None,
            warm_checksum: is_warm.then(|| Digest::new(CrcAlgorithm::Crc32IsoHdlc)),
        }
    }

    /// Ends a partial segment with the record that is added next.
    pub(crate) fn end_partial_segment(&mut self, summary: FragmentSummary) {
        let records = self.record_count() + 1;
        self.partial_segments.push(PartialSegment { records, end_ms: summary.length_ms });
        self.playable = Some(summary);
    }

    /// The entry for live players. `None` before the first partial segment.
    pub(crate) fn playable(&self) -> Option<FragmentEntry> {
        self.playable.as_ref().map(|summary| self.entry(summary))
    }

    fn record_count(&self) -> usize {
        self.records.iter().map(|(_, count)| *count as usize).sum()
    }

    /// Adds a record of the media shard.
    pub(crate) fn add(&mut self, at: Offset, media: &[u8]) {
        self.warm_checksum.iter_mut().for_each(|checksum| checksum.update(media));
        match self.records.last_mut() {
            Some((first, count)) if *first + *count == at.0 => *count += 1,
            _ => self.records.push((at.0, 1)),
        }
    }

    /// The complete entry. The caller sets `initialization` and `breaks`.
    pub(crate) fn complete(mut self, summary: &FragmentSummary) -> FragmentEntry {
        if self.playable.is_some() {
            let last = PartialSegment { records: self.record_count(), end_ms: summary.length_ms };
            self.partial_segments.push(last);
        }
        let warm_checksum = self.warm_checksum.take().map(|it| it.finalize() as u32);
        FragmentEntry { warm_checksum, ..self.entry(summary) }
    }

    fn entry(&self, summary: &FragmentSummary) -> FragmentEntry {
        FragmentEntry {
            number: self.number,
            server_ms: self.server.0,
            producer_ms: self.producer_ms,
            length_ms: summary.length_ms,
            bytes: summary.bytes,
            header_bytes: summary.header_bytes,
            records: self.records.clone(),
            initialization: 0,
            tracks_hash: summary.tracks_hash,
            breaks: 0,
            partial_segments: self.partial_segments.clone(),
            warm_checksum: None,
            warm_key: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use model::StreamUid;

    use super::*;

    fn entry(producer_ms: u64) -> FragmentEntry {
        let summary = FragmentSummary {
            timecode: 0,
            length_ms: 2_085,
            bytes: 1,
            header_bytes: 1,
            tracks_hash: 0,
        };
        OpenEntry::new(FragmentNumber::new(0, 0, StreamUid(0)), UnixMillis(0), producer_ms, false)
            .complete(&summary)
    }

    #[test]
    fn pauses_and_repetitions_are_breaks_but_tracks_out_of_step_are_not() {
        let breaks = [12_085, 12_000, 12_200, 10_000].map(|producer_ms| {
            let mut next = entry(producer_ms);
            assert!(next.follow(&entry(10_000)));
            next.breaks
        });
        assert_eq!(breaks, [0, 0, 1, 1]);
    }

    #[test]
    fn an_entry_without_parts_and_a_copy_has_no_members_for_them() {
        let json = serde_json::to_string(&entry(0)).unwrap();
        assert!(json.ends_with(r#""tracks_hash":0,"breaks":0}"#), "{json}");
        assert_eq!(serde_json::from_str::<FragmentEntry>(&json).unwrap(), entry(0));
    }
}
