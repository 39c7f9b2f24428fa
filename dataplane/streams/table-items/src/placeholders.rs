//! The `#names` and `:values` that the expressions of one request share.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::error::ItemError;
use crate::supplied::SuppliedItem;
use crate::value::AttributeValue;

pub struct Placeholders {
    pub(crate) names: Substitutions<str>,
    pub(crate) values: Substitutions<AttributeValue>,
}

pub(crate) struct Substitutions<T: ?Sized> {
    /// The member of the request.
    member: &'static str,
    /// True beside each value that an expression has used.
    entries: BTreeMap<String, (Arc<T>, bool)>,
}

impl Placeholders {
    /// # Errors
    /// A map or a name is empty, or a value is invalid.
    pub fn new(
        names: Option<BTreeMap<String, String>>,
        values: Option<SuppliedItem>,
    ) -> Result<Placeholders, ItemError> {
        let has_empty_name = names.iter().flat_map(BTreeMap::values).any(String::is_empty);
        ItemError::unless(!has_empty_name, "ExpressionAttributeNames contains an empty name")?;
        Ok(Placeholders {
            names: Substitutions::new("ExpressionAttributeNames", names)?,
            values: Substitutions::new(
                "ExpressionAttributeValues",
                values.map(|values| values.0).transpose()?,
            )?,
        })
    }

    /// # Errors
    /// No expression has used a placeholder, which is a sign of a forgotten condition.
    pub fn finish(self) -> Result<(), ItemError> {
        self.names.finish().and(self.values.finish())
    }
}

impl<T: ?Sized> Substitutions<T> {
    fn new(
        member: &'static str,
        map: Option<BTreeMap<String, impl Into<Arc<T>>>>,
    ) -> Result<Self, ItemError> {
        ItemError::unless(
            !map.as_ref().is_some_and(BTreeMap::is_empty),
            format_args!("{member} must not be empty"),
        )?;
        let entries =
            map.into_iter().flatten().map(|(key, value)| (key, (value.into(), false))).collect();
        Ok(Substitutions { member, entries })
    }

    pub(crate) fn get(&mut self, placeholder: &str) -> Result<Arc<T>, ItemError> {
        let missing = || ItemError(format!("{placeholder} is not defined in {}", self.member));
        let (value, is_used) = self.entries.get_mut(placeholder).ok_or_else(missing)?;
        *is_used = true;
        Ok(Arc::clone(value))
    }

    fn finish(self) -> Result<(), ItemError> {
        match self.entries.iter().find(|(_, (_, is_used))| !is_used) {
            Some((placeholder, _)) => {
                Err(ItemError(format!("No expression uses {placeholder:.100} of {}", self.member)))
            }
            None => Ok(()),
        }
    }
}
