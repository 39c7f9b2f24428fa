//! `TUMBLE`, `HOP`, `CUMULATE` and `SESSION`.

use sqlparser::ast::{Expr, Ident};

use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::operator::in_order::LateRows;
use crate::operator::windows::Windows;
use crate::plan::bind::{Binder, start};
use crate::plan::operation::local;
use crate::plan::scope::{ColumnRole, Scope, ScopeColumn, ScopeSource};
use crate::plan::source::{PlannedSession, PlannedSource};
use crate::plan::{Catalog, Plan};
use crate::relation::{Column, Relation};
use crate::rows::Scalar;
use crate::sql::flink::WindowedSource;
use crate::sql::{Name, Source};
use crate::types::Type;

/// The largest number of windows in which a row can be.
const WINDOWS_MAX: i64 = 10_000;

/// The columns that windows add to rows.
const COLUMNS: [(&str, ColumnRole); 4] = [
    ("window_start", ColumnRole::WindowStart),
    ("window_end", ColumnRole::WindowEnd),
    ("window_time", ColumnRole::WindowTime),
    ("is last window", ColumnRole::IsLastWindow),
];

/// The windows that a function assigns.
pub(super) enum WindowKind {
    Assigned(Windows),
    /// The gap in milliseconds.
    Session(i64),
}

impl Catalog {
    /// The types of the columns that windows add to rows.
    pub(super) fn window_types(&self) -> [Type; 4] {
        [Type::Timestamp, Type::Timestamp, self.window_time_type(), Type::Boolean]
    }

    pub(super) fn window_columns(&self) -> Vec<ScopeColumn> {
        let column = |((name, role), kind): ((&str, ColumnRole), Type)| {
            let is_hidden = role == ColumnRole::IsLastWindow;
            ScopeColumn { role, ..Column { is_hidden, ..Column::new(name, kind) }.into() }
        };
        COLUMNS.into_iter().zip(self.window_types()).map(column).collect()
    }

    /// The start, the end and the time of the window whose columns begin at `first`.
    pub(super) fn window_keys(&self, first: usize) -> [Expression; 3] {
        [0, 1, 2].map(|at| Expression::column(first + at, self.window_types()[at].clone()))
    }

    /// Plans `TABLE(TUMBLE(TABLE source, DESCRIPTOR(time), INTERVAL '1' MINUTE))`.
    pub(in crate::plan) fn windowed(
        &self,
        windowed: &WindowedSource,
    ) -> Result<PlannedSource, SqlError> {
        let WindowedSource { function, source, partition, time, lengths, .. } = windowed;
        let mut part = self.part(source, &[])?;
        part.check_no_changes(&function.text).map_err(|error| error.at(function.span))?;
        let plan = part.plan.take().ok_or_else(|| {
            SqlError::new("a reference table has no event time").at(function.span)
        })?;
        if matches!(source, Source::Join { .. }) || part.session.is_some() {
            return Err(SqlError::new("the input of a window must be a table or a subquery")
                .at(function.span));
        }
        let scope = Scope { dialect: self.dialect, sources: std::mem::take(&mut part.sources) };
        let time = self.time_column(time, &scope)?;
        let lengths: Vec<(Option<&Name>, &Expr)> =
            lengths.iter().map(|(name, length)| (name.as_ref(), length)).collect();
        let kind = self.window_kind(function, &time, &lengths)?;
        let mut binder = Binder::new(self, &scope, &[]);
        let partition = partition.iter().map(|key| binder.only(key, "PARTITION BY"));
        let partition = partition.collect::<Result<Vec<Expression>, SqlError>>()?;
        part.sources = scope.sources;
        // The time of earlier windows is an ordinary column now.
        for column in part.sources.iter_mut().flat_map(|source| &mut source.columns) {
            if column.role != ColumnRole::OtherTime {
                column.role = ColumnRole::Value;
            }
            let is_replaced = COLUMNS.iter().any(|(name, ..)| *name == column.column.name);
            column.column.is_hidden |= is_replaced;
            if is_replaced {
                column.column.name = format!("{} of the source", column.column.name);
            }
        }
        if let Node::Column(at) = time.node
            && let Some(source) = part.sources.first_mut()
            && let Some(column) = source.columns.get_mut(at)
        {
            column.role = ColumnRole::Time;
        }
        let plan = match kind {
            WindowKind::Assigned(windows) => {
                Plan::Windows { input: Box::new(plan), time: local(time), windows, needed: None }
            }
            WindowKind::Session(gap) => {
                part.session = Some(PlannedSession { time, gap, partition: Some(partition) });
                plan
            }
        };
        part.plan = Some(plan);
        let columns = self.window_columns();
        part.kinds.extend(columns.iter().map(|it| it.column.kind.clone()));
        part.sources[0].columns.extend(columns);
        Ok(part)
    }

