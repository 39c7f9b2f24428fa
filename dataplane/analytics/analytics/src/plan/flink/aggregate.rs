//! `GROUP BY` of Flink SQL, with the windows of table functions or with the older functions `TUMBLE(time, length)`.

use sqlparser::ast::{Expr, FunctionArg, FunctionArgExpr, FunctionArguments};

use super::changes::ChangeSource;
use super::window::{WindowKind, check_time, late_rows};
use crate::aggregate::AggregateCall;
use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::operator::distinct_values::DistinctSettings;
use crate::operator::panes::PaneSettings;
use crate::operator::session::SessionSettings;
use crate::operator::window_group::WindowGroups;
use crate::plan::bind::{Binder, GroupKeys, start};
use crate::plan::operation::local;
use crate::plan::scope::{ColumnRole, Scope, ScopeSource};
use crate::plan::select::{Selected, grouped_value};
use crate::plan::source::PlannedSession;
use crate::plan::{Catalog, Plan};
use crate::sql::{Grouping, Name, Select};
use crate::types::Type;

/// The functions that stand in GROUP BY.
const GROUP_FUNCTIONS: [&str; 3] = ["TUMBLE", "HOP", "SESSION"];

/// `GROUP BY TUMBLE(time, length)`
pub(super) struct GroupWindow {
    pub(super) time: Expression,
    pub(super) kind: WindowKind,
}

fn keys(select: &Select) -> &[Expr] {
    match &select.grouping {
        Grouping::Keys(keys) | Grouping::Sets { keys, .. } => keys,
        Grouping::None | Grouping::Stagger { .. } => &[],
    }
}

/// Binds GROUP BY, for rows with `width` columns.
pub(super) fn group_keys(
    select: &Select,
    binder: &mut Binder<'_>,
    width: usize,
) -> Result<GroupKeys, SqlError> {
    let (mut bound, mut positions) = (Vec::new(), Vec::new());
    for key in keys(select) {
        let before = bound.len();
        match binder.flink.group_window.filter(|_| is_group_window(key)) {
            Some(first) => bound.extend(binder.catalog.window_keys(first)),
            None => bound.push(binder.only(key, "a key")?),
        }
        positions.push(before..bound.len());
    }
    let bound_set = |set: &Vec<usize>| set.iter().flat_map(|at| positions[*at].clone()).collect();
    let sets = match &select.grouping {
        Grouping::Sets { sets, .. } => sets.iter().map(bound_set).collect(),
        _ => Vec::new(),
    };
    Ok(GroupKeys { keys: bound, sets, set_column: width })
}

fn is_group_window(key: &Expr) -> bool {
    function_name(key).is_some_and(|name| GROUP_FUNCTIONS.contains(&name.as_str()))
}

impl Catalog {
    /// Finds an older window function in GROUP BY.
    pub(super) fn group_window(
        &self,
        select: &Select,
        scope: &Scope,
    ) -> Result<Option<GroupWindow>, SqlError> {
        let Some(key) = keys(select).iter().find(|key| is_group_window(key)) else {
            return Ok(None);
        };
        let Expr::Function(function) = key else { return Ok(None) };
        let name = Name { text: function_name(key).unwrap_or_default(), span: start(key) };
        let FunctionArguments::List(list) = &function.args else { return Ok(None) };
        let arguments = list.args.iter().filter_map(|argument| match argument {
            FunctionArg::Unnamed(FunctionArgExpr::Expr(value)) => Some(value),
            _ => None,
        });
        let arguments: Vec<&Expr> = arguments.collect();
        let Some((time, lengths)) = arguments.split_first() else {
            return Err(SqlError::new(format!("{} needs a time", name.text)).at(name.span));
        };
        let time = Binder::new(self, scope, &[]).only(time, &name.text)?;
        check_time(&time, scope).map_err(|error| error.at(name.span))?;
        let lengths: Vec<(Option<&Name>, &Expr)> =
            lengths.iter().map(|length| (None, *length)).collect();
        Ok(Some(GroupWindow { kind: self.window_kind(&name, &time, &lengths)?, time }))
    }

    /// Adds the windows of an older function to the rows.
    pub(super) fn with_group_window(
        &self,
        plan: Plan,
        time: Expression,
        kind: WindowKind,
    ) -> (Plan, Option<PlannedSession>) {
        match kind {
            WindowKind::Assigned(windows) => (
                Plan::Windows { input: Box::new(plan), time: local(time), windows, needed: None },
                None,
            ),
            WindowKind::Session(gap) => (plan, Some(PlannedSession { time, gap, partition: None })),
        }
    }

