//! Converts records in Avro's binary encoding to JSON, from which the paths of columns take their values.

use std::collections::HashMap;
use std::fmt::Write;

use analytics::{AvroCursor, Decoded};
use apache_avro::Schema;
use apache_avro::schema::{InnerDecimalSchema, Name, ResolvedSchema, UuidSchema};
use serde_json::Value;

/// The limits of a record as JSON.
const JSON_BYTES_MAX: usize = 16 << 20;
const JSON_BYTES_PER_BYTE_MAX: usize = 200;
const DEPTH_MAX: usize = 100;
/// The single-object encoding has these bytes and the fingerprint of the schema before the value.
const SINGLE_OBJECT: [u8; 2] = [0xC3, 0x01];

pub(crate) struct AvroSchema {
    root: Schema,
    named: HashMap<Name, Schema>,
    /// The start of a record in the single-object encoding.
    header: Vec<u8>,
    /// The length of the schema, which has all names.
    text_bytes: usize,
}

struct Decoder<'a> {
    schema: &'a AvroSchema,
    cursor: AvroCursor<'a>,
    json: String,
    json_bytes_max: usize,
}

impl AvroSchema {
    /// The error is a message for people.
    pub(crate) fn parse(text: &str) -> Result<AvroSchema, String> {
        let root = Schema::parse_str(text).map_err(|error| error.to_string())?;
        let resolved = ResolvedSchema::try_from(&root).map_err(|error| error.to_string())?;
        let named = resolved
            .get_names()
            .iter()
            .map(|(name, schema)| (name.clone(), (*schema).clone()))
            .collect();
        let header =
            [&SINGLE_OBJECT[..], &root.fingerprint::<apache_avro::rabin::Rabin>().bytes].concat();
        Ok(AvroSchema { root, named, header, text_bytes: text.len() })
    }

    /// The error is a message for people.
    pub(crate) fn to_json(&self, record: &[u8]) -> Result<String, String> {
        let rest = record.strip_prefix(&self.header[..]).unwrap_or(record);
        let json_bytes_max =
            JSON_BYTES_MAX.min(self.text_bytes + JSON_BYTES_PER_BYTE_MAX * rest.len());
        let mut decoder =
            Decoder { schema: self, cursor: AvroCursor(rest), json: String::new(), json_bytes_max };
        let decoded = decoder.value(&self.root, 0);
        let decoded = decoded.and(if decoder.cursor.0.is_empty() {
            Ok(())
        } else {
            Err("bytes follow the value")
        });
        let hint = match record {
            [0xC3, 0x01, ..] if rest.len() == record.len() => {
                ". Its header has the fingerprint of another schema"
            }
            [b'O', b'b', b'j', 1, ..] => ". Container files are not supported",
            [0, 0, 0, ..] => {
                ". If the record has a schema registry header, remove the header with processing"
            }
            _ => "",
        };
        let at = record.len() - decoder.cursor.0.len();
        decoded.map(|()| decoder.json).map_err(|why| {
            format!("the record does not fit the Avro schema at byte {at}: {why}{hint}")
        })
    }
}

impl Decoder<'_> {
    /// The text of a time in units of which a millisecond has `per_milli`.
    fn time(&mut self, per_milli: i64, format: &str) -> Decoded<Value> {
        let millis = self.cursor.long()?.div_euclid(per_milli);
        time_text(millis, format)
    }

    fn value(&mut self, schema: &Schema, depth: usize) -> Decoded {
        const TIME: &str = "%T%.3f";
        const TIMESTAMP: &str = "%F %T%.3f";
        if DEPTH_MAX < depth || self.json_bytes_max < self.json.len() {
            return Err(
                "it has more than 100 levels, or as JSON more than 16 MiB or 200 times its size",
            );
        }
        let value: Value = match schema {
            Schema::Null => Value::Null,
            Schema::Boolean => (self.cursor.array()? != [0]).into(),
            Schema::Int | Schema::Long => self.cursor.long()?.into(),
            Schema::Float => f32::from_le_bytes(self.cursor.array()?).into(),
            Schema::Double => f64::from_le_bytes(self.cursor.array()?).into(),
            Schema::String | Schema::Uuid(UuidSchema::String) => self.cursor.text()?.into(),
            Schema::Bytes | Schema::BigDecimal | Schema::Uuid(UuidSchema::Bytes) => {
                binary(self.cursor.bytes()?)
            }
            Schema::Fixed(fixed)
            | Schema::Duration(fixed)
            | Schema::Uuid(UuidSchema::Fixed(fixed)) => binary(self.cursor.take(fixed.size)?),
            Schema::Enum(it) => it
                .symbols
                .get(self.cursor.index()?)
                .ok_or("an enum has no such symbol")?
                .as_str()
                .into(),
            Schema::Date => time_text(self.cursor.long()?.saturating_mul(86_400_000), "%F")?,
            Schema::TimeMillis => self.time(1, TIME)?,
            Schema::TimeMicros => self.time(1_000, TIME)?,
            Schema::TimestampMillis | Schema::LocalTimestampMillis => self.time(1, TIMESTAMP)?,
            Schema::TimestampMicros | Schema::LocalTimestampMicros => {
                self.time(1_000, TIMESTAMP)?
            }
            Schema::TimestampNanos | Schema::LocalTimestampNanos => {
                self.time(1_000_000, TIMESTAMP)?
            }
            Schema::Decimal(decimal) => {
                let bytes = match &decimal.inner {
                    InnerDecimalSchema::Bytes => self.cursor.bytes()?,
                    InnerDecimalSchema::Fixed(fixed) => self.cursor.take(fixed.size)?,
                };
                let digits = AvroCursor::decimal(bytes)?;
                let _ = write!(self.json, "{digits}e-{}", decimal.scale);
                return Ok(());
            }
            Schema::Union(union) => {
                let variant =
                    union.variants().get(self.cursor.index()?).ok_or("a union has no such type")?;
                return self.value(variant, depth + 1);
            }
            Schema::Ref { name } => {
                return self
                    .value(self.schema.named.get(name).ok_or("a type is unknown")?, depth + 1);
            }
            Schema::Array(array) => {
                return self.items(['[', ']'], |it| it.value(&array.items, depth + 1));
            }
            Schema::Map(map) => {
                return self.items(['{', '}'], |it| {
                    it.cursor.text().and_then(|name| it.member(&name.into(), &map.types, depth))
                });
            }
            Schema::Record(record) => {
                self.json.push('{');
                for (at, field) in record.fields.iter().enumerate() {
                    self.json.extend((0 < at).then_some(','));
                    self.member(&field.name.as_str().into(), &field.schema, depth)?;
                }
                self.json.push('}');
                return Ok(());
            }
        };
        let _ = write!(self.json, "{value}");
        Ok(())
    }

    fn member(&mut self, name: &Value, schema: &Schema, depth: usize) -> Decoded {
        let _ = write!(self.json, "{name}:");
        self.value(schema, depth + 1)
    }

    /// Reads the blocks of an array or a map.
    fn items(&mut self, [open, close]: [char; 2], item: impl Fn(&mut Self) -> Decoded) -> Decoded {
        self.json.push(open);
        let start = self.json.len();
        while let count @ 1.. = self.cursor.block()? {
            for _ in 0..count {
                self.json.extend((start < self.json.len()).then_some(','));
                item(self)?;
            }
        }
        self.json.push(close);
        Ok(())
    }
}

