//! The tracks that a camera offers, from its session description (SDP, RFC 8866). Lines that do not matter are not checked.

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
}

impl Description {
    pub(crate) fn parse(text: &str) -> Description {
        let mut description = Description::default();
        for line in text.split(['\r', '\n', '\0']).map(str::trim) {
            if let Some(media) = line.strip_prefix("m=") {
                description.tracks.push(OfferedTrack::of_media(media));
            } else if let Some(attribute) = line.strip_prefix("a=") {
                let Some((name, value)) = attribute.split_once(':') else { continue };
                match (description.tracks.last_mut(), value.trim()) {
                    (Some(track), value) => track.set(name, value),
                    (None, value) if name == "control" => description.control = Some(value.into()),
                    (None, _) => {}
                }
            }
        }
        description
    }

    /// The codecs that the camera offers.
    pub(crate) fn encodings(&self) -> String {
        let names: Vec<&str> = self.tracks.iter().take(8).map(|it| &*it.encoding).collect();
        if names.is_empty() { "nothing".to_owned() } else { names.join(", ") }
    }
}

impl OfferedTrack {
    fn of_media(media: &str) -> OfferedTrack {
        let mut words = media.split_whitespace();
        let kind = words.next().unwrap_or_default().to_ascii_lowercase();
        let payload_type = words.nth(2).and_then(|it| it.parse().ok()).unwrap_or(u8::MAX);
        // The types of RFC 3551 need no `rtpmap`.
        let encoding = match payload_type {
            0 => "PCMU",
            8 => "PCMA",
            9 => "G722",
            14 => "MPA",
            26 => "JPEG",
            33 => "MP2T",
            _ => "unknown",
        };
        let clock_rate = if kind == "audio" { 8_000 } else { 90_000 };
        let encoding = encoding.to_owned();
        OfferedTrack { kind, payload_type, encoding, clock_rate, channels: 1, ..Self::default() }
    }

    fn set(&mut self, name: &str, value: &str) {
        if name == "control" {
            self.control = Some(value.to_owned());
        }
        let Some((payload_type, value)) = value.split_once(char::is_whitespace) else { return };
        if payload_type.parse() != Ok(self.payload_type) {
            return;
        }
        if name == "fmtp" {
            self.parameters = value.to_owned();
        } else if name == "rtpmap" {
            let mut parts = value.split('/').map(str::trim);
            self.encoding = quoted(parts.next().unwrap_or_default()).to_ascii_uppercase();
            let rate = parts.next().and_then(|it| it.parse().ok()).filter(|rate| 0 < *rate);
            self.clock_rate = rate.unwrap_or(self.clock_rate);
            self.channels = parts.next().and_then(|it| it.parse().ok()).unwrap_or(1).max(1);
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

/// A parameter of a value such as `RTP/AVP;unicast;server_port=6970-6971`.
pub(crate) fn parameter<'a>(value: &'a str, name: &str) -> Option<&'a str> {
    let mut pairs = value.split(';').filter_map(|pair| pair.split_once('='));
    pairs.find(|(key, _)| key.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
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
}
