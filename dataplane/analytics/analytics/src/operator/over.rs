//! Functions over sliding windows: `function OVER (PARTITION BY … RANGE … PRECEDING)`.

use std::collections::VecDeque;
use std::ops::Range;

use arrow_array::{ArrayRef, BooleanArray};
use serde::{Deserialize, Serialize};

use super::keys::{EncodedKeys, Keys};
use super::{Operator, Output, ValidParts};
use crate::aggregate::{
    AggregateCall, Aggregator, Sliding, SlidingCount, SlidingDistinct, State, Values,
};
use crate::expression::{Expression, Fault};
use crate::rows::{BATCH, Rows, Scalar, array, array_bytes, scalar};
use crate::state::{ExpiringState, StatePart, StateResult, StateStorage, StateValue};
use crate::types::Type;

/// A window of the current row and earlier ones.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Frame {
    pub(crate) partition: Vec<Expression>,
    pub(crate) extent: Extent,
    /// True if a row also sees later ones of the same time, which then come in the same batch.
    pub(crate) has_peers: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    /// The rows of the last milliseconds, the edge included.
    Millis(i64),
    /// This number of rows before the current one.
    Rows(usize),
    /// All rows so far.
    Unlimited,
}

/// A call of a function over a window.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct WindowCall {
    pub(crate) function: WindowFunction,
    pub(crate) frame: usize,
    pub(crate) kind: Type,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum WindowFunction {
    Aggregate(AggregateCall),
    /// An aggregate of the different values.
    Distinct(AggregateCall),
    Value(ValueCall),
}

/// A call of a function that returns a value of the window by its position.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ValueCall {
    pub(crate) argument: Expression,
    pub(crate) position: Position,
    pub(crate) default: Expression,
    pub(crate) ignores_nulls: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Position {
    /// `LAG`: counted from the current row, which is 0.
    Back(usize),
    /// `NTH_VALUE`: counted from the first row of the window, which is 1.
    FromFirst(usize),
    /// `NTH_VALUE … FROM LAST`: counted from the current row, which is 1.
    FromLast(usize),
}

pub(crate) struct Over {
    frames: Vec<RunningFrame>,
    /// The partitions of each frame.
    partitions: Vec<ExpiringState<Partition>>,
    /// The types of the results.
    kinds: Vec<Type>,
}

struct RunningFrame {
    extent: Extent,
    has_peers: bool,
    keys: Keys,
    calls: Vec<RunningCall>,
}

struct RunningCall {
    /// The position of its column in the output.
    column: usize,
    function: RunningFunction,
}

enum RunningFunction {
    Aggregate(Aggregator),
    Distinct(Aggregator),
    Value(ValueCall),
}

#[derive(Clone, Serialize, Deserialize)]
struct Partition {
    times: VecDeque<i64>,
    states: Vec<CallState>,
    /// The mean size of the values that are kept for a row.
    value_bytes: usize,
}

impl StateValue for Partition {
    fn heap_bytes(&self) -> usize {
        let bytes = |state: &CallState| match state {
            CallState::Total(state) => state.heap_bytes(),
            CallState::Aggregate(_) | CallState::Distinct(_) | CallState::Count(_) => {
                self.times.len() * size_of::<State>()
            }
            CallState::Value(window) => window.len() * size_of::<Scalar>(),
        };
        let rows = self
            .states
            .iter()
            .map(|state| if let CallState::Value(window) = state { window.len() } else { 0 });
        let rows = rows.fold(self.times.len(), usize::max);
        // Growing vectors are about two thirds full.
        3 * (rows * (size_of::<i64>() + self.value_bytes)
            + self.states.iter().map(bytes).sum::<usize>())
            / 2
            + size_of_val(&*self.states)
    }
}

#[derive(Clone, Serialize, Deserialize)]
enum CallState {
    /// All rows so far.
    Total(State),
    Aggregate(Sliding),
    Distinct(SlidingDistinct),
    Value(VecDeque<Scalar>),
    /// `COUNT(DISTINCT …)`
    Count(SlidingCount),
}

/// The arguments of a call for a batch.
enum Arguments {
    Aggregate(Values),
    Value(ArrayRef, ArrayRef),
}

/// The keys and the arguments of a frame for a batch.
struct FrameRows {
    keys: EncodedKeys,
    arguments: Vec<Arguments>,
    /// The mean size of the arguments that are kept as they are.
    value_bytes: usize,
}

impl Over {
    pub(crate) fn new(frames: &[Frame], calls: &[WindowCall], storage: &StateStorage) -> Over {
        let running = |(at, frame): (usize, &Frame)| {
            let calls = calls.iter().enumerate().filter(|(_, call)| call.frame == at);
            let calls = calls.map(|(column, call)| RunningCall {
                column,
                function: match &call.function {
                    WindowFunction::Aggregate(call) => {
                        RunningFunction::Aggregate(Aggregator::new(call))
                    }
                    WindowFunction::Distinct(call) => {
                        RunningFunction::Distinct(Aggregator::new(call))
                    }
                    WindowFunction::Value(call) => RunningFunction::Value(call.clone()),
                },
            });
            RunningFrame {
                extent: frame.extent,
                has_peers: frame.has_peers,
                keys: Keys::new(&frame.partition),
                calls: calls.collect(),
            }
        };
        let partitions = frames.iter().map(|_| ExpiringState::new(storage)).collect();
        let kinds = calls.iter().map(|call| call.kind.clone()).collect();
        Over { frames: frames.iter().enumerate().map(running).collect(), partitions, kinds }
    }
}

