//! Runs SQL applications on the records of streams.
//!
//! ```text
//!  app: settings and code ─► running: restarts ─► recovery: where to continue ◄─ progress, checkpoint: files ◄─► bucket
//!                                                    ▼                                 ▲
//!                                                  runner ──────────────────────► checkpointer
//!                                                    ▼
//!  shards ─► source ─► input ─► convert ─► steps: rows ─► analytics::Engine ─► results: records ─► output
//! ```
//!
//! The time of a row is that at which its record arrived in the stream. So the results depend only on the records, and not on
//! when they are read.
//!
//! A checkpoint has the state of the engine, and the positions in the inputs at the same moment. The progress file is
//! written much more often, and has the time until which all results were delivered. After a restart, the application
//! continues from its checkpoint, and drops the results that it has delivered before. Without a checkpoint for its code, it
//! reads again the records on which later results depend, such as those of open windows.

mod app;
mod applications;
mod avro;
mod bucket;
mod calculation;
mod checkpoint;
mod checkpointer;
mod context;
mod convert;
mod decoder;
mod error;
mod files;
mod input;
mod metrics;
mod output;
mod previous;
mod progress;
mod progress_reports;
pub mod query;
mod recovery;
mod results;
mod runner;
mod running;
mod settings;
mod source;
pub mod sql_process;
mod state_files;
mod status;
mod steps;
mod tables;
mod thread;

pub use app::{Endpoint, Outline, table_warnings, warnings};
pub use applications::{
    Applications, RunningApplications, StateMemory, check_spec, list_snapshots,
};
pub use bucket::{ReadKeys, StateBuckets, erase_state};
pub use context::{Context, ReferenceTables, TableData};
pub use files::AppFiles;
pub use metrics::Metrics;
pub use progress::ReportedProgress;
pub use progress_reports::ProgressReports;
pub use status::Status;
