//! Turns rows of CSV into JSON objects.

use std::collections::BTreeSet;

use analytics::UniqueNames;
use serde_json::Value;

use super::json;

#[derive(Default)]
pub(super) struct JsonRows {
    /// As JSON strings.
    names: Vec<String>,
    /// The columns that have had a text. Their numbers are strings too.
    text_columns: BTreeSet<usize>,
}

impl JsonRows {
    pub(super) fn convert(&mut self, header: &[String], values: &[String]) -> Vec<u8> {
        if self.names.is_empty() {
            let mut unique = UniqueNames::default();
            let names = header.iter().enumerate().map(|(at, name)| match name.trim() {
                "" => format!("column{at}"),
                name => name.to_owned(),
            });
            self.names = names.map(|name| Value::from(unique.add(name)).to_string()).collect();
        }
        let members = self.names.iter().zip(values).enumerate().map(|(at, (name, value))| {
            let literal = literal(value.trim())
                .filter(|_| value.is_empty() || !self.text_columns.contains(&at));
            let json = literal.unwrap_or_else(|| {
                self.text_columns.insert(at);
                Value::from(value.as_str()).to_string()
            });
            format!("{name}:{json}")
        });
        format!("{{{}}}", Vec::from_iter(members).join(",")).into_bytes()
    }
}

/// The JSON for a value that is no text. Numbers keep their digits, and `007` is a text.
fn literal(value: &str) -> Option<String> {
    let (sign, digits) = value.split_at(usize::from(value.starts_with('-')));
    let json = match digits.as_bytes() {
        _ if value.is_empty() => "null".to_owned(),
        [b'0'..=b'9', ..] => value.to_owned(),
        [b'.', ..] => format!("{sign}0{digits}"),
        _ => value.to_ascii_lowercase().parse::<bool>().ok()?.to_string(),
    };
    json::check(&json).is_ok().then_some(json)
}
