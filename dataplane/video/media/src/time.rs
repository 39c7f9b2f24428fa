//! Times in Matroska.

/// Matroska's default for the nanoseconds of a timecode: timecodes are milliseconds.
pub(crate) const SCALE_DEFAULT: u64 = 1_000_000;

/// Converts a timecode to milliseconds. `scale` is in nanoseconds.
pub(crate) fn to_ms(timecode: i128, scale: u64) -> i64 {
    let millis = timecode.saturating_mul(i128::from(scale)) / i128::from(SCALE_DEFAULT);
    i64::try_from(millis).unwrap_or(i64::MAX)
}
