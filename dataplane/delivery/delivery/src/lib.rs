//! Delivers the records of streams to destinations, and loses none, also after a crash.
//!
//! ```text
//!  assemble ───┬─► engine ────────┬─► destination   the traits
//!              │     └─► columns
//!              └─► sinks ─────────┘                 a module for each destination
//!                    └─► catalogs, connectors       clients
//! ```
//!
//! `assemble` alone reads all settings of a delivery stream. `engine` and `sinks` do not know each other.
//!
//! The stored position in a shard advances when all records before it are delivered, or in the backup. While
//! neither the destination nor the backup accepts records, the engine reads no more. `processing` has the
//! rules for processing records, and `delivery-core` those for objects.

mod assemble;
mod catalogs;
mod columns;
mod context;
mod destination;
mod engine;
mod groups;
mod quick_retry;
mod setup_error;
mod sinks;
#[cfg(test)]
mod testing;

pub use assemble::{backlog, consumer_names, dry_run, start, validate};
pub use consumer::Share;
pub use context::Context;
pub use engine::group::Group;
pub use engine::memory::Memory;
pub use engine::metrics::Metrics;
pub use engine::source::{Sharing, Source, missing_source};
pub use engine::status::{DeliveryFailure, Status, Statuses};
pub use engine::window::dry_run::{DRY_RUN_BYTES_MAX, DataStart, DryRun, DryRunResult};
pub use groups::{Groups, RunResult};
pub use setup_error::SetupError;
