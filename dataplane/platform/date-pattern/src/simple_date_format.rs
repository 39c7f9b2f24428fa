//! The date patterns of Java's `SimpleDateFormat`, such as `yyyy-MM-dd HH:mm:ss`.
//!
//! Text after the last field is ignored, and missing fields have their first value.

use model::calendar::TimeParts;

use crate::part::{PatternPart, Syntax, has_letter, parts};
use crate::take::{take_name, take_number, take_zone};
use crate::week::weekday;
use crate::words::{DAYS, MONTHS};
use crate::write::{FieldWriter, Moment, write_parts};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SimpleDateFormat(Vec<PatternPart>);

impl SimpleDateFormat {
    /// The letters with a meaning.
    pub const LETTERS: &str = "GyYMdHhKkmsSaEuDwWFzZX";

    /// # Errors
    /// Returns the letter that has no meaning.
    pub fn parse(text: &str) -> Result<SimpleDateFormat, char> {
        parts(text, Self::LETTERS, Syntax::SimpleDateFormat).map(SimpleDateFormat)
    }

    /// Reads a time. Returns `None` if the text does not match.
    #[must_use]
    pub fn read(&self, text: &str) -> Option<i64> {
        self.read_checked(text).filter(|(_, is_valid)| *is_valid).map(|(millis, _)| millis)
    }

    /// As [`read`](Self::read), but a part beyond its range counts on, so that February 30 is in March.
    #[must_use]
    pub fn read_leniently(&self, text: &str) -> Option<i64> {
        self.read_checked(text).map(|(millis, _)| millis)
    }

    /// The time, and whether all parts are within their ranges.
    fn read_checked(&self, text: &str) -> Option<(i64, bool)> {
        let mut rest = text;
        let mut parts = TimeParts::START;
        let (mut is_afternoon, mut is_day_of_year, mut zone_millis) = (false, false, 0);
        for (at, part) in self.0.iter().enumerate() {
            let (letter, count) = match part {
                PatternPart::Text(text) => {
                    rest = rest.strip_prefix(text.as_str())?;
                    continue;
                }
                PatternPart::Field(letter, count) => (*letter, *count),
                PatternPart::OptionalStart | PatternPart::OptionalEnd => continue,
            };
            rest = rest.trim_start_matches([' ', '\t']);
            match letter {
                'M' if 3 <= count => parts.month = take_name(&mut rest, &MONTHS)? + 1,
                'E' => drop(take_name(&mut rest, &DAYS)?),
                'G' => drop(take_name(&mut rest, &["AD"])?),
                'a' => is_afternoon = take_name(&mut rest, &["AM", "PM"])? == 1,
                'z' | 'Z' | 'X' => zone_millis = take_zone(&mut rest)?,
                _ => {
                    // Without a separator, the number of letters is the number of digits.
                    let is_followed = matches!(self.0.get(at + 1), Some(PatternPart::Field(..)));
                    let digits_max = if is_followed { count } else { 18 };
                    let (number, digits) = take_number(&mut rest, digits_max)?;
                    match letter {
                        // Two digits are a year of this century or the end of the last one.
                        'y' | 'Y' if count <= 2 && digits == 2 => {
                            parts.year = number + if number < 50 { 2000 } else { 1900 };
                        }
                        'y' | 'Y' => parts.year = number,
                        'M' => parts.month = number,
                        'd' => parts.day = number,
                        'D' => {
                            (parts.month, parts.day) = (1, number);
                            is_day_of_year = true;
                        }
                        'H' => parts.hour = number,
                        'k' => parts.hour = number % 24,
                        'K' => parts.hour = number,
                        'h' => parts.hour = number % 12,
                        'm' => parts.minute = number,
                        's' => parts.second = number,
                        'S' => parts.milli = number,
                        // Weeks and days of weeks do not determine a date.
                        _ => {}
                    }
                }
            }
        }
        parts.hour += if is_afternoon { 12 } else { 0 };
        let millis = parts.millis()?;
        // The day of the year is the only part that counts on into other months.
        let is_valid = TimeParts::of(millis) == parts || is_day_of_year && parts.day <= 366;
        Some((millis.checked_sub(zone_millis)?, is_valid))
    }

    #[must_use]
    pub fn has_zone(&self) -> bool {
        has_letter(&self.0, "zZX")
    }

    pub fn write(&self, moment: &Moment, out: &mut String) {
        write_parts(&self.0, moment, out, write_field);
    }
}

/// Writes the letters that have another meaning in `DateTimeFormatter`, and leaves the others to it.
fn write_field(writer: &mut FieldWriter<'_>, letter: char, count: usize) {
    match letter {
        'S' => writer.write_number(writer.time.milli, count),
        'u' => writer.write_number((weekday(writer.days) + 6) % 7 + 1, count),
        'F' => writer.write_number((writer.time.day - 1) / 7 + 1, count),
        'M' | 'E' => writer.write_field(letter, count.min(4)),
        'G' | 'Z' => writer.write_field(letter, 1),
        _ => writer.write_field(letter, count),
    }
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;

    use super::*;

    fn timestamp_text(millis: i64) -> String {
        Timestamp::from_millisecond(millis).unwrap().strftime("%F %T%.3f").to_string()
    }

    #[test]
    fn fields_are_read_in_their_order() {
        for (pattern, text, want) in [
            ("yyyy-MM-dd", "2009-09-16 03:15:24", "2009-09-16 00:00:00.000"),
            ("yyyy-hh-mm", "2009-09-16", "2009-01-01 09:16:00.000"),
            ("yyyyMMddHHmmss", "20240506121524", "2024-05-06 12:15:24.000"),
            ("dd MMMM yy h:mm a", "6 may 24 1:05 pm", "2024-05-06 13:05:00.000"),
            ("dd/MMM/yyyy:HH:mm:ss Z", "06/May/2024:00:07:05 +0130", "2024-05-05 22:37:05.000"),
            ("yyyy-MM-dd'T'HH", "2024-05-06T07", "2024-05-06 07:00:00.000"),
        ] {
            let read = SimpleDateFormat::parse(pattern).unwrap().read(text);
            assert_eq!(read.map(timestamp_text).as_deref(), Some(want), "{pattern}");
        }
        for text in ["May 2024", "2024-13", "2024-00"] {
            assert_eq!(SimpleDateFormat::parse("yyyy-MM").unwrap().read(text), None);
        }
        assert_eq!(SimpleDateFormat::parse("yyyy b"), Err('b'));
    }

    #[test]
    fn fields_are_written_as_in_java() {
        let time = "2024-05-06T13:05:07.089Z".parse::<Timestamp>().unwrap().as_millisecond();
        for (pattern, want) in [
            ("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", "2024-05-06T13:05:07.089Z"),
            ("EEE, d MMM yy h:mm a", "Mon, 6 May 24 1:05 PM"),
            ("EEEE MMMM D u k K", "Monday May 127 1 13 1"),
            ("w W F", "19 2 1"),
            ("S MMMMM GGGG ZZZZZ", "89 May AD +0000"),
        ] {
            let mut found = String::new();
            SimpleDateFormat::parse(pattern).unwrap().write(&Moment::in_utc(time), &mut found);
            assert_eq!(found, want, "{pattern}");
        }
    }
}
