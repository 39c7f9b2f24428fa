//! Aggregate functions.
//!
//! The state of a function can be merged with that of later rows. So the same functions serve groups, which only grow, and
//! sliding windows, which also lose rows.

mod sliding;

use std::collections::BTreeSet;

use arrow_array::cast::AsArray;
use arrow_array::types::{Decimal128Type, Float64Type, Int64Type};
use arrow_array::{Array, ArrayRef, Int64Array};
use arrow_row::{RowConverter, Rows as EncodedRows, SortField};
use serde::{Deserialize, Serialize};

use crate::expression::compare::without_negative_zero;
use crate::expression::digits::{divide, number, real, too_large};
use crate::expression::{Expression, Fault};
use crate::nested;
use crate::rows::{Rows, Scalar, scalar};
use crate::state::{Key, StateValue};
use crate::types::Type;
pub(crate) use sliding::{Sliding, SlidingCount, SlidingDistinct};

/// The size of the largest record.
const COLLECTED_BYTES_MAX: usize = 10 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Aggregate {
    /// `COUNT(*)`
    CountAll,
    Count,
    /// The number of different times, for rows that are in their order. It needs no set of the times so far.
    CountTimes,
    Sum,
    Average,
    Min,
    Max,
    First,
    Last,
    /// An array of all values, in the order of their rows.
    Collect,
    Variance {
        is_sample: bool,
    },
    Deviation {
        is_sample: bool,
    },
    /// `EXP_AVG`: a mean in which the weight of a row halves in this time.
    ExponentialAverage {
        half_life: i64,
    },
}

/// A call of an aggregate function.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct AggregateCall {
    pub(crate) function: Aggregate,
    /// `COUNT(*)` has the literal NULL.
    pub(crate) argument: Expression,
    pub(crate) ignores_nulls: bool,
    /// Each value counts once. Windows that slide have [`SlidingDistinct`] for that.
    pub(crate) is_distinct: bool,
    pub(crate) kind: Type,
}

impl AggregateCall {
    /// True if merging the states of parts of the rows gives the same result wherever they are divided. A sum of doubles
    /// would be rounded in other places, and one of long decimals could overflow there.
    pub(crate) fn is_exact_when_merged(&self) -> bool {
        use Aggregate::{Average, Count, CountAll, First, Last, Max, Min, Sum};
        let is_short = || self.argument.kind.digits().is_some_and(|(digits, _)| digits <= 19);
        !self.is_distinct
            && match self.function {
                CountAll | Count | Min | Max | First | Last => true,
                Sum | Average => is_short(),
                _ => false,
            }
    }
}

/// The rows that a function has seen.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct State {
    /// The number of values. `First` and `Last` count NULLs unless they ignore them.
    count: u64,
    /// The sum of integers or decimals. `ExponentialAverage` has the time of the last value.
    whole: i128,
    is_too_large: bool,
    /// The sum of doubles, or their mean.
    real: f64,
    /// The sum of the squared differences from the mean. `ExponentialAverage` has the sum of the weights.
    spread: f64,
    /// The encoded value of a function that returns one of its arguments, or the array of `Collect`.
    value: Option<Vec<u8>>,
    seen: Option<Box<SeenValues>>,
}

/// The encoded values that a function with DISTINCT has seen.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct SeenValues {
    values: BTreeSet<Key>,
    memory_bytes: usize,
}

impl State {
    /// The state of `COUNT`.
    pub(crate) fn with_count(count: u64) -> State {
        State { count, ..State::default() }
    }

    pub(crate) fn count(&self) -> u64 {
        self.count
    }
}

impl StateValue for State {
    fn heap_bytes(&self) -> usize {
        self.value.as_ref().map_or(0, |value| value.len())
            + self.seen.as_ref().map_or(0, |seen| seen.memory_bytes)
    }
}

/// The arguments of a call for a batch of rows.
pub(crate) enum Values {
    Plain(ArrayRef),
    Timed(ArrayRef, Int64Array),
    Encoded(ArrayRef, EncodedRows),
    /// With the encoded values, to find equal ones.
    Distinct(ArrayRef, EncodedRows),
}

impl Values {
    pub(crate) fn array(&self) -> &ArrayRef {
        let (Values::Plain(array)
        | Values::Timed(array, _)
        | Values::Encoded(array, _)
        | Values::Distinct(array, _)) = self;
        array
    }
}

pub(crate) struct Aggregator {
    call: AggregateCall,
    converter: RowConverter,
}

impl Aggregator {
    pub(crate) fn new(call: &AggregateCall) -> Aggregator {
        let field = SortField::new(call.argument.kind.arrow());
        let converter = RowConverter::new(vec![field]).expect("all types can be compared");
        Aggregator { call: call.clone(), converter }
    }

    pub(crate) fn call(&self) -> &AggregateCall {
        &self.call
    }

