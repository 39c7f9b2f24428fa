//! The part of a step that needs the engine. It can run while the results of the step before are delivered.

use std::collections::BTreeMap;

use analytics::Engine;
use connectors::StreamRecord;
use model::UnixMillis;

use crate::app::App;
use crate::error::RunError;
use crate::progress::Position;
use crate::results::{ResultNumber, Results};
use crate::steps::InputStep;

/// Where the delivery of a step begins for an output.
#[derive(Clone, Copy)]
pub(crate) struct OutputStart {
    /// That of the step's first row.
    pub(crate) number: ResultNumber,
    /// The number of rows that the destination has accepted before a restart.
    pub(crate) accepted: u64,
}

/// A step whose results are not yet delivered.
pub(crate) struct CalculatedStep {
    pub(crate) bound: UnixMillis,
    pub(crate) records: usize,
    pub(crate) positions: BTreeMap<String, Position>,
    pub(crate) watermark: Option<i64>,
    pub(crate) results: Results,
    /// For each output, the number of its first row and the first records to deliver.
    pub(crate) outputs: Vec<(ResultNumber, Vec<StreamRecord>)>,
}

/// Gives a step to the engine, and converts the first results to records. `starts` is empty if they were delivered before a
/// restart. This blocks, and can take long.
pub(crate) fn calculate(
    app: &App,
    engine: &mut Engine,
    InputStep { bound, rows, records, positions, .. }: InputStep,
    starts: &[OutputStart],
) -> Result<CalculatedStep, RunError> {
    let rows = rows.into_iter().map(|rows| rows.blocking_recv()).collect::<Result<_, _>>();
    let rows =
        rows.map_err(|_| RunError::App("converting records ended with a panic".to_owned()))?;
    let mut results = Results::of_step(engine, rows, bound)?;
    let mut outputs = Vec::with_capacity(starts.len());
    for (output, OutputStart { number, accepted }) in app.outputs.iter().zip(starts) {
        outputs.push((*number, results.records_from(output, *accepted, *number)?));
    }
    Ok(CalculatedStep {
        bound,
        records,
        positions,
        watermark: engine.watermark(),
        results,
        outputs,
    })
}
