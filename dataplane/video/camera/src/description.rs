//! The tracks that a camera offers, from its session description (SDP, RFC 8866). Lines that do not matter are not checked.

use std::collections::BTreeSet;
use std::str::FromStr;

use media::Standard;

use crate::error::quoted;

#[derive(Debug, Default)]
pub(crate) struct Description {
    /// The URL of the whole session, which can be relative.
    pub(crate) control: Option<String>,
    pub(crate) tracks: Vec<OfferedTrack>,
}

/// A track, with the first of its formats.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct OfferedTrack {
    /// Such as `video` or `audio`.
    pub(crate) kind: String,
    pub(crate) payload_type: u8,
    /// In upper case, such as `H264`.
    pub(crate) encoding: String,
    /// The ticks of its clock in a second.
    pub(crate) clock_rate: u32,
    pub(crate) channels: u16,
    pub(crate) control: Option<String>,
    parameters: String,
    /// ONVIF marks the track for a camera's speaker so. But some cameras mark all their tracks.
    is_send_only: bool,
}

impl Description {
    pub(crate) fn parse(text: &str) -> Description {
        let lines: Vec<&str> = text.split(['\r', '\n', '\0']).map(str::trim).collect();
        let mut description = Description::default();
        for section in lines.chunk_by(|_, next| !next.starts_with("m=")) {
            match section[0].strip_prefix("m=") {
                Some(media) => description.tracks.push(OfferedTrack::parse(media, section)),
                None => description.control = control(section),
            }
        }
        description
    }

    /// The first video track that can be stored.
    pub(crate) fn video(&self) -> Option<(&OfferedTrack, Standard)> {
        self.tracks.iter().find_map(|track| Some((track, track.standard()?)))
    }

    /// The audio tracks, with those last that may lead to the camera's speaker.
    pub(crate) fn sounds(&self) -> Vec<&OfferedTrack> {
        let mut sounds: Vec<_> = self.tracks.iter().filter(|it| it.kind == "audio").collect();
        sounds.sort_by_key(|track| track.is_send_only);
        sounds
    }

    /// The codecs that the camera offers.
    pub(crate) fn encodings(&self) -> String {
        let names: Vec<&str> = self.tracks.iter().take(8).map(|it| &*it.encoding).collect();
        if names.is_empty() { "nothing".to_owned() } else { names.join(", ") }
    }
}

impl OfferedTrack {
    /// `media` is the value of the first line of `section`.
    fn parse(media: &str, section: &[&str]) -> OfferedTrack {
        let mut words = media.split_whitespace();
        let kind = words.next().unwrap_or_default().to_ascii_lowercase();
        let types: BTreeSet<&str> = words.clone().skip(2).collect();
        let payload_type = words.nth(2).and_then(|it| it.parse().ok()).unwrap_or(u8::MAX);
        // The types of RFC 3551 need no `rtpmap`.
        let fixed = match payload_type {
            0 => Some("PCMU"),
            8 => Some("PCMA"),
            9 => Some("G722"),
            14 => Some("MPA"),
            26 => Some("JPEG"),
            33 => Some("MP2T"),
            _ => None,
        };
        // Some cameras describe their format under a type that the track does not have.
        let values = |name| {
            let all = attributes(section, name).filter_map(|it| it.split_once(char::is_whitespace));
            let (own, others): (Vec<_>, _) = all.partition(|it| it.0.parse() == Ok(payload_type));
            let unlisted = others.into_iter().filter(|it| fixed.is_none() && !types.contains(it.0));
            let lines = if own.is_empty() { unlisted.take(1).collect() } else { own };
            lines.into_iter().map(|(_, value)| value).collect::<Vec<_>>()
        };
        let mut map =
            values("rtpmap").pop().into_iter().flat_map(|it| it.split('/')).map(str::trim);
        let encoding = map.next().map(|name| quoted(name).to_ascii_uppercase());
        let clock_rate = map.next().and_then(|it| it.parse().ok()).filter(|rate| 0 < *rate);
        OfferedTrack {
            payload_type,
            encoding: encoding.unwrap_or_else(|| fixed.unwrap_or("unknown").to_owned()),
            clock_rate: clock_rate.unwrap_or(if kind == "audio" { 8_000 } else { 90_000 }),
            channels: map.next().and_then(|it| it.parse().ok()).unwrap_or(1).max(1),
            control: control(section),
            parameters: values("fmtp").join(";"),
            is_send_only: section.contains(&"a=sendonly"),
            kind,
        }
    }

