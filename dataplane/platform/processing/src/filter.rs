//! Decides which records a search finds.

use bytes::Bytes;
use jq::{Program, Value};
use model::UnixMillis;

use crate::decode::unescape;
use crate::{GATEWAY_LIMITS_DIVISOR, compression};

/// JSON within a string of JSON, as in logs, is escaped twice.
const ESCAPE_LEVELS_MAX: usize = 3;
/// The values of parsed JSON take many times its size.
const JSON_BYTES_MAX: usize = 1 << 20;

/// A record must meet all conditions that are set.
pub struct RecordFilter {
    key: Option<String>,
    /// In lower case.
    text: Option<String>,
    program: Option<Program>,
}

impl RecordFilter {
    /// # Errors
    /// The jq program is invalid.
    pub fn new(
        key: Option<String>,
        text: Option<String>,
        jq: Option<&str>,
    ) -> Result<RecordFilter, String> {
        let mut program = jq.map(Program::new).transpose()?;
        program.iter_mut().for_each(|program| program.divide_limits(GATEWAY_LIMITS_DIVISOR));
        Ok(RecordFilter { key, text: text.as_deref().map(fold_case), program })
    }

    /// With a jq program, it must run within [`on_deep_stack`](crate::on_deep_stack).
    ///
    /// # Errors
    /// A sentence, if it is unknown whether the record matches.
    pub fn matches(&self, key: &[u8], data: &Bytes, arrival: UnixMillis) -> Result<bool, String> {
        if self.key.as_ref().is_some_and(|wanted| wanted.as_bytes() != key) {
            return Ok(false);
        }
        if self.text.is_none() && self.program.is_none() {
            return Ok(true);
        }
        // Binary formats, such as protobuf, contain text too.
        let has_text = |bytes: &[u8]| {
            let is_within =
                |text: &String| bytes.utf8_chunks().any(|it| contains(it.valid(), text));
            self.text.as_ref().is_none_or(is_within)
        };
        let content = match compression::decompress(data) {
            Err(_) if self.program.is_none() && has_text(data) => return Ok(true),
            content => content?,
        };
        if !has_text(&content) {
            return Ok(false);
        }
        let Some(program) = &self.program else { return Ok(true) };
        if JSON_BYTES_MAX < content.len() {
            return Err(format!(
                "a search runs jq only on records of up to {JSON_BYTES_MAX} bytes"
            ));
        }
        let mut is_true = false;
        program.run(&content, arrival, |value| {
            is_true |= !matches!(value, Value::Null | Value::Bool(false));
            Ok(())
        })?;
        Ok(is_true)
    }
}

/// Ignores case, the escapes of JSON, and the doubled quotes of CSV.
fn contains(content: &str, folded: &str) -> bool {
    let is_within = |text: &str| fold_case(text).contains(folded);
    let unescaped = |text: &str| text.contains('\\').then(|| unescape(text, |_| true));
    is_within(content)
        || folded.contains('"') && is_within(&content.replace("\"\"", "\""))
        || std::iter::successors(unescaped(content), |text| unescaped(text))
            .take(ESCAPE_LEVELS_MAX)
            .any(|text| is_within(&text))
}

fn fold_case(text: &str) -> String {
    let lower = text.to_lowercase();
    // The lower case of Σ depends on the next letter.
    if lower.is_ascii() { lower } else { lower.replace('ς', "σ") }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// `style` chooses among the ways in which JSON can write a character.
    fn escaped((character, style): &(char, u8)) -> String {
        let text = character.to_string();
        match style {
            0 => text.encode_utf16().map(|unit| format!("\\u{unit:04x}")).collect(),
            1 => text.encode_utf16().map(|unit| format!("\\u{unit:04X}")).collect(),
            2 if *character == '/' => "\\/".to_owned(),
            _ => {
                let json = serde_json::Value::from(text).to_string();
                json[1..json.len() - 1].to_owned()
            }
        }
    }

    fn finds(text: &str, data: &str) -> bool {
        let filter = RecordFilter::new(None, Some(text.to_owned()), None).unwrap();
        filter.matches(b"", &data.to_owned().into(), UnixMillis(0)).unwrap()
    }

    proptest! {
        #[test]
        fn a_text_is_found_however_json_escapes_it(
            characters in prop::collection::vec((any::<char>(), 0..4_u8), 1..12),
        ) {
            let text: String = characters.iter().map(|(character, _)| character).collect();
            let json = format!(r#"{{"a": "x{}y"}}"#, String::from_iter(characters.iter().map(escaped)));
            let nested = serde_json::Value::from(&*json).to_string();
            prop_assert!(finds(&text, &json) && finds(&text, &nested));
            prop_assert!(!finds(&(text + "absent"), &json));
        }
    }

    #[test]
    fn quotes_of_csv_and_a_final_sigma_hide_nothing() {
        assert!(finds(r#"say "hi""#, r#"1,"say ""hi""""#) && finds("ΟΔΟΣ", "οδοστρωτήρας"));
    }

    #[test]
    fn all_conditions_must_hold() {
        let matches = |key: Option<&str>, text: Option<&str>, jq, data: &'static str| {
            let filter = RecordFilter::new(key.map(Into::into), text.map(Into::into), jq).unwrap();
            jq::on_deep_stack(|| filter.matches(b"zoe", &data.into(), UnixMillis(0))).unwrap()
        };
        let order = r#"{"item": "ÄPFEL", "price": 3}"#;
        assert_eq!(matches(Some("zoe"), Some("äpfel"), Some(".price > 2"), order), Ok(true));
        assert_eq!(matches(Some("Zoe"), None, None, order), Ok(false));
        assert_eq!(matches(None, Some("pear"), Some(".price > 2"), order), Ok(false));
        for (jq, want) in [(".absent", false), ("select(.price == 3)", true), ("empty", false)] {
            assert_eq!(matches(None, None, Some(jq), order), Ok(want), "{jq}");
        }
        assert!(matches(None, None, Some(".price"), "text").unwrap_err().contains("JSON"));
        assert!(matches(None, None, Some("def f: f; f"), order).is_err());
    }
}
