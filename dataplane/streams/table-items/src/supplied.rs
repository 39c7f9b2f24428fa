//! The values in requests. An invalid one is a `ValidationException`, so it must not fail the decoding of the body.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use crate::error::ItemError;
use crate::value::{AttributeValue, Binary, Item};

#[derive(Deserialize)]
#[serde(from = "TypedMembers")]
pub struct SuppliedValue(pub Result<AttributeValue, ItemError>);

#[derive(Deserialize)]
#[serde(from = "BTreeMap<String, SuppliedValue>")]
pub struct SuppliedItem(pub Result<Item, ItemError>);

#[derive(Deserialize)]
#[serde(rename_all = "UPPERCASE")]
struct TypedMembers {
    s: Option<String>,
    n: Option<String>,
    b: Option<Binary>,
    bool: Option<bool>,
    null: Option<bool>,
    ss: Option<Vec<String>>,
    ns: Option<Vec<String>>,
    bs: Option<Vec<Binary>>,
    l: Option<Vec<SuppliedValue>>,
    m: Option<SuppliedItem>,
}

impl From<TypedMembers> for SuppliedValue {
    fn from(members: TypedMembers) -> SuppliedValue {
        use AttributeValue as V;
        let values = [
            members.s.map(|text| Ok(V::String(text))),
            members.n.map(|text| text.parse().map(V::Number)),
            members.b.map(|bytes| Ok(V::Binary(bytes))),
            members.bool.map(|value| Ok(V::Bool(value))),
            members.null.map(|value| {
                ItemError::unless(value, "NULL must have the value true").map(|()| V::Null(true))
            }),
            members.ss.map(|list| set(list, Ok).map(V::StringSet)),
            members.ns.map(|list| set(list, |text| text.parse()).map(V::NumberSet)),
            members.bs.map(|list| set(list, Ok).map(V::BinarySet)),
            members.l.map(|list| {
                list.into_iter().map(|value| value.0).collect::<Result<_, _>>().map(V::List)
            }),
            members.m.map(|map| map.0.map(V::Map)),
        ];
        let mut values = values.into_iter().flatten();
        SuppliedValue(match (values.next(), values.next()) {
            (Some(value), None) => value,
            _ => {
                Err(ItemError::new("An AttributeValue must have exactly one type, such as S or N"))
            }
        })
    }
}

impl From<BTreeMap<String, SuppliedValue>> for SuppliedItem {
    fn from(map: BTreeMap<String, SuppliedValue>) -> SuppliedItem {
        let entry = |(name, value): (String, SuppliedValue)| match value.0 {
            Ok(_) if name.is_empty() => {
                Err(ItemError::new("The name of an attribute cannot be empty"))
            }
            Ok(value) => Ok((name, value)),
            Err(error) => Err(ItemError(format!("{name:.100}: {error}"))),
        };
        SuppliedItem(map.into_iter().map(entry).collect())
    }
}

fn set<T, U: Ord>(
    list: Vec<T>,
    parse: impl Fn(T) -> Result<U, ItemError>,
) -> Result<BTreeSet<U>, ItemError> {
    let count = list.len();
    let set: BTreeSet<U> = list.into_iter().map(parse).collect::<Result<_, _>>()?;
    ItemError::unless(0 < count, "A set cannot be empty")?;
    ItemError::unless(set.len() == count, "A set cannot contain duplicates")?;
    Ok(set)
}
