//! `ORDER BY event time WITHIN interval`: puts rows that arrive late in the order of their event time.

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::{Array, BooleanArray, Int64Array};

use super::event_time::EventTime;
use super::waiting_events::WaitingEvents;
use super::{Operator, Output, ValidParts};
use crate::expression::{Expression, Fault};
use crate::rows::Rows;
use crate::state::{StatePart, StateResult, StateStorage};

/// The event time becomes the time of the rows. The time that they had before is the last column.
pub(crate) struct Reorder {
    time: Expression,
    /// The longest delay of a row.
    delay: i64,
    waiting: WaitingEvents,
    reached: EventTime,
}

impl Reorder {
    pub(crate) fn new(time: &Expression, delay: i64, storage: &StateStorage) -> Reorder {
        let (waiting, reached) = (WaitingEvents::new(false, storage), EventTime::new(0));
        Reorder { time: time.clone(), delay, waiting, reached }
    }
}

impl Operator for Reorder {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, times)) = parts.next(out, |rows| self.time.array(rows)) {
            let times: Int64Array = times.as_primitive().clone();
            let reached = &mut self.reached;
            let mut fits = Vec::with_capacity(rows.len());
            for row in 0..rows.len() {
                let now = rows.times.value(row);
                let start = reached.at(now).map_or(i64::MIN, |it| it.saturating_sub(self.delay));
                // Rows without a time have no place in the order.
                let event = times.is_valid(row).then(|| times.value(row));
                fits.push(event.is_some_and(|event| start <= event));
                match event {
                    Some(event) if start <= event => reached.add(event, now),
                    Some(_) => {
                        let why = "the row comes later than ORDER BY … WITHIN allows";
                        out.fail(now, Fault::new(why));
                    }
                    None => {}
                }
            }
            let mut columns = rows.columns;
            columns.push(Arc::new(rows.times));
            self.waiting.add(Rows { times, columns }.filter(&BooleanArray::from(fits)));
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        let limit = self.reached.bound(bound).saturating_sub(self.delay);
        self.waiting.emit_before(limit, out).map(|()| limit)
    }

    fn due(&self, bound: i64) -> Option<i64> {
        let rows =
            self.waiting.due().and_then(|it| self.reached.reaches(it.saturating_add(self.delay)));
        rows.or(self.reached.jump_after(bound))
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.reached, &mut self.waiting]
    }
}
