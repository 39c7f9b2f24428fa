//! Finds the applications for which a checkpoint of format 1 or 2 has values of other types than they calculate now.
//!
//! Flink SQL had the other dialect's types for variances, and for arithmetic with decimals of more than 38 digits.

use super::{Application, Plan};
use crate::aggregate::{Aggregate, AggregateCall};
use crate::expression::{Expression, Node, number};
use crate::operator::over::WindowFunction;
use crate::operator::pattern::CaptureFunction;
use crate::sql::Dialect;
use crate::types::{DECIMAL_PRECISION, Type};

impl Application {
    /// True if the state can have values whose type has changed.
    pub(crate) fn stores_changed_types(&self) -> bool {
        let stores = |plan| stores_changed_types(plan, false);
        self.dialect == Dialect::Flink && self.pumps.iter().any(|pump| stores(&pump.plan))
    }
}

/// `is_stored` is true if a later operator keeps the results of this one.
fn stores_changed_types(plan: &Plan, is_stored: bool) -> bool {
    let of_call = |call: &AggregateCall| {
        let is_spread =
            matches!(call.function, Aggregate::Variance { .. } | Aggregate::Deviation { .. });
        has_changed(&call.argument) || is_stored && is_spread && call.kind.digits().is_some()
    };
    let stores = match plan {
        Plan::Project { columns, .. } => is_stored && columns.iter().any(has_changed),
        Plan::GroupWindows { settings, .. } => {
            settings.keys.iter().any(has_changed) || settings.calls.iter().any(of_call)
        }
        Plan::Sessions { settings, .. } => {
            settings.keys.iter().any(has_changed) || settings.calls.iter().any(of_call)
        }
        Plan::Over { calls, .. } => calls.iter().any(|call| match &call.function {
            WindowFunction::Aggregate(call) | WindowFunction::Distinct(call) => of_call(call),
            WindowFunction::Value(_) => false,
        }),
        Plan::Matches { pattern, .. } => pattern.captures.iter().any(|it| match &it.function {
            CaptureFunction::First(value, _) | CaptureFunction::Last(value, _) => {
                has_changed(value)
            }
            CaptureFunction::Aggregate(call) => of_call(call),
        }),
        Plan::Join { sides, .. } => sides.iter().flat_map(|side| &side.keys).any(has_changed),
        _ => false,
    };
    let keeps_nothing =
        matches!(plan, Plan::Project { .. } | Plan::Filter { .. } | Plan::Lookup { .. });
    stores
        || plan
            .inputs()
            .into_iter()
            .any(|input| stores_changed_types(input, is_stored || !keeps_nothing))
}

/// True for a decimal that depends on arithmetic whose scale was reduced.
fn has_changed(value: &Expression) -> bool {
    let mut is_reduced = false;
    value.rewrite(&mut |part| {
        let operators = [&number::ADD, &number::SUBTRACT, &number::MULTIPLY, &number::DIVIDE];
        is_reduced |= matches!(part.kind, Type::Decimal { precision: DECIMAL_PRECISION, .. })
            && matches!(&part.node, Node::Call(function, _) if operators.contains(function));
        None
    });
    is_reduced && matches!(value.kind, Type::Decimal { .. })
}

#[cfg(test)]
mod tests {
    use crate::plan::plan_flink;

    #[test]
    fn only_state_with_long_decimals_has_changed() {
        let has_changed = |query: &str| {
            let code = format!(
                "CREATE TABLE s (a DECIMAL(9,2), b DECIMAL(38,18), t TIMESTAMP(3), WATERMARK FOR t AS t)
                   WITH ('connector' = 'kinesis', 'stream' = 's');
                 CREATE TABLE out (x DOUBLE); INSERT INTO out SELECT {query}"
            );
            plan_flink(&code, Vec::new(), 0).unwrap().application.stores_changed_types()
        };
        let window = "FROM s GROUP BY TUMBLE(t, INTERVAL '1' MINUTE)";
        assert!(has_changed(&format!("SUM(b * b) {window}")));
        assert!(!has_changed(&format!("SUM(a * a) + SUM(b) + STDDEV_POP(a) {window}")));
        assert!(!has_changed("b * b FROM s"));
    }
}
