//! Decompresses records. Errors are sentences.

use std::io::Read;

use bytes::Bytes;
use flate2::bufread::{MultiGzDecoder, ZlibDecoder};

use crate::DECOMPRESSED_BYTES_MAX;

/// The first bytes of formats that are recognized, but not decompressed.
const OTHER_FORMATS: [(&[u8], &str); 6] = [
    (b"\x04\x22\x4d\x18", "LZ4"),
    (b"\xff\x06\0\0sNaPpY", "Snappy"),
    (b"\x82SNAPPY\0", "Snappy"),
    (b"\xfd7zXZ\0", "xz"),
    (b"BZh91AY&SY", "bzip2"),
    (b"PK\x03\x04", "ZIP"),
];

/// Decompresses all members of `data` (RFC 1952).
pub(super) fn gunzip(data: &[u8], bytes_max: usize) -> Result<Bytes, String> {
    read_all(MultiGzDecoder::new(data), "GZIP", bytes_max)
}

/// Recognizes the compression by the first bytes. Other data stays as it is.
pub(super) fn decompress(data: &Bytes) -> Result<Bytes, String> {
    match **data {
        [0x1f, 0x8b, ..] => gunzip(data, DECOMPRESSED_BYTES_MAX),
        [0x28, 0xb5, 0x2f, 0xfd, ..] => {
            let mut decoder = zstd::Decoder::with_buffer(&**data).map_err(|it| it.to_string())?;
            decoder.window_log_max(DECOMPRESSED_BYTES_MAX.ilog2()).map_err(|it| it.to_string())?;
            read_all(decoder, "Zstandard", DECOMPRESSED_BYTES_MAX)
        }
        [method, flags, ..]
            if method & 0x8f == 8 && u16::from_be_bytes([method, flags]) % 31 == 0 =>
        {
            // Texts and protobuf can have a header of RFC 1950 by chance.
            let is_usual_zlib = || method == 0x78 && str::from_utf8(data).is_err();
            inflate(data)
                .or_else(|error| if is_usual_zlib() { Err(error) } else { Ok(data.clone()) })
        }
        _ => match OTHER_FORMATS.iter().find(|(start, _)| data.starts_with(start)) {
            Some((_, name)) => {
                Err(format!("The record is compressed with {name}, which Leat does not read"))
            }
            None => Ok(data.clone()),
        },
    }
}

/// Decompresses all streams of zlib that follow one another.
fn inflate(mut data: &[u8]) -> Result<Bytes, String> {
    let mut out = Vec::new();
    // A producer can append a line break.
    while !data.trim_ascii().is_empty() {
        let bytes_left = DECOMPRESSED_BYTES_MAX - out.len();
        out.extend_from_slice(&read_all(ZlibDecoder::new(&mut data), "zlib", bytes_left)?);
    }
    Ok(out.into())
}

fn read_all(decoder: impl Read, format: &str, bytes_max: usize) -> Result<Bytes, String> {
    let limit = u64::try_from(bytes_max).unwrap_or(u64::MAX).saturating_add(1);
    let mut out = Vec::new();
    let read = decoder.take(limit).read_to_end(&mut out);
    read.map_err(|error| format!("The record is not valid {format}: {error}"))?;
    if bytes_max < out.len() {
        return Err(format!("The record has more than {bytes_max} bytes after decompression"));
    }
    Ok(Bytes::from(out))
}
