//! Top-N: finds the limit that a condition sets on the numbers of `ROW_NUMBER`.

use crate::expression::compare::{EQUAL, GREATER, GREATER_OR_EQUAL, LESS, LESS_OR_EQUAL};
use crate::expression::{Expression, Node};
use crate::plan::Plan;
use crate::rows::Scalar;

/// Lets a subquery that numbers rows leave out those that the condition on its result drops for their number.
pub(super) fn limit_numbering(plan: &mut Plan, condition: &Expression) {
    let Plan::Project { input, columns, .. } = plan else { return };
    let Plan::Number { numbering, column, .. } = &mut **input else { return };
    let numbers = (0..columns.len()).filter(|at| columns[*at].node == Node::Column(*column));
    numbering.number_max = numbers.filter_map(|at| upper_bound(condition, at)).min();
}

/// The largest value of an integer column for which a condition can be true.
fn upper_bound(condition: &Expression, column: usize) -> Option<usize> {
    let (function, left, right) = match &condition.node {
        Node::And(left, right) => {
            return [left, right].into_iter().filter_map(|it| upper_bound(it, column)).min();
        }
        Node::Call(function, arguments) => (*function, arguments.first()?, arguments.get(1)?),
        _ => return None,
    };
    let is_column = |value: &Expression| value.node == Node::Column(column);
    let bound = if is_column(left) && [&EQUAL, &LESS_OR_EQUAL].contains(&function) {
        integer(right)?
    } else if is_column(left) && *function == LESS {
        integer(right)?.saturating_sub(1)
    } else if is_column(right) && [&EQUAL, &GREATER_OR_EQUAL].contains(&function) {
        integer(left)?
    } else if is_column(right) && *function == GREATER {
        integer(left)?.saturating_sub(1)
    } else {
        return None;
    };
    Some(bound)
}

fn integer(value: &Expression) -> Option<usize> {
    value.kind.integer_bits()?;
    match &value.node {
        Node::Literal(Scalar::Long(number)) => usize::try_from(*number).ok(),
        Node::Convert(inner, _) => integer(inner),
        _ => None,
    }
}
