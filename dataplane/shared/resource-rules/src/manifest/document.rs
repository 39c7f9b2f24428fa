//! One document of a YAML file, whose errors name the field and its line.
//!
//! Resources are read from a [`Value`], as strictly as Kubernetes reads them. A `Value` has no positions. After an
//! error, the text is therefore parsed again.

use std::fmt;

use serde::de::{
    self, DeserializeOwned, DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor,
};
use serde::{Deserialize, Deserializer, Serialize};
use serde_yaml::Value;

pub(super) struct Document<'a> {
    /// The whole file, because lines count from its start.
    yaml: &'a str,
    /// The position of the document in the file, from 0.
    number: usize,
    pub(super) value: Value,
}

/// An error, and its line in the file, from 1.
pub(super) struct Fault {
    pub(super) line: usize,
    pub(super) what: String,
}

/// Parses a file. After a syntax error, the iterator may return the same error forever.
pub(super) fn documents(yaml: &str) -> impl Iterator<Item = Result<Document<'_>, Fault>> {
    let parsed = serde_yaml::Deserializer::from_str(yaml).enumerate();
    parsed.map(move |(number, document)| match Value::deserialize(document) {
        Ok(value) => Ok(Document { yaml, number, value }),
        Err(error) => Err(Fault::new(&error)),
    })
}

impl Fault {
    fn new(error: &serde_yaml::Error) -> Fault {
        let text = error.to_string();
        match error.location() {
            None => Fault { line: 1, what: text },
            Some(at) => {
                let position = format!(" at line {} column {}", at.line(), at.column());
                Fault { line: at.line(), what: text.replacen(&position, "", 1) }
            }
        }
    }
}

impl Document<'_> {
    pub(super) fn read<T: DeserializeOwned + Serialize>(&self) -> Result<T, Fault> {
        let error = match T::deserialize(&self.value) {
            Ok(read) => return Ok(read),
            Err(error) => error,
        };
        let lenient = T::deserialize(self.parser()).map_err(|error| Fault::new(&error))?;
        // From text, also a number or a boolean is read as a string where a string is expected.
        let read = serde_yaml::to_value(lenient).unwrap_or(Value::Null);
        Err(match find_unquoted(&self.value, &read, "") {
            None => Fault { line: self.line_of(""), what: error.to_string() },
            Some((field, found)) => Fault {
                line: self.line_of(&field),
                what: format!("{field}: found {found}, expected a string: write it in quotes"),
            },
        })
    }

    /// Returns the line of a field, as in `spec.detectors[0].name`. If the field is not set, returns the line of the
    /// innermost field around it.
    pub(super) fn line_of(&self, field: &str) -> usize {
        let steps = field.split(['.', '[']).map(|step| step.trim_end_matches(']'));
        let mut path: Vec<&str> = steps.collect();
        loop {
            let searched = Find { path: &path }.deserialize(self.parser());
            if let Some(at) = searched.err().and_then(|error| error.location()) {
                return at.line();
            }
            if path.pop().is_none() {
                return 1;
            }
        }
    }

    fn parser(&self) -> serde_yaml::Deserializer<'_> {
        let mut documents = serde_yaml::Deserializer::from_str(self.yaml);
        documents.nth(self.number).expect("the document was parsed before")
    }
}

/// Returns the first scalar that is no string in the file, but was read as one, and what it is.
fn find_unquoted(given: &Value, read: &Value, field: &str) -> Option<(String, &'static str)> {
    let found = match (given, read) {
        (Value::Mapping(given), Value::Mapping(read)) => {
            return given.iter().find_map(|(key, given)| {
                let Some(key) = key.as_str() else {
                    return Some((field.to_owned(), "a key that is not a string"));
                };
                let inner =
                    if field.is_empty() { key.to_owned() } else { format!("{field}.{key}") };
                find_unquoted(given, read.get(key)?, &inner)
            });
        }
        (Value::Sequence(given), Value::Sequence(read)) => {
            let mut items = given.iter().zip(read).enumerate();
            return items.find_map(|(at, (given, read))| {
                find_unquoted(given, read, &format!("{field}[{at}]"))
            });
        }
        (Value::Null, Value::String(_)) => "nothing",
        (Value::Bool(_), Value::String(_)) => "a boolean",
        (Value::Number(_), Value::String(_)) => "a number",
        _ => return None,
    };
    Some((field.to_owned(), found))
}

/// Fails at the field with this path, because the parser reports only the positions of errors.
struct Find<'a> {
    path: &'a [&'a str],
}

impl<'de> DeserializeSeed<'de> for Find<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

/// Fails at each scalar, as `Visitor` does by default.
impl<'de> Visitor<'de> for Find<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping or a sequence")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Some((key, rest)) = self.path.split_first() else { return Err(found()) };
        while let Some(is_key) = map.next_key_seed(FindKey { key, is_last: rest.is_empty() })? {
            if is_key {
                map.next_value_seed(Find { path: rest })?;
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let Some((index, rest)) = self.path.split_first() else { return Err(found()) };
        let before: usize = index.parse().unwrap_or(usize::MAX);
        for _ in 0..before {
            if items.next_element::<IgnoredAny>()?.is_none() {
                return Ok(());
            }
        }
        items.next_element_seed(Find { path: rest })?;
        while items.next_element::<IgnoredAny>()?.is_some() {}
        Ok(())
    }
}

/// True for `key`. Fails instead if this is the last step of the path.
struct FindKey<'a> {
    key: &'a str,
    is_last: bool,
}

impl<'de> DeserializeSeed<'de> for FindKey<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<bool, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for FindKey<'_> {
    type Value = bool;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E: de::Error>(self, key: &str) -> Result<bool, E> {
        let is_key = key == self.key;
        if is_key && self.is_last { Err(found()) } else { Ok(is_key) }
    }
}

fn found<E: de::Error>() -> E {
    E::custom("found")
}
