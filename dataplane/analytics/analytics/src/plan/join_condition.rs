//! Finds the keys in the condition of a join.

use super::Catalog;
use super::bind::Binder;
use super::operation::{balanced, both, comparable, convert};
use super::scope::{Scope, ScopeColumn};
use crate::error::SqlError;
use crate::expression::{Expression, Function, Node, compare, datetime, number, text};
use crate::sql::{Dialect, JoinCondition, Name};
use crate::types::Type;

/// Functions that have a result for all arguments, apart from those near the limits of their types.
const TOTAL_FUNCTIONS: [&Function; 4] =
    [&number::ADD, &number::MULTIPLY, &number::SUBTRACT, &text::CONCAT];
/// Functions that have a result for every first argument, if the others are constants.
const SAFE_FUNCTIONS: [&Function; 14] = [
    &datetime::EXTRACT,
    &datetime::EXTRACT_SECOND,
    &datetime::FLOOR,
    &number::STEP,
    &text::CHAR_LENGTH,
    &text::INITCAP,
    &text::LOWER,
    &text::SUBSTRING,
    &text::SUBSTRING_COMMA,
    &text::TRIM,
    &text::TRIM_LEADING,
    &text::TRIM_TRAILING,
    &text::UPPER,
    &text::WITHOUT_PADDING,
];

impl Catalog {
    /// Splits a condition into pairs of expressions that must be equal, one for each side, and the rest. The columns of the
    /// right side begin at `first_right`, and the time of the row belongs to the side `time`. `keeps_right` is true if rows
    /// of the right side stay without a match.
    pub(super) fn split(
        &self,
        condition: &JoinCondition,
        scope: &mut Scope,
        first_right: usize,
        time: Option<Side>,
        keeps_right: bool,
    ) -> Result<Split, SqlError> {
        let mut split = Split::default();
        let (condition, place) = match condition {
            JoinCondition::None => return Ok(split),
            JoinCondition::On(condition) => (condition, "ON"),
            JoinCondition::Where(condition) => (condition, "WHERE"),
            JoinCondition::Using(names) => {
                split.keys = merge(scope, first_right, names, keeps_right)?;
                return Ok(split);
            }
            JoinCondition::Natural => {
                let names = common_names(scope, first_right);
                split.keys = merge(scope, first_right, &names, keeps_right)?;
                return Ok(split);
            }
        };
        split.add(Binder::new(self, scope, &[]).condition(condition, place)?, first_right, time);
        Ok(split)
    }
}

#[derive(Default)]
pub(super) struct Split {
    pub(super) keys: [Vec<Expression>; 2],
    pub(super) rest: Vec<Expression>,
}

