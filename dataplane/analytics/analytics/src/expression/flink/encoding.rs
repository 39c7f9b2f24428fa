//! Functions between texts, bytes and codes, and hash functions.

use std::fmt::Write;

use base64_simd::STANDARD;
use md5::{Digest, Md5};
use sha1::Sha1;
use sha2::{Sha224, Sha256, Sha384, Sha512};

use super::strict_functions;
use crate::expression::{Fault, quoted};

strict_functions! {
    /// The first byte of the UTF-8, with a sign as in Java.
    ASCII(text: texts) -> collect_longs Some(text.bytes().next().map_or(0, |it| it.cast_signed().into()));
    CHR(code: longs) -> collect_texts {
        Some(u8::try_from(code % 256).ok().filter(|_| 0 <= code).map(char::from).into_iter().collect())
    };
    BIN(number: longs) -> collect_texts Some(format!("{number:b}"));
    HEX(number: longs) -> collect_texts Some(format!("{number:X}"));
    HEX_OF_TEXT(text: texts) -> collect_texts Some(hex(text.as_bytes()).to_uppercase());
    TO_BASE64(bytes: bytes) -> collect_texts Some(STANDARD.encode_to_string(bytes));
    FROM_BASE64(text: texts) -> collect_texts {
        // The padding is optional, but white space is not allowed.
        let bytes = base64_simd::forgiving_decode_to_vec(text.as_bytes()).ok();
        let bytes = bytes.filter(|_| !text.contains(char::is_whitespace));
        let bytes = bytes.ok_or_else(|| Fault::new(format!("{} is not Base64", quoted(text))))?;
        Some(String::from_utf8_lossy(&bytes).into_owned())
    };
    ENCODE(text: texts, charset: texts) -> collect_bytes Some(Charset::find(charset)?.encode(text));
    DECODE(bytes: bytes, charset: texts) -> collect_texts Some(Charset::find(charset)?.decode(bytes));
    MD5(text: texts) -> collect_texts Some(hex(&Md5::digest(text)));
    SHA1(text: texts) -> collect_texts Some(hex(&Sha1::digest(text)));
    SHA2(text: texts, bits: longs) -> collect_texts {
        Some(match bits {
            224 => hex(&Sha224::digest(text)),
            256 => hex(&Sha256::digest(text)),
            384 => hex(&Sha384::digest(text)),
            512 => hex(&Sha512::digest(text)),
            _ => return Err(Fault::new("SHA2 has the lengths 224, 256, 384 and 512")),
        })
    };
}

fn hex(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(2 * bytes.len());
    bytes
        .iter()
        .for_each(|byte| write!(text, "{byte:02x}").expect("writing to memory cannot fail"));
    text
}

/// The character sets that Flink's manual lists.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Charset {
    /// One byte for each character up to this one.
    Limited(char),
    Utf8,
    /// Big-endian after a byte order mark.
    Utf16,
    Utf16BigEndian,
    Utf16LittleEndian,
}

impl Charset {
    fn find(name: &str) -> Result<Charset, Fault> {
        Ok(match name.to_ascii_uppercase().as_str() {
            "US-ASCII" | "ASCII" => Charset::Limited('\u{7f}'),
            "ISO-8859-1" | "LATIN1" => Charset::Limited('\u{ff}'),
            "UTF-8" | "UTF8" => Charset::Utf8,
            "UTF-16" => Charset::Utf16,
            "UTF-16BE" => Charset::Utf16BigEndian,
            "UTF-16LE" => Charset::Utf16LittleEndian,
            _ => {
                let known = "US-ASCII, ISO-8859-1, UTF-8, UTF-16, UTF-16BE and UTF-16LE";
                return Err(Fault::new(format!(
                    "{} is none of the character sets {known}",
                    quoted(name)
                )));
            }
        })
    }

    fn encode(self, text: &str) -> Vec<u8> {
        let mark = (self == Charset::Utf16 && !text.is_empty()).then_some(0xfeff);
        let units = mark.into_iter().chain(text.encode_utf16());
        match self {
            Charset::Limited(last) => {
                text.chars().map(|it| if it <= last { it as u8 } else { b'?' }).collect()
            }
            Charset::Utf8 => text.as_bytes().to_vec(),
            Charset::Utf16 | Charset::Utf16BigEndian => units.flat_map(u16::to_be_bytes).collect(),
            Charset::Utf16LittleEndian => units.flat_map(u16::to_le_bytes).collect(),
        }
    }

    fn decode(self, bytes: &[u8]) -> String {
        let (bytes, is_big_endian) = match (self, bytes) {
            (Charset::Limited(last), _) => {
                let known = |it: char| if it <= last { it } else { char::REPLACEMENT_CHARACTER };
                return bytes.iter().map(|byte| known(char::from(*byte))).collect();
            }
            (Charset::Utf8, _) => return String::from_utf8_lossy(bytes).into_owned(),
            (Charset::Utf16, [0xff, 0xfe, rest @ ..]) | (Charset::Utf16LittleEndian, rest) => {
                (rest, false)
            }
            (Charset::Utf16, [0xfe, 0xff, rest @ ..]) | (_, rest) => (rest, true),
        };
        let unit = if is_big_endian { u16::from_be_bytes } else { u16::from_le_bytes };
        let (pairs, odd) = bytes.as_chunks();
        let units: Vec<u16> =
            pairs.iter().copied().map(unit).chain(odd.iter().map(|_| 0xfffd)).collect();
        String::from_utf16_lossy(&units)
    }
}
