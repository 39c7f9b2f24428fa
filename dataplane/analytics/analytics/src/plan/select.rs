//! Plans `SELECT`.

use std::rc::Rc;

use arrow_schema::SortOptions;
use sqlparser::ast::{Expr, Ident, OrderByExpr, OrderBySort, Value, ValueWithSpan};

use super::bind::{Binder, start};
use super::flink::check_no_changes;
use super::group::{group, of_time};
use super::monotonic::is_monotonic;
use super::operation::convert;
use super::scope::{ColumnRole, Scope, ScopeColumn, ScopeMember};
use super::{Catalog, Plan};
use crate::error::{SqlError, count};
use crate::expression::{Expression, Node};
use crate::relation::Column;
use crate::rows::Scalar;
use crate::sql::{Dialect, Grouping, Item, Query, Select};
use crate::types::Type;
use sqlparser::tokenizer::Span;

/// The largest number of parts of an expression that outer queries repeat.
const ORIGIN_SIZE_MAX: usize = 100;

/// A planned query, and the columns of its rows.
pub(super) struct Planned {
    pub(super) plan: Plan,
    pub(super) columns: Vec<ScopeColumn>,
    /// The places of the columns in the code. Empty if they have none.
    pub(super) places: Vec<Span>,
}

/// An item of the select list.
pub(super) struct Selected {
    pub(super) value: Expression,
    pub(super) name: String,
    pub(super) place: Span,
    /// For a column of `*` in a single query.
    pub(super) member: Option<Rc<ScopeMember>>,
}

impl Catalog {
    pub(super) fn query(&self, query: &Query) -> Result<Planned, SqlError> {
        let queries = match query {
            Query::Select(select) => return self.select(select, false),
            Query::Union(queries) => queries,
        };
        let inputs = queries.iter().map(|query| self.query(query));
        let inputs = inputs.collect::<Result<Vec<Planned>, SqlError>>()?;
        inputs.iter().try_for_each(|input| check_no_changes(&input.columns, "UNION ALL"))?;
        let names: Vec<String> =
            inputs[0].columns.iter().map(|it| it.column.name.clone()).collect();
        if inputs.iter().any(|input| input.columns.len() != names.len()) {
            return Err(SqlError::new(
                "the queries of UNION ALL have different numbers of columns",
            ));
        }
        let kind = |at: usize| {
            inputs.iter().try_fold(Type::Null, |kind, input| {
                let other = &input.columns[at].column.kind;
                kind.common(other).ok_or_else(|| {
                    SqlError::new(format!("UNION ALL has a column of {kind} and one of {other}"))
                })
            })
        };
        let kinds = (0..names.len()).map(kind).collect::<Result<Vec<Type>, SqlError>>()?;
        // A column keeps its role if it has the same one in all queries.
        let role = |at: usize| {
            let role = inputs[0].columns[at].role;
            // A local time that becomes an instant no longer follows its watermark.
            let is_common = inputs
                .iter()
                .map(|input| &input.columns[at])
                .all(|it| it.role == role && it.column.kind.zone() == kinds[at].zone());
            if is_common { role } else { ColumnRole::Value }
        };
        let roles: Vec<ColumnRole> = (0..names.len()).map(role).collect();
        let input = |planned: Planned| {
            let from = planned.columns.into_iter().map(|it| it.column.kind).enumerate();
            let columns = from
                .zip(&kinds)
                .map(|((at, from), to)| convert(Expression::column(at, from), to))
                .collect();
            Plan::Project { input: Box::new(planned.plan), columns, time: None }
        };
        let plan = Plan::Union(inputs.into_iter().map(input).collect());
        let column = |(at, (name, kind)): (usize, (String, Type))| ScopeColumn {
            role: roles[at],
            ..Column::new(name, kind).into()
        };
        let columns = names.into_iter().zip(kinds).enumerate().map(column).collect();
        Ok(Planned { plan, columns, places: Vec::new() })
    }

    /// Plans a query in FROM.
    pub(super) fn subquery(&self, query: &Query) -> Result<Planned, SqlError> {
        match query {
            Query::Select(select) => self.select(select, true),
            Query::Union(_) => self.query(query),
        }
    }

