//! The input of a query.

use super::member::{Guess, Member};
use crate::error::SqlError;
use crate::input::{Format, InputColumn, InputSchema};
use crate::types::Type;

/// A stream that a query can read.
#[derive(Clone, Debug)]
pub struct QueryStream {
    pub name: String,
    /// Another name by which the query can read it.
    pub alias: Option<String>,
    pub format: Format,
    pub members: Vec<Member>,
    /// True if the members were found in all records that the query will read.
    pub is_complete: bool,
    pub warnings: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueryMode {
    /// The query waits for new records.
    Continuous,
    /// The input ends, so groups and sorts need no window.
    Bounded,
    /// The query is continuous, and its rows have their time in a column.
    Application,
}

impl QueryStream {
    /// Sets the type of the member with this path or name. Returns false if there is none.
    pub fn set_type(&mut self, name: &str, kind: &Type) -> bool {
        let distance = |member: &Member| {
            let names =
                [member.in_sql(), member.path.join(".")].into_iter().chain(member.short_names());
            let found = names.enumerate().find(|(_, it)| it.to_uppercase() == name.to_uppercase());
            found.map(|(at, it)| (at.max(1), it != name))
        };
        let found = self.members.iter_mut().filter_map(|it| Some((distance(it)?, it)));
        let Some((_, member)) = found.min_by_key(|(distance, _)| *distance) else { return false };
        (member.kind, member.guess) = (kind.clone(), Guess::default());
        true
    }

    pub(super) fn schema(&self) -> Result<InputSchema, SqlError> {
        let column = |member: &Member| InputColumn {
            name: member.name.clone(),
            kind: member.kind.clone(),
            path: Some(member.mapping.clone()),
        };
        InputSchema::exact(self.format.clone(), self.members.iter().map(column).collect())
            .map_err(|error| SqlError::new(format!("{}: {error}", self.name)))
    }

    pub(super) fn all_warnings(&self) -> impl Iterator<Item = String> {
        let repetition = self.members.iter().find_map(|member| {
            let (array, member) = (member.array()?, member.in_sql());
            Some(format!("Each element of {array} is a row, because the query uses {member}."))
        });
        let mixed = self.members.iter().filter(|it| it.guess.is_mixed && it.kind.is_text());
        let mixed = mixed.map(|member| {
            let name = member.in_sql();
            format!("{name} is compared as text, because no type of numbers holds all its values. You can set its type.")
        });
        self.warnings.iter().cloned().chain(repetition).chain(mixed)
    }
}
