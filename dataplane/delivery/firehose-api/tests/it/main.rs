//! Requests and responses of the API, with a catalog and a record store in memory.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod as_given;
mod create;
mod describe;
mod fixture;
mod life;
mod put;
mod refusals;
mod update;
