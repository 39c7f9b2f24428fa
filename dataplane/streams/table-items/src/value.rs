//! Items and their values. Their JSON is that of DynamoDB, in responses and on disk.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use base64_simd::STANDARD;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::error::ItemError;
use crate::number::Number;

const ITEM_BYTES_MAX: usize = 400 << 10;
/// The levels of a value, and so the steps of a path.
pub(crate) const DEPTH_MAX: usize = 32;
pub(crate) const TYPE_NAMES: [&str; 10] =
    ["S", "N", "B", "BOOL", "NULL", "SS", "NS", "BS", "L", "M"];

pub type Item = BTreeMap<String, AttributeValue>;

/// A valid value. Requests have [`SuppliedValue`](crate::SuppliedValue)s instead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AttributeValue {
    #[serde(rename = "S")]
    String(String),
    #[serde(rename = "N")]
    Number(Number),
    #[serde(rename = "B")]
    Binary(Binary),
    #[serde(rename = "BOOL")]
    Bool(bool),
    /// Always with `true`.
    #[serde(rename = "NULL")]
    Null(bool),
    #[serde(rename = "SS")]
    StringSet(BTreeSet<String>),
    #[serde(rename = "NS")]
    NumberSet(BTreeSet<Number>),
    #[serde(rename = "BS")]
    BinarySet(BTreeSet<Binary>),
    #[serde(rename = "L")]
    List(Vec<AttributeValue>),
    #[serde(rename = "M")]
    Map(Item),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Binary(pub(crate) Vec<u8>);

impl Serialize for Binary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode_to_string(&self.0))
    }
}

impl<'de> Deserialize<'de> for Binary {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Binary, D::Error> {
        let bytes = STANDARD.decode_to_vec(String::deserialize(deserializer)?);
        bytes.map(Binary).map_err(|_| de::Error::custom("invalid base64"))
    }
}

impl AttributeValue {
    #[must_use]
    pub fn type_name(&self) -> &'static str {
        match self {
            Self::String(_) => "S",
            Self::Number(_) => "N",
            Self::Binary(_) => "B",
            Self::Bool(_) => "BOOL",
            Self::Null(_) => "NULL",
            Self::StringSet(_) => "SS",
            Self::NumberSet(_) => "NS",
            Self::BinarySet(_) => "BS",
            Self::List(_) => "L",
            Self::Map(_) => "M",
        }
    }

    /// Bytes that have the order of the values of one type. `None` for the types without an order.
    #[must_use]
    pub fn sortable(&self) -> Option<Cow<'_, [u8]>> {
        match self {
            Self::String(text) => Some(text.as_bytes().into()),
            Self::Number(number) => Some(number.sortable().collect()),
            Self::Binary(binary) => Some((&binary.0).into()),
            _ => None,
        }
    }

    pub(crate) fn compare(&self, other: &AttributeValue) -> Option<Ordering> {
        (self.type_name() == other.type_name()).then_some(self.sortable()?.cmp(&other.sortable()?))
    }

    /// Checks the type of an operand.
    pub(crate) fn expect_type(&self, operator: &str, types: &[&str]) -> Result<(), ItemError> {
        let found = self.type_name();
        ItemError::unless(
            types.contains(&found),
            format_args!("{operator} does not take a value of type {found}, only of {types:?}"),
        )
    }

    /// The size by DynamoDB's rules.
    pub(crate) fn size(&self) -> usize {
        match self {
            Self::String(text) => text.len(),
            Self::Number(number) => number.size(),
            Self::Binary(binary) => binary.0.len(),
            Self::Bool(_) | Self::Null(_) => 1,
            Self::StringSet(set) => set.iter().map(String::len).sum(),
            Self::NumberSet(set) => set.iter().map(Number::size).sum(),
            Self::BinarySet(set) => set.iter().map(|binary| binary.0.len()).sum(),
            Self::List(list) => 3 + list.len() + list.iter().map(Self::size).sum::<usize>(),
            Self::Map(map) => 3 + map.len() + item_size(map),
        }
    }

    fn depth(&self) -> usize {
        1 + match self {
            Self::List(list) => list.iter().map(Self::depth).max().unwrap_or(0),
            Self::Map(map) => map.values().map(Self::depth).max().unwrap_or(0),
            _ => 0,
        }
    }
}

fn item_size(item: &Item) -> usize {
    item.iter().map(|(name, value)| name.len() + value.size()).sum()
}

pub(crate) fn check_size(bytes: usize) -> Result<(), ItemError> {
    // Clients search for the first sentence.
    ItemError::unless(
        bytes <= ITEM_BYTES_MAX,
        "Item size has exceeded the maximum allowed size. The limit is 400 KB",
    )
}

/// # Errors
/// The item is too large or too deep to be stored.
pub fn check_item(item: &Item) -> Result<(), ItemError> {
    check_size(item_size(item))?;
    ItemError::unless(!item.contains_key(""), "The name of an attribute cannot be empty")?;
    let is_shallow = item.values().all(|value| value.depth() <= DEPTH_MAX);
    ItemError::unless(
        is_shallow,
        format_args!("An attribute has more than {DEPTH_MAX} levels of nesting"),
    )
}
