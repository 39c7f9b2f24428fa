//! CBOR (RFC 8949) in the dialect of the AWS SDKs. Maps have text keys and a definite or indefinite length. Blobs are
//! byte strings. Timestamps are tag 1 with *milliseconds*, where the RFC has seconds.
//!
//! This is a serde deserializer on minicbor's decoder. It borrows texts and bytes from the body, ignores tags, because
//! members have a known type, and limits the depth and the number of values. Only maps are accepted as structures.

use minicbor::Decoder;
use minicbor::data::Type;
use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Unexpected, Visitor};
use serde::{Deserialize, forward_to_deserialize_any};

use super::body_error::{BodyError, DEPTH_MAX};

/// Decodes the value in `body`. Fails if bytes follow it, or if it contains more than `values_max` values.
pub(super) fn from_slice<'de, T: Deserialize<'de>>(
    body: &'de [u8],
    values_max: usize,
) -> Result<T, BodyError> {
    let decoder = Decoder::new(body);
    let mut deserializer = Deserializer { decoder, depth_left: DEPTH_MAX, values_left: values_max };
    let value = T::deserialize(&mut deserializer)?;
    if deserializer.decoder.position() < body.len() {
        return Err(BodyError::Malformed);
    }
    Ok(value)
}

pub(super) fn append(value: &impl serde::Serialize, body: &mut Vec<u8>) {
    let mut serializer = minicbor_serde::Serializer::new(body);
    value.serialize(&mut serializer).expect("shapes have a CBOR form");
}

impl From<minicbor::decode::Error> for BodyError {
    fn from(_: minicbor::decode::Error) -> BodyError {
        BodyError::Malformed
    }
}

struct Deserializer<'de> {
    decoder: Decoder<'de>,
    depth_left: usize,
    values_left: usize,
}

impl<'de> Deserializer<'de> {
    /// The type of the next value. Tags before it are skipped.
    fn next_type(&mut self) -> Result<Type, BodyError> {
        loop {
            match self.decoder.datatype()? {
                Type::Tag => drop(self.decoder.tag()?),
                other => return Ok(other),
            }
        }
    }

    /// Runs `visit` one level deeper.
    fn nested<T>(
        &mut self,
        visit: impl FnOnce(&mut Self) -> Result<T, BodyError>,
    ) -> Result<T, BodyError> {
        self.depth_left = self.depth_left.checked_sub(1).ok_or(BodyError::Malformed)?;
        let value = visit(self)?;
        self.depth_left += 1;
        Ok(value)
    }

    fn visit_map<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value, BodyError> {
        self.nested(|deserializer| {
            let left = deserializer.decoder.map()?;
            visitor.visit_map(Items { deserializer, left })
        })
    }

    /// Reads bytes of indefinite length. Each part costs at least as much work as a value.
    fn joined_bytes(&mut self) -> Result<Vec<u8>, BodyError> {
        let mut whole = Vec::new();
        for part in self.decoder.bytes_iter()? {
            self.values_left = self.values_left.checked_sub(1).ok_or(BodyError::TooManyValues)?;
            whole.extend_from_slice(part?);
        }
        Ok(whole)
    }

    fn joined_text(&mut self) -> Result<String, BodyError> {
        let mut whole = String::new();
        for part in self.decoder.str_iter()? {
            self.values_left = self.values_left.checked_sub(1).ok_or(BodyError::TooManyValues)?;
            whole.push_str(part?);
        }
        Ok(whole)
    }

    fn count_value(&mut self) -> Result<(), BodyError> {
        self.values_left = self.values_left.checked_sub(1).ok_or(BodyError::TooManyValues)?;
        Ok(())
    }
}