    fn select(&self, select: &Select, is_subquery: bool) -> Result<Planned, SqlError> {
        if self.dialect == Dialect::Flink {
            return self.flink_select(select, is_subquery);
        }
        let (mut plan, scope, mut width) = self.from(select)?;
        let mut binder = Binder::new(self, &scope, &select.windows);
        if let Some(condition) = &select.condition {
            let names = select.items.iter().filter_map(Item::alias);
            let condition = binder
                .condition(condition, "WHERE")
                .map_err(|error| hint_of_alias(error, condition, names))?;
            plan = Plan::Filter { input: Box::new(plan), condition };
        }
        let (mut items, mut time) = items(&select.items, &mut binder)?;
        let having = select.having.as_ref().map(|having| binder.bind(having)).transpose();
        let having = having.map_err(|error| match &select.having {
            Some(having) => {
                hint_of_alias(error, having, items.iter().map(|item| item.name.as_str()))
            }
            None => error,
        })?;
        let mut order = order(&select.order_by, &items, &mut binder)?;
        let is_grouped =
            !matches!(select.grouping, Grouping::None) || !binder.aggregates.is_empty();
        if is_subquery
            && !is_grouped
            && !select.is_distinct
            && select.items.iter().any(|it| matches!(it, Item::All))
        {
            items.extend(scope.sources.iter().flat_map(hidden_members));
        }
        // Sorting by other keys mixes the rows of a window, in which only its own key stays the same.
        let sort_key = order.first().map(|(key, _)| key.clone()).filter(|_| !is_grouped);
        // The windows of an outer query need the times of the rows.
        let keeps_windows =
            is_subquery && sort_key.as_ref().is_none_or(|key| is_monotonic(key, &scope));
        let sorts_all = self.single.is_bounded
            && !keeps_windows
            && !order.is_empty()
            && select.within.is_none();
        let keeps_order = |value: &Expression| match &sort_key {
            _ if sorts_all => false,
            Some(key) => key == value || of_rowtime(key),
            None => true,
        };
        let are_monotonic: Vec<bool> = items
            .iter()
            .map(|item| is_monotonic(&item.value, &scope) && keeps_order(&item.value))
            .collect();
        let are_times: Vec<bool> = items.iter().map(|item| of_rowtime(&item.value)).collect();
        let origins: Vec<Option<Expression>> = items
            .iter()
            .map(|item| {
                let is_short = of_time(&item.value) && item.value.size() <= ORIGIN_SIZE_MAX;
                is_short.then(|| item.value.with_input_time())
            })
            .collect();

        let mut table = None;
        if is_grouped {
            if !binder.windows.is_empty() {
                return Err(SqlError::new("GROUP BY and OVER cannot be in the same SELECT")
                    .at(select.span)
                    .hint("Group the rows in a subquery"));
            }
            let (keys, grouped) = group(plan, select, &mut binder, time.is_none() && !is_subquery)?;
            let is_updating = matches!(grouped, Plan::RunningGroups { .. });
            width = keys.len() + binder.aggregates.len();
            plan = grouped;
            let change = |value: &Expression| grouped_value(value, &keys, &scope);
            if let Some(having) = having {
                if having.kind != Type::Boolean {
                    return Err(SqlError::new("HAVING needs a condition").at(select.span));
                }
                plan = Plan::Filter { input: Box::new(plan), condition: change(&having)? };
            }
            for item in &mut items {
                item.value = change(&item.value).map_err(|error| error.at(item.place))?;
            }
            time = time.as_ref().map(change).transpose()?;
            for (key, _) in &mut order {
                // All groups of a window are returned at the same time, which stands for the key of the window.
                *key = match change(key) {
                    Ok(key) if sorts_all || is_updating => key,
                    _ if is_monotonic(key, &scope) => Expression::rowtime(),
                    changed => changed?,
                };
            }
            table = is_updating.then(|| (std::mem::take(&mut order), keys));
            if let (true, Some(time)) = (order.is_empty(), &time) {
                // The groups of a window are in the order of their keys, but a new time must not decrease.
                order.push((time.clone(), SortOptions::default()));
            }
        } else if having.is_some() {
            return Err(SqlError::new("HAVING needs GROUP BY").at(select.span).hint("Write WHERE"));
        }
        let window_count = binder.windows.len();
        if !binder.windows.is_empty() {
            let (frames, calls) = (binder.frames, binder.windows);
            plan = Plan::Over { input: Box::new(plan), frames, calls };
            let change = |value: &Expression| {
                value.rewrite(&mut |part| match part.node {
                    Node::Window(at) => Some(Expression::column(width + at, part.kind.clone())),
                    _ => None,
                })
            };
            items.iter_mut().for_each(|item| item.value = change(&item.value));
            time = time.as_ref().map(change);
            order.iter_mut().for_each(|(key, _)| *key = change(key));
        }
        let is_sorted = !order.is_empty();
        if let Some(within) = &select.within {
            let mut binder = Binder::new(self, &scope, &[]);
            plan = by_event_time(plan, within, &order, time.as_ref(), &mut binder)?;
        } else if sorts_all {
            self.single.waits_for_end.set(true);
            plan = Plan::Sort { input: Box::new(plan), time_key: whole_input(), keys: order };
        } else if is_sorted {
            plan = sorted(self, plan, order, is_grouped, &scope)
                .map_err(|error| error.at(select.span))?;
        }
        if sorts_all || is_sorted && !is_grouped {
            // The column after those of the input has the time that the row had before.
            let change = |part: &Expression| {
                let is_before = match part.node {
                    Node::Rowtime => true,
                    Node::OutputTime => select.within.is_none(),
                    _ => false,
                };
                is_before.then(|| Expression::column(width + window_count, Type::Timestamp))
            };
            items.iter_mut().for_each(|item| item.value = item.value.rewrite(&mut { change }));
            // Rows in the order of an event time already have it.
            time = time.filter(|_| select.within.is_none()).map(|it| it.rewrite(&mut { change }));
        }
        let kinds: Vec<Type> = items.iter().map(|item| item.value.kind.clone()).collect();
        let places = items.iter().map(|item| item.place).collect();
        // Sorted rows have the time at which they are returned.
        let keeps_time = !is_grouped && time.is_none() && select.order_by.is_empty();
        let names: Vec<_> = items.iter().map(|it| (it.name.clone(), it.member.clone())).collect();
        let mut columns = items.into_iter().map(|item| item.value).collect();
        if let Some((order, keys)) = table {
            self.add_table_order(&mut columns, order, &keys, width);
        }
        plan = Plan::Project { input: Box::new(plan), columns, time };
        if select.is_distinct {
            // ROWTIME itself differs between rows that count as equal.
            let others = (0..kinds.len()).filter(|at| sorts_all || !are_times[*at]);
            let time_column = others.clone().find(|at| are_monotonic[*at]);
            let time_column = time_column.or_else(|| are_times.iter().position(|it| *it));
            let column = |at: usize| Expression::column(at, kinds[at].clone());
            let time = time_column.filter(|_| !sorts_all).map(column);
            let time =
                time.or_else(|| self.single.is_bounded.then(whole_input)).ok_or_else(|| {
                    let hint = "For example: SELECT STREAM DISTINCT FLOOR(s.ROWTIME TO MINUTE), …";
                    SqlError::new("SELECT DISTINCT needs a column that is monotonic in time")
                        .at(select.span)
                        .hint(self.hint_of_window(hint))
                })?;
            let columns = others.map(column).collect();
            plan = Plan::Distinct { input: Box::new(plan), columns, time };
        }
        let known = are_monotonic.into_iter().zip(origins);
        let columns = names.into_iter().zip(kinds).zip(known).map(
            |(((name, member), kind), (is_monotonic, origin))| ScopeColumn {
                column: Column {
                    is_hidden: member.as_ref().is_some_and(|it| it.member.is_hidden),
                    ..Column::new(name, kind)
                },
                origin: origin.filter(|_| keeps_time),
                is_monotonic,
                is_merged: false,
                merged: None,
                role: ColumnRole::Value,
                key_part: None,
                member,
            },
        );
        Ok(Planned { plan, columns: columns.collect(), places })
    }
}