    /// The column with the event time that `DESCRIPTOR` or an old window function names.
    pub(super) fn time_column(&self, name: &Name, scope: &Scope) -> Result<Expression, SqlError> {
        let identifier =
            Ident { value: name.text.clone(), quote_style: Some('`'), span: name.span };
        let column = scope.resolve(&[identifier])?;
        check_time(&column, scope).map_err(|error| error.at(name.span))?;
        Ok(column)
    }

    /// Finds the windows of a function from its lengths.
    pub(super) fn window_kind(
        &self,
        function: &Name,
        time: &Expression,
        lengths: &[(Option<&Name>, &Expr)],
    ) -> Result<WindowKind, SqlError> {
        self.add_windows_over(time).map_err(|error| error.at(function.span))?;
        let names: &[&str] = match function.text.as_str() {
            "TUMBLE" => &["SIZE", "OFFSET"],
            "HOP" => &["SLIDE", "SIZE", "OFFSET"],
            "CUMULATE" => &["STEP", "SIZE", "OFFSET"],
            _ => &["GAP"],
        };
        let scope = Scope { dialect: self.dialect, sources: Vec::new() };
        let mut found = [None; 3];
        for (at, (name, code)) in lengths.iter().enumerate() {
            let place = match name {
                Some(name) => names.iter().position(|known| name.text.eq_ignore_ascii_case(known)),
                None => Some(at).filter(|at| *at < names.len()),
            };
            let usage = || {
                let names = names.join(", ");
                let message = format!("{} takes the intervals {names}", function.text);
                SqlError::new(message).at(start(code))
            };
            let value = Binder::new(self, &scope, &[]).only(code, &function.text)?;
            let Node::Literal(Scalar::Long(millis)) = value.node else { return Err(usage()) };
            if !matches!(value.kind, Type::Interval { .. }) {
                return Err(usage().hint("Write INTERVAL '1' MINUTE"));
            }
            found[place.ok_or_else(usage)?] = Some(millis);
        }
        let refuse = |what: String| Err(SqlError::new(what).at(function.span));
        let needed = names.iter().take_while(|name| **name != "OFFSET").count();
        if let Some(at) = (0..needed).find(|at| found[*at].is_none_or(|millis| millis < 1)) {
            return refuse(format!("{} needs {}, an interval above 0", function.text, names[at]));
        }
        let length = |at: usize| found[at].unwrap_or(0);
        let (step, size, offset) = match names.len() {
            1 => return Ok(WindowKind::Session(length(0))),
            2 => (length(0), length(0), length(1)),
            _ => (length(0), length(1), length(2)),
        };
        if WINDOWS_MAX < size / step {
            return refuse(format!("a row would be in more than {WINDOWS_MAX} windows"));
        }
        let is_cumulative = function.text == "CUMULATE";
        if is_cumulative && size % step != 0 {
            return refuse("the SIZE of CUMULATE must be a multiple of its STEP".to_owned());
        }
        let zone = time.kind.zone().cloned();
        Ok(WindowKind::Assigned(Windows { step, size, offset, is_cumulative, zone }))
    }
}

/// Refuses an expression that is not an event time.
pub(super) fn check_time(value: &Expression, scope: &Scope) -> Result<(), SqlError> {
    let role = if let Node::Column(at) = value.node { scope.role(at) } else { ColumnRole::Value };
    if [ColumnRole::Time, ColumnRole::WindowTime].contains(&role) {
        return Ok(());
    }
    if role == ColumnRole::OtherTime {
        return Err(mixed_times());
    }
    Err(SqlError::new("a column with the event time is needed here").hint(
        "Declare the event time in CREATE TABLE: WATERMARK FOR time AS time - INTERVAL '5' SECOND. Results of windows have window_time",
    ))
}

pub(super) fn mixed_times() -> SqlError {
    SqlError::new(
        "the queries for one table use both the event time and PROCTIME() for windows or joins",
    )
    .hint("Use one of the two, or write the results of one kind to a table of their own")
    .of_time_mode()
}

/// The position of the first column with a role.
pub(super) fn with_role(sources: &[ScopeSource], role: ColumnRole) -> Option<usize> {
    sources.iter().find_map(|source| {
        source.columns.iter().position(|it| it.role == role).map(|at| source.first + at)
    })
}

/// How rows of these sources are shown if they come too late.
pub(super) fn late_rows(sources: &[ScopeSource]) -> LateRows {
    let all = sources.iter().flat_map(|source| {
        source.columns.iter().enumerate().map(|(at, it)| (source.first + at, it))
    });
    let is_shown = |it: &ScopeColumn| !it.column.is_hidden && !it.is_merged;
    let shown = all.filter(|(_, it)| is_shown(it) && !it.role.is_of_window());
    let (positions, columns) = shown.map(|(at, it)| (at, it.column.clone())).unzip();
    LateRows {
        relation: Relation { name: String::new(), columns },
        positions,
        is_last: with_role(sources, ColumnRole::IsLastWindow),
    }
}
