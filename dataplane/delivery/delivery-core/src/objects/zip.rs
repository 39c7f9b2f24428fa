//! A ZIP archive with one file and a fixed timestamp, so that the same bytes result in the same archive.
//!
//! ```text
//!  room for the longest header │ local header, name │ DEFLATE │ central directory │ end of central directory
//!                              └─ the archive begins here, once the name is known
//! ```
//!
//! The `zip` crate writes the name before the data. Here the name is known only after the data, because it is
//! part of the key.

use std::io::{self, Write};

use bytes::Bytes;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};

use super::naming::KEY_BYTES_MAX;

const LOCAL_HEADER_BYTES: usize = 30;
const HEADER_ROOM: usize = LOCAL_HEADER_BYTES + KEY_BYTES_MAX;

/// Version 2.0, the first with DEFLATE.
const VERSION: u16 = 20;
/// Names are in UTF-8.
const FLAGS: u16 = 1 << 11;
const DEFLATE: u16 = 8;
const MIDNIGHT: u16 = 0;
/// 1980-01-01, the first date of the format.
const FIRST_DAY: u16 = 1 << 5 | 1;

pub(super) struct Zip {
    /// The output of the encoder begins with room for the header.
    encoder: DeflateEncoder<Vec<u8>>,
    crc: Crc,
}

impl Zip {
    pub(super) fn new() -> Zip {
        let encoder = DeflateEncoder::new(vec![0; HEADER_ROOM], Compression::default());
        Zip { encoder, crc: Crc::new() }
    }

    pub(super) fn push(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.crc.update(bytes);
        self.encoder.write_all(bytes)
    }

    pub(super) fn len(&self) -> usize {
        self.encoder.get_ref().len() - HEADER_ROOM
    }

    /// Returns the archive. If the name is longer than any key, it is shortened.
    pub(super) fn finish(self, name: &str) -> io::Result<Bytes> {
        let name = &name[..name.floor_char_boundary(KEY_BYTES_MAX)];
        let mut archive = self.encoder.finish()?;
        let common_fields = common_fields(&self.crc, archive.len() - HEADER_ROOM, name)?;
        let start = HEADER_ROOM - LOCAL_HEADER_BYTES - name.len();
        let header = local_header(&common_fields);
        archive[start..start + LOCAL_HEADER_BYTES].copy_from_slice(&header);
        archive[start + LOCAL_HEADER_BYTES..HEADER_ROOM].copy_from_slice(name.as_bytes());
        let directory_at = to_u32(archive.len() - start)?;
        push_directory(&common_fields, name, &mut archive);
        let directory_bytes = to_u32(archive.len() - start)? - directory_at;
        push_end(directory_at, directory_bytes, &mut archive);
        Ok(Bytes::from(archive).slice(start..))
    }
}

/// Returns the common part of both headers: from the version to the length of the extra field, which is zero.
fn common_fields(crc: &Crc, compressed: usize, name: &str) -> io::Result<Vec<u8>> {
    let mut common_fields = Vec::with_capacity(26);
    for value in [VERSION, FLAGS, DEFLATE, MIDNIGHT, FIRST_DAY] {
        common_fields.extend_from_slice(&value.to_le_bytes());
    }
    // Lengths are modulo 2^32, and no object is longer.
    for value in [crc.sum(), to_u32(compressed)?, crc.amount()] {
        common_fields.extend_from_slice(&value.to_le_bytes());
    }
    let name_bytes = u16::try_from(name.len()).map_err(io::Error::other)?;
    for value in [name_bytes, 0] {
        common_fields.extend_from_slice(&value.to_le_bytes());
    }
    Ok(common_fields)
}

fn to_u32(bytes: usize) -> io::Result<u32> {
    u32::try_from(bytes).map_err(|_| io::Error::other("a ZIP archive is smaller than 4 GiB"))
}

fn local_header(common_fields: &[u8]) -> [u8; LOCAL_HEADER_BYTES] {
    let mut header = [0; LOCAL_HEADER_BYTES];
    header[..4].copy_from_slice(b"PK\x03\x04");
    header[4..].copy_from_slice(common_fields);
    header
}

fn push_directory(common_fields: &[u8], name: &str, archive: &mut Vec<u8>) {
    archive.extend_from_slice(b"PK\x01\x02");
    // The archive was made by a program with the file attributes of DOS.
    archive.extend_from_slice(&VERSION.to_le_bytes());
    archive.extend_from_slice(common_fields);
    // No comment, the first disk, no attributes, and the offset 0.
    archive.extend_from_slice(&[0; 2 + 2 + 2 + 4 + 4]);
    archive.extend_from_slice(name.as_bytes());
}

fn push_end(directory_at: u32, directory_bytes: u32, archive: &mut Vec<u8>) {
    archive.extend_from_slice(b"PK\x05\x06");
    // The number of this disk and of the directory's, and the number of files on it and in total.
    for value in [0_u16, 0, 1, 1] {
        archive.extend_from_slice(&value.to_le_bytes());
    }
    archive.extend_from_slice(&directory_bytes.to_le_bytes());
    archive.extend_from_slice(&directory_at.to_le_bytes());
    // No comment.
    archive.extend_from_slice(&[0; 2]);
}