/// The results of consecutive rows.
struct OverResults {
    /// The position of the first row in its batch.
    start: usize,
    columns: Vec<Vec<Scalar>>,
    are_valid: Vec<bool>,
    /// The size of the texts. A long one can be the result for each row.
    bytes: usize,
}

impl Over {
    fn read(&self, rows: &Rows) -> Result<Vec<FrameRows>, Fault> {
        self.frames.iter().map(|frame| frame.read(rows)).collect()
    }

    fn results_from(&self, start: usize) -> OverResults {
        let columns = vec![Vec::new(); self.kinds.len()];
        OverResults { start, columns, are_valid: Vec::new(), bytes: 0 }
    }

    /// Adds rows of the same time to the frames in which they see each other.
    fn add_peers(&mut self, time: i64, inputs: &[FrameRows], peers: &Range<usize>) -> StateResult {
        let frames = self.frames.iter().zip(&mut self.partitions).zip(inputs);
        for ((frame, partitions), input) in frames.filter(|((frame, _), _)| frame.has_peers) {
            for row in peers.clone() {
                partitions.update(input.keys.key(row), time, |it| {
                    frame.add(it.get_or_insert_with(|| frame.partition()), time, input, row);
                })?;
            }
        }
        Ok(())
    }

    /// Adds a row to the other frames, and its values to the results. Returns the fault of a call without a value.
    fn add_row(
        &mut self,
        (time, inputs, row): (i64, &[FrameRows], usize),
        results: &mut OverResults,
    ) -> StateResult<Option<Fault>> {
        let mut last_fault = None;
        for ((frame, partitions), input) in self.frames.iter().zip(&mut self.partitions).zip(inputs)
        {
            partitions.update(input.keys.key(row), time, |partition| {
                let partition = partition.get_or_insert_with(|| frame.partition());
                if !frame.has_peers {
                    frame.add(partition, time, input, row);
                }
                for (call, result) in frame.calls.iter().zip(frame.results(partition, input, row)) {
                    let value = result.unwrap_or_else(|fault| {
                        last_fault = Some(fault);
                        Scalar::Null
                    });
                    results.bytes += value.heap_bytes();
                    results.columns[call.column].push(value);
                }
            })?;
        }
        results.are_valid.push(last_fault.is_none());
        Ok(last_fault)
    }

    fn emit(&self, rows: &Rows, results: OverResults, out: &mut dyn Output) -> StateResult {
        let mut rows = rows.slice(results.start, results.are_valid.len());
        let columns = self.kinds.iter().zip(results.columns);
        rows.columns.extend(columns.map(|(kind, values)| array(kind, values)));
        out.push(rows.filter(&BooleanArray::from(results.are_valid)))
    }
}

impl Operator for Over {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, inputs)) = parts.next(out, |rows| self.read(rows)) {
            let mut results = self.results_from(0);
            for peers in rows.by_time() {
                let time = rows.times.value(peers.start);
                self.add_peers(time, &inputs, &peers)?;
                for row in peers {
                    if let Some(fault) = self.add_row((time, &inputs, row), &mut results)? {
                        out.fail(time, fault);
                    }
                    if BATCH.bytes <= results.bytes {
                        let full = std::mem::replace(&mut results, self.results_from(row + 1));
                        self.emit(&rows, full, out)?;
                    }
                }
            }
            self.emit(&rows, results, out)?;
            out.limit_memory(&mut self.state())?;
        }
        Ok(())
    }

    /// Partitions whose rows have all left the window can be removed. Partitions of a number of rows stay.
    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        for (frame, partitions) in self.frames.iter().zip(&mut self.partitions) {
            if let Extent::Millis(length) = frame.extent {
                partitions.expire(bound.saturating_sub(length));
            }
        }
        Ok(bound)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        self.partitions.iter_mut().map(|partitions| partitions as _).collect()
    }
}

impl RunningFrame {
    fn read(&self, rows: &Rows) -> Result<FrameRows, Fault> {
        let arguments = self.calls.iter().map(|call| {
            Ok(match &call.function {
                RunningFunction::Aggregate(aggregator) | RunningFunction::Distinct(aggregator) => {
                    Arguments::Aggregate(aggregator.values(rows)?)
                }
                RunningFunction::Value(ValueCall { argument, default, .. }) => {
                    Arguments::Value(argument.array(rows)?, default.array(rows)?)
                }
            })
        });
        let arguments = arguments.collect::<Result<Vec<Arguments>, Fault>>()?;
        let bytes = arguments.iter().map(|arguments| match arguments {
            Arguments::Aggregate(Values::Encoded(values, _) | Values::Distinct(values, _))
            | Arguments::Value(values, _) => array_bytes(values),
            Arguments::Aggregate(_) => 0,
        });
        let value_bytes = bytes.sum::<usize>() / rows.len().max(1);
        Ok(FrameRows { keys: self.keys.encode(rows)?, arguments, value_bytes })
    }

