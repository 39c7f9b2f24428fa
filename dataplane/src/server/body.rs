//! Reads request bodies, with limits for their time and size.

use std::io::Read;
use std::ops::RangeInclusive;
use std::time::Duration;

use admission::Claim;
use aws_protocol::{ApiError, ErrorCode, RequestBody};
use aws_service::overloaded;
use bytes::{Bytes, BytesMut};
use flate2::read::MultiGzDecoder;
use http::{HeaderMap, header};
use http_body_util::BodyExt;
use hyper::body::Body;

/// The size limit of a body: 10 MiB of records in base64, with partition keys and JSON syntax.
pub(super) const BODY_BYTES_MAX: usize = 20 << 20;
/// The timeout for a body. The largest one meets it at 100 kbit/s.
pub(super) const BODY_READ_MAX: Duration = Duration::from_mins(30);
/// The longest pause within a body, while nobody else needs its memory.
const BODY_PAUSE_MAX: Duration = Duration::from_secs(30);
/// The largest buffer into which the server reads from an HTTP/1 connection, which is the default of hyper.
pub(super) const READ_BUFFER_BYTES_MAX: usize = 408 << 10;
/// The sizes of the bodies whose chunks are worth keeping. Chunks can need twice their size, so a larger body would need more
/// memory than the largest one that is joined.
pub(super) const KEPT_IN_CHUNKS: RangeInclusive<usize> = READ_BUFFER_BYTES_MAX / 2..=12 << 20;
/// Only a fast client sends chunks of this size.
const FAST_CHUNK_BYTES: usize = super::socket::SMALL_READ_BYTES;

/// How the chunks of a body are stored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Chunks {
    Join,
    /// A chunk is kept if it fills at least half of its read buffer, which it keeps in memory. The others are joined.
    KeepLarge,
}

/// Reads a whole body, or fails after the timeout. The claim grows with it.
pub(super) async fn read_body(
    mut body: impl Body<Data = Bytes> + Unpin,
    chunks: Chunks,
    bytes_max: usize,
    time: Duration,
    mut claim: Option<&mut Claim>,
) -> Result<RequestBody, ApiError> {
    let reading = async {
        let (mut kept, mut joined, mut length) = (Vec::new(), BytesMut::new(), 0);
        while let Some(chunk) = next_chunk(&mut body).await? {
            let is_whole = length == 0 && body.is_end_stream();
            length += chunk.len();
            if bytes_max < length {
                return Err(too_large(bytes_max));
            }
            let is_kept =
                is_whole || chunks == Chunks::KeepLarge && READ_BUFFER_BYTES_MAX / 2 <= chunk.len();
            let left = body.size_hint().upper().and_then(|bytes| usize::try_from(bytes).ok());
            let left = left.unwrap_or(usize::MAX).min(bytes_max - length);
            let spare = joined.capacity() - joined.len();
            let must_grow = !is_kept && spare < chunk.len();
            let spare = match (must_grow, is_kept) {
                (true, _) => spare_bytes(length, chunk.len()),
                (_, true) => spare,
                _ => spare - chunk.len(),
            };
            if let Some(claim) = &mut claim {
                claim.grow_to(length + spare.min(left)).await.map_err(overloaded)?;
                claim.moved(chunk.len());
            }
            if must_grow {
                let larger = BytesMut::with_capacity(joined.len() + chunk.len() + spare.min(left));
                let earlier = std::mem::replace(&mut joined, larger);
                joined.extend_from_slice(&earlier);
            }
            if is_kept {
                kept.extend([joined.split().freeze(), chunk]);
            } else {
                joined.extend_from_slice(&chunk);
            }
        }
        claim.inspect(|claim| claim.arrived());
        kept.push(joined.freeze());
        kept.retain(|chunk| !chunk.is_empty());
        Ok(RequestBody::new(kept))
    };
    let read = tokio::time::timeout(time, reading).await;
    read.unwrap_or_else(|_| Err(too_slow()))
}

