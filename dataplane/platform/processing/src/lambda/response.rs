//! The format of a function's response.

use std::collections::BTreeMap;
use std::fmt;

use jq::number_text;
use serde::Deserialize;
use serde::de::{Deserializer, Error, SeqAccess, Visitor};

use super::super::{TableMetadata, TableOperation};
use super::RECORDS_MAX;

#[derive(Deserialize)]
pub(super) struct Response {
    /// A response without records is valid. All of its results are missing.
    #[serde(default)]
    pub(super) records: Records,
}

/// The records of a response. Their number is limited, because `{}` needs much more memory than in JSON.
#[derive(Default)]
pub(super) struct Records(pub(super) Vec<Record>);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Record {
    #[serde(default)]
    pub(super) record_id: Option<String>,
    #[serde(default)]
    pub(super) result: Option<String>,
    #[serde(default)]
    pub(super) data: Option<String>,
    #[serde(default)]
    pub(super) metadata: Option<ReturnedMetadata>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ReturnedMetadata {
    #[serde(default)]
    pub(super) partition_keys: Option<BTreeMap<String, Scalar>>,
    #[serde(default)]
    pub(super) otf_metadata: Option<OtfMetadata>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct OtfMetadata {
    #[serde(default)]
    destination_database_name: Option<String>,
    #[serde(default)]
    destination_table_name: Option<String>,
    #[serde(default)]
    operation: Option<String>,
}

impl OtfMetadata {
    /// # Errors
    /// Returns a sentence if the operation is unknown.
    pub(super) fn decode(self) -> Result<TableMetadata, String> {
        let parse = |text: String| {
            let operation = TableOperation::parse(&text);
            operation.ok_or_else(|| "The operation must be insert, update or delete.".to_owned())
        };
        // aws-lambda-go writes an empty text for each member that the function has not set.
        let given = |text: Option<String>| text.filter(|text| !text.is_empty());
        Ok(TableMetadata {
            database: given(self.destination_database_name),
            table: given(self.destination_table_name),
            operation: given(self.operation).map(parse).transpose()?,
        })
    }
}

impl<'de> Deserialize<'de> for Records {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bounded;
        impl<'de> Visitor<'de> for Bounded {
            type Value = Records;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "at most {RECORDS_MAX} records")
            }

            fn visit_unit<E: Error>(self) -> Result<Self::Value, E> {
                Ok(Records::default())
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Self::Value, A::Error> {
                let mut records = Vec::new();
                while let Some(record) = access.next_element()? {
                    if records.len() == RECORDS_MAX {
                        return Err(A::Error::invalid_length(RECORDS_MAX + 1, &self));
                    }
                    records.push(record);
                }
                Ok(Records(records))
            }
        }
        deserializer.deserialize_any(Bounded)
    }
}

/// A text, which may be the text of a number or a boolean. `None` for null.
pub(super) struct Scalar(pub(super) Option<String>);

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Any;
        impl Visitor<'_> for Any {
            type Value = Scalar;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a string, a number or a boolean")
            }

            fn visit_unit<E: Error>(self) -> Result<Scalar, E> {
                Ok(Scalar(None))
            }

            fn visit_bool<E: Error>(self, value: bool) -> Result<Scalar, E> {
                Ok(Scalar(Some(value.to_string())))
            }

            fn visit_u64<E: Error>(self, value: u64) -> Result<Scalar, E> {
                Ok(Scalar(Some(value.to_string())))
            }

            fn visit_i64<E: Error>(self, value: i64) -> Result<Scalar, E> {
                Ok(Scalar(Some(value.to_string())))
            }

            fn visit_f64<E: Error>(self, value: f64) -> Result<Scalar, E> {
                Ok(Scalar(Some(number_text(value))))
            }

            fn visit_str<E: Error>(self, value: &str) -> Result<Scalar, E> {
                Ok(Scalar(Some(value.to_owned())))
            }
        }
        deserializer.deserialize_any(Any)
    }
}
