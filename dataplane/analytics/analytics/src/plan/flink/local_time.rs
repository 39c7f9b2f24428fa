//! `table.local-time-zone`. In UTC, `TIMESTAMP_LTZ` is the same type as `TIMESTAMP`, and nothing here has an effect.

use sqlparser::ast::{CeilFloorKind, DateTimeField};

use super::cast::converted;
use crate::error::SqlError;
use crate::expression::cast::Conversion;
use crate::expression::flink::calendar::LAST_INSTANT_UNTIL;
use crate::expression::{Expression, Node, number};
use crate::operator::local_time::TimeShift;
use crate::operator::window_group::WindowGroups;
use crate::plan::literal::text_literal;
use crate::plan::operation::local;
use crate::plan::{Catalog, Plan};
use crate::rows::Scalar;
use crate::types::{Type, Unit};
use crate::zone::Zone;

impl Catalog {
    /// `TIMESTAMP_LTZ`
    pub(super) fn instant_type(&self) -> Type {
        Type::of_instants(self.zone.as_ref())
    }

    /// Takes the milliseconds of a value as an instant.
    pub(super) fn as_instant(&self, value: Expression) -> Expression {
        Expression { kind: self.instant_type(), ..value }
    }

    /// Notes the time over which a query has windows. Later clauses see only local times, and must know how to read them.
    pub(super) fn add_windows_over(&self, time: &Expression) -> Result<(), SqlError> {
        self.needs_event_time.set(true);
        let is_local = time.kind.zone().is_some();
        match self.has_local_windows.replace(Some(is_local)) == Some(!is_local) {
            false => Ok(()),
            true => Err(SqlError::new(
                "the queries for one table have windows over both TIMESTAMP and TIMESTAMP_LTZ",
            )
            .hint("Give the columns with the event time the same type")),
        }
    }

    /// The zone of `window_start` and `window_end`, if they are local times of instants.
    pub(super) fn window_zone(&self) -> Option<&Zone> {
        self.zone.as_ref().filter(|_| self.has_local_windows.get() == Some(true))
    }

    pub(super) fn window_time_type(&self) -> Type {
        Type::of_instants(self.window_zone())
    }

    /// The last millisecond of the window that ends at `end`.
    pub(super) fn window_time(&self, end: Expression) -> Expression {
        let interval = Type::Interval { first: Unit::Second, last: Unit::Second };
        let one = Expression::literal(interval, Scalar::Long(1));
        let last = Expression::call(&number::SUBTRACT, vec![end, one], Type::Timestamp);
        let Some(zone) = self.window_zone() else { return last };
        let values = vec![last, text_literal(zone.name())];
        Expression::call(&LAST_INSTANT_UNTIL, values, self.window_time_type())
    }

    /// Plans the groups of windows.
    pub(super) fn in_window_zone(&self, input: Box<Plan>, mut settings: WindowGroups) -> Plan {
        let Some(zone) = self.window_zone() else { return Plan::GroupWindows { input, settings } };
        let arguments = settings.calls.iter_mut().map(|call| &mut call.argument);
        for value in arguments.chain(&mut settings.keys) {
            *value = value.rewrite(&mut |part| {
                let time = || converted(Expression::rowtime(), &part.kind, Conversion::Flink);
                (part.node == Node::Rowtime).then(time)
            });
        }
        let input = Box::new(Plan::Shift { input, shift: TimeShift::ToLocal(zone.clone()) });
        let input = Box::new(Plan::GroupWindows { input, settings });
        Plan::Shift { input, shift: TimeShift::ToInstant(zone.clone()) }
    }

    /// Sessions are found among instants. This converts their starts and ends, which are the columns from `start` on.
    pub(super) fn with_local_sessions(&self, plan: Plan, kinds: &[&Type], start: usize) -> Plan {
        if self.window_zone().is_none() {
            return plan;
        }
        let mut columns = Expression::columns(kinds.iter().copied());
        for column in &mut columns[start..start + 2] {
            *column = local(self.as_instant(column.clone()));
        }
        Plan::Project { input: Box::new(plan), columns, time: None }
    }
}

/// Rounds a time as clocks show it.
pub(super) fn round_locally(
    time: Expression,
    field: &CeilFloorKind,
    round: impl FnOnce(Expression) -> Result<Expression, SqlError>,
) -> Result<Expression, SqlError> {
    use DateTimeField::{Hour, Millisecond, Minute, Second};
    let (Some(_), kind) = (time.kind.zone(), time.kind.clone()) else { return round(time) };
    let rounded = round(local(time.clone()))?;
    let CeilFloorKind::DateTimeField(Hour | Minute | Second | Millisecond) = field else {
        return Ok(converted(rounded, &kind, Conversion::Flink));
    };
    // The same offset keeps apart the two hours that clocks show alike.
    let change =
        Expression::call(&number::SUBTRACT, vec![rounded, local(time.clone())], Type::BigInt);
    Ok(Expression::call(&number::ADD, vec![time, change], kind))
}
