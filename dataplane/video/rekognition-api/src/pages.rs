//! The pages of lists. A token is the key of the last item, so that changes between two pages lose no item.

use serde_json::{Value, json};

const ITEMS_DEFAULT: usize = 1_000;

/// Sorts the items, and lets `output` describe one page of them.
pub(crate) fn page<T>(
    mut items: Vec<T>,
    key: fn(&T) -> &str,
    (token, limit): (Option<&str>, Option<i64>),
    output: impl FnOnce(&[T]) -> Value,
) -> Value {
    items.retain(|item| token < Some(key(item)));
    items.sort_by(|a, b| key(a).cmp(key(b)));
    let limit = limit.filter(|limit| 0 < *limit).map_or(ITEMS_DEFAULT, |limit| limit as usize);
    let mut output = output(&items[..limit.min(items.len())]);
    if limit < items.len() {
        output["NextToken"] = json!(key(&items[limit - 1]));
    }
    output
}
