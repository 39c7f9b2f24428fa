//! The windows of `OVER` in Flink SQL, and the functions that number rows.

use sqlparser::ast::{WindowFrameBound, WindowSpec, WindowType};

use super::select::order_key;
use super::window::check_time;
use crate::aggregate::{Aggregate, AggregateCall};
use crate::error::SqlError;
use crate::expression::{Expression, Node, number};
use crate::operator::number::Numbering;
use crate::operator::over::{Extent, Frame, Position, WindowFunction};
use crate::plan::bind::{Binder, start};
use crate::plan::literal::{long, null};
use crate::plan::scope::ColumnRole;
use crate::plan::window_call::is_range;
use crate::rows::Scalar;
use crate::types::Type;

impl Binder<'_> {
    /// `ROW_NUMBER() OVER (PARTITION BY … ORDER BY …)`
    pub(super) fn row_number(&mut self, window: &WindowType) -> Result<Expression, SqlError> {
        let written = self.written_window(window)?;
        let partition = written.partition_by.iter().map(|key| self.only(key, "PARTITION BY"));
        let partition = partition.collect::<Result<Vec<Expression>, SqlError>>()?;
        let order = written.order_by.iter().map(|key| order_key(key, self));
        let order = order.collect::<Result<Vec<_>, SqlError>>()?;
        let is_end = |key: &&Expression| matches!(key.node, Node::Column(at) if self.scope.role(at) == ColumnRole::WindowEnd);
        if let Some(end) = partition.iter().find(is_end).cloned() {
            return self.numbered(Numbering { partition, order, number_max: None }, Some(end));
        }
        let is_time = |key| match check_time(key, self.scope) {
            Err(error) if error.depends_on_time_mode() => {
                match self.catalog.is_arrival_beside_event_time(key, self.scope) {
                    true => Ok(true),
                    false => Err(error),
                }
            }
            checked => Ok(checked.is_ok()),
        };
        let is_by_time =
            matches!(order.as_slice(), [(key, options)] if !options.descending && is_time(key)?);
        if !is_by_time {
            if order.is_empty() {
                return Err(SqlError::new("ROW_NUMBER needs ORDER BY"));
            }
            return self.numbered(Numbering { partition, order, number_max: None }, None);
        }
        // The number of the rows so far.
        let frame = Frame { partition, extent: Extent::Unlimited, has_peers: false };
        self.order_by_time(&order[0].0)?;
        Ok(self.count_over(Aggregate::CountAll, null(), frame))
    }

    /// `RANK()` and `DENSE_RANK()`, in the order of time.
    pub(super) fn rank(&mut self, name: &str, window: &WindowType) -> Result<Expression, SqlError> {
        let (partition, time) = self.in_time_order(&self.written_window(window)?).map_err(|error| {
            error.hint(format!("As in Flink, {name} only follows the event time. For the top rows in another order, use ROW_NUMBER"))
        })?;
        let frame = |extent| Frame { partition: partition.clone(), extent, has_peers: false };
        if name == "DENSE_RANK" {
            return Ok(self.count_over(Aggregate::CountTimes, time, frame(Extent::Unlimited)));
        }
        let counts = [Extent::Unlimited, Extent::Millis(0)]
            .map(|extent| self.count_over(Aggregate::CountAll, null(), frame(extent)));
        let earlier = Expression::call(&number::SUBTRACT, counts.into(), Type::BigInt);
        Ok(Expression::call(&number::ADD, vec![earlier, long(1)], Type::BigInt))
    }

    fn count_over(
        &mut self,
        function: Aggregate,
        argument: Expression,
        frame: Frame,
    ) -> Expression {
        let kind = Type::BigInt;
        let call =
            AggregateCall { function, argument, ignores_nulls: true, is_distinct: false, kind };
        self.add_window_call(WindowFunction::Aggregate(call), Type::BigInt, frame)
    }

    /// The number of a row within the window that ends at `end`, or among all rows so far.
    fn numbered(
        &mut self,
        numbering: Numbering,
        end: Option<Expression>,
    ) -> Result<Expression, SqlError> {
        if self.flink.numbering.as_ref().is_some_and(|(known, _)| *known != numbering) {
            return Err(SqlError::new(
                "all ROW_NUMBER calls of a SELECT must have the same OVER clause",
            )
            .hint("Calculate the other number in a subquery"));
        }
        self.flink.numbering = Some((numbering, end));
        Ok(Expression { node: Node::Window(0), kind: Type::BigInt })
    }

    /// The window with the clauses of the named windows that it extends.
    fn written_window(&self, window: &WindowType) -> Result<WindowSpec, SqlError> {
        let mut whole = match window {
            WindowType::WindowSpec(written) => written.clone(),
            WindowType::NamedWindow(name) => self.named_window(name)?.clone(),
        };
        for _ in 0..=self.named_windows.len() {
            let Some(name) = &whole.window_name else { return Ok(whole) };
            let mut base = self.named_window(name)?.clone();
            if !whole.partition_by.is_empty()
                || (!whole.order_by.is_empty() && !base.order_by.is_empty())
                || (whole.window_frame.is_some() && base.window_frame.is_some())
            {
                return Err(SqlError::new(format!("a window cannot replace a clause of {name}"))
                    .at(name.span)
                    .hint("Write the whole window in the parentheses"));
            }
            base.order_by.extend(whole.order_by);
            whole = WindowSpec { window_frame: whole.window_frame.or(base.window_frame), ..base };
        }
        Err(SqlError::new("a window cannot extend itself"))
    }

    fn order_by_time(&mut self, time: &Expression) -> Result<(), SqlError> {
        match &self.flink.time {
            Some(known) if known != time => Err(SqlError::new(
                "all OVER windows of a SELECT must be ordered by the same time column",
            )),
            _ => {
                self.flink.time = Some(time.clone());
                Ok(())
            }
        }
    }

    /// The keys and the time of a window, which must be in the order of the event time.
    fn in_time_order(
        &mut self,
        written: &WindowSpec,
    ) -> Result<(Vec<Expression>, Expression), SqlError> {
        let partition = written.partition_by.iter().map(|key| self.only(key, "PARTITION BY"));
        let partition = partition.collect::<Result<Vec<Expression>, SqlError>>()?;
        let [key] = written.order_by.as_slice() else {
            return Err(SqlError::new("OVER needs ORDER BY with the event time"));
        };
        let (time, options) = order_key(key, self)?;
        check_time(&time, self.scope).map_err(|error| error.at(start(&key.expr)))?;
        if options.descending {
            return Err(SqlError::new("OVER needs an ascending time").at(start(&key.expr)));
        }
        self.order_by_time(&time)?;
        Ok((partition, time))
    }

    /// A function over the rows of a key until the current one.
    pub(in crate::plan) fn flink_over(
        &mut self,
        function: WindowFunction,
        kind: Type,
        window: &WindowType,
    ) -> Result<Expression, SqlError> {
        let written = self.written_window(window)?;
        let (partition, _) = self.in_time_order(&written)?;
        let (extent, has_peers) = match &function {
            WindowFunction::Value(call) => match call.position {
                Position::Back(count) => (Extent::Rows(count), false),
                _ => (Extent::Unlimited, false),
            },
            _ => self.extent(&written)?,
        };
        Ok(self.add_window_call(function, kind, Frame { partition, extent, has_peers }))
    }

    /// The rows that a function sees, and whether they include later ones of the same time.
    fn extent(&mut self, written: &WindowSpec) -> Result<(Extent, bool), SqlError> {
        let Some(frame) = &written.window_frame else { return Ok((Extent::Unlimited, true)) };
        if !matches!(frame.end_bound, None | Some(WindowFrameBound::CurrentRow)) {
            return Err(SqlError::new("a window frame must end at CURRENT ROW"));
        }
        let is_range = is_range(frame.units)?;
        let length = match &frame.start_bound {
            WindowFrameBound::CurrentRow => 0,
            WindowFrameBound::Preceding(None) => return Ok((Extent::Unlimited, is_range)),
            WindowFrameBound::Preceding(Some(length)) => {
                let value = self.only(length, "a window")?;
                match (&value.kind, &value.node) {
                    (Type::Interval { .. }, Node::Literal(Scalar::Long(length @ 0..)))
                        if is_range =>
                    {
                        *length
                    }
                    (Type::Integer, Node::Literal(Scalar::Long(rows @ 0..))) if !is_range => *rows,
                    _ => {
                        return Err(SqlError::new("a window needs a length")
                            .at(start(length))
                            .hint("Write RANGE BETWEEN INTERVAL '1' MINUTE PRECEDING AND CURRENT ROW, or ROWS BETWEEN 10 PRECEDING AND CURRENT ROW"));
                    }
                }
            }
            WindowFrameBound::Following(_) => {
                return Err(SqlError::new("a window frame cannot begin with FOLLOWING"));
            }
        };
        match is_range {
            true => Ok((Extent::Millis(length), true)),
            false => Ok((Extent::Rows(usize::try_from(length).unwrap_or(usize::MAX)), false)),
        }
    }
}
