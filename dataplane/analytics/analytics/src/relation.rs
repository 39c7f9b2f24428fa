//! Streams and tables with their columns.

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
}

impl Column {
    /// A visible column that can be NULL.
    pub(crate) fn new(name: impl Into<String>, kind: Type) -> Column {
        Column { name: name.into(), kind, is_required: false, is_hidden: false }
    }
}

/// A stream or a table with its columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relation {
    pub name: String,
    pub columns: Vec<Column>,
}
