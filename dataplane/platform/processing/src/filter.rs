//! Decides which records a search finds.

use bytes::Bytes;
use jq::{Program, Value};
use model::UnixMillis;

use crate::{DECOMPRESSED_BYTES_MAX, GATEWAY_LIMITS_DIVISOR, gzip};

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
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
        Ok(RecordFilter { key, text: text.map(|text| text.to_lowercase()), program })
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
        let content = match data.starts_with(&GZIP_MAGIC) {
            true => gzip::decompress(data, DECOMPRESSED_BYTES_MAX)?,
            false => data.clone(),
        };
        // Binary formats, such as protobuf, contain text too.
        let contains = |text: &String| {
            content.utf8_chunks().any(|chunk| chunk.valid().to_lowercase().contains(text))
        };
        if !self.text.as_ref().is_none_or(contains) {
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

#[cfg(test)]
mod tests {
    use super::*;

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
