//! The rules for converting JSON to values: those of the OpenX SerDe, or of Hive's own SerDe.
//!
//! | | OpenX | Hive |
//! |---|---|---|
//! | keys | in lower case unless configured otherwise; dots can be replaced, and keys mapped | in lower case |
//! | numbers in strings | accepted, also as `0x1f`, `NaN` and `Infinity` | only as decimals |
//! | scalars for strings | in their original form | in their original form |
//! | objects and arrays for strings | without spaces, keys as above; unchanged in tables | refused |
//! | one value for an array | an array with this value | refused |
//! | an array for a struct | the values of the fields in their order; refused in tables | refused |
//! | `""`, and `[]` for objects | null where parts are expected | refused |
//! | a key given twice | refused | the last one counts |
//!
//! Both refuse a number with a fraction for an integer column, and a number outside a type's range.

use std::borrow::Cow;
use std::collections::BTreeMap;

use conversion_settings::{JsonDialect, OpenXJson};
use date_pattern::JodaPattern;

use crate::error::ConversionError;
use crate::number::{parse_decimal, parse_integer, parse_integer_or_hex};
use crate::table_values;
use crate::timestamp::{self, MICROS_PER_DAY};
use json_scanner::Scalar;

/// The name of the pattern for milliseconds since 1970.
const MILLIS: &str = "millis";
const FORMATS_MAX: usize = 32;
const FORMAT_BYTES_MAX: usize = 1024;
const MAPPINGS_MAX: usize = 1000;

/// The rules of one converter.
#[derive(Clone, Debug)]
pub(crate) struct Dialect {
    pub(crate) is_open_x: bool,
    pub(crate) lowers_keys: bool,
    replaces_dots: bool,
    /// True for Iceberg tables, which accept [further forms](crate::table_values) of values.
    pub(crate) is_table: bool,
    /// The JSON keys of columns whose key differs from their name.
    keys: BTreeMap<String, String>,
    timestamp_formats: Vec<TimestampFormat>,
}

#[derive(Clone, Debug)]
enum TimestampFormat {
    Millis,
    Pattern(JodaPattern),
}

impl Dialect {
    pub(crate) fn new(input: &JsonDialect) -> Result<Dialect, ConversionError> {
        match input {
            JsonDialect::OpenX(open_x) => Dialect::open_x(open_x),
            JsonDialect::Hive { timestamp_formats } => Dialect::hive(timestamp_formats),
        }
    }

    fn open_x(open_x: &OpenXJson) -> Result<Dialect, ConversionError> {
        let OpenXJson { case_insensitive, dots_to_underscores, keys_by_column } = open_x;
        if MAPPINGS_MAX < keys_by_column.len() {
            let what = format!("more than {MAPPINGS_MAX} keys");
            return Err(ConversionError::new("input.openX.columnToJsonKeyMappings", what));
        }
        Ok(Dialect {
            is_open_x: true,
            lowers_keys: *case_insensitive,
            is_table: false,
            replaces_dots: *dots_to_underscores,
            keys: keys_by_column.clone(),
            timestamp_formats: Vec::new(),
        })
    }

    fn hive(formats: &[String]) -> Result<Dialect, ConversionError> {
        let field = "input.hive.timestampFormats";
        if FORMATS_MAX < formats.len() {
            return Err(ConversionError::new(field, format!("more than {FORMATS_MAX} formats")));
        }
        let timestamp_formats = formats.iter().enumerate().map(|(index, format)| {
            let parsed = match format.as_str() {
                MILLIS => Ok(TimestampFormat::Millis),
                long if FORMAT_BYTES_MAX < long.len() => Err("too long".to_owned()),
                pattern => JodaPattern::parse(pattern).map(TimestampFormat::Pattern),
            };
            parsed.map_err(|what| ConversionError::new(format!("{field}[{index}]"), what))
        });
        Ok(Dialect {
            is_open_x: false,
            lowers_keys: true,
            replaces_dots: false,
            is_table: false,
            keys: BTreeMap::new(),
            timestamp_formats: timestamp_formats.collect::<Result<_, _>>()?,
        })
    }

    /// The rules for Iceberg tables: those of OpenX, with additional types.
    pub(crate) fn table() -> Dialect {
        Dialect {
            is_open_x: true,
            lowers_keys: true,
            replaces_dots: false,
            is_table: true,
            keys: BTreeMap::new(),
            timestamp_formats: Vec::new(),
        }
    }

    /// The normalized JSON key of `column`, or of a struct's field with that name.
    pub(crate) fn key_of(&self, column: &str) -> String {
        let mapped = self.keys.get(column).or_else(|| self.keys.get(&column.to_lowercase()));
        self.normal_key(mapped.map_or(column, String::as_str)).into_owned()
    }

