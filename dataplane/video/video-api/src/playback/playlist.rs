//! The playlist of a track: its fragments.

use std::fmt::Write;

use video_store::{FragmentEntry, Indexed};

use super::session::{DiscontinuityMode, PlaybackMode, Session};

/// The duration of the longest fragment, rounded as the target duration counts it.
pub(crate) fn target_seconds(entries: &[Indexed]) -> u64 {
    entries.iter().map(|it| (it.entry.length_ms + 500) / 1000).fold(1, u64::max)
}

/// The newest fragments whose partial segments are listed. Players need only those that they are reading.
const DIVIDED_FRAGMENTS: usize = 3;

/// What follows the fragments of a playlist.
#[derive(Clone, Copy)]
pub(super) enum PlaylistEnd<'a> {
    Complete,
    Open,
    /// With the duration of partial segments, and the fragment that is arriving.
    LowLatency(u32, Option<&'a Indexed>),
}

/// Writes the playlist.
pub(super) fn write(
    session: &Session,
    token: &str,
    track: u64,
    entries: &[Indexed],
    end: PlaylistEnd<'_>,
) -> String {
    // The target duration of a playlist that changes must stay the same (RFC 8216, 6.2.1).
    let target = match session.mode {
        PlaybackMode::OnDemand => target_seconds(entries),
        PlaybackMode::Live | PlaybackMode::LiveReplay => session.target_seconds,
    };
    let first = entries.first();
    // While a playlist changes, players recognise fragments by their sequence numbers.
    let sequence = match session.mode {
        PlaybackMode::OnDemand => 1,
        PlaybackMode::Live | PlaybackMode::LiveReplay => first.map_or(0, |it| it.offset.0) + 1,
    };
    let marks_before = match session.discontinuities {
        _ if session.mode == PlaybackMode::OnDemand => 0,
        DiscontinuityMode::Always => first.map_or(0, |it| it.offset.0),
        DiscontinuityMode::Never => 0,
        DiscontinuityMode::OnDiscontinuity => first.map_or(0, |it| it.entry.breaks),
    };
    let mut out = "#EXTM3U\n#EXT-X-VERSION:7\n".to_owned();
    if session.mode == PlaybackMode::OnDemand {
        out.push_str("#EXT-X-PLAYLIST-TYPE:VOD\n");
    }
    let _ = write!(
        out,
        "#EXT-X-TARGETDURATION:{target}\n#EXT-X-MEDIA-SEQUENCE:{sequence}\n#EXT-X-DISCONTINUITY-SEQUENCE:{marks_before}\n#EXT-X-INDEPENDENT-SEGMENTS\n"
    );
    let (mut first_divided, mut arriving) = (usize::MAX, None);
    if let PlaylistEnd::LowLatency(part_ms, open) = end {
        (first_divided, arriving) = (entries.len().saturating_sub(DIVIDED_FRAGMENTS), open);
        let durations = entries.iter().chain(open).flat_map(|it| part_durations(&it.entry));
        let part_ms = durations.fold(part_ms.into(), u64::max);
        let (target, hold_back) = (seconds(part_ms), seconds(3 * part_ms));
        let _ = write!(
            out,
            "#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK={hold_back}\n#EXT-X-PART-INF:PART-TARGET={target}\n"
        );
    }
    let mut before: Option<&Indexed> = None;
    for (at, indexed) in entries.iter().chain(arriving).enumerate() {
        let entry = &indexed.entry;
        let has_mark = match session.discontinuities {
            DiscontinuityMode::Always => true,
            DiscontinuityMode::Never => false,
            DiscontinuityMode::OnDiscontinuity => {
                before.is_some_and(|before| before.entry.breaks != entry.breaks)
            }
        };
        if has_mark {
            out.push_str("#EXT-X-DISCONTINUITY\n");
        }
        let initialization = entry.initialization;
        let is_new = before.is_none_or(|before| before.entry.initialization != initialization);
        if is_new && !session.is_transport_stream {
            let _ = writeln!(
                out,
                "#EXT-X-MAP:URI=\"getMP4InitFragment.mp4?SessionToken={token}&TrackNumber={track}&SequenceNumber={initialization}\""
            );
        }
        if session.has_times {
            let millis = i64::try_from(entry.start(session.clock)).unwrap_or(i64::MAX);
            let time = jiff::Timestamp::from_millisecond(millis).unwrap_or(jiff::Timestamp::MAX);
            let _ = writeln!(out, "#EXT-X-PROGRAM-DATE-TIME:{time:.3}");
        }
        let query = format!("FragmentNumber={}&SessionToken={token}", entry.number);
        let url = match session.is_transport_stream {
            true => format!("getTSFragment.ts?{query}"),
            false => format!("getMP4MediaFragment.mp4?{query}&TrackNumber={track}"),
        };
        for (part, duration_ms) in part_durations(entry).enumerate().filter(|_| first_divided <= at)
        {
            let (duration, key) =
                (seconds(duration_ms), if part == 0 { ",INDEPENDENT=YES" } else { "" });
            let _ = writeln!(out, "#EXT-X-PART:DURATION={duration},URI=\"{url}&Part={part}\"{key}");
        }
        if at < entries.len() {
            let _ = writeln!(out, "#EXTINF:{},\n{url}", seconds(entry.length_ms));
        }
        before = Some(indexed);
    }
    if matches!(end, PlaylistEnd::Complete) {
        out.push_str("#EXT-X-ENDLIST\n");
    }
    out
}

