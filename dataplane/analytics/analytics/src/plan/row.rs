//! Values of the type `ROW` of Flink SQL. In a table, each member of a `ROW` is a column of its own, which is called `row.member`.

use crate::error::SqlError;
use crate::expression::Expression;
use crate::expression::flink::collection::{ITEM, ROW_OF_MEMBERS};
use crate::plan::literal::long;
use crate::relation::Column;
use crate::types::Type;

/// `row.name`
pub(super) fn field(row: Expression, name: &str) -> Result<Expression, SqlError> {
    let found = match &row.kind {
        Type::Row(fields) => fields.iter().position(|(known, _)| known == name),
        _ => None,
    };
    let missing = || SqlError::new(format!("a value of type {} has no field {name}", row.kind));
    Ok(field_at(&row, found.ok_or_else(missing)?))
}

fn field_at(row: &Expression, at: usize) -> Expression {
    let kind = row.kind.parts().map_or(Type::Null, |parts| parts[at].clone());
    Expression::call(&ITEM, vec![row.clone(), long(at as i64 + 1)], kind)
}

/// The first part of the name of a member.
fn outermost(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}

/// The row that consists of these members, whose names are relative to it. `None` if there are none.
pub(super) fn row_of_members(members: &[(&str, Expression)]) -> Option<Expression> {
    let (mut fields, mut values) = (Vec::new(), Vec::new());
    for same in members.chunk_by(|one, other| outermost(one.0) == outermost(other.0)) {
        let inner =
            same.iter().filter_map(|(name, value)| Some((name.split_once('.')?.1, value.clone())));
        let value = row_of_members(&inner.collect::<Vec<_>>()).unwrap_or_else(|| same[0].1.clone());
        fields.push((outermost(same[0].0).to_owned(), value.kind.clone()));
        values.push(value);
    }
    (!values.is_empty()).then(|| Expression::call(&ROW_OF_MEMBERS, values, Type::Row(fields)))
}

/// Replaces each row in the results of a query by its fields, where the columns of the table are the members of a `ROW`.
/// Each value keeps its position in the query.
pub(super) fn values_for_members(
    values: Vec<Expression>,
    columns: &[&Column],
) -> Vec<(usize, Expression)> {
    let mut found = Vec::new();
    for (at, value) in values.into_iter().enumerate() {
        let mut open = vec![value];
        while let Some(value) = open.pop() {
            match &value.kind {
                Type::Row(fields)
                    if columns.get(found.len()).is_some_and(|it| it.name.contains('.')) =>
                {
                    open.extend((0..fields.len()).rev().map(|at| field_at(&value, at)));
                }
                _ => found.push((at, value)),
            }
        }
    }
    found
}
