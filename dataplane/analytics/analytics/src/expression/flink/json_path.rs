//! Paths in JSON texts, such as `$.user['home town']`, `lax $.items[-1]` and `$.items[*].id`.

use std::borrow::Cow;
use std::fmt;

use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::expression::{Fault, quoted};

/// The deepest nesting that `..` searches.
const DEPTH_MAX: usize = 128;
/// The limit for all values that one step of a path finds. With `..`, values contain each other.
const FOUND_BYTES_MAX: usize = 16 << 20;

pub(crate) struct JsonPath<'a> {
    /// True if a missing value is no error.
    pub(super) is_lax: bool,
    steps: Vec<PathStep<'a>>,
}

enum PathStep<'a> {
    Member(&'a str),
    /// A negative position counts from the end.
    Items(Vec<i64>),
    /// The positions from the first one until before the second one.
    Range(i64, Option<i64>),
    /// `*`
    Children,
    /// `..`: the value, and all that it contains.
    Descendants,
    /// `.length()`
    Length,
}

impl PathStep<'_> {
    fn finds_several(&self) -> bool {
        match self {
            PathStep::Member(_) | PathStep::Length => false,
            PathStep::Items(positions) => 1 < positions.len(),
            PathStep::Range(..) | PathStep::Children | PathStep::Descendants => true,
        }
    }

    /// Adds the values that the step finds in a value.
    fn apply<'a>(&self, value: &'a str, found: &mut Vec<&'a str>) -> Result<(), Fault> {
        let items = || items(value).unwrap_or_default();
        let absolute = |at: i64, items: &[&str]| if at < 0 { items.len() as i64 + at } else { at };
        match self {
            PathStep::Member(name) => {
                let members = members(value).unwrap_or_default();
                found.extend(members.iter().rfind(|(key, _)| key == name).map(|(_, value)| value));
            }
            PathStep::Items(positions) => {
                let items = items();
                let item = |at: &i64| items.get(usize::try_from(absolute(*at, &items)).ok()?);
                found.extend(positions.iter().filter_map(item));
            }
            PathStep::Range(start, end) => {
                let items = items();
                let range =
                    absolute(*start, &items)..end.map_or(i64::MAX, |end| absolute(end, &items));
                found.extend((0..).zip(&items).filter(|(at, _)| range.contains(at)).map(|it| it.1));
            }
            PathStep::Children => found.extend(children(value)),
            PathStep::Descendants => add_descendants(value, 0, found)?,
            PathStep::Length => found.extend(Some(value).filter(|it| !is_scalar(it))),
        }
        Ok(())
    }
}

impl<'a> JsonPath<'a> {
    pub(crate) fn parse(path: &'a str) -> Result<JsonPath<'a>, Fault> {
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
        Ok(JsonPath {
            is_lax: mode.is_some_and(|(word, _)| word.eq_ignore_ascii_case("lax")),
            steps,
        })
    }

    /// The JSON at the path. If the path can find several values, this is an array of them. `None` for null, for a missing
    /// value, and if the text is not JSON.
    pub(super) fn find<'t>(&self, text: &'t str) -> Result<Option<Cow<'t, str>>, Fault> {
        let Some(root) = first_value(text).filter(|json| *json != "null") else { return Ok(None) };
        let (mut values, mut are_several) = (vec![root], false);
        for step in &self.steps {
            let needs_array = matches!(step, PathStep::Items(_) | PathStep::Range(..));
            let fits = values.first().is_some_and(|value| !needs_array || value.starts_with('['));
            if !fits && !are_several && !self.is_lax {
                return Ok(None);
            }
            let (mut found, mut bytes) = (Vec::new(), 0);
            for value in values {
                let known = found.len();
                step.apply(value, &mut found)?;
                bytes += found[known..].iter().map(|it| it.len()).sum::<usize>();
                if FOUND_BYTES_MAX < bytes {
                    return Err(Fault::new("the path finds more than 16 MiB of JSON"));
                }
            }
            (values, are_several) = (found, are_several || step.finds_several());
        }
        let has_length = matches!(self.steps.last(), Some(PathStep::Length));
        let mut results = values.into_iter().map(|value| match has_length {
            true => Cow::Owned(children(value).len().to_string()),
            false => Cow::Borrowed(value),
        });
        Ok(match are_several {
            true => Some(format!("[{}]", results.collect::<Vec<_>>().join(",")).into()),
            false => results.next().filter(|value| value != "null"),
        })
    }
}

