//! The date patterns of Java's `DateTimeFormatter`. Unlike those of `SimpleDateFormat`, they read a text strictly: all of it,
//! with as many digits as letters. `S` is a digit of the fraction, and `[…]` is optional.

use model::calendar::{DAY_MILLIS, TimeParts, days_in_month};

use crate::check::{PatternError, check};
use crate::part::{PatternPart, Syntax, has_letter, parts};
use crate::take::{take_number, take_zone};
use crate::week::weekday;
use crate::words::{DAYS, MONTHS};
use crate::write::{FieldWriter, Moment, write_parts};

/// The letters that can be both read and written.
const LETTERS: &str = "GyuYMLdDEecFwWQqahHkKmsSnANXxZz";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DateTimeFormatter(Vec<PatternPart>);

/// The values of a text, by their letters.
#[derive(Clone, Copy)]
struct Fields([Option<i64>; 128]);

impl DateTimeFormatter {
    /// Unlike Java, accepts a letter however often it is repeated.
    ///
    /// # Errors
    /// Returns the letter that has no meaning.
    pub fn parse(text: &str) -> Result<DateTimeFormatter, char> {
        parts(text, LETTERS, Syntax::DateTimeFormatter).map(DateTimeFormatter)
    }

    /// Parses a pattern that is only written, and can therefore also have the letters `V` and `O`.
    ///
    /// # Errors
    /// Java refuses the pattern, or its text depends on the release of Java.
    pub fn parse_strictly(text: &str) -> Result<DateTimeFormatter, PatternError> {
        check(text)?;
        let parts = parts(text, &format!("{LETTERS}VO"), Syntax::DateTimeFormatter);
        Ok(DateTimeFormatter(parts.expect("the letters were checked")))
    }

    #[must_use]
    pub fn has_letter(&self, letters: &str) -> bool {
        has_letter(&self.0, letters)
    }

    pub fn write(&self, moment: &Moment, out: &mut String) {
        write_parts(&self.0, moment, out, FieldWriter::write_field);
    }

    /// Reads a time. Returns `None` if the text does not match. As in Flink, a time zone in the text has no effect.
    #[must_use]
    pub fn read(&self, text: &str) -> Option<i64> {
        let (mut rest, mut fields) = (text, Fields([None; 128]));
        // The state at the start of each open optional part, and how many of them are skipped.
        let (mut starts, mut skipped) = (Vec::new(), 0);
        for (at, part) in self.0.iter().enumerate() {
            let matches = match part {
                PatternPart::OptionalStart if 0 < skipped => {
                    skipped += 1;
                    true
                }
                PatternPart::OptionalEnd if 0 < skipped => {
                    skipped -= 1;
                    true
                }
                _ if 0 < skipped => true,
                PatternPart::OptionalStart => {
                    starts.push((rest, fields));
                    true
                }
                PatternPart::OptionalEnd => starts.pop().is_some(),
                PatternPart::Text(text) => take_exact_name(&mut rest, [text.as_str()]).is_some(),
                PatternPart::Field(letter, count) => {
                    let value = take_field(&mut rest, *letter, *count, &self.0[at + 1..]);
                    fields.0[*letter as usize] = value;
                    value.is_some()
                }
            };
            if !matches {
                ((rest, fields), skipped) = (starts.pop()?, 1);
            }
        }
        rest.is_empty().then(|| fields.resolve())?
    }
}

/// Takes one of the names, and returns its position.
fn take_exact_name<'a>(rest: &mut &str, names: impl IntoIterator<Item = &'a str>) -> Option<i64> {
    let (name, at) = names.into_iter().zip(0..).find(|(name, _)| rest.starts_with(name))?;
    *rest = &rest[name.len()..];
    Some(at)
}

/// The number of digits of a field that always has the same.
fn fixed_width(letter: char, count: usize) -> Option<usize> {
    match (letter, count) {
        ('S', _) | ('D', 3) => Some(count),
        ('y' | 'u' | 'Y' | 'M' | 'L' | 'd' | 'h' | 'H' | 'k' | 'K' | 'm' | 's' | 'w', 2) => Some(2),
        ('y' | 'u' | 'Y', 4..) => Some(count),
        _ => None,
    }
}

