//! Decodes text files in the encodings that editors and shells write.

use std::borrow::Cow;

const UTF_32: &str = "the file is encoded in UTF-32; save it as UTF-8";
const UTF_16_UNMARKED: &str =
    "the file is encoded in UTF-16 without a byte-order mark; save it as UTF-8";
const UTF_16_DAMAGED: &str = "the file is not valid UTF-16; save it as UTF-8";

/// Decodes UTF-8, and UTF-16 with a byte-order mark, which Windows PowerShell writes for `>`. The error says what to
/// do.
pub(super) fn decode(file: &[u8]) -> Result<Cow<'_, str>, String> {
    match file {
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => Err(UTF_32.to_owned()),
        [0xff, 0xfe, text @ ..] => decode_utf16(text, u16::from_le_bytes).map(Cow::Owned),
        [0xfe, 0xff, text @ ..] => decode_utf16(text, u16::from_be_bytes).map(Cow::Owned),
        _ => decode_utf8(file.strip_prefix(b"\xef\xbb\xbf").unwrap_or(file)).map(Cow::Borrowed),
    }
}

fn decode_utf16(text: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    let (pairs, rest) = text.as_chunks::<2>();
    let units: Vec<u16> = pairs.iter().map(|pair| unit(*pair)).collect();
    match String::from_utf16(&units) {
        Ok(text) if rest.is_empty() => Ok(text),
        _ => Err(UTF_16_DAMAGED.to_owned()),
    }
}

fn decode_utf8(text: &[u8]) -> Result<&str, String> {
    let decoded = str::from_utf8(text).map_err(|error| {
        let before = &text[..error.valid_up_to()];
        let line = 1 + before.iter().filter(|byte| **byte == b'\n').count();
        format!("line {line}: the text is not encoded in UTF-8; save the file as UTF-8")
    })?;
    if decoded.contains('\0') {
        return Err(UTF_16_UNMARKED.to_owned());
    }
    Ok(decoded)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn files_with_a_byte_order_mark_are_decoded() {
        let text = "name: Zürich 🚲\r\n";
        let marked = format!("\u{feff}{text}");
        for file in [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            utf16(&marked, u16::to_le_bytes),
            utf16(&marked, u16::to_be_bytes),
        ] {
            assert_eq!(decode(&file).unwrap(), text);
        }
    }

    #[test]
    fn other_encodings_are_named() {
        let mut half = utf16("\u{feff}name", u16::to_le_bytes);
        half.pop();
        for (file, want) in [
            (b"a: 1\nname: Z\xfcrich\n".to_vec(), "line 2: the text is not encoded in UTF-8"),
            (utf16("name: a", u16::to_le_bytes), "encoded in UTF-16 without a byte-order mark"),
            (utf16("name: a", u16::to_be_bytes), "encoded in UTF-16 without a byte-order mark"),
            (vec![0xff, 0xfe, 0, 0, b'a', 0, 0, 0], "encoded in UTF-32"),
            (half, "not valid UTF-16"),
        ] {
            let error = decode(&file).unwrap_err();
            assert!(error.contains(want) && error.ends_with("as UTF-8"), "{error}");
        }
    }
}
