//! Compares the log with a model on a simulated disk. After any appends, syncs, trims, truncations and crashes,
//! reads must return the records of the model.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod damage;
mod full_disk;
mod journal;
mod lost_files;
mod model_test;
mod packs;
mod read_ahead;
mod receipts;
mod released;
mod replica;
mod run;
mod salvage;
