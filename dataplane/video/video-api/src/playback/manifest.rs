//! The manifest of a DASH session.

use std::fmt::Write;

use jiff::Timestamp;
use media::{Codec, Track};
use video_store::Indexed;

use super::GAP_MS_MIN;
use super::periods::{BEFORE_SESSION_MS, Period};
use super::renditions::Renditions;
use super::session::{PlaybackMode, Session};

/// Writes the manifest. All fragments have the tracks of `renditions`, except after a change of the codec.
pub(super) fn write(
    session: &Session,
    token: &str,
    renditions: &Renditions,
    periods: &[Period],
    now_ms: u64,
) -> String {
    let is_live = session.mode != PlaybackMode::OnDemand;
    let target = session.target_seconds;
    let mut out = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<MPD xmlns=\"urn:mpeg:dash:schema:mpd:2011\" xmlns:kvs=\"urn:com:amazonaws:kinesisvideo\" profiles=\"urn:mpeg:dash:profile:isoff-live:2011\"".to_owned();
    let _ = match is_live {
        true => write!(
            out,
            " type=\"dynamic\" availabilityStartTime=\"{}\" publishTime=\"{}\" minimumUpdatePeriod=\"PT{target}S\" timeShiftBufferDepth=\"PT{}S\" suggestedPresentationDelay=\"PT{}S\"",
            time(available_ms(session)),
            time(now_ms),
            target * session.count_max as u64,
            target * 3
        ),
        false => {
            let end = periods.last().map_or(0, Period::end_ms);
            write!(out, " type=\"static\" mediaPresentationDuration=\"{}\"", duration(end))
        }
    };
    let _ = writeln!(out, " minBufferTime=\"PT{target}S\">");
    for period in periods {
        write_period(&mut out, session, token, renditions, period);
    }
    if is_live {
        // The clock of a player can be wrong.
        let scheme = "urn:mpeg:dash:utc:direct:2014";
        let _ = writeln!(out, "<UTCTiming schemeIdUri=\"{scheme}\" value=\"{}\"/>", time(now_ms));
    }
    out.push_str("</MPD>\n");
    out
}

fn write_period(
    out: &mut String,
    session: &Session,
    token: &str,
    renditions: &Renditions,
    period: &Period,
) {
    let Some((_, first)) = period.segments.first() else { return };
    let _ = writeln!(out, "<Period id=\"{}\" start=\"{}\">", period.id, duration(period.start_ms));
    let sum = |of: fn(&Indexed) -> u64| period.segments.iter().map(|(_, it)| of(it)).sum::<u64>();
    let bandwidth = (sum(|it| it.entry.bytes) * 8000 / sum(|it| it.entry.length_ms).max(1)).max(1);
    let (initialization, timeline) =
        (first.entry.initialization, timeline(session, &period.segments));
    let (numbers, address) = match period.follows_index() {
        true => (format!(" startNumber=\"{}\"", first.offset.0), "$Number$".to_owned()),
        false => (String::new(), format!("{initialization}&amp;Time=$Time$")),
    };
    for (track, codec) in [&renditions.video, &renditions.audio].into_iter().flatten() {
        let (number, kind) = (track.number, if codec.is_video() { "video" } else { "audio" });
        let query = format!("SessionToken={token}&amp;TrackNumber={number}&amp;SequenceNumber");
        let _ = writeln!(
            out,
            "<AdaptationSet contentType=\"{kind}\" mimeType=\"{kind}/mp4\" segmentAlignment=\"true\" startWithSAP=\"1\">\n\
             <SegmentTemplate timescale=\"1000\" presentationTimeOffset=\"{}\"{numbers} initialization=\"getMP4InitFragment.mp4?{query}={initialization}\" media=\"getMP4MediaFragment.mp4?{query}={address}\">\n\
             {timeline}</SegmentTemplate>\n\
             <Representation id=\"{number}\" codecs=\"{}\" bandwidth=\"{bandwidth}\"{}/>\n</AdaptationSet>",
            period.offset_ms,
            codec.name(),
            attributes(track, codec)
        );
    }
    out.push_str("</Period>\n");
}

fn attributes(track: &Track, codec: &Codec) -> String {
    match codec.is_video() {
        true => format!(" width=\"{}\" height=\"{}\"", track.width, track.height),
        false => format!(" audioSamplingRate=\"{:.0}\"", track.sample_rate),
    }
}

fn timeline(session: &Session, segments: &[(u64, Indexed)]) -> String {
    let mut out = "<SegmentTimeline>\n".to_owned();
    for (at, (time_ms, Indexed { entry, .. })) in segments.iter().enumerate() {
        let next = segments.get(at + 1).and_then(|(next_ms, _)| next_ms.checked_sub(*time_ms));
        // The last frame of a segment lasts until the next one. Players stop at small gaps.
        let next = next.filter(|next| *next < entry.length_ms + GAP_MS_MIN);
        let length = next.unwrap_or(entry.length_ms).max(1);
        let _ = write!(out, "<S t=\"{time_ms}\" d=\"{length}\"");
        if session.has_times {
            let shown = entry.start(session.clock);
            let _ = write!(out, " kvs:ts=\"{}.{:03}\"", shown / 1000, shown % 1000);
        }
        if session.has_numbers {
            let _ = write!(out, " kvs:fn=\"{}\"", entry.number);
        }
        out.push_str("/>\n");
    }
    out + "</SegmentTimeline>\n"
}

/// The time at which a player can request what is shown at the start of the manifest.
fn available_ms(session: &Session) -> u64 {
    let first_ms = match session.mode {
        PlaybackMode::LiveReplay => session.started_ms,
        PlaybackMode::Live | PlaybackMode::OnDemand => session.first_server_ms,
    };
    first_ms.saturating_sub(session.first_producer_ms.min(BEFORE_SESSION_MS))
}

fn duration(millis: u64) -> String {
    format!("PT{}.{:03}S", millis / 1000, millis % 1000)
}

fn time(millis: u64) -> String {
    let millis = i64::try_from(millis).unwrap_or(i64::MAX);
    format!("{:.3}", Timestamp::from_millisecond(millis).unwrap_or(Timestamp::MAX))
}
