//! Tests deliveries of real shards that are interrupted and restarted, while stores and services fail.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod copies;
mod exactly_once;
mod fixture;
mod recreated;
