//! The entries of one key in a table and in runs, and the value that they make together.

use std::borrow::Cow;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::storage::{StateError, StateResult};

/// Adds a later partial value to an earlier value, as the merge operator of RocksDB does.
pub(crate) type MergeOperator<V> = Arc<dyn Fn(&mut V, &V) + Send + Sync>;

/// The value in an entry, and its effect on older entries of the same key. The numbers of the variants are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum EntryValue<T> {
    /// Hides the older entries.
    Removed,
    /// Hides the older entries.
    Whole(T),
    /// Must be merged with the older entries.
    Partial(T),
}

impl<T> EntryValue<T> {
    pub(super) fn value(self) -> Option<T> {
        match self {
            EntryValue::Removed => None,
            EntryValue::Whole(value) | EntryValue::Partial(value) => Some(value),
        }
    }

    pub(super) fn as_ref(&self) -> EntryValue<&T> {
        match self {
            EntryValue::Removed => EntryValue::Removed,
            EntryValue::Whole(value) => EntryValue::Whole(value),
            EntryValue::Partial(value) => EntryValue::Partial(value),
        }
    }

    pub(super) fn map<U>(self, change: impl FnOnce(T) -> U) -> EntryValue<U> {
        match self {
            EntryValue::Removed => EntryValue::Removed,
            EntryValue::Whole(value) => EntryValue::Whole(change(value)),
            EntryValue::Partial(value) => EntryValue::Partial(change(value)),
        }
    }
}

/// A value that is decoded only if it is needed.
pub(super) enum LazyValue<'a, V: Clone> {
    Decoded(Cow<'a, V>),
    Encoded(&'a [u8]),
}

impl<'a, V: Clone + Serialize + DeserializeOwned> LazyValue<'a, V> {
    pub(super) fn encode<'b>(&'b self, buffer: &'b mut Vec<u8>) -> StateResult<&'b [u8]> {
        match self {
            LazyValue::Encoded(bytes) => Ok(bytes),
            LazyValue::Decoded(value) => {
                buffer.clear();
                postcard::to_extend(value, buffer)?;
                Ok(buffer)
            }
        }
    }

    pub(super) fn decode(self) -> StateResult<Cow<'a, V>> {
        match self {
            LazyValue::Decoded(value) => Ok(value),
            LazyValue::Encoded(bytes) => Ok(Cow::Owned(postcard::from_bytes(bytes)?)),
        }
    }
}

/// Combines the entries of a key, of which the newest comes first.
pub(super) fn combine<'a, V: Clone + Serialize + DeserializeOwned>(
    mut entries: impl Iterator<Item = EntryValue<LazyValue<'a, V>>>,
    operator: Option<&MergeOperator<V>>,
) -> StateResult<EntryValue<LazyValue<'a, V>>> {
    let mut combined = entries.next().unwrap_or(EntryValue::Removed);
    loop {
        let EntryValue::Partial(later) = combined else { return Ok(combined) };
        let (earlier, is_whole) = match entries.next() {
            None => return Ok(EntryValue::Partial(later)),
            Some(EntryValue::Removed) => return Ok(EntryValue::Whole(later)),
            Some(EntryValue::Whole(earlier)) => (earlier, true),
            Some(EntryValue::Partial(earlier)) => (earlier, false),
        };
        let unexpected =
            || StateError::Damaged("a value is partial, and cannot be merged".to_owned());
        let mut value = earlier.decode()?;
        operator.ok_or_else(unexpected)?(value.to_mut(), &*later.decode()?);
        let value = LazyValue::Decoded(value);
        combined = if is_whole { EntryValue::Whole(value) } else { EntryValue::Partial(value) };
    }
}
