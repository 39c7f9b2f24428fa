//! Plans `FROM`: streams, tables, queries, functions and joins.

use sqlparser::ast::WindowSpec;

use super::bind::{Binder, start};
use super::flink::check_no_changes;
use super::join_condition::{Side, Split, all};
use super::operation::either;
use super::scope::{Scope, ScopeColumn, ScopeSource};
use super::select::Planned;
use super::{Catalog, Plan};
use crate::error::SqlError;
use crate::expression::{Expression, Node, compare, number};
use crate::operator::join::{JoinResults, JoinSide};
use crate::operator::over::Extent;
use crate::rows::Scalar;
use crate::sql::{Alias, Dialect, JoinCondition, JoinKind, Name, Select, Source, SourceWindow};
use crate::types::{Type, Unit};

/// Windows that end when a key has no rows for some time.
#[derive(Clone, Debug)]
pub(super) struct PlannedSession {
    pub(super) time: Expression,
    pub(super) gap: i64,
    /// The columns of `PARTITION BY`. `None` for all keys of GROUP BY.
    pub(super) partition: Option<Vec<Expression>>,
}

pub(super) struct PlannedSource {
    /// `None` for a reference table.
    pub(super) plan: Option<Plan>,
    /// The position of a reference table among the relations.
    table: usize,
    pub(super) sources: Vec<ScopeSource>,
    /// The types of the columns in the rows.
    pub(super) kinds: Vec<Type>,
    /// The window in a join.
    window: Extent,
    /// For a join: the columns with the times of its sources, and their windows.
    limits: Vec<(usize, Extent)>,
    /// The sessions of Flink SQL into which GROUP BY divides the rows.
    pub(super) session: Option<PlannedSession>,
}

impl PlannedSource {
    pub(super) fn check_no_changes(&self, clause: &str) -> Result<(), SqlError> {
        self.sources.iter().try_for_each(|source| check_no_changes(&source.columns, clause))
    }
}

impl Catalog {
    /// Returns the plan, its scope, and the number of columns of its rows.
    pub(super) fn from(&self, select: &Select) -> Result<(Plan, Scope, usize), SqlError> {
        let part = self.part(&select.from, &select.windows)?;
        let plan = part.plan.ok_or_else(|| {
            SqlError::new("a query cannot read only a reference table")
                .at(select.span)
                .hint("Join a stream with the table")
        })?;
        Ok((plan, Scope { dialect: self.dialect, sources: part.sources }, part.kinds.len()))
    }

