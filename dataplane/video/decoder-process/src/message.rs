//! What the server and the child process send each other.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The time for one fragment. It is three times the duration of the longest.
pub(crate) const TIME_MAX: Duration = Duration::from_secs(60);
/// The limit for a [`Reply`], without the planes of a picture.
pub(crate) const REPLY_BYTES_MAX: usize = 4 << 10;

/// The bytes of the fragments follow it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Job {
    /// The start and the size of each fragment, and the times of the pictures.
    Pictures { fragments: Vec<(i64, usize)>, times: BTreeSet<i64>, is_exact: bool },
    /// The size of the fragment.
    Sound(usize),
    /// The size of a JPEG or PNG file. Its picture has the time 0.
    Photo(usize),
}

impl Job {
    /// The number of bytes that follow.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Job::Pictures { fragments, .. } => fragments.iter().map(|(_, size)| size).sum(),
            Job::Sound(size) | Job::Photo(size) => *size,
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Reply {
    /// The planes Y, U and V follow it.
    Picture { time_ms: i64, width: u32, height: u32, matrix: u8, is_full_range: bool },
    /// The photo has too many pixels.
    TooLarge,
    /// The sound of one frame.
    Power { time_ms: i64, squares: f64, samples: u32 },
    /// The last reply to a job. The error is a message for people.
    End(Result<(), String>),
}
