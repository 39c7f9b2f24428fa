//! Runs a cluster in one thread and in virtual time. A seed determines all faults, delays and random choices.
//!
//! ```text
//!  clients ─► gateways ═══ wire ═══► pods ◄── messages of replicas ──► pods ◄── operator
//!     │       routing,               Node, engine, actors, Raft,                decide
//!     ▼       shard handles          logs on simulated disks
//!  history: checks each answer against all others
//! ```
//!
//! The code on the second and third line is the product's. Disks, the network, clocks and the API server are simulated.
//! [`SCENARIOS`] inject the faults. At the end of each, all faults are removed, and the records and replicas are compared
//! (`verify.rs`).

mod api_server;
mod bucket;
mod clients;
mod cluster;
mod gateway;
mod history;
mod network;
mod numbered_writer;
mod operator;
mod pod;
mod process;
mod run;
mod scenarios;
mod sdk;
mod setup;
mod verify;

pub use run::{Outcome, RunOptions, elapsed};
pub use scenarios::{SCENARIOS, Scenario};
