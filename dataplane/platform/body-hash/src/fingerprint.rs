//! A fast hash that tells bodies apart, unless somebody wants them to collide.

use bytes::Bytes;
use twox_hash::XxHash3_128;

/// The result does not depend on the borders of the chunks.
#[must_use]
pub fn fingerprint(chunks: &[Bytes]) -> u128 {
    if let [body] = chunks {
        return XxHash3_128::oneshot(body);
    }
    let mut hasher = XxHash3_128::new();
    chunks.iter().for_each(|chunk| hasher.write(chunk));
    hasher.finish_128()
}
