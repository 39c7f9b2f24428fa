//! Pages of lists, which several operations return.

use aws_protocol::ApiError;
use aws_service::invalid_argument;
use serde_json::{Value, json};

const LENGTH_DEFAULT: usize = 50;

/// A response with a page of a list, which is its member `name`. The entries have unique keys, and the token of the next page
/// is the last key of this one.
pub(super) fn page(
    name: &str,
    mut all: Vec<(String, Value)>,
    limit: Option<i64>,
    token: Option<&String>,
) -> Value {
    if let Some(last) = token {
        let at = all.iter().position(|(key, _)| key == last);
        all.drain(..at.map_or(all.len(), |at| at + 1));
    }
    let limit = limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(LENGTH_DEFAULT);
    let next = (limit < all.len()).then(|| all[limit - 1].0.clone());
    all.truncate(limit);
    let entries: Vec<Value> = all.into_iter().map(|(_, entry)| entry).collect();
    let mut output = json!({ name: entries });
    if let Some(next) = next {
        output["NextToken"] = next.into();
    }
    output
}

/// The entries whose members have the given values. A request can give at most one.
pub(super) fn filter(
    mut all: Vec<(String, Value)>,
    filters: &[(&str, Option<String>)],
) -> Result<Vec<(String, Value)>, ApiError> {
    let mut given = filters.iter().filter_map(|(member, value)| Some((*member, value.as_ref()?)));
    match (given.next(), given.next()) {
        (Some((one, _)), Some((other, _))) => {
            return Err(invalid_argument(format!("Specify {one} or {other}, not both.")));
        }
        (Some((member, value)), None) => all.retain(|(_, entry)| entry[member] == **value),
        (None, _) => {}
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_have_all_entries_once() {
        let all: Vec<_> = (0..5).map(|number| (format!("key-{number}"), json!(number))).collect();
        let mut pages = Vec::new();
        let mut token = None;
        loop {
            let page = page("Entries", all.clone(), Some(2), token.as_ref());
            pages.push(page["Entries"].to_string());
            token = page["NextToken"].as_str().map(str::to_owned);
            if token.is_none() {
                break;
            }
        }
        assert_eq!(pages, ["[0,1]", "[2,3]", "[4]"]);
    }
}
