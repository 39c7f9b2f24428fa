//! The tests of a single value.

use std::cmp::Ordering;

use serde_json::{Number, Value};

type Comparison = fn(Ordering) -> bool;

#[derive(Debug)]
pub(super) enum Matcher {
    Equal(Value),
    /// All comparisons have to hold.
    Numeric(Vec<(Comparison, Number)>),
    Text {
        part: TextPart,
        text: String,
        ignores_case: bool,
    },
    AnythingBut(Vec<Matcher>),
    Exists(bool),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum TextPart {
    Start,
    End,
    Whole,
}

impl Matcher {
    /// The error continues a sentence about the value.
    pub(super) fn parse(value: &Value) -> Result<Matcher, &'static str> {
        let Some((operator, operand)) = only_member(value) else { return literal(value) };
        match operator {
            "exists" => operand.as_bool().map(Matcher::Exists).ok_or("needs true or false"),
            "numeric" => {
                numeric(operand).ok_or(r#"needs a comparison or a range, as in [">", 0, "<=", 5]"#)
            }
            "anything-but" => {
                let excluded: Result<Vec<_>, _> = match only_member(operand) {
                    Some((operator, texts)) => {
                        as_list(texts)?.iter().map(|it| text(operator, it)).collect()
                    }
                    None => as_list(operand)?.iter().map(literal).collect(),
                };
                excluded.map(Matcher::AnythingBut)
            }
            _ => text(operator, operand),
        }
    }

    pub(super) fn matches(&self, value: &Value) -> bool {
        match self {
            Matcher::Equal(wanted) => wanted == value,
            Matcher::Numeric(bounds) => value.as_number().is_some_and(|number| {
                bounds.iter().all(|(holds, bound)| compare(number, bound).is_some_and(holds))
            }),
            Matcher::Text { part, text, ignores_case } => value.as_str().is_some_and(|found| {
                let found = if *ignores_case { &lower_case(found) } else { found };
                match part {
                    TextPart::Start => found.starts_with(text),
                    TextPart::End => found.ends_with(text),
                    TextPart::Whole => found == text,
                }
            }),
            Matcher::AnythingBut(excluded) => !excluded.iter().any(|it| it.matches(value)),
            Matcher::Exists(exists) => *exists,
        }
    }
}

fn only_member(value: &Value) -> Option<(&str, &Value)> {
    let (name, member) = value.as_object().filter(|members| members.len() == 1)?.iter().next()?;
    Some((name, member))
}

fn as_list(value: &Value) -> Result<&[Value], &'static str> {
    let list = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    if list.is_empty() { Err("has an empty list") } else { Ok(list) }
}

fn literal(value: &Value) -> Result<Matcher, &'static str> {
    match value {
        Value::Array(_) | Value::Object(_) => {
            Err("is neither a single value nor a single operator")
        }
        Value::Number(number) => Ok(Matcher::Numeric(vec![(Ordering::is_eq, number.clone())])),
        other => Ok(Matcher::Equal(other.clone())),
    }
}

fn text(operator: &str, operand: &Value) -> Result<Matcher, &'static str> {
    let part = match operator {
        "prefix" => TextPart::Start,
        "suffix" => TextPart::End,
        "equals-ignore-case" => TextPart::Whole,
        _ => {
            return Err(
                "is not supported; use prefix, suffix, equals-ignore-case, anything-but, numeric or exists",
            );
        }
    };
    let (inner, operand) = only_member(operand)
        .filter(|(inner, _)| *inner == "equals-ignore-case")
        .unwrap_or((operator, operand));
    let (text, ignores_case) =
        (operand.as_str().ok_or("needs a text")?, inner == "equals-ignore-case");
    Ok(Matcher::Text {
        part,
        text: if ignores_case { lower_case(text) } else { text.to_owned() },
        ignores_case,
    })
}

/// Letter by letter, because `str::to_lowercase` treats the last letter of a prefix as the end of a word.
fn lower_case(text: &str) -> String {
    text.chars().flat_map(char::to_lowercase).collect()
}

fn numeric(operand: &Value) -> Option<Matcher> {
    let bound = |pair: &[Value]| {
        let holds: Comparison = match pair[0].as_str()? {
            "=" => Ordering::is_eq,
            "<" => Ordering::is_lt,
            "<=" => Ordering::is_le,
            ">" => Ordering::is_gt,
            ">=" => Ordering::is_ge,
            _ => return None,
        };
        Some((holds, pair.get(1)?.as_number()?.clone()))
    };
    let bounds: Vec<_> = operand.as_array()?.chunks(2).map(bound).collect::<Option<_>>()?;
    let is_valid = match &bounds[..] {
        [_] => true,
        [(lower, low), (upper, high)] => {
            lower(Ordering::Greater) && upper(Ordering::Less) && compare(low, high)?.is_lt()
        }
        _ => false,
    };
    is_valid.then_some(Matcher::Numeric(bounds))
}

/// Exact for integers, which are often ids with more digits than a double has.
fn compare(one: &Number, other: &Number) -> Option<Ordering> {
    match one.as_i128().zip(other.as_i128()) {
        Some((one, other)) => Some(one.cmp(&other)),
        None => one.as_f64()?.partial_cmp(&other.as_f64()?),
    }
}
