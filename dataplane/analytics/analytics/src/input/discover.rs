//! Finds a schema that fits some records, by the rules of `DiscoverInputSchema`.

use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

use super::{Format, InputColumn};
use crate::sql::is_reserved;
use crate::time;
use crate::types::Type;

/// Delimiters that CSV can have.
const DELIMITERS: [char; 4] = [',', '\t', ';', '|'];
/// The shortest column for texts. Values that are longer than the samples should fit.
const TEXT_LENGTH_MIN: usize = 64;
const COLUMNS_MAX: usize = 1_000;

/// A value of JSON. The members of an object are in their order.
enum Value {
    Null,
    Boolean,
    Integer(i64),
    Double,
    Text(String),
    Object(Vec<(String, Value)>),
    Array(Vec<Value>),
}

/// A column that was found in JSON.
struct FoundColumn {
    /// The names that lead to it.
    path: Vec<String>,
    /// True for a column of the elements of the array that becomes rows.
    is_in_array: bool,
    kind: Type,
}

#[derive(Default)]
struct Finder {
    columns: Vec<FoundColumn>,
    /// The array whose elements become rows. There can be only one.
    array: Option<Vec<String>>,
}

/// Finds the format and the columns of records. Returns `None` if they are neither JSON objects nor CSV.
#[must_use]
pub fn discover(records: &[&str]) -> Option<(Format, Vec<InputColumn>)> {
    let records: Vec<&str> = records.iter().map(|it| it.trim_start_matches('\u{feff}')).collect();
    if records.iter().all(|record| record.trim().is_empty()) {
        return None;
    }
    json(&records).or_else(|| csv(&records))
}

fn json(records: &[&str]) -> Option<(Format, Vec<InputColumn>)> {
    let mut finder = Finder::default();
    for record in records {
        for document in serde_json::Deserializer::from_str(record).into_iter::<Value>() {
            let rows = match document.ok()? {
                Value::Array(rows) => rows,
                row => vec![row],
            };
            for row in rows {
                let Value::Object(members) = row else { return None };
                finder.add(members, &mut Vec::new(), false);
            }
        }
    }
    if finder.columns.is_empty() || COLUMNS_MAX < finder.columns.len() {
        return None;
    }
    Some((Format::Json, finder.into_columns()))
}

impl Finder {
    fn add(&mut self, members: Vec<(String, Value)>, path: &mut Vec<String>, is_in_array: bool) {
        for (name, value) in members {
            // Each further column would be compared with all others.
            if COLUMNS_MAX < self.columns.len() {
                return;
            }
            path.push(name);
            match value {
                Value::Object(members) if !members.is_empty() => {
                    self.add(members, path, is_in_array);
                }
                Value::Array(items)
                    if !is_in_array
                        && self.array.as_ref().is_none_or(|known| known == path)
                        && matches!(items.first(), Some(Value::Object(_))) =>
                {
                    self.array = Some(path.clone());
                    for item in items {
                        if let Value::Object(members) = item {
                            self.add(members, path, true);
                        }
                    }
                }
                value => self.add_value(path, is_in_array, &value),
            }
            path.pop();
        }
    }

    fn add_value(&mut self, path: &[String], is_in_array: bool, value: &Value) {
        let kind = kind_of(value);
        match self.columns.iter_mut().find(|column| column.path == path) {
            Some(column) => column.kind = common(column.kind.clone(), kind),
            None => self.columns.push(FoundColumn { path: path.to_vec(), is_in_array, kind }),
        }
    }

    fn into_columns(self) -> Vec<InputColumn> {
        let array = self.array.unwrap_or_default();
        let mut columns: Vec<InputColumn> = Vec::with_capacity(self.columns.len());
        for FoundColumn { path, is_in_array, kind } in self.columns {
            let last = path.last().map(String::as_str).unwrap_or_default();
            let mut name = column_name(last);
            if columns.iter().any(|column| column.name == name) {
                name = column_name(&path.join("_"));
            }
            let step = |name: &String| match name.contains(['.', '[', '\'']) || name.is_empty() {
                true => format!("[\"{name}\"]"),
                false => format!(".{name}"),
            };
            let steps = |names: &[String]| names.iter().map(step).collect::<String>();
            let path = match is_in_array {
                true => format!("${}[0:]{}", steps(&array), steps(&path[array.len()..])),
                false => format!("${}", steps(&path)),
            };
            let kind = if kind == Type::Null { text(0) } else { kind };
            columns.push(InputColumn { name, kind, path: Some(path) });
        }
        columns
    }
}

/// A name that SQL code can use without quotes.
fn column_name(name: &str) -> String {
    let plain = plain_name(name);
    if is_reserved(&plain) { format!("COL_{plain}") } else { plain }
}

/// A name of ASCII letters, digits and `_`, which begins with a letter.
pub(crate) fn plain_name(name: &str) -> String {
    let plain: String =
        name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
    if plain.starts_with(|c: char| c.is_ascii_alphabetic()) {
        plain
    } else {
        format!("COL_{plain}")
    }
}

fn kind_of(value: &Value) -> Type {
    match value {
        Value::Null => Type::Null,
        Value::Boolean => Type::Boolean,
        Value::Integer(number) if i32::try_from(*number).is_ok() => Type::Integer,
        Value::Integer(_) => Type::BigInt,
        Value::Double => Type::Double,
        Value::Text(text) => text_kind(text),
        // They become texts.
        Value::Object(_) | Value::Array(_) => Type::Varchar(1_024),
    }
}

