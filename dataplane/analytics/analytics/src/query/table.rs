//! The results of a query whose groups have no window. New records update them.

use std::collections::BTreeMap;

use arrow_array::cast::AsArray;
use arrow_schema::SortOptions;

use crate::expression::Expression;
use crate::operator::keys::Keys;
use crate::operator::row_codec::RowCodec;
use crate::relation::Relation;
use crate::rows::Rows;
use crate::state::Key;

pub struct UpdatingTable {
    /// `ORDER BY`, and then the keys of the groups.
    order: Keys,
    codec: RowCodec,
    width: usize,
    /// The encoded rows by their encoded order.
    rows: BTreeMap<Key, Key>,
    memory_bytes: usize,
}

impl UpdatingTable {
    pub(super) fn new(result: &Relation, order: &[(Expression, SortOptions)]) -> UpdatingTable {
        let kinds = Vec::from_iter(result.columns.iter().map(|column| column.kind.clone()));
        UpdatingTable {
            order: Keys::ordered(order.iter().cloned()),
            codec: RowCodec::new(&kinds),
            width: kinds.len(),
            rows: BTreeMap::new(),
            memory_bytes: 0,
        }
    }

    /// Applies rows of the engine, whose last column is true for retractions.
    ///
    /// # Errors
    /// The rows are too large. The error is a message for people.
    pub fn apply(&mut self, changes: &Rows) -> Result<(), String> {
        let order = self.order.encode(changes).map_err(|fault| fault.0)?;
        let values = self.codec.encode(&changes.columns[..self.width]).map_err(|fault| fault.0)?;
        let are_retractions = changes.columns[changes.columns.len() - 1].as_boolean();
        for row in 0..changes.len() {
            let (key, value) = (Key::from(order.key(row)), values.row(row).data());
            let bytes = 3 * size_of::<Key>() + key.len() + value.len();
            if are_retractions.value(row) {
                self.memory_bytes -= self.rows.remove(&key).map_or(0, |_| bytes);
            } else {
                self.memory_bytes += bytes;
                self.rows.insert(key, value.into());
            }
        }
        Ok(())
    }

    #[must_use]
    pub fn row_count(&self) -> usize {
        self.rows.len()
    }

    #[must_use]
    pub fn memory_bytes(&self) -> usize {
        self.memory_bytes
    }

    #[must_use]
    pub fn first_rows(&self, count: usize) -> Rows {
        let rows = Vec::from_iter(self.rows.values().take(count).cloned());
        let columns = self.codec.decode(&rows).expect("this codec has encoded them");
        Rows { times: vec![0; rows.len()].into(), columns }
    }
}
