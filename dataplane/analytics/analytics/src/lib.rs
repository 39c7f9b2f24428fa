//! Runs SQL applications over streams.
//!
//! ```text
//!  SQL code ─► sql: syntax ─► plan: names and types ─► Application
//!                                                         ▼
//!  records ─► input: rows with the columns of the schema ─► engine ─► rows of each stream, error rows
//! ```
//!
//! An application has streams and pumps. A pump is a query that writes to a stream. The engine runs the queries of all
//! pumps on batches of rows, which are Arrow arrays. Each row has a time, `ROWTIME`, which never decreases within a
//! stream. A *bound* is a time before which no further row can arrive. It completes windows when there are no rows.
//!
//! Operators that read two streams process their rows by time and not by arrival. The same input therefore gives the same
//! output, however it is divided into batches.
//!
//! Applications in Flink SQL have tables instead of streams. They become the same operators (`plan::flink`).
//!
//! Operators keep their state in the structures of `state`, which can be spilled and saved in checkpoints.
//!
//! This crate has no clock and no socket. The caller provides the files for state.

mod aggregate;
mod avro;
mod cases;
mod csv;
mod engine;
mod error;
mod expression;
#[cfg(test)]
mod flink_answers;
mod flink_format;
mod input;
mod nested;
mod operator;
mod output;
mod plan;
mod query;
mod relation;
mod rows;
mod sql;
mod state;
mod time;
mod types;
mod zone;

pub use avro::{AvroCursor, Decoded};
pub use cases::{Case, CaseError, Outcome};
pub use engine::{Engine, ErrorRow, Progress, READABLE_STATE_FORMATS, STATE_FORMAT};
pub use error::SqlError;
pub use input::{
    Format, InputColumn, InputSchema, Record, ReferenceTable, SchemaError, discover, without_values,
};
pub use operator::SourceEvent;
pub use operator::window::END_OF_INPUT;
pub use output::{ERROR_STREAM, OutputFormat, RefusedRow, TableWriter, error_rows, error_stream};
pub use plan::{
    Application, FlinkApplication, PLANNER_STACK_BYTES, ParseTypeError, PartitionKey, RESULT,
    ReplayStart, SinkConnector, TableSink, TableSource, plan, plan_flink,
};
pub use query::{
    Discovery, Member, PlannedQuery, QueryMode, QueryStream, UniqueNames, UpdatingTable,
    streams_of_query,
};
pub use relation::{Column, Relation};
pub use rows::{Rows, Scalar};
pub use state::{Checkpoint, StateError, StateFile, StateFiles, StateStorage, WrittenCheckpoint};
pub use types::{Type, Unit};
