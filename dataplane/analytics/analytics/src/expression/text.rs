//! Functions of texts. Lengths and positions count characters, from 1.

use std::sync::Arc;

use arrow_array::{ArrayRef, Int64Array, LargeBinaryArray, LargeStringArray, StructArray};
use arrow_buffer::NullBuffer;
use arrow_schema::DataType;

use super::arguments::{Arguments, Patterns};
use super::compare::similar_regex;
use super::{Fault, Function};
use crate::types::TEXT_LENGTH_MAX;

pub(crate) static UPPER: Function =
    Function { name: "UPPER", run: |arguments| change(arguments, |text| text.to_uppercase()) };
pub(crate) static LOWER: Function =
    Function { name: "LOWER", run: |arguments| change(arguments, |text| text.to_lowercase()) };
pub(crate) static INITCAP: Function =
    Function { name: "INITCAP", run: |arguments| change(arguments, capitalize) };
/// Removes the blanks at the end.
pub(crate) static WITHOUT_PADDING: Function = Function {
    name: "WITHOUT PADDING",
    run: |arguments| change(arguments, |text| text.trim_end_matches(' ').to_owned()),
};
pub(crate) static CHAR_LENGTH: Function = Function {
    name: "CHAR_LENGTH",
    run: |arguments| {
        let texts = arguments.texts(0);
        arguments.collect::<Int64Array, _>(|row| Ok(texts.get(row).map(length)))
    },
};
pub(crate) static CONCAT: Function = Function {
    name: "||",
    run: |arguments| {
        let (left, right) = (arguments.texts(0), arguments.texts(1));
        arguments.collect_texts(|row| {
            let sides = left.get(row).zip(right.get(row));
            sides.map(|(left, right)| limited([left, right].concat())).transpose()
        })
    },
};
/// `POSITION(part IN text)`
pub(crate) static POSITION: Function = Function {
    name: "POSITION",
    run: |arguments| {
        let (parts, texts) = (arguments.texts(0), arguments.texts(1));
        arguments.collect::<Int64Array, _>(|row| {
            let found = |(part, text): (&str, &str)| {
                text.find(part).map_or(0, |start| length(&text[..start]) + 1)
            };
            Ok(parts.get(row).zip(texts.get(row)).map(found))
        })
    },
};
/// `SUBSTRING(text FROM start FOR count)`. It is empty behind the end.
pub(crate) static SUBSTRING: Function =
    Function { name: "SUBSTRING FROM", run: |arguments| substring(arguments, Some("")) };
/// `SUBSTRING(text, start, count)`. It is NULL behind the end.
pub(crate) static SUBSTRING_COMMA: Function =
    Function { name: "SUBSTRING", run: |arguments| substring(arguments, None) };
/// `SUBSTRING(text FROM 'regular expression')`: the first match.
pub(crate) static SUBSTRING_REGEX: Function = Function {
    name: "SUBSTRING FROM regex",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = Patterns::default();
        arguments.collect_texts(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            Ok(compiled.get(pattern)?.find(text)?.map(|found| found.as_str().to_owned()))
        })
    },
};
/// `SUBSTRING(text SIMILAR pattern ESCAPE escape)`: the middle one of three parts, between the escape and a quote.
pub(crate) static SUBSTRING_SIMILAR: Function = Function {
    name: "SUBSTRING SIMILAR",
    run: |arguments| {
        let (texts, patterns, escapes) =
            (arguments.texts(0), arguments.texts(1), arguments.texts(2));
        let mut compiled = Patterns::default();
        arguments.collect_texts(|row| {
            let (Some(text), Some(pattern), Some(escape)) =
                (texts.get(row), patterns.get(row), escapes.get(row))
            else {
                return Ok(None);
            };
            let parts: Vec<&str> = pattern.split(&format!("{escape}\"")).collect();
            let [before, middle, after] = parts[..] else {
                return Err(Fault::new(format!("the pattern needs {escape}\" twice")));
            };
            let part = |part: &str| similar_regex(part, escape.chars().next());
            let (before, middle, after) = (part(before), part(middle), part(after));
            let regex = format!("(?s)^(?:{before})(?<middle>{middle})(?:{after})$");
            let found = compiled.get(&regex)?.captures(text)?;
            Ok(found.and_then(|found| found.name("middle")).map(|group| group.as_str().to_owned()))
        })
    },
};
/// `SUBSTRING(bytes FROM start FOR count)`
pub(crate) static SUBSTRING_BYTES: Function = Function {
    name: "SUBSTRING of bytes",
    run: |arguments| {
        let (values, starts, counts) = (arguments.bytes(0), arguments.longs(1), arguments.longs(2));
        arguments.collect::<LargeBinaryArray, _>(|row| {
            let (Some(bytes), Some(start), Some(count)) =
                (values.get(row), starts.get(row), counts.get(row))
            else {
                return Ok(None);
            };
            let position =
                |at: i64| usize::try_from(at.saturating_sub(1)).unwrap_or(0).min(bytes.len());
            let (start, end) = (position(start), position(start.saturating_add(count)));
            Ok(Some(bytes[start..end.max(start)].to_owned()))
        })
    },
};
pub(crate) static TRIM: Function =
    Function { name: "TRIM BOTH", run: |arguments| trim(arguments, true, true) };
