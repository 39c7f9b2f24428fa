//! The states of aggregate functions over windows that slide.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use super::{Aggregator, State, Values};
use crate::expression::Fault;
use crate::rows::Scalar;
use crate::state::Key;

/// The state of a window that slides: rows are added at its end and removed from its start.
///
/// Rows cannot be subtracted, because that loses digits, and has no meaning for a minimum. Instead, the older rows have the
/// state from each of them to the last of the older rows. When none is left, the newer rows become the older ones.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Sliding {
    /// The last one is that of the oldest row. An empty value stands for that of the next state, so that a long text which is
    /// the result for many rows is stored once.
    older: Vec<State>,
    newer: Vec<State>,
    all_newer: State,
}

impl Sliding {
    pub(crate) fn push(&mut self, aggregator: &Aggregator, values: &Values, row: usize) {
        let mut one = State::default();
        aggregator.add(&mut one, values, row);
        aggregator.merge(&mut self.all_newer, &one);
        self.newer.push(one);
    }

    /// Removes the oldest row.
    pub(crate) fn pop(&mut self, aggregator: &Aggregator) {
        if self.older.is_empty() {
            while let Some(mut row) = self.newer.pop() {
                if let Some(after) = self.older.last_mut() {
                    aggregator.merge(&mut row, after);
                    if row.value.is_some() && row.value == after.value {
                        after.value = Some(Vec::new());
                    }
                }
                self.older.push(row);
            }
            self.all_newer = State::default();
        }
        let removed = self.older.pop().and_then(|oldest| oldest.value);
        if let Some(next) = self.older.last_mut().filter(|it| it.value.as_deref() == Some(&[])) {
            next.value = removed;
        }
    }

    pub(crate) fn result(&self, aggregator: &Aggregator) -> Result<Scalar, Fault> {
        let mut all = self.older.last().cloned().unwrap_or_default();
        aggregator.merge(&mut all, &self.all_newer);
        aggregator.result(&all)
    }
}

/// The different numbers in a window that slides.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct SlidingDistinct {
    /// The key of each row's number, the oldest first. `None` is NULL.
    window: VecDeque<Option<i128>>,
    /// The state and the number of rows of each number.
    numbers: BTreeMap<i128, (State, usize)>,
}

impl SlidingDistinct {
    pub(crate) fn push(&mut self, aggregator: &Aggregator, values: &Values, row: usize) {
        let mut one = State::default();
        aggregator.add(&mut one, values, row);
        // A sum has either integers or doubles, so one of the two is 0. Adding 0.0 makes -0.0 positive.
        let key = (one.count != 0).then(|| one.whole ^ i128::from((one.real + 0.0).to_bits()));
        self.window.push_back(key);
        if let Some(key) = key {
            self.numbers.entry(key).or_insert((one, 0)).1 += 1;
        }
    }

    /// Removes the oldest row.
    pub(crate) fn pop(&mut self) {
        if let Some(Some(key)) = self.window.pop_front()
            && let Some((_, count)) = self.numbers.get_mut(&key)
        {
            *count -= 1;
            if *count == 0 {
                self.numbers.remove(&key);
            }
        }
    }

    pub(crate) fn result(&self, aggregator: &Aggregator) -> Result<Scalar, Fault> {
        let mut all = State::default();
        self.numbers.values().for_each(|(state, _)| aggregator.merge(&mut all, state));
        aggregator.result(&all)
    }
}

/// The number of different values of any type in a window that slides.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct SlidingCount {
    /// The encoded value of each row, the oldest first. `None` is NULL.
    window: VecDeque<Option<Key>>,
    /// The number of rows of each value.
    counts: BTreeMap<Key, usize>,
}

impl SlidingCount {
    pub(crate) fn push(&mut self, values: &Values, row: usize) {
        let value = match values {
            Values::Distinct(array, encoded) if array.is_valid(row) => {
                Some(Key::from(encoded.row(row).data()))
            }
            _ => None,
        };
        if let Some(value) = &value {
            *self.counts.entry(value.clone()).or_default() += 1;
        }
        self.window.push_back(value);
    }

    /// Removes the oldest row.
    pub(crate) fn pop(&mut self) {
        if let Some(Some(value)) = self.window.pop_front()
            && let Entry::Occupied(mut count) = self.counts.entry(value)
        {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }

    pub(crate) fn result(&self) -> Scalar {
        Scalar::Long(self.counts.len() as i64)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::aggregate::{Aggregate, AggregateCall};
    use crate::expression::Expression;
    use crate::rows::{Rows, array};
    use crate::types::Type;

    const FUNCTIONS: [Aggregate; 11] = [
        Aggregate::CountAll,
        Aggregate::Count,
        Aggregate::Sum,
        Aggregate::Average,
        Aggregate::Min,
        Aggregate::Max,
        Aggregate::First,
        Aggregate::Last,
        Aggregate::Variance { is_sample: true },
        Aggregate::Deviation { is_sample: false },
        Aggregate::ExponentialAverage { half_life: 1_000 },
    ];

    fn aggregator(function: Aggregate, ignores_nulls: bool) -> Aggregator {
        let argument = Expression::column(0, Type::Double);
        let (is_distinct, kind) = (false, Type::Double);
        Aggregator::new(&AggregateCall { function, argument, ignores_nulls, is_distinct, kind })
    }

    proptest! {
        #[test]
        fn a_sliding_window_has_the_result_of_its_rows(
            numbers in proptest::collection::vec(proptest::option::of(-9_i8..9), 1..40),
            length in 1_usize..6,
            ignores_nulls: bool,
        ) {
            let scalars = numbers.iter().map(|number| {
                number.map_or(Scalar::Null, |number| Scalar::Double(f64::from(number)))
            });
            let times = (0..).take(numbers.len()).map(|time| time * 700).collect();
            let all = Rows { times, columns: vec![array(&Type::Double, scalars)] };
            for function in FUNCTIONS {
                let aggregator = aggregator(function, ignores_nulls);
                let values = aggregator.values(&all).unwrap();
                let (mut sliding, mut window) = (Sliding::default(), VecDeque::new());
                for row in 0..numbers.len() {
                    sliding.push(&aggregator, &values, row);
                    window.push_back(row);
                    if length < window.len() {
                        window.pop_front();
                        sliding.pop(&aggregator);
                    }
                    let mut state = State::default();
                    window.iter().for_each(|row| aggregator.add(&mut state, &values, *row));
                    let found = sliding.result(&aggregator).unwrap();
                    match (found, aggregator.result(&state).unwrap()) {
                        (Scalar::Double(found), Scalar::Double(want)) => {
                            prop_assert!((found - want).abs() < 1e-9, "{function:?}");
                        }
                        (found, want) => prop_assert_eq!(found, want, "{:?}", function),
                    }
                }
            }
        }
    }
}
