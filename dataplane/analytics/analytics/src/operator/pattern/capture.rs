//! The values that a partial match keeps instead of its rows.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::aggregate::{AggregateCall, Aggregator, State, Values};
use crate::expression::{Expression, Fault};
use crate::rows::{Rows, Scalar, scalar};
use crate::state::StateValue;
use crate::types::Type;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Capture {
    /// `None` for all rows of the match.
    pub(crate) variable: Option<usize>,
    pub(crate) function: CaptureFunction,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum CaptureFunction {
    /// The value this many rows after the first one.
    First(Expression, usize),
    /// The value this many rows before the last one.
    Last(Expression, usize),
    Aggregate(AggregateCall),
}

/// The state of a capture in one partial match. An argument without a value is an error only if a result needs it.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Captured {
    /// The first rows in their order, or the last ones from the newest on.
    Values(VecDeque<Result<Scalar, Fault>>),
    Aggregate(Result<State, Fault>),
}

/// Updates and reads the states of one capture.
pub(super) struct CaptureWriter {
    capture: Capture,
    aggregator: Option<Aggregator>,
}

impl Capture {
    pub(super) fn kind(&self) -> &Type {
        match &self.function {
            CaptureFunction::First(value, _) | CaptureFunction::Last(value, _) => &value.kind,
            CaptureFunction::Aggregate(call) => &call.kind,
        }
    }

    pub(super) fn includes(&self, variable: usize) -> bool {
        self.variable.is_none_or(|own| own == variable)
    }
}

impl CaptureWriter {
    pub(super) fn new(capture: &Capture) -> CaptureWriter {
        let aggregator = match &capture.function {
            CaptureFunction::Aggregate(call) => Some(Aggregator::new(call)),
            _ => None,
        };
        CaptureWriter { capture: capture.clone(), aggregator }
    }

    pub(super) fn empty(&self) -> Captured {
        match self.aggregator {
            Some(_) => Captured::Aggregate(Ok(State::default())),
            None => Captured::Values(VecDeque::new()),
        }
    }

    pub(super) fn arguments(&self, rows: &Rows) -> Result<Values, Fault> {
        match &self.capture.function {
            CaptureFunction::First(value, _) | CaptureFunction::Last(value, _) => {
                value.array(rows).map(Values::Plain)
            }
            CaptureFunction::Aggregate(_) => self.aggregator().values(rows),
        }
    }

    pub(super) fn add(
        &self,
        captured: &mut Captured,
        arguments: &Result<Values, Fault>,
        row: usize,
    ) {
        let arguments = arguments.as_ref().map_err(Fault::clone);
        match (captured, &self.capture.function) {
            (Captured::Values(values), CaptureFunction::First(_, offset))
                if values.len() <= *offset =>
            {
                values.push_back(arguments.map(|it| scalar(it.array(), row)));
            }
            (Captured::Values(values), CaptureFunction::Last(_, offset)) => {
                values.truncate(*offset);
                values.push_front(arguments.map(|it| scalar(it.array(), row)));
            }
            (Captured::Aggregate(state), _) => match (state.as_mut(), arguments) {
                (Ok(state), Ok(arguments)) => self.aggregator().add(state, arguments, row),
                (Ok(_), Err(fault)) => *state = Err(fault),
                (Err(_), _) => {}
            },
            (Captured::Values(_), _) => {}
        }
    }

    pub(super) fn result(&self, captured: &Captured) -> Result<Scalar, Fault> {
        match (captured, &self.capture.function) {
            (
                Captured::Values(values),
                CaptureFunction::First(_, offset) | CaptureFunction::Last(_, offset),
            ) => values.get(*offset).cloned().unwrap_or(Ok(Scalar::Null)),
            (Captured::Values(_), CaptureFunction::Aggregate(_)) => unreachable!("see `empty`"),
            (Captured::Aggregate(state), _) => {
                self.aggregator().result(state.as_ref().map_err(Fault::clone)?)
            }
        }
    }

    fn aggregator(&self) -> &Aggregator {
        self.aggregator.as_ref().expect("each aggregate function has one")
    }
}

impl Captured {
    /// The approximate size in memory.
    pub(super) fn bytes(&self) -> usize {
        let value_bytes = |value: &Result<Scalar, Fault>| {
            size_of::<Scalar>() + value.as_ref().map_or(0, Scalar::heap_bytes)
        };
        size_of::<Captured>()
            + match self {
                Captured::Values(values) => values.iter().map(value_bytes).sum(),
                Captured::Aggregate(state) => state.as_ref().map_or(0, State::heap_bytes),
            }
    }
}
