//! Joins a stream with a table that does not change.

use std::collections::HashMap;

use arrow_array::{ArrayRef, UInt32Array};
use arrow_select::take::take;

use super::join::PAIRS_MAX;
use super::keys::Keys;
use super::{Operator, Output, ValidParts};
use crate::expression::{Expression, Fault};
use crate::rows::{BATCH, Rows};
use crate::state::StateResult;

pub(crate) struct Lookup {
    keys: Keys,
    table: Vec<ArrayRef>,
    /// The mean size of a row of the table.
    row_bytes: usize,
    /// The rows of the table for each key.
    index: HashMap<Box<[u8]>, Vec<u32>>,
    /// The remaining condition, for the columns of the stream and the table.
    condition: Option<Expression>,
    /// Rows without a match stay, with NULLs for the table.
    is_outer: bool,
}

impl Lookup {
    pub(crate) fn new(
        keys: &[Expression],
        table_keys: &[Expression],
        table: &Rows,
        condition: Option<&Expression>,
        is_outer: bool,
    ) -> Lookup {
        let mut index: HashMap<Box<[u8]>, Vec<u32>> = HashMap::new();
        let converter = Keys::new(table_keys);
        // The time of a table row has no meaning, so it can be the number of the row.
        let times = (0..).take(table.len()).collect();
        let numbered = Rows { times, columns: table.columns.clone() };
        // A row whose key has no value, or is NULL, matches nothing.
        let ignored: &mut dyn Output = &mut Vec::new();
        let mut parts = ValidParts::new(numbered);
        while let Some((rows, keys)) = parts.next(ignored, |rows| converter.encode(rows)) {
            for row in (0..rows.len()).filter(|row| !keys.has_null(*row)) {
                let number = u32::try_from(rows.times.value(row)).unwrap_or(u32::MAX);
                index.entry(keys.key(row).into()).or_default().push(number);
            }
        }
        let row_bytes = table.bytes() / table.len().max(1);
        let (keys, table) = (Keys::new(keys), table.columns.clone());
        Lookup { keys, table, row_bytes, index, condition: condition.cloned(), is_outer }
    }
}

impl Operator for Lookup {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, keys)) = parts.next(out, |rows| self.keys.encode(rows)) {
            // Each row can meet many rows of the table, and their pairs must fit into memory.
            let pairs_max = self.pairs_max(&rows);
            let (mut start, mut pairs) = (0, 0);
            for row in 0..rows.len() {
                pairs += self.index.get(keys.key(row)).map_or(0, Vec::len);
                if pairs_max <= pairs || row + 1 == rows.len() {
                    self.emit(rows.slice(start, row + 1 - start), out)?;
                    (start, pairs) = (row + 1, 0);
                }
            }
        }
        Ok(())
    }
}

impl Lookup {
    /// The number of pairs with these rows that make a batch.
    fn pairs_max(&self, rows: &Rows) -> usize {
        (BATCH.bytes / (rows.bytes() / rows.len() + self.row_bytes)).clamp(1, PAIRS_MAX)
    }

    fn emit(&self, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, (left, right))) = parts.next(out, |rows| self.join(rows)) {
            let count = self.pairs_max(&rows);
            for (left, right) in left.chunks(count).zip(right.chunks(count)) {
                out.push(self.pairs(&rows, left, right))?;
            }
        }
        Ok(())
    }

    /// The positions of the pairs, in the rows and in the table.
    fn join(&self, rows: &Rows) -> Result<(Vec<u32>, Vec<Option<u32>>), Fault> {
        let (keys, pairs_max) = (self.keys.encode(rows)?, self.pairs_max(rows));
        let (mut left, mut right) = (Vec::new(), Vec::new());
        // The number of pairs for which the condition holds.
        let mut checked = 0;
        for (row, number) in (0..rows.len()).zip(0_u32..) {
            let found = self.index.get(keys.key(row)).filter(|_| !keys.has_null(row));
            for found in found.into_iter().flatten() {
                left.push(number);
                right.push(Some(*found));
                if pairs_max <= left.len() - checked {
                    self.check(rows, &mut left, &mut right, checked)?;
                    checked = left.len();
                }
            }
        }
        self.check(rows, &mut left, &mut right, checked)?;
        if self.is_outer {
            let mut is_matched = vec![false; rows.len()];
            left.iter().for_each(|row| is_matched[*row as usize] = true);
            let unmatched = (0_u32..).zip(&is_matched).filter(|(_, matched)| !**matched);
            let mut all: Vec<(u32, Option<u32>)> = left.into_iter().zip(right).collect();
            all.extend(unmatched.map(|(row, _)| (row, None)));
            all.sort_by_key(|(row, _)| *row);
            (left, right) = all.into_iter().unzip();
        }
        Ok((left, right))
    }

    /// Removes the pairs from `first` on for which the condition does not hold.
    fn check(
        &self,
        rows: &Rows,
        left: &mut Vec<u32>,
        right: &mut Vec<Option<u32>>,
        first: usize,
    ) -> Result<(), Fault> {
        let Some(condition) = &self.condition else { return Ok(()) };
        let pairs = self.pairs(rows, &left[first..], &right[first..]);
        let holds = condition.evaluate(&pairs)?.into_choice(pairs.len());
        let (new_left, new_right) = (left.split_off(first), right.split_off(first));
        let chosen = new_left.into_iter().zip(new_right).zip(holds.values());
        for ((row, found), _) in chosen.filter(|(_, holds)| *holds) {
            left.push(row);
            right.push(found);
        }
        Ok(())
    }

    fn pairs(&self, rows: &Rows, left: &[u32], right: &[Option<u32>]) -> Rows {
        let mut pairs = rows.take(&UInt32Array::from(left.to_vec()));
        let right = UInt32Array::from(right.to_vec());
        let take = |column: &ArrayRef| take(column, &right, None).expect("the table has the rows");
        pairs.columns.extend(self.table.iter().map(take));
        pairs
    }
}
