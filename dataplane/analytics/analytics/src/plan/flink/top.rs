//! Top-N: finds the limit that a condition sets on the numbers of `ROW_NUMBER`.

use crate::error::SqlError;
use crate::expression::compare::{EQUAL, GREATER, GREATER_OR_EQUAL, LESS, LESS_OR_EQUAL};
use crate::expression::{Expression, Node};
use crate::plan::Plan;
use crate::rows::Scalar;

/// A new row can move all rows of its key.
const TOP_ROWS_MAX: usize = 10_000;

/// Lets a subquery that numbers rows leave out those that the condition on its result drops for their number.
pub(super) fn limit_numbering(plan: &mut Plan, condition: &Expression) {
    let Plan::Project { input, columns, .. } = plan else { return };
    let Plan::Number { numbering, column, .. } = &mut **input else { return };
    let numbers = (0..columns.len()).filter(|at| columns[*at].node == Node::Column(*column));
    numbering.number_max = numbers.filter_map(|at| upper_bound(condition, at)).min();
}

/// Gives a subquery with [`Plan::TopRows`] the limit in the condition on its result. `items` are the other values that are
/// calculated from that result. Returns true if the condition is nothing but the limit 1.
pub(super) fn limit_top_rows(plan: &mut Plan, items: &[&Expression]) -> bool {
    let Plan::Filter { input, condition } = plan else { return false };
    let Plan::Project { input, columns, .. } = &mut **input else { return false };
    let Plan::TopRows { settings, .. } = &mut **input else { return false };
    let reads = |value: &Expression, at| value.any(&mut |node| *node == Node::Column(at));
    let number = settings.kinds.len();
    let numbers: Vec<usize> =
        (0..columns.len()).filter(|at| reads(&columns[*at], number)).collect();
    let plain = numbers.iter().filter(|at| columns[**at].node == Node::Column(number));
    settings.count = plain.filter_map(|at| upper_bound(condition, *at)).min();
    // `n = 2` has a limit too, but the number 1 would not pass it.
    let is_only_limit = matches!(&condition.node, Node::Call(function, _) if **function != EQUAL || settings.count == Some(1));
    let is_used = |at: &usize| items.iter().any(|item| reads(item, *at));
    settings.has_numbers = !is_only_limit || numbers.iter().any(is_used);
    is_only_limit && settings.count == Some(1)
}

/// Refuses `ROW_NUMBER` over all rows.
pub(super) fn check_limits(plan: &Plan) -> Result<(), SqlError> {
    match plan {
        Plan::TopRows { settings, .. } if settings.count.is_none_or(|it| TOP_ROWS_MAX < it) => {
            Err(SqlError::new(format!(
                "ROW_NUMBER without a window needs a limit of at most {TOP_ROWS_MAX} rows"
            ))
            .hint(
                "Write SELECT … FROM (SELECT …, ROW_NUMBER() OVER (…) AS n FROM …) WHERE n <= 10",
            ))
        }
        _ => plan.inputs().into_iter().try_for_each(check_limits),
    }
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
