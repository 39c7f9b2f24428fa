//! Finds the fields of conditions in JSON. It builds no tree, which could need 80 times the memory of the record.

use std::borrow::Cow;
use std::fmt;

use serde::Deserializer;
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

use super::matcher::Matcher;
use super::pattern::{Condition, PATH_PARTS_MAX};

/// Room for an array at each level of a path. Deeper values count as absent.
const DEPTH_MAX: usize = 2 * PATH_PARTS_MAX;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Finding {
    Absent,
    Different,
    Matching,
}

/// A condition on the way down to its field.
#[derive(Clone, Copy)]
struct Search<'a> {
    /// The rest of the path; `None` at the field.
    rest: Option<&'a str>,
    matchers: &'a [Matcher],
}

impl<'a> Search<'a> {
    fn enter(self, name: &str) -> Option<Search<'a>> {
        let rest = match self.rest?.strip_prefix(name)? {
            "" => None,
            rest => Some(rest.strip_prefix('.')?),
        };
        Some(Search { rest, ..self })
    }
}

/// True if the member `name` of a record meets those conditions that are about it. `json` is `None` if it is not JSON.
pub(super) fn meets(conditions: &[Condition], name: &str, json: Option<&RawValue>) -> bool {
    let searches = conditions
        .iter()
        .filter_map(|it| Search { rest: Some(&it.path), matchers: &it.matchers }.enter(name));
    let searches = Vec::from_iter(searches);
    searches.is_empty() || json.is_some_and(|json| are_met(&searches, &find(&searches, json, 0)))
}

fn are_met(searches: &[Search<'_>], findings: &[Finding]) -> bool {
    searches.iter().zip(findings).all(|(search, finding)| match finding {
        Finding::Absent => search.matchers.iter().any(|it| matches!(it, Matcher::Exists(false))),
        Finding::Different => false,
        Finding::Matching => true,
    })
}

/// Returns a finding for each search.
fn find(searches: &[Search<'_>], json: &RawValue, depth: usize) -> Vec<Finding> {
    if searches.is_empty() || DEPTH_MAX < depth {
        return vec![Finding::Absent; searches.len()];
    }
    if json.get().starts_with(['{', '[']) {
        return json
            .deserialize_any(Container { searches, depth: depth + 1 })
            .expect("a RawValue is valid JSON");
    }
    // A number out of range, or half of a surrogate pair, exists and equals nothing.
    let value = serde_json::from_str(json.get()).unwrap_or(Value::Array(Vec::new()));
    let finding = |search: &Search<'_>| match search.rest {
        Some(_) => Finding::Absent,
        None if search.matchers.iter().any(|it| it.matches(&value)) => Finding::Matching,
        None => Finding::Different,
    };
    searches.iter().map(finding).collect()
}

struct Container<'a> {
    searches: &'a [Search<'a>],
    depth: usize,
}

impl<'de> Visitor<'de> for Container<'_> {
    type Value = Vec<Finding>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Vec<Finding>, A::Error> {
        let mut findings = vec![Finding::Absent; self.searches.len()];
        while let Some((name, member)) = members.next_entry::<&RawValue, &RawValue>()? {
            let Some(name) = unquoted(name.get()) else { continue };
            let entered = self
                .searches
                .iter()
                .enumerate()
                .filter_map(|(at, it)| Some((at, it.enter(&name)?)));
            let (indexes, inner): (Vec<_>, Vec<_>) = entered.unzip();
            for (at, found) in indexes.into_iter().zip(find(&inner, member, self.depth)) {
                findings[at] = findings[at].max(found);
            }
        }
        Ok(findings)
    }

    /// One element has to meet all conditions.
    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Vec<Finding>, A::Error> {
        let mut findings = vec![Finding::Absent; self.searches.len()];
        while let Some(element) = elements.next_element()? {
            if findings.contains(&Finding::Matching) {
                continue;
            }
            let found = find(self.searches, element, self.depth);
            if found.contains(&Finding::Matching) && are_met(self.searches, &found) {
                findings = found;
            } else {
                let present =
                    findings.iter_mut().zip(found).filter(|(_, found)| *found != Finding::Absent);
                present.for_each(|(finding, _)| *finding = Finding::Different);
            }
        }
        Ok(findings)
    }
}

fn unquoted(json: &str) -> Option<Cow<'_, str>> {
    if json.contains('\\') {
        serde_json::from_str(json).ok()
    } else {
        Some(json.trim_matches('"').into())
    }
}