impl Split {
    pub(super) fn add(&mut self, condition: Expression, first_right: usize, time: Option<Side>) {
        let mut open = vec![condition];
        while let Some(part) = open.pop() {
            match part.node {
                Node::And(left, right) => open.extend([*right, *left]),
                Node::Call(function, mut sides) if *function == compare::EQUAL => {
                    let places = [0, 1].map(|at: usize| side_of(&sides[at], first_right, time));
                    if places == [Some(Side::Right), Some(Side::Left)] {
                        sides.reverse();
                    } else if places != [Some(Side::Left), Some(Side::Right)] {
                        self.rest.push(Expression::call(function, sides, Type::Boolean));
                        continue;
                    }
                    sides.into_iter().zip(&mut self.keys).for_each(|(side, keys)| keys.push(side));
                }
                node => self.rest.push(Expression { node, kind: part.kind }),
            }
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Left,
    Right,
}

/// A condition that holds if all of these do.
pub(super) fn all(conditions: Vec<Expression>) -> Option<Expression> {
    (!conditions.is_empty()).then(|| balanced(conditions, &both))
}

/// The names of the columns that both sides have.
fn common_names(scope: &Scope, first_right: usize) -> Vec<Name> {
    let names = |is_right: bool| {
        let sources = scope.sources.iter().filter(move |it| (first_right <= it.first) == is_right);
        sources
            .flat_map(|source| &source.columns)
            .filter(|it| !it.column.is_hidden && !it.is_merged)
    };
    let is_common =
        |it: &&ScopeColumn| names(true).any(|other| other.column.name == it.column.name);
    let span = sqlparser::tokenizer::Span::empty();
    let name = |it: &ScopeColumn| Name { text: it.column.name.clone(), span };
    names(false).filter(is_common).map(name).collect()
}

fn is_called(column: &ScopeColumn, name: &Name, dialect: Dialect) -> bool {
    let known = &column.column.name;
    *known == name.text
        || dialect == Dialect::Interactive && known.to_uppercase() == name.text.to_uppercase()
}

/// Finds the columns with these names on both sides, and makes one of each two.
fn merge(
    scope: &mut Scope,
    first_right: usize,
    names: &[Name],
    keeps_right: bool,
) -> Result<[Vec<Expression>; 2], SqlError> {
    let mut keys = [Vec::new(), Vec::new()];
    for name in names {
        let find = |is_right: bool| {
            let mut sources = scope.sources.iter().enumerate();
            let found = sources.find_map(|(at, source)| {
                let is_free =
                    |it: &ScopeColumn| is_called(it, name, scope.dialect) && !it.is_merged;
                let column = source.columns.iter().position(is_free)?;
                ((first_right <= source.first) == is_right).then_some((at, column))
            });
            let missing =
                || SqlError::new(format!("a side of the join has no column {}", name.text));
            found.ok_or_else(|| missing().at(name.span))
        };
        let (left, right) = (find(false)?, find(true)?);
        let [left_value, right_value] =
            [left, right].map(|(source, column)| scope.sources[source].unqualified(column));
        scope.sources[right.0].columns[right.1].is_merged = true;
        if keeps_right {
            // Only one side has a value if there is no match.
            let common = left_value.kind.common(&right_value.kind);
            let kind = common.unwrap_or_else(|| left_value.kind.clone());
            let values =
                vec![convert(left_value.clone(), &kind), convert(right_value.clone(), &kind)];
            let value = Expression { node: Node::Coalesce(values), kind };
            scope.sources[left.0].columns[left.1].merged = Some(value);
        }
        let pair = comparable(left_value, right_value).map_err(|error| error.at(name.span))?;
        keys.iter_mut().zip(pair).for_each(|(keys, column)| keys.push(column));
    }
    Ok(keys)
}

/// The side to which all columns of an expression belong. `None` if the expression cannot be a key.
fn side_of(value: &Expression, first_right: usize, time: Option<Side>) -> Option<Side> {
    let (mut is_left, mut is_right) = (false, false);
    value.any(&mut |node| {
        let side = match node {
            Node::Column(at) if *at < first_right => Some(Side::Left),
            Node::Column(_) => Some(Side::Right),
            Node::Rowtime | Node::OutputTime => time,
            _ => return false,
        };
        is_left |= side != Some(Side::Right);
        is_right |= side != Some(Side::Left);
        false
    });
    let side = match (is_left, is_right) {
        (true, false) => Side::Left,
        (false, true) => Side::Right,
        _ => return None,
    };
    (!can_fail(value)).then_some(side)
}

/// True if the expression has no value for some rows, for which another part of the condition can be false.
fn can_fail(value: &Expression) -> bool {
    value.any(&mut |node| match node {
        Node::Call(function, arguments) => {
            let has_constants =
                arguments.iter().skip(1).all(|it| matches!(it.node, Node::Literal(_)));
            let is_safe = has_constants && SAFE_FUNCTIONS.contains(function);
            !is_safe && !TOTAL_FUNCTIONS.contains(function)
        }
        Node::Convert(value, _) => !value.kind.is_number(),
        _ => false,
    })
}