    pub(crate) fn values(&self, rows: &Rows) -> Result<Values, Fault> {
        let argument = self.call.argument.array(rows)?;
        if self.call.is_distinct {
            let values = without_negative_zero(&argument);
            let encoded = self.converter.convert_columns(&[values])?;
            return Ok(Values::Distinct(argument, encoded));
        }
        Ok(match self.call.function {
            Aggregate::Min | Aggregate::Max | Aggregate::First | Aggregate::Last => {
                let encoded = self.converter.convert_columns(std::slice::from_ref(&argument))?;
                Values::Encoded(argument, encoded)
            }
            Aggregate::ExponentialAverage { .. } => Values::Timed(argument, rows.times.clone()),
            _ => Values::Plain(argument),
        })
    }

    pub(crate) fn add(&self, state: &mut State, values: &Values, row: usize) {
        if let Values::Distinct(array, encoded) = values
            && array.is_valid(row)
        {
            let (seen, value) =
                (state.seen.get_or_insert_default(), Key::from(encoded.row(row).data()));
            let bytes = 2 * size_of::<Key>() + value.heap_bytes();
            if !seen.values.insert(value) {
                return;
            }
            seen.memory_bytes += bytes;
        }
        self.accumulate(state, values, row);
    }

    /// As [`add`](Self::add), but does not keep the value for `DISTINCT`. Only a state of an earlier format has values then.
    pub(crate) fn add_unseen(&self, state: &mut State, values: &Values, row: usize) {
        match (values, &state.seen) {
            (Values::Distinct(_, encoded), Some(seen))
                if seen.values.contains(&encoded.row(row).data().into()) => {}
            _ => self.accumulate(state, values, row),
        }
    }

    fn accumulate(&self, state: &mut State, values: &Values, row: usize) {
        let array = values.array();
        let function = self.call.function;
        let is_positional =
            matches!(function, Aggregate::First | Aggregate::Last | Aggregate::Collect);
        if function != Aggregate::CountAll
            && array.is_null(row)
            && (!is_positional || self.call.ignores_nulls)
        {
            return;
        }
        if matches!(function, Aggregate::CountAll | Aggregate::Count) {
            state.count += 1;
            return;
        }
        let mut one = State::with_count(1);
        match values {
            _ if function == Aggregate::Collect => {
                one.value = Some(nested::append(Vec::new(), &scalar(array, row)))
            }
            Values::Encoded(..) if array.is_null(row) => {}
            Values::Encoded(_, encoded) => {
                let value = encoded.row(row).data();
                // Most rows do not change the result, and need no copy.
                if !self.replaces(state, value) {
                    state.count += 1;
                    return;
                }
                one.value = Some(value.into());
            }
            Values::Timed(array, times) => {
                one.whole = i128::from(times.value(row));
                (one.real, one.spread) = (array.as_primitive::<Float64Type>().value(row), 1.0);
            }
            Values::Plain(array) | Values::Distinct(array, _) => match self.call.argument.kind {
                Type::Decimal { .. } => {
                    one.whole = array.as_primitive::<Decimal128Type>().value(row);
                }
                Type::Real | Type::Double => {
                    one.real = array.as_primitive::<Float64Type>().value(row);
                }
                _ => one.whole = i128::from(array.as_primitive::<Int64Type>().value(row)),
            },
        }
        self.merge(state, &one);
    }

    /// True if the value of a later row becomes the result.
    fn replaces(&self, state: &State, later: &[u8]) -> bool {
        match (self.call.function, &state.value) {
            (Aggregate::First, _) => state.count == 0,
            (Aggregate::Last, _) | (_, None) => true,
            (Aggregate::Min, Some(value)) => later < value.as_slice(),
            (_, Some(value)) => value.as_slice() < later,
        }
    }