    /// A partition without rows.
    fn partition(&self) -> Partition {
        let states = self.calls.iter().map(|call| match &call.function {
            RunningFunction::Aggregate(_) if self.extent == Extent::Unlimited => {
                CallState::Total(State::default())
            }
            RunningFunction::Aggregate(it) if it.call().is_distinct => {
                CallState::Count(SlidingCount::default())
            }
            RunningFunction::Aggregate(_) => CallState::Aggregate(Sliding::default()),
            RunningFunction::Distinct(_) => CallState::Distinct(SlidingDistinct::default()),
            RunningFunction::Value(_) => CallState::Value(VecDeque::new()),
        });
        Partition { times: VecDeque::new(), states: states.collect(), value_bytes: 0 }
    }

    /// Adds a row to its partition.
    fn add(&self, partition: &mut Partition, time: i64, input: &FrameRows, row: usize) {
        // The last digits of a sum must not depend on whether an expired partition was already dropped.
        if let (Extent::Millis(length), Some(last)) = (self.extent, partition.times.back())
            && *last < time.saturating_sub(length)
        {
            *partition = self.partition();
        }
        let Partition { times, states, value_bytes } = partition;
        let weight = times.len().min(15);
        *value_bytes = (*value_bytes * weight + input.value_bytes) / (weight + 1);
        let mut removed = 0;
        if self.extent != Extent::Unlimited {
            times.push_back(time);
            while match self.extent {
                Extent::Millis(length) => times[0] < time.saturating_sub(length),
                Extent::Rows(count) => count + 1 < times.len(),
                Extent::Unlimited => false,
            } {
                times.pop_front();
                removed += 1;
            }
        }
        for ((call, state), arguments) in self.calls.iter().zip(states).zip(&input.arguments) {
            match (&call.function, state, arguments) {
                (
                    RunningFunction::Aggregate(aggregator),
                    CallState::Total(state),
                    Arguments::Aggregate(values),
                ) => aggregator.add(state, values, row),
                (
                    RunningFunction::Aggregate(aggregator),
                    CallState::Aggregate(window),
                    Arguments::Aggregate(values),
                ) => {
                    window.push(aggregator, values, row);
                    (0..removed).for_each(|_| window.pop(aggregator));
                }
                (
                    RunningFunction::Distinct(aggregator),
                    CallState::Distinct(window),
                    Arguments::Aggregate(values),
                ) => {
                    window.push(aggregator, values, row);
                    (0..removed).for_each(|_| window.pop());
                }
                (_, CallState::Count(window), Arguments::Aggregate(values)) => {
                    window.push(values, row);
                    (0..removed).for_each(|_| window.pop());
                }
                (_, CallState::Value(window), Arguments::Value(values, _)) => {
                    window.push_back(scalar(values, row));
                    window.drain(..removed);
                }
                _ => unreachable!("the states and arguments were created for the calls"),
            }
        }
    }

    /// The result of each call for the last row of a partition. `row` has the defaults.
    fn results(
        &self,
        partition: &Partition,
        input: &FrameRows,
        row: usize,
    ) -> impl Iterator<Item = Result<Scalar, Fault>> {
        let calls = self.calls.iter().zip(&partition.states).zip(&input.arguments);
        calls.map(move |((call, state), arguments)| match (&call.function, state, arguments) {
            (RunningFunction::Aggregate(aggregator), CallState::Total(state), _) => {
                aggregator.result(state)
            }
            (RunningFunction::Aggregate(aggregator), CallState::Aggregate(window), _) => {
                window.result(aggregator)
            }
            (RunningFunction::Distinct(aggregator), CallState::Distinct(window), _) => {
                window.result(aggregator)
            }
            (_, CallState::Count(window), _) => Ok(window.result()),
            (
                RunningFunction::Value(call),
                CallState::Value(window),
                Arguments::Value(_, defaults),
            ) => {
                let found = value_at(window, call.position, call.ignores_nulls);
                Ok(found.unwrap_or_else(|| scalar(defaults, row)))
            }
            _ => unreachable!("the states and arguments were created for the calls"),
        })
    }
}

/// The value at a position of the window; `None` if there are fewer rows.
fn value_at(window: &VecDeque<Scalar>, position: Position, ignores_nulls: bool) -> Option<Scalar> {
    let counts = |value: &&Scalar| !ignores_nulls || **value != Scalar::Null;
    match position {
        Position::Back(0) => window.back().cloned(),
        // The current row is not counted, also if it is NULL.
        Position::Back(count) => window.iter().rev().skip(1).filter(counts).nth(count - 1).cloned(),
        Position::FromLast(number) => window.iter().rev().filter(counts).nth(number - 1).cloned(),
        Position::FromFirst(number) => window.iter().filter(counts).nth(number - 1).cloned(),
    }
}
