//! Runs the pumps of an application.

use crate::expression::Fault;
use crate::operator::distinct::Distinct;
use crate::operator::forest::Forest;
use crate::operator::group::GroupBy;
use crate::operator::in_order::InOrder;
use crate::operator::items::Items;
use crate::operator::join::Join;
use crate::operator::lookup::Lookup;
use crate::operator::merge::Merge;
use crate::operator::number::Number;
use crate::operator::over::Over;
use crate::operator::pattern::Matcher;
use crate::operator::project::{Filter, Project};
use crate::operator::rank::Rank;
use crate::operator::reorder::Reorder;
use crate::operator::session::Sessions;
use crate::operator::sort::Sort;
use crate::operator::stagger::Stagger;
use crate::operator::watermark::{HoldBack, Watermark};
use crate::operator::window_group::GroupWindows;
use crate::operator::windows::AssignWindows;
use crate::operator::{Operator, Output};
use crate::plan::{Application, Plan};
use crate::relation::Relation;
use crate::rows::Rows;

use arrow_array::{Array, BooleanArray};

/// The largest batch that an operator receives from a stream.
const BATCH_ROWS_MAX: usize = 1_024;

/// A running application.
pub struct Engine {
    streams: Vec<Stream>,
    pumps: Vec<Pump>,
    /// The relations in an order in which each comes after those from which its rows come.
    order: Vec<usize>,
}

struct Stream {
    relation: Relation,
    /// Merges the rows of the pumps that write to the stream.
    writers: Merge,
    has_writers: bool,
    /// The time of the last row.
    last: i64,
    rows: Vec<Rows>,
    bound: i64,
}

struct Pump {
    name: String,
    target: usize,
    /// The position of this pump among those that write to the target.
    writer: usize,
    operators: Vec<RunningOperator>,
    /// The operators that read a stream directly.
    readers: Vec<StreamReader>,
    results: Vec<Rows>,
    errors: Vec<ErrorRow>,
    bound: i64,
}

struct RunningOperator {
    operator: Box<dyn Operator>,
    /// The operator that receives the output, or `None` for the last one.
    next: Option<OperatorInput>,
}

/// An input of an operator.
#[derive(Clone, Copy)]
struct OperatorInput {
    operator: usize,
    /// The number of the input.
    number: usize,
}

struct StreamReader {
    stream: usize,
    input: OperatorInput,
}

/// The rows of the reference tables.
struct Tables<'a> {
    rows: &'a [Rows],
    /// The position of the first one among the relations.
    first: usize,
}

/// The output of one step.
#[derive(Debug, Default)]
pub struct Progress {
    /// New rows, by the name of their stream.
    pub rows: Vec<(String, Rows)>,
    pub errors: Vec<ErrorRow>,
}

/// A row that a pump could not process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ErrorRow {
    pub pump: String,
    /// The time of the row.
    pub rowtime: i64,
    pub message: String,
    /// The row as JSON, if it came too late for its window.
    pub late: Option<Vec<u8>>,
}

impl Engine {
    /// Creates a running application. `tables` has the rows of the reference tables.
    ///
    /// # Errors
    /// A setting of a function is refused by its library.
    pub fn new(application: &Application, tables: &[Rows]) -> Result<Engine, String> {
        let mut writers = vec![0; application.relations.len()];
        let mut pumps = Vec::with_capacity(application.pumps.len());
        for planned in &application.pumps {
            let mut pump = Pump {
                name: planned.name.clone(),
                target: planned.target,
                writer: writers[planned.target],
                operators: Vec::new(),
                readers: Vec::new(),
                results: Vec::new(),
                errors: Vec::new(),
                bound: i64::MIN,
            };
            writers[planned.target] += 1;
            pump.add(
                &planned.plan,
                None,
                &Tables { rows: tables, first: application.tables.start },
            )?;
            pumps.push(pump);
        }
        let streams = application.relations.iter().zip(writers).map(|(relation, writers)| Stream {
            relation: relation.clone(),
            writers: Merge::new(writers),
            has_writers: 0 < writers,
            last: i64::MIN,
            rows: Vec::new(),
            bound: i64::MIN,
        });
        Ok(Engine { streams: streams.collect(), pumps, order: application.order() })
    }

