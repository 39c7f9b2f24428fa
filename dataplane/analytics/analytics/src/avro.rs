//! Avro's binary encoding. With Flink's format `avro`, a record is one value, whose schema follows from the columns of its table.

mod cursor;

use crate::expression::digits::number;
use crate::nested;
use crate::rows::Scalar;
use crate::time::DAY_MILLIS;
use crate::types::Type;
pub use cursor::{AvroCursor, Decoded};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AvroType {
    /// True for the union of `null` and the type.
    pub(crate) is_nullable: bool,
    pub(crate) content: AvroContent,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AvroContent {
    Simple(Type),
    Array(Box<AvroType>),
    /// The keys are texts.
    Map(Box<AvroType>),
    Row(Vec<AvroType>),
    /// A record whose fields are columns of their own.
    Columns(Vec<AvroType>),
}

impl AvroType {
    /// The columns of a record. As in Flink, further fields can follow them.
    pub(crate) fn read_record(&self, record: &[u8]) -> Result<Vec<Scalar>, String> {
        let (mut cursor, mut values) = (AvroCursor(record), Vec::new());
        self.read(&mut cursor, &mut values).map(|()| values).map_err(|why| {
            let at = record.len() - cursor.0.len();
            format!("the record does not fit the table's Avro schema at byte {at}: {why}. A field that is no union with null needs NOT NULL")
        })
    }

    /// Each value takes at least one byte, so the counts in a record cannot make the result much larger than the record.
    fn read(&self, cursor: &mut AvroCursor<'_>, out: &mut Vec<Scalar>) -> Decoded {
        match if self.is_nullable { cursor.long()? } else { 1 } {
            0 => {
                out.resize(out.len() + self.width(), Scalar::Null);
                return Ok(());
            }
            1 => {}
            _ => return Err("a union has no such type"),
        }
        let mut parts = Vec::new();
        match &self.content {
            AvroContent::Columns(fields) => {
                return fields.iter().try_for_each(|field| field.read(cursor, out));
            }
            AvroContent::Simple(kind) => return read_simple(cursor, kind).map(|it| out.push(it)),
            AvroContent::Row(fields) => {
                fields.iter().try_for_each(|field| field.read(cursor, &mut parts))?;
            }
            AvroContent::Array(part) | AvroContent::Map(part) => {
                while let count @ 1.. = cursor.block()? {
                    for _ in 0..count {
                        if matches!(self.content, AvroContent::Map(_)) {
                            parts.push(Scalar::Text(cursor.text()?.to_owned()));
                        }
                        part.read(cursor, &mut parts)?;
                    }
                }
            }
        }
        out.push(match self.content {
            AvroContent::Map(_) => nested::encode_map(&parts),
            _ => nested::encode(&parts),
        });
        Ok(())
    }

    /// The number of columns.
    fn width(&self) -> usize {
        match &self.content {
            AvroContent::Columns(fields) => fields.iter().map(AvroType::width).sum(),
            _ => 1,
        }
    }

    /// Writes the values of this type's columns. The planner has made sure that only unions get NULL.
    pub(crate) fn write(&self, values: &[Scalar], out: &mut Vec<u8>) {
        if self.is_nullable {
            let is_null = values.iter().all(|value| *value == Scalar::Null);
            write_long(i64::from(!is_null), out);
            if is_null {
                return;
            }
        }
        let parts = || nested::parts(&values[0]).unwrap_or_default();
        match &self.content {
            AvroContent::Simple(kind) => write_simple(&values[0], kind, out),
            AvroContent::Columns(fields) => write_fields(fields, values, out),
            AvroContent::Row(fields) => write_fields(fields, &parts(), out),
            AvroContent::Array(part) => write_block(&parts(), 1, part, out),
            AvroContent::Map(part) => write_block(&parts(), 2, part, out),
        }
    }

    /// The type of each column.
    pub(crate) fn columns(&self) -> Vec<&AvroType> {
        match &self.content {
            AvroContent::Columns(fields) => fields.iter().flat_map(AvroType::columns).collect(),
            _ => vec![self],
        }
    }

    /// For this type and then for each of its parts in turn, whether it cannot be NULL.
    pub(crate) fn required_parts(&self) -> Vec<bool> {
        let parts = match &self.content {
            AvroContent::Simple(_) => Vec::new(),
            AvroContent::Array(part) => part.required_parts(),
            AvroContent::Map(part) => [vec![true], part.required_parts()].concat(),
            AvroContent::Row(fields) | AvroContent::Columns(fields) => {
                fields.iter().flat_map(AvroType::required_parts).collect()
            }
        };
        [vec![!self.is_nullable], parts].concat()
    }
}

fn read_simple(cursor: &mut AvroCursor<'_>, kind: &Type) -> Decoded<Scalar> {
    const TOO_LARGE: &str = "a number does not fit the type of its column";
    let checked = |value, scale| number(value, scale, kind).map_err(|_| TOO_LARGE);
    Ok(match kind {
        Type::Boolean => Scalar::Boolean(cursor.array()? != [0]),
        Type::Real => finite(f32::from_le_bytes(cursor.array()?).into())?,
        Type::Double => finite(f64::from_le_bytes(cursor.array()?))?,
        Type::Decimal { scale, .. } => {
            checked(Scalar::Decimal(AvroCursor::decimal(cursor.bytes()?)?), *scale)?
        }
        Type::Binary(_) => Scalar::Bytes(cursor.bytes()?.to_vec()),
        Type::Date => Scalar::Long(cursor.long()?.checked_mul(DAY_MILLIS).ok_or(TOO_LARGE)?),
        kind if kind.is_text() => Scalar::Text(cursor.text()?.to_owned()),
        kind if kind.integer_bits().is_some() => checked(Scalar::Long(cursor.long()?), 0)?,
        _ => Scalar::Long(cursor.long()?),
    })
}

fn finite(number: f64) -> Decoded<Scalar> {
    number.is_finite().then_some(Scalar::Double(number)).ok_or("a number is NaN or infinite")
}

fn write_fields(fields: &[AvroType], mut values: &[Scalar], out: &mut Vec<u8>) {
    for field in fields {
        field.write(values.split_off(..field.width()).expect("each field has its values"), out);
    }
}

/// Writes elements, or with a `width` of 2, keys and their values.
fn write_block(parts: &[Scalar], width: usize, part: &AvroType, out: &mut Vec<u8>) {
    if !parts.is_empty() {
        write_long((parts.len() / width) as i64, out);
    }
    for (key, value) in parts.chunks(width).map(|entry| entry.split_at(width - 1)) {
        key.iter().for_each(|key| write_simple(key, &Type::Null, out));
        part.write(value, out);
    }
    write_long(0, out);
}

fn write_simple(value: &Scalar, kind: &Type, out: &mut Vec<u8>) {
    match (value, kind) {
        (Scalar::Null, _) => {}
        (Scalar::Boolean(value), _) => out.push(u8::from(*value)),
        (Scalar::Long(millis), Type::Date) => write_long(millis.div_euclid(DAY_MILLIS), out),
        (Scalar::Long(value), _) => write_long(*value, out),
        (Scalar::Double(value), Type::Real) => out.extend((*value as f32).to_le_bytes()),
        (Scalar::Double(value), _) => out.extend(value.to_le_bytes()),
        (Scalar::Decimal(digits), _) => {
            // The fewest bytes that keep the sign.
            let same_bits =
                if *digits < 0 { digits.leading_ones() } else { digits.leading_zeros() };
            write_bytes(&digits.to_be_bytes()[(same_bits as usize - 1) / 8..], out);
        }
        (Scalar::Text(text), _) => write_bytes(text.as_bytes(), out),
        (Scalar::Bytes(bytes), _) => write_bytes(bytes, out),
    }
}

fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    write_long(bytes.len() as i64, out);
    out.extend_from_slice(bytes);
}

fn write_long(value: i64, out: &mut Vec<u8>) {
    let mut zigzag = (value << 1 ^ value >> 63).cast_unsigned();
    while 0x80 <= zigzag {
        out.push(zigzag as u8 | 0x80);
        zigzag >>= 7;
    }
    out.push(zigzag as u8);
}
