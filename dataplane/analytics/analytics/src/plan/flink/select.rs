//! `SELECT` of Flink SQL.

use arrow_schema::SortOptions;
use sqlparser::ast::{OrderByExpr, OrderBySort};

use super::TimeMode;
use super::aggregate::{GroupWindow, group_keys};
use super::changes::{ChangeSource, check_no_changes, key_part};
use super::table::ARRIVAL;
use super::top::{limit_numbering, limit_top_rows};
use super::window::{check_time, late_rows, mixed_times};
use crate::aggregate::Aggregate;
use crate::error::{NEEDS_FLINK, SqlError};
use crate::expression::{Expression, Node};
use crate::operator::number::Numbering;
use crate::operator::over::WindowFunction;
use crate::operator::top_rows::TopSettings;
use crate::plan::bind::{Binder, start};
use crate::plan::operation::check_has_order;
use crate::plan::scope::{ColumnRole, Scope, ScopeColumn};
use crate::plan::select::{Planned, Selected, hint_of_alias, items};
use crate::plan::source::PlannedSource;
use crate::plan::{Catalog, Plan};
use crate::relation::Column;
use crate::rows::Scalar;
use crate::sql::{Grouping, Item, Select};
use crate::types::Type;

impl Catalog {
    pub(in crate::plan) fn flink_select(
        &self,
        select: &Select,
        is_subquery: bool,
    ) -> Result<Planned, SqlError> {
        let PlannedSource { plan, sources, mut kinds, mut session, .. } =
            self.part(&select.from, &select.windows)?;
        let mut plan = plan.ok_or_else(|| {
            SqlError::new("a query cannot read only a reference table")
                .at(select.span)
                .hint("Join a stream with the table")
        })?;
        let scope = Scope { dialect: self.dialect, sources };
        let mut binder = Binder::new(self, &scope, &select.windows);
        if let Some(condition) = &select.condition {
            let names = select.items.iter().filter_map(Item::alias);
            let condition = binder
                .condition(condition, "WHERE")
                .map_err(|error| hint_of_alias(error, condition, names))?;
            // As in Flink, rows that the condition drops do not extend sessions.
            let names_window =
                |node: &Node| matches!(node, Node::Column(at) if scope.role(*at).is_of_window());
            if session.is_some() && condition.any(&mut { names_window }) {
                return Err(SqlError::new("WHERE cannot use the window columns of SESSION")
                    .at(select.span)
                    .hint("Write HAVING"));
            }
            limit_numbering(&mut plan, &condition);
            plan = Plan::Filter { input: Box::new(plan), condition };
        }
        let old = self.group_window(select, &scope)?;
        if let Some(GroupWindow { time, kind }) = old {
            binder.flink.group_window = Some(kinds.len());
            (plan, session) = self.with_group_window(plan, time, kind);
            kinds.extend(self.window_types());
        }
        binder.flink.group_keys = group_keys(select, &mut binder, kinds.len())?;
        let (mut items, _) = items(&select.items, &mut binder)?;
        let having = select.having.as_ref().map(|having| binder.bind(having)).transpose()?;
        if let [_, second, ..] = select.order_by.as_slice() {
            return Err(SqlError::new("ORDER BY with several keys is not supported")
                .at(start(&second.expr))
                .hint(format!(
                    "Sort by the event time alone, or rank rows with ROW_NUMBER. {NEEDS_FLINK}"
                )));
        }
        let order = select.order_by.iter().map(|key| order_key(key, &mut binder));
        let order = order.collect::<Result<Vec<_>, SqlError>>()?;
        let is_grouped =
            !matches!(select.grouping, Grouping::None) || !binder.aggregates.is_empty();
        let mut changes = ChangeSource::of_input(&scope);
        if changes.is_some() {
            let further = [
                (is_grouped, "GROUP BY"),
                (!binder.windows.is_empty() || binder.flink.numbering.is_some(), "OVER"),
            ];
            let mut further = further.into_iter().filter(|(is_used, _)| *is_used);
            further
                .try_for_each(|(_, clause)| check_no_changes(&scope.sources[0].columns, clause))
                .map_err(|error| error.at(select.span))?;
        }
        let values: Vec<&Expression> = items.iter().map(|item| &item.value).collect();
        let has_all_versions = select.condition.is_none() | limit_top_rows(&mut plan, &values);
        // Of rows that change, only the last rows of their keys keep a time, for temporal joins.
        let keeps_role = |value: &Expression| match &binder.flink.numbering {
            Some((numbering, None)) => {
                is_latest_first(&numbering.order, &scope) && numbering.order[0].0 == *value
            }
            _ => changes.is_none() || has_all_versions,
        };
        let carries_arrival = self.time_mode.get() != TimeMode::Event
            && is_subquery
            && !is_grouped
            && !select.is_distinct;
        let arrival = binder.current_time(ARRIVAL).ok().filter(|_| carries_arrival);
        let hidden_at = arrival.as_ref().map(|_| items.len());
        items.extend(arrival.map(|value| Selected {
            value,
            name: ARRIVAL.to_owned(),
            place: select.span,
            member: None,
        }));
        let role = |item: &Selected| match item.value.node {
            _ if !keeps_role(&item.value) => ColumnRole::Value,
            // `TUMBLE_ROWTIME(…)`
            Node::Column(at) if binder.flink.group_window.map(|first| first + 2) == Some(at) => {
                ColumnRole::WindowTime
            }
            Node::Column(at) if !is_grouped || scope.role(at).is_of_window() => scope.role(at),
            Node::Rowtime if !is_grouped && self.time_mode.get() == TimeMode::Arrival => {
                ColumnRole::Time
            }
            _ => ColumnRole::Value,
        };
        let roles: Vec<ColumnRole> = items.iter().map(role).collect();
        if is_grouped {
            if !binder.windows.is_empty() || binder.flink.numbering.is_some() {
                return Err(SqlError::new("GROUP BY and OVER cannot be in the same SELECT")
                    .at(select.span)
                    .hint("Group the rows in a subquery"));
            }
            (plan, changes) =
                self.grouped(plan, select, &mut binder, session, having, &mut items)?;
        } else {
            if having.is_some() {
                let error = SqlError::new("HAVING needs GROUP BY").at(select.span);
                return Err(error.hint("Write WHERE"));
            }
            if session.is_some() {
                let error = SqlError::new("SESSION needs GROUP BY window_start, window_end");
                return Err(error.at(select.span));
            }
            if let Some((Numbering { partition, .. }, None)) = &binder.flink.numbering {
                let clause = "ROW_NUMBER without a window".to_owned();
                changes = Some(ChangeSource {
                    clause,
                    column: kinds.len() + 1,
                    keys: Some(partition.clone()),
                });
            }
            plan = self.with_windows(plan, binder, &kinds, &mut items, select)?;
        }
        if let [(key, options)] = order.as_slice()
            && !options.descending
            && !is_grouped
            && check_time(key, &scope).is_ok()
        {
            self.needs_event_time.set(true);
            let (time, late) = (key.clone(), Some(late_rows(&scope.sources)));
            plan = Plan::InOrder { input: Box::new(plan), time, late, keeps_peers: false };
        } else if let [(key, _)] = order.as_slice()
            && matches!(key.node, Node::Column(at) if scope.role(at) == ColumnRole::OtherTime)
        {
            return Err(mixed_times().at(select.span));
        } else if let Some(key) = select.order_by.first() {
            return Err(SqlError::new("a stream can only be sorted by its event time")
                .at(start(&key.expr))
                .hint("To rank the rows of a window, use ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY …)"));
        }
        let places = items.iter().map(|item| item.place).collect();
        let keys = changes.as_ref().and_then(|changes| changes.keys.as_deref());
        let key_part = |value: &Expression| match (keys, &value.node) {
            (Some(keys), _) => key_part(keys, value),
            (None, Node::Column(at)) if !is_grouped && scope.sources.len() == 1 => {
                scope.at(*at)?.key_part
            }
            _ => None,
        };
        let column = |(item, role): (&Selected, ColumnRole)| ScopeColumn {
            role,
            key_part: key_part(&item.value),
            ..Column::new(&item.name, item.value.kind.clone()).into()
        };
        let mut columns: Vec<ScopeColumn> = items.iter().zip(roles).map(column).collect();
        if let Some(at) = hidden_at {
            columns[at].column.is_hidden = true;
        }
        let mut values: Vec<Expression> = items.into_iter().map(|item| item.value).collect();
        if let Some((column, value)) = changes.map(ChangeSource::result_column) {
            columns.push(column);
            values.push(value);
        }
        let all = Expression::columns(values.iter().map(|value| &value.kind));
        plan = Plan::Project { input: Box::new(plan), columns: values, time: None };
        for (is_used, clause) in [(select.is_distinct, "DISTINCT"), (!order.is_empty(), "ORDER BY")]
        {
            if is_used {
                check_no_changes(&columns, clause).map_err(|error| error.at(select.span))?;
            }
        }
        if select.is_distinct {
            plan = self.distinct(plan, all);
        }
        Ok(Planned { plan, columns, places })
    }

