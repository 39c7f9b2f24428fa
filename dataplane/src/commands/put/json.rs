//! Checks lines of JSON, and finds their keys.

use anyhow::{anyhow, bail};
use json_scanner::{Scalar, Scanner, SyntaxError};

/// Checks that the line is one JSON value.
pub(super) fn check(line: &str) -> anyhow::Result<()> {
    let mut scanner = Scanner::new(line);
    let checked = scanner.skip(&mut String::new()).and_then(|()| match scanner.peek() {
        None => Ok(()),
        Some(_) => Err(scanner.error("expected the end of the line")),
    });
    checked.map_err(|SyntaxError { position, what }| {
        anyhow!(
            "invalid JSON at byte {}: {what}; each line needs one whole value, as `jq -c .` writes it",
            position + 1
        )
    })
}

/// The text of a member in valid JSON. Numbers keep their digits. `path` is a name, or names with dots between them.
pub(super) fn key(json: &str, path: &str) -> anyhow::Result<Option<String>> {
    let mut scratch = String::new();
    match member(json, path).map(|value| Scanner::new(value).scalar(&mut scratch)) {
        Some(Ok(Scalar::String(text) | Scalar::Number(text))) => Ok(Some(text.to_owned())),
        Some(Ok(Scalar::Bool(value))) => Ok(Some(value.to_string())),
        Some(Ok(Scalar::Nested(_))) => {
            bail!(
                "{path} is an object or an array; name a member with a text or a number, as in {path}.id"
            )
        }
        _ => Ok(None),
    }
}

fn member<'a>(json: &'a str, path: &str) -> Option<&'a str> {
    let (mut scanner, mut scratch) = (Scanner::new(json), String::new());
    scanner.peek().filter(|first| *first == b'{')?;
    scanner.enter().ok()?;
    let (mut found, mut is_first) = (None, true);
    while scanner.next_part(b'}', std::mem::take(&mut is_first)).ok()? {
        let rest = path.strip_prefix(scanner.string(&mut scratch).ok()?);
        scanner.expect(b':', "expected :").ok()?;
        let start = scanner.position();
        scanner.skip(&mut scratch).ok()?;
        let value = &json[start..scanner.position()];
        found = match rest {
            Some("") => Some(value),
            Some(rest) => found.or_else(|| member(value, rest.strip_prefix('.')?)),
            None => found,
        };
    }
    found
}
