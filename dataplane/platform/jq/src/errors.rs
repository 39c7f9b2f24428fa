//! The texts of errors, which programs can catch. They are those of jq 1.6.

use std::fmt::Display;

use super::value::{Error, Value, text};

/// The maximum length of a value in these texts.
const VALUE_BYTES_MAX: usize = 14;

impl Value {
    pub(super) fn type_name(&self) -> &'static str {
        match self {
            Value::Null => "null",
            Value::Bool(_) => "boolean",
            Value::Num(_) => "number",
            Value::Str(_) => "string",
            Value::Arr(_) => "array",
            Value::Obj(_) => "object",
        }
    }

    /// Returns the type and the beginning of the value, such as `number (5)`.
    pub(super) fn described(&self) -> String {
        let mut start = String::from_utf8_lossy(&text::start(self)).into_owned();
        if VALUE_BYTES_MAX < start.len() {
            start.truncate(start.floor_char_boundary(VALUE_BYTES_MAX - 3));
            start.push_str("...");
        }
        format!("{} ({start})", self.type_name())
    }
}

/// Returns the error `VALUE PROBLEM`, such as `number (5) has no keys`.
pub(super) fn about(value: &Value, problem: impl Display) -> Error {
    Error::str(format_args!("{} {problem}", value.described()))
}

/// Returns the error `LEFT and RIGHT PROBLEM`, such as `null (null) and number (2) cannot be multiplied`.
pub(super) fn about_both(left: &Value, right: &Value, problem: &str) -> Error {
    let (left, right) = (left.described(), right.described());
    Error::str(format_args!("{left} and {right} {problem}"))
}

pub(super) fn cannot_index(value: &Value, index: &Value) -> Error {
    let value = value.type_name();
    match index.as_text() {
        Some(name) => {
            let name = String::from_utf8_lossy(name);
            Error::str(format_args!("Cannot index {value} with string \"{name}\""))
        }
        None => Error::str(format_args!("Cannot index {value} with {}", index.type_name())),
    }
}

pub(super) fn cannot_iterate(value: &Value) -> Error {
    Error::str(format_args!("Cannot iterate over {}", value.described()))
}
