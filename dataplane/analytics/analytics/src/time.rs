//! Dates and times without time zones, and their texts.

use date_pattern::smart_millis;
pub(crate) use model::calendar::DAY_MILLIS;
use model::calendar::{TimeParts, date_of, days_before};

use crate::types::Unit;

/// The time of day of a timestamp.
pub(crate) fn time_of_day(millis: i64) -> i64 {
    millis.rem_euclid(DAY_MILLIS)
}

/// The start of the unit in which a time is.
pub(crate) fn floor(millis: i64, unit: Unit) -> Option<i64> {
    let parts = TimeParts::of(millis);
    match unit {
        Unit::Month => {
            TimeParts { year: parts.year, month: parts.month, ..TimeParts::START }.millis()
        }
        Unit::Year => TimeParts { year: parts.year, ..TimeParts::START }.millis(),
        unit => unit.millis().and_then(|length| millis.div_euclid(length).checked_mul(length)),
    }
}

/// The first start of a unit that is not before a time.
pub(crate) fn ceil(millis: i64, unit: Unit) -> Option<i64> {
    let floor = floor(millis, unit)?;
    if floor == millis {
        return Some(millis);
    }
    let parts = TimeParts::of(floor);
    match unit {
        Unit::Month => TimeParts { month: parts.month + 1, ..parts }.millis(),
        Unit::Year => TimeParts { year: parts.year + 1, ..parts }.millis(),
        unit => unit.millis().and_then(|length| floor.checked_add(length)),
    }
}

/// `2024-05-06 10:00:00.000`
pub(crate) fn timestamp_text(millis: i64) -> String {
    format!("{} {}", date_text(millis), time_text(millis))
}

/// The texts of the numbers from 0 to 99.
const DIGIT_PAIRS: [[u8; 2]; 100] = {
    let (mut pairs, mut number) = ([[0; 2]; 100], 0);
    while number < 100 {
        pairs[number as usize] = [b'0' + number / 10, b'0' + number % 10];
        number += 1;
    }
    pairs
};

/// Appends [`timestamp_text`], without an allocation.
pub(crate) fn write_timestamp(millis: i64, out: &mut Vec<u8>) {
    let TimeParts { year, month, day, hour, minute, second, milli } = TimeParts::of(millis);
    if !(0..10_000).contains(&year) {
        return out.extend_from_slice(timestamp_text(millis).as_bytes());
    }
    // A copy of the finished text would wait for the writes of its single bytes.
    out.extend_from_slice(b"0000-00-00 00:00:00.000");
    let text = out.last_chunk_mut::<23>().expect("just written");
    let pairs = [
        (0, year / 100),
        (2, year % 100),
        (5, month),
        (8, day),
        (11, hour),
        (14, minute),
        (17, second),
        (21, milli % 100),
    ];
    for (at, pair) in pairs {
        text[at..at + 2].copy_from_slice(&DIGIT_PAIRS[pair as usize]);
    }
    text[20] = b'0' + (milli / 100) as u8;
}

/// Reads `yyyy-MM-dd HH:mm:ss.SSS`, or the same without milliseconds, faster than [`parse`]. `None` for all other forms.
pub(crate) fn parse_timestamp(text: &[u8]) -> Option<i64> {
    let (start, rest) = text.split_first_chunk::<19>()?;
    let number = |digits: &[u8]| {
        digits.iter().try_fold(0, |number, digit| {
            digit.is_ascii_digit().then(|| number * 10 + i64::from(digit - b'0'))
        })
    };
    let milli = match rest {
        [] => 0,
        [b'.', digits @ ..] if digits.len() == 3 => number(digits)?,
        _ => return None,
    };
    matches!([4, 7, 10, 13, 16].map(|at| start[at]), [b'-', b'-', b' ' | b'T', b':', b':'])
        .then_some(())?;
    let pair = |at: usize| number(&start[at..at + 2]);
    let (year, month, day) = (number(&start[..4])?, pair(5)?, pair(8)?);
    let (hour, minute, second) = (pair(11)?, pair(14)?, pair(17)?);
    let days = days_before(year, month) + day - 1;
    let is_date =
        (1..=12).contains(&month) && (1..=28).contains(&day) || date_of(days) == (year, month, day);
    (is_date && hour < 24 && minute < 60 && second < 60)
        .then(|| days * DAY_MILLIS + hour * 3_600_000 + minute * 60_000 + second * 1_000 + milli)
}

/// `2024-05-06`
pub(crate) fn date_text(millis: i64) -> String {
    let TimeParts { year, month, day, .. } = TimeParts::of(millis);
    format!("{year:04}-{month:02}-{day:02}")
}

/// `10:00:00.000`
pub(crate) fn time_text(millis: i64) -> String {
    let TimeParts { hour, minute, second, milli, .. } = TimeParts::of(millis);
    format!("{hour:02}:{minute:02}:{second:02}.{milli:03}")
}

