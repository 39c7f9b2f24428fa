//! The columns that an expression can name.

use std::cell::Cell;
use std::rc::Rc;

use sqlparser::ast::Ident;

/// The number of columns that an error message lists.
const COLUMNS_NAMED_MAX: usize = 20;

use super::operation::convert;
use super::row::{self, row_of_members};
use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::query::member::Member;
use crate::relation::Column;
use crate::sql::{Dialect, is_hidden_column, is_reserved};
use crate::types::{TEXT_LENGTH_MAX, Type};

pub(super) struct Scope {
    pub(super) dialect: Dialect,
    pub(super) sources: Vec<ScopeSource>,
}

/// A stream, a table or a query in FROM.
#[derive(Clone)]
pub(super) struct ScopeSource {
    pub(super) alias: Option<String>,
    /// The name of the stream or table, which an alias hides.
    pub(super) relation: Option<String>,
    pub(super) columns: Vec<ScopeColumn>,
    /// The position of the first column in the rows.
    pub(super) first: usize,
    /// The time of the row of this source.
    pub(super) rowtime: Option<Expression>,
}

#[derive(Clone, Debug)]
pub(super) struct ScopeColumn {
    pub(super) column: Column,
    /// An expression of the row's time that has the same value.
    pub(super) origin: Option<Expression>,
    /// The value never decreases, or never increases.
    pub(super) is_monotonic: bool,
    /// A join made one column of this one and an equal one, which comes before it.
    pub(super) is_merged: bool,
    /// The value of the column that a join made of this one and an equal one, if it can differ from this one.
    pub(super) merged: Option<Expression>,
    pub(super) role: ColumnRole,
    /// In Flink SQL: the place of the column in the key of a table, or of results that change.
    pub(super) key_part: Option<KeyPart>,
    /// In a single query: the member of the records that the column has.
    pub(super) member: Option<Rc<ScopeMember>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct KeyPart {
    pub(super) position: usize,
    /// The number of parts of the key.
    pub(super) count: usize,
}

#[derive(Debug)]
pub(super) struct ScopeMember {
    pub(super) member: Member,
    pub(super) short_names: [String; 5],
    pub(super) is_used: Cell<bool>,
}

impl ScopeMember {
    pub(super) fn shared(member: &Member) -> Rc<ScopeMember> {
        let short_names = member.short_names();
        Rc::new(ScopeMember { member: member.clone(), short_names, is_used: Cell::new(false) })
    }
}

/// The meaning of a column for the time of its rows, in Flink SQL.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ColumnRole {
    #[default]
    Value,
    /// The time by which the rows are processed: their event time, or that of their arrival.
    Time,
    /// The kind of time by which the rows are not processed, in a table that has both.
    OtherTime,
    WindowStart,
    /// The first time after the window.
    WindowEnd,
    /// The last millisecond of the window, which is the time of its results.
    WindowTime,
    /// Hidden, and false for the windows of a row before its last one.
    IsLastWindow,
    /// Hidden, and true for a row that retracts an earlier one. Its name is that of the clause whose results change.
    IsRetraction,
}

impl ColumnRole {
    pub(super) fn is_of_window(self) -> bool {
        use ColumnRole::{IsLastWindow, WindowEnd, WindowStart, WindowTime};
        matches!(self, WindowStart | WindowEnd | WindowTime | IsLastWindow)
    }
}

impl From<Column> for ScopeColumn {
    fn from(column: Column) -> ScopeColumn {
        ScopeColumn {
            column,
            origin: None,
            is_monotonic: false,
            is_merged: false,
            merged: None,
            role: ColumnRole::Value,
            key_part: None,
            member: None,
        }
    }
}

impl ScopeSource {
    pub(super) fn new(
        alias: Option<String>,
        columns: impl IntoIterator<Item = impl Into<ScopeColumn>>,
        first: usize,
    ) -> ScopeSource {
        let columns = columns.into_iter().map(Into::into).collect();
        ScopeSource { alias, relation: None, columns, first, rowtime: Some(Expression::rowtime()) }
    }

    /// The value of a column. Its member counts as used from now on.
    pub(super) fn column(&self, at: usize) -> Expression {
        let ScopeColumn { column, origin, member, .. } = &self.columns[at];
        member.iter().for_each(|member| member.is_used.set(true));
        let place = || Expression::column(self.first + at, column.kind.clone());
        origin.clone().unwrap_or_else(place)
    }

    /// The value of a column that is named without its source.
    pub(super) fn unqualified(&self, at: usize) -> Expression {
        self.columns[at].merged.clone().unwrap_or_else(|| self.column(at))
    }

