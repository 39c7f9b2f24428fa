//! The keys of tables and indexes.
//!
//! A stored key is the length of the partition key in two bytes, the partition key, and the sort key. So the items of a
//! partition are adjacent, in the order of their sort keys.

use std::borrow::Cow;

use aws_protocol::ApiError;
use resources::LeaseTableSpec;
use resources::lease_table::{KeyAttribute, TableIndex};
use table_items::{AttributeValue, Item};

use crate::errors::{ensure, invalid};

const PARTITION_BYTES_MAX: usize = 2048;
const SORT_BYTES_MAX: usize = 1024;

#[derive(Clone, Copy)]
pub(crate) struct KeySchema<'a> {
    pub(crate) partition: &'a KeyAttribute,
    pub(crate) sort: Option<&'a KeyAttribute>,
}

impl<'a> KeySchema<'a> {
    pub(crate) fn of_table(table: &'a LeaseTableSpec) -> KeySchema<'a> {
        KeySchema { partition: &table.partition_key, sort: table.sort_key.as_ref() }
    }

    pub(crate) fn of_index(index: &'a TableIndex) -> KeySchema<'a> {
        KeySchema { partition: &index.partition_key, sort: index.sort_key.as_ref() }
    }

    pub(crate) fn attributes(self) -> impl Iterator<Item = &'a KeyAttribute> {
        [self.partition].into_iter().chain(self.sort)
    }

    pub(crate) fn find(self, name: &str) -> Option<&'a KeyAttribute> {
        self.attributes().find(|key| key.name == name)
    }

    /// The stored key for the member `Key` of a request.
    pub(crate) fn encode_exact(self, key: &Item) -> Result<Vec<u8>, ApiError> {
        match key.keys().find(|name| self.find(name).is_none()) {
            Some(other) => Err(invalid(format!(
                "The provided key element does not match the schema: {other:.100} is not a key"
            ))),
            None => self.encode(key),
        }
    }

    pub(crate) fn encode(self, item: &Item) -> Result<Vec<u8>, ApiError> {
        let value = |key: &KeyAttribute| {
            item.get(&key.name).ok_or_else(|| invalid(format!("The key {} is missing", key.name)))
        };
        let mut encoded = self.prefix(value(self.partition)?)?;
        if let Some(sort) = self.sort {
            encoded.extend_from_slice(&self.bytes(sort, value(sort)?)?);
        }
        Ok(encoded)
    }

    /// The start of all keys of a partition.
    pub(crate) fn prefix(self, partition: &AttributeValue) -> Result<Vec<u8>, ApiError> {
        let bytes = self.bytes(self.partition, partition)?;
        Ok([&(bytes.len() as u16).to_be_bytes(), &*bytes].concat())
    }

    /// Checks the type and the size of the value of a key.
    pub(crate) fn bytes<'v>(
        self,
        key: &KeyAttribute,
        value: &'v AttributeValue,
    ) -> Result<Cow<'v, [u8]>, ApiError> {
        let (name, wanted, found) = (&key.name, key.key_type.letter(), value.type_name());
        ensure(
            found == wanted,
            format_args!("The key {name} must have the type {wanted}, not {found}"),
        )?;
        let bytes = value.sortable().unwrap_or_default();
        let bytes_max = if key == self.partition { PARTITION_BYTES_MAX } else { SORT_BYTES_MAX };
        ensure(
            (1..=bytes_max).contains(&bytes.len()),
            format_args!("The key {name} must have 1 to {bytes_max} bytes"),
        )?;
        Ok(bytes)
    }
}

/// The part of a stored key that the items of its partition share.
pub(crate) fn partition_of(key: &[u8]) -> &[u8] {
    &key[..2 + usize::from(u16::from_be_bytes([key[0], key[1]]))]
}

/// Checks the new values of attributes that indexes use. An item from before an index may keep a value that does not fit.
pub(crate) fn check_index_keys(
    table: &LeaseTableSpec,
    old: &Item,
    new: &Item,
) -> Result<(), ApiError> {
    for schema in table.indexes.iter().map(KeySchema::of_index) {
        for key in schema.attributes() {
            if let Some(value) =
                new.get(&key.name).filter(|value| old.get(&key.name) != Some(value))
            {
                schema.bytes(key, value)?;
            }
        }
    }
    Ok(())
}
