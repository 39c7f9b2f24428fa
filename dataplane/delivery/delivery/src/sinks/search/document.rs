//! What the records of a batch do to documents.

use std::collections::HashMap;

use bytes::Bytes;
use serde_json::value::RawValue;

use super::address::hashed_id;
use super::request::check;
use crate::destination::Failure;
use crate::sinks::changelog::Change;

/// A longer id, or an empty one, makes the cluster refuse the whole request.
const ID_BYTES_MAX: usize = 512;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Document {
    /// The id that the keys of a changed row have.
    pub(super) id: Option<String>,
    /// `None` deletes the document.
    pub(super) source: Option<Bytes>,
}

impl Document {
    /// `keys` is `Some` if the record is a change event.
    pub(super) fn of(record: &Bytes, keys: Option<&[String]>) -> Result<Document, Failure> {
        check(record)?;
        let Some(keys) = keys else {
            return Ok(Document { id: None, source: Some(record.clone()) });
        };
        let malformed = |why: &str| Failure::new("OS.MalformedData", why);
        let Change { row, is_delete } = Change::parse(record).map_err(malformed)?;
        let id = id_of(&row, keys).map_err(|key| {
            malformed(&format!("The row has no value for {key}, which is one of uniqueKeys."))
        })?;
        Ok(Document { id: Some(id), source: (!is_delete).then_some(row) })
    }
}

/// The value of the only key, or a JSON array with those of several. The error is a key without a value.
fn id_of<'a>(row: &[u8], keys: &'a [String]) -> Result<String, &'a str> {
    let members: HashMap<String, &RawValue> = serde_json::from_slice(row).unwrap_or_default();
    let value = |key: &'a String| {
        members.get(key).map(|value| value.get()).filter(|json| *json != "null").ok_or(key.as_str())
    };
    let values = keys.iter().map(value).collect::<Result<Vec<&str>, &str>>()?;
    // The same text can be written with different escapes.
    let text = |json: &str| serde_json::from_str::<String>(json).ok();
    let quoted = |json: &&str| {
        text(json).map_or((*json).to_owned(), |it| serde_json::Value::from(it).to_string())
    };
    let id = match values[..] {
        [only] => text(only).unwrap_or_else(|| only.to_owned()),
        _ => format!("[{}]", Vec::from_iter(values.iter().map(quoted)).join(",")),
    };
    Ok(if (1..=ID_BYTES_MAX).contains(&id.len()) { id } else { hashed_id(&id) })
}

/// Removes the changes that a later one replaces. A retry of one of them could otherwise undo the later one.
pub(super) fn keep_last_changes(documents: &mut Vec<(usize, Document)>) {
    let ids = documents.iter().filter_map(|(at, document)| Some((document.id.clone()?, *at)));
    let last: HashMap<String, usize> = ids.collect();
    documents.retain(|(at, document)| document.id.as_ref().is_none_or(|id| last[id] == *at));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_keys_of_a_row_are_its_id() {
        let long = "x".repeat(ID_BYTES_MAX + 1);
        let row =
            format!(r#"{{"s": "\u00e9", "n": 1.50, "none": null, "empty": "", "long": "{long}"}}"#);
        let id = |keys: &str| {
            let keys: Vec<String> = keys.split(' ').map(str::to_owned).collect();
            id_of(row.as_bytes(), &keys).unwrap_or_else(|key| format!("no {key}"))
        };
        let found = ["s", "n", "n s", "s none", "other", "empty", "long"].map(id);
        assert_eq!(
            found,
            [
                "é",
                "1.50",
                r#"[1.50,"é"]"#,
                "no none",
                "no other",
                &hashed_id(""),
                &hashed_id(&long)
            ]
        );
    }
}
