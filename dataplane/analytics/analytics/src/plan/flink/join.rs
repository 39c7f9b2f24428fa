//! Joins of two streams: within an interval of event time, within the same window, or without a limit.

use arrow_schema::DataType;

use super::window::{late_rows, mixed_times, with_role};
use crate::error::{NEEDS_FLINK, SqlError};
use crate::expression::{Expression, Node, compare, number};
use crate::operator::in_order::LateRows;
use crate::operator::join::{JoinResults, JoinSide};
use crate::operator::over::Extent;
use crate::plan::join_condition::{Split, all};
use crate::plan::scope::{ColumnRole, Scope, ScopeColumn, ScopeSource};
use crate::plan::source::{PlannedSource, moved, shifted, single};
use crate::plan::{Catalog, Plan};
use crate::rows::Scalar;
use crate::sql::{JoinCondition, JoinKind};
use crate::types::Type;

/// The least and the greatest difference between the times of the left and the right row.
#[derive(Clone, Copy, Debug, Default)]
struct Interval {
    least: Option<i64>,
    greatest: Option<i64>,
}

/// The sides of a join, with the scope of its condition.
pub(super) struct JoinPair {
    inputs: [Plan; 2],
    kinds: [Vec<Type>; 2],
    late: [LateRows; 2],
    pub(super) scope: Scope,
}

impl JoinPair {
    pub(super) fn first_right(&self) -> usize {
        self.kinds[0].len() + 1
    }
}

impl Catalog {
    /// Joins two streams. As in the other dialect, the time of each side follows its columns.
    pub(in crate::plan) fn flink_join(
        &self,
        inputs: [Plan; 2],
        left: PlannedSource,
        right: PlannedSource,
        kind: JoinKind,
        condition: &JoinCondition,
    ) -> Result<PlannedSource, SqlError> {
        let mut pair = self.pair(inputs, left, right)?;
        let keeps_right = [JoinKind::Right, JoinKind::Full].contains(&kind);
        let first_right = pair.first_right();
        let split = self.split(condition, &mut pair.scope, first_right, None, keeps_right)?;
        let is_outer = [[JoinKind::Left, JoinKind::Full].contains(&kind), keeps_right];
        self.join_pair(pair, split, is_outer, JoinResults::Pairs)
    }

    pub(super) fn pair(
        &self,
        inputs: [Plan; 2],
        left: PlannedSource,
        right: PlannedSource,
    ) -> Result<JoinPair, SqlError> {
        if left.session.is_some() || right.session.is_some() {
            return Err(SqlError::new("SESSION needs GROUP BY window_start, window_end"));
        }
        let late = [late_rows(&left.sources), late_rows(&right.sources)];
        let scope = self.scope_of_pair(left.sources, right.sources, left.kinds.len() + 1);
        Ok(JoinPair { inputs, kinds: [left.kinds, right.kinds], late, scope })
    }

