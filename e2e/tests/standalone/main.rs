//! Tests the statements of docs/reliability.md and the README with real processes.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod access;
mod analytics;
mod backup;
mod bad_input;
mod bench;
mod camera;
mod clients;
mod clock;
mod commands;
mod crash;
mod directory;
mod docs;
mod egress;
mod encrypted_state;
mod exactly_once;
mod faces;
mod fairness;
mod flink_sql;
mod journal;
mod lost_files;
mod models;
mod packs;
mod process;
mod recovery;
mod released;
mod repair;
mod restore;
mod retries;
mod signaling;
mod tiers;
mod video;
mod whole;