/// The key of a window that lasts until the end of the input.
fn whole_input() -> Expression {
    Expression::literal(Type::Boolean, Scalar::Boolean(true))
}

/// True for the time of the row itself.
fn of_rowtime(value: &Expression) -> bool {
    matches!(value.node, Node::Rowtime | Node::OutputTime)
}

/// Binds the select list. An item `AS ROWTIME` is not a column, but the time of the row.
pub(super) fn items(
    written: &[Item],
    binder: &mut Binder<'_>,
) -> Result<(Vec<Selected>, Option<Expression>), SqlError> {
    let (mut items, mut time) = (Vec::new(), None);
    let dialect = binder.catalog.dialect;
    // In upper case, größe would become GRÖSSE.
    let name_of = |name: &Ident| match dialect == Dialect::Interactive && !name.value.is_ascii() {
        true => name.value.clone(),
        false => dialect.name(name).text,
    };
    for item in written {
        binder.catalog.single.has_star.update(|it| it || !matches!(item, Item::Expression(..)));
        match item {
            Item::All => {
                // The columns that a join made of two come first.
                let sources = &binder.scope.sources;
                let all = || sources.iter().flat_map(|source| &source.columns);
                let is_common = |it: &ScopeColumn| {
                    all().any(|other| other.is_merged && other.column.name == it.column.name)
                };
                for are_common in [true, false] {
                    let is_wanted = |it: &ScopeColumn| !it.is_merged && is_common(it) == are_common;
                    for source in sources {
                        push_all(source, Span::empty(), &mut items, &is_wanted);
                    }
                }
            }
            Item::AllOf(name) => {
                let source = binder.scope.source(&name.text);
                let source =
                    source.ok_or_else(|| binder.scope.unknown_source(&name.text).at(name.span))?;
                push_all(source, name.span, &mut items, &|_| true);
            }
            Item::Expression(code, alias) => {
                let value = binder.bind(code)?;
                let name = match (alias, &**code) {
                    (Some(alias), _) if alias.text == "ROWTIME" && dialect != Dialect::Flink => {
                        if value.kind != Type::Timestamp {
                            let message =
                                format!("ROWTIME must be a TIMESTAMP, not {}", value.kind);
                            return Err(SqlError::new(message).at(alias.span));
                        }
                        time = Some(value);
                        continue;
                    }
                    (Some(alias), _) => alias.text.clone(),
                    (None, Expr::Identifier(name)) => name_of(name),
                    (None, Expr::CompoundIdentifier(path)) => {
                        path.last().map(name_of).unwrap_or_default()
                    }
                    (None, _) => format!("EXPR${}", items.len()),
                };
                items.push(Selected { value, name, place: start(code), member: None });
            }
        }
    }
    Ok((items, time))
}