    pub(super) fn join_pair(
        &self,
        pair: JoinPair,
        Split { keys, rest }: Split,
        is_outer: [bool; 2],
        results: JoinResults,
    ) -> Result<PlannedSource, SqlError> {
        let first_right = pair.first_right();
        let JoinPair { inputs, kinds: [left, right], late, mut scope } = pair;
        let limits = match common_window(&keys, &scope) {
            Some(ends) => Some((ends.map(|end| self.window_time(end)), [0, 0])),
            None => interval(&keys, &rest, &scope, first_right)?,
        };
        // The results of a window are complete after it. Other rows can come later than their partners.
        let is_window = common_window(&keys, &scope).is_some();
        let extents = match &limits {
            Some((_, windows)) => windows.map(Extent::Millis),
            None => [self.extent_without_limit(is_outer, results, &mut scope)?; 2],
        };
        let widths = [(0, &left), (first_right, &right)];
        let side = |at: usize| {
            let (first, kinds) = widths[at];
            let types = kinds.iter().chain([&Type::Timestamp]).map(Type::arrow);
            JoinSide {
                keys: keys[at].iter().map(|key| shifted(key, first, kinds.len())).collect(),
                window: extents[at],
                is_outer: is_outer[at],
                columns: types.collect::<Vec<DataType>>(),
            }
        };
        let sides = [side(0), side(1)];
        let mut number = 0;
        let inputs = inputs.map(|input| {
            let Some((times, _)) = &limits else { return input };
            self.needs_event_time.set(true);
            let (first, kinds) = widths[number];
            let time = shifted(&times[number], first, kinds.len());
            let late = is_window.then(|| late[number].clone());
            number += 1;
            Plan::InOrder { input: Box::new(input), time, late, keeps_peers: false }
        });
        let plan = Plan::Join { inputs: Box::new(inputs), sides, condition: all(rest), results };
        // A pair has the later time, and each of its two times can be used after it.
        let by = limits.map_or(0, |(_, windows)| windows[0].max(windows[1]));
        let plan = if by == 0 { plan } else { Plan::HoldBack { input: Box::new(plan), by } };
        let kinds = [left, vec![Type::Timestamp], right, vec![Type::Timestamp]].concat();
        let mut joined = single(Some(plan), Vec::new());
        (joined.sources, joined.kinds) = (scope.sources, kinds);
        Ok(joined)
    }

    /// The scope of a join, whose right side begins at the column `first_right`.
    pub(super) fn scope_of_pair(
        &self,
        left: Vec<ScopeSource>,
        right: Vec<ScopeSource>,
        first_right: usize,
    ) -> Scope {
        let place = |source: ScopeSource| {
            let column = |it: ScopeColumn| ScopeColumn {
                merged: it.merged.map(|value| moved(&value, first_right)),
                ..it
            };
            let columns = source.columns.into_iter().map(column).collect();
            ScopeSource { first: source.first + first_right, columns, ..source }
        };
        let sources = left.into_iter().chain(right.into_iter().map(place));
        Scope { dialect: self.dialect, sources: sources.collect() }
    }

    /// How long a join without a limit in time keeps rows. Its pairs have no event time, because one row can be of any age.
    fn extent_without_limit(
        &self,
        is_outer: [bool; 2],
        results: JoinResults,
        scope: &mut Scope,
    ) -> Result<Extent, SqlError> {
        let limit = match with_role(&scope.sources, ColumnRole::WindowEnd) {
            Some(_) => "a.window_start = b.window_start AND a.window_end = b.window_end",
            None => "a condition such as a.time BETWEEN b.time - INTERVAL '1' HOUR AND b.time",
        };
        let (clause, place) = match results {
            JoinResults::Pairs => ("an outer join of two streams", "ON"),
            _ => ("NOT IN or NOT EXISTS", "WHERE of the subquery"),
        };
        if is_outer.contains(&true) && results != JoinResults::FirstMatches {
            let message = format!("{clause} needs a limit in time, or its results would change");
            return Err(
                SqlError::new(message).hint(format!("Add {limit} to {place}. {NEEDS_FLINK}"))
            );
        }
        let columns = scope.sources.iter_mut().flat_map(|source| &mut source.columns);
        columns.for_each(|column| column.role = ColumnRole::Value);
        let ttl = self.state_ttl();
        if ttl.is_none() {
            self.warn(format!("a join keeps all rows of both sides. Add {limit} to {place}, or set table.exec.state.ttl"));
        }
        Ok(ttl.map_or(Extent::Unlimited, |ttl| Extent::Millis(ttl - 1)))
    }
}

/// The ends of the windows of both sides, if they must be equal.
fn common_window(keys: &[Vec<Expression>; 2], scope: &Scope) -> Option<[Expression; 2]> {
    let is_end = |key: &Expression| matches!(key.node, Node::Column(at) if scope.role(at) == ColumnRole::WindowEnd);
    let mut pairs = keys[0].iter().zip(&keys[1]);
    let (left, right) = pairs.find(|(left, right)| is_end(left) && is_end(right))?;
    Some([left.clone(), right.clone()])
}