    /// A parameter of the format.
    pub(crate) fn parameter(&self, name: &str) -> Option<&str> {
        parameter(&self.parameters, name)
    }

    /// `None` if this is no video that can be stored.
    pub(crate) fn standard(&self) -> Option<Standard> {
        match (&*self.kind, &*self.encoding) {
            ("video", "H264") => Some(Standard::H264),
            ("video", "H265" | "HEVC") => Some(Standard::H265),
            _ => None,
        }
    }
}

fn attributes<'a>(section: &[&'a str], name: &str) -> impl Iterator<Item = &'a str> {
    let pairs = section.iter().filter_map(|line| line.strip_prefix("a=")?.split_once(':'));
    pairs.filter(move |(key, _)| key.trim().eq_ignore_ascii_case(name)).map(|(_, it)| it.trim())
}

fn control(section: &[&str]) -> Option<String> {
    attributes(section, "control").last().map(str::to_owned)
}

/// A parameter of a value such as `RTP/AVP;unicast;server_port=6970-6971`.
pub(crate) fn parameter<'a>(value: &'a str, name: &str) -> Option<&'a str> {
    let mut pairs = value.split(';').filter_map(|pair| pair.split_once('='));
    pairs.find(|(key, _)| key.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
}

/// The two ends of a parameter such as `server_port=6970-6971`.
pub(crate) fn range<T: FromStr>(value: &str, name: &str) -> (Option<T>, Option<T>) {
    let mut ends = parameter(value, name).unwrap_or_default().split('-');
    let mut next = || ends.next()?.trim().parse().ok();
    (next(), next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_description_without_required_lines_is_read() {
        let description = Description::parse(
            "a=control:*\nm=video 0 RTP/AVP 96 97\r\na=rtpmap:96 h264/90000 \r\na=rtpmap:97 VP8/90000\r\n\
             a=fmtp:96 packetization-mode=1; Sprop-Parameter-Sets=Zw==,aA==;\r\na=control:track1\r\n\
             m=audio 0 RTP/AVP 8\t\r\na=fmtp:8\r\nm=application/x 0 RTP/AVP smart/1/90000\r\n\0",
        );
        assert_eq!(description.control.as_deref(), Some("*"));
        assert_eq!(description.encodings(), "H264, PCMA, unknown");
        let video = &description.tracks[0];
        assert_eq!(video.standard(), Some(Standard::H264));
        assert_eq!(video.parameter("sprop-parameter-sets"), Some("Zw==,aA=="));
        assert_eq!(description.tracks[1].clock_rate, 8_000);
    }

    #[test]
    fn a_format_can_be_described_under_a_type_that_the_track_does_not_have() {
        let description = Description::parse(
            "m=audio 0 RTP/AVP 8\na=rtpmap:101 telephone-event/8000\na=sendonly\n\
             m=audio 0 RTP/AVP 97 98\na=fmtp:98 config=1\na=rtpmap:96 mpeg4-generic/16000\na=fmtp:96 config=2",
        );
        let [microphone, speaker] = description.sounds()[..] else { panic!("{description:?}") };
        assert_eq!((&*microphone.encoding, &*speaker.encoding), ("MPEG4-GENERIC", "PCMA"));
        assert_eq!(microphone.parameter("config"), Some("2"));
    }
}
