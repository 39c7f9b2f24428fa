//! Types of members whose format depends on the encoding.

use std::borrow::Cow;
use std::fmt;
use std::ops::Deref;

use base64_simd::STANDARD;
use model::UnixMillis;
use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A text that is borrowed from the body, unless it had escapes or several parts.
#[derive(Clone, Debug)]
pub struct Text<'a>(Cow<'a, str>);

impl<'a> From<&'a str> for Text<'a> {
    fn from(text: &'a str) -> Text<'a> {
        Text(Cow::Borrowed(text))
    }
}

impl<'a> From<Cow<'a, str>> for Text<'a> {
    fn from(text: Cow<'a, str>) -> Text<'a> {
        Text(text)
    }
}

impl Deref for Text<'_> {
    type Target = str;

    #[inline]
    fn deref(&self) -> &str {
        &self.0
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Text<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Text<'a>, D::Error> {
        struct TextVisitor;
        impl<'de> Visitor<'de> for TextVisitor {
            type Value = Text<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a string")
            }

            fn visit_borrowed_str<E: de::Error>(self, text: &'de str) -> Result<Text<'de>, E> {
                Ok(Text(Cow::Borrowed(text)))
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Text<'de>, E> {
                Ok(Text(Cow::Owned(text.to_owned())))
            }
        }
        deserializer.deserialize_str(TextVisitor)
    }
}

/// Binary data: base64 in JSON, a byte string in CBOR. It stays encoded until [`append_to`](Self::append_to) decodes it
/// to its destination, which makes the only copy.
#[derive(Clone, Debug)]
pub struct Blob<'a>(BlobData<'a>);

#[derive(Clone, Debug)]
enum BlobData<'a> {
    Bytes(Cow<'a, [u8]>),
    /// Valid base64, with the number of bytes after decoding.
    Base64(Cow<'a, [u8]>, usize),
}

/// A blob without bytes.
pub static EMPTY_BLOB: Blob<'static> = Blob(BlobData::Bytes(Cow::Borrowed(&[])));

impl<'a> From<&'a [u8]> for Blob<'a> {
    fn from(bytes: &'a [u8]) -> Blob<'a> {
        Blob(BlobData::Bytes(Cow::Borrowed(bytes)))
    }
}

impl<'a> Blob<'a> {
    /// The number of bytes after decoding.
    #[must_use]
    #[inline]
    pub fn byte_count(&self) -> usize {
        match &self.0 {
            BlobData::Bytes(bytes) => bytes.len(),
            BlobData::Base64(_, count) => *count,
        }
    }

    /// Decodes the blob and appends the bytes to `target`.
    ///
    /// # Panics
    /// Never, because creating a blob checks its base64.
    pub fn append_to(&self, target: &mut Vec<u8>) {
        match &self.0 {
            BlobData::Bytes(bytes) => target.extend_from_slice(bytes),
            BlobData::Base64(text, count) => {
                // The decoder would let `target` grow by just this blob, and so copy it for each blob.
                target.reserve(*count);
                STANDARD.decode_append(text, target).expect("it was checked when it was read");
            }
        }
    }

    /// Returns `None` unless `text` is valid base64.
    #[must_use]
    #[inline]
    pub fn of_base64(text: Cow<'a, [u8]>) -> Option<Blob<'a>> {
        STANDARD.check(&text).ok()?;
        let count = STANDARD.decoded_length(&text).ok()?;
        Some(Blob(BlobData::Base64(text, count)))
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Blob<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Blob<'a>, D::Error> {
        struct BlobVisitor {
            is_base64: bool,
        }
        impl BlobVisitor {
            fn decode<E: de::Error>(self, bytes: Cow<'_, [u8]>) -> Result<Blob<'_>, E> {
                match self.is_base64 {
                    true => Blob::of_base64(bytes).ok_or_else(|| E::custom("invalid base64")),
                    false => Ok(Blob(BlobData::Bytes(bytes))),
                }
            }
        }
        impl<'de> Visitor<'de> for BlobVisitor {
            type Value = Blob<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a blob")
            }

            // The deserializers of JSON texts return strings as bytes, too.
            fn visit_borrowed_bytes<E: de::Error>(self, bytes: &'de [u8]) -> Result<Blob<'de>, E> {
                self.decode(Cow::Borrowed(bytes))
            }

            fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Blob<'de>, E> {
                self.decode(Cow::Owned(bytes.to_vec()))
            }
        }
        let is_base64 = deserializer.is_human_readable();
        deserializer.deserialize_bytes(BlobVisitor { is_base64 })
    }
}

/// Only [`codec::encode`](crate::codec::encode) turns these bytes into base64. serde_json alone writes a list of numbers.
impl Serialize for Blob<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let BlobData::Bytes(bytes) = &self.0 {
            return serializer.serialize_bytes(bytes);
        }
        let mut bytes = Vec::new();
        self.append_to(&mut bytes);
        serializer.serialize_bytes(&bytes)
    }
}

