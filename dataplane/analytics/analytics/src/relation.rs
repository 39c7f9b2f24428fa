//! Streams and tables with their columns.

use arrow_array::BooleanArray;
use arrow_array::cast::AsArray;

use crate::expression::convert::shown;
use crate::rows::{Rows, Scalar};
use crate::types::Type;

/// A column of a stream or a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    pub name: String,
    pub kind: Type,
    /// Rows with NULL in this column are refused.
    pub is_required: bool,
    /// `*` leaves this column out.
    pub is_hidden: bool,
    /// Numbers are written as `2` and `2.5`, and not as `2.0` and `2.50`.
    pub omits_trailing_zeros: bool,
}

impl Column {
    /// A visible column that can be NULL.
    pub(crate) fn new(name: impl Into<String>, kind: Type) -> Column {
        Column {
            name: name.into(),
            kind,
            is_required: false,
            is_hidden: false,
            omits_trailing_zeros: false,
        }
    }

    pub(crate) fn text_of(&self, value: &Scalar) -> String {
        let mut text = shown(value, &self.kind);
        if self.omits_trailing_zeros && text.contains('.') && !text.contains('e') {
            text.truncate(text.trim_end_matches('0').trim_end_matches('.').len());
        }
        text
    }
}

/// A stream or a table with its columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relation {
    pub name: String,
    pub columns: Vec<Column>,
}

impl Relation {
    /// True for each row that retracts an earlier one. `None` for a stream whose rows never change.
    #[must_use]
    pub fn retractions<'a>(&self, rows: &'a Rows) -> Option<&'a BooleanArray> {
        let has_changes =
            self.columns.last().is_some_and(|it| it.is_hidden && it.kind == Type::Boolean);
        has_changes.then(|| rows.columns.last())?.map(|flags| flags.as_boolean())
    }
}
