//! Finds the members of records that a single query names.

use sqlparser::ast::Ident;

use super::bind::Binder;
use super::scope::{ScopeColumn, ScopeMember, ScopeSource};
use crate::error::SqlError;
use crate::expression::Expression;
use crate::sql::Dialect;

/// How far a column is from a name. The nearest column is meant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Distance {
    is_short_name: bool,
    is_in_array: bool,
    depth: usize,
}

impl Binder<'_> {
    /// Finds a column by its name, or a member by its path.
    pub(super) fn resolve(&self, path: &[Ident]) -> Result<Expression, SqlError> {
        let (Dialect::Interactive, [first, rest @ ..]) = (self.scope.dialect, path) else {
            return self.scope.resolve(path);
        };
        let sources = &self.scope.sources;
        let is_first = |it: &&ScopeSource| it.alias.as_ref().is_some_and(|it| is_called(it, first));
        if let Some(source) = sources.iter().find(is_first).filter(|_| !rest.is_empty()) {
            // A member can have the name of its stream.
            let find = |path| {
                source.columns.iter().position(|it| distance(it, path) == Some(Distance::default()))
            };
            match (find(rest), find(path)) {
                (None, Some(at)) => return Ok(source.column(self.add_named(source, at))),
                (Some(_), Some(_)) => {
                    let (whole, rest) = (written(path), written(rest));
                    self.catalog.warn(format!(
                        "{whole} is read as {rest}. For the nested member, write {first}.{whole}."
                    ));
                }
                (_, None) => {}
            }
            if let Some((_, at)) = self.nearest(std::slice::from_ref(source), rest)? {
                return Ok(source.column(at));
            }
            if let [name] = rest
                && let Some(hidden) = source.find(&self.scope.dialect.name(name).text)
            {
                return Ok(hidden);
            }
        }
        if let Some((source, at)) = self.nearest(sources, path)? {
            return Ok(source.unqualified(at));
        }
        let mut members = sources.iter().flat_map(|it| &it.columns).flat_map(|it| &it.member);
        if !rest.is_empty() && members.any(|it| is_called(&it.member.path[0], first)) {
            return Err(SqlError::new(format!("there is no member {}", written(path))));
        }
        self.scope.resolve(path)
    }

    fn add_named(&self, source: &ScopeSource, at: usize) -> usize {
        let mapping = source.columns[at].member.as_ref().map(|it| it.member.mapping.clone());
        self.catalog.single.named.borrow_mut().extend(mapping);
        at
    }

    fn nearest<'s>(
        &self,
        sources: &'s [ScopeSource],
        path: &[Ident],
    ) -> Result<Option<(&'s ScopeSource, usize)>, SqlError> {
        if matches!(path, [name] if name.quote_style.is_none() && is_called("ROWTIME", name)) {
            return Ok(None);
        }
        let mut found = Vec::new();
        for source in sources {
            let columns = source.columns.iter().enumerate();
            let own = columns.filter(|(_, it)| !it.is_merged || sources.len() == 1);
            found.extend(own.filter_map(|(at, it)| Some((distance(it, path)?, source, at))));
        }
        let Some(least) = found.iter().map(|it| it.0).min() else { return Ok(None) };
        found.retain(|it| it.0 == least);
        let (name, first_source, first) = (written(path), found[0].1, found[0].2);
        if found.iter().any(|(_, source, _)| !std::ptr::eq(*source, first_source)) {
            return Err(SqlError::new(format!("several sources have a column {name}"))
                .hint("Qualify the column, as in source.column"));
        }
        let path_at = |at: usize| path_of(&first_source.columns[at]);
        let is_spelled = |at: &usize| path_at(*at).iter().eq(path.iter().map(|it| &it.value));
        let spelled = found.iter().map(|it| it.2).find(is_spelled);
        let first = spelled.unwrap_or(first);
        let other = found.iter().map(|it| path_at(it.2)).find(|other| *other != path_at(first));
        if let Some(other) = other {
            let (first, other) = (path_at(first).join("."), other.join("."));
            if !least.is_short_name && spelled.is_none() {
                return Err(SqlError::new(format!(
                    "{name} is ambiguous: it matches {first} or {other}"
                ))
                .hint("Write the name as the records do"));
            }
            self.catalog.warn(format!(
                "{name} is read as {first}, not as {other}, which is another member."
            ));
        }
        Ok(Some((first_source, self.add_named(first_source, first))))
    }
}

/// The member in a column, unless the query has renamed the column.
fn member_of(column: &ScopeColumn) -> Option<&ScopeMember> {
    column.member.as_deref().filter(|it| it.member.name == column.column.name)
}

fn path_of(column: &ScopeColumn) -> &[String] {
    member_of(column).map_or(std::slice::from_ref(&column.column.name), |it| &it.member.path)
}

fn distance(column: &ScopeColumn, path: &[Ident]) -> Option<Distance> {
    let (member, own) = (member_of(column), path_of(column));
    let is_suffix = path.len() <= own.len()
        && own.iter().rev().zip(path.iter().rev()).all(|(own, name)| is_called(own, name));
    if is_suffix && own.len() == path.len() {
        // A member wins over the hidden column with its name, such as PARTITION_KEY.
        return (member.is_some() || !column.column.is_hidden).then(Distance::default);
    }
    let ScopeMember { member, short_names, .. } = member?;
    let is_short = matches!(path, [name] if short_names.iter().any(|it| is_called(it, name)));
    (is_suffix || is_short).then(|| Distance {
        is_short_name: true,
        is_in_array: member.array().is_some(),
        depth: own.len(),
    })
}

fn is_called(known: &str, name: &Ident) -> bool {
    known == name.value
        || name.quote_style.is_none() && known.to_uppercase() == name.value.to_uppercase()
}

fn written(path: &[Ident]) -> String {
    path.iter().map(Ident::to_string).collect::<Vec<String>>().join(".")
}
