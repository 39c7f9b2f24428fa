//! What the server and the child process send each other. Each message has its length before it.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The limit for a [`Reply`], without the planes of a picture.
pub(crate) const REPLY_BYTES_MAX: usize = 4 << 10;

/// The bytes of the fragments follow it, until the end of the input.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Job {
    /// The start and the size of each fragment, and the times of the pictures.
    Pictures {
        fragments: Vec<(i64, usize)>,
        times: BTreeSet<i64>,
    },
    Sound,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Reply {
    /// The system cannot restrict the system calls of the process, for this reason.
    Unrestricted(String),
    /// The planes Y, U and V follow it.
    Picture { time_ms: i64, width: u32, height: u32, matrix: u8, is_full_range: bool },
    /// The sound of one frame.
    Power { time_ms: i64, squares: f64, samples: u32 },
    /// The last reply. The error is a message for people.
    End(Result<(), String>),
}

pub(crate) fn write(output: &mut impl Write, message: &impl Serialize) -> io::Result<()> {
    let bytes = postcard::to_allocvec(message).map_err(invalid)?;
    output.write_all(&u32::try_from(bytes.len()).map_err(invalid)?.to_le_bytes())?;
    output.write_all(&bytes)
}

pub(crate) fn read<T: DeserializeOwned>(input: &mut impl Read, bytes_max: usize) -> io::Result<T> {
    let mut length = [0; 4];
    input.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length) as usize;
    if bytes_max < length {
        return Err(invalid("a message is too long"));
    }
    postcard::from_bytes(&read_bytes(input, length)?).map_err(invalid)
}

pub(crate) fn read_bytes(input: &mut impl Read, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    input.read_exact(&mut bytes)?;
    Ok(bytes)
}

pub(crate) fn invalid(why: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why.to_string())
}