fn part_durations(entry: &FragmentEntry) -> impl Iterator<Item = u64> {
    let ends = entry.partial_segments.iter().map(|segment| segment.end_ms);
    ends.scan(0, |start, end| Some(end.saturating_sub(std::mem::replace(start, end))))
}

fn seconds(millis: u64) -> String {
    format!("{}.{:03}", millis / 1000, millis % 1000)
}

#[cfg(test)]
pub(super) mod tests {
    use std::collections::BTreeMap;

    use model::{Offset, StreamUid};
    use video_store::{FragmentNumber, SelectorClock};

    use super::*;

    /// Fragments of a second. After the third one, the codec changes; after the fifth one, there is a gap.
    pub(crate) fn entries() -> Vec<Indexed> {
        let entry = |at: u64| {
            let server_ms = 1_700_000_000_000 + 1000 * at;
            let entry = FragmentEntry {
                number: FragmentNumber::new(server_ms, 0, StreamUid(7)),
                server_ms,
                producer_ms: server_ms,
                length_ms: 1000,
                bytes: 1,
                header_bytes: 1,
                records: vec![(at, 1)],
                initialization: if at < 3 { 0 } else { 3 },
                tracks_hash: 0,
                breaks: u64::from(3 <= at) + u64::from(5 <= at),
                partial_segments: Vec::new(),
                warm_checksum: None,
                warm_key: None,
            };
            Indexed { offset: Offset(at), entry }
        };
        (0..8).map(entry).collect()
    }

    pub(crate) fn session(discontinuities: DiscontinuityMode) -> Session {
        Session {
            account: String::new(),
            stream: "gate".to_owned(),
            expires_ms: 0,
            started_ms: 0,
            mode: PlaybackMode::Live,
            clock: SelectorClock::Server,
            range: None,
            first: 0,
            oldest: None,
            first_producer_ms: 0,
            first_server_ms: 0,
            discontinuities,
            has_times: true,
            has_numbers: false,
            count_max: 3,
            target_seconds: 1,
            is_transport_stream: false,
            generation: 0,
        }
    }

    /// The number of each segment, and that of its discontinuity, as players count them.
    fn numbers(playlist: &str) -> BTreeMap<String, (u64, u64)> {
        let (mut sequence, mut discontinuity) = (0, 0);
        let mut numbers = BTreeMap::new();
        for line in playlist.lines() {
            if let Some(first) = line.strip_prefix("#EXT-X-MEDIA-SEQUENCE:") {
                sequence = first.parse().unwrap();
            } else if let Some(first) = line.strip_prefix("#EXT-X-DISCONTINUITY-SEQUENCE:") {
                discontinuity = first.parse().unwrap();
            } else if line == "#EXT-X-DISCONTINUITY" {
                discontinuity += 1;
            } else if !line.starts_with('#') {
                numbers.insert(line.to_owned(), (sequence, discontinuity));
                sequence += 1;
            }
        }
        numbers
    }

    #[test]
    fn segments_keep_their_numbers_while_a_live_playlist_moves_on() {
        let entries = entries();
        for mode in [DiscontinuityMode::Always, DiscontinuityMode::OnDiscontinuity] {
            let mut known = BTreeMap::new();
            for window in entries.windows(3) {
                let playlist = write(&session(mode), "t", 1, window, PlaylistEnd::Open);
                for (segment, number) in numbers(&playlist) {
                    let first = *known.entry(segment.clone()).or_insert(number);
                    assert_eq!(first, number, "{mode:?}: {segment}");
                }
            }
            assert_eq!(known.len(), entries.len());
        }
    }

    #[test]
    fn the_target_duration_of_a_live_playlist_stays_the_same() {
        let mut entries = entries();
        entries[4].entry.length_ms = 3_000;
        let session = Session { target_seconds: 2, ..session(DiscontinuityMode::Never) };
        for window in entries.windows(3) {
            let playlist = write(&session, "t", 1, window, PlaylistEnd::Open);
            assert!(playlist.contains("#EXT-X-TARGETDURATION:2\n"), "{playlist}");
        }
    }

    #[test]
    fn a_change_of_the_codec_has_a_new_initialization() {
        let playlist =
            write(&session(DiscontinuityMode::Never), "t", 1, &entries(), PlaylistEnd::Complete);
        let maps: Vec<&str> = playlist.lines().filter(|line| line.contains("EXT-X-MAP")).collect();
        assert_eq!(maps.len(), 2, "{playlist}");
        assert!(maps[1].contains("SequenceNumber=3"), "{playlist}");
        assert!(playlist.contains("#EXT-X-PROGRAM-DATE-TIME:2023-11-14T22:13:20.000Z"));
        assert!(playlist.ends_with("#EXT-X-ENDLIST\n"));
    }
}
