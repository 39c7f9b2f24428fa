//! The forms of values for Iceberg tables: those of OpenX, and those that AWS documents for this destination.

use crate::number::parse_integer;
use crate::timestamp::{MICROS_PER_DAY, in_range, parse_date, parse_open_x, parse_time};

/// A smaller number that is no valid count of seconds is more likely to be a mistake than microseconds.
const MICROS_MIN: u64 = 10_u64.pow(13);
/// Shorter Base64 too often consists of hexadecimal digits by chance.
const HEX_DIGITS_MIN: usize = 8;

/// Returns microseconds since 1970. A number counts microseconds if it is too large for milliseconds.
pub(crate) fn timestamp(text: &str) -> Option<i64> {
    parse_open_x(text).or_else(|| match parse_integer(text) {
        Some(micros) => in_range(micros).filter(|_| MICROS_MIN <= micros.unsigned_abs()),
        None => parse_open_x(&from_java(text)?),
    })
}

/// Returns days since 1970.
pub(crate) fn date(text: &str) -> Option<i32> {
    parse_date(text).or_else(|| {
        let days = parse_integer(text)?;
        in_range(days.checked_mul(MICROS_PER_DAY)?)?;
        days.try_into().ok()
    })
}

/// Returns microseconds since midnight.
pub(crate) fn time(text: &str) -> Option<i64> {
    let number = || parse_integer(text).filter(|micros| (0..MICROS_PER_DAY).contains(micros));
    parse_time(text).or_else(number).or_else(|| parse_time(&from_java(text)?))
}

/// Java omits seconds that are zero, and appends the name of the zone to the offset: `18:56+02:00[Europe/Paris]`.
fn from_java(text: &str) -> Option<String> {
    let (start, rest) = text.split_at_checked(text.find(':')? + ":00".len())?;
    let rest = match rest.strip_suffix(']').and_then(|rest| rest.split_once('[')) {
        Some((before, _)) if before.contains(['+', '-', 'Z']) => before,
        _ => rest,
    };
    Some([start, if rest.starts_with(':') { "" } else { ":00" }, rest].concat())
}

/// Decodes hexadecimal digits, or Base64 in its standard, MIME or URL form.
pub(crate) fn binary(text: &str) -> Option<Vec<u8>> {
    let standard = base64_simd::STANDARD.decode_to_vec(text).ok();
    // `AAAA` is the Base64 of leading zeros.
    let looks_like_hex = HEX_DIGITS_MIN <= text.len()
        && !text.starts_with("AAAA")
        && !(text.contains(char::is_lowercase) && text.contains(char::is_uppercase));
    if standard.is_some() && !looks_like_hex {
        return standard;
    }
    hex(text).or(standard).or_else(|| {
        let is_uuid = text.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
        let digits = text.replace(['\r', '\n'], "").replace('-', "+").replace('_', "/");
        base64_simd::STANDARD_NO_PAD
            .decode_to_vec(digits.trim_end_matches('='))
            .ok()
            .filter(|_| !is_uuid)
    })
}

fn hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    let byte = |pair: &[u8]| u8::try_from(digit(&pair[0])? * 16 + digit(pair.get(1)?)?).ok();
    text.as_bytes().chunks(2).map(byte).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_of_a_number_decides_on_its_unit() {
        for text in [
            "1700000040",
            "1700000040000",
            "1700000040000000",
            "2023-11-14T22:14",
            "2023-11-14T23:14+01:00[Europe/Paris]",
        ] {
            assert_eq!(timestamp(text), Some(1_700_000_040_000_000), "{text}");
        }
        assert_eq!(timestamp("-315619200000001"), Some(-315_619_200_000_001));
        for text in ["946684800000", "1700000040000000000", "2023-11-14T23:14[Europe/Paris]"] {
            assert_eq!(timestamp(text), None, "{text}");
        }
    }

    #[test]
    fn dates_count_days_and_times_count_microseconds() {
        assert_eq!(["1970-01-03", "19970", "20240904"].map(date), [Some(2), Some(19_970), None]);
        assert_eq!(["00:01", "7", "86400000000"].map(time), [Some(60_000_000), Some(7), None]);
    }

    #[test]
    fn binary_values_are_base64_or_hexadecimal() {
        for text in ["+/8BAg==", "-_8BAg", "+/8B\r\nAg==", "fbff0102", "FBFF0102"] {
            assert_eq!(binary(text), Some(vec![0xfb, 0xff, 1, 2]), "{text}");
        }
        assert_eq!(binary("AAAAAAAB"), Some(vec![0, 0, 0, 0, 0, 1]));
        assert_eq!(binary("0a"), Some(vec![10]));
        assert_eq!(
            ["plain text", "00000000-0000-0000-0000-000000000000"].map(binary),
            [None, None]
        );
    }
}
