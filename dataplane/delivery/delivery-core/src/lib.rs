//! Turns processed records into objects: their keys, their compression, and the documents about refused records.
//!
//! Nothing here uses sockets, clocks or random numbers. The same records result in the same objects with the
//! same keys, so a delivery that is repeated after a crash replaces its own objects.

pub mod objects;

use model::UnixMillis;

/// Parses a time in the format of RFC 3339, as in 2026-11-24T08:00:00Z. Returns `None` for times before 1970.
#[must_use]
pub fn timestamp(text: &str) -> Option<UnixMillis> {
    let at: jiff::Timestamp = text.parse().ok()?;
    u64::try_from(at.as_millisecond()).ok().map(UnixMillis)
}
