//! Turns the packets of a camera into fragments. It uses no sockets and no clock.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use media::{Limits, Standard};

use crate::clock::CameraClock;
use crate::description::OfferedTrack;
use crate::error::CameraError;
use crate::fragments::{Fragments, Picture};
use crate::omission::Omission;
use crate::parameters::Parameters;
use crate::reorder::ReorderBuffer;
use crate::rtp::{PacketError, Sequencer};
use crate::settings::Transport;
use crate::sound::SoundPackets;
use crate::video::VideoPackets;

/// The positions of the tracks.
pub(crate) const VIDEO: usize = 0;
pub(crate) const SOUND: usize = 1;

/// A track that the camera has agreed to send.
pub(crate) struct StartedTrack<'a> {
    pub(crate) offered: &'a OfferedTrack,
    pub(crate) transport: Transport,
    /// Its timestamp at the start of the session.
    pub(crate) start: Option<u32>,
}

pub(crate) struct Recorder {
    /// By position, for the tracks with UDP.
    buffers: [Option<ReorderBuffer>; 2],
    video: (Sequencer, VideoPackets),
    sound: Option<(Sequencer, SoundPackets)>,
    parameters: Parameters,
    clock: CameraClock,
    fragments: Fragments,
    first_key_ms: Option<i64>,
    last_key_ms: Option<i64>,
    /// The number of pictures so far, also before the first key frame.
    pub(crate) pictures: u64,
    pub(crate) key_frame_distance: Option<Duration>,
    pub(crate) omissions: BTreeSet<Omission>,
    /// Matroska documents.
    pub(crate) complete: VecDeque<Vec<u8>>,
}

