//! Functions of texts.

use super::cast::without_suffix;
use super::strict_functions;
use crate::expression::arguments::compiled;
use crate::expression::decimal_digits::DecimalDigits;
use crate::expression::text::{length, limited, part};
use crate::expression::{Fault, Function};

/// The limit for the number of characters or bytes that a function repeats.
const REPEATED_MAX: usize = 1_000_000;

strict_functions! {
    LEFT(text: texts, count: longs) -> collect_texts Some(part(text, 1, count.max(0)).to_owned());
    RIGHT(text: texts, count: longs) -> collect_texts {
        let start = length(text).saturating_sub(count.max(0)).max(0);
        Some(part(text, start + 1, i64::MAX).to_owned())
    };
    LPAD(text: texts, count: longs, pad: texts) -> collect_texts {
        padded(text, count, pad)?.map(|(pad, text)| pad + text)
    };
    RPAD(text: texts, count: longs, pad: texts) -> collect_texts {
        padded(text, count, pad)?.map(|(pad, text)| text.to_owned() + &pad)
    };
    REPEAT(text: texts, count: longs) -> collect_texts {
        Some(limited(text.repeat(limited_count(count, text.len())?))?)
    };
    REPLACE(text: texts, old: texts, new: texts) -> collect_texts {
        limited_count(text.matches(old).count() as i64, new.len())?;
        Some(limited(text.replace(old, new))?)
    };
    REVERSE(text: texts) -> collect_texts Some(text.chars().rev().collect());
    /// An empty text has no parts. An empty separator stands for white space.
    SPLIT_INDEX(text: texts, separator: texts, index: longs) -> collect_texts {
        let index = usize::try_from(index).ok().filter(|_| !text.is_empty());
        let found = index.and_then(|index| match separator.as_bytes() {
            [] => text.split(char::is_whitespace).nth(index),
            // The search for a text takes longer to prepare than a short text takes to read.
            [byte] => text.split(|it| it == char::from(*byte)).nth(index),
            _ => text.split(separator).nth(index),
        });
        found.map(str::to_owned)
    };
    /// Removes all characters of the second text at both ends.
    TRIM(text: texts, removed: texts) -> collect_texts {
        Some(text.trim_matches(|it| removed.contains(it)).to_owned())
    };
    TRIM_LEADING(text: texts, removed: texts) -> collect_texts {
        Some(text.trim_start_matches(|it| removed.contains(it)).to_owned())
    };
    TRIM_TRAILING(text: texts, removed: texts) -> collect_texts {
        Some(text.trim_end_matches(|it| removed.contains(it)).to_owned())
    };
    /// A start below 0 counts from the end.
    SUBSTRING(text: texts, start: longs, count: longs) -> collect_texts {
        let start = match start {
            0 => 1,
            1.. => start,
            _ => length(text).saturating_add(start).saturating_add(1),
        };
        let is_before = start < 1;
        (0 <= count).then(|| if is_before { String::new() } else { part(text, start, count).to_owned() })
    };
    /// A start outside of the text changes nothing. A count below 1 replaces the whole rest.
    OVERLAY(text: texts, new: texts, start: longs, count: longs) -> collect_texts {
        if !(1..=length(text)).contains(&start) {
            return Ok(Some(text.to_owned()));
        }
        let after = if 0 < count { part(text, start.saturating_add(count), i64::MAX) } else { "" };
        Some(limited([part(text, 1, start - 1), new, after].concat())?)
    };
    /// The position of a part from `start` on, or 0.
    LOCATE(wanted: texts, text: texts, start: longs) -> collect_longs {
        Some(if wanted.is_empty() { 1 } else { position(text, wanted, start.max(1), 1) })
    };
    /// The position of an occurrence of a part. A start below 0 counts, and searches, from the end.
    INSTR(text: texts, wanted: texts, start: longs, occurrence: longs) -> collect_longs {
        if occurrence < 1 {
            return Err(Fault::new("INSTR counts occurrences from 1"));
        }
        let reversed = |text: &str| text.chars().rev().collect::<String>();
        Some(match start {
            0 => 0,
            _ if wanted.is_empty() => if 0 < start { 1 } else { length(text) + 1 },
            1.. => position(text, wanted, start, occurrence),
            _ => match position(&reversed(text), &reversed(wanted), start.saturating_neg(), occurrence) {
                0 => 0,
                from_end => length(text) + 2 - from_end - length(wanted),
            },
        })
    };
    IS_ALPHA(text: texts) -> collect_booleans Some(!text.is_empty() && text.chars().all(char::is_alphabetic));
    IS_DIGIT(text: texts) -> collect_booleans Some(are_digits(text)?);
    IS_DECIMAL(text: texts) -> collect_booleans {
        let word = text.trim().strip_prefix(['+', '-']).unwrap_or(text.trim());
        let is_number = DecimalDigits::parse(without_suffix(text)).is_some() || are_digits(word)?;
        Some(is_number || ["NaN", "Infinity"].contains(&word))
    };
    /// A word has only the letters and digits of ASCII.
    INITCAP(text: texts) -> collect_texts {
        let mut is_in_word = false;
        let change = |it: char| match std::mem::replace(&mut is_in_word, it.is_ascii_alphanumeric()) {
            true => it.to_ascii_lowercase(),
            false => it.to_ascii_uppercase(),
        };
        Some(text.chars().map(change).collect())
    };
}

/// `CONCAT_WS(separator, text, …)` skips the texts that are NULL.
pub(crate) static CONCAT_WS: Function = Function {
    name: "CONCAT_WS",
    run: |arguments| {
        let separators = arguments.texts(0);
        let columns: Vec<_> = (1..arguments.values.len()).map(|at| arguments.texts(at)).collect();
        arguments.collect_texts(|row| {
            let Some(separator) = separators.get(row) else { return Ok(None) };
            let parts: Vec<&str> = columns.iter().filter_map(|texts| texts.get(row)).collect();
            limited_count(1, parts.iter().map(|part| part.len() + separator.len()).sum())?;
            limited(parts.join(separator)).map(Some)
        })
    },
};

/// True for the decimal digits of any script.
fn are_digits(text: &str) -> Result<bool, Fault> {
    Ok(compiled(r"^\p{Nd}+$")?.is_match(text)?)
}

/// The position of an occurrence of a part from the character `start` on, or 0. Occurrences can overlap.
fn position(text: &str, wanted: &str, start: i64, occurrence: i64) -> i64 {
    let (mut rest, mut found) = (part(text, start, i64::MAX), 0);
    while let Some(at) = rest.find(wanted) {
        found += 1;
        if found == occurrence {
            return length(&text[..text.len() - rest.len() + at]) + 1;
        }
        let Some(first) = rest[at..].chars().next() else { break };
        rest = &rest[at + first.len_utf8()..];
    }
    0
}

fn limited_count(count: i64, bytes: usize) -> Result<usize, Fault> {
    let count = usize::try_from(count).unwrap_or(0);
    match count.checked_mul(bytes.max(1)) {
        Some(0..=REPEATED_MAX) => Ok(count),
        _ => Err(Fault::new("the text would be too long")),
    }
}

/// The characters that make a text as long as wanted, and the text, which is cut if it is longer.
fn padded<'a>(text: &'a str, count: i64, pad: &str) -> Result<Option<(String, &'a str)>, Fault> {
    if count < 0 || pad.is_empty() {
        return Ok(None);
    }
    let missing = limited_count(count - length(text), 1)?;
    let size = length(pad) as usize;
    let pad = pad.repeat(missing / size) + part(pad, 1, (missing % size) as i64);
    Ok(Some((pad, part(text, 1, count))))
}
