//! Writes the fields of a pattern, with the meanings that `DateTimeFormatter` gives to their letters.

use std::fmt::Write;

use model::calendar::{DAY_MILLIS, TimeParts, days_before};

use crate::part::PatternPart;
use crate::week::{Week, weekday};
use crate::words::{DAYS, MONTHS, QUARTERS};

/// An instant in a time zone.
#[derive(Clone, Debug)]
pub struct Moment {
    /// The time that clocks in the zone show, in milliseconds since 1970.
    pub local_millis: i64,
    /// The time by which these clocks are ahead of UTC.
    pub offset_seconds: i32,
    /// Such as `CET`. Without one, the offset is written.
    pub zone_abbreviation: Option<String>,
    /// Such as `Europe/Berlin`.
    pub zone_name: String,
}

impl Moment {
    #[must_use]
    pub fn in_utc(millis: i64) -> Moment {
        Moment {
            local_millis: millis,
            offset_seconds: 0,
            zone_abbreviation: Some("UTC".to_owned()),
            zone_name: "UTC".to_owned(),
        }
    }
}

pub(crate) struct FieldWriter<'a> {
    moment: &'a Moment,
    pub(crate) time: TimeParts,
    /// Since 1970-01-01.
    pub(crate) days: i64,
    out: &'a mut String,
}

/// Appends the texts of a pattern, and calls `write_field` for each field. An optional part is always written, because all
/// fields of an instant are known.
pub(crate) fn write_parts<'a>(
    parts: &[PatternPart],
    moment: &'a Moment,
    out: &'a mut String,
    write_field: fn(&mut FieldWriter<'a>, char, usize),
) {
    let (time, days) =
        (TimeParts::of(moment.local_millis), moment.local_millis.div_euclid(DAY_MILLIS));
    let mut writer = FieldWriter { moment, time, days, out };
    for part in parts {
        match part {
            PatternPart::Text(text) => writer.out.push_str(text),
            PatternPart::Field(letter, count) => write_field(&mut writer, *letter, *count),
            PatternPart::OptionalStart | PatternPart::OptionalEnd => {}
        }
    }
}

impl FieldWriter<'_> {
    pub(crate) fn write_field(&mut self, letter: char, count: usize) {
        let TimeParts { month, hour, milli, .. } = self.time;
        let quarter = QUARTERS[(month as usize - 1) / 3];
        match (letter, count) {
            ('y' | 'u' | 'Y', 2) => self.write_number(self.number(letter).rem_euclid(100), 2),
            ('M' | 'L', 3..) => self.write_name(MONTHS[month as usize - 1], count),
            ('E', _) | ('e' | 'c', 3..) => {
                self.write_name(DAYS[weekday(self.days) as usize], count)
            }
            ('Q' | 'q', 3) => self.out.extend(["Q", &quarter[..1]]),
            ('Q' | 'q', 4..) => self.write_name(quarter, count),
            ('G', ..=3) => self.out.push_str("AD"),
            ('G', _) => self.write_name("Anno Domini", count),
            ('a', _) => self.out.push_str(if hour < 12 { "AM" } else { "PM" }),
            ('S', ..=3) => self.write_number(milli / 10_i64.pow(3 - count as u32), count),
            ('S', _) => {
                self.write_number(milli, 3);
                self.write_number(0, count - 3);
            }
            ('V', _) => self.out.push_str(&self.moment.zone_name),
            ('z', _) => match self.moment.zone_abbreviation.as_deref() {
                Some("UTC") if 4 <= count => self.out.push_str("Coordinated Universal Time"),
                Some(abbreviation) => self.out.push_str(abbreviation),
                None => self.write_gmt_offset(true),
            },
            ('O', _) | ('Z', 4) => self.write_gmt_offset(count == 4),
            ('Z', 5) => self.write_offset('X', 5),
            ('Z', _) => self.write_offset('x', 2),
            ('X' | 'x', _) => self.write_offset(letter, count),
            _ => self.write_number(self.number(letter), count),
        }
    }

    pub(crate) fn write_number(&mut self, number: i64, width: usize) {
        write!(self.out, "{number:0width$}").expect("writing to memory cannot fail");
    }

    fn number(&self, letter: char) -> i64 {
        let TimeParts { year, month, day, hour, minute, second, milli } = self.time;
        let milli_of_day = self.moment.local_millis.rem_euclid(DAY_MILLIS);
        match letter {
            'y' | 'u' => year,
            'Y' => Week::of(self.days).year,
            'Q' | 'q' => (month - 1) / 3 + 1,
            'M' | 'L' => month,
            'w' => Week::of(self.days).number,
            // Week 1 contains the first day of the month.
            'W' => (day + 5 - weekday(self.days)) / 7 + 1,
            'D' => self.days - days_before(year, 1) + 1,
            'd' => day,
            'F' => (day - 1) % 7 + 1,
            'e' | 'c' => weekday(self.days) + 1,
            'H' => hour,
            'k' => (hour + 23) % 24 + 1,
            'K' => hour % 12,
            'h' => (hour + 11) % 12 + 1,
            'm' => minute,
            's' => second,
            'n' => milli * 1_000_000,
            'A' => milli_of_day,
            'N' => milli_of_day * 1_000_000,
            _ => unreachable!("no pattern is parsed with the letter {letter}"),
        }
    }

    fn write_name(&mut self, name: &str, count: usize) {
        self.out.push_str(match count {
            ..=3 => &name[..3],
            5 => &name[..1],
            _ => name,
        });
    }

    /// The sign, and the hours, minutes and seconds.
    fn offset(&self) -> (char, [i64; 3]) {
        let total = i64::from(self.moment.offset_seconds);
        let seconds = total.abs();
        (if total < 0 { '-' } else { '+' }, [seconds / 3_600, seconds / 60 % 60, seconds % 60])
    }

    /// Writes `+01`, `+0100` or `+01:00`. For an offset of zero, `X` is `Z`.
    fn write_offset(&mut self, letter: char, count: usize) {
        let (sign, units @ [_, minutes, seconds]) = self.offset();
        let shown = match count {
            1 if minutes == 0 => &units[..1],
            4.. if seconds != 0 => &units[..],
            _ => &units[..2],
        };
        let is_zero = shown.iter().all(|unit| *unit == 0);
        if is_zero && letter == 'X' {
            return self.out.push('Z');
        }
        self.out.push(if is_zero { '+' } else { sign });
        for (at, unit) in shown.iter().enumerate() {
            self.out.extend((0 < at && matches!(count, 3 | 5)).then_some(':'));
            self.write_number(*unit, 2);
        }
    }

    /// Writes `GMT+1`, or the full `GMT+01:00`.
    fn write_gmt_offset(&mut self, is_full: bool) {
        let (sign, [hours, minutes, seconds]) = self.offset();
        self.out.push_str("GMT");
        if self.moment.offset_seconds == 0 {
            return;
        }
        self.out.push(sign);
        self.write_number(hours, if is_full { 2 } else { 1 });
        let later = [(is_full || 0 < minutes + seconds, minutes), (0 < seconds, seconds)];
        for (_, unit) in later.into_iter().filter(|(is_shown, _)| *is_shown) {
            self.out.push(':');
            self.write_number(unit, 2);
        }
    }
}
