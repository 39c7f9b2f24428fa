use std::io::Read as _;

use bytes::Bytes;
use flate2::read::MultiGzDecoder;

/// Decompresses all members of `data` (RFC 1952).
///
/// # Errors
/// Returns a sentence if `data` is not gzip, is incomplete, or has more than `bytes_max` bytes.
pub(super) fn decompress(data: &[u8], bytes_max: usize) -> Result<Bytes, String> {
    let limit = u64::try_from(bytes_max).unwrap_or(u64::MAX).saturating_add(1);
    let mut out = Vec::new();
    MultiGzDecoder::new(data)
        .take(limit)
        .read_to_end(&mut out)
        .map_err(|error| format!("The record is not valid GZIP: {error}"))?;
    if bytes_max < out.len() {
        return Err(format!("The record has more than {bytes_max} bytes after decompression"));
    }
    Ok(Bytes::from(out))
}