pub(crate) static TRIM_LEADING: Function =
    Function { name: "TRIM LEADING", run: |arguments| trim(arguments, true, false) };
pub(crate) static TRIM_TRAILING: Function =
    Function { name: "TRIM TRAILING", run: |arguments| trim(arguments, false, true) };
/// `OVERLAY(text PLACING new FROM start FOR count)`
pub(crate) static OVERLAY: Function = Function {
    name: "OVERLAY",
    run: |arguments| {
        let (texts, news) = (arguments.texts(0), arguments.texts(1));
        let (starts, counts) = (arguments.longs(2), arguments.longs(3));
        arguments.collect_texts(|row| {
            let (Some(text), Some(new), Some(start), Some(count)) =
                (texts.get(row), news.get(row), starts.get(row), counts.get(row))
            else {
                return Ok(None);
            };
            if count < 0 {
                return Err(Fault::new("OVERLAY has a negative length"));
            }
            let before = part(text, 1, start.saturating_sub(1).max(0));
            let after = part(text, start.saturating_add(count), i64::MAX);
            limited([before, new, after].concat()).map(Some)
        })
    },
};
/// `REGEX_REPLACE(text, regex, replacement, start, occurrence)`. Occurrence 0 replaces all matches.
pub(crate) static REGEX_REPLACE: Function = Function {
    name: "REGEX_REPLACE",
    run: |arguments| {
        let (texts, patterns, news) = (arguments.texts(0), arguments.texts(1), arguments.texts(2));
        let (starts, occurrences) = (arguments.longs(3), arguments.longs(4));
        let mut compiled = Patterns::default();
        arguments.collect_texts(|row| {
            let (Some(text), Some(pattern), Some(new), Some(start), Some(occurrence)) = (
                texts.get(row),
                patterns.get(row),
                news.get(row),
                starts.get(row),
                occurrences.get(row),
            ) else {
                return Ok(None);
            };
            if start < 1 || occurrence < 0 {
                return Err(Fault::new(
                    "REGEX_REPLACE needs a start from 1 and an occurrence from 0",
                ));
            }
            let rest = part(text, start, i64::MAX);
            let mut out = text[..text.len() - rest.len()].to_owned();
            let mut copied = 0;
            for (found, number) in compiled.get(pattern)?.captures_iter(rest).zip(1..) {
                let found = found?;
                let whole = found.get(0).expect("a match has a text");
                if occurrence == 0 || occurrence == number {
                    out.push_str(&rest[copied..whole.start()]);
                    push_replacement(new, &found, &mut out);
                    copied = whole.end();
                    // Each replacement can be as long as a text.
                    if BYTES_MAX < out.len() {
                        break;
                    }
                }
            }
            out.push_str(&rest[copied..]);
            limited(out).map(Some)
        })
    },
};
/// `REGEX_LOG_PARSE(text, regex)`: a record with the text of each group, or NULL if the whole text does not match.
pub(crate) static REGEX_LOG_PARSE: Function = Function {
    name: "REGEX_LOG_PARSE",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = Patterns::default();
        let mut records: Vec<Option<Vec<Option<String>>>> = Vec::with_capacity(arguments.rows);
        for row in 0..arguments.rows {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                records.push(None);
                continue;
            };
            let groups = compiled.get(&format!("^(?:{pattern})$"))?.captures(text)?;
            records.push(groups.map(|groups| {
                let group = |group: Option<fancy_regex::Match<'_>>| {
                    group.map(|group| group.as_str().to_owned())
                };
                groups.iter().skip(1).map(group).collect()
            }));
        }
        let DataType::Struct(fields) = arguments.kind.arrow() else {
            unreachable!("the result is a record")
        };
        let column = |at: usize| {
            let group = |record: &Option<Vec<Option<String>>>| record.as_ref()?.get(at)?.clone();
            Arc::new(records.iter().map(group).collect::<LargeStringArray>()) as ArrayRef
        };
        let columns = (0..fields.len()).map(column).collect();
        let nulls: NullBuffer = records.iter().map(Option::is_some).collect::<Vec<bool>>().into();
        Ok(Arc::new(StructArray::new(fields, columns, Some(nulls))))
    },
};