    /// The columns for the members of a `ROW`, with the rest of their names.
    fn members(&self, row: &str) -> Vec<(&str, Expression)> {
        let rests =
            self.columns.iter().map(|it| it.column.name.strip_prefix(row)?.strip_prefix('.'));
        rests.enumerate().filter_map(|(at, rest)| Some((rest?, self.column(at)))).collect()
    }

    pub(super) fn find(&self, name: &str) -> Option<Expression> {
        if name == "ROWTIME" && self.rowtime.is_some() {
            return self.rowtime.clone();
        }
        self.columns.iter().position(|it| it.column.name == name).map(|at| self.column(at))
    }
}

impl Scope {
    /// The name of the column at this position.
    pub(super) fn name(&self, at: usize) -> &str {
        self.at(at).map_or("ROWTIME", |it| it.column.name.as_str())
    }

    /// True if the column at this position never decreases or never increases.
    pub(super) fn is_monotonic(&self, at: usize) -> bool {
        self.at(at).is_some_and(|it| it.is_monotonic)
    }

    pub(super) fn role(&self, at: usize) -> ColumnRole {
        self.at(at).map_or(ColumnRole::Value, |it| it.role)
    }

    pub(super) fn at(&self, at: usize) -> Option<&ScopeColumn> {
        let source = self.sources.iter().rev().find(|source| source.first <= at)?;
        source.columns.get(at - source.first)
    }

    /// Finds `column`, `source.column`, `record.field` or `source.record.field`.
    pub(super) fn resolve(&self, path: &[Ident]) -> Result<Expression, SqlError> {
        let is_unquoted_word =
            |part: &&Ident| part.quote_style.is_none() && is_reserved(&part.value);
        if self.dialect == Dialect::Kinesis
            && let Some(part) = path.iter().find(is_unquoted_word)
        {
            let word = part.value.to_uppercase();
            if word != "ROWTIME" && !is_hidden_column(&word) {
                return Err(SqlError::new(format!("{word} is a reserved word"))
                    .at(part.span)
                    .hint(format!("A column with this name needs quotes: \"{word}\"")));
            }
        }
        let span = path.first().map_or_else(sqlparser::tokenizer::Span::empty, |part| part.span);
        let names = path.iter().map(|part| self.stored_name(part));
        let names = names.collect::<Result<Vec<String>, SqlError>>()?;
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let found = match names.as_slice() {
            _ if self.dialect == Dialect::Flink => self.flink_path(&names),
            [column] => self.column(column),
            [first, second] => match self.source(first) {
                Some(source) => self.column_of(source, second),
                None => match self.column(first) {
                    Ok(record) => field(record, second),
                    Err(_) => Err(self.unknown_source(first)),
                },
            },
            [source, record, name] => match self.source(source) {
                Some(source) => {
                    self.column_of(source, record).and_then(|record| field(record, name))
                }
                None => Err(self.unknown_source(source)),
            },
            _ => Err(SqlError::new("a name has at most three parts")),
        };
        found.map_err(|error| error.at(span))
    }

    /// The name of a source or a column as it is stored.
    fn stored_name(&self, written: &Ident) -> Result<String, SqlError> {
        let name = self.dialect.name(written).text;
        if self.dialect != Dialect::Interactive
            || written.quote_style.is_some()
            || name == "ROWTIME"
        {
            return Ok(name);
        }
        let columns = self.sources.iter().flat_map(|source| &source.columns);
        let visible = columns.filter(|it| !it.column.is_hidden).map(|it| it.column.name.as_str());
        let aliases = self.sources.iter().filter_map(|source| source.alias.as_deref());
        let mut found: Vec<&str> =
            visible.chain(aliases).filter(|known| known.to_uppercase() == name).collect();
        found.sort_unstable();
        found.dedup();
        match found.as_slice() {
            [] => Ok(name),
            [found] => Ok((*found).to_owned()),
            found => Err(SqlError::new(format!(
                "{name} is ambiguous: it matches {}",
                found.join(" or ")
            ))
            .at(written.span)
            .hint(format!("Write the exact name in quotes: \"{}\"", found[0]))),
        }
    }

    pub(super) fn source(&self, alias: &str) -> Option<&ScopeSource> {
        self.sources.iter().find(|source| source.alias.as_deref() == Some(alias))
    }

    pub(super) fn unknown_source(&self, name: &str) -> SqlError {
        let error = SqlError::new(format!("FROM has no source {name}"));
        let hidden = self.sources.iter().find(|source| source.relation.as_deref() == Some(name));
        if let Some(alias) = hidden.and_then(|source| source.alias.as_deref()) {
            return error.hint(format!("{name} is called {alias} here"));
        }
        let names = self.sources.iter().filter_map(|source| source.alias.as_deref());
        hint_of_case(error, name, names, self.dialect)
    }