fn take_field(rest: &mut &str, letter: char, count: usize, after: &[PatternPart]) -> Option<i64> {
    let form = |name: &'static str| if count == 4 { name } else { &name[..3] };
    match (letter, count) {
        ('M' | 'L', 3..) => return Some(take_exact_name(rest, MONTHS.map(form))? + 1),
        ('E', _) | ('e' | 'c', 3..) => return take_exact_name(rest, DAYS.map(form)),
        ('a', _) => return take_exact_name(rest, ["AM", "PM"]),
        ('G', _) => return take_exact_name(rest, ["AD"]),
        ('X' | 'x' | 'Z' | 'z', _) => return take_zone(rest),
        _ => {}
    }
    // Without a separator, a number leaves their digits to the next ones.
    let widths = after.iter().map_while(|part| match part {
        PatternPart::Field(letter, count) => fixed_width(*letter, *count),
        _ => None,
    });
    let free = rest.bytes().take_while(u8::is_ascii_digit).count().saturating_sub(widths.sum());
    let width = fixed_width(letter, count).unwrap_or(free.max(count));
    let (number, _) = take_number(rest, width).filter(|(_, digits)| *digits == width)?;
    match (letter, count) {
        ('y' | 'u' | 'Y', 2) => Some(2_000 + number),
        ('S', 3..) => Some(number / 10_i64.checked_pow(count as u32 - 3)?),
        ('S', _) => Some(number * 10_i64.pow(3 - count as u32)),
        _ => Some(number),
    }
}

impl Fields {
    fn get(&self, letters: &str) -> Option<i64> {
        letters.bytes().find_map(|letter| self.0[usize::from(letter)])
    }

    /// Missing fields have their first value. So has an hour from 1 to 12 without AM or PM.
    fn resolve(&self) -> Option<i64> {
        let (year, month, day) = (self.get("yu"), self.get("ML"), self.get("d"));
        let half = self.get("h").filter(|hour| *hour <= 12).map(|hour| hour % 12).or(self.get("K"));
        let hour = self.get("H").or(self.get("k").map(|hour| if hour == 24 { 0 } else { hour }));
        let mut parts = TimeParts {
            year: year.unwrap_or(1970),
            month: month.unwrap_or(1),
            day: day.unwrap_or(1),
            hour: hour
                .or(half.zip(self.get("a")).map(|(hour, half)| hour + 12 * half))
                .unwrap_or(0),
            minute: self.get("m").unwrap_or(0),
            second: self.get("s").unwrap_or(0),
            milli: self.get("S").or(self.get("n").map(|nanos| nanos / 1_000_000)).unwrap_or(0),
        };
        let of_year = self.get("D").filter(|_| year.is_some() && day.is_none());
        if let Some(day) = of_year {
            let date =
                TimeParts::of(TimeParts { day, year: parts.year, ..TimeParts::START }.millis()?);
            (parts.month, parts.day) =
                (date.year == parts.year).then_some((date.month, date.day))?;
        }
        let has_date = of_year.is_some() || year.and(month).and(day).is_some();
        let millis = smart_millis(parts)?;
        let weekday = weekday(millis.div_euclid(DAY_MILLIS));
        match has_date {
            true => self.get("E").is_none_or(|named| named == weekday).then_some(millis),
            false => Some(millis - if parts.hour == 24 { DAY_MILLIS } else { 0 }),
        }
    }
}

/// As Java resolves the fields: a day up to 31 that the month lacks is its last one, and 24:00 begins the next day.
#[must_use]
pub fn smart_millis(parts: TimeParts) -> Option<i64> {
    let TimeParts { year, month, day, hour, minute, second, milli } = parts;
    let is_date =
        (0..=9_999).contains(&year) && (1..=12).contains(&month) && (1..=31).contains(&day);
    let is_time = hour < 24 && minute < 60 && second < 60 && milli < 1_000;
    let is_valid = is_date && (is_time || (hour, minute, second, milli) == (24, 0, 0, 0));
    is_valid.then(|| TimeParts { day: day.min(days_in_month(year, month)), ..parts }.millis())?
}
