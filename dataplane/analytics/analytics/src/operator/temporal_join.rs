//! `JOIN … FOR SYSTEM_TIME AS OF`: adds to each row the version of its key that was valid at its event time.
//!
//! The input has the rows and the versions in the order of their times, the versions first. Each has the columns of both
//! sides, with NULL for the other side.

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, UInt32Array};
use serde::{Deserialize, Serialize};

use super::in_order::LateRows;
use super::keys::Keys;
use super::row_codec::RowCodec;
use super::{Operator, Output, ValidParts};
use crate::expression::Expression;
use crate::rows::{BATCH, Rows};
use crate::state::{Key, KeyedState, StatePart, StateResult, StateStorage, StateValue};
use crate::types::Type;

#[derive(Clone, Debug)]
pub(crate) struct TemporalSettings {
    /// The key of a row or of a version.
    pub(crate) keys: Vec<Expression>,
    /// The positions of the event times of a row and of a version.
    pub(crate) times: [usize; 2],
    /// The types of the columns of a version, which come last.
    pub(crate) version_kinds: Vec<Type>,
    pub(crate) late: LateRows,
}

pub(crate) struct TemporalJoin {
    keys: Keys,
    codec: RowCodec,
    settings: TemporalSettings,
    versions: KeyedState<LatestVersion>,
}

#[derive(Clone, Serialize, Deserialize)]
struct LatestVersion {
    time: i64,
    row: Key,
}

impl StateValue for LatestVersion {
    fn heap_bytes(&self) -> usize {
        self.row.heap_bytes()
    }
}

impl TemporalJoin {
    pub(crate) fn new(settings: &TemporalSettings, storage: &StateStorage) -> TemporalJoin {
        TemporalJoin {
            keys: Keys::new(&settings.keys),
            codec: RowCodec::new(&settings.version_kinds),
            settings: settings.clone(),
            versions: KeyedState::new(storage.appender()),
        }
    }
}

impl Operator for TemporalJoin {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let width = rows.columns.len() - self.settings.version_kinds.len();
        let encode =
            |rows: &Rows| Ok((self.keys.encode(rows)?, self.codec.encode(&rows.columns[width..])?));
        let mut parts = ValidParts::new(rows);
        while let Some((rows, (keys, encoded))) = parts.next(out, encode) {
            let [times, version_times] =
                self.settings.times.map(|at| rows.columns[at].as_primitive::<Int64Type>());
            let (mut positions, mut found, mut bytes) = (Vec::new(), Vec::new(), 0);
            for (row, position) in (0..rows.len()).zip(0_u32..) {
                let key = keys.key(row);
                if version_times.is_valid(row) {
                    let new = LatestVersion {
                        time: version_times.value(row),
                        row: encoded.row(row).data().into(),
                    };
                    self.versions.update(key, |latest| {
                        if latest.as_ref().is_none_or(|latest| latest.time <= new.time) {
                            *latest = Some(new);
                        }
                    })?;
                } else {
                    match self.versions.get(key)?.filter(|_| !keys.has_null(row)) {
                        // The version for this row has been replaced.
                        Some(latest) if times.value(row) < latest.time => {
                            self.settings.late.report(&rows, row, rows.times.value(row), out);
                        }
                        latest => {
                            let version =
                                latest.map_or_else(|| self.codec.nulls.clone(), |it| it.row);
                            bytes += version.len();
                            positions.push(position);
                            found.push(version);
                        }
                    }
                }
                if BATCH.bytes <= bytes || row + 1 == rows.len() {
                    let own =
                        Rows { times: rows.times.clone(), columns: rows.columns[..width].to_vec() };
                    let mut pairs = own.take(&UInt32Array::from(std::mem::take(&mut positions)));
                    pairs.columns.extend(self.codec.decode(&std::mem::take(&mut found))?);
                    bytes = 0;
                    out.push(pairs)?;
                }
            }
        }
        Ok(())
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.versions]
    }
}