    /// Plans GROUP BY, and expresses `items` in the columns of the groups.
    pub(super) fn grouped(
        &self,
        plan: Plan,
        select: &Select,
        binder: &mut Binder<'_>,
        session: Option<PlannedSession>,
        having: Option<Expression>,
        items: &mut [Selected],
    ) -> Result<(Plan, Option<ChangeSource>), SqlError> {
        let scope = binder.scope;
        let old = binder.flink.group_window;
        let mut sources: Vec<&ScopeSource> = scope.sources.iter().collect();
        let added = ScopeSource::new(None, self.window_columns(), old.unwrap_or(0));
        sources.extend(old.map(|_| &added));
        let role = |key: &Expression| match key.node {
            Node::Column(at) => {
                let source = sources.iter().rev().find(|source| source.first <= at);
                let column = source.and_then(|source| source.columns.get(at - source.first));
                column.map_or(ColumnRole::Value, |it| it.role)
            }
            _ => ColumnRole::Value,
        };
        let place = keys(select).first().map_or(select.span, start);
        let mut group_keys = std::mem::take(&mut binder.flink.group_keys);
        let mut of_window = group_keys.keys.iter().filter(|key| role(key).is_of_window());
        if !of_window.all(|key| group_keys.is_in_all_sets(key)) {
            return Err(SqlError::new("a grouping set lacks the window")
                .at(place)
                .hint("Write GROUP BY window_start, window_end, GROUPING SETS (…)"));
        }
        if session.is_some() && !group_keys.sets.is_empty() {
            return Err(SqlError::new("SESSION cannot have several grouping sets")
                .at(place)
                .hint("Write a query for each set, and UNION ALL"));
        }
        let (plan, values) = group_keys.expand(plan)?;
        let mut bound = group_keys.keys;
        let Some(end) = bound.iter().position(|key| role(key) == ColumnRole::WindowEnd) else {
            if session.is_some() || bound.iter().any(|key| role(key) == ColumnRole::WindowStart) {
                return Err(SqlError::new("GROUP BY has only a part of the window")
                    .at(place)
                    .hint("Add window_end to GROUP BY"));
            }
            let (plan, changes) = self.running_groups(plan, &values, binder.aggregates.clone());
            return with_results(plan, &bound, having, items, scope, select)
                .map(|plan| (plan, changes));
        };
        self.needs_event_time.set(true);
        let calls = binder.aggregates.clone();
        let mut late = late_rows(&scope.sources);
        late.is_last = late.is_last.or(old.filter(|_| session.is_none()).map(|first| first + 3));
        let (keys, plan) = match session {
            None => {
                let keys = values;
                let settings = WindowGroups { keys, end, calls, late, panes: None, distinct: None };
                let (input, settings) = group_windows(plan, settings, old);
                (bound, self.in_window_zone(input, settings))
            }
            Some(PlannedSession { time, gap, partition }) => {
                let is_window = |key: &Expression| role(key).is_of_window();
                let window = match (old, &bound[end].node) {
                    (Some(first), _) => first,
                    (None, Node::Column(end)) => end - 1,
                    _ => 0,
                };
                bound.retain(|key| !is_window(key));
                let partition = partition.unwrap_or_else(|| bound.clone());
                if partition.iter().any(|key| !bound.contains(key)) {
                    return Err(SqlError::new("GROUP BY lacks a column of PARTITION BY").at(place));
                }
                late.is_last = None;
                let (keys, start) = (bound.clone(), bound.len());
                let settings = SessionSettings { time, gap, partition, keys, calls, late };
                bound.extend(self.window_keys(window));
                let results = binder.aggregates.iter().map(|call| &call.kind);
                let kinds: Vec<&Type> = bound.iter().map(|key| &key.kind).chain(results).collect();
                let plan = Plan::Sessions { input: Box::new(plan), settings };
                let plan = self.with_local_sessions(plan, &kinds, start);
                (bound, plan)
            }
        };
        with_results(plan, &keys, having, items, scope, select).map(|plan| (plan, None))
    }