    /// The approximate size of the rows and groups that later results need.
    #[must_use]
    pub fn held_bytes(&self) -> usize {
        let operators = self.pumps.iter().flat_map(|pump| &pump.operators);
        operators.map(|running| running.operator.held_bytes()).sum()
    }

    /// Adds rows of an input. They are processed with the next [`advance`](Self::advance). Their times must not be before the
    /// last bound, nor before those of earlier rows of the same input.
    pub fn push(&mut self, input: usize, rows: Rows) {
        self.streams[input].rows.push(rows);
    }

    /// Processes the rows of all inputs, and learns that no further row is before `bound`, in milliseconds since 1970.
    pub fn advance(&mut self, bound: i64) -> Progress {
        let mut progress = Progress::default();
        for at in 0..self.order.len() {
            let stream = &mut self.streams[self.order[at]];
            if !stream.has_writers {
                stream.bound = bound;
            }
            let (rows, bound) = (std::mem::take(&mut stream.rows), stream.bound);
            let name = &stream.relation.name;
            progress.rows.extend(rows.iter().map(|rows| (name.clone(), rows.clone())));
            for pump in &mut self.pumps {
                if pump.read(self.order[at], &rows, bound) {
                    let results = std::mem::take(&mut pump.results);
                    self.streams[pump.target].write(pump, results);
                    progress.errors.append(&mut pump.errors);
                }
            }
        }
        progress
    }
}

impl Stream {
    /// Adds the results of a pump.
    fn write(&mut self, pump: &mut Pump, results: Vec<Rows>) {
        let mut out = Output::default();
        for rows in results {
            let rows = pump.check(&rows, &mut |row| self.missing(&rows, row));
            self.writers.push(pump.writer, rows, &mut out);
        }
        self.bound = self.writers.advance(pump.writer, pump.bound, &mut out);
        for rows in out.rows {
            let last = &mut self.last;
            let rows = pump.check(&rows, &mut |row| {
                let time = rows.times.value(row);
                let is_late = time < *last;
                *last = time.max(*last);
                is_late.then(|| Fault::new("ROWTIME is before that of the last row"))
            });
            if !rows.is_empty() {
                self.rows.push(rows);
            }
        }
    }

    /// The error for a row that has no value in a column that needs one.
    fn missing(&self, rows: &Rows, row: usize) -> Option<Fault> {
        let mut columns = self.relation.columns.iter().zip(&rows.columns);
        let (column, _) =
            columns.find(|(column, values)| column.is_required && values.is_null(row))?;
        Some(Fault::new(format!("{} is NULL, and must have a value", column.name)))
    }
}

impl Pump {
    /// Creates the operators of a plan, whose output goes to `next`.
    fn add(
        &mut self,
        plan: &Plan,
        next: Option<OperatorInput>,
        tables: &Tables<'_>,
    ) -> Result<(), String> {
        let (operator, inputs): (Box<dyn Operator>, Vec<&Plan>) = match plan {
            Plan::Relation(stream) => {
                let input = next.expect("a pump has at least one operator");
                self.readers.push(StreamReader { stream: *stream, input });
                return Ok(());
            }
            Plan::Filter { input, condition } => (Box::new(Filter(condition.clone())), vec![input]),
            Plan::Project { input, columns, time } => {
                (Box::new(Project::new(columns, time.as_ref(), input.held_for())), vec![input])
            }
            Plan::Group { input, keys, time_column, calls } => {
                (Box::new(GroupBy::new(keys, *time_column, calls)), vec![input])
            }
            Plan::Stagger { input, keys, length, calls } => {
                (Box::new(Stagger::new(keys, *length, calls)), vec![input])
            }
            Plan::Over { input, frames, calls } => {
                (Box::new(Over::new(frames, calls)), vec![input])
            }
            Plan::Sort { input, time_key, keys } => {
                (Box::new(Sort::new(time_key, keys)), vec![input])
            }
            Plan::Reorder { input, time, delay } => {
                (Box::new(Reorder::new(time, *delay)), vec![input])
            }
            Plan::Distinct { input, columns, time } => {
                (Box::new(Distinct::new(columns, time)), vec![input])
            }
            Plan::Join { inputs, sides, condition } => {
                (Box::new(Join::new(sides, condition.as_ref())), inputs.iter().collect())
            }
            Plan::Lookup { input, table, keys, table_keys, condition, is_outer } => {
                let table = tables.rows.get(table - tables.first);
                let table = table.ok_or("the rows of a reference table are missing")?;
                let lookup = Lookup::new(keys, table_keys, table, condition.as_ref(), *is_outer);
                (Box::new(lookup), vec![input])
            }
            Plan::Union(inputs) => (Box::new(Merge::new(inputs.len())), inputs.iter().collect()),
            Plan::Forest { input, settings } => (Box::new(Forest::new(settings)?), vec![input]),
            Plan::Rank { input, ranking } => (Box::new(Rank::new(ranking)), vec![input]),
            Plan::Items { input, item, length, result } => {
                (Box::new(Items::new(item, *length, *result)), vec![input])
            }
            Plan::Watermark { input, settings } => {
                (Box::new(Watermark::new(settings)), vec![input])
            }
            Plan::HoldBack { input, by } => (Box::new(HoldBack(*by)), vec![input]),
            Plan::InOrder { input, time, late } => {
                (Box::new(InOrder::new(time, late.as_ref())), vec![input])
            }
            Plan::Windows { input, time, windows } => {
                (Box::new(AssignWindows::new(time, *windows)), vec![input])
            }
            Plan::GroupWindows { input, settings } => {
                (Box::new(GroupWindows::new(settings)), vec![input])
            }
            Plan::Sessions { input, settings } => (Box::new(Sessions::new(settings)), vec![input]),
            Plan::Matches { input, pattern } => (Box::new(Matcher::new(pattern)), vec![input]),
            Plan::Number { input, numbering } => (Box::new(Number::new(numbering)), vec![input]),
        };
        self.operators.push(RunningOperator { operator, next });
        let operator = self.operators.len() - 1;
        let mut inputs = inputs.into_iter().zip(0..);
        inputs.try_for_each(|(plan, number)| {
            self.add(plan, Some(OperatorInput { operator, number }), tables)
        })
    }