/// Appends a replacement as Java's `replaceAll` does: `$1` and `${name}` are groups, and `\\` makes the next character text.
fn push_replacement(new: &str, found: &fancy_regex::Captures<'_, str>, out: &mut String) {
    let mut characters = new.chars().peekable();
    while let Some(character) = characters.next() {
        match (character, characters.peek().copied()) {
            ('\\', Some(next)) => {
                out.push(next);
                characters.next();
            }
            ('$', Some('{')) => {
                let name: String =
                    characters.by_ref().skip(1).take_while(|it| *it != '}').collect();
                out.push_str(found.name(&name).map_or("", |group| group.as_str()));
            }
            ('$', Some('0'..='9')) => {
                let digit = |next: Option<&char>| next.and_then(|next| next.to_digit(10));
                let mut number = digit(characters.next().as_ref()).unwrap_or(0) as usize;
                // Further digits belong to the number as long as there is such a group.
                while let Some(digit) = digit(characters.peek())
                    && number * 10 + (digit as usize) < found.len()
                {
                    number = number * 10 + digit as usize;
                    characters.next();
                }
                out.push_str(found.get(number).map_or("", |group| group.as_str()));
            }
            (character, _) => out.push(character),
        }
    }
}

/// The size of the longest text that a column can have.
pub(super) const BYTES_MAX: usize = 4 * TEXT_LENGTH_MAX as usize;

pub(super) fn limited(text: String) -> Result<String, Fault> {
    match text.len() {
        ..=BYTES_MAX => Ok(text),
        size => Err(Fault::new(format!(
            "the text has {size} bytes, and at most {BYTES_MAX} are allowed"
        ))),
    }
}

fn change(arguments: &Arguments<'_>, change: impl Fn(&str) -> String) -> Result<ArrayRef, Fault> {
    let texts = arguments.texts(0);
    arguments.collect_texts(|row| Ok(texts.get(row).map(&change)))
}

fn capitalize(text: &str) -> String {
    let mut is_first = true;
    let change = |character: char| -> Vec<char> {
        let was_first = std::mem::replace(&mut is_first, character == ' ');
        match was_first {
            true => character.to_uppercase().collect(),
            false => character.to_lowercase().collect(),
        }
    };
    text.chars().flat_map(change).collect()
}

#[expect(clippy::cast_possible_wrap, reason = "a text has fewer characters")]
pub(super) fn length(text: &str) -> i64 {
    text.chars().count() as i64
}

/// The part of a text that begins with the character `start`. A start before 1 makes it shorter.
pub(super) fn part(text: &str, start: i64, count: i64) -> &str {
    let end = start.saturating_add(count);
    // The position in bytes of a character.
    let position = |number: i64| {
        let before = usize::try_from(number.saturating_sub(1)).unwrap_or(0);
        text.char_indices().nth(before).map_or(text.len(), |(position, _)| position)
    };
    let (start, end) = (position(start), position(end));
    &text[start..end.max(start)]
}

fn substring(arguments: &Arguments<'_>, behind: Option<&str>) -> Result<ArrayRef, Fault> {
    let (texts, starts, counts) = (arguments.texts(0), arguments.longs(1), arguments.longs(2));
    arguments.collect_texts(|row| {
        let (Some(text), Some(start), Some(count)) =
            (texts.get(row), starts.get(row), counts.get(row))
        else {
            return Ok(None);
        };
        if count < 0 {
            return Err(Fault::new("SUBSTRING has a negative length"));
        }
        let is_behind = length(text) < start;
        Ok(if is_behind { behind } else { Some(part(text, start, count)) }.map(str::to_owned))
    })
}

fn trim(arguments: &Arguments<'_>, start: bool, end: bool) -> Result<ArrayRef, Fault> {
    let (texts, removed) = (arguments.texts(0), arguments.texts(1));
    arguments.collect_texts(|row| {
        let Some((text, removed)) = texts.get(row).zip(removed.get(row)) else { return Ok(None) };
        let mut characters = removed.chars();
        let (Some(character), None) = (characters.next(), characters.next()) else {
            return Err(Fault::new("TRIM removes a single character"));
        };
        let text = if start { text.trim_start_matches(character) } else { text };
        let text = if end { text.trim_end_matches(character) } else { text };
        Ok(Some(text.to_owned()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_counted_in_characters() {
        for (start, count, want) in [
            (1, 3, "Zoë"),
            (-1, 4, "Zo"),
            (3, i64::MAX, "ë A"),
            (0, 0, ""),
            (6, 1, ""),
            (9, 5, ""),
            (i64::MIN, 2, ""),
            (i64::MAX, i64::MAX, ""),
        ] {
            assert_eq!(part("Zoë A", start, count), want, "{start} {count}");
        }
    }

    #[test]
    fn words_begin_with_capitals() {
        assert_eq!(capitalize("aB  cD-eF"), "Ab  Cd-ef");
    }
}
