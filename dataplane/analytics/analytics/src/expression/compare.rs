//! Comparisons and conditions.

use arrow_array::types::Float64Type;
use arrow_array::{Array, ArrayRef, BooleanArray, Datum, cast::AsArray};
use arrow_buffer::{BooleanBuffer, NullBuffer};
use arrow_cmp::make_comparator;
use arrow_schema::{DataType, SortOptions};
use std::cmp::Ordering;
use std::sync::Arc;

use super::arguments::{Arguments, Patterns};
use super::{Fault, Function, Value, logic};

macro_rules! comparisons {
    ($($constant:ident $name:literal $compare:ident $test:ident;)*) => {$(
        pub(crate) static $constant: Function =
            Function { name: $name, run: |arguments| Ok(Arc::new($compare(arguments, Ordering::$test)?)) };
    )*};
}

comparisons! {
    EQUAL "=" compare is_eq;
    NOT_EQUAL "<>" compare is_ne;
    LESS "<" compare is_lt;
    LESS_OR_EQUAL "<=" compare is_le;
    GREATER ">" compare is_gt;
    GREATER_OR_EQUAL ">=" compare is_ge;
    DISTINCT "IS DISTINCT FROM" compare_with_nulls is_ne;
    NOT_DISTINCT "IS NOT DISTINCT FROM" compare_with_nulls is_eq;
}

pub(crate) static NOT: Function = Function {
    name: "NOT",
    run: |arguments| Ok(Arc::new(logic::not(arguments.array(0).as_boolean()))),
};
pub(crate) static IS_NULL: Function =
    Function { name: "IS NULL", run: |arguments| Ok(Arc::new(logic::is_null(arguments.array(0)))) };
pub(crate) static IS_TRUE: Function = Function {
    name: "IS TRUE",
    run: |arguments| {
        let values = arguments.booleans(0);
        arguments.collect::<BooleanArray, _>(|row| Ok(Some(values.get(row) == Some(true))))
    },
};
pub(crate) static IS_FALSE: Function = Function {
    name: "IS FALSE",
    run: |arguments| {
        let values = arguments.booleans(0);
        arguments.collect::<BooleanArray, _>(|row| Ok(Some(values.get(row) == Some(false))))
    },
};

/// `text LIKE pattern ESCAPE escape`. An empty escape is none.
pub(crate) static LIKE: Function = Function {
    name: "LIKE",
    run: |arguments| {
        let (texts, patterns, escapes) =
            (arguments.texts(0), arguments.texts(1), arguments.texts(2));
        arguments.collect::<BooleanArray, _>(|row| {
            let (Some(text), Some(pattern), Some(escape)) =
                (texts.get(row), patterns.get(row), escapes.get(row))
            else {
                return Ok(None);
            };
            like(text, pattern, escape.chars().next()).map(Some)
        })
    },
};

/// `text SIMILAR TO pattern ESCAPE escape`. An empty escape is none.
pub(crate) static SIMILAR: Function = Function {
    name: "SIMILAR TO",
    run: |arguments| {
        let (texts, patterns, escapes) =
            (arguments.texts(0), arguments.texts(1), arguments.texts(2));
        let mut compiled = Patterns::default();
        arguments.collect::<BooleanArray, _>(|row| {
            let (Some(text), Some(pattern), Some(escape)) =
                (texts.get(row), patterns.get(row), escapes.get(row))
            else {
                return Ok(None);
            };
            let regex = similar_regex(pattern, escape.chars().next());
            Ok(Some(compiled.get(&format!("(?s)^(?:{regex})$"))?.is_match(text)?))
        })
    },
};

/// The result is NULL where a side is NULL.
fn compare(
    arguments: &Arguments<'_>,
    test: impl Fn(Ordering) -> bool,
) -> Result<BooleanArray, Fault> {
    let nulls = |side: usize| match &arguments.values[side] {
        Value::Array(array) => array.nulls().cloned(),
        Value::Constant(one) => one.is_null(0).then(|| NullBuffer::new_null(arguments.rows)),
    };
    let (results, _) = compare_with_nulls(arguments, test)?.into_parts();
    Ok(BooleanArray::new(results, NullBuffer::union(nulls(0).as_ref(), nulls(1).as_ref())))
}

/// NULL counts as a value, which equals only itself.
fn compare_with_nulls(
    arguments: &Arguments<'_>,
    test: impl Fn(Ordering) -> bool,
) -> Result<BooleanArray, Fault> {
    let sides = [0, 1].map(|side| comparable(&arguments.values[side]));
    let [(left, is_left_constant), (right, is_right_constant)] = sides.each_ref().map(Datum::get);
    // The comparator would ignore the scales of decimals.
    if left.data_type() != right.data_type() {
        return Err(Fault::new(format!(
            "cannot compare {} with {}",
            left.data_type(),
            right.data_type()
        )));
    }
    let order = make_comparator(left, right, SortOptions::default())?;
    let at = |row, is_constant| if is_constant { 0 } else { row };
    let result = |row| test(order(at(row, is_left_constant), at(row, is_right_constant)));
    Ok(BooleanBuffer::collect_bool(arguments.rows, result).into())
}