impl<'de> de::Deserializer<'de> for &mut Deserializer<'de> {
    type Error = BodyError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        match self.next_type()? {
            Type::Bool => visitor.visit_bool(self.decoder.bool()?),
            Type::Null => {
                self.decoder.null()?;
                visitor.visit_unit()
            }
            Type::Undefined => {
                self.decoder.undefined()?;
                visitor.visit_unit()
            }
            Type::U8 | Type::U16 | Type::U32 | Type::U64 => visitor.visit_u64(self.decoder.u64()?),
            Type::I8 | Type::I16 | Type::I32 | Type::I64 => visitor.visit_i64(self.decoder.i64()?),
            Type::F32 => visitor.visit_f64(f64::from(self.decoder.f32()?)),
            Type::F64 => visitor.visit_f64(self.decoder.f64()?),
            Type::Bytes => visitor.visit_borrowed_bytes(self.decoder.bytes()?),
            Type::BytesIndef => visitor.visit_byte_buf(self.joined_bytes()?),
            Type::String => visitor.visit_borrowed_str(self.decoder.str()?),
            Type::StringIndef => visitor.visit_string(self.joined_text()?),
            Type::Array | Type::ArrayIndef => self.nested(|deserializer| {
                let left = deserializer.decoder.array()?;
                visitor.visit_seq(Items { deserializer, left })
            }),
            Type::Map | Type::MapIndef => self.visit_map(visitor),
            // The SDKs never send integers beyond 64 bits, half-precision floats and simple values.
            _ => Err(BodyError::Malformed),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        match self.next_type()? {
            Type::Null | Type::Undefined => {
                self.decoder.skip()?;
                visitor.visit_none()
            }
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, BodyError> {
        match self.next_type()? {
            Type::Map | Type::MapIndef => self.visit_map(visitor),
            // Serde would accept the items of an array as the members of a structure.
            Type::Array | Type::ArrayIndef => {
                Err(de::Error::invalid_type(Unexpected::Seq, &visitor))
            }
            // `deserialize_any` would do, but would double the code for each structure.
            _ => {
                IgnoredAny::deserialize(self)?;
                Err(de::Error::invalid_type(Unexpected::Other("value"), &visitor))
            }
        }
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        match self.next_type()? {
            // Serde would accept bytes that are valid UTF-8 as a text.
            Type::Bytes | Type::BytesIndef => {
                Err(de::Error::invalid_type(Unexpected::Bytes(&[]), &visitor))
            }
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        self.deserialize_str(visitor)
    }

    /// Accepts only texts. Serde would accept a number as the index of a member.
    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, BodyError> {
        match self.next_type()? {
            Type::String => visitor.visit_borrowed_str(self.decoder.str()?),
            Type::StringIndef => visitor.visit_string(self.joined_text()?),
            _ => Err(de::Error::custom("the name of a member is not a text")),
        }
    }

    fn is_human_readable(&self) -> bool {
        false
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char bytes byte_buf unit unit_struct
         newtype_struct seq tuple tuple_struct map enum ignored_any
    }
}

/// The items of an array, or the keys and values of a map.
struct Items<'a, 'de> {
    deserializer: &'a mut Deserializer<'de>,
    /// The number of remaining items. `None` for an indefinite length, which ends with a break.
    left: Option<u64>,
}

impl Items<'_, '_> {
    /// Returns true if there is another item. Otherwise it consumes the break after the last one.
    fn advance(&mut self) -> Result<bool, BodyError> {
        match &mut self.left {
            Some(0) => Ok(false),
            Some(left) => {
                *left -= 1;
                Ok(true)
            }
            None if self.deserializer.decoder.datatype()? == Type::Break => {
                let decoder = &mut self.deserializer.decoder;
                decoder.set_position(decoder.position() + 1);
                self.left = Some(0);
                Ok(false)
            }
            None => Ok(true),
        }
    }
}

impl<'de> SeqAccess<'de> for Items<'_, 'de> {
    type Error = BodyError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, BodyError> {
        if !self.advance()? {
            return Ok(None);
        }
        self.deserializer.count_value()?;
        seed.deserialize(&mut *self.deserializer).map(Some)
    }
}

impl<'de> MapAccess<'de> for Items<'_, 'de> {
    type Error = BodyError;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, BodyError> {
        if !self.advance()? {
            return Ok(None);
        }
        seed.deserialize(&mut *self.deserializer).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, BodyError> {
        self.deserializer.count_value()?;
        seed.deserialize(&mut *self.deserializer)
    }
}
