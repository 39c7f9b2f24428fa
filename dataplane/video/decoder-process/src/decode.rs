//! The server's side: it asks a child process for the pictures or the sound of a fragment, and checks each reply.

use std::collections::BTreeSet;

use child_process::message::{invalid, read_bytes};
use media::Fragment;
use pictures::{Colours, Footage, ImageSettings, PIXELS_MAX, Picture, Shown};
use sound::Power;

use crate::message::{Job, Reply};
use crate::process::{DecodeError, Program};

#[cfg(test)]
mod tests;

/// Decodes the pictures with these times, and passes them to `each` in the order in which they are shown. Damaged ones are
/// left out.
///
/// # Errors
/// See [`DecodeError`]. The pictures before the error were passed on.
pub fn pictures(
    footage: &Footage,
    times: BTreeSet<i64>,
    each: impl FnMut(Shown),
) -> Result<(), DecodeError> {
    match times.is_empty() {
        true => Ok(()),
        false => pictures_from(Program::own(), footage, times, each),
    }
}

fn pictures_from(
    program: Program,
    footage: &Footage,
    mut times: BTreeSet<i64>,
    mut each: impl FnMut(Shown),
) -> Result<(), DecodeError> {
    let fragments = footage.fragments().map(|it| (it.start_ms, it.bytes.len())).collect();
    let bytes: Vec<&[u8]> = footage.fragments().map(|it| &it.bytes[..]).collect();
    program.run(&Job::Pictures { fragments, times: times.clone() }, &bytes, |reply, input| {
        let Reply::Picture { time_ms, width, height, matrix, is_full_range } = reply else {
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
        each(Shown { time_ms, picture: Picture { width, height, y, u, v, colours } });
        Ok(())
    })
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
    Program::own().run(&Job::Sound, &[fragment], |reply, _| match reply {
        Reply::Power { time_ms, squares, samples }
            if (0.0..=samples.into()).contains(&squares) && times.any(|time| time == time_ms) =>
        {
            each(time_ms, Power { squares, samples: samples as usize });
            Ok(())
        }
        _ => Err(invalid("it is not the sound of a frame")),
    })
}

/// Makes an image for each time: the picture that is shown then. `None` means that there is none. After an error, the other
/// images remain.
pub fn images_at(
    footage: &Footage,
    times_ms: &[i64],
    settings: &ImageSettings,
) -> (Vec<Option<Vec<u8>>>, Result<(), DecodeError>) {
    let mut images = vec![None; times_ms.len()];
    let wanted: Vec<i64> = times_ms.iter().filter_map(|time| footage.shown_at(*time)).collect();
    let decoded = pictures(footage, wanted.iter().copied().collect(), |shown| {
        let image = settings.write(&shown.picture).ok();
        for (slot, _) in images.iter_mut().zip(&wanted).filter(|(_, it)| **it == shown.time_ms) {
            slot.clone_from(&image);
        }
    });
    (images, decoded)
}