    /// Returns the rows without a fault. The others become error rows.
    fn check(&mut self, rows: &Rows, fault: &mut dyn FnMut(usize) -> Option<Fault>) -> Rows {
        let mut are_valid = Vec::with_capacity(rows.len());
        for row in 0..rows.len() {
            let fault = fault(row);
            are_valid.push(fault.is_none());
            if let Some(Fault(message)) = fault {
                let rowtime = rows.times.value(row);
                let pump = self.name.clone();
                self.errors.push(ErrorRow { pump, rowtime, message, late: None });
            }
        }
        rows.filter(&BooleanArray::from(are_valid))
    }

    /// Processes rows of a stream, and its bound. Returns false if the pump does not read the stream.
    fn read(&mut self, stream: usize, rows: &[Rows], bound: i64) -> bool {
        let readers = self.readers.iter().filter(|reader| reader.stream == stream);
        let inputs: Vec<OperatorInput> = readers.map(|reader| reader.input).collect();
        // A stream can be read several times, and then all readers have its rows before the first has its bound.
        for input in &inputs {
            for rows in rows {
                // The size of a batch limits the memory for columns that the query calculates.
                for start in (0..rows.len()).step_by(BATCH_ROWS_MAX) {
                    let count = BATCH_ROWS_MAX.min(rows.len() - start);
                    self.push(*input, rows.slice(start, count));
                }
            }
        }
        inputs.iter().for_each(|input| self.advance(*input, bound));
        !inputs.is_empty()
    }

    fn push(&mut self, input: OperatorInput, rows: Rows) {
        let mut out = Output::default();
        self.operators[input.operator].operator.push(input.number, rows, &mut out);
        self.pass(input.operator, out);
    }

    fn advance(&mut self, input: OperatorInput, bound: i64) {
        let mut out = Output::default();
        let bound = self.operators[input.operator].operator.advance(input.number, bound, &mut out);
        self.pass(input.operator, out);
        match self.operators[input.operator].next {
            Some(next) => self.advance(next, bound),
            None => self.bound = bound,
        }
    }

    /// Gives the output of an operator to the next one.
    fn pass(&mut self, operator: usize, out: Output) {
        let errors = out.errors.into_iter().map(|error| ErrorRow {
            pump: self.name.clone(),
            rowtime: error.time,
            message: error.message,
            late: error.late,
        });
        self.errors.extend(errors);
        for rows in out.rows {
            match self.operators[operator].next {
                Some(next) => self.push(next, rows),
                None => self.results.push(rows),
            }
        }
    }
}
