//! The date patterns of Java's `DateTimeFormatter`. Unlike those of `SimpleDateFormat`, they read a text strictly: all of it,
//! with as many digits as letters. `S` is a digit of the fraction, and `[…]` is optional.

use model::calendar::days_in_month;

use super::pattern::{
    DAYS, MONTHS, Pattern, PatternPart, field, take_number, take_zone, write_parts,
};
use super::{DAY_MILLIS, Parts, time_of_day};
use crate::zone::Zone;

const LETTERS: &str = "GyuYMLdDEecFwWQqahHkKmsSnANXxZz";
const QUARTERS: [&str; 4] = ["1st quarter", "2nd quarter", "3rd quarter", "4th quarter"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Formatter(Vec<PatternPart>);

/// The values of a text, by their letters.
#[derive(Clone, Copy)]
struct Fields([Option<i64>; 128]);

impl Formatter {
    /// # Errors
    /// Returns the letter that has no meaning.
    pub(crate) fn parse(text: &str) -> Result<Formatter, char> {
        Pattern::parts(text, LETTERS, true).map(Formatter)
    }

    pub(crate) fn has_letter(&self, letters: &str) -> bool {
        self.0
            .iter()
            .any(|it| matches!(it, PatternPart::Field(letter, _) if letters.contains(*letter)))
    }

    /// As [`Pattern::write_in`].
    pub(crate) fn write_in(&self, instant: i64, zone: Option<&Zone>) -> String {
        write_parts(&self.0, instant, zone, written)
    }

    /// Reads a time. Returns `None` if the text does not match. As in Flink, a time zone in the text has no effect.
    pub(crate) fn read(&self, text: &str) -> Option<i64> {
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
                PatternPart::Text(text) => take_name(&mut rest, [text.as_str()]).is_some(),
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

fn written(parts: &Parts, millis: i64, letter: char, count: usize) -> String {
    let quarter = (parts.month - 1) / 3;
    let number = match (letter, count) {
        ('M' | 'L' | 'E' | 'e' | 'c', 5) => {
            return written(parts, millis, letter, 3)[..1].to_owned();
        }
        ('L', _) => return field(parts, millis, 'M', count),
        ('u', _) => return field(parts, millis, 'y', count),
        ('e' | 'c', 3..) => return field(parts, millis, 'E', count),
        ('Q' | 'q', 3) => return format!("Q{}", quarter + 1),
        ('Q' | 'q', 4) => return QUARTERS[quarter as usize].to_owned(),
        ('S', _) => return format!("{:0<count$.count$}", format!("{:03}", parts.milli)),
        ('x', _) => return ["+00", "+0000", "+00:00"][count.min(3) - 1].to_owned(),
        // The week begins on Sunday, and 1970-01-01 was a Thursday.
        ('e' | 'c', _) => (millis.div_euclid(DAY_MILLIS) + 4).rem_euclid(7) + 1,
        ('F', _) => (parts.day - 1) % 7 + 1,
        ('Q' | 'q', _) => quarter + 1,
        ('n', _) => parts.milli * 1_000_000,
        ('A', _) => time_of_day(millis),
        ('N', _) => time_of_day(millis) * 1_000_000,
        _ => return field(parts, millis, letter, count),
    };
    format!("{number:0count$}")
}

/// Takes one of the names, and returns its position.
fn take_name<'a>(rest: &mut &str, names: impl IntoIterator<Item = &'a str>) -> Option<i64> {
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
        ('M' | 'L', 3..) => return Some(take_name(rest, MONTHS.map(form))? + 1),
        ('E', _) | ('e' | 'c', 3..) => return take_name(rest, DAYS.map(form)),
        ('a', _) => return take_name(rest, ["AM", "PM"]),
        ('G', _) => return take_name(rest, ["AD"]),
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
        let mut parts = Parts {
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
            let date = Parts::of(Parts { day, year: parts.year, ..Parts::START }.millis()?);
            (parts.month, parts.day) =
                (date.year == parts.year).then_some((date.month, date.day))?;
        }
        let has_date = of_year.is_some() || year.and(month).and(day).is_some();
        let millis = smart_millis(parts)?;
        let weekday = (millis.div_euclid(DAY_MILLIS) + 3).rem_euclid(7);
        match has_date {
            true => self.get("E").is_none_or(|named| named == weekday).then_some(millis),
            false => Some(millis - if parts.hour == 24 { DAY_MILLIS } else { 0 }),
        }
    }
}

/// As Java resolves the fields: a day up to 31 that the month lacks is its last one, and 24:00 begins the next day.
pub(super) fn smart_millis(parts: Parts) -> Option<i64> {
    let Parts { year, month, day, hour, minute, second, milli } = parts;
    let is_date =
        (0..=9_999).contains(&year) && (1..=12).contains(&month) && (1..=31).contains(&day);
    let is_time = hour < 24 && minute < 60 && second < 60 && milli < 1_000;
    let is_valid = is_date && (is_time || (hour, minute, second, milli) == (24, 0, 0, 0));
    is_valid.then(|| Parts { day: day.min(days_in_month(year, month)), ..parts }.millis())?
}