fn text_kind(value: &str) -> Type {
    let is_time = value.contains('-') && value.contains(':') && time::parse(value).is_some();
    if is_time { Type::Timestamp } else { text(value.chars().count()) }
}

fn text(length: usize) -> Type {
    let length = (length * 2).max(TEXT_LENGTH_MIN).next_power_of_two();
    Type::Varchar(u32::try_from(length).unwrap_or(u32::MAX).min(65_535))
}

/// The type that has the values of both.
fn common(one: Type, other: Type) -> Type {
    match (one, other) {
        (one, other) if one == other => one,
        (Type::Null, kind) | (kind, Type::Null) => kind,
        (Type::Varchar(one), Type::Varchar(other)) => Type::Varchar(one.max(other)),
        (Type::Varchar(length), _) | (_, Type::Varchar(length)) => Type::Varchar(length),
        (Type::Double, kind) | (kind, Type::Double) if kind.is_number() => Type::Double,
        (Type::BigInt, Type::Integer) | (Type::Integer, Type::BigInt) => Type::BigInt,
        _ => text(0),
    }
}

fn csv(records: &[&str]) -> Option<(Format, Vec<InputColumn>)> {
    let lines = || records.iter().flat_map(|record| record.lines()).filter(|line| !line.is_empty());
    let count = |delimiter: char| {
        let mut counts = lines().map(|line| line.matches(delimiter).count());
        let first = counts.next().filter(|count| 0 < *count)?;
        counts.all(|count| count == first).then_some((first + 1, delimiter))
    };
    let (columns, delimiter) = DELIMITERS.into_iter().filter_map(count).max_by_key(|it| it.0)?;
    if COLUMNS_MAX < columns {
        return None;
    }
    let column = |at: usize| {
        let fields = lines().filter_map(|line| line.split(delimiter).nth(at));
        let kinds = fields.map(|field| match field.trim() {
            "" => Type::Null,
            field => match field.parse::<i64>() {
                Ok(number) => kind_of(&Value::Integer(number)),
                Err(_) if field.parse::<f64>().is_ok_and(f64::is_finite) => Type::Double,
                Err(_) => text_kind(field),
            },
        });
        let kind = kinds.fold(Type::Null, common);
        let kind = if kind == Type::Null { text(0) } else { kind };
        InputColumn { name: format!("COL_{at}"), kind, path: None }
    };
    let format =
        Format::Csv { column_delimiter: delimiter.to_string(), row_delimiter: "\n".to_owned() };
    Some((format, (0..columns).map(column).collect()))
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Value, D::Error> {
        struct ValueVisitor;
        impl<'de> Visitor<'de> for ValueVisitor {
            type Value = Value;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a value")
            }

            fn visit_unit<E>(self) -> Result<Value, E> {
                Ok(Value::Null)
            }

            fn visit_bool<E>(self, _: bool) -> Result<Value, E> {
                Ok(Value::Boolean)
            }

            fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
                Ok(Value::Integer(number))
            }

            fn visit_u64<E>(self, number: u64) -> Result<Value, E> {
                Ok(i64::try_from(number).map_or(Value::Double, Value::Integer))
            }

            fn visit_f64<E>(self, _: f64) -> Result<Value, E> {
                Ok(Value::Double)
            }

            fn visit_str<E>(self, text: &str) -> Result<Value, E> {
                Ok(Value::Text(text.to_owned()))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
                let mut all = Vec::new();
                while let Some(item) = items.next_element()? {
                    all.push(item);
                }
                Ok(Value::Array(all))
            }

            fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Value, A::Error> {
                let mut all = Vec::new();
                while let Some(member) = members.next_entry()? {
                    all.push(member);
                }
                Ok(Value::Object(all))
            }
        }
        deserializer.deserialize_any(ValueVisitor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::{InputSchema, Record};

    /// Checks the columns that are found, and that the records fit them.
    fn check(records: &[&str], want: &str) {
        let Some((format, columns)) = discover(records) else {
            return assert_eq!("none", want);
        };
        let shown = |column: &InputColumn| {
            let path = column.path.as_deref().unwrap_or("-");
            format!("{} {} {path}", column.name, column.kind)
        };
        assert_eq!(columns.iter().map(shown).collect::<Vec<_>>().join(", "), want);
        let schema = InputSchema::new(format, columns).unwrap();
        let records: Vec<Record<'_>> = records
            .iter()
            .map(|record| Record { data: record.as_bytes(), ..Record::default() })
            .collect();
        assert_eq!(schema.read(&records).1, []);
    }

    #[test]
    fn a_schema_fits_all_samples() {
        check(
            &[
                r#"{"id": 1, "user": {"name": "a", "order": 2}, "at": "2026-01-01 10:00:00.000", "x": null}"#,
                r#"{"id": 3000000000, "user": {"name": "b"}, "at": "2026-01-01 10:00:01", "x": 1.5}"#,
            ],
            "id BIGINT $.id, name VARCHAR(64) $.user.name, COL_order INTEGER $.user.order, COL_at TIMESTAMP $.at, x DOUBLE $.x",
        );
        check(
            &[r#"[{"a": true, "items": [{"a": "x"}, {"b": [1]}]}]"#],
            "a BOOLEAN $.a, items_a VARCHAR(64) $.items[0:].a, b VARCHAR(1024) $.items[0:].b",
        );
        check(&["1;a;2.5\n2;b;3\n"], "COL_0 INTEGER -, COL_1 VARCHAR(64) -, COL_2 DOUBLE -");
        check(&["nothing"], "none");
        check(&[" ", ""], "none");
    }
}
