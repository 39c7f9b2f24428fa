//! `JSON_VALUE`

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use crate::expression::decimal_digits::DecimalDigits;
use crate::expression::{Fault, Function, quoted};

/// `JSON_VALUE(text, path)`: NULL for objects, arrays and texts that are not JSON.
pub(crate) static JSON_VALUE: Function = Function {
    name: "JSON_VALUE",
    run: |arguments| {
        let (texts, paths) = (arguments.texts(0), arguments.texts(1));
        arguments.collect_texts(|row| match texts.get(row).zip(paths.get(row)) {
            Some((text, path)) => Ok(value_at(text, &parse_path(path)?)),
            None => Ok(None),
        })
    },
};

pub(crate) enum Step<'a> {
    Member(&'a str),
    /// A negative position counts from the end.
    Item(i64),
    /// `.length()`
    Length,
    /// A wildcard or a range, whose result is an array.
    Several,
}

/// Parses a path such as `$.user['home town']` or `lax $.items[-1]`.
pub(crate) fn parse_path(path: &str) -> Result<Vec<Step<'_>>, Fault> {
    let is_mode = |word: &str| ["lax", "strict"].iter().any(|it| it.eq_ignore_ascii_case(word));
    let mode = path.trim().split_once(char::is_whitespace).filter(|(word, _)| is_mode(word));
    let whole = mode.map_or(path, |(_, rest)| rest).trim();
    let (mut rest, mut steps) = (whole.strip_prefix('$').unwrap_or(whole), Vec::new());
    while !rest.is_empty() {
        steps.push(take_step(&mut rest).ok_or_else(|| {
            let examples = "$.user.name, $['home town'] or $.items[0]";
            Fault::new(format!("{} is not a path such as {examples}", quoted(path)))
        })?);
    }
    Ok(steps)
}

fn take_step<'a>(rest: &mut &'a str) -> Option<Step<'a>> {
    if let Some(after) = rest.strip_prefix("..") {
        *rest = after;
        return Some(Step::Several);
    }
    let text = rest.strip_prefix('.').unwrap_or(rest);
    let Some(inner) = text.strip_prefix('[').map(str::trim_start) else {
        let name;
        (name, *rest) = text.split_at(text.find(['.', '[']).unwrap_or(text.len()));
        return match name {
            "*" => Some(Step::Several),
            "length()" | "size()" => Some(Step::Length),
            _ => (!name.is_empty() && !name.contains('(')).then_some(Step::Member(name)),
        };
    };
    if let Some(quote) = inner.chars().next().filter(|it| ['\'', '"'].contains(it)) {
        let (name, after) = inner[1..].split_once(quote)?;
        *rest = after.trim_start().strip_prefix(']')?;
        return Some(Step::Member(name));
    }
    let position;
    (position, *rest) = inner.split_once(']')?;
    match position.trim() {
        several if several == "*" || several.contains([':', ',']) => Some(Step::Several),
        position => position.parse().ok().map(Step::Item),
    }
}

fn value_at(text: &str, path: &[Step<'_>]) -> Option<String> {
    // Text after the first value is ignored.
    let mut value: &RawValue = serde_json::Deserializer::from_str(text).into_iter().next()?.ok()?;
    for step in path {
        let items = || serde_json::from_str::<Vec<&RawValue>>(value.get()).ok();
        let members = || serde_json::from_str::<BTreeMap<String, &RawValue>>(value.get()).ok();
        value = match step {
            Step::Member(name) => *members()?.get(*name)?,
            Step::Item(at) => {
                let items = items()?;
                let at = if *at < 0 { items.len() as i64 + at } else { *at };
                *items.get(usize::try_from(at).ok()?)?
            }
            Step::Length => {
                let length = items().map(|it| it.len()).or_else(|| Some(members()?.len()));
                return length.map(|length| length.to_string());
            }
            Step::Several => return None,
        };
    }
    match value.get().as_bytes().first()? {
        b'n' | b'{' | b'[' => None,
        b'"' => serde_json::from_str(value.get()).ok(),
        b't' | b'f' => Some(value.get().to_owned()),
        _ => Some(number_text(value.get())),
    }
}

/// A number of JSON after Java has read and written it. One with a fraction or an exponent is a double.
pub(crate) fn number_text(written: &str) -> String {
    let double = written.parse::<f64>().ok().filter(|it| it.is_finite());
    match double.filter(|_| written.contains(['.', 'e', 'E'])) {
        Some(number) => DecimalDigits::of_float(number).float_text(),
        None if written == "-0" => "0".to_owned(),
        None => written.to_owned(),
    }
}