/// The members that `*` does not show. They count as used only when an outer query names them.
fn hidden_members(source: &super::ScopeSource) -> impl Iterator<Item = Selected> {
    let columns = source.columns.iter().zip(source.first..);
    columns.filter(|(it, _)| it.column.is_hidden && it.member.is_some()).map(|(it, at)| Selected {
        value: Expression::column(at, it.column.kind.clone()),
        name: it.column.name.clone(),
        place: Span::empty(),
        member: it.member.clone(),
    })
}

fn push_all(
    source: &super::ScopeSource,
    place: Span,
    items: &mut Vec<Selected>,
    is_wanted: &dyn Fn(&ScopeColumn) -> bool,
) {
    for (at, it) in source.columns.iter().enumerate() {
        let column = &it.column;
        if !column.is_hidden && is_wanted(it) {
            items.push(Selected {
                value: source.unqualified(at),
                name: column.name.clone(),
                place,
                member: it.member.clone(),
            });
        }
    }
}

fn order(
    written: &[OrderByExpr],
    items: &[Selected],
    binder: &mut Binder<'_>,
) -> Result<Vec<(Expression, SortOptions)>, SqlError> {
    let key = |OrderByExpr { expr, options, .. }: &OrderByExpr| {
        let item = match expr {
            Expr::Value(ValueWithSpan { value: Value::Number(number, _), span }) => {
                let at = number.parse::<usize>().ok();
                let item = at.and_then(|number| items.get(number.wrapping_sub(1)));
                let missing = || {
                    let columns = count(items.len(), "column");
                    SqlError::new(format!("ORDER BY {number}: the query returns {columns}"))
                };
                Some(item.ok_or_else(|| missing().at(*span))?)
            }
            Expr::Identifier(name) => {
                let name = binder.catalog.dialect.name(name).text;
                items.iter().find(|item| item.name == name)
            }
            _ => None,
        };
        let value = item.map_or_else(|| binder.bind(expr), |item| Ok(item.value.clone()))?;
        binder.catalog.single.exact.borrow_mut().add_operand(&value.kind);
        let descending = matches!(options.sort, Some(OrderBySort::Desc));
        let nulls_first =
            options.nulls_first.unwrap_or(descending && !binder.catalog.single.is_bounded);
        Ok((value, SortOptions { descending, nulls_first }))
    };
    written.iter().map(key).collect()
}

