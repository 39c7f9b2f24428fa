//! The tracks that players choose from, and their playlist.

use std::fmt::Write;

use aws_protocol::{ApiError, ErrorCode};
use media::{Codec, Track};
use resource_catalog::VideoStream;

use crate::errors::codec_error;

/// The first video track and the first audio track of a stream. It has at least one of them.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Renditions {
    pub(crate) video: Option<(Track, Codec)>,
    pub(crate) audio: Option<(Track, Codec)>,
}

impl Renditions {
    /// Finds the tracks, which must all be playable with HLS. Most cameras have G.711, so theirs is left out instead.
    pub(crate) fn of(stream: &VideoStream, tracks: &[Track]) -> Result<Renditions, ApiError> {
        let mut renditions = Renditions::with_g711(tracks)?;
        let is_camera = stream.spec.ingest.is_some() && renditions.video.is_some();
        renditions.audio.take_if(|(_, codec)| is_camera && matches!(codec, Codec::G711 { .. }));
        match &renditions.audio {
            Some((track, Codec::G711 { .. })) => Err(ApiError::new(
                ErrorCode::UnsupportedStreamMediaTypeException,
                format!("Track {} is G.711 audio, which HLS players cannot read.", track.number),
            )),
            _ => Ok(renditions),
        }
    }

    /// The same for MP4 files, which can have G.711 audio.
    pub(crate) fn with_g711(tracks: &[Track]) -> Result<Renditions, ApiError> {
        let mut renditions = Renditions { video: None, audio: None };
        for track in tracks {
            let codec = Codec::of(track).map_err(|error| codec_error(track.number, error))?;
            let place = match codec.is_video() {
                true => &mut renditions.video,
                false => &mut renditions.audio,
            };
            place.get_or_insert_with(|| (track.clone(), codec));
        }
        Ok(renditions)
    }

    /// The master playlist. The segments of a transport stream have all tracks.
    pub(crate) fn playlist(
        &self,
        token: &str,
        bits_per_second: u64,
        is_transport_stream: bool,
    ) -> String {
        let mut out = "#EXTM3U\n#EXT-X-VERSION:7\n#EXT-X-INDEPENDENT-SEGMENTS\n".to_owned();
        let url = |track: &Track| {
            format!("getHLSMediaPlaylist.m3u8?SessionToken={token}&TrackNumber={}", track.number)
        };
        let tracks = [&self.video, &self.audio].into_iter().flatten();
        let codecs: Vec<&str> = tracks.map(|(_, codec)| codec.name()).collect();
        let mut attributes =
            format!("CODECS=\"{}\",BANDWIDTH={}", codecs.join(","), bits_per_second.max(1));
        let sound = self.audio.as_ref().filter(|_| self.video.is_some() && !is_transport_stream);
        if sound.is_some() {
            attributes.push_str(",AUDIO=\"audio\"");
        }
        if let Some((video, _)) = self.video.as_ref().filter(|(track, _)| 0 < track.width) {
            let _ = write!(attributes, ",RESOLUTION={}x{}", video.width, video.height);
        }
        if let Some((main, _)) = self.video.as_ref().or(self.audio.as_ref()) {
            let _ = writeln!(out, "#EXT-X-STREAM-INF:{attributes}\n{}", url(main));
        }
        // After the video, so that ffmpeg numbers the tracks in this order.
        if let Some((audio, _)) = sound {
            let _ = writeln!(
                out,
                "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=\"audio\",DEFAULT=YES,AUTOSELECT=YES,URI=\"{}\"",
                url(audio)
            );
        }
        out
    }
}
