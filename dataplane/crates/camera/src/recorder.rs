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
use crate::rtp::{PacketError, Sequencer};
use crate::sound::SoundPackets;
use crate::video::VideoPackets;

pub(crate) struct Recorder {
    video: (Sequencer, VideoPackets),
    sound: Option<(Sequencer, SoundPackets)>,
    parameters: Parameters,
    clock: CameraClock,
    fragments: Fragments,
    first_key_ticks: Option<i64>,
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
        (video, standard, offered): (Sequencer, Standard, &OfferedTrack),
        sound: Option<(Sequencer, SoundPackets)>,
        fragment_length: Duration,
    ) -> Recorder {
        let audio = sound.as_ref().map(|(_, sound)| (sound.track.clone(), sound.silence.clone()));
        Recorder {
            video: (video, VideoPackets::new(standard)),
            sound,
            parameters: Parameters::new(standard, offered),
            clock: CameraClock::default(),
            fragments: Fragments::new(fragment_length, Limits::STANDARD, audio),
            first_key_ticks: None,
            last_key_ms: None,
            pictures: 0,
            key_frame_distance: None,
            omissions: BTreeSet::new(),
            complete: VecDeque::new(),
        }
    }

    pub(crate) fn has_key_frame(&self) -> bool {
        self.first_key_ticks.is_some()
    }

    pub(crate) fn add_video(&mut self, bytes: &[u8], arrived_ms: i64) -> Result<(), CameraError> {
        let (sequencer, video) = &mut self.video;
        match sequencer.read(bytes, arrived_ms) {
            Ok(Some(packet)) => video.push(&packet)?,
            // If it had a number, the next packet shows the loss.
            Ok(None) | Err(PacketError::Damaged) => {}
            Err(PacketError::SeveralSources) => return Err(CameraError::SeveralSources),
        }
        self.omissions.extend(video.has_damage.then_some(Omission::DamagedVideo));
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
            let first_ticks = *self.first_key_ticks.get_or_insert(picture.ticks);
            if picture.ticks < first_ticks && self.key_frame_distance.is_none() {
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
    pub(crate) fn add_sound(&mut self, bytes: &[u8], arrived_ms: i64) {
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
        let Some(start_ms) = self.clock.sound(sequencer.to_ms(ticks), arrived_ms) else { return };
        let mut after_ms = 0.0_f64;
        for frame in frames {
            self.fragments.add_sound(start_ms + after_ms.round() as i64, &frame);
            after_ms += frame.duration_ms;
        }
    }

    /// Completes the last fragment.
    pub(crate) fn finish(&mut self) {
        self.video.1.finish();
        // A last picture with a wrong time is left out.
        let _ = self.add_pictures();
        self.complete.extend(self.fragments.finish());
    }
}
