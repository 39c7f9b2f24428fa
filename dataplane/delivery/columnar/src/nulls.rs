//! The rows of a column that are null.

use arrow_buffer::{BooleanBuffer, NullBuffer};

/// Unlike with Arrow's builder, a row with a value costs one addition.
#[derive(Default)]
pub(crate) struct Nulls {
    rows: usize,
    /// A bit for each row, set if the row is null. The words after the last null may be missing.
    words: Vec<u64>,
}

impl Nulls {
    /// The number of rows, with or without a value.
    pub(crate) fn len(&self) -> usize {
        self.rows
    }

    pub(crate) fn append_non_null(&mut self) {
        self.rows += 1;
    }

    #[inline(always)]
    pub(crate) fn append_nulls(&mut self, mut count: usize) {
        while 0 < count {
            let (word, bit) = (self.rows / 64, self.rows % 64);
            if self.words.len() <= word {
                self.words.resize(word + 1, 0);
            }
            let bits = count.min(64 - bit);
            self.words[word] |= (u64::MAX >> (64 - bits)) << bit;
            self.rows += bits;
            count -= bits;
        }
    }

    pub(crate) fn is_valid(&self, row: usize) -> bool {
        self.words.get(row / 64).is_none_or(|word| word & (1 << (row % 64)) == 0)
    }

    pub(crate) fn truncate(&mut self, rows: usize) {
        self.rows = self.rows.min(rows);
        self.words.truncate(rows / 64 + 1);
        if let Some(last) = self.words.get_mut(rows / 64) {
            *last &= (1 << (rows % 64)) - 1;
        }
    }

    /// Removes all rows, and returns their validity. `None` if all have a value.
    pub(crate) fn finish(&mut self) -> Option<NullBuffer> {
        let rows = std::mem::take(&mut self.rows);
        let validity = self.words.iter().any(|word| *word != 0).then(|| {
            self.words.resize(rows.div_ceil(64), 0);
            let words = self.words.iter().map(|word| (!word).to_le()).collect();
            NullBuffer::new(BooleanBuffer::new(words, 0, rows))
        });
        self.words.clear();
        validity
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn nulls_are_those_of_a_plain_list(
            steps in vec((0..70_usize, 0..140_usize, 0..70_usize), 0..8),
        ) {
            let (mut nulls, mut want) = (Nulls::default(), Vec::new());
            for (values, missing, removed) in steps {
                (0..values).for_each(|_| nulls.append_non_null());
                nulls.append_nulls(missing);
                want.extend([vec![true; values], vec![false; missing]].concat());
                want.truncate(want.len().saturating_sub(removed));
                nulls.truncate(want.len());
            }
            let valid: Vec<bool> = (0..nulls.len()).map(|row| nulls.is_valid(row)).collect();
            prop_assert_eq!(&valid, &want);
            prop_assert_eq!(nulls.finish(), want.contains(&false).then(|| want.into()));
        }
    }
}
