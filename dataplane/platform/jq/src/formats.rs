//! Encodings that jq has in a variant of its own.

use std::fmt::Write as _;

use super::errors::about;
use super::value::{Value, ValueR};

/// Encodes all characters but letters, digits and `-_.!~*'()`.
pub(super) fn uri(value: &Value) -> ValueR {
    let bytes = value.as_text().unwrap_or_default();
    let mut out = String::with_capacity(bytes.len() * 3);
    for byte in bytes {
        if byte.is_ascii_alphanumeric() || b"-_.!~*'()".contains(byte) {
            out.push(char::from(*byte));
        } else {
            let _ = write!(out, "%{byte:02X}");
        }
    }
    Ok(Value::text(&out))
}

/// Decodes base64 up to the first `=`, which can be missing.
pub(super) fn from_base64(value: &Value) -> ValueR {
    let bytes = value.as_text().unwrap_or_default();
    let end = bytes.iter().position(|byte| *byte == b'=').unwrap_or(bytes.len());
    let digits = &bytes[..end];
    if digits.len() % 4 == 1 {
        return Err(about(value, "trailing base64 byte found"));
    }
    let mut out = Vec::with_capacity(digits.len() / 4 * 3 + 2);
    for group in digits.chunks(4) {
        let mut bits = 0_u32;
        for digit in group {
            let Some(digit) = base64_digit(*digit) else {
                return Err(about(value, "is not valid base64 data"));
            };
            bits = bits << 6 | digit;
        }
        bits <<= 6 * (4 - group.len());
        let [_, decoded @ ..] = bits.to_be_bytes();
        out.extend_from_slice(&decoded[..group.len() - 1]);
    }
    Ok(Value::text(&String::from_utf8_lossy(&out)))
}

fn base64_digit(byte: u8) -> Option<u32> {
    let (start, first) = match byte {
        b'A'..=b'Z' => (b'A', 0),
        b'a'..=b'z' => (b'a', 26),
        b'0'..=b'9' => (b'0', 52),
        b'+' => (b'+', 62),
        b'/' => (b'/', 63),
        _ => return None,
    };
    Some(u32::from(byte - start) + first)
}
