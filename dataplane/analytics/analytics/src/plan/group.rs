//! `GROUP BY` in the dialects Kinesis and Query.

use sqlparser::ast::Expr;

use super::Plan;
use super::bind::{Binder, start};
use super::monotonic::is_monotonic;
use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::operator::window;
use crate::rows::Scalar;
use crate::sql::{Grouping, Select};

/// Plans GROUP BY or WINDOWED BY STAGGER. Returns the keys, and the plan whose rows have the keys and the aggregates.
pub(super) fn group(
    input: Plan,
    select: &Select,
    binder: &mut Binder<'_>,
    may_update: bool,
) -> Result<(Vec<Expression>, Plan), SqlError> {
    let may_update = may_update
        && binder.catalog.single.updating_select == Some(select.span)
        && !select.is_distinct
        && select.within.is_none();
    let input = Box::new(input);
    let mut bind_all = |keys: &[Expr]| {
        keys.iter()
            .map(|key| Ok(binder.group_key(key, &select.items)?.with_input_time()))
            .collect::<Result<Vec<Expression>, SqlError>>()
    };
    match &select.grouping {
        Grouping::Stagger { keys, length } => {
            let keys = bind_all(keys)?;
            let Node::Literal(Scalar::Long(length @ 1..)) = binder.bind(length)?.node else {
                return Err(SqlError::new("a stagger window needs a positive interval")
                    .at(start(length))
                    .hint("Write RANGE INTERVAL '1' MINUTE"));
            };
            let calls = binder.aggregates.clone();
            Ok((keys.clone(), Plan::Stagger { input, keys, length, calls }))
        }
        grouping => {
            let written: &[Expr] = match grouping {
                Grouping::Keys(keys) => keys,
                _ => &[],
            };
            let keys = bind_all(written)?;
            // The shortest window ends the groups.
            let length =
                |at: &usize| window::length(&keys[*at], binder.catalog.now).unwrap_or(i64::MAX);
            let time_columns = (0..keys.len()).filter(|at| is_monotonic(&keys[*at], binder.scope));
            let time_column = time_columns.min_by_key(length);
            let calls = binder.aggregates.clone();
            if time_column.is_none() && binder.catalog.single.is_bounded {
                binder.catalog.single.waits_for_end.set(true);
                return Ok((keys.clone(), Plan::GroupAll { input, keys, calls }));
            }
            if time_column.is_none() && may_update {
                return Ok((
                    keys.clone(),
                    Plan::RunningGroups { input, keys, calls, ttl_millis: None },
                ));
            }
            let time_column = time_column.ok_or_else(|| {
                let span = written.first().map_or(select.span, start);
                SqlError::new("the groups would never end, because no key is monotonic in time")
                    .at(span)
                    .hint(binder.catalog.hint_of_window(match binder.scope.sources.len() {
                        1 => "Add a time key to GROUP BY: STEP(stream.ROWTIME BY INTERVAL '60' SECOND)",
                        // The rows of each source have their own times.
                        _ => "After a join, group by the time of the pair, without the name of a source: STEP(ROWTIME BY INTERVAL '60' SECOND)",
                    }))
            })?;
            let is_other_time = |(at, key): &(usize, &Expression)| {
                let names_rowtime = written[*at].to_string().to_uppercase().contains("ROWTIME");
                names_rowtime
                    && of_time(key)
                    && keys.iter().position(|first| first == *key) == Some(*at)
            };
            if 1 < keys.iter().enumerate().filter(is_other_time).count() {
                return Err(SqlError::new("GROUP BY can have one expression of ROWTIME")
                    .at(select.span)
                    .hint(
                        "Other times, such as APPROXIMATE_ARRIVAL_TIME, can be additional keys",
                    ));
            }
            Ok((keys.clone(), Plan::Group { input, keys, time_column, calls }))
        }
    }
}

/// True if the value depends on the time of the row, and on nothing else.
pub(super) fn of_time(value: &Expression) -> bool {
    value.any(&mut |node| matches!(node, Node::Rowtime | Node::OutputTime))
        && !value
            .any(&mut |node| matches!(node, Node::Column(_) | Node::Aggregate(_) | Node::Window(_)))
}