    /// Drops each row that is equal to any earlier one.
    pub(super) fn distinct(&self, input: Plan, columns: Vec<Expression>) -> Plan {
        self.warn_of_unused_ttl("DISTINCT, and on GROUP BY without aggregates");
        let time = Expression::literal(Type::Integer, Scalar::Long(0));
        Plan::Distinct { input: Box::new(input), columns, time }
    }

    /// True for `PROCTIME()` in a query that is processed by event time.
    pub(super) fn is_arrival_beside_event_time(&self, time: &Expression, scope: &Scope) -> bool {
        self.time_mode.get() != TimeMode::Arrival
            && matches!(time.node, Node::Column(at) if scope.role(at) == ColumnRole::OtherTime)
    }

    /// Plans the functions with `OVER`, whose results follow the columns of the rows.
    fn with_windows(
        &self,
        mut plan: Plan,
        binder: Binder<'_>,
        kinds: &[Type],
        items: &mut [Selected],
        select: &Select,
    ) -> Result<Plan, SqlError> {
        let Binder { scope, mut frames, mut windows, flink, .. } = binder;
        let mut width = kinds.len();
        let late = Some(late_rows(&scope.sources));
        if let Some((numbering, end)) = flink.numbering {
            if !windows.is_empty() {
                return Err(SqlError::new(
                    "this ROW_NUMBER cannot share a SELECT with other OVER functions",
                )
                .at(select.span)
                .hint("Calculate the other functions in a subquery"));
            }
            let input = Box::new(plan);
            plan = match end {
                Some(end) => {
                    self.needs_event_time.set(true);
                    let input = Plan::InOrder {
                        input,
                        time: self.window_time(end),
                        late,
                        keeps_peers: false,
                    };
                    Plan::Number { input: Box::new(input), numbering, column: width }
                }
                None => {
                    let Numbering { partition, order, .. } = numbering;
                    let settings = TopSettings {
                        is_latest_first: is_latest_first(&order, scope),
                        partition,
                        order,
                        kinds: kinds.to_vec(),
                        count: None,
                        has_numbers: true,
                        ttl_millis: self.state_ttl(),
                    };
                    Plan::TopRows { input, settings }
                }
            };
        } else if let Some(time) = flink.time {
            self.warn_of_unused_ttl("OVER in the order of time");
            // Rows are in the order of their arrival already.
            if !self.is_arrival_beside_event_time(&time, scope) {
                plan = Plan::InOrder { input: Box::new(plan), time, late, keeps_peers: true };
                self.needs_event_time.set(true);
            }
            // The arguments become columns first, so that a row without one leaves its neighbours together.
            let mut columns = Expression::columns(kinds);
            let mut materialize = |value: &mut Expression| {
                if !matches!(value.node, Node::Column(_) | Node::Literal(_)) {
                    let kind = value.kind.clone();
                    columns.push(std::mem::replace(value, Expression::column(columns.len(), kind)));
                }
            };
            frames.iter_mut().flat_map(|frame| &mut frame.partition).for_each(&mut materialize);
            for window in &mut windows {
                match &mut window.function {
                    WindowFunction::Aggregate(call) | WindowFunction::Distinct(call) => {
                        if call.function != Aggregate::CountAll {
                            materialize(&mut call.argument);
                        }
                    }
                    WindowFunction::Value(call) => {
                        materialize(&mut call.argument);
                        materialize(&mut call.default);
                    }
                }
            }
            width = columns.len();
            if kinds.len() < width {
                plan = Plan::Project { input: Box::new(plan), columns, time: None };
            }
            plan = Plan::Over { input: Box::new(plan), frames, calls: windows };
        } else {
            return Ok(plan);
        }
        for item in items {
            item.value = item.value.rewrite(&mut |part| match part.node {
                Node::Window(at) => Some(Expression::column(width + at, part.kind.clone())),
                _ => None,
            });
        }
        Ok(plan)
    }
}

/// True for `ORDER BY time DESC`.
fn is_latest_first(order: &[(Expression, SortOptions)], scope: &Scope) -> bool {
    let is_time = |at| {
        [ColumnRole::Time, ColumnRole::OtherTime, ColumnRole::WindowTime].contains(&scope.role(at))
    };
    matches!(order, [(Expression { node: Node::Column(at), .. }, options)] if options.descending && is_time(*at))
}

/// A key of ORDER BY. Flink takes NULL as the smallest value.
pub(super) fn order_key(
    OrderByExpr { expr, options, .. }: &OrderByExpr,
    binder: &mut Binder<'_>,
) -> Result<(Expression, SortOptions), SqlError> {
    let descending = matches!(options.sort, Some(OrderBySort::Desc));
    let nulls_first = options.nulls_first.unwrap_or(!descending);
    let key = binder.only(expr, "ORDER BY")?;
    check_has_order(&key.kind).map_err(|error| error.at(start(expr)))?;
    Ok((key, SortOptions { descending, nulls_first }))
}