fn comparable(value: &Value) -> Value {
    match value {
        Value::Array(array) => Value::Array(without_negative_zero(array)),
        Value::Constant(one) => Value::Constant(without_negative_zero(one)),
    }
}

/// Arrow distinguishes 0.0 and -0.0, and SQL does not.
pub(crate) fn without_negative_zero(array: &ArrayRef) -> ArrayRef {
    match array.data_type() {
        DataType::Float64 => {
            let positive = array.as_primitive::<Float64Type>().unary(|number| number + 0.0);
            Arc::new(positive as arrow_array::Float64Array)
        }
        _ => Arc::clone(array),
    }
}

enum LikePart {
    One(char),
    AnyOne,
    AnyMany,
}

fn like(text: &str, pattern: &str, escape: Option<char>) -> Result<bool, Fault> {
    let mut parts = Vec::with_capacity(pattern.len());
    let mut characters = pattern.chars();
    while let Some(character) = characters.next() {
        parts.push(match character {
            _ if Some(character) == escape => {
                let escaped = characters.next();
                LikePart::One(
                    escaped.ok_or_else(|| Fault::new("LIKE ends with its escape character"))?,
                )
            }
            '_' => LikePart::AnyOne,
            '%' => LikePart::AnyMany,
            character => LikePart::One(character),
        });
    }
    let text: Vec<char> = text.chars().collect();
    let (mut at, mut part) = (0, 0);
    // Where to continue if the text after the last % does not match: the % takes one more character.
    let mut retry = None;
    while at < text.len() {
        match parts.get(part) {
            Some(LikePart::AnyMany) => {
                part += 1;
                retry = Some((at, part));
                continue;
            }
            Some(LikePart::AnyOne) => {}
            Some(LikePart::One(character)) if *character == text[at] => {}
            _ => {
                let Some((start, after)) = &mut retry else { return Ok(false) };
                *start += 1;
                (at, part) = (*start, *after);
                continue;
            }
        }
        at += 1;
        part += 1;
    }
    Ok(parts[part..].iter().all(|part| matches!(part, LikePart::AnyMany)))
}

/// Converts a pattern of SIMILAR TO to a regular expression.
pub(super) fn similar_regex(pattern: &str, escape: Option<char>) -> String {
    let mut regex = String::new();
    let mut is_in_set = false;
    let mut characters = pattern.chars();
    while let Some(character) = characters.next() {
        match character {
            _ if Some(character) == escape => characters.next().into_iter().for_each(|escaped| {
                regex.push_str(&fancy_regex::escape(escaped.encode_utf8(&mut [0; 4])));
            }),
            '\\' => regex.push_str(r"\\"),
            '[' | ']' => {
                is_in_set = character == '[';
                regex.push(character);
            }
            ':' if is_in_set && let Some((name, rest)) = class_name(characters.as_str()) => {
                regex.extend([":", &name.to_lowercase(), ":]"]);
                characters = rest.chars();
            }
            _ if is_in_set => regex.push(character),
            '_' => regex.push('.'),
            '%' => regex.push_str(".*"),
            '.' | '$' | '^' => regex.extend(['\\', character]),
            _ => regex.push(character),
        }
    }
    regex
}

/// The name of a class such as `[:DIGIT:]` in the text behind its first colon, and the rest.
fn class_name(text: &str) -> Option<(&str, &str)> {
    text.split_once(":]").filter(|(name, _)| name.bytes().all(|it| it.is_ascii_alphabetic()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn like_matches_whole_texts() {
        let check = |text: &str, pattern: &str, escape, want| {
            assert_eq!(like(text, pattern, escape), Ok(want), "{text} LIKE {pattern}");
        };
        for (text, pattern, want) in [
            ("", "", true),
            ("", "%", true),
            ("abc", "a_c", true),
            ("abc", "a%", true),
            ("abc", "ab", false),
            ("aXbXc", "a%b%c", true),
            ("aab", "%ab", true),
            ("aabaac", "%a_c", true),
            ("ABC", "abc", false),
            ("é", "_", true),
        ] {
            check(text, pattern, None, want);
        }
        check("50%", "50!%", Some('!'), true);
        check("50x", "50!%", Some('!'), false);
        assert!(like("a", "a!", Some('!')).is_err());
        // The time is not exponential.
        check(&"a".repeat(3_000), &("%a".repeat(300) + "b"), None, false);
    }
}