    /// Adds the rows of `later`, which come after those of `state`.
    #[expect(clippy::cast_precision_loss, reason = "a variance is an approximation")]
    pub(crate) fn merge(&self, state: &mut State, later: &State) {
        if later.count == 0 {
            return;
        }
        if let Some(seen) = &later.seen {
            self.merge_distinct(state, &seen.values);
            return;
        }
        match self.call.function {
            Aggregate::CountAll | Aggregate::Count => {}
            Aggregate::CountTimes if 0 < state.count && state.whole == later.whole => return,
            Aggregate::CountTimes => state.whole = later.whole,
            Aggregate::Collect => {
                let array = state.value.get_or_insert_default();
                array.extend(later.value.iter().flatten());
                state.is_too_large |= later.is_too_large || COLLECTED_BYTES_MAX < array.len();
                array.truncate(if state.is_too_large { 0 } else { array.len() });
            }
            Aggregate::Sum | Aggregate::Average => {
                let sum = state.whole.checked_add(later.whole);
                state.is_too_large |= later.is_too_large || sum.is_none();
                state.whole = sum.unwrap_or_default();
                state.real += later.real;
            }
            Aggregate::ExponentialAverage { .. } if state.count == 0 => {
                *state = State { count: 0, ..later.clone() };
            }
            Aggregate::ExponentialAverage { half_life } => {
                let passed = (later.whole - state.whole) as f64;
                let weight = (-passed / half_life as f64).exp2();
                state.real = state.real * weight + later.real;
                state.spread = state.spread * weight + later.spread;
                state.whole = later.whole;
            }
            Aggregate::Variance { .. } | Aggregate::Deviation { .. } => {
                // The pairwise algorithm of Chan, Golub and LeVeque loses no digits when the mean is large.
                let (count, others) = (state.count as f64, later.count as f64);
                let difference = later.real - state.real;
                state.real += difference * others / (count + others);
                state.spread +=
                    later.spread + difference * difference * count * others / (count + others);
            }
            Aggregate::First | Aggregate::Last | Aggregate::Min | Aggregate::Max => {
                let replaces = match (&later.value, self.call.function) {
                    (Some(value), _) => self.replaces(state, value),
                    (None, Aggregate::First) => state.count == 0,
                    (None, function) => function == Aggregate::Last,
                };
                if replaces {
                    state.value.clone_from(&later.value);
                }
            }
        }
        state.count += later.count;
    }

    /// Adds the values that `state` has not seen.
    fn merge_distinct(&self, state: &mut State, seen: &BTreeSet<Key>) {
        let parser = self.converter.parser();
        let rows = seen.iter().map(|value| parser.parse(value));
        let values = self.converter.convert_rows(rows).expect("this converter encoded them");
        let encoded = self.converter.convert_columns(&values).expect("as before");
        let values = Values::Distinct(values[0].clone(), encoded);
        (0..seen.len()).for_each(|row| self.add(state, &values, row));
    }

    /// The result for the rows so far.
    #[expect(clippy::cast_precision_loss, reason = "a mean is an approximation")]
    pub(crate) fn result(&self, state: &State) -> Result<Scalar, Fault> {
        let AggregateCall { function, argument, kind, .. } = &self.call;
        if matches!(function, Aggregate::CountAll | Aggregate::Count | Aggregate::CountTimes) {
            return Ok(Scalar::Long(state.count.cast_signed()));
        }
        if state.count == 0 {
            return Ok(Scalar::Null);
        }
        if *function == Aggregate::Collect {
            let array = state.value.clone().filter(|_| !state.is_too_large);
            return array
                .map(Scalar::Bytes)
                .ok_or_else(|| Fault::new("the values of a group have more than 10 MiB"));
        }
        if state.is_too_large {
            return Err(too_large(kind));
        }
        let count = state.count as f64;
        let scale = argument.kind.digits().map_or(0, |(_, scale)| scale);
        Ok(match function {
            Aggregate::Sum | Aggregate::Average if kind.digits().is_none() => {
                let divisor = if *function == Aggregate::Sum { 1.0 } else { count };
                Scalar::Double(real(state.real / divisor, kind)?)
            }
            Aggregate::Sum => return number(Scalar::Decimal(state.whole), scale, kind),
            // The mean of integers is an integer, whose fraction is cut off.
            Aggregate::Average => {
                let (_, wanted) = kind.digits().unwrap_or((0, 0));
                let shift = 10_i128.pow(u32::from(wanted.saturating_sub(scale)));
                let count = i128::from(state.count);
                let (quotient, rest) = (state.whole / count, state.whole % count);
                let rest = match kind.integer_bits() {
                    Some(_) => rest * shift / count,
                    None => divide(rest * shift, count),
                };
                let mean = quotient.checked_mul(shift).and_then(|it| it.checked_add(rest));
                let mean = mean.ok_or_else(|| too_large(kind))?;
                return number(Scalar::Decimal(mean), wanted.max(scale), kind);
            }
            Aggregate::ExponentialAverage { .. } => {
                Scalar::Double(real(state.real / state.spread, kind)?)
            }
            Aggregate::Variance { is_sample } | Aggregate::Deviation { is_sample } => {
                if *is_sample && state.count == 1 {
                    return Ok(Scalar::Null);
                }
                let divisor = if *is_sample { count - 1.0 } else { count };
                let root = |variance: f64| match function {
                    Aggregate::Variance { .. } => variance,
                    _ => variance.sqrt(),
                };
                if kind.integer_bits().is_none() {
                    return number(Scalar::Double(root(state.spread / divisor)), 0, kind);
                }
                // Flink divides integers twice. The exact spread is a multiple of 1 / count.
                let spread = (state.spread - 0.5 / count).ceil();
                return number(Scalar::Double(root((spread / divisor).trunc()).trunc()), 0, kind);
            }
            _ => match &state.value {
                None => Scalar::Null,
                Some(value) => {
                    let parser = self.converter.parser();
                    let decoded = self.converter.convert_rows([parser.parse(value)])?;
                    scalar(&decoded[0], 0)
                }
            },
        })
    }
}
