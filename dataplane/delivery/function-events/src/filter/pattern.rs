//! Parses a pattern into alternatives without `$or`.

use std::sync::Arc;

use serde_json::Value;

use super::matcher::Matcher;

pub(super) const DATA: &str = "data";
pub(super) const PARTITION_KEY: &str = "partitionKey";
/// Each alternative reads the record once.
const ALTERNATIVES_MAX: usize = 100;
pub(super) const PATH_PARTS_MAX: usize = 32;

/// A field, of which any matcher has to match.
#[derive(Clone, Debug)]
pub(super) struct Condition {
    /// The names, joined by dots. As in EventBridge, a dot in a name means the same as nesting.
    pub(super) path: Arc<str>,
    pub(super) matchers: Arc<[Matcher]>,
}

type Alternatives = Vec<Vec<Condition>>;

pub(super) fn parse(text: &str) -> Result<Alternatives, String> {
    let pattern = serde_json::from_str(text).map_err(|error| format!("is not JSON: {error}"))?;
    of_object("", &pattern)
}

/// `prefix` is empty, or ends with a dot.
fn of_object(prefix: &str, pattern: &Value) -> Result<Alternatives, String> {
    let members = pattern.as_object().filter(|members| !members.is_empty());
    let members =
        members.ok_or_else(|| format!("has {pattern} in the place of an object with fields"))?;
    let mut all: Alternatives = vec![Vec::new()];
    for (name, value) in members {
        let path = format!("{prefix}{name}");
        let of_member = match value {
            Value::Array(list) if list.is_empty() => {
                return Err(format!("{path} is an empty list, which nothing matches"));
            }
            Value::Array(branches) if name == "$or" => branches
                .iter()
                .map(|branch| of_object(prefix, branch))
                .collect::<Result<Vec<_>, _>>()?
                .concat(),
            Value::Array(list) => vec![vec![condition(&path, list)?]],
            Value::Object(_) => of_object(&format!("{path}."), value)?,
            _ => return Err(format!("{path} needs a list, as in [{value}]")),
        };
        if ALTERNATIVES_MAX < all.len() * of_member.len() {
            return Err(format!("has more than {ALTERNATIVES_MAX} combinations of $or"));
        }
        all = all
            .iter()
            .flat_map(|before| of_member.iter().map(|added| [&before[..], added].concat()))
            .collect();
    }
    Ok(all)
}

fn condition(path: &str, list: &[Value]) -> Result<Condition, String> {
    // A pattern for another member would drop every record.
    if path != PARTITION_KEY && path.split_once('.').is_none_or(|(first, _)| first != DATA) {
        return Err(format!(
            r#"{path} is neither {PARTITION_KEY} nor a field in {DATA}, as in {{"{DATA}": {{"kind": ["purchase"]}}}}"#
        ));
    }
    if PATH_PARTS_MAX < path.split('.').count() {
        return Err(format!("has more than {PATH_PARTS_MAX} levels"));
    }
    let matchers = list
        .iter()
        .map(|value| Matcher::parse(value).map_err(|what| format!("{path}: {value} {what}")));
    Ok(Condition { path: path.into(), matchers: matchers.collect::<Result<_, _>>()? })
}