/// The times of both sides, and how long a row of each can meet later ones.
type JoinLimits = ([Expression; 2], [i64; 2]);

/// Finds the interval of a join, if it has one.
fn interval(
    keys: &[Vec<Expression>; 2],
    rest: &[Expression],
    scope: &Scope,
    first_right: usize,
) -> Result<Option<JoinLimits>, SqlError> {
    let is_time = |at: usize| [ColumnRole::Time, ColumnRole::WindowTime].contains(&scope.role(at));
    let equal = keys[0].iter().zip(&keys[1]).filter_map(|(left, right)| {
        let ((left, one), (right, other)) = (time_and_offset(left)?, time_and_offset(right)?);
        let difference = Some(other - one);
        Some((left, right, Interval { least: difference, greatest: difference }))
    });
    let limited = rest.iter().filter_map(|condition| {
        let Node::Call(function, sides) = &condition.node else { return None };
        let [left, right] = &sides[..] else { return None };
        let ((one, first), (other, second)) = (time_and_offset(left)?, time_and_offset(right)?);
        let is = |others: [&crate::expression::Function; 2]| others.contains(function);
        let is_less = is([&compare::LESS, &compare::LESS_OR_EQUAL]);
        if !is_less && !is([&compare::GREATER, &compare::GREATER_OR_EQUAL]) {
            return None;
        }
        let strict = i64::from(is([&compare::LESS, &compare::GREATER]));
        // The first time is at most, or at least, this much after the second.
        let limit = if is_less { second - first - strict } else { second - first + strict };
        let is_left = one < first_right;
        let (left, right) = if is_left { (one, other) } else { (other, one) };
        let limit = if is_left { limit } else { -limit };
        Some((
            left,
            right,
            match is_less == is_left {
                true => Interval { least: None, greatest: Some(limit) },
                false => Interval { least: Some(limit), greatest: None },
            },
        ))
    });
    let compared: Vec<(usize, usize, Interval)> = equal.chain(limited).collect();
    let known: Vec<&(usize, usize, Interval)> = compared
        .iter()
        .filter(|(left, right, _)| {
            *left < first_right && first_right <= *right && is_time(*left) && is_time(*right)
        })
        .collect();
    for (left, right, _) in &known {
        let same = known.iter().filter(|(one, other, _)| (one, other) == (left, right));
        let limits: Vec<Interval> = same.map(|(.., interval)| *interval).collect();
        let least = limits.iter().filter_map(|interval| interval.least).max();
        let greatest = limits.iter().filter_map(|interval| interval.greatest).min();
        if let (Some(least), Some(greatest)) = (least, greatest) {
            let times = [*left, *right].map(|at| Expression::column(at, Type::Timestamp));
            return Ok(Some((times, [(-least).max(0), greatest.max(0)])));
        }
    }
    let is_other = |at: &usize| scope.role(*at) == ColumnRole::OtherTime;
    if compared.iter().any(|(left, right, _)| is_other(left) || is_other(right)) {
        return Err(mixed_times());
    }
    Ok(None)
}

/// The column of `time + interval`, and the interval.
fn time_and_offset(value: &Expression) -> Option<(usize, i64)> {
    match &value.node {
        Node::Column(at) => Some((*at, 0)),
        Node::Call(function, parts) if *function == &number::ADD => {
            match (&parts[0].node, &parts[1].node) {
                (Node::Literal(Scalar::Long(offset)), _) => {
                    time_and_offset(&parts[1]).map(|(at, rest)| (at, rest + offset))
                }
                (_, Node::Literal(Scalar::Long(offset))) => {
                    time_and_offset(&parts[0]).map(|(at, rest)| (at, rest + offset))
                }
                _ => None,
            }
        }
        Node::Call(function, parts) if *function == &number::SUBTRACT => match parts[1].node {
            Node::Literal(Scalar::Long(offset)) => {
                time_and_offset(&parts[0]).map(|(at, rest)| (at, rest - offset))
            }
            _ => None,
        },
        _ => None,
    }
}
