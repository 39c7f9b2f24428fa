//! Grouping sets. Each row is repeated with the number of each set, and the keys that are not in that set become NULL.

use sqlparser::ast::Expr;

use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::nested;
use crate::operator::unnest::Unnest;
use crate::plan::Plan;
use crate::plan::bind::{Binder, GroupKeys, start};
use crate::plan::literal::long;
use crate::plan::operation::{checked_size, choice, in_list};
use crate::rows::Scalar;
use crate::types::Type;

/// The result of `GROUPING` has a bit for each argument.
const ARGUMENTS_MAX: usize = 63;

impl GroupKeys {
    /// The numbers of the sets that lack a key.
    fn sets_without(&self, key: &Expression) -> Vec<i64> {
        let lacks = |set: &[usize]| set.iter().all(|at| self.keys[*at] != *key);
        self.sets.iter().zip(0..).filter(|(set, _)| lacks(set)).map(|(_, number)| number).collect()
    }

    pub(super) fn is_in_all_sets(&self, key: &Expression) -> bool {
        self.sets_without(key).is_empty()
    }

    fn set_number(&self) -> Expression {
        Expression::column(self.set_column, Type::BigInt)
    }

    /// Repeats the rows for each set, and adds the number of the set to the keys. Returns the values of the keys too.
    pub(super) fn expand(&mut self, input: Plan) -> Result<(Plan, Vec<Expression>), SqlError> {
        if self.sets.is_empty() {
            return Ok((input, self.keys.clone()));
        }
        let value = |key: &Expression| {
            let sets = Vec::from_iter(self.sets_without(key).into_iter().map(long));
            if sets.is_empty() {
                return Ok(key.clone());
            }
            let null = Expression::literal(key.kind.clone(), Scalar::Null);
            choice(vec![(in_list(self.set_number(), sets)?, null)], key.clone())
        };
        let mut values = self.keys.iter().map(value).collect::<Result<Vec<_>, SqlError>>()?;
        values.push(self.set_number());
        self.keys.push(self.set_number());
        let numbers = Vec::from_iter((0..).map(Scalar::Long).take(self.sets.len()));
        let value =
            Expression::literal(Type::Array(Box::new(Type::BigInt)), nested::encode(&numbers));
        let unnest = Unnest { value, is_outer: false };
        Ok((Plan::Unnest { input: Box::new(input), unnest }, values))
    }
}

impl Binder<'_> {
    /// `GROUPING(key, …)`: a bit for each key, which is 1 if the set of the result lacks the key.
    pub(super) fn grouping(&mut self, name: &str, codes: &[&Expr]) -> Result<Expression, SqlError> {
        if !(1..=ARGUMENTS_MAX).contains(&codes.len()) {
            return Err(SqlError::new(format!("{name} takes 1 to {ARGUMENTS_MAX} keys")));
        }
        let mut results = vec![0; self.flink.group_keys.sets.len()];
        for code in codes {
            let key = self.only(code, name)?;
            let group_keys = &self.flink.group_keys;
            if !group_keys.keys.contains(&key) {
                let message = format!("{name} needs keys of GROUP BY, and {code} is none");
                return Err(SqlError::new(message).at(start(code)));
            }
            let lacking = group_keys.sets_without(&key);
            for (result, number) in results.iter_mut().zip(0..) {
                *result = *result << 1 | i64::from(lacking.contains(&number));
            }
        }
        let set_number = self.flink.group_keys.set_number();
        let branch =
            |(result, number)| Ok((in_list(set_number.clone(), vec![long(number)])?, long(result)));
        let branches = results.into_iter().zip(0..).filter(|(result, _)| *result != 0).map(branch);
        let branches = branches.collect::<Result<Vec<_>, SqlError>>()?;
        if branches.is_empty() {
            return Ok(long(0));
        }
        checked_size(Expression {
            node: Node::Case(branches, Box::new(long(0))),
            kind: Type::BigInt,
        })
    }
}