/// The text from which a binary column takes its value.
fn binary(bytes: &[u8]) -> Value {
    format!("X'{}'", bytes.iter().map(|byte| format!("{byte:02X}")).collect::<String>()).into()
}

fn time_text(millis: i64, format: &str) -> Decoded<Value> {
    let time = jiff::Timestamp::from_millisecond(millis).map_err(|_| "a time is out of range")?;
    Ok(time.strftime(format).to_string().into())
}

#[cfg(test)]
mod tests {
    use apache_avro::types::Value as Avro;

    use super::*;

    const SCHEMA: &str = r#"{"type": "record", "name": "Order", "namespace": "shop", "fields": [
        {"name": "item", "type": "string"},
        {"name": "size", "type": {"type": "enum", "name": "Size", "symbols": ["S", "L"]}},
        {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
        {"name": "sold", "type": {"type": "long", "logicalType": "timestamp-micros"}},
        {"name": "weights", "type": {"type": "array", "items": "double"}},
        {"name": "codes", "type": {"type": "map", "values": "bytes"}},
        {"name": "next", "type": ["null", "Order"]}]}"#;

    fn order(next: Option<Avro>) -> Avro {
        let fields = [
            ("item", Avro::from("t\"ea")),
            ("size", Avro::Enum(1, "L".into())),
            ("price", Avro::Decimal((-450_i16).to_be_bytes().into())),
            ("sold", Avro::TimestampMicros(1_772_355_610_123_456)),
            ("weights", Avro::Array(vec![1.5.into(), 2.0.into()])),
            ("codes", Avro::Map([("a".into(), Avro::Bytes(vec![255, 1]))].into())),
            ("next", Avro::Union(next.is_some().into(), Box::new(next.unwrap_or(Avro::Null)))),
        ];
        Avro::Record(fields.map(|(name, value)| (name.to_owned(), value)).into())
    }

    #[test]
    fn records_of_the_library_become_json() {
        let schema = AvroSchema::parse(SCHEMA).unwrap();
        let mut record = Vec::new();
        let mut writer =
            apache_avro::GenericSingleObjectWriter::new_with_capacity(&schema.root, 64).unwrap();
        writer.write_value(order(Some(order(None))), &mut record).unwrap();
        let start = r#"{"item":"t\"ea","size":"L","price":-450e-2,"sold":"2026-03-01 09:00:10.123","weights":[1.5,2.0],"codes":{"a":"X'FF01'"},"next":"#;
        let want = format!("{start}{start}null}}}}");
        assert_eq!(schema.to_json(&record).unwrap(), want);
        let plain = &record[schema.header.len()..];
        assert_eq!(schema.to_json(plain).unwrap(), want);
        assert!((0..plain.len()).all(|length| schema.to_json(&plain[..length]).is_err()));
        assert!(
            schema
                .to_json(&[plain, &[0]].concat())
                .unwrap_err()
                .ends_with("bytes follow the value")
        );
    }

    #[test]
    fn small_records_cannot_ask_for_much_memory() {
        let error = |schema: &str, record: &[u8]| {
            AvroSchema::parse(schema).unwrap().to_json(record).unwrap_err()
        };
        let huge = [0xFE, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F];
        assert!(error(r#""string""#, &huge).ends_with("ends too early"));
        let long_name = format!(
            r#"{{"type": "record", "name": "R", "fields": [{{"name": "{}", "type": "null"}}]}}"#,
            "a".repeat(500)
        );
        assert!(
            error(&format!(r#"{{"type": "array", "items": {long_name}}}"#), &huge)
                .contains("16 MiB")
        );
        assert!(
            error(r#""int""#, b"\0\0\0\0\x01\x02")
                .contains("at byte 1: bytes follow the value. If the record has")
        );
        let list = r#"{"type": "record", "name": "L", "fields": [{"name": "next", "type": ["null", "L"]}]}"#;
        assert!(error(list, &[2; 100_000]).contains("100 levels"));
    }
}