/// The room that a buffer gets for later chunks. It follows the bytes that have arrived, not those that were announced. A fast
/// client gets more, so that its body is copied less often.
fn spare_bytes(arrived: usize, chunk_bytes: usize) -> usize {
    if chunk_bytes < FAST_CHUNK_BYTES { arrived } else { 7 * arrived }
}

async fn next_chunk(
    body: &mut (impl Body<Data = Bytes> + Unpin),
) -> Result<Option<Bytes>, ApiError> {
    match tokio::time::timeout(BODY_PAUSE_MAX, body.frame()).await.map_err(|_| too_slow())? {
        // Trailers have no data.
        Some(frame) => Ok(Some(frame.map_err(|_| cut_short())?.into_data().unwrap_or_default())),
        None => Ok(None),
    }
}

/// True for gzip. Other encodings are refused.
pub(super) fn is_compressed(headers: &HeaderMap) -> Result<bool, ApiError> {
    let Some(encoding) = headers.get(header::CONTENT_ENCODING) else {
        return Ok(false);
    };
    match encoding.to_str().unwrap_or_default().trim() {
        "gzip" => Ok(true),
        "" | "identity" => Ok(false),
        other => Err(ApiError::new(
            ErrorCode::SerializationException,
            format!("Content-Encoding {other} is not supported; send gzip or none."),
        )),
    }
}

/// Decompresses a gzip body. It stops with `None` at the limit, so that a small body cannot use much memory.
pub(super) fn decompress(body: &[u8], bytes_max: usize) -> Result<Option<Bytes>, ApiError> {
    let mut whole = Vec::new();
    match MultiGzDecoder::new(body).take(bytes_max as u64 + 1).read_to_end(&mut whole) {
        Ok(length) => Ok((length <= bytes_max).then(|| whole.into())),
        Err(_) => Err(ApiError::new(
            ErrorCode::SerializationException,
            "The request body is not valid gzip, but its Content-Encoding is gzip.",
        )),
    }
}

pub(super) fn too_large(bytes_max: usize) -> ApiError {
    let message = match bytes_max >> 20 {
        0 => format!("The request is larger than {} KiB.", bytes_max >> 10),
        mib => format!("The request is larger than {mib} MiB."),
    };
    ApiError::new(ErrorCode::RequestEntityTooLarge, message)
}

/// Clients retry after this error, because the cause can be the network.
fn too_slow() -> ApiError {
    ApiError::new(ErrorCode::ServiceUnavailable, "The request body did not come in time.")
}

fn cut_short() -> ApiError {
    ApiError::new(ErrorCode::SerializationException, "The request body ended early.")
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use http_body_util::StreamBody;
    use hyper::body::Frame;

    use super::*;

    #[tokio::test]
    async fn only_large_chunks_are_kept() {
        const LARGE: usize = READ_BUFFER_BYTES_MAX / 2;
        let sizes = [10, 20, LARGE, LARGE + 1, 5, LARGE - 1, LARGE];
        let sent: Vec<Bytes> =
            (0..).zip(sizes).map(|(byte, size)| vec![byte; size].into()).collect();
        for (chunks, want) in [
            (Chunks::Join, vec![sizes.iter().sum()]),
            (Chunks::KeepLarge, vec![30, LARGE, LARGE + 1, LARGE + 4, LARGE]),
        ] {
            let frames = sent.iter().map(|chunk| Ok::<_, Infallible>(Frame::data(chunk.clone())));
            let body = StreamBody::new(futures_util::stream::iter(frames));
            let body = read_body(body, chunks, BODY_BYTES_MAX, BODY_READ_MAX, None).await.unwrap();
            assert_eq!(body.chunks().iter().map(Bytes::len).collect::<Vec<_>>(), want);
            assert!(body.bytes() == sent.concat());
        }
    }
}
