//! Plans functions over sliding windows: `function OVER window`.

use sqlparser::ast::{Ident, WindowFrameBound, WindowFrameUnits, WindowSpec, WindowType};

use super::bind::Binder;
use super::operation::{ArgumentKind, argument, convert};
use crate::aggregate::{Aggregate, AggregateCall};
use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::operator::over::{Extent, Frame, Position, ValueCall, WindowCall, WindowFunction};
use crate::rows::Scalar;
use crate::sql::Dialect;
use crate::sql::dialect::FROM_LAST;
use crate::types::Type;

impl<'a> Binder<'a> {
    pub(super) fn position(
        &mut self,
        name: &str,
        values: Vec<Expression>,
        ignores_nulls: bool,
        window: &WindowType,
    ) -> Result<Expression, SqlError> {
        let mut values = values.into_iter();
        let argument =
            values.next().ok_or_else(|| SqlError::new(format!("{name} needs a value")))?;
        let count = match values.next().map(|count| count.node) {
            None => Some(1),
            Some(Node::Literal(Scalar::Long(count))) => usize::try_from(count).ok(),
            Some(_) => None,
        };
        let position = match (name, count) {
            ("LAG", Some(count)) => Position::Back(count),
            (_, Some(number @ 1..)) => Position::FromFirst(number),
            _ => {
                return Err(SqlError::new(format!(
                    "{name} needs a number of rows as its second argument"
                )));
            }
        };
        let kind = argument.kind.clone();
        let next = values.next();
        let is_from_last = name == "NTH_VALUE"
            && matches!(&next, Some(Expression { node: Node::Literal(Scalar::Text(text)), .. })
                if text == FROM_LAST);
        let (position, next) = match position {
            Position::FromFirst(number) if is_from_last => (Position::FromLast(number), None),
            position => (position, next),
        };
        let default = match next {
            Some(default) if kind.common(&default.kind).is_some() => convert(default, &kind),
            Some(default) => {
                let message =
                    format!("{name} has values of {kind}, and a default of {}", default.kind);
                return Err(SqlError::new(message));
            }
            None => Expression::literal(kind.clone(), Scalar::Null),
        };
        let call = ValueCall { argument, position, default, ignores_nulls };
        self.over(WindowFunction::Value(call), kind, window)
    }

    /// `EXP_AVG(value, interval)`
    pub(super) fn exponential_average(
        &mut self,
        values: &[Expression],
        window: &WindowType,
    ) -> Result<Expression, SqlError> {
        let [number, half_life] = values else {
            return Err(SqlError::new("EXP_AVG takes 2 arguments: a number and an interval"));
        };
        match (&half_life.kind, &half_life.node) {
            (Type::Interval { .. }, Node::Literal(Scalar::Long(half_life @ 1..))) => {
                let call = AggregateCall {
                    function: Aggregate::ExponentialAverage { half_life: *half_life },
                    argument: argument(number.clone(), ArgumentKind::Double)?,
                    ignores_nulls: true,
                    is_distinct: false,
                    kind: Type::Double,
                };
                self.over(WindowFunction::Aggregate(call), Type::Double, window)
            }
            _ => Err(SqlError::new("EXP_AVG needs an interval")
                .hint("For example: EXP_AVG(\"price\", INTERVAL '5' SECOND) OVER …")),
        }
    }

    pub(super) fn over(
        &mut self,
        function: WindowFunction,
        kind: Type,
        window: &WindowType,
    ) -> Result<Expression, SqlError> {
        if self.catalog.dialect == Dialect::Flink {
            return self.flink_over(function, kind, window);
        }
        let frame = match window {
            WindowType::WindowSpec(written) => self.frame(written)?,
            WindowType::NamedWindow(name) => {
                let written = self.named_window(name)?;
                self.frame(written)?
            }
        };
        Ok(self.add_window_call(function, kind, frame))
    }

    pub(super) fn named_window(&self, name: &Ident) -> Result<&'a WindowSpec, SqlError> {
        let name = self.catalog.dialect.name(name);
        let named = self.named_windows.iter().find(|(known, _)| known.text == name.text);
        let missing = || SqlError::new(format!("there is no window {}", name.text)).at(name.span);
        named.map(|(_, written)| written).ok_or_else(missing)
    }

    pub(super) fn add_window_call(
        &mut self,
        function: WindowFunction,
        kind: Type,
        frame: Frame,
    ) -> Expression {
        let at = self.frames.iter().position(|known| *known == frame).unwrap_or_else(|| {
            self.frames.push(frame);
            self.frames.len() - 1
        });
        self.windows.push(WindowCall { function, frame: at, kind: kind.clone() });
        Expression { node: Node::Window(self.windows.len() - 1), kind }
    }

    /// The meaning of a window in parentheses.
    pub(super) fn frame(&mut self, written: &WindowSpec) -> Result<Frame, SqlError> {
        if let Some(name) = &written.window_name {
            return Err(SqlError::new("a window cannot extend another one")
                .at(name.span)
                .hint("Write the whole window in the parentheses"));
        }
        if !written.order_by.is_empty() {
            return Err(SqlError::new(
                "a window cannot have ORDER BY: rows are in the order of time",
            ));
        }
        let keys = written.partition_by.iter().map(|key| self.only(key, "PARTITION BY"));
        let partition = keys.collect::<Result<Vec<Expression>, SqlError>>()?;
        let missing = || {
            SqlError::new("a window needs a length")
                .hint("Write RANGE INTERVAL '1' MINUTE PRECEDING, or ROWS 10 PRECEDING")
        };
        let frame = written.window_frame.as_ref().ok_or_else(missing)?;
        if !matches!(frame.end_bound, None | Some(WindowFrameBound::CurrentRow)) {
            return Err(SqlError::new("a window frame must end at CURRENT ROW"));
        }
        let is_range = is_range(frame.units)?;
        let length = match &frame.start_bound {
            WindowFrameBound::CurrentRow => Some(0),
            WindowFrameBound::Preceding(Some(length)) => {
                let length = self.only(length, "a window")?;
                match (&length.kind, &length.node) {
                    (Type::Interval { .. }, Node::Literal(Scalar::Long(millis))) if is_range => {
                        Some(*millis)
                    }
                    (Type::Integer, Node::Literal(Scalar::Long(rows))) if !is_range => Some(*rows),
                    _ => None,
                }
            }
            _ => return Err(SqlError::new("a window frame must begin with a bounded PRECEDING")),
        };
        let length = length.ok_or_else(missing)?;
        if length < 0 {
            return Err(SqlError::new("the length of a window cannot be negative"));
        }
        let extent = match is_range {
            true => Extent::Millis(length),
            false => Extent::Rows(usize::try_from(length).unwrap_or(usize::MAX)),
        };
        Ok(Frame { partition, extent, has_peers: false })
    }
}

/// True if a frame has a length in time, and false if it has a number of rows.
pub(super) fn is_range(units: WindowFrameUnits) -> Result<bool, SqlError> {
    match units {
        WindowFrameUnits::Range => Ok(true),
        WindowFrameUnits::Rows => Ok(false),
        WindowFrameUnits::Groups => Err(SqlError::new("a window has RANGE or ROWS, not GROUPS")),
    }
}
