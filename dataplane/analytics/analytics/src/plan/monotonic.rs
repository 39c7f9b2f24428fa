//! Finds expressions that follow the time of the rows.

use super::scope::Scope;
use crate::expression::{Expression, Function, Node, datetime, number};
use crate::plan::call;
use crate::types::Type;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Direction {
    Constant,
    Rising,
    Falling,
}

/// True if the expression changes with time, and never returns to an earlier value. It therefore ends windows.
pub(super) fn is_monotonic(expression: &Expression, scope: &Scope) -> bool {
    matches!(direction(expression, scope), Some(Direction::Rising | Direction::Falling))
}

fn direction(expression: &Expression, scope: &Scope) -> Option<Direction> {
    match &expression.node {
        Node::Literal(_) => Some(Direction::Constant),
        Node::Rowtime | Node::OutputTime => Some(Direction::Rising),
        Node::Column(at) => scope.is_monotonic(*at).then_some(Direction::Rising),
        // The time of day begins anew each day.
        Node::Convert(value, _) if !expression.kind.is_text() && expression.kind != Type::Time => {
            direction(value, scope)
        }
        Node::Call(function, arguments) => {
            let arguments: Vec<Option<Direction>> =
                arguments.iter().map(|argument| direction(argument, scope)).collect();
            of_call(function, &arguments)
        }
        _ => None,
    }
}

fn of_call(function: &Function, arguments: &[Option<Direction>]) -> Option<Direction> {
    let is = |others: &[&'static Function]| others.contains(&function);
    if is(&[&call::MONOTONIC]) {
        return Some(Direction::Rising);
    }
    match arguments {
        [only] if is(&[&call::SAME, &number::FLOOR, &number::CEIL]) => *only,
        [only] if is(&[&number::NEGATE]) => only.map(opposite),
        [Some(first), Some(Direction::Constant)]
            if is(&[
                &datetime::FLOOR,
                &datetime::CEIL,
                &number::STEP,
                &number::ADD,
                &number::SUBTRACT,
                &number::MULTIPLY,
                &number::DIVIDE,
            ]) =>
        {
            Some(*first)
        }
        [Some(Direction::Constant), Some(second)] if is(&[&number::ADD, &number::MULTIPLY]) => {
            Some(*second)
        }
        [Some(Direction::Constant), Some(second)] if is(&[&number::SUBTRACT]) => {
            Some(opposite(*second))
        }
        [Some(first), Some(second)] if is(&[&number::ADD]) && first == second => Some(*first),
        _ => None,
    }
}

fn opposite(direction: Direction) -> Direction {
    match direction {
        Direction::Constant => Direction::Constant,
        Direction::Rising => Direction::Falling,
        Direction::Falling => Direction::Rising,
    }
}
