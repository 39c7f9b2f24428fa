//! The text of values in string columns.

use crate::dialect::{Dialect, lower_case};
use json_scanner::{Scalar, Scanner};

/// Appends the text of a value. Returns `None`, and appends nothing, if the value cannot be a text.
pub(crate) fn push_text(scalar: Scalar<'_>, dialect: &Dialect, out: &mut Vec<u8>) -> Option<()> {
    let text = match scalar {
        Scalar::String(text) | Scalar::Number(text) => text,
        Scalar::Bool(true) => "true",
        Scalar::Bool(false) => "false",
        Scalar::Nested(text) if dialect.is_table => text,
        Scalar::Nested(text) if dialect.is_open_x => {
            push_nested(text, dialect.lowers_keys, out);
            return Some(());
        }
        Scalar::Nested(_) | Scalar::Null => return None,
    };
    out.extend_from_slice(text.as_bytes());
    Some(())
}

/// Appends an object or an array, which is valid JSON, as the OpenX SerDe writes it: without spaces, and with
/// keys in lower case unless they are case-sensitive.
fn push_nested(json: &str, lowers_keys: bool, out: &mut Vec<u8>) {
    let mut rest = json;
    while let Some(start) = rest.find('"') {
        push_without_spaces(&rest[..start], out);
        let string_and_rest = &rest[start..];
        let (string, after) = string_and_rest.split_at(string_bytes(string_and_rest));
        if lowers_keys && after.trim_ascii_start().starts_with(':') {
            push_lowered(string, out);
        } else {
            out.extend_from_slice(string.as_bytes());
        }
        rest = after;
    }
    push_without_spaces(rest, out);
}

fn push_without_spaces(json: &str, out: &mut Vec<u8>) {
    out.extend(json.bytes().filter(|byte| !byte.is_ascii_whitespace()));
}

/// Returns the length of the string at the beginning of `json`, with its quotes.
fn string_bytes(json: &str) -> usize {
    let bytes = json.as_bytes();
    let mut at = 1;
    while let Some(byte) = bytes.get(at) {
        match byte {
            b'"' => return at + 1,
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
    bytes.len()
}

/// Appends a string, which is in quotes, in lower case.
fn push_lowered(quoted: &str, out: &mut Vec<u8>) {
    if !quoted.contains('\\') {
        out.extend_from_slice(lower_case(quoted).as_bytes());
        return;
    }
    // An escape can be a letter.
    let mut scratch = String::new();
    let key = Scanner::new(quoted).string(&mut scratch).expect("the string is valid");
    out.push(b'"');
    for character in lower_case(key).chars() {
        match character {
            '"' | '\\' => out.extend([b'\\', character as u8]),
            '\0'..='\u{1f}' => out.extend(format!("\\u{:04x}", u32::from(character)).bytes()),
            _ => out.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    out.push(b'"');
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn nested(json: &str, lowers_keys: bool) -> String {
        let mut out = Vec::new();
        push_nested(json, lowers_keys, &mut out);
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn keys_at_any_depth_are_in_lower_case() {
        let json = r#"{ "UserId" : {"Kind":"A B", "Größe": [1.50, {"X":"Y:Z"}]},"e":"","F":null}"#;
        assert_eq!(
            nested(json, true),
            r#"{"userid":{"kind":"A B","größe":[1.50,{"x":"Y:Z"}]},"e":"","f":null}"#
        );
        assert_eq!(
            nested(json, false),
            r#"{"UserId":{"Kind":"A B","Größe":[1.50,{"X":"Y:Z"}]},"e":"","F":null}"#
        );
    }

    #[test]
    fn escapes_in_keys_are_letters_or_remain() {
        let json = r#"["\u00C9\"", {"\u00C9A\"\\\n" : "\u00C9\"\\"}]"#;
        assert_eq!(nested(json, true), r#"["\u00C9\"",{"éa\"\\\u000a":"\u00C9\"\\"}]"#);
    }

    /// Lowers all keys. Serde's map also removes spaces.
    fn lowered(value: serde_json::Value) -> serde_json::Value {
        match value {
            serde_json::Value::Array(items) => items.into_iter().map(lowered).collect(),
            serde_json::Value::Object(fields) => fields
                .into_iter()
                .map(|(key, value)| (key.to_lowercase(), lowered(value)))
                .collect(),
            other => other,
        }
    }

    proptest! {
        #[test]
        fn only_keys_change(
            fields in proptest::collection::btree_map("[a-zÄ\"\\\\\n\t:{} ]{0,6}", "\\PC{0,8}", 0..6),
        ) {
            let value = serde_json::json!([{"Inner": fields}, fields]);
            for text in [value.to_string(), format!("{value:#}")] {
                let found: serde_json::Value = serde_json::from_str(&nested(&text, true)).unwrap();
                prop_assert_eq!(&found, &lowered(value.clone()));
                let found: serde_json::Value = serde_json::from_str(&nested(&text, false)).unwrap();
                prop_assert_eq!(&found, &value);
            }
        }
    }
}
