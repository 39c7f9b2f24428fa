//! Puts rows in the order of their event time.

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, BooleanArray, Int64Array};

use super::waiting_events::WaitingEvents;
use super::{Operator, Output, RowFault, ValidParts};
use crate::expression::Expression;
use crate::output::OutputFormat;
use crate::relation::Relation;
use crate::rows::Rows;
use crate::state::{StatePart, StateResult, StateStorage};
use crate::time::timestamp_text;

/// How rows are reported that come after their results.
#[derive(Clone, Debug)]
pub(crate) struct LateRows {
    /// The columns that are shown, and their positions.
    pub(crate) relation: Relation,
    pub(crate) positions: Vec<usize>,
    /// The position of a column that is false for all windows of a row except its last one. The row is late after that.
    pub(crate) is_last: Option<usize>,
}

impl LateRows {
    /// Reports a row that came when no further row before `bound` was expected.
    pub(super) fn report(&self, rows: &Rows, row: usize, bound: i64, out: &mut dyn Output) {
        let is_last = self.is_last.is_none_or(|at| rows.columns[at].as_boolean().value(row));
        if !is_last {
            return;
        }
        let columns = self.positions.iter().map(|at| rows.columns[*at].clone()).collect();
        let shown = Rows { times: rows.times.clone(), columns };
        out.report(RowFault {
            time: bound,
            message: format!(
                "the row came too late: the results until {} were complete",
                timestamp_text(bound)
            ),
            late: Some(self.relation.record(&shown, row, OutputFormat::Json)),
        });
    }
}

/// The event time becomes the time of the rows.
pub(crate) struct InOrder {
    time: Expression,
    /// `None` for a join, which still takes late rows, as those that came just now.
    late: Option<LateRows>,
    waiting: WaitingEvents,
}

impl InOrder {
    /// With `keeps_peers`, rows of the same time are returned in one batch.
    pub(crate) fn new(
        time: &Expression,
        late: Option<&LateRows>,
        keeps_peers: bool,
        storage: &StateStorage,
    ) -> InOrder {
        InOrder {
            time: time.clone(),
            late: late.cloned(),
            waiting: WaitingEvents::new(keeps_peers, storage),
        }
    }
}

impl Operator for InOrder {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, times)) = parts.next(out, |rows| self.time.array(rows)) {
            let times: Int64Array = times.as_primitive::<Int64Type>().clone();
            let Some(late) = &self.late else {
                let times = times.iter().zip(rows.times.values());
                let times = times.map(|(time, bound)| time.unwrap_or(*bound).max(*bound));
                self.waiting.add(Rows { times: times.collect(), columns: rows.columns });
                continue;
            };
            let is_in_time = |row: usize| {
                let bound = rows.times.value(row);
                let is_in_time = times.is_valid(row) && bound <= times.value(row);
                if !is_in_time {
                    late.report(&rows, row, bound, out);
                }
                is_in_time
            };
            let fits: Vec<bool> = (0..rows.len()).map(is_in_time).collect();
            self.waiting
                .add(Rows { times, columns: rows.columns }.filter(&BooleanArray::from(fits)));
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.waiting.emit_before(bound, out).map(|()| bound)
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.waiting.due()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.waiting]
    }
}
