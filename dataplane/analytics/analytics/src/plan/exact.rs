//! Counts the operations of a single query whose results depend on the types of their operands. A member gets a wider type
//! only if none of these operations disappears from the plan.

use crate::expression::{Expression, Node, number};
use crate::types::{DECIMAL_PRECISION, Type};

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ExactOperations {
    pub(super) integer_divisions: usize,
    integers_to_text: usize,
    /// Products and decimals, which DOUBLE would round.
    unrounded_results: usize,
    /// Texts have another order than the times in them.
    uses_of_times: usize,
}

impl ExactOperations {
    /// Counts the outermost operation of an expression.
    pub(super) fn add(&mut self, value @ Expression { node, kind }: &Expression) {
        let is_integer = kind.integer_bits().is_some();
        let mut is_product =
            |node: &Node| matches!(node, Node::Call(it, _) if **it == number::MULTIPLY);
        match (node, kind) {
            (_, Type::Decimal { precision: DECIMAL_PRECISION, .. })
            | (Node::Call(..), Type::Decimal { .. }) => self.unrounded_results += 1,
            (Node::Call(function, _), _) if is_integer && **function == number::DIVIDE => {
                self.integer_divisions += 1
            }
            (Node::Call(..), _) if is_integer && value.any(&mut is_product) => {
                self.unrounded_results += 1
            }
            (Node::Convert(from, _), _)
                if kind.is_text() && matches!(from.kind.digits(), Some((_, 0))) =>
            {
                self.integers_to_text += 1
            }
            _ => {}
        }
    }

    /// Counts a value that the query compares, sorts or calculates with.
    pub(super) fn add_operand(&mut self, kind: &Type) {
        self.uses_of_times += usize::from(*kind == Type::Timestamp);
    }

    pub(crate) fn includes(self, others: ExactOperations) -> bool {
        others.integer_divisions <= self.integer_divisions
            && others.integers_to_text <= self.integers_to_text
            && others.unrounded_results <= self.unrounded_results
            && others.uses_of_times <= self.uses_of_times
    }
}
