//! The state of operators. It is in memory up to a budget, and is then spilled to files.
//!
//! ```text
//!  keyed: values by key    ─► table (memory) ─► run: a sorted part of a file ─┐
//!  queue: rows in order    ─┬► stored: a value that does not change ──────────┼─► storage: files that only grow
//!  timers: keys by time    ─┘                                                 │
//!  checkpoint: small values, and the locations of all others ─────────────────┘
//! ```
//!
//! Stored bytes never change. Spilling and checkpoints therefore write the same data, and write it once: a checkpoint
//! has only the locations of what was written before. To take one, the engine sets its tables aside and goes on with empty
//! ones, while another thread writes them.

mod checkpoint;
mod compaction;
mod entry_value;
mod expiring;
mod key;
mod keyed;
mod memory_files;
mod merge;
mod queue;
mod run;
mod sorter;
mod storage;
mod stored;
mod table;
mod time_to_live;
mod timers;

pub use checkpoint::{Checkpoint, WrittenCheckpoint};
pub(crate) use checkpoint::{Loader, StatePart};
pub(crate) use entry_value::MergeOperator;
pub(crate) use expiring::ExpiringState;
pub(crate) use key::Key;
pub(crate) use keyed::KeyedState;
pub(crate) use queue::{RowQueue, STORED_BATCH};
pub(crate) use sorter::Sorter;
pub(crate) use storage::{Appender, StateResult};
pub use storage::{StateError, StateFile, StateFiles, StateStorage};
pub(crate) use stored::Stored;
pub(crate) use table::StateValue;
pub(crate) use time_to_live::TtlState;
pub(crate) use timers::Timers;
