//! The entries of the fuzz target: all that reads the bytes of a camera, without sockets.

use std::time::Duration;

use crate::description::Description;
use crate::recorder::{Recorder, SOUND, StartedTrack, VIDEO};
use crate::rtcp::{self, Statistics};
use crate::rtp::Header;
pub use crate::rtsp::fuzz::read_connection;
use crate::settings::Transport;
use crate::sound::SoundPackets;

pub struct ArrivingPacket {
    pub is_sound: bool,
    /// Since the packet before.
    pub pause: Duration,
    pub bytes: Vec<u8>,
}

/// Records the packets of a camera with this description. Returns the fragments.
pub fn record(
    description: &str,
    transport: Transport,
    packets: impl Iterator<Item = ArrivingPacket>,
) -> Vec<Vec<u8>> {
    let description = Description::parse(description);
    let Some((video, standard)) = description.video() else { return Vec::new() };
    let started = |offered| StartedTrack { offered, transport, start: None };
    let sound = SoundPackets::choose(&description.sounds()).and_then(Result::ok);
    let sound = sound.map(|(track, packets)| (started(track), packets));
    let mut recorder = Recorder::new((started(video), standard), sound, Duration::ZERO);
    let mut statistics = Statistics::new(1, video.clock_rate);
    let mut now = Duration::from_secs(1_800_000_000);
    for ArrivingPacket { is_sound, pause, bytes } in packets {
        now += pause;
        if rtcp::is_rtcp(&bytes) {
            statistics.read_report(&bytes, now);
            statistics.report(now);
            continue;
        }
        if let Some((header, _)) = Header::parse(&bytes) {
            statistics.count(&header, now);
        }
        let track = if is_sound { SOUND } else { VIDEO };
        if recorder.add(track, bytes, now.as_millis() as i64).is_err() {
            break;
        }
    }
    recorder.finish();
    recorder.complete.into()
}
