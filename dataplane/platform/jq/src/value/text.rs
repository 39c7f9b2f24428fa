//! Writes values as texts, like `tojson`. Supports values that do not exist in JSON, too.

use jaq_json::Num;

use super::{STRING_BYTES_MAX, Value, float};
use crate::{meter, number_text};

/// The maximum length of a value in a message.
const START_BYTES_MAX: usize = 1_000;

/// The text has reached its limit.
struct Full;

struct Text {
    bytes: Vec<u8>,
    bytes_max: usize,
}

impl Text {
    fn put(&mut self, bytes: &[u8]) -> Result<(), Full> {
        let room = self.bytes_max - self.bytes.len();
        self.bytes.extend_from_slice(&bytes[..room.min(bytes.len())]);
        if room < bytes.len() { Err(Full) } else { Ok(()) }
    }
}

pub(crate) fn to_json(value: &Value) -> Value {
    let mut text = Text { bytes: Vec::new(), bytes_max: STRING_BYTES_MAX };
    if write(value, &mut text).is_err() {
        meter::stop("the program makes a string that is too long");
    }
    Value::string(&text.bytes, true)
}

/// Returns the beginning of a value's text.
pub(crate) fn start(value: &Value) -> Vec<u8> {
    let mut text = Text { bytes: Vec::new(), bytes_max: START_BYTES_MAX };
    // An error means that the rest does not fit.
    let _ = write(value, &mut text);
    text.bytes
}

/// Writes a value. The recursion is as deep as the value is nested.
fn write(value: &Value, out: &mut Text) -> Result<(), Full> {
    meter::work(1);
    match value {
        Value::Null => out.put(b"null"),
        Value::Bool(true) => out.put(b"true"),
        Value::Bool(false) => out.put(b"false"),
        Value::Num(number @ (Num::Int(_) | Num::BigInt(_))) => {
            meter::work(meter::STEP / 4);
            out.put(number.to_string().as_bytes())
        }
        Value::Num(number) => {
            meter::work(meter::STEP / 4);
            out.put(number_text(float(number)).as_bytes())
        }
        Value::Str(string) => write_string(string.bytes(), string.is_text(), out),
        Value::Arr(array) => {
            out.put(b"[")?;
            for (index, item) in array.items().iter().enumerate() {
                if 0 < index {
                    out.put(b",")?;
                }
                write(item, out)?;
            }
            out.put(b"]")
        }
        Value::Obj(object) => {
            out.put(b"{")?;
            for (index, (name, value)) in object.fields().enumerate() {
                if 0 < index {
                    out.put(b",")?;
                }
                write(name, out)?;
                out.put(b":")?;
                write(value, out)?;
            }
            out.put(b"}")
        }
    }
}

fn write_string(bytes: &[u8], is_text: bool, out: &mut Text) -> Result<(), Full> {
    out.put(if is_text { b"\"" } else { b"b\"" })?;
    let is_special =
        |byte: u8| matches!(byte, 0..=0x1F | b'"' | b'\\' | 0x7F) || !is_text && !byte.is_ascii();
    for part in bytes.split_inclusive(|byte| is_special(*byte)) {
        // Counts the part before it is written, even if it does not fit completely.
        meter::read(part.len());
        let Some((last, before)) = part.split_last().filter(|it| is_special(*it.0)) else {
            out.put(part)?;
            continue;
        };
        out.put(before)?;
        match last {
            b'"' => out.put(b"\\\"")?,
            b'\\' => out.put(b"\\\\")?,
            b'\n' => out.put(b"\\n")?,
            b'\r' => out.put(b"\\r")?,
            b'\t' => out.put(b"\\t")?,
            0x08 => out.put(b"\\b")?,
            0x0C => out.put(b"\\f")?,
            byte if is_text => out.put(format!("\\u{byte:04x}").as_bytes())?,
            byte => out.put(format!("\\x{byte:02x}").as_bytes())?,
        }
    }
    out.put(b"\"")
}

/// Returns the positions of characters. In invalid UTF-8, each sequence that would be replaced by one character
/// counts as one.
pub(crate) fn char_starts(bytes: &[u8]) -> impl Iterator<Item = usize> + '_ {
    let mut start = 0;
    bytes.utf8_chunks().flat_map(move |chunk| {
        let at = start;
        let invalid_at = at + chunk.valid().len();
        start = invalid_at + chunk.invalid().len();
        let invalid = (!chunk.invalid().is_empty()).then_some(invalid_at);
        chunk.valid().char_indices().map(move |(index, _)| at + index).chain(invalid)
    })
}