    pub(super) fn part(
        &self,
        source: &Source,
        windows: &[(Name, WindowSpec)],
    ) -> Result<PlannedSource, SqlError> {
        match source {
            Source::Relation { name, window, alias } => {
                let at = self.find(name)?;
                if let Some(scan) = self.scans.get(at) {
                    let (plan, columns) = self.scan(scan, at);
                    let mut part = single(Some(plan), columns);
                    part.sources[0].alias = Some(name.text.clone());
                    part.sources[0].relation = Some(name.text.clone());
                    rename(&mut part, alias.as_ref())?;
                    return Ok(part);
                }
                let columns = self.relations[at].columns.iter().cloned().map(ScopeColumn::from);
                let is_table = self.tables.contains(&at);
                let mut part = single((!is_table).then_some(Plan::Relation(at)), columns.collect());
                part.table = at;
                let are_renamed = alias.as_ref().is_some_and(|alias| alias.columns.is_some());
                let members = self.single.add_read(at);
                for (column, member) in part.sources[0].columns.iter_mut().zip(members) {
                    // New names are assigned by position, so no column may be left out.
                    member.is_used.update(|it| it || are_renamed && !column.column.is_hidden);
                    column.member = Some(member);
                }
                part.sources[0].alias = Some(name.text.clone());
                part.sources[0].relation = Some(name.text.clone());
                rename(&mut part, alias.as_ref())?;
                part.window = match window {
                    Some(window) => self.join_window(window, windows, name)?,
                    None => Extent::Millis(0),
                };
                Ok(part)
            }
            Source::Query { query, alias } => {
                let Planned { plan, columns, .. } = self.subquery(query)?;
                let mut part = single(Some(plan), columns);
                rename(&mut part, alias.as_ref())?;
                Ok(part)
            }
            Source::Function { name, cursor, arguments, alias } => {
                let (plan, columns) = self.table_function(name, self.query(cursor)?, arguments)?;
                let mut part = single(Some(plan), columns);
                rename(&mut part, alias.as_ref())?;
                Ok(part)
            }
            Source::Windows(windowed) => {
                let mut part = self.windowed(windowed)?;
                rename(&mut part, windowed.alias.as_ref())?;
                Ok(part)
            }
            Source::Matches(clause) => {
                let mut part = self.matches(clause)?;
                rename(&mut part, clause.alias.as_ref())?;
                Ok(part)
            }
            Source::Unnest { value, .. } => {
                Err(SqlError::new("UNNEST must be on the right side of a join")
                    .at(start(value))
                    .hint("Write FROM table CROSS JOIN UNNEST(column) AS t (element)"))
            }
            Source::Join { left, right, kind, condition }
                if let Source::Unnest { value, alias } = &**right =>
            {
                let left = self.part(left, windows)?;
                left.check_no_changes("UNNEST")?;
                self.unnest(left, (value, alias.as_ref()), *kind, condition)
            }
            Source::Join { left, right, kind, condition } => {
                let side = |source: &Source| match source {
                    Source::Relation { name, .. } if let Err(error) = self.find(name) => {
                        Err(error.of_missing_table())
                    }
                    source => self.part(source, windows),
                };
                let (right, time) = match &**right {
                    Source::AsOf { source, time } => (&**source, Some(time)),
                    source => (source, None),
                };
                let (left, right) = (side(left)?, side(right)?);
                left.check_no_changes("a join")?;
                // A reference table has only its current rows.
                if let Some(time) = time.filter(|_| right.plan.is_some()) {
                    return self.temporal_join(left, right, time, *kind, condition);
                }
                right.check_no_changes("a join")?;
                self.join(left, right, *kind, condition)
            }
            Source::Tested { source, test } => self.semi_join(self.part(source, windows)?, test),
            Source::AsOf { source, time } => match self.part(source, windows)? {
                table if table.plan.is_none() => Ok(table),
                _ => {
                    Err(SqlError::new("FOR SYSTEM_TIME AS OF must be on the right side of a join")
                        .at(start(time)))
                }
            },
        }
    }

    fn join_window(
        &self,
        window: &SourceWindow,
        windows: &[(Name, WindowSpec)],
        source: &Name,
    ) -> Result<Extent, SqlError> {
        let scope = Scope { dialect: self.dialect, sources: Vec::new() };
        let written = match window {
            SourceWindow::Inline(written) => written,
            SourceWindow::Named(name) => {
                let named = windows.iter().find(|(known, _)| known.text == name.text);
                let missing = || SqlError::new(format!("there is no window {}", name.text));
                &named.ok_or_else(|| missing().at(name.span))?.1
            }
        };
        if !written.partition_by.is_empty() {
            return Err(
                SqlError::new("the window of a join cannot have PARTITION BY").at(source.span)
            );
        }
        let frame = Binder::new(self, &scope, windows).frame(written);
        Ok(frame.map_err(|error| error.at(source.span))?.extent)
    }

    fn join(
        &self,
        mut left: PlannedSource,
        mut right: PlannedSource,
        kind: JoinKind,
        condition: &JoinCondition,
    ) -> Result<PlannedSource, SqlError> {
        match (left.plan.take(), right.plan.take()) {
            (Some(left_plan), Some(right_plan)) if self.dialect == Dialect::Flink => {
                self.flink_join([left_plan, right_plan], left, right, kind, condition)
            }
            (Some(left_plan), Some(right_plan)) => {
                self.join_streams([left_plan, right_plan], left, right, kind, condition)
            }
            (Some(plan), None) if matches!(kind, JoinKind::Inner | JoinKind::Left) => {
                self.look_up(plan, left, right, kind != JoinKind::Inner, condition)
            }
            (None, Some(plan)) if matches!(kind, JoinKind::Inner | JoinKind::Right) => {
                let mut joined =
                    self.look_up(plan, right, left, kind != JoinKind::Inner, condition)?;
                // The columns of `*` are in the order of the code.
                joined.sources.rotate_right(1);
                Ok(joined)
            }
            (None, None) => Err(SqlError::new("two reference tables cannot be joined")),
            _ => Err(SqlError::new(
                "an outer join cannot keep the unmatched rows of a reference table",
            )
            .hint("Write JOIN, or LEFT JOIN with the stream on the left")),
        }
    }