    /// Plans groups without a window.
    fn running_groups(
        &self,
        input: Plan,
        keys: &[Expression],
        calls: Vec<AggregateCall>,
    ) -> (Plan, Option<ChangeSource>) {
        let (input, keys) = (Box::new(input), keys.to_vec());
        let key_columns = Expression::columns(keys.iter().map(|key| &key.kind));
        if calls.is_empty() {
            // A group without aggregates never changes.
            return (
                self.distinct(Plan::Project { input, columns: keys, time: None }, key_columns),
                None,
            );
        }
        let changes = ChangeSource {
            clause: "GROUP BY without a window".to_owned(),
            column: keys.len() + calls.len(),
            keys: Some(key_columns),
        };
        (Plan::RunningGroups { input, keys, calls, ttl_millis: self.state_ttl() }, Some(changes))
    }
}

/// Plans HAVING, and expresses `items` in the columns of the groups.
fn with_results(
    mut plan: Plan,
    keys: &[Expression],
    having: Option<Expression>,
    items: &mut [Selected],
    scope: &Scope,
    select: &Select,
) -> Result<Plan, SqlError> {
    let change = |value: &Expression| grouped_value(value, keys, scope);
    if let Some(having) = having {
        if having.kind != Type::Boolean {
            return Err(SqlError::new("HAVING needs a condition").at(select.span));
        }
        plan = Plan::Filter { input: Box::new(plan), condition: change(&having)? };
    }
    for item in items {
        item.value = change(&item.value).map_err(|error| error.at(item.place))?;
    }
    Ok(plan)
}

/// The input and the settings for the groups of windows. If the windows have panes, the same operator assigns them. `added` is the position of the first
/// column that `GROUP BY HOP(…)` or `TUMBLE(…)` has added.
fn group_windows(
    plan: Plan,
    mut settings: WindowGroups,
    added: Option<usize>,
) -> (Box<Plan>, WindowGroups) {
    let start = match settings.keys[settings.end].node {
        // Such a query can also group by `window_end` of its source, and then its groups end with that window.
        Node::Column(end) => end.checked_sub(1).filter(|start| added.is_none_or(|it| it == *start)),
        _ => None,
    };
    if settings.calls.iter().any(|call| call.is_distinct) {
        settings.distinct = Some(distinct_settings(&plan, &settings.keys, start));
    }
    let (input, time, windows, start) = match (plan, start) {
        (Plan::Windows { input, time, windows, .. }, Some(start)) => (input, time, windows, start),
        (plan, _) => return (Box::new(plan), settings),
    };
    let keys =
        settings.keys.iter().filter(|key| !matches!(key.node, Node::Column(at) if start <= at));
    let arguments = settings.calls.iter().map(|call| &call.argument);
    let needed = columns_of(keys.clone().chain(arguments));
    if windows.has_panes() && needed.iter().all(|at| *at < start) {
        settings.panes =
            Some(PaneSettings { time, windows, keys: keys.cloned().collect(), needed });
        return (input, settings);
    }
    // Late rows need all columns, and are only known after their times have become local.
    let needed = windows.zone.is_none().then_some(needed);
    (Box::new(Plan::Windows { input, time, windows, needed }), settings)
}

/// Windows share the values of `DISTINCT` if their ends determine their other columns, of which the first is at `start`.
fn distinct_settings(plan: &Plan, keys: &[Expression], start: Option<usize>) -> DistinctSettings {
    match (plan, start) {
        (Plan::Filter { input, .. }, _) => distinct_settings(input, keys, start),
        (Plan::Windows { windows, .. }, Some(start)) => {
            let is_of_window =
                |key: &Expression| matches!(key.node, Node::Column(at) if start <= at);
            let keys = keys.iter().filter(|key| !is_of_window(key));
            DistinctSettings { keys: keys.cloned().collect(), step: windows.step }
        }
        _ => DistinctSettings { keys: keys.to_vec(), step: 0 },
    }
}

/// The columns that expressions read.
fn columns_of<'a>(expressions: impl Iterator<Item = &'a Expression>) -> Vec<usize> {
    let mut columns = Vec::new();
    for expression in expressions {
        expression.any(&mut |node| {
            columns.extend(if let Node::Column(at) = node { Some(*at) } else { None });
            false
        });
    }
    columns
}

/// The name of a function that is called, in upper case.
fn function_name(code: &Expr) -> Option<String> {
    match code {
        Expr::Function(function) => Some(function.name.to_string().to_uppercase()),
        _ => None,
    }
}
