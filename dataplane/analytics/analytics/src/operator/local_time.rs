//! Windows over `TIMESTAMP_LTZ` begin and end at local times. The operator that groups them runs between two of these.

use super::{Operator, Output};
use crate::rows::Rows;
use crate::state::StateResult;
use crate::zone::Zone;

/// Converts the times of rows, and keeps their order.
#[derive(Clone, Debug)]
pub(crate) enum TimeShift {
    ToLocal(Zone),
    ToInstant(Zone),
}

impl TimeShift {
    fn shifted(&self, time: i64) -> i64 {
        match self {
            TimeShift::ToLocal(zone) => zone.earliest_local_from(time),
            TimeShift::ToInstant(zone) => zone.last_instant_until(time),
        }
    }
}

impl Operator for TimeShift {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut times = Vec::with_capacity(rows.len());
        for same in rows.times.values().chunk_by(i64::eq) {
            times.extend(std::iter::repeat_n(self.shifted(same[0]), same.len()));
        }
        out.push(Rows { times: times.into(), columns: rows.columns })
    }

    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        // No row has come yet.
        Ok(if bound == i64::MIN { bound } else { self.shifted(bound) })
    }
}
