//! Functions of texts.

use super::strict_functions;
use crate::expression::Fault;
use crate::expression::text::{length, limited, part};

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
        let found = index.and_then(|index| match separator {
            "" => text.split(char::is_whitespace).nth(index),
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