/// Reads `yyyy-MM-dd`, `HH:mm:ss`, or both with a blank or a `T` between them. Digits after milliseconds are ignored. The
/// zone `Z` is accepted, because all times are UTC.
pub(crate) fn parse(text: &str) -> Option<i64> {
    let text = text.trim();
    let text = text.strip_suffix('Z').unwrap_or(text);
    let (date, time) = match text.split_once([' ', 'T']) {
        Some((date, time)) => (Some(date), Some(time.trim_start())),
        None if text.contains(':') => (None, Some(text)),
        None => (Some(text), None),
    };
    let parts = parts_of(date, time)?;
    // A part beyond its range is an error here.
    parts.millis().filter(|millis| TimeParts::of(*millis) == parts)
}

/// Reads `yyyy-MM-dd[ HH:mm:ss[.S]]` as `CAST` of Flink does.
pub(crate) fn parse_sql_timestamp(text: &str) -> Option<i64> {
    smart_millis(sql_parts(text)?)
}

/// Reads the same form as Java's `Timestamp.valueOf` does. Hours, and days up to 31, count on beyond their range.
pub(crate) fn parse_leniently(text: &str) -> Option<i64> {
    let is_date =
        |parts: &TimeParts| (1..=12).contains(&parts.month) && (1..=31).contains(&parts.day);
    sql_parts(text.trim()).filter(is_date)?.millis()
}

/// Reads the date before the first blank. The day and the month can be missing.
pub(crate) fn parse_start_as_date(text: &str) -> Option<i64> {
    let date = text.split(' ').next().filter(|date| !date.contains([':', 'T', 'Z']))?;
    let missing = 2_usize.checked_sub(date.matches('-').count())?;
    parse(&(date.to_owned() + &"-1".repeat(missing)))
}

fn sql_parts(text: &str) -> Option<TimeParts> {
    let (date, time) = text.split_once(' ').map_or((text, None), |(date, it)| (date, Some(it)));
    parts_of(Some(date), time).filter(|_| date.find('-') == Some(4))
}

/// The numbers of a date and a time, also if they are beyond their range.
fn parts_of(date: Option<&str>, time: Option<&str>) -> Option<TimeParts> {
    let mut parts = TimeParts::START;
    if let Some(date) = date {
        [parts.year, parts.month, parts.day] = numbers(date, '-')?;
    }
    if let Some(time) = time {
        let (time, fraction) = time.split_once('.').unwrap_or((time, "0"));
        [parts.hour, parts.minute, parts.second] = numbers(time, ':')?;
        let digits = fraction.bytes().chain(*b"000").take(3);
        let is_number = !fraction.is_empty() && fraction.bytes().all(|byte| byte.is_ascii_digit());
        parts.milli = digits.fold(0, |number, digit| number * 10 + i64::from(digit & 15));
        is_number.then_some(())?;
    }
    Some(parts)
}

fn numbers(text: &str, separator: char) -> Option<[i64; 3]> {
    let mut numbers = text.split(separator).map(|part| {
        let is_number = (1..=4).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_digit());
        is_number.then(|| part.parse().ok()).flatten()
    });
    let found = [numbers.next()??, numbers.next()??, numbers.next()??];
    numbers.next().is_none().then_some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_before_1970_are_read() {
        assert_eq!(parse("1895-01-01"), Some(-27_393 * DAY_MILLIS));
    }

    #[test]
    fn texts_are_read_as_written() {
        for text in
            ["2024-02-29 23:59:59.999", "1969-12-31 00:00:00.001", "0001-01-01 00:00:00.000"]
        {
            let (millis, mut written) = (parse(text).unwrap(), Vec::new());
            write_timestamp(millis, &mut written);
            assert_eq!((&*timestamp_text(millis), &*written), (text, text.as_bytes()));
            assert_eq!(parse_timestamp(text.as_bytes()), Some(millis));
        }
        assert_eq!(parse("2018-05-09T12:50:41.337510"), parse("2018-05-09 12:50:41.337"));
        assert_eq!(parse("2018-05-09T12:50:41Z"), parse("2018-05-09 12:50:41.0"));
        assert_eq!(parse("00:00:01"), Some(1_000));
        for text in
            ["", "2023-02-29", "2024-1", "24:00:00", "12:00:00.", "2024-01-01 ", "x", "-5-1-1"]
        {
            assert_eq!(parse(text).is_some(), text == "2024-01-01 ", "{text}");
        }
    }

    #[test]
    fn units_start_and_end() {
        let check = |unit, want: [&str; 2]| {
            let time = parse("2024-12-05 13:48:23.5").unwrap();
            let found = [floor(time, unit), ceil(time, unit)].map(Option::unwrap);
            assert_eq!(found.map(timestamp_text), want);
            assert_eq!(ceil(found[0], unit), Some(found[0]));
        };
        check(Unit::Second, ["2024-12-05 13:48:23.000", "2024-12-05 13:48:24.000"]);
        check(Unit::Hour, ["2024-12-05 13:00:00.000", "2024-12-05 14:00:00.000"]);
        check(Unit::Day, ["2024-12-05 00:00:00.000", "2024-12-06 00:00:00.000"]);
        check(Unit::Month, ["2024-12-01 00:00:00.000", "2025-01-01 00:00:00.000"]);
        check(Unit::Year, ["2024-01-01 00:00:00.000", "2025-01-01 00:00:00.000"]);
    }
}
