//! The segments of players: fragments as MP4 or MPEG-TS, and their parts for low latency.

use admission::Claim;
use aws_service::MediaReply;
use media::{Fragment, mp4, mpeg_ts};
use model::Offset;
use video_store::{FragmentEntry, FragmentNumber, Indexed, PartialSegment};

use super::{EXPIRED, GAP_MS_MIN, MP4, PlayError, Player, Renditions, next_start};
use crate::errors::frame_error;
use crate::send::{Converted, bytes_to_convert, respond, send_converted, wait_to_convert};

const TRANSPORT_STREAM: &str = "video/MP2T";

/// All that determines the bytes of a segment, so that they are the same when it is made again.
struct Segment {
    entry: FragmentEntry,
    /// For a partial segment, the end of the one before and its own end.
    part: Option<(PartialSegment, PartialSegment)>,
    /// `None` for MPEG-TS.
    mp4: Option<Mp4Segment>,
}

struct Mp4Segment {
    sequence: u32,
    /// Until when the last picture lasts, after the start of the fragment.
    next_ms: Option<i64>,
}

impl Player {
    pub(super) async fn media(self) -> Result<MediaReply, PlayError> {
        let Indexed { offset, entry } = self.requested_fragment().await?;
        let next = self.store.entry_from(offset.advance(1)).await?;
        let is_kept = |distance: &i64| {
            self.parameters.start_ms.is_none()
                || distance.unsigned_abs() < entry.length_ms + GAP_MS_MIN
        };
        let next_ms = next.and_then(|next| next_start(&entry, &next.entry)).filter(is_kept);
        let sequence = u32::try_from(offset.0 % u64::from(u32::MAX)).unwrap_or(0) + 1;
        self.send(Segment { entry, part: None, mp4: Some(Mp4Segment { sequence, next_ms }) }).await
    }

    pub(super) async fn transport_stream(self) -> Result<MediaReply, PlayError> {
        let Indexed { entry, .. } = self.requested_fragment().await?;
        self.send(Segment { entry, part: None, mp4: None }).await
    }

    pub(super) async fn partial_segment(self, part: usize) -> Result<MediaReply, PlayError> {
        let is_requested = |open: &FragmentEntry| {
            self.session.can_have_parts()
                && open.number.to_string() == self.parameters.fragment
                && part < open.partial_segments.len()
        };
        let entry = match self.store.open_entry().await?.filter(is_requested) {
            Some(open) => open,
            None => self.requested_fragment().await?.entry,
        };
        let end = *entry.partial_segments.get(part).ok_or_else(missing)?;
        let start =
            part.checked_sub(1).map_or(PartialSegment::default(), |at| entry.partial_segments[at]);
        let mp4 = Mp4Segment { sequence: part as u32 + 1, next_ms: end.end_ms.try_into().ok() };
        self.send(Segment { entry, part: Some((start, end)), mp4: Some(mp4) }).await
    }

    /// HLS names fragments by their numbers, and DASH by their offsets in the index or by their times.
    async fn requested_fragment(&self) -> Result<Indexed, PlayError> {
        let (fragment, sequence) = (&self.parameters.fragment, self.parameters.sequence);
        if let Some(start_ms) = self.parameters.start_ms {
            let mut segments = self.periods().await?.1.into_iter().flat_map(|it| it.segments);
            let found = segments
                .find(|(time, it)| *time == start_ms && it.entry.initialization == sequence);
            return found.map(|(_, indexed)| indexed).ok_or_else(missing);
        }
        let found = match fragment.parse::<FragmentNumber>() {
            Ok(number) if number.stream == self.stream.uid => self.store.find(number).await?,
            Ok(_) => None,
            Err(_) => {
                let found = self.store.entry_from(Offset(sequence)).await?;
                found.filter(|found| fragment.is_empty() && found.offset.0 == sequence)
            }
        };
        found.filter(|it| self.session.covers(it)).ok_or_else(missing)
    }

    async fn send(self, segment: Segment) -> Result<MediaReply, PlayError> {
        let memory = self.memory.reserve(bytes_to_convert(&segment.entry)).await?;
        let converted = self.convert(&segment, memory).await?;
        let content_type = if segment.mp4.is_some() { MP4 } else { TRANSPORT_STREAM };
        let (memory, length) = (self.memory.clone(), converted.bytes.len() as u64);
        Ok(respond(memory, content_type, Some(length), |sender| async move {
            let again = || async {
                self.convert(&segment, wait_to_convert(&sender, &segment.entry).await).await
            };
            send_converted(&sender, converted, again).await
        }))
    }

    async fn convert(&self, segment: &Segment, memory: Claim) -> Result<Converted, PlayError> {
        let entry = &segment.entry;
        let stored = self.read(segment).await?.ok_or_else(missing)?;
        let fragment = Fragment::parse(&stored).map_err(frame_error)?;
        let start_ms = self.parameters.start_ms.unwrap_or(entry.producer_ms);
        let bytes = match segment.mp4 {
            Some(Mp4Segment { sequence, next_ms }) => {
                let (track, codec) = self.track(&fragment.tracks)?;
                let frames: Vec<_> = fragment.frames_of(track.number).collect();
                // Sound has frames of equal length.
                let (first_ms, samples) =
                    mp4::samples(&frames, next_ms.filter(|_| codec.is_video()));
                mp4::media(sequence, start_ms.saturating_add_signed(first_ms), &samples, &stored)
            }
            None => {
                let Renditions { video, audio } = Renditions::of(&self.stream, &fragment.tracks)?;
                let tracks: Vec<_> = video.iter().chain(&audio).collect();
                mpeg_ts::write(&tracks, &fragment, &stored, start_ms)
            }
        };
        Ok(Converted { bytes, memory })
    }

    /// `None` if the media has expired.
    async fn read(
        &self,
        Segment { entry, part, .. }: &Segment,
    ) -> Result<Option<Vec<u8>>, PlayError> {
        let Some((start, end)) = part else { return Ok(self.store.read_fragment(entry).await?) };
        // The first partial segment has the header itself.
        let mut bytes = Vec::new();
        if 0 < start.records {
            let Some(header) = self.store.read_header(entry).await? else { return Ok(None) };
            bytes.extend_from_slice(&header);
        }
        for at in entry.offsets().take(end.records).skip(start.records) {
            let Some(record) = self.store.read_media(at).await? else { return Ok(None) };
            bytes.extend_from_slice(&record);
        }
        Ok(Some(bytes))
    }
}

fn missing() -> PlayError {
    PlayError::not_found(EXPIRED)
}
