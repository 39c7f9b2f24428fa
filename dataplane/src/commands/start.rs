//! Positions in a stream, as options name them.

use jiff::{SignedDuration, Span, SpanRelativeTo, Timestamp};
use kinesis_client::Start;
use model::{Clock, SystemClock, UnixMillis};

pub(super) fn start_option(text: &str) -> Result<Start, &'static str> {
    parse_start(text, SystemClock.now())
}

pub(super) fn end_option(text: &str) -> Result<UnixMillis, &'static str> {
    match start_option(text) {
        Ok(Start::At(time)) => Ok(time),
        Ok(Start::Now) => Ok(SystemClock.now()),
        _ => Err(
            "expected now, an age such as 10m, or a time with its zone, such as 2026-03-01T09:00:00Z",
        ),
    }
}

fn parse_start(text: &str, now: UnixMillis) -> Result<Start, &'static str> {
    let age = || {
        let age = text.parse::<Span>().ok()?.to_duration(SpanRelativeTo::days_are_24_hours());
        age.ok().map(SignedDuration::unsigned_abs)
    };
    let time = || Some(text.parse::<Timestamp>().ok()?.as_millisecond().max(0).unsigned_abs());
    match &*text.to_lowercase() {
        "now" | "latest" => Ok(Start::Now),
        "oldest" | "trim_horizon" => Ok(Start::Oldest),
        _ => age().map(|age| now.saturating_sub(age)).or_else(|| time().map(UnixMillis)).map(Start::At).ok_or(
            "expected now, oldest, an age such as 10m, or a time with its zone, such as 2026-03-01T09:00:00Z",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_is_a_word_an_age_or_a_time_with_its_zone() {
        let start = |text| parse_start(text, UnixMillis(100_000_000)).ok();
        let at = |millis| Some(Start::At(UnixMillis(millis)));
        assert_eq!(start("TRIM_HORIZON"), Some(Start::Oldest));
        assert_eq!(start("10m"), at(99_400_000));
        assert_eq!(start("1d ago"), at(13_600_000));
        assert_eq!(start("1970-01-01 02:00:01.5+01:00"), at(3_601_500));
        assert_eq!(start("1969-01-01T00:00:00Z"), at(0));
        for ambiguous in ["2026-03-01 09:00", "01/02/2026", "10", ""] {
            assert_eq!(start(ambiguous), None, "{ambiguous}");
        }
    }
}