    /// Finds `[source.]column[.field]…`. The members of a `ROW` in a table are columns whose names have points.
    fn flink_path(&self, names: &[&str]) -> Result<Expression, SqlError> {
        let source = self.source(names[0]).filter(|_| 1 < names.len());
        let names = &names[usize::from(source.is_some())..];
        let column = |name: &str| match source {
            Some(source) => self.column_of(source, name),
            None => self.column(name),
        };
        let row = |name: &str| {
            let sources = self
                .sources
                .iter()
                .filter(|it| source.is_none_or(|source| std::ptr::eq(source, *it)));
            let mut rows = sources.filter_map(|source| row_of_members(&source.members(name)));
            rows.next().filter(|_| rows.next().is_none())
        };
        for count in (1..=names.len()).rev() {
            let name = names[..count].join(".");
            if let Some(value) = column(&name).ok().or_else(|| row(&name)) {
                return names[count..]
                    .iter()
                    .try_fold(value, |value, name| row::field(value, name));
            }
        }
        match names {
            [first, _] if source.is_none() => Err(self.unknown_source(first)),
            _ => column(&names.join(".")),
        }
    }

    fn column(&self, name: &str) -> Result<Expression, SqlError> {
        if name == "ROWTIME" && self.dialect != Dialect::Flink {
            return Ok(Expression { node: Node::OutputTime, kind: Type::Timestamp });
        }
        let is_own = |source: &&ScopeSource| {
            !source.columns.iter().any(|it| it.is_merged && it.column.name == name)
        };
        let mut found = self.sources.iter().filter(is_own).filter_map(|source| {
            let at = source.columns.iter().position(|it| it.column.name == name)?;
            Some(source.unqualified(at))
        });
        match (found.next(), found.next()) {
            (Some(column), None) => Ok(column),
            (Some(_), Some(_)) => {
                Err(SqlError::new(format!("several sources have a column {name}"))
                    .hint("Qualify the column, as in source.column"))
            }
            (None, _) => {
                let columns = self.sources.iter().flat_map(|source| &source.columns);
                let columns =
                    columns.filter(|it| self.dialect != Dialect::Flink || !it.column.is_hidden);
                let names: Vec<&str> = columns.map(|it| it.column.name.as_str()).collect();
                let error = SqlError::new(format!("there is no column {name}"));
                let error = hint_of_case(error, name, names.iter().copied(), self.dialect);
                let visible = names.into_iter().filter(|name| !is_hidden_column(name));
                let visible: Vec<&str> = visible.take(COLUMNS_NAMED_MAX).collect();
                if error.has_hint() || visible.is_empty() {
                    return Err(error);
                }
                let visible = visible.join(", ");
                Err(error.hint(format!(
                    "The columns are {visible}. String literals are in single quotes"
                )))
            }
        }
    }

    fn column_of(&self, source: &ScopeSource, name: &str) -> Result<Expression, SqlError> {
        source.find(name).ok_or_else(|| {
            let alias = source.alias.as_deref().unwrap_or_default();
            let error = SqlError::new(format!("{alias} has no column {name}"));
            let names = source.columns.iter().map(|it| it.column.name.as_str());
            hint_of_case(error, name, names, self.dialect)
        })
    }
}

fn field(record: Expression, name: &str) -> Result<Expression, SqlError> {
    let Type::Record(names) = &record.kind else {
        return Err(SqlError::new(format!("a value of type {} has no field {name}", record.kind)));
    };
    match names.iter().position(|(known, _)| known == name) {
        Some(at) => {
            let kind = names[at].1.clone();
            let text = Type::Varchar(TEXT_LENGTH_MAX);
            let field = Expression { node: Node::Field(Box::new(record), at), kind: text };
            Ok(if kind.is_text() { Expression { kind, ..field } } else { convert(field, &kind) })
        }
        None => Err(SqlError::new(format!(
            "the record has no field {name}: its fields are {}",
            names.iter().map(|(name, _)| name.as_str()).collect::<Vec<&str>>().join(", ")
        ))),
    }
}

/// Adds a hint if a name differs only in its case, which is the most frequent mistake.
pub(super) fn hint_of_case<'a>(
    error: SqlError,
    wanted: &str,
    mut names: impl Iterator<Item = &'a str>,
    dialect: Dialect,
) -> SqlError {
    match names.find(|name| name.eq_ignore_ascii_case(wanted)) {
        Some(name) if dialect == Dialect::Flink => {
            error.hint(format!("Names are case-sensitive. This name is spelled {name}"))
        }
        Some(name) => error.hint(format!(
            "Names without quotes are in upper case. This name needs quotes: \"{name}\""
        )),
        None => error,
    }
}
