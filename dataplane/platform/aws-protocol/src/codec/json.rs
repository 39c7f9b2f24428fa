//! JSON, as the AWS services read it.
//!
//! This is a serde deserializer. It borrows texts from the body, reads it once, and limits the depth and the number of
//! values. It differs from serde_json's:
//!
//! - Only objects are accepted as structures. Serde also accepts an array with the members in their order, and would
//!   decode `["clicks"]` as DeleteStream's `{"StreamName": "clicks"}`.
//! - Whole numbers can have a fraction, which is cut off. Some languages write 5 as `5.0`.
//! - Blobs are not checked for UTF-8, because their base64 is checked anyway.
//! - Unknown members must be valid, too.

use std::borrow::Cow;

use serde::de::value::CowStrDeserializer;
use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Unexpected, Visitor};
use serde::{Deserialize, forward_to_deserialize_any};

use super::JsonTokens;
use super::body_error::{BodyError, DEPTH_MAX};

/// Decodes the value in `body`. Fails if anything follows it, or if it contains more than `values_max` values. Of each
/// list and object, the first value does not count.
pub(super) fn from_slice<'de, T: Deserialize<'de>>(
    body: &'de [u8],
    values_max: usize,
) -> Result<T, BodyError> {
    let mut deserializer = Deserializer {
        tokens: JsonTokens::of_slice(body),
        depth_left: DEPTH_MAX,
        values_left: values_max,
    };
    let value = T::deserialize(&mut deserializer)?;
    match deserializer.tokens.peek() {
        None => Ok(value),
        Some(_) => Err(BodyError::Malformed),
    }
}

struct Deserializer<'de> {
    tokens: JsonTokens<'de>,
    depth_left: usize,
    values_left: usize,
}

impl<'de> Deserializer<'de> {
    fn expect<const N: usize>(&mut self, token: &[u8; N]) -> Result<(), BodyError> {
        self.tokens.take(token).then_some(()).ok_or(BodyError::Malformed)
    }

    fn text(&mut self) -> Result<Cow<'de, str>, BodyError> {
        self.tokens.text().ok_or(BodyError::Malformed)
    }

    /// Reads a number. The fraction of a whole number is cut off.
    fn visit_number<V: Visitor<'de>>(
        &mut self,
        is_whole: bool,
        visitor: V,
    ) -> Result<V::Value, BodyError> {
        let number = self.tokens.number().ok_or(BodyError::Malformed)?;
        match (number.as_u64(), number.as_i64(), number.as_f64()) {
            (Some(number), ..) => visitor.visit_u64(number),
            (_, Some(number), _) => visitor.visit_i64(number),
            (.., Some(number)) if is_whole => visitor.visit_i64(number as i64),
            (.., Some(number)) => visitor.visit_f64(number),
            _ => Err(BodyError::Malformed),
        }
    }

    /// Reads the items of a list or an object, one level deeper.
    fn nested<T>(
        &mut self,
        [start, end]: [u8; 2],
        visit: impl FnOnce(&mut Items<'_, 'de>) -> Result<T, BodyError>,
    ) -> Result<T, BodyError> {
        self.expect(&[start])?;
        self.depth_left = self.depth_left.checked_sub(1).ok_or(BodyError::Malformed)?;
        let mut items = Items { deserializer: self, end, is_first: true, is_done: false };
        let value = visit(&mut items)?;
        if !items.is_done && items.advance()? {
            return Err(BodyError::Malformed);
        }
        self.depth_left += 1;
        Ok(value)
    }
}

macro_rules! whole_numbers {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
            match self.tokens.peek() {
                Some(b'-' | b'0'..=b'9') => self.visit_number(true, visitor),
                _ => self.deserialize_any(visitor),
            }
        }
    )*};
}