/// Explains why a condition cannot use the name of an item.
pub(super) fn hint_of_alias<'a>(
    error: SqlError,
    condition: &Expr,
    mut names: impl Iterator<Item = &'a str>,
) -> SqlError {
    if error.has_hint() {
        return error;
    }
    let written = condition.to_string().to_uppercase();
    let words: Vec<&str> = written.split(|it: char| !it.is_alphanumeric() && it != '_').collect();
    match names.find(|name| words.contains(&name.to_uppercase().as_str())) {
        Some(name) => error.hint(format!("{name} is a column alias. Repeat its expression")),
        None => error,
    }
}

/// Replaces the keys and aggregates of an expression by the columns of the groups.
pub(super) fn grouped_value(
    value: &Expression,
    keys: &[Expression],
    scope: &Scope,
) -> Result<Expression, SqlError> {
    let mut ungrouped = None;
    let changed = value.rewrite(&mut |part| {
        let input_part = part.with_input_time();
        if let Some(at) = keys.iter().position(|key| *key == input_part) {
            return Some(Expression::column(at, part.kind.clone()));
        }
        match part.node {
            Node::Aggregate(at) => Some(Expression::column(keys.len() + at, part.kind.clone())),
            Node::Column(at) => {
                ungrouped = Some(scope.name(at));
                None
            }
            Node::Rowtime => {
                ungrouped = Some("the ROWTIME of a source");
                None
            }
            _ => None,
        }
    });
    match ungrouped {
        None => Ok(changed),
        Some(name) => {
            let message = format!("{name} is neither in GROUP BY nor in an aggregate function");
            let error = SqlError::new(message);
            Err(match value.node {
                Node::Rowtime => error.hint("ROWTIME without a source is the end of the window"),
                _ if name == "CURRENT_TIMESTAMP" => {
                    error.hint("MAX(CURRENT_TIMESTAMP) is the arrival of the group's last row")
                }
                _ => error,
            })
        }
    }
}

/// `ORDER BY time WITHIN interval`: puts late rows in the order of a time that is a column.
fn by_event_time(
    input: Plan,
    within: &Expr,
    order: &[(Expression, SortOptions)],
    time: Option<&Expression>,
    binder: &mut Binder<'_>,
) -> Result<Plan, SqlError> {
    let refuse =
        |message: &str, hint: &str| Err(SqlError::new(message).at(start(within)).hint(hint));
    let Node::Literal(Scalar::Long(delay @ 0..)) = binder.bind(within)?.node else {
        return refuse("WITHIN needs an interval", "Write WITHIN INTERVAL '10' SECOND");
    };
    match order {
        [(key, options)] if Some(key) == time && !options.descending => {
            Ok(Plan::Reorder { input: Box::new(input), time: key.clone(), delay })
        }
        _ => refuse(
            "ORDER BY … WITHIN has one ascending key, which is also the time of the row",
            "Write SELECT STREAM t AS ROWTIME, … ORDER BY t WITHIN …",
        ),
    }
}

fn sorted(
    catalog: &Catalog,
    input: Plan,
    mut keys: Vec<(Expression, SortOptions)>,
    is_grouped: bool,
    scope: &Scope,
) -> Result<Plan, SqlError> {
    let input = Box::new(input);
    if is_grouped {
        return Ok(Plan::Sort { input, time_key: Expression::rowtime(), keys });
    }
    let (time_key, _) = keys.remove(0);
    if !is_monotonic(&time_key, scope) {
        return Err(SqlError::new("the first key of ORDER BY must be monotonic in time")
            .hint(catalog.hint_of_window("For example: ORDER BY FLOOR(s.ROWTIME TO SECOND), …")));
    }
    Ok(Plan::Sort { input, time_key, keys })
}
