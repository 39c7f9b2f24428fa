//! Values in bounds and partitions.

use std::cmp::Ordering;

/// A value other than null.
#[derive(Clone, Debug, PartialEq, PartialOrd)]
pub enum Value {
    Boolean(bool),
    Int(i32),
    Long(i64),
    Float(f32),
    Double(f64),
    /// In units of the last digit.
    Decimal(i128),
    /// Days since 1970.
    Date(i32),
    /// Microseconds since midnight.
    Time(i64),
    /// Microseconds since 1970, without a time zone.
    Timestamp(i64),
    /// Microseconds since 1970 in UTC.
    TimestampTz(i64),
    String(String),
    Uuid([u8; 16]),
    Fixed(Vec<u8>),
    Binary(Vec<u8>),
}

impl Value {
    /// The binary format for single values, as bounds have it.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        match self {
            Value::Boolean(value) => vec![u8::from(*value)],
            Value::Int(value) | Value::Date(value) => value.to_le_bytes().to_vec(),
            Value::Long(value)
            | Value::Time(value)
            | Value::Timestamp(value)
            | Value::TimestampTz(value) => value.to_le_bytes().to_vec(),
            Value::Float(value) => value.to_le_bytes().to_vec(),
            Value::Double(value) => value.to_le_bytes().to_vec(),
            Value::Decimal(unscaled) => shortest(*unscaled),
            Value::String(text) => text.as_bytes().to_vec(),
            Value::Uuid(bytes) => bytes.to_vec(),
            Value::Fixed(bytes) | Value::Binary(bytes) => bytes.clone(),
        }
    }

    #[must_use]
    pub fn is_nan(&self) -> bool {
        match self {
            Value::Float(value) => value.is_nan(),
            Value::Double(value) => value.is_nan(),
            _ => false,
        }
    }

    /// A key that is equal for values of the same partition.
    #[must_use]
    pub fn key(&self) -> Vec<u8> {
        match self {
            Value::Float(value) if value.is_nan() => f32::NAN.to_le_bytes().to_vec(),
            Value::Double(value) if value.is_nan() => f64::NAN.to_le_bytes().to_vec(),
            value => value.to_bytes(),
        }
    }

    /// Extends the bounds to include this value. NaN is ignored.
    pub(crate) fn widen<'a>(&'a self, bounds: &mut Option<(&'a Value, &'a Value)>) {
        if self.is_nan() {
            return;
        }
        let (mut least, mut most) = bounds.unwrap_or((self, self));
        if self.partial_cmp(least) == Some(Ordering::Less) {
            least = self;
        }
        if self.partial_cmp(most) == Some(Ordering::Greater) {
            most = self;
        }
        *bounds = Some((least, most));
    }
}

/// Encodes a number in two's complement with the smallest number of bytes, the highest byte first.
pub(crate) fn shortest(number: i128) -> Vec<u8> {
    let bytes = number.to_be_bytes();
    let filler = if number < 0 { 0xff } else { 0 };
    let is_spare = |at: usize| bytes[at] == filler && (bytes[at + 1] ^ filler) & 0x80 == 0;
    let spare = (0..bytes.len() - 1).take_while(|at| is_spare(*at)).count();
    bytes[spare..].to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_have_the_smallest_size() {
        for (number, want) in [
            (0, vec![0]),
            (127, vec![127]),
            (128, vec![0, 128]),
            (-1, vec![0xff]),
            (-128, vec![0x80]),
            (-129, vec![0xff, 0x7f]),
            (1420, vec![0x05, 0x8c]),
        ] {
            assert_eq!(shortest(number), want, "{number}");
        }
        assert_eq!(shortest(i128::MAX).len(), 16);
        assert_eq!(shortest(i128::MIN).len(), 16);
    }

    #[test]
    fn bounds_ignore_nan() {
        let values = [Value::Double(2.0), Value::Double(f64::NAN), Value::Double(-1.0)];
        let mut bounds = None;
        values.iter().for_each(|value| value.widen(&mut bounds));
        assert_eq!(bounds, Some((&values[2], &values[0])));
    }
}
