//! Tests of the guarantees that all storages give, and of the faults of the simulation.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod conformance;
mod faults;