impl<'de> de::Deserializer<'de> for &mut Deserializer<'de> {
    type Error = BodyError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        match self.tokens.peek().ok_or(BodyError::Malformed)? {
            b'"' => match self.text()? {
                Cow::Borrowed(text) => visitor.visit_borrowed_str(text),
                Cow::Owned(text) => visitor.visit_string(text),
            },
            b'{' => self.nested(*b"{}", |members| visitor.visit_map(members)),
            b'[' => self.nested(*b"[]", |items| visitor.visit_seq(items)),
            b't' => self.expect(b"true").and_then(|()| visitor.visit_bool(true)),
            b'f' => self.expect(b"false").and_then(|()| visitor.visit_bool(false)),
            b'n' => self.expect(b"null").and_then(|()| visitor.visit_unit()),
            b'-' | b'0'..=b'9' => self.visit_number(false, visitor),
            _ => Err(BodyError::Malformed),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        match self.tokens.peek() {
            Some(b'n') => self.expect(b"null").and_then(|()| visitor.visit_none()),
            _ => visitor.visit_some(self),
        }
    }

    /// Returns the bytes of a string, which may not be UTF-8.
    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        match self.tokens.peek() {
            Some(b'"') => match self.tokens.bytes().ok_or(BodyError::Malformed)? {
                Cow::Borrowed(bytes) => visitor.visit_borrowed_bytes(bytes),
                Cow::Owned(bytes) => visitor.visit_byte_buf(bytes),
            },
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, BodyError> {
        match self.tokens.peek() {
            Some(b'{') => self.nested(*b"{}", |members| visitor.visit_map(members)),
            Some(b'[') => Err(de::Error::invalid_type(Unexpected::Seq, &visitor)),
            // `deserialize_any` would do, but would double the code for each structure.
            _ => {
                IgnoredAny::deserialize(self)?;
                Err(de::Error::invalid_type(Unexpected::Other("value"), &visitor))
            }
        }
    }

    /// Reads the name of a member. Letters and digits, which all known names consist of, need no check for UTF-8.
    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        let mut ahead = self.tokens;
        match ahead.bytes() {
            Some(Cow::Borrowed(name)) if name.iter().all(u8::is_ascii_alphanumeric) => {
                self.tokens = ahead;
                visitor.visit_borrowed_bytes(name)
            }
            _ => match self.text()? {
                Cow::Borrowed(name) => visitor.visit_borrowed_str(name),
                Cow::Owned(name) => visitor.visit_string(name),
            },
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, BodyError> {
        visitor.visit_newtype_struct(self)
    }

    /// Accepts the names of variants without data.
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, BodyError> {
        match self.tokens.peek() {
            Some(b'"') => visitor.visit_enum(CowStrDeserializer::new(self.text()?)),
            _ => self.deserialize_any(visitor),
        }
    }

    whole_numbers! {
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64
    }

    forward_to_deserialize_any! {
        bool i128 u128 f32 f64 char str string byte_buf unit unit_struct seq tuple tuple_struct map
        ignored_any
    }
}

/// The items of a list, or the members of an object.
struct Items<'a, 'de> {
    deserializer: &'a mut Deserializer<'de>,
    /// The closing bracket.
    end: u8,
    is_first: bool,
    is_done: bool,
}

impl Items<'_, '_> {
    /// Returns true if there is another item. Otherwise it consumes the closing bracket.
    fn advance(&mut self) -> Result<bool, BodyError> {
        let deserializer = &mut *self.deserializer;
        if deserializer.tokens.take(&[self.end]) {
            self.is_done = true;
            return Ok(false);
        }
        if !std::mem::take(&mut self.is_first) {
            deserializer.expect(b",")?;
            let left = deserializer.values_left.checked_sub(1);
            deserializer.values_left = left.ok_or(BodyError::TooManyValues)?;
        }
        Ok(true)
    }
}

impl<'de> SeqAccess<'de> for &mut Items<'_, 'de> {
    type Error = BodyError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, BodyError> {
        match self.advance()? {
            true => seed.deserialize(&mut *self.deserializer).map(Some),
            false => Ok(None),
        }
    }
}

impl<'de> MapAccess<'de> for &mut Items<'_, 'de> {
    type Error = BodyError;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, BodyError> {
        match self.advance()? {
            true if self.deserializer.tokens.peek() == Some(b'"') => {
                seed.deserialize(&mut *self.deserializer).map(Some)
            }
            true => Err(BodyError::Malformed),
            false => Ok(None),
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, BodyError> {
        self.deserializer.expect(b":")?;
        seed.deserialize(&mut *self.deserializer)
    }
}
