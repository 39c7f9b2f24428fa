//! The server's side: it asks a child process for the pictures or the sound of a fragment, or for a photo, and checks each reply.

use std::collections::BTreeSet;
use std::io::{self, Read};

use child_process::message::{invalid, read_bytes};
use media::Fragment;
use pictures::{Accuracy, Colours, Footage, ImageSettings, PIXELS_MAX, Picture, Shown};
use sound::Power;

use crate::message::{Job, Reply};
use crate::process::{DecodeError, Program, Running};

#[cfg(test)]
mod tests;

/// Decodes pictures. It keeps its process between calls, so that a group of pictures is decoded once. The process holds up
/// to 200 MB for pictures of 4K.
#[derive(Default)]
pub struct Decoder {
    /// The process, and the group of its last picture.
    paused: Option<(Running, Option<i64>)>,
}

impl Decoder {
    #[must_use]
    pub fn has_process(&self) -> bool {
        self.paused.is_some()
    }

    /// True if the decoder has a process that is of no use for the picture with this time.
    #[must_use]
    pub fn is_in_other_group(&self, footage: &Footage, time_ms: i64) -> bool {
        self.paused.as_ref().is_some_and(|(_, group)| *group != footage.group_of(time_ms))
    }

    /// Decodes the pictures with these times, and passes them to `each` in the order in which they are shown. Damaged ones
    /// are left out.
    ///
    /// # Errors
    /// See [`DecodeError`]. The pictures before the error were passed on.
    pub fn pictures(
        &mut self,
        footage: &Footage,
        times: BTreeSet<i64>,
        accuracy: Accuracy,
        each: impl FnMut(Shown),
    ) -> Result<(), DecodeError> {
        let (Some(&first), Some(&last)) = (times.first(), times.last()) else { return Ok(()) };
        if self.is_in_other_group(footage, first) {
            self.paused = None;
        }
        let mut running = match self.paused.take() {
            Some((running, _)) => running,
            None => Program::own().start()?,
        };
        pictures_from(&mut running, footage, times, accuracy, each)?;
        self.paused = running.has_time().then(|| (running, footage.group_of(last)));
        Ok(())
    }

    /// Makes an image for each time: the picture that is shown then. `None` means that there is none. After an error, the
    /// other images remain.
    pub fn images_at(
        &mut self,
        footage: &Footage,
        times_ms: &[i64],
        settings: &ImageSettings,
    ) -> (Vec<Option<Vec<u8>>>, Result<(), DecodeError>) {
        let mut images = vec![None; times_ms.len()];
        let wanted: Vec<i64> = times_ms.iter().filter_map(|time| footage.shown_at(*time)).collect();
        let times = wanted.iter().copied().collect();
        let decoded = self.pictures(footage, times, settings.accuracy(), |shown| {
            let image = settings.write(&shown.picture).ok();
            for (slot, _) in images.iter_mut().zip(&wanted).filter(|(_, it)| **it == shown.time_ms)
            {
                slot.clone_from(&image);
            }
        });
        (images, decoded)
    }
}

fn pictures_from(
    running: &mut Running,
    footage: &Footage,
    mut times: BTreeSet<i64>,
    accuracy: Accuracy,
    mut each: impl FnMut(Shown),
) -> Result<(), DecodeError> {
    let fragments = footage.fragments().map(|it| (it.start_ms, it.bytes.len())).collect();
    let bytes: Vec<&[u8]> = footage.fragments().map(|it| &it.bytes[..]).collect();
    let is_exact = accuracy == Accuracy::Exact;
    let job = Job::Pictures { fragments, times: times.clone(), is_exact };
    running.run(&job, &bytes, |reply, input| {
        each(read_picture(&reply, input, &mut times)?);
        Ok(())
    })
}

/// `times` has the pictures that are still expected.
fn read_picture(
    reply: &Reply,
    input: &mut impl Read,
    times: &mut BTreeSet<i64>,
) -> io::Result<Shown> {
    let &Reply::Picture { time_ms, width, height, matrix, is_full_range } = reply else {
        return Err(invalid("it is no picture"));
    };
    if !times.remove(&time_ms) {
        return Err(invalid("nobody has asked for this picture"));
    }
    if !(1..=PIXELS_MAX).contains(&(u64::from(width) * u64::from(height))) {
        return Err(invalid(format!("a picture has {width} × {height} pixels")));
    }
    let (width, height) = (width as usize, height as usize);
    let colours = width.div_ceil(2) * height.div_ceil(2);
    let y = read_bytes(input, width * height)?;
    let (u, v) = (read_bytes(input, colours)?, read_bytes(input, colours)?);
    let colours = Colours { matrix, is_full_range };
    Ok(Shown { time_ms, picture: Picture { width, height, y, u, v, colours } })
}

/// Decodes a JPEG or PNG file.
///
/// # Errors
/// See [`DecodeError`].
pub fn photo(file: &[u8]) -> Result<Picture, DecodeError> {
    let (mut times, mut picture, mut is_too_large) = (BTreeSet::from([0]), None, false);
    let decoded = Program::own().start()?.run(&Job::Photo(file.len()), &[file], |reply, input| {
        match reply {
            Reply::TooLarge => is_too_large = true,
            _ => picture = Some(read_picture(&reply, input, &mut times)?.picture),
        }
        Ok(())
    });
    match decoded {
        Err(DecodeError::Media(why)) if is_too_large => Err(DecodeError::TooLarge(why)),
        _ => decoded.and_then(|()| {
            picture.ok_or_else(|| DecodeError::Invalid(invalid("it has no picture")))
        }),
    }
}

/// Calls `each` for the frames of the first audio track, with their times after the start of the fragment.
///
/// # Errors
/// See [`DecodeError`].
pub fn sound(
    parsed: &Fragment,
    fragment: &[u8],
    mut each: impl FnMut(i64, Power),
) -> Result<(), DecodeError> {
    let mut times = parsed.frames.iter().map(|frame| frame.time_ms);
    Program::own().start()?.run(&Job::Sound(fragment.len()), &[fragment], |reply, _| match reply {
        Reply::Power { time_ms, squares, samples }
            if (0.0..=samples.into()).contains(&squares) && times.any(|time| time == time_ms) =>
        {
            each(time_ms, Power { squares, samples: samples as usize });
            Ok(())
        }
        _ => Err(invalid("it is not the sound of a frame")),
    })
}
