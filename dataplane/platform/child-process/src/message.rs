//! The messages between a server and its child process. Each has its length before it.

#![expect(clippy::missing_errors_doc, reason = "each function fails as its input or output does")]

use std::io::{self, Read, Write};

use serde::Serialize;
use serde::de::DeserializeOwned;

pub fn write(output: &mut impl Write, message: &impl Serialize) -> io::Result<()> {
    let bytes = postcard::to_vec(message).map_err(invalid)?;
    output.write_all(&u32::try_from(bytes.len()).map_err(invalid)?.to_le_bytes())?;
    output.write_all(&bytes)
}

pub fn read<T: DeserializeOwned>(input: &mut impl Read, bytes_max: usize) -> io::Result<T> {
    let mut length = [0; 4];
    input.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length) as usize;
    if bytes_max < length {
        return Err(invalid("a message is too long"));
    }
    postcard::from_bytes(&read_bytes(input, length)?).map_err(invalid)
}

pub fn read_bytes(input: &mut impl Read, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    input.read_exact(&mut bytes)?;
    Ok(bytes)
}

pub fn invalid(why: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why.to_string())
}
