//! Streams and tables with their columns.

use crate::expression::convert::shown;
use crate::rows::Scalar;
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
