//! Partition keys, which are derived from the content of records.

use std::collections::BTreeMap;

use jq::{Num, Program, Value, number_text};
use model::DeliveryRecord;

/// Partition keys by name.
pub type PartitionKeys = BTreeMap<String, String>;

const KEYS_MAX: usize = 50;
/// The maximum length of names and keys. No key of an object is longer.
const KEY_BYTES_MAX: usize = 1_024;

/// The message that AWS uses.
pub(super) const NULL_OR_EMPTY: &str = "partitionKeys values must not be null or empty";

/// Derives partition keys from a record. The result of `query` must be one object of strings, numbers and
/// booleans.
///
/// # Errors
/// Returns a sentence that explains the error.
pub(super) fn extract(query: &Program, record: &DeliveryRecord) -> Result<PartitionKeys, String> {
    only(query, record, decode)
}

/// Derives one partition key from a record. The result of `query` must be a string, a number or a boolean.
///
/// # Errors
/// Returns a sentence that explains the error.
pub(super) fn extract_one(query: &Program, record: &DeliveryRecord) -> Result<String, String> {
    only(query, record, |value| {
        let key = text(value)?.filter(|key| !key.is_empty()).ok_or(NULL_OR_EMPTY)?;
        if KEY_BYTES_MAX < key.len() {
            return Err(format!("a partition key can have at most {KEY_BYTES_MAX} bytes"));
        }
        Ok(key)
    })
}

/// Runs `query` and decodes its only result.
fn only<T>(
    query: &Program,
    record: &DeliveryRecord,
    decode: impl Fn(&Value) -> Result<T, String>,
) -> Result<T, String> {
    let mut only = None;
    query.run(&record.data, record.origin.arrival, |value| {
        if only.is_some() {
            return Err("the query returns more than one value".to_owned());
        }
        only = Some(decode(&value)?);
        Ok(())
    })?;
    only.ok_or_else(|| "the query returns no value".to_owned())
}

fn decode(value: &Value) -> Result<PartitionKeys, String> {
    let Value::Obj(object) = value else {
        return Err("the query returns no object".to_owned());
    };
    let mut keys = PartitionKeys::new();
    for (name, value) in object.fields() {
        let Some(name) = name.as_text() else {
            return Err("the query returns an object with a key that is no string".to_owned());
        };
        let name = String::from_utf8_lossy(name).into_owned();
        insert(&mut keys, name, text(value)?)?;
    }
    Ok(keys)
}

/// Converts a value to a text, like jq's `tostring`. Integers keep all of their digits.
pub(super) fn text(value: &Value) -> Result<Option<String>, String> {
    match value {
        Value::Null => Ok(None),
        Value::Bool(value) => Ok(Some(value.to_string())),
        Value::Num(number @ (Num::Int(_) | Num::BigInt(_))) => Ok(Some(number.to_string())),
        Value::Num(Num::Float(number)) => Ok(Some(number_text(*number))),
        Value::Num(Num::Dec(text)) => Ok(Some(number_text(text.parse().unwrap_or(f64::NAN)))),
        Value::Str(string) if string.is_text() => {
            Ok(Some(String::from_utf8_lossy(string.bytes()).into_owned()))
        }
        Value::Str(_) | Value::Arr(_) | Value::Obj(_) => {
            Err("partitionKeys values must be strings, numbers or booleans".to_owned())
        }
    }
}

/// # Errors
/// Returns a sentence if the key cannot be part of an object's key.
pub(super) fn insert(
    keys: &mut PartitionKeys,
    name: String,
    value: Option<String>,
) -> Result<(), String> {
    let value = value.filter(|value| !value.is_empty()).ok_or(NULL_OR_EMPTY)?;
    if KEY_BYTES_MAX < name.len() || KEY_BYTES_MAX < value.len() {
        return Err(format!(
            "partitionKeys names and values can have at most {KEY_BYTES_MAX} bytes"
        ));
    }
    keys.insert(name, value);
    if KEYS_MAX < keys.len() {
        return Err(format!("there can be at most {KEYS_MAX} partitionKeys"));
    }
    Ok(())
}
