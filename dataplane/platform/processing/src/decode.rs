//! Makes records readable without settings, for `leat tail`, queries and searches.

use std::borrow::Cow;

use bytes::Bytes;
use json_scanner::read_escape;

use crate::kpl::{UserRecord, deaggregate};
use crate::{compression, logs};

/// The records that KPL has aggregated into this one, or else the record itself.
#[must_use]
pub fn user_records(partition_key: Bytes, data: Bytes) -> Vec<UserRecord> {
    deaggregate(&data).unwrap_or_else(|| vec![UserRecord { partition_key, data }])
}

/// Decompresses a user's record. A message of CloudWatch Logs becomes a JSON object for each of its events.
///
/// # Errors
/// A sentence, if the record is damaged or too large.
pub fn decode(data: &Bytes) -> Result<Vec<Bytes>, String> {
    let content = compression::decompress(data)?;
    logs::events(&content).unwrap_or_else(|| Ok(vec![content]))
}

/// Replaces JSON's escapes of characters beyond ASCII, such as `\u00fc`. The JSON keeps its meaning.
#[must_use]
pub fn with_readable_letters(data: &[u8]) -> Cow<'_, [u8]> {
    match str::from_utf8(data) {
        Ok(json) if json.trim_start().starts_with(['{', '[', '"']) && json.contains("\\u") => {
            unescape(json, |it| !it.is_ascii() && !it.is_control()).into_bytes().into()
        }
        _ => data.into(),
    }
}

/// Replaces JSON's escapes of some characters, wherever they are in the text.
pub(crate) fn unescape(text: &str, is_wanted: impl Fn(char) -> bool) -> String {
    let (mut out, mut rest) = (String::with_capacity(text.len()), text);
    while let Some(start) = rest.find('\\') {
        out.push_str(&rest[..start]);
        let (character, length) = read_escape(&rest.as_bytes()[start..]).unwrap_or(('\\', 1));
        match is_wanted(character) {
            true => out.push(character),
            false => out.push_str(&rest[start..start + length]),
        }
        rest = &rest[start + length..];
    }
    out + rest
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use flate2::Compression;
    use flate2::read::{GzEncoder, ZlibEncoder};

    use super::*;

    fn compressed(data: &[u8]) -> [Bytes; 3] {
        let (mut gzip, mut zlib) = (Vec::new(), Vec::new());
        GzEncoder::new(data, Compression::fast()).read_to_end(&mut gzip).unwrap();
        ZlibEncoder::new(data, Compression::fast()).read_to_end(&mut zlib).unwrap();
        [gzip, zlib, zstd::encode_all(data, 1).unwrap()].map(Bytes::from)
    }

    #[test]
    fn records_are_decompressed_unless_they_are_damaged_or_too_large() {
        let text = "the disk is full. ".repeat(20);
        for record in compressed(text.as_bytes()) {
            assert_eq!(decode(&record).unwrap(), [text.as_bytes()]);
            assert!(decode(&record.slice(..record.len() - 6)).unwrap_err().contains("not valid"));
        }
        let bomb = zstd::encode_all(&*vec![0; 17 << 20], 1).unwrap();
        assert!(decode(&bomb.into()).unwrap_err().contains("more than"));
        assert!(decode(&Bytes::from_static(b"\x04\x22\x4d\x18")).unwrap_err().contains("LZ4"));
        for plain in [&b"x^2"[..], b"HK", b"HK,1", b"80,1", b"\x08\x1d\xff", b""] {
            assert_eq!(decode(&Bytes::from_static(plain)).unwrap(), [plain]);
        }
    }

    #[test]
    fn each_event_of_cloud_watch_logs_is_a_record() {
        let message = r#"{"messageType":"DATA_MESSAGE","logGroup":"g","logEvents":[
            {"id":"1","message":"{ open"},{"id":"2","message":"{\"n\":\n1}\n"}]}"#;
        let want = [
            r#"{"logGroup":"g","messageType":"DATA_MESSAGE","id":"1","message":"{ open"}"#,
            r#"{"logGroup":"g","messageType":"DATA_MESSAGE","id":"2","message":{"n": 1}}"#,
        ];
        assert_eq!(decode(&compressed(message.as_bytes())[0]).unwrap(), want);
        for record in compressed(message.as_bytes()) {
            assert_eq!(decode(&record.repeat(2).into()).unwrap(), want.repeat(2));
        }
        assert!(decode(&message.replace("DATA_", "CONTROL_").into()).unwrap().is_empty());
    }

    #[test]
    fn only_letters_become_readable() {
        let json = br#"["M\u00FCller \ud83d\ude00 \\u00fc \" \u0022 \u009b \ud83d \u00"]"#;
        let want = r#"["Müller 😀 \\u00fc \" \u0022 \u009b \ud83d \u00"]"#;
        assert_eq!(with_readable_letters(json), want.as_bytes());
    }
}
