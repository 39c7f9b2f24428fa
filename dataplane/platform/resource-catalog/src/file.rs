//! The file of an entry: its fields in JSON, and the number of the format.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

const FORMAT: u64 = 1;

/// Implements [`catalog::Stored`] for an entry with the fields `name` and `version`. The file has the listed fields only if they
/// differ from `version`.
macro_rules! stored {
    ($entry:ty $(, $like_version:literal)*) => {
        impl catalog::Stored for $entry {
            fn name(&self) -> &model::StreamName {
                &self.name
            }

            fn version(&self) -> u64 {
                self.version
            }

            fn set_version(&mut self, version: u64) {
                self.version = version;
            }

            fn encode(&self) -> Vec<u8> {
                $crate::file::encode(self, &[$($like_version),*])
            }

            fn decode(bytes: &[u8]) -> Result<Self, String> {
                $crate::file::decode(bytes, &[$($like_version),*])
            }
        }
    };
}
pub(crate) use stored;

pub(crate) fn encode(entry: &impl Serialize, like_version: &[&str]) -> Vec<u8> {
    let Value::Object(mut fields) = json!(entry) else { unreachable!("an entry is a struct") };
    let version = fields["version"].clone();
    fields.retain(|name, value| !like_version.contains(&name.as_str()) || *value != version);
    fields.insert("format".to_owned(), FORMAT.into());
    serde_json::to_vec_pretty(&fields).expect("JSON has a JSON form")
}

pub(crate) fn decode<T: DeserializeOwned>(
    bytes: &[u8],
    like_version: &[&str],
) -> Result<T, String> {
    let mut fields: Map<_, _> = serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
    let format = fields.remove("format").ok_or("missing field `format`")?;
    if format != FORMAT {
        return Err(format!("format {format}; this version reads {FORMAT}"));
    }
    let version = fields.get("version").ok_or("missing field `version`")?.clone();
    for name in like_version {
        fields.entry(*name).or_insert_with(|| version.clone());
    }
    serde_json::from_value(fields.into()).map_err(|error| error.to_string())
}
