//! The position of a value in an item, such as `a.b[2]`.

use std::sync::Arc;
use std::{fmt, mem};

use crate::error::ItemError;
use crate::value::{AttributeValue, Item};

/// The first step is a name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AttributePath(pub(crate) Vec<PathStep>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PathStep {
    Name(Arc<str>),
    Index(usize),
}

impl PathStep {
    pub(crate) fn get<'a>(&self, parent: &'a AttributeValue) -> Option<&'a AttributeValue> {
        match (self, parent) {
            (PathStep::Name(name), AttributeValue::Map(map)) => map.get(&**name),
            (PathStep::Index(index), AttributeValue::List(list)) => list.get(*index),
            _ => None,
        }
    }

    pub(crate) fn get_mut<'a>(
        &self,
        parent: &'a mut AttributeValue,
    ) -> Option<&'a mut AttributeValue> {
        match (self, parent) {
            (PathStep::Name(name), AttributeValue::Map(map)) => map.get_mut(&**name),
            (PathStep::Index(index), AttributeValue::List(list)) => list.get_mut(*index),
            _ => None,
        }
    }
}

impl AttributePath {
    pub(crate) fn of_attribute(name: &str) -> AttributePath {
        AttributePath(vec![PathStep::Name(name.into())])
    }

    /// The attribute of the item in which the path begins.
    #[must_use]
    pub fn attribute(&self) -> &str {
        match &self.0[0] {
            PathStep::Name(name) => name,
            PathStep::Index(_) => unreachable!("a path begins with a name"),
        }
    }

    #[must_use]
    pub fn is_nested(&self) -> bool {
        1 < self.0.len()
    }

    pub(crate) fn get<'a>(&self, item: &'a Item) -> Option<&'a AttributeValue> {
        self.0[1..].iter().try_fold(item.get(self.attribute())?, |value, step| step.get(value))
    }

    /// Refuses two paths if one contains the other, or if they take the same value for a map and for a list. In a sorted
    /// list, it is enough to check neighbours.
    pub(crate) fn check_apart(&self, other: &AttributePath) -> Result<(), ItemError> {
        let fork = self.0.iter().zip(&other.0).find(|(own, other)| own != other);
        let is_apart =
            fork.is_some_and(|(own, other)| mem::discriminant(own) == mem::discriminant(other));
        ItemError::unless(
            is_apart,
            format_args!("The paths {self} and {other} overlap; remove one of them"),
        )
    }
}

impl fmt::Display for AttributePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().enumerate().try_for_each(|(at, step)| match step {
            PathStep::Name(name) => write!(f, "{}{name:.100}", if at == 0 { "" } else { "." }),
            PathStep::Index(index) => write!(f, "[{index}]"),
        })
    }
}