    /// Joins a stream with the reference table.
    fn look_up(
        &self,
        plan: Plan,
        stream: PlannedSource,
        table: PlannedSource,
        is_outer: bool,
        condition: &JoinCondition,
    ) -> Result<PlannedSource, SqlError> {
        let width = stream.kinds.len();
        let mut sources = stream.sources;
        sources.extend(table.sources.into_iter().map(|source| ScopeSource {
            first: source.first + width,
            rowtime: None,
            ..source
        }));
        let mut scope = Scope { dialect: self.dialect, sources };
        let split = self.split(condition, &mut scope, width, Some(Side::Left), false)?;
        let Split { keys: [keys, table_keys], rest } = split;
        let table_keys = table_keys.iter().map(|key| shifted(key, width, table.kinds.len()));
        let plan = Plan::Lookup {
            input: Box::new(plan),
            table: table.table,
            keys,
            table_keys: table_keys.collect(),
            condition: all(rest),
            is_outer,
        };
        let kinds = [stream.kinds, table.kinds].concat();
        Ok(PlannedSource {
            plan: Some(plan),
            sources: scope.sources,
            kinds,
            table: 0,
            window: stream.window,
            limits: stream.limits,
            session: None,
        })
    }

    /// Joins two streams. The rows have the columns and the time of the left one, and then those of the right one.
    fn join_streams(
        &self,
        inputs: [Plan; 2],
        mut left: PlannedSource,
        mut right: PlannedSource,
        kind: JoinKind,
        condition: &JoinCondition,
    ) -> Result<PlannedSource, SqlError> {
        let (left_width, right_width) = (left.kinds.len(), right.kinds.len());
        let first_right = left_width + 1;
        let place = |source: ScopeSource, first: usize, width: usize, has_time_of_pair: bool| {
            // A source that is itself a join already has its time in a column.
            let time = match source.rowtime {
                Some(Expression { node: Node::Rowtime, .. }) if has_time_of_pair => {
                    Expression::rowtime()
                }
                Some(Expression { node: Node::Column(at), kind }) => {
                    Expression::column(first + at, kind)
                }
                _ => Expression::column(first + width, Type::Timestamp),
            };
            let column = |it: ScopeColumn| ScopeColumn {
                // The time of the source is a column now.
                origin: None,
                merged: it.merged.map(|value| moved(&value, first)),
                is_monotonic: false,
                ..it
            };
            let columns = source.columns.into_iter().map(column).collect();
            ScopeSource { first: source.first + first, rowtime: Some(time), columns, ..source }
        };
        // Without a window, a row meets others only at its own time.
        let [is_current_left, is_current_right] =
            [left.window, right.window].map(|window| window == Extent::Millis(0));
        if self.single.is_bounded && is_current_left && is_current_right {
            self.warn(
                "A join without OVER matches only records of the same millisecond. Write JOIN b OVER (RANGE INTERVAL '1' DAY PRECEDING).".to_owned(),
            );
        }
        let is_current_left = is_current_left && matches!(kind, JoinKind::Inner | JoinKind::Left);
        let is_current_right =
            is_current_right && matches!(kind, JoinKind::Inner | JoinKind::Right);
        let lefts = std::mem::take(&mut left.sources).into_iter();
        let lefts = lefts.map(|source| place(source, 0, left_width, is_current_left));
        let rights = std::mem::take(&mut right.sources).into_iter();
        let rights = rights.map(|source| place(source, first_right, right_width, is_current_right));
        let sources = lefts.chain(rights).collect();
        let mut scope = Scope { dialect: self.dialect, sources };
        let keeps_right = [JoinKind::Right, JoinKind::Full].contains(&kind);
        let split = self.split(condition, &mut scope, first_right, None, keeps_right)?;
        let Split { keys: [left_keys, right_keys], mut rest } = split;
        let mut limits = Vec::new();
        for (side, first) in [(&left, 0), (&right, first_right)] {
            if side.limits.is_empty() {
                limits.push((first + side.kinds.len(), side.window));
            }
            for (time, window) in &side.limits {
                let Extent::Millis(length) = window else {
                    return Err(SqlError::new(
                        "a join with a third stream needs time-based windows",
                    )
                    .hint("Write OVER (RANGE INTERVAL '1' MINUTE PRECEDING)"));
                };
                // A pair can meet a row as long as both of its own rows can.
                rest.push(is_current(first + time, *length));
                limits.push((first + time, *window));
            }
        }
        let side = |keys: Vec<Expression>, kinds: &[Type], first, window, is_outer| JoinSide {
            keys: keys.iter().map(|key| shifted(key, first, kinds.len())).collect(),
            window,
            is_outer,
            columns: kinds.iter().chain([&Type::Timestamp]).map(Type::arrow).collect(),
        };
        let keeps_left = [JoinKind::Left, JoinKind::Full].contains(&kind);
        let is_unlimited = |window| matches!(window, Extent::Rows(_));
        if keeps_left && is_unlimited(left.window) || keeps_right && is_unlimited(right.window) {
            return Err(SqlError::new(
                "an outer join needs a time-based window to keep unmatched rows",
            )
            .hint("Write OVER (RANGE INTERVAL '1' MINUTE PRECEDING)"));
        }
        let sides = [
            side(left_keys, &left.kinds, 0, left.window, keeps_left),
            side(right_keys, &right.kinds, first_right, right.window, keeps_right),
        ];
        let plan = Plan::Join {
            inputs: Box::new(inputs),
            sides,
            condition: all(rest),
            results: JoinResults::Pairs,
        };
        let kinds =
            [left.kinds, vec![Type::Timestamp], right.kinds, vec![Type::Timestamp]].concat();
        let lengths = limits.iter().map(|(_, window)| match window {
            Extent::Millis(length) => *length,
            Extent::Rows(_) | Extent::Unlimited => 0,
        });
        let window = Extent::Millis(lengths.min().unwrap_or(0));
        let (plan, sources) = (Some(plan), scope.sources);
        Ok(PlannedSource { plan, sources, kinds, table: 0, window, limits, session: None })
    }
}