    /// Normalizes a key. Keys with the same normal form are treated as the same key.
    pub(crate) fn normal_key<'k>(&self, key: &'k str) -> Cow<'k, str> {
        let key = if self.lowers_keys { lower_case(key) } else { Cow::Borrowed(key) };
        if self.replaces_dots && key.contains('.') {
            return Cow::Owned(key.replace('.', "_"));
        }
        key
    }

    pub(crate) fn boolean(&self, scalar: Scalar<'_>) -> Option<bool> {
        match scalar {
            Scalar::Bool(value) => Some(value),
            Scalar::String(text) if text.eq_ignore_ascii_case("true") => Some(true),
            Scalar::String(text) if text.eq_ignore_ascii_case("false") => Some(false),
            Scalar::Number(text @ ("0" | "1")) | Scalar::String(text @ ("0" | "1"))
                if self.is_table =>
            {
                Some(text == "1")
            }
            _ => None,
        }
    }

    pub(crate) fn integer<T: TryFrom<i64>>(&self, scalar: Scalar<'_>) -> Option<T> {
        let value = match scalar {
            Scalar::Number(text) => parse_integer(text)?,
            Scalar::String(text) if self.is_open_x => parse_integer_or_hex(text)?,
            _ => return None,
        };
        T::try_from(value).ok()
    }

    pub(crate) fn double(&self, scalar: Scalar<'_>) -> Option<f64> {
        match self.float_text(scalar)? {
            Float::Named(value) => Some(value),
            Float::Text(text) => text.parse::<f64>().ok().filter(|value| value.is_finite()),
        }
    }

    pub(crate) fn float(&self, scalar: Scalar<'_>) -> Option<f32> {
        match self.float_text(scalar)? {
            Float::Named(value) => Some(value as f32),
            Float::Text(text) => text.parse::<f32>().ok().filter(|value| value.is_finite()),
        }
    }

    fn float_text<'s>(&self, scalar: Scalar<'s>) -> Option<Float<'s>> {
        match scalar {
            Scalar::Number(text) => Some(Float::Text(text)),
            Scalar::String(text) if self.is_open_x => Some(match text {
                "NaN" => Float::Named(f64::NAN),
                "Infinity" => Float::Named(f64::INFINITY),
                "-Infinity" => Float::Named(f64::NEG_INFINITY),
                _ => Float::Text(text),
            }),
            _ => None,
        }
    }

    pub(crate) fn decimal(&self, scalar: Scalar<'_>, precision: u8, scale: u8) -> Option<i128> {
        match scalar {
            Scalar::Number(text) | Scalar::String(text) => parse_decimal(text, precision, scale),
            _ => None,
        }
    }

    /// True when an array can take the place of an object, with the values of the fields in their order.
    pub(crate) fn has_positions(&self) -> bool {
        self.is_open_x && !self.is_table
    }

    /// The bytes of a string, or the bytes that it encodes in a table. Neither SerDe defines an encoding for
    /// binary columns.
    pub(crate) fn binary<'s>(&self, scalar: Scalar<'s>) -> Option<Cow<'s, [u8]>> {
        match scalar {
            Scalar::String(text) if self.is_table => table_values::binary(text).map(Cow::Owned),
            Scalar::String(text) => Some(Cow::Borrowed(text.as_bytes())),
            _ => None,
        }
    }

    /// Parses a UUID, as in `ed4acda5-034f-8f42-bba1-f29aea6d7d8f`.
    pub(crate) fn uuid(&self, scalar: Scalar<'_>) -> Option<[u8; 16]> {
        let Scalar::String(text) = scalar else { return None };
        let parts = text.split('-').map(str::len);
        let is_formed = parts.eq([8, 4, 4, 4, 12]) && !text.contains('+');
        let digits = text.replace('-', "");
        let number = is_formed.then(|| u128::from_str_radix(&digits, 16).ok())?;
        number.map(u128::to_be_bytes)
    }

    /// Microseconds since midnight.
    pub(crate) fn time(&self, scalar: Scalar<'_>) -> Option<i64> {
        match scalar {
            Scalar::String(text) | Scalar::Number(text) => table_values::time(text),
            _ => None,
        }
    }

    /// Days since 1970.
    pub(crate) fn date(&self, scalar: Scalar<'_>) -> Option<i32> {
        let (Scalar::String(text) | Scalar::Number(text)) = scalar else {
            return None;
        };
        if self.is_table {
            return table_values::date(text);
        }
        timestamp::parse_date(text).or_else(|| {
            let micros = self.formatted_timestamp(text)?;
            i32::try_from(micros.div_euclid(MICROS_PER_DAY)).ok()
        })
    }

    /// Microseconds since 1970.
    pub(crate) fn timestamp(&self, scalar: Scalar<'_>) -> Option<i64> {
        let (Scalar::String(text) | Scalar::Number(text)) = scalar else {
            return None;
        };
        if self.is_table {
            return table_values::timestamp(text);
        }
        if self.is_open_x {
            return timestamp::parse_open_x(text);
        }
        self.formatted_timestamp(text).or_else(|| timestamp::parse_sql(text))
    }

    fn formatted_timestamp(&self, text: &str) -> Option<i64> {
        self.timestamp_formats.iter().find_map(|format| match format {
            TimestampFormat::Millis => timestamp::parse_millis(text),
            TimestampFormat::Pattern(pattern) => pattern.read(text).and_then(timestamp::in_range),
        })
    }
}

enum Float<'s> {
    Named(f64),
    Text(&'s str),
}

pub(crate) fn lower_case(key: &str) -> Cow<'_, str> {
    let is_lower = key.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_uppercase());
    if is_lower { Cow::Borrowed(key) } else { Cow::Owned(key.to_lowercase()) }
}