fn take_step<'a>(rest: &mut &'a str) -> Option<PathStep<'a>> {
    if let Some(after) = rest.strip_prefix("..") {
        *rest = after;
        return Some(PathStep::Descendants);
    }
    let text = rest.strip_prefix('.').unwrap_or(rest);
    let Some(inner) = text.strip_prefix('[').map(str::trim_start) else {
        let name;
        (name, *rest) = text.split_at(text.find(['.', '[']).unwrap_or(text.len()));
        return match name {
            "*" => Some(PathStep::Children),
            "length()" | "size()" => rest.is_empty().then_some(PathStep::Length),
            _ => (!name.is_empty() && !name.contains('(')).then_some(PathStep::Member(name)),
        };
    };
    if let Some(quote) = inner.chars().next().filter(|it| ['\'', '"'].contains(it)) {
        let (name, after) = inner[1..].split_once(quote)?;
        *rest = after.trim_start().strip_prefix(']')?;
        return Some(PathStep::Member(name));
    }
    let positions;
    (positions, *rest) = inner.split_once(']')?;
    let number = |text: &str| text.trim().parse::<i64>().ok();
    match positions.split_once(':') {
        _ if positions.trim() == "*" => Some(PathStep::Children),
        Some((start, end)) => Some(PathStep::Range(number(start).unwrap_or(0), number(end))),
        None => positions.split(',').map(number).collect::<Option<_>>().map(PathStep::Items),
    }
}

/// The JSON value with which a text begins. Flink ignores the rest.
pub(super) fn first_value(text: &str) -> Option<&str> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<&RawValue>();
    Some(values.next()?.ok()?.get())
}

pub(super) fn is_scalar(json: &str) -> bool {
    !json.starts_with(['[', '{'])
}

pub(crate) fn items(json: &str) -> Option<Vec<&str>> {
    let items = json.starts_with('[').then(|| serde_json::from_str::<Vec<&RawValue>>(json))?;
    Some(items.ok()?.into_iter().map(RawValue::get).collect())
}

/// The members of an object, in their order.
pub(crate) fn members(json: &str) -> Option<Vec<(String, &str)>> {
    struct MemberVisitor;
    impl<'a> Visitor<'a> for MemberVisitor {
        type Value = Vec<(String, &'a str)>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }

        fn visit_map<M: MapAccess<'a>>(self, mut map: M) -> Result<Self::Value, M::Error> {
            let mut members = Vec::new();
            while let Some((key, value)) = map.next_entry::<String, &RawValue>()? {
                members.push((key, value.get()));
            }
            Ok(members)
        }
    }
    json.starts_with('{')
        .then(|| serde_json::Deserializer::from_str(json).deserialize_map(MemberVisitor).ok())?
}

fn children(json: &str) -> Vec<&str> {
    let values = || Some(members(json)?.into_iter().map(|(_, value)| value).collect());
    items(json).or_else(values).unwrap_or_default()
}

fn add_descendants<'a>(json: &'a str, depth: usize, found: &mut Vec<&'a str>) -> Result<(), Fault> {
    if DEPTH_MAX < depth {
        return Err(Fault::new(format!("the JSON is nested deeper than {DEPTH_MAX} levels")));
    }
    found.push(json);
    let mut containers = children(json).into_iter().filter(|it| !is_scalar(it));
    containers.try_for_each(|it| add_descendants(it, depth + 1, found))
}