/// The same expression after its columns moved to the right.
pub(super) fn moved(value: &Expression, by: usize) -> Expression {
    value.rewrite(&mut |part| match part.node {
        Node::Column(at) => Some(Expression::column(by + at, part.kind.clone())),
        _ => None,
    })
}

/// True while the time in a column is at most `length` before that of the row.
fn is_current(time: usize, length: i64) -> Expression {
    let interval = Type::Interval { first: Unit::Second, last: Unit::Second };
    let length = Expression::literal(interval, Scalar::Long(length));
    let start = vec![Expression::rowtime(), length];
    let start = Expression::call(&number::SUBTRACT, start, Type::Timestamp);
    let sides = vec![start, Expression::column(time, Type::Timestamp)];
    let is_current = Expression::call(&compare::LESS_OR_EQUAL, sides, Type::Boolean);
    // A side without a match has no time.
    let time = vec![Expression::column(time, Type::Timestamp)];
    either(Expression::call(&compare::IS_NULL, time, Type::Boolean), is_current)
}

/// Expresses a value in the columns of its own side, which begin at `first`. The column behind them is the time.
pub(super) fn shifted(value: &Expression, first: usize, width: usize) -> Expression {
    value.rewrite(&mut |part| match part.node {
        Node::Column(at) if at == first + width => Some(Expression::rowtime()),
        Node::Column(at) => Some(Expression::column(at - first, part.kind.clone())),
        _ => None,
    })
}

pub(super) fn single(plan: Option<Plan>, columns: Vec<ScopeColumn>) -> PlannedSource {
    let kinds = columns.iter().map(|it| it.column.kind.clone()).collect();
    PlannedSource {
        plan,
        sources: vec![ScopeSource::new(None, columns, 0)],
        kinds,
        table: 0,
        window: Extent::Millis(0),
        limits: Vec::new(),
        session: None,
    }
}

/// Gives a source its alias, and new names to its columns.
pub(super) fn rename(part: &mut PlannedSource, alias: Option<&Alias>) -> Result<(), SqlError> {
    let (Some(Alias { name, columns }), Some(source)) = (alias, part.sources.first_mut()) else {
        return Ok(());
    };
    source.alias = Some(name.text.clone());
    let Some(names) = columns else { return Ok(()) };
    if let Some(name) = names.iter().find(|name| name.text == "ROWTIME") {
        return Err(SqlError::new("a column cannot be renamed to ROWTIME").at(name.span));
    }
    let visible = source.columns.iter_mut().filter(|it| !it.column.is_hidden);
    let visible: Vec<&mut ScopeColumn> = visible.collect();
    if visible.len() != names.len() {
        let message = format!(
            "the list after {} has {} names, and the source has {} columns",
            name.text,
            names.len(),
            visible.len()
        );
        return Err(SqlError::new(message).at(name.span));
    }
    visible.into_iter().zip(names).for_each(|(it, name)| it.column.name.clone_from(&name.text));
    Ok(())
}
