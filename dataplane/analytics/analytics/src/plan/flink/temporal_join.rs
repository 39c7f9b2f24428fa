//! `JOIN versions FOR SYSTEM_TIME AS OF time`: a join with the version of a key at the event time of each row.

use sqlparser::ast::Expr;

use super::TimeMode;
use super::changes::retraction_column;
use super::window::{check_time, late_rows, with_role};
use crate::error::SqlError;
use crate::expression::{Expression, Node, compare};
use crate::operator::temporal_join::TemporalSettings;
use crate::plan::bind::{Binder, start};
use crate::plan::join_condition::{Split, all};
use crate::plan::operation::{both, is_null, not};
use crate::plan::scope::{ColumnRole, Scope};
use crate::plan::source::{PlannedSource, single};
use crate::plan::{Catalog, Plan};
use crate::rows::Scalar;
use crate::sql::{JoinCondition, JoinKind};
use crate::types::Type;

impl Catalog {
    pub(in crate::plan) fn temporal_join(
        &self,
        left: PlannedSource,
        right: PlannedSource,
        time_code: &Expr,
        kind: JoinKind,
        condition: &JoinCondition,
    ) -> Result<PlannedSource, SqlError> {
        let refuse =
            |message: &str, hint: &str| SqlError::new(message).at(start(time_code)).hint(hint);
        let (Some(rows), Some(mut versions), JoinKind::Inner | JoinKind::Left, None) =
            (left.plan, right.plan, kind, left.session)
        else {
            return Err(refuse(
                "a temporal join adds versions to the rows of a stream",
                "Write stream JOIN or stream LEFT JOIN",
            ));
        };
        let (width, late) = (left.kinds.len(), late_rows(&left.sources));
        let without_versions = || {
            refuse(
                "a temporal join needs a table with versions, by their key and their event time",
                "Give the table a PRIMARY KEY and a WATERMARK, or join a view with the last row of each key",
            )
        };
        let version_time =
            with_role(&right.sources, ColumnRole::Time).ok_or_else(without_versions)?;
        if retraction_column(&right.sources[0].columns).is_some() {
            // A new version replaces the one before it anyway.
            let condition = not(Expression::column(right.kinds.len() - 1, Type::Boolean));
            versions = Plan::Filter { input: Box::new(versions), condition };
        }
        let mut scope = self.scope_of_pair(left.sources, right.sources, width);
        let time = Binder::new(self, &scope, &[]).only(time_code, "FOR SYSTEM_TIME AS OF")?;
        let is_arrival = self.time_mode.get() == TimeMode::Arrival
            || self.is_arrival_beside_event_time(&time, &scope);
        let (Node::Column(own_time), false) = (time.node.clone(), is_arrival) else {
            return Err(refuse(
                "a temporal join of two streams needs the event time of the left one",
                "For the current rows of a table, add it to referenceDataSources",
            ));
        };
        check_time(&time, &scope).map_err(|error| error.at(start(time_code)))?;
        if time.kind.zone() != right.kinds[version_time].zone() {
            return Err(refuse(
                "one side of a temporal join has a TIMESTAMP as its event time, and the other a TIMESTAMP_LTZ",
                "Give the two columns the same type",
            ));
        }
        if width <= own_time {
            return Err(refuse(
                "FOR SYSTEM_TIME AS OF has a time of the right side",
                "Write the event time of the left side",
            ));
        }
        let Split { keys, mut rest } = self.split(condition, &mut scope, width, None, false)?;
        let keys = version_keys(keys, &scope, &mut rest).ok_or_else(|| {
            without_versions().hint("ON must compare each column of the PRIMARY KEY, or of the view's PARTITION BY, with =")
        })?;
        // The time of a version can be long before that of the row.
        let of_versions = scope.sources.iter_mut().filter(|source| width <= source.first);
        of_versions
            .flat_map(|source| &mut source.columns)
            .for_each(|it| it.role = ColumnRole::Value);

        self.needs_event_time.set(true);
        let kinds = [left.kinds, right.kinds].concat();
        let side = |input: Plan, time: usize, own: std::ops::Range<usize>| {
            let time = Expression::column(time, Type::Timestamp);
            let input = Box::new(Plan::InOrder {
                input: Box::new(input),
                time,
                late: None,
                keeps_peers: false,
            });
            let value = |(at, kind): (usize, &Type)| match own.contains(&at) {
                true => Expression::column(at - own.start, kind.clone()),
                false => Expression::literal(kind.clone(), Scalar::Null),
            };
            Plan::Project {
                input,
                columns: kinds.iter().enumerate().map(value).collect(),
                time: None,
            }
        };
        let merged = Plan::Union(vec![
            side(versions, version_time, width..kinds.len()),
            side(rows, own_time, 0..width),
        ]);
        let settings = TemporalSettings {
            keys,
            times: [own_time, width + version_time],
            version_kinds: kinds[width..].to_vec(),
            late,
        };
        let plan = Plan::TemporalJoin { input: Box::new(merged), settings };
        let has_version = not(is_null(Expression::column(width + version_time, Type::Timestamp)));
        let plan = match (kind, all(rest)) {
            (JoinKind::Inner, rest) => Plan::Filter {
                input: Box::new(plan),
                condition: rest.into_iter().fold(has_version, both),
            },
            (_, Some(rest)) => {
                without_unmatched_versions(plan, &kinds, width, &both(has_version, rest))
            }
            (_, None) => plan,
        };
        let mut joined = single(Some(plan), Vec::new());
        (joined.sources, joined.kinds) = (scope.sources, kinds);
        Ok(joined)
    }
}

/// The key of a row or a version, if the equal values include the whole key of the versions. `rest` receives the other equations.
fn version_keys(
    [lefts, rights]: [Vec<Expression>; 2],
    scope: &Scope,
    rest: &mut Vec<Expression>,
) -> Option<Vec<Expression>> {
    let (mut parts, mut keys) = (Vec::new(), Vec::new());
    for (left, right) in lefts.into_iter().zip(rights) {
        let column = if let Node::Convert(inner, _) = &right.node { inner } else { &right };
        let part = if let Node::Column(at) = column.node { scope.at(at)?.key_part } else { None };
        match part.filter(|part| !parts.contains(part)) {
            Some(part) => {
                parts.push(part);
                // Each row has the values of only one side.
                keys.push(Expression {
                    kind: right.kind.clone(),
                    node: Node::Coalesce(vec![right, left]),
                });
            }
            None => rest.push(Expression::call(&compare::EQUAL, vec![left, right], Type::Boolean)),
        }
    }
    (parts.first()?.count == parts.len()).then_some(keys)
}

/// Replaces the columns from `first` on by NULL where the condition does not hold.
fn without_unmatched_versions(
    plan: Plan,
    kinds: &[Type],
    first: usize,
    condition: &Expression,
) -> Plan {
    let columns = [Expression::columns(kinds), vec![condition.clone()]].concat();
    let input = Box::new(Plan::Project { input: Box::new(plan), columns, time: None });
    let mut columns = Expression::columns(kinds);
    for column in &mut columns[first..] {
        let null = Box::new(Expression::literal(column.kind.clone(), Scalar::Null));
        column.node = Node::Case(
            vec![(Expression::column(kinds.len(), Type::Boolean), column.clone())],
            null,
        );
    }
    Plan::Project { input, columns, time: None }
}
