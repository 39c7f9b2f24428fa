//! Results that change. Filters and calculations can follow the clause that changes them, and then a table that takes
//! retractions.

use super::{PartitionKey, TableSink};
use crate::error::{NEEDS_FLINK, SqlError};
use crate::expression::Expression;
use crate::plan::literal::boolean_literal;
use crate::plan::scope::{ColumnRole, KeyPart, Scope, ScopeColumn};
use crate::plan::{Catalog, Plan, PlannedPump};
use crate::relation::{Column, Relation};
use crate::types::Type;

/// The changes of the rows of one `SELECT`.
pub(super) struct ChangeSource {
    /// The clause that makes them.
    pub(super) clause: String,
    /// The position of the column for retractions.
    pub(super) column: usize,
    /// The key of the changes. `None` if the columns of the input have its parts.
    pub(super) keys: Option<Vec<Expression>>,
}

impl ChangeSource {
    /// The changes of the source of a `SELECT`.
    pub(super) fn of_input(scope: &Scope) -> Option<ChangeSource> {
        let columns = &scope.sources.first()?.columns;
        let clause = retraction_column(columns)?.column.name.clone();
        Some(ChangeSource { clause, column: columns.len() - 1, keys: None })
    }

    /// The last column of the results, and its value.
    pub(super) fn result_column(self) -> (ScopeColumn, Expression) {
        let column = Column { is_hidden: true, ..Column::new(self.clause, Type::Boolean) };
        let value = Expression::column(self.column, Type::Boolean);
        (ScopeColumn { role: ColumnRole::IsRetraction, ..column.into() }, value)
    }
}

pub(in crate::plan) fn retraction_column(columns: &[ScopeColumn]) -> Option<&ScopeColumn> {
    columns.last().filter(|it| it.role == ColumnRole::IsRetraction)
}

/// Refuses changes as the input of a clause.
pub(in crate::plan) fn check_no_changes(
    columns: &[ScopeColumn],
    clause: &str,
) -> Result<(), SqlError> {
    retraction_column(columns).map_or(Ok(()), |it| {
        let message =
            format!("the results of {} change, and {clause} cannot read changes", it.column.name);
        Err(SqlError::new(message).hint(format!("Use a window in the inner query. {NEEDS_FLINK}")))
    })
}

pub(super) fn key_part(keys: &[Expression], value: &Expression) -> Option<KeyPart> {
    keys.iter().position(|key| key == value).map(|position| KeyPart { position, count: keys.len() })
}

/// The changes that a query writes to its table.
#[derive(Debug)]
pub(in crate::plan) struct WrittenChanges {
    pub(in crate::plan) clause: String,
    /// The columns of the table that have the key of the changes, or a part of it.
    pub(in crate::plan) key: Vec<usize>,
}

impl Catalog {
    /// The time to live of the state of a clause.
    pub(super) fn state_ttl(&self) -> Option<i64> {
        // With event time, rows no longer have the time of their arrival.
        if self.is_by_event_time() {
            self.warn_of_unused_ttl("queries that use event time");
            return None;
        }
        self.ttl_millis
    }

    pub(super) fn warn_of_unused_ttl(&self, place: &str) {
        if self.ttl_millis.is_some() {
            self.warn(format!("table.exec.state.ttl has no effect on {place}"));
        }
    }
}

/// Lets a table take the changes of its queries. `key` has the columns of its `PRIMARY KEY`.
pub(super) fn connect(
    sink: &mut TableSink,
    relation: &mut Relation,
    pumps: &mut [PlannedPump],
    key: Vec<usize>,
) -> Result<(), SqlError> {
    let Some(changes) = pumps.iter().find_map(|pump| pump.changes.as_ref()) else { return Ok(()) };
    if sink.connector.is_some() && !sink.writer.is_changelog {
        return Err(SqlError::new(format!(
            "the results of {} change, and the table {} can only append",
            changes.clause, sink.name
        ))
        .hint("Write 'format' = 'debezium-json' for the table, or use a window"));
    }
    // A row and its retraction must go to the same shard.
    if sink.key == PartitionKey::Id {
        let positions = if key.is_empty() { changes.key.clone() } else { key };
        sink.key = PartitionKey::Columns { positions, delimiter: "|".to_owned() };
    }
    sink.changing_clause = Some(changes.clause.clone());
    relation
        .columns
        .push(Column { is_hidden: true, ..Column::new(&changes.clause, Type::Boolean) });
    for pump in pumps.iter_mut().filter(|pump| pump.changes.is_none()) {
        if let Plan::Project { columns, .. } = &mut pump.plan {
            columns.push(boolean_literal(false));
        }
    }
    Ok(())
}
