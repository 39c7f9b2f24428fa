//! Reads request bodies, with limits for their time and size.

use std::io::Read;
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode, RequestBody};
use bytes::{Bytes, BytesMut};
use flate2::read::MultiGzDecoder;
use http::{HeaderMap, header};
use http_body_util::BodyExt;
use hyper::body::Body;

/// The size limit of a body: 10 MiB of records in base64, with partition keys and JSON syntax.
pub(super) const BODY_BYTES_MAX: usize = 20 << 20;
/// The timeout for a body.
pub(super) const BODY_READ_MAX: Duration = Duration::from_secs(120);
/// The timeout for a body of unknown size. It is shorter, because only one such body is read at a time.
pub(super) const UNSIZED_READ_MAX: Duration = Duration::from_secs(10);
/// The longest time that a body of unknown size waits for its turn.
pub(super) const UNSIZED_WAIT_MAX: Duration = Duration::from_secs(30);
/// The longest pause within a body.
const BODY_PAUSE_MAX: Duration = Duration::from_secs(10);
/// The largest buffer into which the server reads from an HTTP/1 connection, which is the default of hyper.
pub(super) const READ_BUFFER_BYTES_MAX: usize = 408 << 10;

/// How the chunks of a body are stored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Chunks {
    Join,
    /// A chunk is kept if it fills at least half of its read buffer, which it keeps in memory. The others are joined.
    KeepLarge,
}

/// Reads a whole body, or fails after the timeout.
pub(super) async fn read_body(
    mut body: impl Body<Data = Bytes> + Unpin,
    chunks: Chunks,
    bytes_max: usize,
    time: Duration,
) -> Result<RequestBody, ApiError> {
    let reading = async {
        let (mut kept, mut joined, mut length) = (Vec::new(), BytesMut::new(), 0);
        while let Some(chunk) = next_chunk(&mut body).await? {
            let is_whole = length == 0 && body.is_end_stream();
            length += chunk.len();
            if bytes_max < length {
                return Err(too_large(bytes_max));
            }
            if is_whole || chunks == Chunks::KeepLarge && READ_BUFFER_BYTES_MAX / 2 <= chunk.len() {
                kept.extend([joined.split().freeze(), chunk]);
            } else {
                let more = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
                joined.reserve(chunk.len() + more.min(bytes_max - length));
                joined.extend_from_slice(&chunk);
            }
        }
        kept.push(joined.freeze());
        kept.retain(|chunk| !chunk.is_empty());
        Ok(RequestBody::new(kept))
    };
    let read = tokio::time::timeout(time, reading).await;
    read.unwrap_or_else(|_| Err(too_slow()))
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

/// Decompresses a gzip body. It stops at the size limit, so that a small body cannot use much memory.
pub(super) fn decompress(body: &[u8]) -> Result<Bytes, ApiError> {
    let mut whole = Vec::new();
    let limit = BODY_BYTES_MAX as u64 + 1;
    let read = MultiGzDecoder::new(body).take(limit).read_to_end(&mut whole);
    match read {
        Ok(length) if BODY_BYTES_MAX < length => Err(too_large(BODY_BYTES_MAX)),
        Ok(_) => Ok(whole.into()),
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

pub(super) fn too_many_unsized() -> ApiError {
    let message = "Too many requests in chunks or compressed at a time: send Content-Length and no Content-Encoding, or try again.";
    ApiError::new(ErrorCode::ServiceUnavailable, message)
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
            let body = read_body(body, chunks, BODY_BYTES_MAX, BODY_READ_MAX).await.unwrap();
            assert_eq!(body.chunks().iter().map(Bytes::len).collect::<Vec<_>>(), want);
            assert!(body.bytes() == sent.concat());
        }
    }
}