/// Serializes the `Display` output of a value without allocating a text. For `serialize_with`.
///
/// # Errors
/// Errors of the serializer.
pub fn displayed<T: fmt::Display, S: Serializer>(
    value: &Option<T>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    match value {
        Some(value) => serializer.collect_str(value),
        None => serializer.serialize_none(),
    }
}

/// "Epoch-based date/time" (RFC 8949 section 3.4.2).
const EPOCH_TAG: u64 = 1;

/// A time: seconds with a fraction in JSON, tagged milliseconds in CBOR.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timestamp(pub UnixMillis);

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Timestamp, D::Error> {
        struct TimestampVisitor {
            millis_per_unit: f64,
        }
        impl Visitor<'_> for TimestampVisitor {
            type Value = Timestamp;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a timestamp")
            }

            // The conversion saturates, so times before 1970 become 1970.
            fn visit_f64<E: de::Error>(self, number: f64) -> Result<Timestamp, E> {
                Ok(Timestamp(UnixMillis((number * self.millis_per_unit).round() as u64)))
            }

            // A double has 53 bits, so it represents the milliseconds of all realistic dates exactly.
            fn visit_u64<E: de::Error>(self, number: u64) -> Result<Timestamp, E> {
                self.visit_f64(number as f64)
            }

            fn visit_i64<E: de::Error>(self, number: i64) -> Result<Timestamp, E> {
                self.visit_f64(number as f64)
            }
        }
        let millis_per_unit = if deserializer.is_human_readable() { 1_000.0 } else { 1.0 };
        deserializer.deserialize_f64(TimestampVisitor { millis_per_unit })
    }
}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let millis = self.0.0;
        if serializer.is_human_readable() {
            // A double has 53 bits, so it represents the milliseconds of all realistic dates exactly.
            serializer.serialize_f64(millis as f64 / 1_000.0)
        } else {
            minicbor_serde::tag::Required::<EPOCH_TAG, u64>::new(millis).serialize(serializer)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One library checks the text, and another decodes it.
    #[test]
    fn a_blob_decodes_every_text_that_it_accepts() {
        let bytes: Vec<u8> = (0..1_500_u32).map(|at| (at * at / 7 + at) as u8).collect();
        let mut texts: Vec<Vec<u8>> = (0..=bytes.len())
            .map(|length| STANDARD.encode_to_string(&bytes[..length]).into())
            .collect();
        for length in [1, 2, 3, 200] {
            for at in 0..texts[length].len() {
                for byte in 0..=u8::MAX {
                    let mut changed = texts[length].clone();
                    changed[at] = byte;
                    texts.push(changed);
                }
            }
        }
        for text in texts {
            let decoded = Blob::of_base64(Cow::Borrowed(&text)).map(|blob| {
                let mut decoded = Vec::with_capacity(blob.byte_count());
                blob.append_to(&mut decoded);
                assert_eq!(decoded.capacity(), blob.byte_count());
                decoded
            });
            assert_eq!(decoded, STANDARD.decode_to_vec(&text).ok(), "{}", text.escape_ascii());
        }
    }
}
