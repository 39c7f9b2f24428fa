//! Writes MP4 without changing any frame: fragments for HLS, and whole files.
//!
//! All times have a scale of 1,000 in a second, as in Matroska. Matroska has only the times at which frames are shown.
//! With B-frames, these go up and down; [`samples`] finds decoding times.

mod boxes;
mod clip;
mod samples;
mod segment;
mod track;

pub use clip::Clip;
pub use samples::{Sample, samples};
pub use segment::{initialization, media};

const TIMESCALE: u32 = 1000;
