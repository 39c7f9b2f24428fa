//! Tests of behaviour on which users and running installations rely.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod defaults;
mod settings_hashes;
