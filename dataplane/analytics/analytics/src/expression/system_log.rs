//! The times in lines of the system log, which have no year.

use arrow_array::LargeStringArray;
use model::calendar::TimeParts;

use super::Function;
use crate::time::date_text;

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Replaces `Mar  9` at the start of a line by `2025-03-09`. The second argument is the time of the row. NULL for other lines.
pub(crate) static WITH_FULL_DATE: Function = Function {
    name: "SYS_LOG_PARSE",
    run: |arguments| {
        let (lines, times) = (arguments.texts(0), arguments.longs(1));
        arguments.collect::<LargeStringArray, _>(|row| {
            Ok(lines.get(row).zip(times.get(row)).and_then(|(line, now)| with_full_date(line, now)))
        })
    },
};

fn with_full_date(line: &str, now: i64) -> Option<String> {
    let (name, rest) = line.split_once(' ')?;
    let (day, rest) = rest.trim_start().split_once(' ')?;
    let month = (1..).zip(MONTHS).find(|(_, known)| *known == name)?.0;
    let now = TimeParts::of(now);
    // A line from December that arrives in January is from the last year.
    let year = now.year - i64::from(now.month + 1 < month);
    let date = TimeParts { year, month, day: day.parse::<u8>().ok()?.into(), ..TimeParts::START };
    let millis = date.millis().filter(|millis| TimeParts::of(*millis) == date)?;
    Some(format!("{} {rest}", date_text(millis)))
}