impl Recorder {
    pub(crate) fn new(
        (video, standard): (StartedTrack<'_>, Standard),
        sound: Option<(StartedTrack<'_>, SoundPackets)>,
        fragment_length: Duration,
    ) -> Recorder {
        let audio = sound.as_ref().map(|(_, sound)| (sound.track.clone(), sound.silence.clone()));
        let buffer =
            |it: &StartedTrack<'_>| (it.transport == Transport::Udp).then(ReorderBuffer::default);
        let sequencer = |track: &StartedTrack<'_>| Sequencer::new(track.offered, track.start);
        Recorder {
            buffers: [buffer(&video), sound.as_ref().and_then(|(track, _)| buffer(track))],
            video: (sequencer(&video), VideoPackets::new(standard, video.offered)),
            sound: sound.map(|(track, packets)| (sequencer(&track), packets)),
            parameters: Parameters::new(standard, video.offered),
            clock: CameraClock::default(),
            fragments: Fragments::new(fragment_length, Limits::STANDARD, audio),
            first_key_ms: None,
            last_key_ms: None,
            pictures: 0,
            key_frame_distance: None,
            omissions: BTreeSet::new(),
            complete: VecDeque::new(),
        }
    }

    pub(crate) fn has_key_frame(&self) -> bool {
        self.first_key_ms.is_some()
    }

    /// Adds a packet of the track at this position.
    pub(crate) fn add(
        &mut self,
        track: usize,
        bytes: Vec<u8>,
        now_ms: i64,
    ) -> Result<(), CameraError> {
        match &mut self.buffers[track] {
            Some(buffer) => buffer.push(bytes, now_ms),
            None if track == VIDEO => self.add_video(&bytes, now_ms)?,
            None => self.add_sound(&bytes, now_ms),
        }
        self.add_due_packets(now_ms)
    }

    fn add_due_packets(&mut self, now_ms: i64) -> Result<(), CameraError> {
        while let Some(packet) = self.buffers[VIDEO].as_mut().and_then(|it| it.pop(now_ms)) {
            self.add_video(&packet.bytes, packet.arrived_ms)?;
        }
        // Sound before the first picture would be dropped.
        if self.buffers[VIDEO].as_ref().is_some_and(ReorderBuffer::is_starting) {
            return Ok(());
        }
        while let Some(packet) = self.buffers[SOUND].as_mut().and_then(|it| it.pop(now_ms)) {
            self.add_sound(&packet.bytes, packet.arrived_ms);
        }
        Ok(())
    }

    fn add_video(&mut self, bytes: &[u8], arrived_ms: i64) -> Result<(), CameraError> {
        let (sequencer, video) = &mut self.video;
        match sequencer.read(bytes, arrived_ms) {
            Ok(Some(packet)) => video.push(&packet)?,
            // If it had a number, the next packet shows the loss.
            Ok(None) | Err(PacketError::Damaged) => {}
            Err(PacketError::SeveralSources) => return Err(CameraError::SeveralSources),
        }
        self.omissions.extend(video.has_damage.then_some(match self.buffers[VIDEO] {
            Some(_) => Omission::LostDatagrams,
            None => Omission::DamagedVideo,
        }));
        self.add_pictures()
    }

    fn add_pictures(&mut self) -> Result<(), CameraError> {
        while let Some(picture) = self.video.1.pull() {
            self.pictures += 1;
            let Some(frame) = self.parameters.frame(&picture.units) else { continue };
            let is_key = frame.is_key;
            let camera_ms = self.video.0.to_ms(picture.ticks);
            let time_ms = self.clock.picture(camera_ms, picture.arrived_ms, is_key)?;
            // In an open group, the pictures before the key frame refer to the group before it.
            let first_ms = *self.first_key_ms.get_or_insert(time_ms);
            if time_ms < first_ms {
                continue;
            }
            if is_key {
                let distance = self.last_key_ms.replace(time_ms).map(|last| time_ms - last);
                let distance = distance.and_then(|distance| u64::try_from(distance).ok());
                self.key_frame_distance = distance.map(Duration::from_millis);
            }
            let picture = Picture { time_ms, is_key, data: &frame.data };
            self.complete.extend(self.fragments.add_picture(frame.track, picture));
            self.omissions.extend(self.fragments.has_pause.then_some(Omission::SoundPause));
        }
        Ok(())
    }

    /// Nothing in the sound is an error, because the pictures must go on.
    fn add_sound(&mut self, bytes: &[u8], arrived_ms: i64) {
        let Some((sequencer, sound)) = &mut self.sound else { return };
        let read = match sequencer.read(bytes, arrived_ms) {
            Ok(None) => return,
            Ok(Some(packet)) => sound.read(&packet).map(|frames| (packet.ticks, frames)),
            Err(_) => None,
        };
        let Some((ticks, frames)) = read else {
            self.omissions.insert(Omission::DamagedSound);
            return;
        };
        let camera_ms = sequencer.to_ms(ticks).round() as i64;
        let Some(start_ms) = self.clock.sound(camera_ms, arrived_ms) else { return };
        let mut after_ms = 0.0_f64;
        for frame in frames {
            self.fragments.add_sound(start_ms + after_ms.round() as i64, &frame);
            after_ms += frame.duration_ms;
        }
    }

    /// Completes the last fragment.
    pub(crate) fn finish(&mut self) {
        // The last pictures are left out if they have a wrong time.
        let _ = self.add_due_packets(i64::MAX);
        self.video.1.finish();
        let _ = self.add_pictures();
        self.complete.extend(self.fragments.finish());
    }
}

#[cfg(test)]
mod tests {
    use media::{Event, Splitter};
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;
    use crate::bits::from_hex;
    use crate::description::Description;

    const OFFER: &str = "m=video 0 RTP/AVP 96\na=rtpmap:96 H264/90000\n\
        m=audio 0 RTP/AVP 97\na=rtpmap:97 MPEG4-GENERIC/16000\na=fmtp:97 config=1408";
    /// Parameter sets and a key frame in two parts.
    const KEY_FRAME: [&str; 3] =
        ["7800186742c028da01e0089f961000000300100000030320f1832a000268c1", "7c8588", "7c4511"];

    /// Records 100 pictures with sound, of which `damage` can change each packet. Returns the number of stored pictures.
    fn record(transport: Transport, mut damage: impl FnMut(bool, &mut Vec<u8>)) -> usize {
        let tracks = Description::parse(OFFER).tracks;
        let track = |at: usize| StartedTrack { offered: &tracks[at], transport, start: None };
        let sound = Some((track(SOUND), SoundPackets::new(&tracks[SOUND]).unwrap()));
        let mut recorder = Recorder::new((track(VIDEO), Standard::H264), sound, Duration::ZERO);
        let mut numbers = [0_u16; 2];
        for at in 0..100_u32 {
            let video = if at % 10 == 0 { &KEY_FRAME[..] } else { &["4199"] };
            for (track, payload) in video.iter().map(|it| (0, *it)).chain([(1, "001000100102")]) {
                numbers[track] += 1;
                let (kind, timestamp) = (0xE0 + track as u8, at * 64 * [90, 16][track]);
                let head = [
                    &[0x80, kind][..],
                    &numbers[track].to_be_bytes(),
                    &timestamp.to_be_bytes(),
                    &[0; 4],
                ];
                let mut packet = [head.concat(), from_hex(payload).unwrap()].concat();
                damage(track == 1, &mut packet);
                let arrived_ms = 1_700_000_000_000 + 64 * i64::from(at);
                let _ = recorder.add(track, packet, arrived_ms);
            }
        }
        recorder.finish();
        let pictures = recorder.complete.iter().map(|document| {
            let mut splitter = Splitter::new(Limits::STANDARD);
            splitter.push(document);
            splitter.finish();
            let last = std::iter::from_fn(|| splitter.next_event()).last();
            assert!(matches!(last, Some(Event::Ended(_))), "{last:?}");
            media::Fragment::parse(document).unwrap().frames_of(1).count()
        });
        pictures.sum()
    }

    #[test]
    fn damaged_packets_give_valid_fragments_and_those_of_sound_cost_no_picture() {
        for seed in 0..200 {
            let (mut random, is_only_sound) = (StdRng::seed_from_u64(seed), seed % 2 == 0);
            let transport = if seed % 4 < 2 { Transport::Tcp } else { Transport::Udp };
            let pictures = record(transport, |is_sound, packet| {
                if (is_sound || !is_only_sound) && random.random_ratio(1, 4) {
                    let at = random.random_range(0..packet.len());
                    match random.random_ratio(1, 4) {
                        true => packet.truncate(at),
                        false => packet[at] = random.random(),
                    }
                }
            });
            assert!(pictures == 100 || !is_only_sound, "seed {seed}: {pictures}");
        }
    }
}
